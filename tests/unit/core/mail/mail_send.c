/* SPDX-License-Identifier: MIT */
/* The keys and limits of messages, what a change costs, and the end of a mailbox. */
#include <stdio.h>
#include "support/fixture/mail.h"

Suite *suite_unit_mail_send(void);

static char large[DTSS_MESSAGE_VALUE_LEN_MAX + 2];

static int send_numbered(int number)
{
	char key[32];

	(void)snprintf(key, sizeof key, "key-%d", number);
	return send_keyed("go", "1", key);
}

static void retry_with(const char *label)
{
	char id[32];
	const struct dtss_pair pair = { label, id };
	struct dtss_task_spec spec = engine_spec("job");

	(void)snprintf(id, sizeof id, "%llu", (unsigned long long)job.v);
	spec.labels = &pair;
	spec.label_count = label != NULL;
	ck_assert_int_eq(dtss_sched_retry(e.s, e.now, job, &spec, &job), 0);
	resume();
}

static void cancel(void)
{
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, job, NULL), 0);
	engine_pump(&e);
}

START_TEST(the_last_thousand_keys_identify_repeats)
{
	const int count = 2 * DTSS_MAILBOX_KEYS_MAX + 77;

	for (int i = 0; i < count; i++) {
		ck_assert_int_eq(send_numbered(i), 0);
		ck_assert_int_eq(send_numbered(i < DTSS_MAILBOX_KEYS_MAX ? 0 : i + 1 - DTSS_MAILBOX_KEYS_MAX), 1);
	}
	hand_over(_i);
	for (int i = count - DTSS_MAILBOX_KEYS_MAX; i < count; i++)
		ck_assert_int_eq(send_numbered(i), 1);
	ck_assert_uint_eq(mailbox_of(job).message_count, count);
	ck_assert_int_eq(send_numbered(0), 0);
}
END_TEST

START_TEST(a_full_mailbox_refuses_until_a_message_is_recorded)
{
	const size_t len = _i ? DTSS_MESSAGE_VALUE_LEN_MAX : 1;
	const size_t fits = DTSS_MAILBOX_BYTES_MAX / (_i ? len : MAIL_MESSAGE_BYTES_MIN);

	memset(large, 0, sizeof large);
	memset(large, 'x', len);
	for (size_t i = 0; i < fits; i++)
		ck_assert_int_eq(send_keyed("go", large, i == 0 ? "first" : NULL), 0);
	ck_assert_int_eq(send_keyed("go", large, "more"), DTSS_E_FULL);
	ck_assert_uint_eq(sched_problem_reason(e.s), DTSS_REASON_MAILBOX_FULL);
	ck_assert_int_eq(send_keyed("go", large, "first"), 1);
	ck_assert_uint_gt(snapshot_task_memory(e.s), DTSS_MAILBOX_BYTES_MAX / 2);
	ck_assert_int_eq(receive("r", "go", 0, FOREVER), DTSS_VERDICT_MESSAGE);
	ck_assert_int_eq(record("r", "go"), 1);
	ck_assert_int_eq(send_keyed("go", large, "more"), 0);
	engine_pump(&e);
}
END_TEST

START_TEST(an_invalid_message_is_refused)
{
	memset(large, 'x', sizeof large - 1);
	ck_assert_int_eq(send_keyed("go", large, NULL), DTSS_E_TOO_BIG);
	ck_assert_int_eq(send_keyed(large, "1", NULL), DTSS_E_TOO_BIG);
	ck_assert_int_eq(send_keyed("go", "1", large), DTSS_E_TOO_BIG);
	ck_assert_int_eq(send_keyed("", "1", NULL), DTSS_E_INVALID);
	ck_assert_int_eq(send_keyed("go", "1", ""), DTSS_E_INVALID);
	ck_assert_int_eq(value_put(e.s, e.now, "mail/1", "x", 1), DTSS_E_INVALID);
	ck_assert_int_eq(engine_exit(&e, job, 0), 0);
	ck_assert_int_eq(send_keyed("go", "1", NULL), DTSS_E_STATE);
	ck_assert_uint_eq(sched_problem_reason(e.s), DTSS_REASON_TASK_FINISHED);
	ck_assert_uint_eq(e.s->mail.count, 0);
}
END_TEST

