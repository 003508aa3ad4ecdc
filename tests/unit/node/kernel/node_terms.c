/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/node.h"

/* S72 in the scheduler. A node on a SQLite file can be restarted and restored, and its agent "w" runs one task. */
Suite *suite_unit_node_terms(void);

#define LONG_JOB_MS 60000
#define AWAY_MS 540000
#define EXTENDED_MS (600000 + DTSS_LEASE_MS_DEFAULT)

static char dir[256], path[300], backup[300];
static uint64_t long_job_ms, away_ms;
static const char *own_agent;
static dtss_task_id id;
static struct dtss_message_heartbeat beat; /* The test may change its tags and flags. */
static uint32_t stop_ms;
static struct dtss_held held;
static struct dtss_terms terms; /* of the last response */

static void start(void)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .sched = &r.sched, .own_agent = own_agent };

	r.sched.size = sizeof r.sched;
	ck_assert_int_eq(dtss_sqlite_open(&cfg.store, path, NULL, 0), 0);
	r.mirror = mirror_trace_open();
	cfg.trace = &r.mirror->base;
	ck_assert_int_eq(dtss_loop_open(&cfg.transport, &r.far, "w", NULL), 0);
	ck_assert_int_eq(dtss_node_open(&r.node, &cfg, rig_now(&r)), 0);
	ck_assert_int_eq(dtss_node_extend_leases(r.node, long_job_ms, away_ms), 0);
	rig_step(&r);
}

static void restart(void)
{
	node_teardown();
	start();
}

static void set_up(void)
{
	static const char *const tags[] = { "dtss:2", "dtss:3", "dtss:4", "dtss:5", "dtss:6", "dtss:7" };

	(void)snprintf(dir, sizeof dir, "%s/terms-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/store.db", dir);
	(void)snprintf(backup, sizeof backup, "%s/backup.db", dir);
	r = (struct rig){ 0 };
	long_job_ms = LONG_JOB_MS;
	away_ms = AWAY_MS;
	own_agent = "another";
	stop_ms = 0;
	beat = (struct dtss_message_heartbeat){ .heartbeat = { .size = sizeof beat.heartbeat,
							       .name = "w",
							       .incarnation = 7,
							       .kind = DTSS_WORKER_AGENT,
							       .max_tasks = 1,
							       .tags = tags,
							       .tag_count = 6,
							       .held = &held } };
	start();
}

static void tear_down(void)
{
	char command[300];

	node_teardown();
	(void)snprintf(command, sizeof command, "rm -r '%s'", dir);
	ck_assert_int_eq(system(command), 0);
}

static void heartbeat(void)
{
	const struct dtss_message *m;
	const char *peer;

	beat.heartbeat.number++;
	ck_assert_int_eq(r.far->ops->send(r.far, NULL,
					  &(struct dtss_message){ .size = sizeof *m,
								  .type = DTSS_MESSAGE_HEARTBEAT,
								  .reserved = stop_ms,
								  .u.heartbeat = beat }),
			 0);
	beat.report_count = 0;
	rig_step(&r);
	while (r.far->ops->poll(r.far, &m, &peer) == 1) {
		if (m->type == DTSS_MESSAGE_ASSIGN)
			held = (struct dtss_held){ m->u.assign.task, m->u.assign.fence, 1, DTSS_ATTEMPT_RUNNING };
		if (m->type != DTSS_MESSAGE_ANSWER)
			continue;
		beat.heartbeat.epoch = m->u.answer.epoch;
		terms = m->u.answer.term_count > 0 ? m->u.answer.terms[0] : (struct dtss_terms){ 0 };
	}
}

static void report(uint32_t kind)
{
	const struct dtss_report sent = { sizeof sent, id, held.fence, 1, kind, { .cause = DTSS_CAUSE_EXIT } };

	beat.reports = &sent;
	beat.report_count = 1;
	heartbeat();
	beat.reports = NULL;
}

static void run(struct dtss_task_spec spec)
{
	spec.size = sizeof spec;
	ck_assert_int_eq(dtss_node_submit(r.node, rig_now(&r), &spec, &id), 0);
	heartbeat();
	beat.heartbeat.held_count = beat.heartbeat.used = 1;
	report(DTSS_REPORT_STARTED);
}

static void work(uint64_t ms)
{
	for (; ms > 0; ms -= 1000) {
		rig_pass(&r, 1000);
		heartbeat();
	}
}

static void run_long_job(void)
{
	run((struct dtss_task_spec){ 0 });
	work(LONG_JOB_MS);
	ck_assert_uint_eq(terms.lease_ms, EXTENDED_MS);
}

