/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "core/deps/retry.h"
#include "core/rules.h"
#include "support/fixture/engine.h"

Suite *suite_unit_stopping(void);

/* Runs of a test with restart set show that the rule also follows from the stored records. */
static void maybe_restart(int restart)
{
	engine_pump(&e);
	if (restart)
		engine_restart(&e);
	engine_beat(&e, &e.agents[0]);
	engine_pass(&e, 100);
}

static dtss_task_id retry(dtss_task_id id)
{
	dtss_task_id again;

	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, id, NULL, &again), 0);
	return again;
}

static void cancel(dtss_task_id id)
{
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, id, NULL), 0);
}

static dtss_task_id submit_after(dtss_task_id parent, uint8_t when)
{
	struct dtss_task_spec spec = engine_spec("dependent");
	const struct dtss_after after = { parent, 0, 0 };

	spec.after = &after;
	spec.after_when = &when;
	spec.after_count = 1;
	return engine_submit(&e, &spec);
}

static void check_states(const dtss_task_id *ids, size_t count, uint32_t state)
{
	for (size_t i = 0; i < count; i++)
		ck_assert_msg(engine_state(&e, ids[i]) == state, "task %zu is %s", i,
			      dtss_task_state_name(engine_state(&e, ids[i])));
}

/* S22 */
START_TEST(nothing_that_follows_a_cancelled_task_starts_before_its_attempt_ends)
{
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "g" };
	struct dtss_task_spec spec = engine_spec("slow to exit");
	dtss_task_id id, skipped, waiting[4];

	spec.labels = &group;
	spec.label_count = 1;
	id = engine_submit(&e, &spec);
	spec.after_group = "g";
	spec.allow = DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED);
	waiting[0] = engine_submit(&e, &spec);
	waiting[1] = submit_after(id, DTSS_AFTER_ANY);
	waiting[2] = submit_after(id, DTSS_AFTER_NOTOK);
	skipped = submit_after(id, DTSS_AFTER_OK);
	engine_join(&e, "w", 8, NULL);
	engine_started(&e, id);
	cancel(id);
	waiting[3] = submit_after(id, DTSS_AFTER_ANY);
	maybe_restart(_i);
	ck_assert_uint_eq(engine_state(&e, skipped), DTSS_TASK_SKIPPED);
	check_states(waiting, 4, DTSS_TASK_BLOCKED);
	ck_assert_int_eq(engine_cause_end(&e, id, DTSS_CAUSE_CANCEL), 0);
	check_states(waiting, 4, DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_retry_waits_for_the_lease_even_through_a_cancelled_retry)
{
	const struct dtss_task_spec spec = engine_spec("silent");
	dtss_task_id id = engine_submit(&e, &spec), again;

	engine_join(&e, "w", 8, NULL);
	engine_started(&e, id);
	cancel(id);
	again = retry(id);
	cancel(again);
	again = retry(again);
	maybe_restart(_i);
	ck_assert_str_eq(engine_text(&e, again), "waits for task 1 to stop");
	e.agents[0].silent = 1;
	engine_pass(&e, 29000);
	ck_assert_uint_eq(engine_state(&e, again), DTSS_TASK_BLOCKED);
	engine_pass(&e, 2000);
	ck_assert_uint_eq(engine_state(&e, again), DTSS_TASK_READY);
}
END_TEST

START_TEST(a_cancelled_array_has_stopped_when_all_its_indices_have)
{
	struct dtss_task_spec spec = engine_spec("array");
	dtss_task_id id, dependent;

	spec.array = "0-9";
	id = engine_submit(&e, &spec);
	dependent = submit_after(id, DTSS_AFTER_ANY);
	engine_join(&e, "w", 2, NULL);
	engine_pass(&e, 100);
	cancel(id);
	for (uint64_t i = 0; i < 2; i++) {
		maybe_restart(_i);
		ck_assert_uint_eq(engine_state(&e, dependent), DTSS_TASK_BLOCKED);
		ck_assert_int_eq(engine_cause_end(&e, (dtss_task_id){ DTSS_ARRAY_TASK(id.v, i) }, DTSS_CAUSE_CANCEL),
				 0);
	}
	ck_assert_uint_eq(engine_state(&e, dependent), DTSS_TASK_LEASED);
}
END_TEST

