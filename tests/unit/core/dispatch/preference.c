/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/engine.h"
#include "support/share/engine_job.h"

/* S21: preferred and avoided tags. */
Suite *suite_unit_preference(void);

static const char *worker_of(dtss_task_id id)
{
	ck_assert_ptr_nonnull(engine_holder(&e, id));
	return engine_holder(&e, id)->name;
}

START_TEST(a_preferred_tag_beats_the_load_but_never_makes_a_task_wait)
{
	dtss_task_id id;

	engine_join(&e, "disk", 8, NULL);
	engine_join(&e, "fast", 2, "ssd");
	ck_assert_str_eq(worker_of(JOB(&e, .prefer = "ssd")), "fast");
	id = JOB(&e, .prefer = "ssd");
	ck_assert_str_eq(worker_of(id), "fast");
	ck_assert_ptr_null(strstr(engine_text(&e, id), "preferred"));
	id = JOB(&e, .prefer = "ssd");
	ck_assert_str_eq(worker_of(id), "disk");
	ck_assert_ptr_nonnull(strstr(engine_text(&e, id),
				     "; the worker lacks the preferred tag \"ssd\", but no better worker had room"));
}
END_TEST

START_TEST(an_avoided_tag_is_the_last_resort_and_outweighs_a_preferred_one)
{
	struct engine_agent *both = engine_agent(&e, "both", 8, "spot");
	dtss_task_id id;

	both->tags[both->tag_count++] = "ssd";
	ck_assert_int_eq(engine_beat(&e, both), 0);
	engine_join(&e, "plain", 1, NULL);
	ck_assert_str_eq(worker_of(JOB(&e, .prefer = "ssd", .avoid = "spot")), "plain");
	id = JOB(&e, .prefer = "ssd", .avoid = "spot");
	ck_assert_str_eq(worker_of(id), "both");
	ck_assert_ptr_nonnull(strstr(engine_text(&e, id), "; the worker has the avoided tag \"spot\""));
}
END_TEST

START_TEST(more_preferred_tags_win_and_then_the_policy)
{
	static const char *const tags[] = { "ssd", "near" };
	struct engine_agent *two = engine_agent(&e, "two", 1, "ssd");
	struct dtss_task_spec spec = engine_spec("job");
	const char *const order[] = { "two", "one", "other", "one" };

	engine_join(&e, "none", 8, NULL);
	engine_join(&e, "one", 8, "ssd");
	engine_join(&e, "other", 2, "near");
	two->tags[two->tag_count++] = "near";
	ck_assert_int_eq(engine_beat(&e, two), 0);
	spec.prefer_tags = tags;
	spec.prefer_tag_count = 2;
	for (size_t i = 0; i < 4; i++) {
		dtss_task_id id = engine_submit(&e, &spec);

		engine_pump(&e);
		ck_assert_str_eq(worker_of(id), order[i]);
	}
}
END_TEST

START_TEST(preferences_survive_and_do_not_change_the_order)
{
	dtss_task_id prefers = JOB(&e, .prefer = "ssd"), plain = JOB(&e, .prefer = NULL),
		     last = JOB(&e, .prefer = "ssd");
	struct dtss_heartbeat hb;

	engine_change(&e, _i);
	hb = engine_heartbeat(&e, engine_agent(&e, "disk", 1, NULL));
	ck_assert_int_eq(dtss_sched_heartbeat(e.s, e.now, &hb), 0); /* Both register before the next tick. */
	engine_join(&e, "fast", 1, "ssd");
	ck_assert_str_eq(worker_of(prefers), "fast");
	ck_assert_str_eq(worker_of(plain), "disk");
	ck_assert_uint_eq(engine_state(&e, last), DTSS_TASK_READY);
}
END_TEST

Suite *suite_unit_preference(void)
{
	Suite *s = suite_create("unit_preference");
	TCase *c = tcase_create("preference");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_test(c, a_preferred_tag_beats_the_load_but_never_makes_a_task_wait);
	tcase_add_test(c, an_avoided_tag_is_the_last_resort_and_outweighs_a_preferred_one);
	tcase_add_test(c, more_preferred_tags_win_and_then_the_policy);
	tcase_add_loop_test(c, preferences_survive_and_do_not_change_the_order, 0, ENGINE_CHANGES);
	suite_add_tcase(s, c);
	return s;
}
