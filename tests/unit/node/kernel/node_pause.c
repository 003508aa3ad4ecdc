/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_pause(void);

/* A node on a SQLite file, which can be restarted and restored. Its agent "w" has the state in r. */
static char dir[256], path[300], backup[300];

static uint64_t expect_ms; /* of the schedule */
static uint64_t forget_ms; /* worker_forget_ms */

static void start(uint64_t paused)
{
	const struct dtss_config sched = { .size = sizeof sched, .worker_forget_ms = forget_ms };
	struct dtss_node_config cfg = { .size = sizeof cfg, .paused = paused, .sched = &sched };

	ck_assert_int_eq(dtss_sqlite_open(&cfg.store, path, NULL, 0), 0);
	r.mirror = mirror_trace_open();
	cfg.trace = &r.mirror->base;
	ck_assert_int_eq(dtss_loop_open(&cfg.transport, &r.far, "w", NULL), 0);
	ck_assert_int_eq(dtss_node_open(&r.node, &cfg, rig_now(&r)), 0);
	rig_step(&r);
}

static void setup(void)
{
	snprintf(dir, sizeof dir, "%s/pause-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	snprintf(path, sizeof path, "%s/store.db", dir);
	snprintf(backup, sizeof backup, "%s/backup.db", dir);
	r = (struct rig){ .slots = 4 };
	expect_ms = forget_ms = 0;
	start(0);
}

static void teardown(void)
{
	char command[300];

	node_teardown();
	snprintf(command, sizeof command, "rm -r '%s'", dir);
	ck_assert_int_eq(system(command), 0);
}

static void restore(void)
{
	struct dtss_sqlite_summary summary;

	node_teardown();
	ck_assert_int_eq(dtss_sqlite_backup(path, backup, &summary, NULL, 0), 0);
	ck_assert_int_eq(dtss_sqlite_restore(path, backup, &summary, NULL, 0), 0);
	start(0);
}

/* The agent sends a heartbeat each second. It names the leader's epoch, and has so many attempts of another store. */
static void beat(uint64_t seconds, uint32_t orphans)
{
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_node_info info;

	dtss_node_info(r.node, &info);
	while (seconds-- > 0) {
		rig_pass(&r, 1000);
		m.u.heartbeat.heartbeat = (struct dtss_heartbeat){ .size = sizeof m.u.heartbeat.heartbeat,
								   .name = "w",
								   .kind = DTSS_WORKER_AGENT,
								   .incarnation = 7,
								   .number = ++r.number,
								   .epoch = info.epoch,
								   .max_tasks = r.slots,
								   .used = orphans };
		ck_assert_int_eq(r.far->ops->send(r.far, NULL, &m), 0);
		rig_step(&r);
		rig_listen(&r);
	}
}

static const char *why(dtss_task_id id)
{
	struct dtss_explanation e;

	ck_assert_int_eq(dtss_sched_explain(dtss_node_sched(r.node), rig_now(&r), id, &e), 0);
	return e.why == DTSS_WHY_PAUSED ? e.text : "";
}

START_TEST(an_ordinary_restart_does_not_wait)
{
	beat(1, 0);
	node_teardown();
	start(0);
	beat(1, 0);
	ck_assert_uint_eq(rig_task_state(&r, rig_submit(&r, "a")), DTSS_TASK_LEASED);
}
END_TEST

/* S60: the backup lacks the agent, which calls after five seconds. */
START_TEST(a_restored_leader_waits_for_unknown_attempts)
{
	const dtss_task_id id = rig_submit(&r, "a");

	restore();
	rig_pass(&r, 4000);
	beat(60, 1);
	ck_assert_ptr_nonnull(strstr(why(id), "restored"));
	node_teardown();
	start(0);
	beat(10, 1);
	ck_assert_int_eq(r.assigns, 0);
	beat(2, 0);
	ck_assert_int_eq(r.assigns > 0, 1);
	node_teardown();
	start(0);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

START_TEST(a_silent_agent_is_awaited_for_one_lease)
{
	beat(1, 0);
	restore();
	rig_pass(&r, DTSS_LEASE_MS_DEFAULT - 1);
	ck_assert_uint_eq(dtss_node_paused(r.node), DTSS_PAUSE_RESTORE);
	rig_pass(&r, 200);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

/* S60: it is marked offline before a lease has passed. */
START_TEST(an_agent_that_falls_silent_with_unknown_attempts_is_awaited_for_one_lease)
{
	restore();
	beat(2, 1);
	rig_pass(&r, DTSS_OFFLINE_MS_DEFAULT + 1000);
	ck_assert_uint_eq(dtss_node_paused(r.node), DTSS_PAUSE_RESTORE);
	rig_pass(&r, DTSS_LEASE_MS_DEFAULT - DTSS_OFFLINE_MS_DEFAULT);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

#define AWAY_MS 90000
#define EXTENDED_MS (AWAY_MS + AWAY_MS / 9 + DTSS_LEASE_MS_DEFAULT)

enum { RESTARTED, OFFLINE_IN_THE_BACKUP, FORGOTTEN_EARLY, OFFLINE_CASES };

static void pass_seconds(uint64_t ms)
{
	for (; ms > 0; ms -= 1000)
		rig_pass(&r, 1000);
}

/* S60: the store has been ready to extend leases, and the agent is cut off. */
START_TEST(an_offline_agent_is_awaited_for_the_longest_lease)
{
	struct dtss_worker_view worker;

	ck_assert_int_eq(dtss_node_extend_leases(r.node, 1, AWAY_MS), 0);
	beat(1, 0);
	if (_i == OFFLINE_IN_THE_BACKUP)
		pass_seconds(DTSS_OFFLINE_MS_DEFAULT + 1000);
	forget_ms = _i == FORGOTTEN_EARLY ? 60000 : 0;
	restore();
	if (_i == RESTARTED) {
		pass_seconds(DTSS_OFFLINE_MS_DEFAULT + 1000);
		node_teardown();
		start(0);
	}
	pass_seconds(EXTENDED_MS - 1000);
	ck_assert_uint_eq(dtss_node_paused(r.node), DTSS_PAUSE_RESTORE);
	pass_seconds(2000);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
	pass_seconds(DTSS_LEASE_MS_DEFAULT);
	ck_assert_int_eq(dtss_sched_worker_get(dtss_node_sched(r.node), "w", &worker),
			 _i == FORGOTTEN_EARLY ? DTSS_E_NOT_FOUND : 0);
}
END_TEST

START_TEST(the_wait_ends_when_an_offline_agent_reports)
{
	beat(1, 0);
	pass_seconds(DTSS_OFFLINE_MS_DEFAULT + 1000);
	restore();
	pass_seconds(10000);
	ck_assert_uint_eq(dtss_node_paused(r.node), DTSS_PAUSE_RESTORE);
	beat(2, 0);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

/* The agent's heartbeats arrive, but the responses do not, so it keeps naming the store as it was before the restore. */
START_TEST(an_agent_that_cannot_hear_is_awaited_for_one_lease)
{
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_HEARTBEAT };

	m.u.heartbeat.heartbeat = (struct dtss_heartbeat){
		.size = sizeof m.u.heartbeat.heartbeat, .name = "w", .kind = DTSS_WORKER_AGENT, .incarnation = 7
	};
	memset(m.u.heartbeat.identity, 1, DTSS_IDENTITY_LEN);
	restore();
	for (uint64_t ms = 0; ms < DTSS_LEASE_MS_DEFAULT * 3 / 2; ms += 1000) {
		ck_assert(ms >= DTSS_LEASE_MS_DEFAULT || dtss_node_paused(r.node) == DTSS_PAUSE_RESTORE);
		m.u.heartbeat.heartbeat.number++;
		ck_assert_int_eq(r.far->ops->send(r.far, NULL, &m), 0);
		rig_step(&r);
		rig_pass(&r, 1000);
	}
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

START_TEST(the_wait_for_unknown_attempts_is_bounded)
{
	restore();
	beat(DTSS_RESTORE_WAIT_MS_MAX / 1000 - 1, 1);
	ck_assert_uint_eq(dtss_node_paused(r.node), DTSS_PAUSE_RESTORE);
	beat(2, 1);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

static const struct dtss_schedule_view *schedule(uint32_t what, uint32_t overlap)
{
	const struct dtss_task_spec task = rig_spec("s");
	const struct dtss_schedule def = { .size = sizeof def,
					   .name = "s",
					   .when = "@every 5m",
					   .task = &task,
					   .overlap = overlap,
					   .expect_ms = expect_ms,
					   .missed = DTSS_MISSED_SKIP };
	const struct dtss_schedule_request body = {
		.size = sizeof body, .what = what, .name = "s", .schedule = what == DTSS_SCHEDULE_PUT ? &def : NULL
	};
	struct dtss_request request = rig_request(DTSS_REQUEST_SCHEDULE);
	struct dtss_answer answer;

	request.u.schedule = &body;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.schedules.views;
}

START_TEST(a_pause_lasts_until_it_is_resumed)
{
	const dtss_task_id id = rig_submit(&r, "a");

	schedule(DTSS_SCHEDULE_PUT, DTSS_OVERLAP_SKIP);
	node_teardown();
	start(1);
	restore();
	beat(310, 0);
	ck_assert_ptr_nonnull(strstr(why(id), "--paused"));
	ck_assert_int_eq(r.assigns, 0);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET, 0)->runs, 0);
	ck_assert_int_eq(dtss_node_resume(r.node, rig_now(&r)), 1);
	rig_step(&r);
	ck_assert_int_eq(dtss_node_resume(r.node, rig_now(&r)), 0);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_LEASED);
	beat(2, 0);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET, 0)->runs, 1);
}
END_TEST

static void holds(dtss_task_id id, uint64_t fence, uint64_t seconds)
{
	while (seconds-- > 0) {
		rig_holds(&r, id, fence, DTSS_ATTEMPT_RUNNING);
		rig_heartbeat(&r);
		rig_pass(&r, 1000);
	}
}

/* The first run is under way when the scheduler stops, and the second time comes before it is back. */
static dtss_task_id miss_the_leader(uint32_t overlap)
{
	dtss_task_id id;

	schedule(DTSS_SCHEDULE_PUT, overlap);
	beat(301, 0);
	id = schedule(DTSS_SCHEDULE_GET, 0)->last_task;
	rig_reports(&r, id, r.assign.fence, DTSS_REPORT_STARTED, 0);
	holds(id, r.assign.fence, 1);
	ck_assert_int_ge(dtss_node_leave(r.node, rig_now(&r), 600000), 0);
	holds(id, r.assign.fence, 1);
	node_teardown();
	r.ms += 300000;
	start(0);
	return id;
}

/* S61: the agent is late, and delivers the output before it reports the end. */
START_TEST(a_run_that_ended_without_a_leader_is_no_overlap)
{
	static const uint32_t overlaps[] = { DTSS_OVERLAP_SKIP, DTSS_OVERLAP_CANCEL };
	const dtss_task_id id = miss_the_leader(overlaps[_i]);
	const uint64_t fence = r.assign.fence;

	rig_pass(&r, UINT64_C(2) * DTSS_SLOT_LATE_MS);
	holds(id, fence, 2);
	rig_reports(&r, id, fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	rig_pass(&r, 1000);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_SUCCEEDED);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET, 0)->skips, 0);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET, 0)->runs, 2);
}
END_TEST

