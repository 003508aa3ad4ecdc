/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "core/driver.h"
#include "node/ops/ops.h"
#include "support/fail_mem.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_schedule_each(void);

#define HOUR_NS (3600 * INT64_C(1000000000))

static struct dtss_schedule_view schedule_with(uint32_t verb, uint32_t overlap)
{
	const struct dtss_task_spec task = rig_spec("update");
	const struct dtss_schedule def = { .size = sizeof def,
					   .name = "a",
					   .when = "@every 1h",
					   .missed = DTSS_MISSED_ALL,
					   .overlap = overlap,
					   .task = &task,
					   .each = "web" };
	const struct dtss_schedule_request what = { .size = sizeof what, .what = verb, .name = "a", .schedule = &def };
	struct dtss_request request = rig_request(DTSS_REQUEST_SCHEDULE);
	struct dtss_answer answer;

	request.u.schedule = &what;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.schedules.views[0];
}

static struct dtss_schedule_view schedule(uint32_t verb)
{
	return schedule_with(verb, DTSS_OVERLAP_SKIP);
}

/* The rig has a transport for one worker only, so this goes to the engine. Without free slots, tasks live until cancelled. */
static void beat(const char *name)
{
	static const char *const tag = "web";
	const struct dtss_heartbeat hb = { .size = sizeof hb,
					   .name = name,
					   .incarnation = 1,
					   .number = ++r.number,
					   .kind = DTSS_WORKER_AGENT,
					   .tags = &tag,
					   .tag_count = 1 };

	ck_assert_int_eq(node_engine_heartbeat(r.node, rig_now(&r), &hb), 0);
	rig_step(&r);
}

/* Five slots were missed. Both workers get the first; then one falls silent, or is cordoned, and its task never ends. */
START_TEST(an_absent_worker_does_not_stall_the_others_under_run_all)
{
	struct dtss_request cordon = { .size = sizeof cordon, .type = DTSS_REQUEST_CORDON, .u.worker = "absent" };
	const int cordoned = _i;
	struct dtss_answer answer;
	int64_t first_ns;

	rig_open(&r);
	beat("absent");
	beat("w");
	first_ns = schedule(DTSS_SCHEDULE_PUT).next_ns;
	r.wall_ns += 5 * HOUR_NS + HOUR_NS / 2;
	rig_step(&r);
	if (cordoned)
		ck_assert_int_eq(rig_ask(&r, &cordon, &answer), 0);
	for (unsigned slot = 0; slot < 5; slot++) {
		struct dtss_schedule_view view;

		for (int i = 0; i < 6; i++) {
			if (cordoned)
				beat("absent");
			beat("w");
			rig_pass(&r, 5000);
		}
		view = schedule(DTSS_SCHEDULE_GET);
		ck_assert_int_eq(view.last_ns, first_ns + slot * HOUR_NS);
		ck_assert_uint_eq(view.runs, 2 + slot);
		ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, view.last_task, &answer), 0);
	}
}
END_TEST

static void cancel(uint64_t id)
{
	struct dtss_answer answer;

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, (dtss_task_id){ id }, &answer), 0);
	rig_step(&r);
}

/* Worker v gets the tasks 1, 3 and 5, and worker w gets 2, 4 and 6. */
START_TEST(past_runs_stay_in_order_on_each_worker_when_one_is_cancelled)
{
	struct dtss_schedule_request what = { .size = sizeof what, .what = DTSS_SCHEDULE_FIRE, .name = "a" };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &what };
	struct dtss_answer answer;
	int64_t next_ns;

	rig_open(&r);
	beat("v");
	beat("w");
	next_ns = schedule(DTSS_SCHEDULE_PUT).next_ns;
	for (what.slot_ns = next_ns - 4 * HOUR_NS; what.slot_ns < next_ns - HOUR_NS; what.slot_ns += HOUR_NS)
		ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	cancel(3);
	cancel(4);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 5 }), DTSS_TASK_BLOCKED);
	cancel(2);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 5 }), DTSS_TASK_BLOCKED);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 6 }), DTSS_TASK_READY);
	cancel(5);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_FIRE).runs, 8); /* Tasks 1 and 6 are still unfinished. */
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 7 }), DTSS_TASK_BLOCKED);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 8 }), DTSS_TASK_BLOCKED);
}
END_TEST