static void is_lost_after(uint64_t ms)
{
	rig_pass(&r, ms - 2);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_RUNNING);
	rig_pass(&r, 4);
	ck_assert_uint_ne(rig_task_state(&r, id), DTSS_TASK_RUNNING);
}

START_TEST(a_short_job_has_the_ordinary_lease)
{
	run((struct dtss_task_spec){ 0 });
	work(LONG_JOB_MS - 1000);
	ck_assert_uint_eq(terms.lease_ms, 0);
	is_lost_after(DTSS_LEASE_MS_DEFAULT);
}
END_TEST

START_TEST(a_long_job_is_awaited_and_why_names_the_way_out)
{
	struct dtss_explanation e;

	run_long_job();
	rig_pass(&r, 30000);
	ck_assert_int_eq(dtss_sched_explain(dtss_node_sched(r.node), rig_now(&r), id, &e), 0);
	ck_assert_ptr_nonnull(
		strstr(e.text, "gives up on it in 10 minutes; if the worker is dead, run: dtss workers forget w"));
	is_lost_after(EXTENDED_MS - 30000);
}
END_TEST

START_TEST(no_requeue_extends_the_lease_at_the_start)
{
	ck_assert_int_eq(dtss_node_extend_leases(r.node, 0, AWAY_MS), 0);
	run((struct dtss_task_spec){ .no_requeue = 1 });
	ck_assert_uint_eq(terms.fence, held.fence);
	is_lost_after(EXTENDED_MS);
}
END_TEST

static void run_on_the_own_agent(void)
{
	own_agent = "w";
	long_job_ms = 0;
	restart();
	run((struct dtss_task_spec){ 0 });
	work(4000);
	ck_assert_uint_eq(terms.lease_ms, 0);
	work(1000);
	ck_assert_uint_eq(terms.lease_ms, EXTENDED_MS);
}

START_TEST(the_own_agent_gets_an_extended_lease_after_five_seconds)
{
	run_on_the_own_agent();
	is_lost_after(EXTENDED_MS);
}
END_TEST

START_TEST(a_grant_to_the_own_agent_does_not_prolong_the_wait_after_a_restore)
{
	struct dtss_sqlite_summary summary;

	run_on_the_own_agent();
	node_teardown();
	ck_assert_int_eq(dtss_sqlite_backup(path, backup, &summary, NULL, 0), 0);
	ck_assert_int_eq(dtss_sqlite_restore(path, backup, &summary, NULL, 0), 0);
	start();
	rig_pass(&r, DTSS_LEASE_MS_DEFAULT - 1);
	ck_assert_uint_eq(dtss_node_paused(r.node), DTSS_PAUSE_RESTORE);
	rig_pass(&r, 200);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

START_TEST(nothing_is_granted_unless_both_sides_want_it)
{
	beat.heartbeat.tag_count -= _i == 0;
	beat.heartbeat.flags = _i == 1 ? DTSS_HEARTBEAT_NO_EXTENSION : 0;
	ck_assert_int_eq(dtss_node_extend_leases(r.node, _i == 2 ? 0 : LONG_JOB_MS, _i == 3 ? 0 : AWAY_MS), 0);
	run((struct dtss_task_spec){ 0 });
	work(2 * (uint64_t)LONG_JOB_MS);
	ck_assert_uint_eq(terms.lease_ms, 0);
	is_lost_after(DTSS_LEASE_MS_DEFAULT);
}
END_TEST

START_TEST(a_leader_with_lower_settings_keeps_the_grant)
{
	run_long_job();
	rig_pass(&r, 100000);
	away_ms = _i ? 1000 : 0;
	restart();
	rig_pass(&r, 100000);
	heartbeat();
	ck_assert_uint_eq(terms.lease_ms, EXTENDED_MS);
	restart();
	is_lost_after(EXTENDED_MS);
}
END_TEST

START_TEST(a_new_incarnation_that_proves_the_death_ends_the_wait)
{
	run_long_job();
	rig_pass(&r, 100000);
	beat.heartbeat.incarnation++;
	beat.heartbeat.held_count = beat.heartbeat.used = 0;
	heartbeat();
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_LEASED);
}
END_TEST

START_TEST(a_job_that_finished_in_time_during_the_silence_succeeds)
{
	run((struct dtss_task_spec){ .no_requeue = 1, .timeout_ms = 60000 });
	rig_pass(&r, 500000);
	work(20000); /* Its output is delivered first. */
	report(DTSS_REPORT_ENDED);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(a_worker_that_ignores_the_timeout_still_loses_the_task)
{
	run((struct dtss_task_spec){ .no_requeue = 1, .timeout_ms = 60000 });
	work(60000 + DTSS_KILL_GRACE_MS_DEFAULT + DTSS_LEASE_MS_DEFAULT - 1000);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_RUNNING);
	work(2000);
	ck_assert_uint_eq(rig_task_state(&r, id), DTSS_TASK_FAILED);
}
END_TEST

