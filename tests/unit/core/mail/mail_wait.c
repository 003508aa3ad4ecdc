/* SPDX-License-Identifier: MIT */
/* The verdicts of waits, and the suspensions that follow from them. */
#include <stdio.h>
#include "codec/spec.h"
#include "support/fixture/mail.h"

Suite *suite_unit_mail_wait(void);

static void assert_state(uint32_t state)
{
	ck_assert_str_eq(dtss_task_state_name(engine_view(&e, job).state), dtss_task_state_name(state));
}

START_TEST(a_sleep_lasts_from_its_first_request)
{
	ck_assert_int_eq(sleep_for("nap", 60 * SECOND), DTSS_VERDICT_SUSPEND);
	engine_pass(&e, 5 * SECOND);
	suspend();
	ck_assert_uint_eq(mail_reason(e.s, job), DTSS_REASON_SLEEPING);
	ck_assert_str_eq(engine_text(&e, job), "sleeps; it resumes in 55 s");
	hand_over(_i);
	engine_pass(&e, 55 * SECOND - 1);
	assert_state(DTSS_TASK_DELAYED);
	resume();
	ck_assert_int_eq(sleep_for("nap", 60 * SECOND), DTSS_VERDICT_TIMED_OUT);
	hand_over(_i);
	ck_assert_int_eq(sleep_for("nap", 60 * SECOND), DTSS_VERDICT_TIMED_OUT); /* It has not been recorded. */
	ck_assert_uint_eq(engine_view(&e, job).failed_count, 0);
}
END_TEST

START_TEST(a_step_of_the_wall_clock_changes_no_sleep)
{
	ck_assert_int_eq(engine_started(&e, job), 0);
	ck_assert_int_eq(sleep_for("nap", 60 * SECOND), DTSS_VERDICT_SUSPEND);
	e.now.wall_ns += (_i ? -1 : 1) * (int64_t)(DAY * NS_PER_MS);
	engine_pass(&e, 59 * SECOND);
	ck_assert_int_eq(sleep_for("nap", 60 * SECOND), DTSS_VERDICT_SUSPEND);
	engine_pass(&e, SECOND);
	ck_assert_int_eq(sleep_for("nap", 60 * SECOND), DTSS_VERDICT_TIMED_OUT);
}
END_TEST

START_TEST(a_wait_beyond_a_year_is_renewed)
{
	const int64_t since_ns = e.now.wall_ns;

	ck_assert_int_eq(sleep_for("nap", DTSS_DURATION_MS_MAX + DAY), DTSS_VERDICT_SUSPEND);
	suspend();
	ck_assert_int_eq(engine_view(&e, job).due_ns, 0);
	engine_sleep(&e, DTSS_DURATION_MS_MAX);
	resume();
	ck_assert_int_eq(sleep_for("nap", DTSS_DURATION_MS_MAX + DAY), DTSS_VERDICT_SUSPEND);
	suspend();
	ck_assert_int_eq(engine_view(&e, job).due_ns - since_ns, (DTSS_DURATION_MS_MAX + DAY) * NS_PER_MS);
}
END_TEST

START_TEST(a_message_makes_the_job_ready_without_a_tick)
{
	ck_assert_int_eq(receive("r", "go", 0, FOREVER), DTSS_VERDICT_SUSPEND);
	suspend();
	ck_assert_uint_eq(mail_reason(e.s, job), DTSS_REASON_AWAITING_MESSAGE);
	ck_assert_str_eq(engine_text(&e, job), "waits for message \"go\", without a timeout");
	hand_over(_i);
	send_text("other", "no");
	send_text("other", "again");
	assert_state(DTSS_TASK_DELAYED);
	ck_assert_str_eq(engine_text(&e, job),
			 "waits for message \"go\" (unread messages: \"other\"), without a timeout");
	send_text("b", "");
	send_text("c", "");
	send_text("d", "");
	ck_assert_ptr_nonnull(strstr(engine_text(&e, job), ": \"other\", \"b\", \"c\", ...)"));
	ck_assert_int_eq(send_keyed("go", "yes", NULL), 0);
	assert_state(DTSS_TASK_READY);
	hand_over(_i);
	resume();
	(void)receive("r", "go", 0, FOREVER);
	assert_message("yes", 6);
}
END_TEST