START_TEST(a_run_that_goes_on_is_an_overlap)
{
	const dtss_task_id id = miss_the_leader(DTSS_OVERLAP_SKIP);

	holds(id, r.assign.fence, 6);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET, 0)->skips, 1);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET, 0)->skipped_for, DTSS_SLOT_RUNNING);
}
END_TEST

START_TEST(the_wait_for_a_report_ends_with_the_lease)
{
	miss_the_leader(DTSS_OVERLAP_SKIP);
	rig_pass(&r, 680000);
	ck_assert_uint_eq(schedule(DTSS_SCHEDULE_GET, 0)->skips, 0);
	rig_pass(&r, 20000);
	ck_assert_uint_gt(schedule(DTSS_SCHEDULE_GET, 0)->skips, 0);
}
END_TEST

/* The report comes on its own, or in the very round in which the leader searches for overdue schedules. */
START_TEST(a_run_that_succeeded_without_a_leader_is_not_overdue)
{
	struct dtss_warning warning;
	dtss_task_id id;

	expect_ms = 400000;
	id = miss_the_leader(DTSS_OVERLAP_ALLOW);
	ck_assert_uint_eq(dtss_node_overdue(r.node), 0);
	ck_assert_int_eq(dtss_node_notify_default(r.node, "default"), 0);
	r.ms += _i ? 1000 : 0;
	rig_reports(&r, id, r.assign.fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_SUCCEEDED);
	rig_pass(&r, 100000);
	ck_assert_uint_eq(dtss_node_overdue(r.node), 0);
	ck_assert_int_eq(dtss_node_skipping(r.node, &warning), 0);
	/* The counter of task IDs shows that no notification was submitted. */
	ck_assert_uint_eq(rig_submit(&r, "a").v, schedule(DTSS_SCHEDULE_GET, 0)->runs + 1);
}
END_TEST

