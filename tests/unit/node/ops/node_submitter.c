/* SPDX-License-Identifier: MIT */
/* S75: the submissions of attempts that were cancelled, have timed out or were superseded. */
#include <check.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_submitter(void);

#define TWICE .retry = { .attempts_max = 2, .backoff_ms_min = 1000 }

static struct dtss_answer answer;
static struct dtss_request request;
static struct dtss_task_spec child;

static void setup(void)
{
	node_setup();
	child = rig_spec("child");
	child.flags = DTSS_SPEC_HELD;
	request = rig_request(DTSS_REQUEST_SUBMIT);
	request.u.submit.specs = &child;
	request.u.submit.count = 1;
}

static uint64_t take(void)
{
	struct dtss_work work;

	for (int i = 0; rig_take(&r, &work) != 1; i++) {
		ck_assert_int_lt(i, 1000);
		rig_pass(&r, 100);
	}
	return work.fence;
}

/* Starts an attempt, which becomes the submitter of the request. */
static void start(struct dtss_task_spec spec)
{
	spec.size = sizeof spec;
	spec.name = "parent";
	request.submitter.task = rig_local_submit(&r, &spec);
	request.submitter.fence = take();
	rig_step(&r);
}

static void end(uint32_t cause, int32_t exit_code)
{
	const struct dtss_outcome outcome = { .cause = cause, .exit_code = exit_code };

	ck_assert_int_eq(rig_finish(&r, request.submitter.fence, &outcome), 0);
	rig_pass(&r, 10);
}

static void ask_parent(uint32_t type)
{
	ck_assert_int_eq(rig_ask_task(&r, type, request.submitter.task, &answer), 0);
}

static uint64_t created(void)
{
	struct dtss_stats stats = { .size = sizeof stats };

	dtss_sched_stats(dtss_node_sched(r.node), &stats);
	return stats.totals[0];
}

/* Submits the child, and returns the reason for its refusal, or DTSS_REASON_NONE. Only an accepted request creates a task. */
static uint32_t submit(uint64_t detach)
{
	const uint64_t before = created();
	uint32_t reason;

	request.submitter.detach = detach;
	(void)rig_ask(&r, &request, &answer);
	reason = dtss_node_answer_reason(r.node, &answer);
	ck_assert_uint_eq(created() - before, answer.result == 0);
	return reason;
}

/* The task is stopping, or only the store has it, because its handler has returned or has been stopped. */
START_TEST(a_cancelled_attempt_submits_only_its_cleanup)
{
	start((struct dtss_task_spec){ 0 });
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
	ask_parent(DTSS_REQUEST_CANCEL);
	if (_i > 0)
		end(_i == 1 ? DTSS_CAUSE_EXIT : DTSS_CAUSE_CANCEL, 0);
	ck_assert_uint_eq(submit(0), DTSS_REASON_SUBMITTER_CANCELLED);
	ck_assert_int_eq(answer.result, DTSS_E_FENCED);
	ck_assert_uint_eq(submit(1), DTSS_REASON_NONE);
}
END_TEST

START_TEST(a_cleanup_is_refused_once_a_retry_has_replaced_the_task)
{
	start((struct dtss_task_spec){ 0 });
	ask_parent(DTSS_REQUEST_CANCEL);
	ask_parent(DTSS_REQUEST_RETRY);
	ck_assert_uint_eq(submit(1), DTSS_REASON_NONE); /* The retry still waits for this attempt. */
	end(DTSS_CAUSE_CANCEL, 0);
	ck_assert_uint_eq(submit(1), DTSS_REASON_SUBMITTER_SUPERSEDED);
}
END_TEST

START_TEST(an_attempt_that_has_timed_out_submits_its_cleanup_until_the_next_one_starts)
{
	start((struct dtss_task_spec){ TWICE });
	end(DTSS_CAUSE_TIMEOUT, 0);
	ck_assert_uint_eq(submit(0), DTSS_REASON_SUBMITTER_TIMED_OUT);
	ck_assert_uint_eq(submit(1), DTSS_REASON_NONE);
	(void)take();
	ck_assert_uint_eq(submit(1), DTSS_REASON_SUBMITTER_SUPERSEDED);
}
END_TEST

START_TEST(an_attempt_that_was_given_back_submits_until_the_next_one_starts)
{
	uint64_t next;

	start((struct dtss_task_spec){ 0 });
	end(DTSS_CAUSE_RELEASED, 0);
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
	next = take();
	ck_assert_uint_eq(submit(0), DTSS_REASON_SUBMITTER_SUPERSEDED);
	request.submitter.fence = next;
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
}
END_TEST