START_TEST(a_change_does_not_rewrite_the_backlog)
{
	struct dtss_batch batch = { .size = sizeof batch };
	size_t bytes = 0;

	memset(large, 0, sizeof large);
	memset(large, 'x', 900);
	for (int i = 0; i < 1000; i++)
		ck_assert(send_numbered(i) == 0 && send_keyed("large", large, NULL) == 0);
	engine_pump(&e);
	ck_assert_int_eq(receive("r", "go", 1, FOREVER), DTSS_VERDICT_MESSAGE);
	ck_assert_int_eq(send_numbered(1000), 0);
	ck_assert_int_eq(dtss_sched_batch(e.s, &batch), 1);
	for (size_t i = 0; i < batch.record_count; i++)
		bytes += batch.records[i].len;
	ck_assert_uint_lt(bytes, 1000);
	engine_restart(&e);
}
END_TEST

/* The scheduler may stop between the end of the job and the cleanup. */
START_TEST(a_job_that_succeeds_leaves_no_mailbox)
{
	const dtss_task_id other = { 7 };
	const struct dtss_report report = { .size = sizeof report,
					    .task = job,
					    .fence = engine_fence(&e, job),
					    .kind = DTSS_REPORT_ENDED,
					    .outcome.cause = DTSS_CAUSE_EXIT };

	ck_assert_int_eq(wait_with((struct dtss_wait){ .step = "lost race", .jobs = &other, .job_count = 1 }, DAY,
				   (struct mail_jobs_state){ 0 }),
			 DTSS_VERDICT_SUSPEND);
	ck_assert_int_eq(send_numbered(1), 0);
	ck_assert_int_eq(receive("r", "go", 0, FOREVER), DTSS_VERDICT_MESSAGE);
	ck_assert_int_eq(record("r", "go"), 1);
	ck_assert_int_eq(dtss_sched_report(e.s, e.now, &report), 0);
	engine_store(&e);
	if (_i > 0)
		(_i == 1 ? engine_restart : engine_restore)(&e);
	engine_pump(&e);
	ck_assert(e.tasks[job.v].retired);
	ck_assert_uint_eq(e.s->mail.count + e.s->mail.inboxes.count + snapshot_task_memory(e.s), 0);
}
END_TEST

START_TEST(unread_messages_stay_until_the_removal)
{
	ck_assert_int_eq(sleep_for("nap", DAY), DTSS_VERDICT_SUSPEND);
	ck_assert_int_eq(send_numbered(1), 0);
	ck_assert_int_eq(engine_exit(&e, job, 0), 0);
	hand_over(_i);
	ck_assert_uint_eq(mailbox_of(job).message_count, 1);
	ck_assert_uint_eq(mailbox_of(job).wait_count, 0);
	ck_assert_int_eq(mail_remove(e.s, e.now, job.v), 0);
	hand_over(_i);
	ck_assert_uint_eq(e.s->mail.count + e.s->mail.inboxes.count + snapshot_task_memory(e.s), 0);
}
END_TEST

START_TEST(a_retry_keeps_deadlines_unless_it_repeats_the_steps)
{
	static const char *const labels[] = { NULL, DTSS_LABEL_REPEATS_STEPS, DTSS_LABEL_TRY };

	ck_assert_int_eq(sleep_for("nap", 5 * SECOND), DTSS_VERDICT_SUSPEND);
	suspend();
	send_text("go", "unread");
	cancel();
	engine_pass(&e, 5 * SECOND);
	retry_with(labels[_i]);
	ck_assert_int_eq(sleep_for("nap", 5 * SECOND), _i == 0 ? DTSS_VERDICT_TIMED_OUT : DTSS_VERDICT_SUSPEND);
	(void)receive("r", "go", 0, FOREVER);
	assert_message("unread", 1);
	engine_pump(&e);
}
END_TEST