/* ---- a retry that finishes without running ---- */

enum ending { LEFT_OUT, SKIPPED, CANCELLED, EXPIRED, MARKED, MARKED_WHILE_WAITING, DROPPED, ENDINGS };
enum handover { STAYS, RESTARTS, FAILS_OVER, RESTORES, HANDOVERS };

static void hand_over(enum handover how)
{
	engine_pump(&e);
	if (how == FAILS_OVER)
		engine_takeover(&e);
	else if (how == RESTORES)
		engine_restore(&e);
	maybe_restart(how == RESTARTS);
}

static dtss_task_id start_and_cancel(void)
{
	const dtss_task_id id = engine_task(&e, "slow to exit");

	engine_join(&e, "w", 8, NULL);
	engine_started(&e, id);
	cancel(id);
	return id;
}

/* Returns the newest try of the cancelled task, which never runs. */
static dtss_task_id retry_without_running(dtss_task_id id, enum ending ending)
{
	const uint8_t when = ending == LEFT_OUT ? DTSS_AFTER_ELSE : DTSS_AFTER_NOTOK;
	struct dtss_task_spec spec = engine_spec("slow to exit");
	struct retry_from from = { .spec = &spec };
	struct dtss_after after = { { 0 }, DTSS_TASK_SUCCEEDED, 0 };

	if (ending == LEFT_OUT || ending == SKIPPED) {
		after.task = engine_task(&e, "succeeds");
		engine_pump(&e);
		engine_exit(&e, after.task, 0);
		spec.after = &after;
		spec.after_when = &when;
		spec.after_count = 1;
	}
	if (ending == MARKED_WHILE_WAITING)
		id = retry(id);
	if (ending == MARKED || ending == MARKED_WHILE_WAITING)
		from.follows = RETRY_SUCCEEDS;
	if (ending == DROPPED)
		from.follows = RETRY_SKIPS;
	spec.start_deadline_ms = ending == EXPIRED ? 50 : 0;
	ck_assert_int_eq(retry_task(e.s, e.now, id, &from, &id), 0);
	if (ending == CANCELLED)
		cancel(id);
	engine_pass(&e, 100);
	return id;
}

/* S22 */
START_TEST(the_dependents_of_a_retry_wait_for_its_cancelled_predecessor)
{
	const enum ending ending = _i % ENDINGS;
	const int succeeds = ending == MARKED || ending == MARKED_WHILE_WAITING;
	const dtss_task_id id = start_and_cancel(), again = retry_without_running(id, ending);
	dtss_task_id cleanups[2];

	cleanups[0] = submit_after(again, succeeds ? DTSS_AFTER_OK : DTSS_AFTER_ANY);
	hand_over(_i / ENDINGS);
	cleanups[1] = submit_after(again, DTSS_AFTER_ANY);
	engine_pump(&e);
	check_states(cleanups, 2, DTSS_TASK_BLOCKED);
	ck_assert_str_eq(engine_text(&e, ending == LEFT_OUT ? again : cleanups[0]), "waits for task 1 to stop");
	ck_assert_int_eq(engine_cause_end(&e, id, DTSS_CAUSE_CANCEL), 0);
	check_states(cleanups, 2, DTSS_TASK_LEASED);
	ck_assert_int_eq(engine_cause(&e, again) == DTSS_CAUSE_LEFT_OUT, ending == LEFT_OUT);
	ck_assert(e.tasks[ENGINE_AT(&e, again.v)].retired);
}
END_TEST

