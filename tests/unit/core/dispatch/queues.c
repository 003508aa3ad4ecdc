/* SPDX-License-Identifier: MIT */
/* S21: a worker that names queues is given only their tasks. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "core/engine.h"
#include "support/fixture/engine.h"

Suite *suite_unit_queues(void);

static dtss_task_id submit(const char *queue, const char *tag)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .queue = queue, .tags = &tag, .tag_count = tag != NULL };
	dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	return id;
}

static void announce(struct engine_agent *a, const char *queue)
{
	static struct dtss_queue_tags made;
	struct dtss_heartbeat hb = engine_heartbeat(&e, a);

	ck_assert_int_eq(dtss_queue_tags_make(&made, &queue, 1), 0);
	hb.tags = made.tags;
	hb.tag_count = made.count;
	ck_assert_int_eq(dtss_sched_heartbeat(e.s, e.now, &hb), 0);
	engine_pump(&e);
}

START_TEST(a_worker_skips_older_tasks_of_other_queues)
{
	dtss_task_id red = submit("red", NULL), blue = submit("blue", NULL), later;
	struct engine_agent *a = engine_join(&e, "a", 8, DTSS_TAG_QUEUE "blue"), *any;

	later = submit("blue", NULL);
	ck_assert_ptr_eq(engine_holder(&e, blue), a);
	ck_assert_ptr_eq(engine_holder(&e, later), a);
	ck_assert_str_eq(engine_text(&e, red), "no matching worker serves queue \"red\"; start a worker whose queues "
					       "include it (dtss workers lists them)");
	ck_assert_str_eq(engine_text(&e, submit("blue", "gpu")), "no worker has tag \"gpu\"");
	any = engine_join(&e, "any", 8, NULL);
	ck_assert_ptr_eq(engine_holder(&e, red), any);
	ck_assert_ptr_eq(engine_holder(&e, submit("blue", NULL)), any);
}
END_TEST

START_TEST(an_unrestricted_worker_keeps_the_order_across_queues)
{
	dtss_task_id first = submit("blue", NULL), second = submit("red", NULL), third = submit("blue", NULL);
	struct engine_agent *any;

	engine_join(&e, "full", 0, DTSS_TAG_QUEUE "blue");
	any = engine_join(&e, "any", 2, NULL);
	ck_assert_ptr_eq(engine_holder(&e, first), any);
	ck_assert_ptr_eq(engine_holder(&e, second), any);
	ck_assert_uint_eq(engine_why(&e, third), DTSS_WHY_BUSY);
}
END_TEST

START_TEST(the_longest_names_are_told_apart)
{
	char own[DTSS_NAME_LEN_MAX + 1] = "", other[DTSS_NAME_LEN_MAX + 1] = "";
	struct engine_agent *a = engine_agent(&e, "a", 8, NULL);
	dtss_task_id foreign;

	memset(own, 'q', DTSS_NAME_LEN_MAX);
	memset(other, 'q', DTSS_NAME_LEN_MAX);
	other[DTSS_NAME_LEN_MAX - 1] = 'r';
	foreign = submit(other, NULL);
	announce(a, own);
	ck_assert_ptr_eq(engine_holder(&e, submit(own, NULL)), a);
	ck_assert_uint_eq(engine_state(&e, foreign), DTSS_TASK_READY);
	announce(a, other);
	ck_assert_ptr_eq(engine_holder(&e, foreign), a);
	ck_assert_uint_eq(engine_state(&e, submit(own, NULL)), DTSS_TASK_READY);
}
END_TEST

START_TEST(the_restriction_survives_a_restart_and_a_failover)
{
	dtss_task_id red = submit("red", NULL), blue = submit("blue", NULL);
	struct engine_agent *a = engine_join(&e, "a", 0, DTSS_TAG_QUEUE "blue");

	(_i ? engine_takeover : engine_restart)(&e);
	a->max_tasks = 8;
	engine_pass(&e, UINT64_C(2) * ENGINE_BEAT_MS);
	ck_assert_ptr_eq(engine_holder(&e, blue), a);
	ck_assert_uint_eq(engine_state(&e, red), DTSS_TASK_READY);
}
END_TEST

START_TEST(queues_that_no_worker_names_share_one_requirement)
{
	struct engine_agent *a = engine_join(&e, "a", 0, NULL);
	dtss_task_id named = submit("blue", NULL);
	char queue[16];

	for (int i = 0; i < 100; i++) {
		(void)snprintf(queue, sizeof queue, "q%d", i);
		(void)submit(queue, NULL);
	}
	ck_assert_uint_eq(e.s->requirements.count, 1);
	announce(a, "blue");
	ck_assert_uint_eq(e.s->requirements.count, 2);
	ck_assert_int_eq(engine_beat(&e, a), 0);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, named, NULL), 0);
	engine_pump(&e);
	ck_assert_uint_eq(e.s->requirements.count, 1);
	ck_assert_uint_eq(e.s->served.map.count, 0);
}
END_TEST

START_TEST(a_snapshot_is_restored_after_the_restriction_has_gone)
{
	struct engine_agent *a = engine_join(&e, "a", 0, NULL);
	struct dtss_sched *copy;

	announce(a, "blue");
	(void)submit("blue", NULL);
	(void)submit("red", NULL);
	ck_assert_int_eq(engine_beat(&e, a), 0);
	copy = engine_copy(&e, e.s);
	ck_assert_uint_eq(dtss_sched_digest_all(copy), dtss_sched_digest_all(e.s));
	dtss_sched_destroy(copy);
}
END_TEST

/* engine_beat() repeats the heartbeat after DTSS_E_NOMEM, and checks that the failure changed nothing. */
START_TEST(a_failed_allocation_strands_no_task)
{
	dtss_task_id red = submit("red", "x"), plain = submit("blue", NULL), tagged = submit("blue", "x");
	struct engine_agent *a = engine_agent(&e, "a", 8, DTSS_TAG_QUEUE "blue");

	a->tags[a->tag_count++] = "x";
	e.mem.fail_at = e.mem.count + (size_t)_i;
	ck_assert_int_eq(engine_beat(&e, a), 0);
	ck_assert_ptr_eq(engine_holder(&e, plain), a);
	ck_assert_ptr_eq(engine_holder(&e, tagged), a);
	ck_assert_uint_eq(engine_state(&e, red), DTSS_TASK_READY);
}
END_TEST

