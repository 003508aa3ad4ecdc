/* SPDX-License-Identifier: MIT */
/* S81: which submissions are attached, and how the node cancels a job with its descendants. */
#include <check.h>
#include "core/driver.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_cascade(void);

#define KEY_TTL_MS 60000
#define MANY ((size_t)5 * DTSS_STEP_MAX)
#define CHILDREN ((size_t)300) /* more than a page of a search */

static struct dtss_answer answer;
static struct dtss_submitter root;

static struct dtss_submitter take(void)
{
	struct dtss_work work;

	for (int i = 0; rig_take(&r, &work) != 1 || work.stop; i++) {
		ck_assert_int_lt(i, 1000);
		rig_pass(&r, 100);
	}
	rig_step(&r);
	return (struct dtss_submitter){ .task = work.task, .fence = work.fence };
}

static void end(struct dtss_submitter attempt)
{
	ck_assert_int_eq(rig_finish(&r, attempt.fence, &(struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT }), 0);
	rig_pass(&r, 10);
}

static void setup(void)
{
	const struct dtss_task_spec spec = rig_spec("root");

	memset(&r, 0, sizeof r);
	r.sched.key_ttl_ms = KEY_TTL_MS;
	rig_open(&r);
	(void)rig_local_submit(&r, &spec);
	root = take();
	root.durable = 1;
}

static int submit_many(struct dtss_submitter from, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);

	request.u.submit.specs = specs;
	request.u.submit.count = count;
	request.submitter = from;
	return rig_ask(&r, &request, &answer);
}

static dtss_task_id submit(struct dtss_submitter from, uint32_t flags)
{
	const struct dtss_task_spec spec = { sizeof spec, .name = "child", .flags = flags };

	ck_assert_msg(submit_many(from, &spec, 1) == 0, "%d: %s", answer.result, answer.problem.expected);
	return answer.u.submit.ids[0];
}

static void assert_refused(struct dtss_submitter from)
{
	const struct dtss_task_spec spec = rig_spec("late");

	ck_assert_int_eq(submit_many(from, &spec, 1), DTSS_E_FENCED);
	ck_assert_uint_eq(dtss_node_answer_reason(r.node, &answer), DTSS_REASON_SUBMITTER_CANCELLED);
}

static int cancel(dtss_task_id id)
{
	return rig_ask_task(&r, DTSS_REQUEST_CANCEL, id, &answer);
}

static uint32_t reason_of(dtss_task_id id)
{
	struct dtss_task_links links = { .size = sizeof links };

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), 0);
	ck_assert_int_eq(dtss_node_answer_links(r.node, 0, &links), 0);
	return (uint32_t)links.reason;
}

static const char *ancestors_of(dtss_task_id id)
{
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), 0);
	return answer.u.task->spec->ancestors;
}

/* Returns the ID of the task's retry, or 0. */
static uint64_t retry_of(dtss_task_id id)
{
	struct dtss_task_links links = { .size = sizeof links };

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), 0);
	ck_assert_int_eq(dtss_node_answer_links(r.node, 0, &links), 0);
	return links.retried_by.v;
}

static dtss_task_id retry_with(dtss_task_id id, uint32_t steps)
{
	const struct dtss_retry_change change = { sizeof change, .steps = steps };
	struct dtss_request request = rig_request(DTSS_REQUEST_RETRY);

	request.u.task = id;
	request.change = steps != 0 ? &change : NULL;
	ck_assert_msg(rig_ask(&r, &request, &answer) == 0, "%d: %s", answer.result, answer.problem.expected);
	return answer.u.retry;
}

static void snooze(struct dtss_submitter attempt)
{
	struct dtss_outcome outcome = { 0 };

	ck_assert_int_eq(dtss_outcome_set_control(&outcome, DTSS_CONTROL_SNOOZE, KEY_TTL_MS), 0);
	ck_assert_int_eq(rig_finish(&r, attempt.fence, &outcome), 0);
}

/* Ends the attempt, and starts the child that it has submitted. */
static struct dtss_submitter pass_on(struct dtss_submitter attempt)
{
	(void)submit(attempt, 0);
	end(attempt);
	return take();
}