START_TEST(an_attempt_with_its_own_outcome_may_still_submit)
{
	start((struct dtss_task_spec){ TWICE });
	end(DTSS_CAUSE_EXIT, _i);
	if (_i == 1)
		(void)take();
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
}
END_TEST

START_TEST(a_removed_task_gives_no_reason_to_refuse)
{
	start((struct dtss_task_spec){ 0 });
	end(DTSS_CAUSE_EXIT, 0);
	ask_parent(DTSS_REQUEST_REMOVE);
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
}
END_TEST

START_TEST(a_repeated_submission_still_finds_its_task)
{
	const struct dtss_once once = { .size = sizeof once, .key = "k", .client = "c", .hash = 1 };
	uint64_t id;

	request.once = _i == 0 ? &once : NULL;
	child.key = _i == 1 ? "k" : NULL;
	start((struct dtss_task_spec){ 0 });
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
	id = answer.u.submit.ids[0].v;
	ask_parent(DTSS_REQUEST_CANCEL);
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, id);
}
END_TEST

START_TEST(an_attempt_token_names_the_submitter)
{
	struct dtss_principal token = { .size = sizeof token, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	struct dtss_submitter attempt;

	start((struct dtss_task_spec){ .owner = "ann" });
	ask_parent(DTSS_REQUEST_CANCEL);
	attempt = request.submitter;
	token.task = attempt.task;
	token.fence = attempt.fence;
	request.submitter = (struct dtss_submitter){ 0 };
	request.principal = &token;
	ck_assert_uint_eq(submit(0), DTSS_REASON_SUBMITTER_CANCELLED);
	ck_assert_uint_eq(submit(1), DTSS_REASON_NONE);
}
END_TEST

START_TEST(a_unique_task_cannot_submit_itself)
{
	start((struct dtss_task_spec){ .key = "k", .flags = DTSS_SPEC_UNIQUE });
	child = (struct dtss_task_spec){ sizeof child, .name = "parent", .key = "k", .flags = DTSS_SPEC_UNIQUE };
	ck_assert_uint_eq(submit(1), DTSS_REASON_SUBMITS_ITSELF);
	ck_assert_int_eq(answer.result, DTSS_E_STATE);
	child.after = &(struct dtss_after){ .task = request.submitter.task };
	child.after_count = 1;
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
}
END_TEST

START_TEST(a_submitter_has_the_allowance_of_a_full_backlog)
{
	start((struct dtss_task_spec){ 0 });
	ck_assert_int_eq(dtss_node_limit_tasks_bytes(r.node, dtss_node_tasks_bytes(r.node)), 0);
	ck_assert_int_eq(dtss_node_submit(r.node, rig_now(&r), &child, &(dtss_task_id){ 0 }), DTSS_E_FULL);
	ck_assert_uint_eq(submit(0), DTSS_REASON_NONE);
}
END_TEST

START_TEST(a_malformed_submitter_is_rejected)
{
	static const struct dtss_submitter malformed[] = { { { 1 }, 0, 0, NULL, 0 }, { { 0 }, 1, 0, NULL, 0 },
							   { { 1 }, 1, 2, NULL, 0 }, { { 0 }, 0, 0, "s", 0 },
							   { { 1 }, 1, 0, "", 0 },   { { 0 }, 0, 0, NULL, 1 },
							   { { 1 }, 1, 0, NULL, 2 } };

	for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
		request.submitter = malformed[i];
		ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
	}
	request = rig_request(DTSS_REQUEST_STATS);
	request.submitter.detach = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_node_submitter(void)
{
	Suite *suite = suite_create("unit/node_submitter");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, node_teardown);
	tcase_add_loop_test(tcase, a_cancelled_attempt_submits_only_its_cleanup, 0, 3);
	tcase_add_test(tcase, a_cleanup_is_refused_once_a_retry_has_replaced_the_task);
	tcase_add_test(tcase, an_attempt_that_has_timed_out_submits_its_cleanup_until_the_next_one_starts);
	tcase_add_test(tcase, an_attempt_that_was_given_back_submits_until_the_next_one_starts);
	tcase_add_loop_test(tcase, an_attempt_with_its_own_outcome_may_still_submit, 0, 2);
	tcase_add_test(tcase, a_removed_task_gives_no_reason_to_refuse);
	tcase_add_loop_test(tcase, a_repeated_submission_still_finds_its_task, 0, 2);
	tcase_add_test(tcase, an_attempt_token_names_the_submitter);
	tcase_add_test(tcase, a_unique_task_cannot_submit_itself);
	tcase_add_test(tcase, a_submitter_has_the_allowance_of_a_full_backlog);
	tcase_add_test(tcase, a_malformed_submitter_is_rejected);
	suite_add_tcase(suite, tcase);
	return suite;
}