START_TEST(a_message_before_the_report_is_not_lost)
{
	uint64_t changes;

	ck_assert_int_eq(engine_started(&e, job), 0);
	changes = e.changes;
	ck_assert_int_eq(receive("r", "go", 0, DAY), DTSS_VERDICT_SUSPEND);
	send_text("go", "yes");
	hand_over(_i);
	suspend();
	resume();
	ck_assert_uint_eq(e.changes - changes, 2); /* ready and leased, but never delayed */
}
END_TEST

START_TEST(a_message_during_a_hold_counts_at_the_release)
{
	ck_assert_int_eq(receive("r", "go", 0, DAY), DTSS_VERDICT_SUSPEND);
	suspend();
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, job), 0);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, job), 0);
	assert_state(DTSS_TASK_DELAYED);
	ck_assert_int_eq(dtss_sched_hold(e.s, e.now, job), 0);
	send_text("go", "yes");
	hand_over(_i);
	assert_state(DTSS_TASK_HELD);
	ck_assert_int_eq(dtss_sched_release(e.s, e.now, job), 0);
	assert_state(DTSS_TASK_READY);
}
END_TEST

START_TEST(a_message_does_not_end_a_backoff)
{
	ck_assert_int_eq(receive("r", "go", 0, DAY), DTSS_VERDICT_SUSPEND);
	ck_assert_int_eq(engine_exit(&e, job, 1), 0);
	send_text("go", "yes");
	assert_state(DTSS_TASK_DELAYED);
}
END_TEST

START_TEST(only_a_message_before_the_deadline_wins)
{
	ck_assert_int_eq(receive("r", "go", 0, SECOND), DTSS_VERDICT_SUSPEND);
	engine_pass(&e, SECOND - (uint64_t)_i);
	send_text("go", "yes");
	engine_pass(&e, SECOND);
	ck_assert_int_eq(receive("r", "go", 0, SECOND), _i ? DTSS_VERDICT_MESSAGE : DTSS_VERDICT_TIMED_OUT);
	(void)receive("next", "go", 0, 0);
	assert_message("yes", 1);
}
END_TEST

START_TEST(a_message_from_an_outbox_counts_from_its_row)
{
	struct dtss_send row = { .size = sizeof row, .task = job, .name = "go" };

	ck_assert_int_eq(receive("r", "go", 0, SECOND), DTSS_VERDICT_SUSPEND);
	engine_pass(&e, SECOND);
	row.written_ns = e.now.wall_ns - _i;
	engine_pass(&e, SECOND);
	ck_assert_int_eq(mail_send(e.s, e.now, &row), 0);
	ck_assert_int_eq(receive("r", "go", 0, SECOND), _i ? DTSS_VERDICT_MESSAGE : DTSS_VERDICT_TIMED_OUT);
}
END_TEST

START_TEST(a_poll_keeps_its_verdict)
{
	ck_assert_int_eq(receive("r", "go", 0, 0), DTSS_VERDICT_TIMED_OUT);
	send_text("go", "yes");
	ck_assert_int_eq(receive("r", "go", 0, 0), DTSS_VERDICT_TIMED_OUT);
}
END_TEST

START_TEST(a_message_stays_until_it_is_recorded)
{
	send_text("a", "1");
	send_text("b", "2");
	send_text("a", "3");
	(void)receive("r1", "a", 0, FOREVER);
	assert_message("1", 1);
	hand_over(_i);
	(void)receive("r1", "a", 0, FOREVER);
	assert_message("1", 1);
	(void)receive("r2", "a", 1, FOREVER);
	assert_message("3", 3);
	ck_assert_uint_eq(mailbox_of(job).message_count, 2);
	ck_assert_int_eq(record("r2", "a"), 1);
	ck_assert_uint_eq(mailbox_of(job).message_count, 1);
	ck_assert_str_eq(mailbox_of(job).messages[0].name, "b");
	ck_assert_int_eq(receive("r3", "a", 3, FOREVER), DTSS_VERDICT_SUSPEND);
}
END_TEST

