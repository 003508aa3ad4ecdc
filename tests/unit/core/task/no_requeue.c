/* SPDX-License-Identifier: MIT */
/* S71: which ends of an attempt fail a task with no_requeue. */
#include <check.h>
#include <dtss/outcome.h>
#include "support/fixture/engine.h"

Suite *suite_unit_no_requeue(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

static const char *const argv[] = { "work" };
static struct engine_agent *w;
static struct dtss_task_spec spec;

static void setup(void)
{
	engine_open(&e, NULL);
	w = engine_join(&e, "w", 4, "dtss:6");
	spec = (struct dtss_task_spec){ .size = sizeof spec, .argv = argv, .argc = 1, .no_requeue = 1 };
	spec.retry.attempts_max = 3;
}

static dtss_task_id submit(void)
{
	const dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	return id;
}

static void crash(void)
{
	engine_reborn(w);
	ck_assert_int_eq(engine_beat(&e, w), 0);
}

static void has_failed(dtss_task_id id, uint32_t cause)
{
	settles_in(id, DTSS_TASK_FAILED);
	ck_assert_uint_eq(engine_cause(&e, id), cause);
}

static const struct {
	struct dtss_typed_outcome outcome;
	int has_started, fails;
} reports[] = {
	{ { .cause = DTSS_CAUSE_RELEASED }, 1, 1 },
	{ { .cause = DTSS_CAUSE_RELEASED }, 0, 0 },
	{ { .cause = DTSS_CAUSE_REJECTED, .err = 5 }, 1, 1 },
	{ { .cause = DTSS_CAUSE_REJECTED, .err = 5 }, 0, 0 },
	{ { .cause = DTSS_CAUSE_REJECTED }, 0, 0 },
	{ { .cause = DTSS_CAUSE_LOST }, 0, 1 },
	{ { .cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_TRANSIENT }, 1, 1 },
	{ { .cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_TRANSIENT }, 0, 0 },
	{ { .cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_DECLINED }, 1, 0 },
	{ { .cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_DELAY, .delay_ms = 5 }, 1, 0 },
	{ { .cause = DTSS_CAUSE_RELEASED, .circumstance = DTSS_CIRCUMSTANCE_DELAY },
	  0,
	  1 }, /* an interrupted handler */
	{ { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 }, 1, 0 },
	{ { .cause = DTSS_CAUSE_TIMEOUT }, 1, 0 },
};

START_TEST(a_report_fails_it_only_if_the_command_was_interrupted)
{
	const dtss_task_id id = submit();
	struct dtss_typed_outcome typed = reports[_i].outcome;
	char text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_outcome outcome;

	typed.size = sizeof typed;
	ck_assert_int_eq(dtss_outcome_pack(&typed, &outcome, text), 0);
	if (reports[_i].has_started)
		ck_assert_int_eq(engine_started(&e, id), 0);
	ck_assert_int_eq(engine_ended(&e, id, &outcome), 0);
	if (reports[_i].fails)
		has_failed(id, typed.cause);
	else
		engine_wait(&e, id, DTSS_TASK_LEASED, 5000);
}
END_TEST

START_TEST(a_loss_fails_it_even_without_a_reported_start)
{
	const uint8_t when[] = { DTSS_AFTER_NOTOK, DTSS_AFTER_EXCEPT, DTSS_AFTER_OK };
	const struct dtss_after after = { .task = submit() };
	struct dtss_task_spec child = { .size = sizeof child, .after = &after, .after_count = 1 };
	dtss_task_id children[3];

	for (size_t i = 0; i < LENGTH(when); i++) {
		child.after_when = &when[i];
		children[i] = engine_submit(&e, &child);
	}
	engine_pump(&e);
	if (_i % 2)
		engine_restart(&e);
	w->silent = _i >= 2;
	if (w->silent)
		engine_wait(&e, after.task, DTSS_TASK_FAILED, 600000);
	else
		crash();
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, after.task), DTSS_TASK_FAILED);
	ck_assert_uint_eq(engine_attempt(&e, after.task), 1);
	for (size_t i = 0; i < LENGTH(when); i++)
		ck_assert_int_eq(engine_state(&e, children[i]) == DTSS_TASK_SKIPPED, when[i] == DTSS_AFTER_OK);
}
END_TEST

START_TEST(an_unconfirmed_start_fails_it)
{
	const dtss_task_id id = submit();

	engine_wait(&e, id, DTSS_TASK_FAILED, 600000);
	has_failed(id, DTSS_CAUSE_REJECTED);
}
END_TEST

START_TEST(a_dropped_attempt_fails_it_only_after_a_start)
{
	const dtss_task_id id = submit();

	if (_i)
		ck_assert_int_eq(engine_started(&e, id), 0);
	engine_forget(&e, id);
	ck_assert_int_eq(engine_beat(&e, w), 0);
	settles_in(id, _i ? DTSS_TASK_FAILED : DTSS_TASK_DELAYED);
}
END_TEST

START_TEST(a_drain_and_a_restart_let_it_finish)
{
	const dtss_task_id id = submit();

	ck_assert_int_eq(engine_started(&e, id), 0);
	ck_assert_int_eq(dtss_sched_drain(e.s, e.now, "w"), 0);
	engine_pump(&e);
	engine_restart(&e);
	engine_pass(&e, 120000);
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	settles_in(id, DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(a_lost_condition_is_evaluated_again)
{
	dtss_task_id id;

	spec.run_if = "true";
	id = submit();
	crash();
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	engine_wait(&e, id, DTSS_TASK_LEASED, 5000);
	crash();
	has_failed(id, DTSS_CAUSE_LOST);
}
END_TEST

START_TEST(it_applies_to_each_index)
{
	dtss_task_id id;

	spec.array = "0-4";
	id = submit();
	crash();
	for (uint64_t i = 0; i < 4; i++)
		has_failed((dtss_task_id){ DTSS_ARRAY_TASK(id.v, i) }, DTSS_CAUSE_LOST);
	ck_assert_int_eq(engine_exit(&e, (dtss_task_id){ DTSS_ARRAY_TASK(id.v, 4) }, 0), 0);
	settles_in(id, DTSS_TASK_FAILED);
}
END_TEST

Suite *suite_unit_no_requeue(void)
{
	Suite *suite = suite_create("unit/no_requeue");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, engine_teardown);
	tcase_add_loop_test(tcase, a_report_fails_it_only_if_the_command_was_interrupted, 0, (int)LENGTH(reports));
	tcase_add_loop_test(tcase, a_loss_fails_it_even_without_a_reported_start, 0, 4);
	tcase_add_test(tcase, an_unconfirmed_start_fails_it);
	tcase_add_loop_test(tcase, a_dropped_attempt_fails_it_only_after_a_start, 0, 2);
	tcase_add_test(tcase, a_drain_and_a_restart_let_it_finish);
	tcase_add_test(tcase, a_lost_condition_is_evaluated_again);
	tcase_add_test(tcase, it_applies_to_each_index);
	suite_add_tcase(suite, tcase);
	return suite;
}