/* With _i == 2, the scheduler shuts down too, and grants its own grace period. */
START_TEST(a_stop_deadline_ends_the_wait)
{
	run_long_job();
	if (_i == 2)
		ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), AWAY_MS), 1);
	beat.heartbeat.flags = DTSS_HEARTBEAT_STOPPING;
	stop_ms = 10000;
	heartbeat();
	if (_i > 0)
		restart();
	is_lost_after(11000 + DTSS_LEASE_MS_DEFAULT);
}
END_TEST

/* L2: the new leader starts the stored wait anew. The worker's deadline is 550 ms or 1,100 ms earlier than that. */
START_TEST(a_new_leader_keeps_a_stored_deadline_only_within_a_second)
{
	const int is_kept = _i;

	run_long_job();
	beat.heartbeat.flags = DTSS_HEARTBEAT_STOPPING;
	stop_ms = 10000;
	heartbeat();
	restart();
	stop_ms = is_kept ? 9500 : 9000;
	heartbeat(); /* The worker learns the new epoch. */
	heartbeat();
	is_lost_after((is_kept ? 11000 : 9900) + DTSS_LEASE_MS_DEFAULT);
}
END_TEST

START_TEST(stopping_alone_shortens_nothing)
{
	run_long_job();
	beat.heartbeat.flags = DTSS_HEARTBEAT_STOPPING;
	heartbeat();
	is_lost_after(EXTENDED_MS);
}
END_TEST

START_TEST(a_stop_deadline_does_not_outlive_a_change_of_the_lease)
{
	run_long_job();
	stop_ms = 10000;
	heartbeat();
	r.sched.lease_ms = 300000;
	restart();
	r.sched.lease_ms = 0;
	restart();
	is_lost_after(EXTENDED_MS);
}
END_TEST

/* S60: the backup has no grant, and the restored leader no longer has the setting. */
START_TEST(a_restored_leader_awaits_a_silent_agent_for_an_extended_lease)
{
	struct dtss_sqlite_summary summary;

	heartbeat();
	node_teardown();
	ck_assert_int_eq(dtss_sqlite_backup(path, backup, &summary, NULL, 0), 0);
	ck_assert_int_eq(dtss_sqlite_restore(path, backup, &summary, NULL, 0), 0);
	long_job_ms = 0;
	start();
	rig_pass(&r, EXTENDED_MS - 1);
	ck_assert_uint_eq(dtss_node_paused(r.node), DTSS_PAUSE_RESTORE);
	rig_pass(&r, 200);
	ck_assert_uint_eq(dtss_node_paused(r.node), 0);
}
END_TEST

Suite *suite_unit_node_terms(void)
{
	Suite *suite = suite_create("unit/node_terms");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, tear_down);
	tcase_add_test(tcase, a_short_job_has_the_ordinary_lease);
	tcase_add_test(tcase, a_long_job_is_awaited_and_why_names_the_way_out);
	tcase_add_test(tcase, no_requeue_extends_the_lease_at_the_start);
	tcase_add_test(tcase, the_own_agent_gets_an_extended_lease_after_five_seconds);
	tcase_add_test(tcase, a_grant_to_the_own_agent_does_not_prolong_the_wait_after_a_restore);
	tcase_add_loop_test(tcase, nothing_is_granted_unless_both_sides_want_it, 0, 4);
	tcase_add_loop_test(tcase, a_leader_with_lower_settings_keeps_the_grant, 0, 2);
	tcase_add_test(tcase, a_new_incarnation_that_proves_the_death_ends_the_wait);
	tcase_add_test(tcase, a_job_that_finished_in_time_during_the_silence_succeeds);
	tcase_add_test(tcase, a_worker_that_ignores_the_timeout_still_loses_the_task);
	tcase_add_loop_test(tcase, a_stop_deadline_ends_the_wait, 0, 3);
	tcase_add_loop_test(tcase, a_new_leader_keeps_a_stored_deadline_only_within_a_second, 0, 2);
	tcase_add_test(tcase, stopping_alone_shortens_nothing);
	tcase_add_test(tcase, a_stop_deadline_does_not_outlive_a_change_of_the_lease);
	tcase_add_test(tcase, a_restored_leader_awaits_a_silent_agent_for_an_extended_lease);
	suite_add_tcase(suite, tcase);
	return suite;
}