START_TEST(a_stored_message_needs_no_commit_for_its_verdict)
{
	send_text("go", "yes");
	(void)engine_submit(&e, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .name = "other" });
	ck_assert_int_eq(receive("r", "go", 0, DAY), DTSS_VERDICT_MESSAGE);
	ck_assert_uint_le(dtss_sched_seq(e.s), e.closed);
	ck_assert_int_eq(receive("r2", "go", 1, DAY), DTSS_VERDICT_SUSPEND);
	ck_assert_uint_eq(dtss_sched_seq(e.s), snapshot_seq(e.s));
}
END_TEST

START_TEST(the_first_of_several_waits_resumes_the_job)
{
	ck_assert_int_eq(receive("a", "yes", 0, DAY), DTSS_VERDICT_SUSPEND);
	ck_assert_int_eq(receive("b", "no", 0, FOREVER), DTSS_VERDICT_SUSPEND);
	ck_assert_int_eq(sleep_for("c", 9 * SECOND), DTSS_VERDICT_SUSPEND);
	suspend();
	ck_assert_str_eq(engine_text(&e, job),
			 "waits for message \"yes\", or for message \"no\"; its sleep ends in 9 s");
	ck_assert_uint_eq(mailbox_of(job).wait_count, 3);
	ck_assert_int_eq(engine_view(&e, job).due_ns - e.now.wall_ns, 9 * SECOND * NS_PER_MS);
	send_text("no", "");
	assert_state(DTSS_TASK_READY);
}
END_TEST

/* Changed code has left a wait behind, which has expired or got its message since. */
START_TEST(a_wait_of_an_earlier_run_resumes_nothing)
{
	ck_assert_int_eq(receive("old", "go", 0, _i ? SECOND : DAY), DTSS_VERDICT_SUSPEND);
	suspend();
	ck_assert_int_eq(dtss_sched_promote(e.s, e.now, job), 0);
	resume();
	engine_pass(&e, 2 * SECOND);
	ck_assert_int_eq(sleep_for("new", DAY), DTSS_VERDICT_SUSPEND);
	suspend();
	send_text("go", "");
	assert_state(DTSS_TASK_DELAYED);
	ck_assert_uint_eq(mailbox_of(job).wait_count, 1);
}
END_TEST

START_TEST(each_run_may_have_64_pending_waits)
{
	char step[32];

	for (int run = 0; run < 4; run++) {
		for (int i = 0; i <= DTSS_WAITS_MAX; i++) {
			(void)snprintf(step, sizeof step, "%d/%d", run, i);
			ck_assert_int_eq(sleep_for(step, DAY),
					 i < DTSS_WAITS_MAX ? DTSS_VERDICT_SUSPEND : DTSS_E_STATE);
		}
		ck_assert_uint_eq(sched_problem_reason(e.s), DTSS_REASON_TOO_MANY_WAITS);
		ck_assert_uint_eq(mailbox_of(job).wait_count, DTSS_WAITS_MAX);
		suspend();
		ck_assert_int_eq(dtss_sched_promote(e.s, e.now, job), 0);
		resume();
	}
}
END_TEST

START_TEST(a_wait_for_jobs_ends_when_it_is_satisfied)
{
	const dtss_task_id other = engine_task(&e, "other");
	const struct dtss_wait wait = { .step = "jobs", .jobs = &other, .job_count = 1 };

	ck_assert_int_eq(wait_with(wait, FOREVER, (struct mail_jobs_state){ 0 }), DTSS_VERDICT_SUSPEND);
	suspend();
	hand_over(_i);
	ck_assert_uint_eq(mail_reason(e.s, job), DTSS_REASON_AWAITING_JOBS);
	ck_assert_str_eq(engine_text(&e, job), "waits for task 2 to finish, without a timeout");
	ck_assert_uint_eq(mailbox_of(job).waits[0].jobs[0].v, other.v);
	assert_state(DTSS_TASK_DELAYED);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, other, &(int){ 0 }), 0);
	engine_pump(&e);
	assert_state(DTSS_TASK_READY);
}
END_TEST