START_TEST(only_durable_and_attached_jobs_attach_their_children)
{
	struct dtss_submitter plain = root, detached = root, child;

	plain.durable = 0;
	detached.detach = 1;
	ck_assert_pstr_eq(ancestors_of(submit(plain, DTSS_SPEC_HELD)), NULL);
	ck_assert_pstr_eq(ancestors_of(submit(detached, DTSS_SPEC_HELD)), NULL);
	child = pass_on(root);
	ck_assert_pstr_eq(ancestors_of(submit(child, DTSS_SPEC_HELD)), "1,4");
	end(child); /* The submitter is now only in the store. */
	ck_assert_pstr_eq(ancestors_of(submit(child, DTSS_SPEC_HELD)), "1,4");
	child.detach = 1;
	ck_assert_pstr_eq(ancestors_of(submit(child, DTSS_SPEC_HELD)), NULL);
}
END_TEST

START_TEST(a_cancellation_is_acknowledged_after_its_sweep)
{
	static struct dtss_task_spec specs[MANY];
	const struct dtss_task_query query = { sizeof query, .name = "root" };
	const struct dtss_many many = { sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	struct dtss_request request = rig_request(_i ? DTSS_REQUEST_MANY : DTSS_REQUEST_CANCEL);
	const dtss_task_id last = { MANY + 1 };

	for (size_t i = 0; i < MANY; i++)
		specs[i] = rig_spec("child");
	ck_assert_int_eq(submit_many(root, specs, MANY), 0);
	if (_i)
		request.u.many = &many;
	else
		request.u.task = root.task;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	ck_assert(!cascade_has_descendants(dtss_node_sched(r.node), root.task.v));
	rig_pass(&r, 10);
	ck_assert_uint_eq(reason_of(root.task), DTSS_REASON_CANCEL);
	ck_assert_uint_eq(reason_of(last), DTSS_REASON_PARENT_CANCELLED);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_EXPLAIN, last, &answer), 0);
	ck_assert_ptr_nonnull(strstr(answer.u.explanation->text, "together with job 1,"));
}
END_TEST

START_TEST(cancelling_a_finished_job_cancels_what_remains)
{
	const struct dtss_submitter child = pass_on(root);
	const dtss_task_id grandchild = submit(child, DTSS_SPEC_HELD);
	struct dtss_submitter cleanup = child;

	end(child);
	ck_assert_int_eq(cancel(_i ? child.task : root.task), 0);
	ck_assert_uint_eq(reason_of(grandchild), DTSS_REASON_PARENT_CANCELLED);
	ck_assert_uint_eq(reason_of(child.task), DTSS_REASON_SUCCEEDED);
	assert_refused(child);
	cleanup.detach = 1;
	(void)submit(cleanup, DTSS_SPEC_HELD);
	ck_assert_int_lt(cancel(root.task), 0);
	ck_assert_uint_eq(dtss_node_answer_reason(r.node, &answer), DTSS_REASON_TASK_FINISHED);
}
END_TEST

START_TEST(a_retry_and_its_children_outlive_the_old_cancellation)
{
	const dtss_task_id old_child = submit(root, DTSS_SPEC_HELD);
	struct dtss_submitter retry;
	dtss_task_id child;

	ck_assert_int_eq(cancel(root.task), 0);
	end(root);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, root.task, &answer), 0);
	retry = take();
	retry.durable = 1;
	child = submit(retry, DTSS_SPEC_HELD);
	ck_assert_str_eq(ancestors_of(child), "1");
	ck_assert_int_lt(cancel(root.task), 0); /* The children belong to the retry now. */
	ck_assert_uint_eq(reason_of(child), DTSS_REASON_HELD);
	ck_assert_uint_eq(reason_of(old_child), DTSS_REASON_PARENT_CANCELLED);
	end(retry);
	ck_assert_int_eq(cancel(retry.task), 0);
	ck_assert_uint_eq(reason_of(child), DTSS_REASON_PARENT_CANCELLED);
}
END_TEST