/* The worker says that the run goes on, or it stays silent. */
START_TEST(an_overdue_schedule_waits_for_a_limited_time_and_is_logged_once)
{
	struct dtss_warning warning;
	dtss_task_id id;

	expect_ms = 400000;
	id = miss_the_leader(DTSS_OVERLAP_ALLOW);
	for (int i = 0; i < 58 && _i == 1; i++)
		rig_pass(&r, 1000);
	ck_assert_uint_eq(dtss_node_overdue(r.node), 0);
	if (_i == 0)
		holds(id, r.assign.fence, 6);
	for (int i = 0; i < 3; i++)
		rig_pass(&r, 1000);
	ck_assert_uint_eq(dtss_node_overdue(r.node), 1);
	ck_assert_int_eq(dtss_node_skipping(r.node, &warning), 1);
	ck_assert_uint_eq(warning.reason, DTSS_WARNING_OVERDUE);
	rig_pass(&r, 2000);
	ck_assert_int_eq(dtss_node_skipping(r.node, &warning), 0);
}
END_TEST

Suite *suite_unit_node_pause(void)
{
	Suite *suite = suite_create("unit/node_pause");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, an_ordinary_restart_does_not_wait);
	tcase_add_test(tc, a_restored_leader_waits_for_unknown_attempts);
	tcase_add_test(tc, a_silent_agent_is_awaited_for_one_lease);
	tcase_add_test(tc, an_agent_that_falls_silent_with_unknown_attempts_is_awaited_for_one_lease);
	tcase_add_loop_test(tc, an_offline_agent_is_awaited_for_the_longest_lease, 0, OFFLINE_CASES);
	tcase_add_test(tc, the_wait_ends_when_an_offline_agent_reports);
	tcase_add_test(tc, an_agent_that_cannot_hear_is_awaited_for_one_lease);
	tcase_add_test(tc, the_wait_for_unknown_attempts_is_bounded);
	tcase_add_test(tc, a_pause_lasts_until_it_is_resumed);
	tcase_add_loop_test(tc, a_run_that_ended_without_a_leader_is_no_overlap, 0, 2);
	tcase_add_test(tc, a_run_that_goes_on_is_an_overlap);
	tcase_add_test(tc, the_wait_for_a_report_ends_with_the_lease);
	tcase_add_loop_test(tc, a_run_that_succeeded_without_a_leader_is_not_overdue, 0, 2);
	tcase_add_loop_test(tc, an_overdue_schedule_waits_for_a_limited_time_and_is_logged_once, 0, 2);
	suite_add_tcase(suite, tc);
	return suite;
}