START_TEST(a_verdict_says_when_the_wait_was_over)
{
	const int64_t since_ns = e.now.wall_ns;

	ck_assert_int_eq(sleep_for("nap", 3 * SECOND), DTSS_VERDICT_SUSPEND);
	ck_assert_int_eq(result.over_ns, 0);
	engine_pass(&e, SECOND);
	send_text("go", "1");
	engine_pass(&e, 4 * SECOND);
	ck_assert_int_eq(sleep_for("nap", 3 * SECOND), DTSS_VERDICT_TIMED_OUT);
	ck_assert_int_eq(result.over_ns - since_ns, 3 * SECOND * NS_PER_MS);
	ck_assert_int_eq(receive("first", "go", 0, FOREVER), DTSS_VERDICT_MESSAGE);
	ck_assert_int_eq(result.over_ns - since_ns, SECOND * NS_PER_MS);
}
END_TEST

START_TEST(only_jobs_that_end_before_the_deadline_win)
{
	const dtss_task_id other = engine_task(&e, "other");
	const struct dtss_wait wait = { .step = "jobs", .jobs = &other, .job_count = 1 };
	const int64_t since_ns = e.now.wall_ns;

	ck_assert_int_eq(wait_with(wait, 3 * SECOND, (struct mail_jobs_state){ 0 }), DTSS_VERDICT_SUSPEND);
	engine_pass(&e, _i ? 4 * SECOND : SECOND);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, other, &(int){ 0 }), 0);
	engine_pump(&e);
	engine_pass(&e, 3 * SECOND);
	ck_assert_int_eq(wait_with(wait, 3 * SECOND, (struct mail_jobs_state){ .have_ended = 1 }),
			 _i ? DTSS_VERDICT_TIMED_OUT : DTSS_VERDICT_JOBS_ENDED);
	ck_assert_int_eq(result.over_ns - since_ns, (_i ? 3 : 1) * SECOND * NS_PER_MS);
}
END_TEST

START_TEST(a_suspension_is_no_requeue)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .no_requeue = 1, .start_deadline_ms = 10 * SECOND };

	ck_assert_int_eq(engine_exit(&e, job, 0), 0);
	(void)engine_join(&e, "new", 1, spec_worker_tag(spec_release(&spec)));
	mail_start(spec);
	ck_assert_int_eq(sleep_for("nap", 60 * SECOND), DTSS_VERDICT_SUSPEND);
	suspend();
	engine_pass(&e, 60 * SECOND - 1);
	assert_state(DTSS_TASK_DELAYED);
	resume();
}
END_TEST

START_TEST(an_explanation_rounds_the_time_that_is_left)
{
	ck_assert_int_eq(receive("a", "review", 0, 3 * DAY), DTSS_VERDICT_SUSPEND);
	suspend();
	engine_pass(&e, SECOND);
	ck_assert_str_eq(engine_text(&e, job), "waits for message \"review\"; the wait times out in 3 days");
}
END_TEST

START_TEST(a_command_gets_no_message)
{
	static const char *const argv[] = { "true" };

	job = engine_submit(&e, &(struct dtss_task_spec){ sizeof(struct dtss_task_spec), .argv = argv, .argc = 1 });
	ck_assert_int_eq(send_keyed("go", "", NULL), DTSS_E_STATE);
	ck_assert_uint_eq(sched_problem_reason(e.s), DTSS_REASON_CANNOT_WAIT);
	ck_assert(!mail_exists(e.s, job));
}
END_TEST