/* The job shows that it is durable only while it stops, by which time it has been retried. */
START_TEST(a_late_step_of_a_cancelled_job_does_not_cancel_the_children_of_its_retry)
{
	const struct dtss_step_record record = { sizeof record, .name = "late", .kind = DTSS_STEP_ERROR };
	struct dtss_request append = rig_request(DTSS_REQUEST_LOG_APPEND);
	struct dtss_submitter retry;
	uint8_t data[100];

	ck_assert_int_eq(cancel(root.task), 0);
	(void)retry_with(root.task, 0);
	append.u.log_append.task = root.task;
	append.u.log_append.chunk =
		(struct dtss_log_chunk){ .fence = root.fence, .stream = DTSS_LOG_STEPS, .data = data };
	append.u.log_append.chunk.len = dtss_step_record_encode(&record, data, sizeof data);
	ck_assert_int_eq(rig_ask(&r, &append, &answer), 0);
	end(root);
	retry = take();
	retry.durable = 1;
	ck_assert_uint_eq(reason_of(submit(retry, DTSS_SPEC_HELD)), DTSS_REASON_HELD);
}
END_TEST

/* In the second round, the descendants are left as by a crash in the middle of the retry. */
START_TEST(a_retry_continues_the_descendants_that_no_job_submits_again)
{
	const dtss_task_id unwanted = submit(root, DTSS_SPEC_HELD);
	struct dtss_submitter finished, ordinary, durable;
	dtss_task_id of_finished, of_ordinary, of_durable, retry;

	for (int i = 0; i < 3; i++)
		(void)submit(root, 0);
	snooze(root);
	finished = take();
	of_finished = submit(finished, DTSS_SPEC_HELD);
	end(finished);
	ordinary = take();
	of_ordinary = submit(ordinary, DTSS_SPEC_HELD);
	snooze(ordinary);
	durable = take();
	durable.step = "submit";
	of_durable = submit(durable, DTSS_SPEC_HELD);
	snooze(durable);
	ck_assert_int_eq(cancel(unwanted), 0);
	ck_assert_int_eq(cancel(root.task), 0);
	if (_i) {
		(void)retry_with(of_finished, 0);
		(void)retry_with(ordinary.task, 0);
	}
	retry = retry_with(root.task, 0);
	ck_assert_uint_eq(retry.v, of_durable.v + 5); /* Each of the four has one retry, before that of the root. */
	ck_assert_uint_ne(retry_of(of_finished), 0);
	ck_assert_uint_ne(retry_of(ordinary.task), 0);
	ck_assert_uint_ne(retry_of(of_durable), 0);
	ck_assert_uint_gt(retry_of(durable.task), retry_of(of_durable));
	ck_assert_uint_eq(retry_of(of_ordinary), 0);
	ck_assert_uint_eq(retry_of(unwanted), 0);
	ck_assert_uint_eq(retry_with(root.task, 0).v, retry.v);
}
END_TEST

START_TEST(each_of_many_children_is_retried_once)
{
	static struct dtss_task_spec specs[CHILDREN];
	const struct dtss_task_query query = { sizeof query, .states = 1U << DTSS_TASK_CANCELLED };
	const struct dtss_many many = { sizeof many, .verb = DTSS_REQUEST_RETRY, .query = &query };
	struct dtss_request request = rig_request(DTSS_REQUEST_MANY);

	for (size_t i = 0; i < CHILDREN; i++)
		specs[i] = rig_spec("child");
	ck_assert_int_eq(submit_many(root, specs, CHILDREN), 0);
	ck_assert_int_eq(cancel(root.task), 0);
	end(root);
	if (_i) {
		request.u.many = &many;
		ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
		ck_assert_uint_eq(answer.u.many->left, 0);
	} else {
		(void)retry_with(root.task, 0);
	}
	ck_assert_uint_eq(retry_of(root.task), 2 * (CHILDREN + 1));
	ck_assert_uint_eq(snapshot_next_task(dtss_node_sched(r.node)), 2 * (CHILDREN + 1) + 1);
}
END_TEST