/* L1: outside cell 0, a task with a dependency needs a worker of release 0.3, and its own worker may be older. */
START_TEST(past_runs_are_assigned_to_an_older_worker_in_any_cell)
{
	static const char *const tags[] = { "web", DTSS_TAG_RELEASE_2, DTSS_TAG_ON "old" };
	const struct dtss_heartbeat hb = { .size = sizeof hb,
					   .name = "old",
					   .incarnation = 1,
					   .number = 1,
					   .kind = DTSS_WORKER_AGENT,
					   .max_tasks = 2,
					   .tags = tags,
					   .tag_count = 3 };
	struct dtss_schedule_request what = { .size = sizeof what, .what = DTSS_SCHEDULE_FIRE, .name = "a" };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &what };
	const dtss_task_id first = { DTSS_CELL_FIRST_ID(7) }, second = { first.v + 1 };
	struct dtss_report ended = { .size = sizeof ended, .task = first, .fence = 1, .kind = DTSS_REPORT_ENDED };
	struct dtss_answer answer;
	int64_t next_ns;

	r.sched = (struct dtss_config){ .size = sizeof r.sched, .cell = 7 };
	rig_open(&r);
	ck_assert_int_eq(node_engine_heartbeat(r.node, rig_now(&r), &hb), 0);
	next_ns = schedule(DTSS_SCHEDULE_PUT).next_ns;
	for (what.slot_ns = next_ns - 3 * HOUR_NS; what.slot_ns < next_ns - HOUR_NS; what.slot_ns += HOUR_NS)
		ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	ck_assert_uint_eq(rig_task_state(&r, first), DTSS_TASK_LEASED);
	ck_assert_uint_eq(rig_task_state(&r, second), DTSS_TASK_BLOCKED);
	ended.outcome.cause = DTSS_CAUSE_EXIT;
	ck_assert_int_eq(node_engine_report(r.node, rig_now(&r), &ended), 0);
	rig_step(&r);
	ck_assert_uint_eq(rig_task_state(&r, second), DTSS_TASK_LEASED);
}
END_TEST

static struct dtss_schedule_view an_hour_later(void)
{
	r.wall_ns += HOUR_NS;
	rig_step(&r);
	return schedule(DTSS_SCHEDULE_GET);
}

/* Worker v has the backfilled task 1 throughout. Worker w finishes its backlog, the tasks 2 and 4. */
START_TEST(a_backfill_delays_regular_runs_only_on_its_own_worker)
{
	struct dtss_schedule_request what = { .size = sizeof what, .what = DTSS_SCHEDULE_FIRE, .name = "a" };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &what };
	struct dtss_answer answer;

	rig_open(&r);
	beat("v");
	beat("w");
	what.slot_ns = schedule(DTSS_SCHEDULE_PUT).next_ns - 2 * HOUR_NS;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	ck_assert_uint_eq(an_hour_later().runs, 4);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 4 }), DTSS_TASK_BLOCKED);
	cancel(2);
	ck_assert_uint_eq(an_hour_later().runs, 6);
	cancel(4);
	ck_assert_uint_eq(an_hour_later().runs, 7);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET).skips, 1);
}
END_TEST

/* Task 1 is the first run. Task 2 fills the queue at the time of the second run, and is gone at the time of the third. */
START_TEST(a_refused_run_does_not_cancel_the_earlier_one)
{
	const struct dtss_task_spec other = rig_spec("other");
	struct dtss_schedule_view view;
	dtss_task_id id;
	uint8_t known;

	r.sched = (struct dtss_config){ .size = sizeof r.sched, .queue_tasks_max = 2 };
	rig_open(&r);
	beat("w");
	schedule_with(DTSS_SCHEDULE_PUT, DTSS_OVERLAP_CANCEL);
	ck_assert_uint_eq(an_hour_later().runs, 1);
	ck_assert_int_eq(node_engine_submit(r.node, rig_now(&r), &other, NULL, 1, &id, &known), 0);
	view = an_hour_later();
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 1 }), DTSS_TASK_READY);
	ck_assert_uint_eq(view.runs, 1);
	ck_assert_uint_eq(view.skipped_for, DTSS_SLOT_REFUSED);
	cancel(id.v);
	ck_assert_uint_eq(an_hour_later().runs, 2);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 1 }), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 3 }), DTSS_TASK_READY);
}
END_TEST