START_TEST(a_debounced_job_cannot_wait)
{
	ck_assert_int_eq(engine_exit(&e, job, 0), 0);
	mail_start((struct dtss_task_spec){ .debounce = "d", .debounce_ms = 1 });
	ck_assert_int_eq(sleep_for("nap", SECOND), DTSS_E_STATE);
	ck_assert_uint_eq(sched_problem_reason(e.s), DTSS_REASON_CANNOT_WAIT);
}
END_TEST

START_TEST(an_invalid_wait_changes_nothing)
{
	const uint64_t digest = dtss_sched_digest_all(e.s);
	const struct mail_jobs_state none = { 0 };

	ck_assert_int_eq(sleep_for(NULL, 1), DTSS_E_INVALID);
	ck_assert_int_eq(sleep_for("nap", FOREVER), DTSS_E_INVALID);
	ck_assert_int_eq(sleep_for("nap", DTSS_WAIT_MS_MAX + 1), DTSS_E_TOO_BIG);
	ck_assert_int_eq(receive("r", "", 0, 1), DTSS_E_INVALID);
	ck_assert_int_eq(receive("r", "a\nb", 0, 1), DTSS_E_INVALID);
	ck_assert_int_eq(receive("r", "go", 1, 1), DTSS_E_INVALID);
	ck_assert_int_eq(wait_with((struct dtss_wait){ .step = "r", .job_count = 1 }, 1, none), DTSS_E_INVALID);
	ck_assert_int_eq(wait_with((struct dtss_wait){ .step = "r", .fence = 99 }, 1, none), DTSS_E_FENCED);
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, job, NULL), 0);
	ck_assert_int_eq(sleep_for("nap", 1), DTSS_E_FENCED);
}
END_TEST

Suite *suite_unit_mail_wait(void)
{
	Suite *suite = suite_create("unit/mail_wait");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, mail_setup, engine_teardown);
	tcase_add_loop_test(tcase, a_sleep_lasts_from_its_first_request, 0, MAIL_HANDOVERS);
	tcase_add_loop_test(tcase, a_step_of_the_wall_clock_changes_no_sleep, 0, 2);
	tcase_add_test(tcase, a_wait_beyond_a_year_is_renewed);
	tcase_add_loop_test(tcase, a_message_makes_the_job_ready_without_a_tick, 0, MAIL_HANDOVERS);
	tcase_add_loop_test(tcase, a_message_before_the_report_is_not_lost, 0, MAIL_HANDOVERS);
	tcase_add_loop_test(tcase, a_message_during_a_hold_counts_at_the_release, 0, MAIL_HANDOVERS);
	tcase_add_test(tcase, a_message_does_not_end_a_backoff);
	tcase_add_loop_test(tcase, only_a_message_before_the_deadline_wins, 0, 2);
	tcase_add_loop_test(tcase, a_message_from_an_outbox_counts_from_its_row, 0, 2);
	tcase_add_test(tcase, a_poll_keeps_its_verdict);
	tcase_add_loop_test(tcase, a_message_stays_until_it_is_recorded, 0, MAIL_HANDOVERS);
	tcase_add_test(tcase, a_stored_message_needs_no_commit_for_its_verdict);
	tcase_add_test(tcase, the_first_of_several_waits_resumes_the_job);
	tcase_add_loop_test(tcase, a_wait_of_an_earlier_run_resumes_nothing, 0, 2);
	tcase_add_test(tcase, each_run_may_have_64_pending_waits);
	tcase_add_loop_test(tcase, a_wait_for_jobs_ends_when_it_is_satisfied, 0, MAIL_HANDOVERS);
	tcase_add_test(tcase, a_verdict_says_when_the_wait_was_over);
	tcase_add_loop_test(tcase, only_jobs_that_end_before_the_deadline_win, 0, 2);
	tcase_add_test(tcase, a_suspension_is_no_requeue);
	tcase_add_test(tcase, an_explanation_rounds_the_time_that_is_left);
	tcase_add_test(tcase, a_command_gets_no_message);
	tcase_add_test(tcase, a_debounced_job_cannot_wait);
	tcase_add_test(tcase, an_invalid_wait_changes_nothing);
	suite_add_tcase(suite, tcase);
	return suite;
}