START_TEST(a_job_that_has_started_over_leaves_its_old_children)
{
	const dtss_task_id old_child = submit(root, DTSS_SPEC_HELD);
	dtss_task_id child;

	ck_assert_int_eq(cancel(root.task), 0);
	end(root);
	(void)retry_with(root.task, DTSS_STEPS_REPEAT);
	root = take();
	root.durable = 1;
	child = submit(root, DTSS_SPEC_HELD);
	ck_assert_int_eq(cancel(root.task), 0);
	end(root);
	(void)retry_with(root.task, DTSS_STEPS_KEEP);
	ck_assert_uint_ne(retry_of(child), 0);
	ck_assert_uint_eq(retry_of(old_child), 0);
}
END_TEST

START_TEST(a_retry_needs_the_right_to_retry_the_descendants)
{
	static const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_task_spec spec = rig_spec("ann's");
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	dtss_task_id own, foreign;

	end(root);
	request.principal = &ann;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	root = take();
	root.durable = 1;
	request.submitter = root;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	own = answer.u.submit.ids[0];
	foreign = submit(root, DTSS_SPEC_HELD);
	ck_assert_int_eq(cancel(root.task), 0);
	end(root);
	request = rig_request(DTSS_REQUEST_RETRY);
	request.principal = &ann;
	request.u.task = root.task;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_DENIED);
	ck_assert_uint_eq(retry_of(root.task) + retry_of(own) + retry_of(foreign), 0);
	(void)retry_with(foreign, 0);
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	ck_assert_uint_ne(retry_of(own), 0);
}
END_TEST

START_TEST(an_unfinished_job_reaches_the_end_of_a_long_chain)
{
	struct dtss_submitter link = pass_on(root);
	const dtss_task_id middle = link.task;

	(void)submit(link, 0);
	snooze(link);
	link = take();
	for (int i = 0; i < 2 * DTSS_ANCESTORS_MAX; i++)
		link = pass_on(link);
	ck_assert_int_eq(cancel(middle), 0);
	ck_assert_uint_eq(reason_of(link.task), DTSS_REASON_PARENT_CANCELLED);
	assert_refused(link);
}
END_TEST

START_TEST(a_cascade_expires_with_the_keys)
{
	(void)submit(root, DTSS_SPEC_HELD);
	ck_assert_int_eq(cancel(root.task), 0);
	end(root);
	rig_pass(&r, KEY_TTL_MS / 2);
	ck_assert_uint_eq(cascade_count(dtss_node_sched(r.node)), 1);
	rig_pass(&r, KEY_TTL_MS);
	(void)rig_submit(&r, "any activity");
	ck_assert_uint_eq(cascade_count(dtss_node_sched(r.node)), 0);
	assert_refused(root);
}
END_TEST

Suite *suite_unit_node_cascade(void)
{
	Suite *suite = suite_create("unit/node_cascade");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, node_teardown);
	tcase_add_test(tcase, only_durable_and_attached_jobs_attach_their_children);
	tcase_add_loop_test(tcase, a_cancellation_is_acknowledged_after_its_sweep, 0, 2);
	tcase_add_loop_test(tcase, cancelling_a_finished_job_cancels_what_remains, 0, 2);
	tcase_add_test(tcase, a_retry_and_its_children_outlive_the_old_cancellation);
	tcase_add_test(tcase, a_late_step_of_a_cancelled_job_does_not_cancel_the_children_of_its_retry);
	tcase_add_loop_test(tcase, a_retry_continues_the_descendants_that_no_job_submits_again, 0, 2);
	tcase_add_loop_test(tcase, each_of_many_children_is_retried_once, 0, 2);
	tcase_add_test(tcase, a_job_that_has_started_over_leaves_its_old_children);
	tcase_add_test(tcase, a_retry_needs_the_right_to_retry_the_descendants);
	tcase_add_test(tcase, an_unfinished_job_reaches_the_end_of_a_long_chain);
	tcase_add_test(tcase, a_cascade_expires_with_the_keys);
	suite_add_tcase(suite, tcase);
	return suite;
}