START_TEST(a_manual_run_cancels_the_earlier_one_as_a_regular_run_does)
{
	rig_open(&r);
	beat("w");
	schedule_with(DTSS_SCHEDULE_PUT, DTSS_OVERLAP_CANCEL);
	ck_assert_uint_eq(an_hour_later().runs, 1);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_FIRE).runs, 2);
	rig_step(&r);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 1 }), DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 2 }), DTSS_TASK_READY);
}
END_TEST

/* S64. The worker that is still busy comes before or after the one that gets a task. */
START_TEST(a_time_that_only_some_workers_skip_has_one_partial_record)
{
	const struct dtss_schedule_status *status;
	int64_t first_ns;

	rig_open(&r);
	beat("busy1");
	beat("busy2");
	first_ns = schedule(DTSS_SCHEDULE_PUT).next_ns;
	for (int hour = 0; hour < 3; hour++) {
		if (hour == 2)
			beat(_i ? "a" : "z");
		r.wall_ns += HOUR_NS;
		rig_step(&r);
	}
	status = schedule(DTSS_SCHEDULE_GET).schedule->status;
	ck_assert_uint_eq(status->skip_count, 2);
	for (int i = 0; i < 2; i++) {
		const int64_t at_ns = first_ns + (i + 1) * HOUR_NS;
		const struct dtss_skip skip = { at_ns, at_ns, 1, DTSS_SLOT_RUNNING,
						i ? DTSS_SKIP_PARTIAL : DTSS_SKIP_FILLABLE };

		ck_assert_mem_eq(&status->skips[i], &skip, sizeof skip);
	}
	ck_assert_uint_eq(status->unlisted, 0);
	ck_assert_uint_eq(status->warning_count, 1);
	ck_assert_uint_eq(dtss_node_skipped(r.node, DTSS_SLOT_RUNNING), 2);
}
END_TEST

/* S17, P12 */
START_TEST(a_manual_run_without_memory_reaches_all_workers_or_none)
{
	static struct fail_mem memory;
	const struct dtss_schedule_request fire = { .size = sizeof fire, .what = DTSS_SCHEDULE_FIRE, .name = "a" };
	int has_failed = 1;

	for (size_t n = 1; has_failed; n++) {
		struct dtss_request request = rig_request(DTSS_REQUEST_SCHEDULE);
		struct dtss_answer answer;
		uint64_t runs;

		if (n > 1)
			rig_close(&r);
		fail_mem_init(&memory, 0);
		r.mem = &memory.mem;
		rig_open(&r);
		beat("v");
		beat("w");
		(void)schedule_with(DTSS_SCHEDULE_PUT, DTSS_OVERLAP_ALLOW);
		request.u.schedule = &fire;
		memory.fail_at = memory.count + n;
		(void)dtss_node_request(r.node, rig_now(&r), &request);
		has_failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		rig_pass(&r, 2000);
		(void)rig_answered(&r, request.token, &answer);
		runs = schedule(DTSS_SCHEDULE_GET).runs;
		ck_assert(runs == 2 || (runs == 0 && has_failed));
		ck_assert_uint_eq(snapshot_next_task(r.node->sched), runs + 1);
		r.wall_ns += HOUR_NS;
		rig_step(&r);
		ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET).runs, runs + 2);
	}
	r.mem = NULL;
}
END_TEST

Suite *suite_unit_node_schedule_each(void)
{
	Suite *suite = suite_create("unit/node_schedule_each");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, node_teardown);
	tcase_add_loop_test(tcase, an_absent_worker_does_not_stall_the_others_under_run_all, 0, 2);
	tcase_add_test(tcase, past_runs_stay_in_order_on_each_worker_when_one_is_cancelled);
	tcase_add_test(tcase, a_backfill_delays_regular_runs_only_on_its_own_worker);
	tcase_add_test(tcase, past_runs_are_assigned_to_an_older_worker_in_any_cell);
	tcase_add_test(tcase, a_refused_run_does_not_cancel_the_earlier_one);
	tcase_add_test(tcase, a_manual_run_cancels_the_earlier_one_as_a_regular_run_does);
	tcase_add_loop_test(tcase, a_time_that_only_some_workers_skip_has_one_partial_record, 0, 2);
	tcase_add_test(tcase, a_manual_run_without_memory_reaches_all_workers_or_none);
	suite_add_tcase(suite, tcase);
	return suite;
}