START_TEST(a_retry_keeps_the_numbers_and_keys_of_recorded_messages)
{
	ck_assert_int_eq(send_numbered(1), 0);
	ck_assert_int_eq(receive("r1", "go", 0, FOREVER), DTSS_VERDICT_MESSAGE);
	ck_assert_int_eq(record("r1", "go"), 1);
	suspend();
	cancel();
	ck_assert_int_eq(engine_cause_end(&e, job, DTSS_CAUSE_CANCEL), 0);
	hand_over(_i);
	retry_with(NULL);
	ck_assert_int_eq(send_numbered(1), 1);
	ck_assert_int_eq(send_numbered(2), 0);
	(void)receive("r2", "go", 1, FOREVER);
	assert_message("1", 2);
	engine_pump(&e);
}
END_TEST

START_TEST(a_failed_job_that_has_only_slept_leaves_no_mailbox)
{
	ck_assert_int_eq(sleep_for("nap", 0), DTSS_VERDICT_TIMED_OUT);
	ck_assert_int_eq(record("nap", NULL), 1);
	cancel();
	ck_assert_int_eq(engine_cause_end(&e, job, DTSS_CAUSE_CANCEL), 0);
	ck_assert_uint_eq(e.s->mail.count, 0);
}
END_TEST

START_TEST(a_key_finds_an_unfinished_task_first)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = "a", .key = "k", .flags = DTSS_SPEC_HELD };
	dtss_task_id found, plain, unique;

	ck_assert_int_eq(mail_find_recipient(e.s, &spec, &found), DTSS_E_NOT_FOUND);
	plain = engine_submit(&e, &spec);
	spec.flags |= DTSS_SPEC_UNIQUE;
	unique = engine_submit(&e, &spec);
	ck_assert(mail_find_recipient(e.s, &spec, &found) == 0 && found.v == plain.v);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, plain, NULL), 0);
	ck_assert(mail_find_recipient(e.s, &spec, &found) == 0 && found.v == unique.v);
	spec.name = "b";
	(void)engine_submit(&e, &spec);
	ck_assert_int_eq(mail_find_recipient(e.s, &spec, &found), DTSS_E_CONFLICT);
	spec.owner = "alice";
	ck_assert_int_eq(mail_find_recipient(e.s, &spec, &found), DTSS_E_NOT_FOUND);
	engine_pump(&e);
}
END_TEST

static int verb_send(void)
{
	return send_numbered(1);
}

static int verb_wait(void)
{
	return wait_with((struct dtss_wait){ .step = "jobs", .jobs = &job, .job_count = 1 }, DAY,
			 (struct mail_jobs_state){ 0 });
}

static int verb_begin(void)
{
	uint64_t steps_from;

	return mail_steps_begin(e.s, e.now, job, &steps_from);
}

static int verb_submit(void)
{
	const struct mail_submission submission = { job.v, job.v, mail_step_hash("child"), 7, &job, 1 };

	return mail_submission_add(e.s, e.now, &submission);
}

static int verb_record(void)
{
	result = (struct dtss_wait_result){ .verdict = DTSS_VERDICT_MESSAGE, .message_number = 1 };
	return record("jobs", "go");
}

static int verb_remove(void)
{
	return mail_remove(e.s, e.now, job.v);
}

START_TEST(a_lack_of_memory_changes_nothing)
{
	static int (*const verbs[])(void) = { verb_send, verb_wait, verb_begin, verb_submit, verb_record, verb_remove };
	size_t failures = 0;

	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
		int rc = DTSS_E_NOMEM;

		engine_restart(&e); /* Its buffers are small again. */
		engine_pump(&e);
		for (size_t n = 1; rc == DTSS_E_NOMEM; n++) {
			const uint64_t digest = dtss_sched_digest_all(e.s);

			e.mem.fail_at = e.mem.count + n;
			rc = verbs[i]();
			e.mem.fail_at = 0;
			ck_assert(rc >= 0 || (rc == DTSS_E_NOMEM && dtss_sched_digest_all(e.s) == digest));
			failures += rc < 0;
		}
		(void)engine_task(&e, "an event, which stores the change");
		engine_store(&e);
	}
	ck_assert_uint_gt(failures, 10);
	ck_assert_uint_eq(e.s->mail.count + e.s->mail.inboxes.count + e.s->mail.bytes, 0);
}
END_TEST