START_TEST(a_dependent_that_a_finished_retry_cannot_satisfy_is_skipped_at_once)
{
	const dtss_task_id again = retry(start_and_cancel()), dependent = submit_after(again, DTSS_AFTER_OK);

	cancel(again);
	settles_in(dependent, DTSS_TASK_SKIPPED);
}
END_TEST

static void fail_over_to_0_8(void)
{
	dtss_sched_destroy(e.standby);
	ck_assert_int_eq(dtss_sched_create(&e.standby, &e.cfg, &e.standby_mem.mem), 0);
	sched_use_rules(e.standby, RULES_0_8);
	ck_assert_int_eq(records_load(&e.records, e.standby), 0);
	engine_takeover(&e);
	engine_beat(&e, &e.agents[0]);
}

START_TEST(release_0_8_finishes_what_waits_for_a_predecessor)
{
	const dtss_task_id id = start_and_cancel(),
			   cleanup = submit_after(retry_without_running(id, _i), DTSS_AFTER_ANY);

	settles_in(cleanup, DTSS_TASK_BLOCKED);
	fail_over_to_0_8();
	settles_in(cleanup, _i == LEFT_OUT ? DTSS_TASK_BLOCKED : DTSS_TASK_LEASED);
	ck_assert_int_eq(engine_cause_end(&e, id, DTSS_CAUSE_CANCEL), 0);
	settles_in(cleanup, DTSS_TASK_LEASED);
}
END_TEST

/* S20: the traces of release 0.8 depend on this. */
START_TEST(the_rules_of_0_8_do_not_wait_for_a_predecessor)
{
	dtss_task_id id = start_and_cancel();

	engine_pump(&e);
	fail_over_to_0_8();
	id = retry_without_running(id, _i);
	ck_assert(e.tasks[ENGINE_AT(&e, id.v)].retired);
	ck_assert_int_eq(engine_cause(&e, id) == DTSS_CAUSE_LEFT_OUT, _i == LEFT_OUT);
}
END_TEST

/* S9 */
START_TEST(a_retry_keeps_the_latest_hold_state)
{
	struct dtss_task_spec spec = engine_spec("held");
	dtss_task_id held = engine_submit(&e, &spec), released;

	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, held), 0);
	spec.flags = DTSS_SPEC_HELD;
	spec.not_before_ns = e.now.wall_ns + INT64_C(3600000000000);
	released = engine_submit(&e, &spec);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, released), 0);
	engine_join(&e, "w", 8, NULL);
	maybe_restart(_i);
	cancel(held);
	cancel(released);
	held = retry(held);
	released = retry(released);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, held), DTSS_TASK_HELD);
	ck_assert_uint_eq(engine_state(&e, released), DTSS_TASK_DELAYED);
}
END_TEST

Suite *suite_unit_stopping(void)
{
	Suite *s = suite_create("unit/stopping");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_loop_test(t, nothing_that_follows_a_cancelled_task_starts_before_its_attempt_ends, 0, 2);
	tcase_add_loop_test(t, a_retry_waits_for_the_lease_even_through_a_cancelled_retry, 0, 2);
	tcase_add_loop_test(t, a_cancelled_array_has_stopped_when_all_its_indices_have, 0, 2);
	tcase_add_loop_test(t, the_dependents_of_a_retry_wait_for_its_cancelled_predecessor, 0, ENDINGS * HANDOVERS);
	tcase_add_test(t, a_dependent_that_a_finished_retry_cannot_satisfy_is_skipped_at_once);
	tcase_add_loop_test(t, release_0_8_finishes_what_waits_for_a_predecessor, 0, ENDINGS);
	tcase_add_loop_test(t, the_rules_of_0_8_do_not_wait_for_a_predecessor, 0, ENDINGS);
	tcase_add_loop_test(t, a_retry_keeps_the_latest_hold_state, 0, 2);
	suite_add_tcase(s, t);
	return s;
}