START_TEST(the_indices_of_an_array_follow_its_queue)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .queue = "blue", .array = "0-2", .max_active = 2 };
	struct engine_agent *any = engine_join(&e, "any", 4, NULL), *a;
	uint64_t array = engine_submit(&e, &spec).v;

	engine_pump(&e);
	any->max_tasks = 0;
	ck_assert_int_eq(engine_beat(&e, any), 0);
	a = engine_join(&e, "a", 8, DTSS_TAG_QUEUE "blue");
	ck_assert_uint_eq(a->held_count, 0);
	ck_assert_int_eq(engine_exit(&e, (dtss_task_id){ DTSS_ARRAY_TASK(array, 0) }, 0), 0);
	ck_assert_ptr_eq(engine_holder(&e, (dtss_task_id){ DTSS_ARRAY_TASK(array, 2) }), a);
}
END_TEST

/* The pool uses its indexes from 32 workers on. */
START_TEST(a_large_fleet_is_restricted_too)
{
	struct dtss_heartbeat hb = { .size = sizeof hb, .incarnation = 1, .kind = DTSS_WORKER_AGENT, .max_tasks = 1 };
	char name[16], tag[32];
	dtss_task_id id;

	hb.name = name;
	hb.tags = (const char *const[]){ tag };
	hb.tag_count = 1;
	for (int i = 0; i < 100; i++) {
		(void)snprintf(name, sizeof name, "w%d", i);
		(void)snprintf(tag, sizeof tag, DTSS_TAG_QUEUE "q%d", i);
		ck_assert_int_eq(dtss_sched_heartbeat(e.s, e.now, &hb), 0);
	}
	id = submit("q77", NULL);
	ck_assert_str_eq(engine_view(&e, id).attempts[0].worker, "w77");
	ck_assert_uint_eq(engine_why(&e, submit("q77", NULL)), DTSS_WHY_BUSY);
}
END_TEST

START_TEST(a_placement_has_no_queue_and_avoids_restricted_workers)
{
	struct engine_agent *a = engine_agent(&e, "a", 8, DTSS_TAG_QUEUE "default");
	struct dtss_placement placement;

	a->address = "192.0.2.1:80";
	ck_assert_int_eq(engine_beat(&e, a), 0);
	ck_assert_int_eq(dtss_sched_place(e.s, e.now, NULL, 0, &placement), DTSS_E_NO_WORKER);
	a->tag_count = 0;
	ck_assert_int_eq(engine_beat(&e, a), 0);
	ck_assert_int_eq(dtss_sched_place(e.s, e.now, NULL, 0, &placement), 0);
}
END_TEST

START_TEST(older_rules_ignore_the_tags)
{
	dtss_task_id red = submit("red", NULL);
	struct engine_agent *a;

	e.s->rules = RULES_0_2;
	a = engine_join(&e, "a", 8, DTSS_TAG_QUEUE "blue");
	ck_assert_ptr_eq(engine_holder(&e, red), a);
}
END_TEST

Suite *suite_unit_queues(void)
{
	Suite *s = suite_create("unit/queues");
	TCase *tc = tcase_create("queues");

	tcase_add_checked_fixture(tc, engine_setup, engine_teardown);
	tcase_add_test(tc, a_worker_skips_older_tasks_of_other_queues);
	tcase_add_test(tc, an_unrestricted_worker_keeps_the_order_across_queues);
	tcase_add_test(tc, the_longest_names_are_told_apart);
	tcase_add_loop_test(tc, the_restriction_survives_a_restart_and_a_failover, 0, 2);
	tcase_add_test(tc, queues_that_no_worker_names_share_one_requirement);
	tcase_add_test(tc, a_snapshot_is_restored_after_the_restriction_has_gone);
	tcase_add_loop_test(tc, a_failed_allocation_strands_no_task, 1, 30);
	tcase_add_test(tc, the_indices_of_an_array_follow_its_queue);
	tcase_add_test(tc, a_large_fleet_is_restricted_too);
	tcase_add_test(tc, a_placement_has_no_queue_and_avoids_restricted_workers);
	tcase_add_test(tc, older_rules_ignore_the_tags);
	suite_add_tcase(s, tc);
	return s;
}