/* These bytes are stored, so they never change. */
START_TEST(the_parts_keep_their_format)
{
	static const char *const parts[][2] = {
		{ "mail/1", "46522bcc021c0000a100000001000000000000000000000000000000010000000000000008000000"
			    "0000000001000000000000000100000000000000010000000000000001000000040000006a6f6273"
			    "00ffffffff00002a36fe9c9717000000000000000001000000000000000000000000000000005c26"
			    "05000000000100000000000000005088b82053000001000000000000000000000000000000000000"
			    "40" },
		{ "mail/1/m/1", "00002a36fe9c9717676f0031" },
		{ "mail/1/k/0", "0e0015744c9d20c9cfec6c6238c6ab3c" },
		{ "mail/1/j/1", "0100000000000000" },
		{ "mail/1/c/0", "ccb1c37ee88c84410700000000000000010000000100000000000000" }
	};
	char text[512] = "";
	const void *data;
	size_t len;

	ck_assert_int_eq(verb_send(), 0);
	ck_assert_int_eq(verb_wait(), DTSS_VERDICT_SUSPEND);
	ck_assert(verb_begin() == 1 && verb_submit() == 1);
	engine_pump(&e);
	ck_assert_int_eq(value_get(e.s, parts[_i][0], &data, &len), 0);
	for (size_t i = 0; i < len; i++)
		(void)snprintf(text + 2 * i, sizeof text - 2 * i, "%02x", ((const uint8_t *)data)[i]);
	ck_assert_str_eq(text, parts[_i][1]);
}
END_TEST

START_TEST(a_damaged_or_unknown_part_is_not_loaded)
{
	static const struct {
		const char *name;
		int error;
	} parts[] = { { "mail/1", DTSS_E_CORRUPT },     { "mail/1/m/1", DTSS_E_CORRUPT },
		      { "mail/1/k/0", DTSS_E_CORRUPT }, { "mail/1/j/1", DTSS_E_CORRUPT },
		      { "mail/1/c/0", DTSS_E_CORRUPT }, { "mail/1/z/1", DTSS_E_VERSION },
		      { "mail/01", DTSS_E_VERSION } };
	const struct dtss_value_record stored = { .name = parts[_i].name, .data = "thirteen byte", .len = 13 };

	ck_assert_int_eq(mail_part_load(e.standby, &stored), parts[_i].error);
}
END_TEST

Suite *suite_unit_mail_send(void)
{
	Suite *suite = suite_create("unit/mail_send");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, mail_setup, engine_teardown);
	tcase_add_loop_test(tcase, the_last_thousand_keys_identify_repeats, 0, MAIL_HANDOVERS);
	tcase_add_loop_test(tcase, a_full_mailbox_refuses_until_a_message_is_recorded, 0, 2);
	tcase_add_test(tcase, an_invalid_message_is_refused);
	tcase_add_test(tcase, a_change_does_not_rewrite_the_backlog);
	tcase_add_loop_test(tcase, a_job_that_succeeds_leaves_no_mailbox, 0, 3);
	tcase_add_loop_test(tcase, unread_messages_stay_until_the_removal, 0, MAIL_HANDOVERS);
	tcase_add_loop_test(tcase, a_retry_keeps_deadlines_unless_it_repeats_the_steps, 0, 3);
	tcase_add_loop_test(tcase, a_retry_keeps_the_numbers_and_keys_of_recorded_messages, 0, MAIL_HANDOVERS);
	tcase_add_test(tcase, a_failed_job_that_has_only_slept_leaves_no_mailbox);
	tcase_add_test(tcase, a_key_finds_an_unfinished_task_first);
	tcase_add_test(tcase, a_lack_of_memory_changes_nothing);
	tcase_add_loop_test(tcase, the_parts_keep_their_format, 0, 5);
	tcase_add_loop_test(tcase, a_damaged_or_unknown_part_is_not_loaded, 0, 7);
	suite_add_tcase(suite, tcase);
	return suite;
}
