/* SPDX-License-Identifier: MIT */
/* S79: the submissions, sends and waits of a job that concern other jobs. */
#include <check.h>
#include "core/driver.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_child(void);

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define CHILDREN_MAX 300

static struct dtss_answer answer;
static struct dtss_submitter parent;
static const struct dtss_principal *principal;
static struct dtss_task_spec child;
static dtss_task_id children[CHILDREN_MAX];

static void take(void)
{
	struct dtss_work work;

	for (int i = 0; rig_take(&r, &work) != 1; i++) {
		ck_assert_int_lt(i, 1000);
		rig_pass(&r, 100);
	}
	parent = (struct dtss_submitter){ .task = work.task, .fence = work.fence };
	rig_step(&r);
}

static void setup(void)
{
	const struct dtss_task_spec spec = { sizeof spec, .name = "parent" };

	memset(&r, 0, sizeof r);
	r.sched.key_ttl_ms = MINUTE_MS;
	rig_open(&r);
	principal = NULL;
	child = rig_spec("child");
	child.flags = DTSS_SPEC_HELD;
	(void)rig_local_submit(&r, &spec);
	take();
}

static void end(int32_t exit_code)
{
	const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = exit_code };

	ck_assert_int_eq(rig_finish(&r, parent.fence, &outcome), 0);
	rig_pass(&r, 10);
}

static void suspend(void)
{
	struct dtss_outcome outcome = { 0 };

	ck_assert_int_eq(dtss_outcome_set_control(&outcome, DTSS_CONTROL_SUSPEND, 0), 0);
	ck_assert_int_eq(rig_finish(&r, parent.fence, &outcome), 0);
	rig_pass(&r, 10);
}

static void act(uint32_t type, dtss_task_id id)
{
	ck_assert_msg(rig_ask_task(&r, type, id, &answer) == 0, "%d: %s", answer.result, answer.problem.expected);
}

static dtss_task_id retry(dtss_task_id id, uint32_t steps)
{
	const struct dtss_retry_change change = { sizeof change, .steps = steps };
	struct dtss_request request = rig_request(DTSS_REQUEST_RETRY);

	request.u.task = id;
	request.change = steps != DTSS_STEPS_DEFAULT ? &change : NULL;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.retry;
}

static int submit_many(const char *step, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);

	request.u.submit.specs = specs;
	request.u.submit.count = count;
	request.submitter = parent;
	request.submitter.step = step;
	request.principal = principal;
	return rig_ask(&r, &request, &answer);
}

static dtss_task_id submit(const char *step)
{
	ck_assert_msg(submit_many(step, &child, 1) == 0, "%d: %s", answer.result, answer.problem.expected);
	return answer.u.submit.ids[0];
}

static void submit_children(size_t count)
{
	static struct dtss_task_spec specs[CHILDREN_MAX];

	for (size_t i = 0; i < count; i++)
		specs[i] = child;
	ck_assert_int_eq(submit_many("many", specs, count), 0);
	memcpy(children, answer.u.submit.ids, count * sizeof *children);
}

static const struct dtss_task_spec *spec_of(dtss_task_id id)
{
	act(DTSS_REQUEST_GET, id);
	return answer.u.task->spec;
}

/* Returns the verdict, or an error. */
static int wait_for(const dtss_task_id *jobs, size_t count)
{
	const struct dtss_wait wait = {
		sizeof wait, parent.task, parent.fence, "jobs", .jobs = jobs, .job_count = count
	};
	struct dtss_request request = rig_request(DTSS_REQUEST_WAIT);

	request.u.wait = &wait;
	request.principal = principal;
	return rig_ask(&r, &request, &answer) < 0 ? answer.result : (int)answer.u.wait->verdict;
}

static int is_suspended(void)
{
	return rig_task_state(&r, parent.task) == DTSS_TASK_DELAYED;
}

/* Returns 1 if the message was a repetition. */
static uint64_t send_to(dtss_task_id recipient, const char *step)
{
	const struct dtss_send send = { sizeof send, recipient, .name = "note" };
	struct dtss_request request = rig_request(DTSS_REQUEST_SEND);

	request.u.send = &send;
	request.submitter = parent;
	request.submitter.step = step;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.send.is_repeat;
}

static int exists(dtss_task_id id)
{
	return rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer) == 0;
}

/* Cancelled tasks expire after a minute, and failed ones after three hours. Retention looks again every hour. */
static void set_retention(void)
{
	const struct dtss_retention_rule rules[] = { { .age_ms = 3 * HOUR_MS },
						     { .states = 1U << DTSS_TASK_CANCELLED, .age_ms = MINUTE_MS } };
	const struct dtss_retention retention = { .size = sizeof retention, .rules = rules, .rule_count = 2 };

	ck_assert_int_eq(dtss_node_retention(r.node, &retention), 0);
}

/* ---- submissions and sends ---- */

START_TEST(a_step_submits_once_after_keys_have_expired_and_with_other_options)
{
	dtss_task_id first;

	child.key = _i == 1 || _i == 2 ? "own" : NULL;
	child.flags |= _i == 2 ? DTSS_SPEC_UNIQUE : 0;
	if (_i == 3)
		child = (struct dtss_task_spec){ sizeof child, .name = "child", .debounce = "d",
						 .debounce_ms = HOUR_MS };
	first = submit("a");
	ck_assert_pstr_eq(spec_of(first)->key, child.key);
	act(DTSS_REQUEST_CANCEL, first);
	end(1);
	rig_pass(&r, 3 * MINUTE_MS);
	(void)retry(parent.task, DTSS_STEPS_DEFAULT);
	take();
	child.timeout_ms = 5000;
	ck_assert_uint_eq(submit("a").v, first.v);
	ck_assert_uint_eq(answer.u.submit.known[0], 1);
	ck_assert_uint_ne(submit("b").v, first.v);
}
END_TEST

START_TEST(two_steps_share_a_task_with_a_key)
{
	dtss_task_id first;

	child.key = "own";
	child.flags |= _i ? DTSS_SPEC_UNIQUE : 0;
	first = submit(NULL);
	ck_assert_uint_eq(submit("a").v, first.v);
	ck_assert_uint_eq(submit("b").v, first.v);
}
END_TEST

/* A success ends the steps, also if an unread message keeps the mailbox. */
START_TEST(only_a_retry_that_repeats_the_steps_submits_and_sends_again)
{
	const dtss_task_id first = submit("a");
	const int keeps = _i == 0;

	ck_assert_uint_eq(send_to(first, "s"), 0);
	ck_assert_uint_eq(send_to(first, "s"), 1);
	if (_i == 3)
		(void)send_to(parent.task, NULL);
	end(_i < 2);
	(void)retry(parent.task, _i == 1 ? DTSS_STEPS_REPEAT : DTSS_STEPS_DEFAULT);
	take();
	ck_assert_int_eq(submit("a").v == first.v, keeps);
	ck_assert_int_eq(send_to(first, "s"), keeps);
	ck_assert_uint_eq(send_to(first, "t"), 0);
}
END_TEST

START_TEST(a_recorded_submission_is_forgotten)
{
	const struct dtss_step_record record = { sizeof record, .name = "a", .kind = DTSS_STEP_CHILD };
	struct dtss_request append = rig_request(DTSS_REQUEST_LOG_APPEND);
	uint8_t bytes[64];
	const void *data;
	size_t len;

	(void)submit("a");
	ck_assert_int_eq(value_get(dtss_node_sched(r.node), "mail/1/c/0", &data, &len), 0);
	append.u.log_append.task = parent.task;
	append.u.log_append.chunk =
		(struct dtss_log_chunk){ .fence = parent.fence, .stream = DTSS_LOG_STEPS, .data = bytes };
	append.u.log_append.chunk.len = dtss_step_record_encode(&record, bytes, sizeof bytes);
	ck_assert_int_eq(rig_ask(&r, &append, &answer), 0);
	ck_assert_int_eq(value_get(dtss_node_sched(r.node), "mail/1/c/0", &data, &len), DTSS_E_NOT_FOUND);
	(void)submit("b");
	end(0);
	ck_assert_int_eq(value_get(dtss_node_sched(r.node), "mail/1/c/0", &data, &len), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(value_get(dtss_node_sched(r.node), "mail/1", &data, &len), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_step_needs_the_same_count_and_a_live_attempt)
{
	const struct dtss_task_spec two[] = { child, child };

	(void)submit("a");
	ck_assert_int_eq(submit_many("a", two, 2), DTSS_E_REUSED);
	act(DTSS_REQUEST_CANCEL, parent.task);
	ck_assert_int_eq(submit_many("b", &child, 1), DTSS_E_FENCED);
	ck_assert_uint_eq(dtss_node_answer_reason(r.node, &answer), DTSS_REASON_SUBMITTER_CANCELLED);
	parent.detach = 1;
	ck_assert_pstr_eq(spec_of(submit("b"))->ancestors, NULL);
	end(1);
	ck_assert_int_eq(submit_many("c", &child, 1), DTSS_E_FENCED);
}
END_TEST

START_TEST(another_owner_cannot_use_up_the_room_for_submissions)
{
	const struct dtss_principal bob = { sizeof bob, .name = "bob", .role = DTSS_ROLE_SUBMITTER };
	static struct dtss_task_spec specs[CHILDREN_MAX];
	char step[32];
	int count = 0;

	child.key = "one task";
	for (size_t i = 0; i < CHILDREN_MAX; i++)
		specs[i] = child;
	principal = &bob;
	do
		(void)snprintf(step, sizeof step, "step %d", count++);
	while (submit_many(step, specs, CHILDREN_MAX) == 0);
	ck_assert_int_eq(answer.result, DTSS_E_FULL);
	principal = NULL;
	submit_children(CHILDREN_MAX);
}
END_TEST

START_TEST(a_child_names_the_root_and_its_nearest_ancestors)
{
	ck_assert_pstr_eq(spec_of(submit("a"))->ancestors, "1");
	child.flags = 0;
	for (int depth = 0; depth < 18; depth++) {
		(void)submit("b");
		end(0);
		take();
	}
	ck_assert_str_eq(spec_of(parent.task)->ancestors, "1,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19");
	ck_assert_str_eq(spec_of(submit(NULL))->ancestors, "1,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20");
	child.ancestors = "1";
	ck_assert_int_eq(submit_many(NULL, &child, 1), DTSS_E_INVALID);
	ck_assert_int_eq(submit_many("c", &child, 1), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "ancestors");
}
END_TEST

START_TEST(malformed_ancestors_are_rejected)
{
	static const char *const texts[] = {
		"0", "01", "1,", ",1", "1 2", "99999999999999999999", "1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1"
	};

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		child.ancestors = texts[i];
		ck_assert_int_eq(dtss_spec_check(&child, NULL), DTSS_E_INVALID);
	}
}
END_TEST

/* ---- waits ---- */

/* The order of the ends is the loop's: from the first job on, or from the last. */
START_TEST(a_parent_wakes_once_when_the_last_job_ends)
{
	const size_t count = CHILDREN_MAX;

	submit_children(count);
	ck_assert_int_eq(wait_for(children, count), DTSS_VERDICT_SUSPEND);
	suspend();
	for (size_t i = 0; i < count; i++) {
		ck_assert(is_suspended());
		act(DTSS_REQUEST_CANCEL, children[_i ? count - 1 - i : i]);
	}
	ck_assert(!is_suspended());
	take();
	ck_assert_int_eq(wait_for(children, count), DTSS_VERDICT_JOBS_ENDED);
}
END_TEST

START_TEST(a_job_that_ends_before_the_suspension_wakes_its_parent)
{
	submit_children(1);
	ck_assert_int_eq(wait_for(children, 1), DTSS_VERDICT_SUSPEND);
	act(DTSS_REQUEST_CANCEL, children[0]);
	suspend();
	ck_assert(!is_suspended());
}
END_TEST

/* The loop chooses which try the wait names. */
START_TEST(a_wait_follows_retries)
{
	dtss_task_id tries[4];

	submit_children(2);
	tries[0] = children[0];
	for (size_t i = 1; i < 3; i++) {
		act(DTSS_REQUEST_CANCEL, tries[i - 1]);
		tries[i] = retry(tries[i - 1], DTSS_STEPS_DEFAULT);
	}
	children[0] = tries[_i];
	ck_assert_int_eq(wait_for(children, 2), DTSS_VERDICT_SUSPEND);
	suspend();
	act(DTSS_REQUEST_CANCEL, tries[2]);
	tries[3] = retry(tries[2], DTSS_STEPS_DEFAULT);
	act(DTSS_REQUEST_CANCEL, children[1]);
	ck_assert(is_suspended());
	act(DTSS_REQUEST_MAILBOX, parent.task);
	ck_assert_uint_eq(answer.u.mailbox->waits[0].job_count, 1);
	ck_assert_uint_eq(answer.u.mailbox->waits[0].jobs[0].v, tries[3].v);
	act(DTSS_REQUEST_CANCEL, tries[3]);
	ck_assert(!is_suspended());
	take();
	ck_assert_int_eq(wait_for(children, 2), DTSS_VERDICT_JOBS_ENDED);
}
END_TEST

START_TEST(one_job_wakes_all_that_wait_for_it)
{
	const struct dtss_task_spec another = { sizeof another, .name = "parent" };
	dtss_task_id waiters[3];

	parent.detach = 1;
	submit_children(1);
	children[1] = children[0];
	for (size_t i = 0; i < 3; i++) {
		waiters[i] = parent.task;
		ck_assert_int_eq(wait_for(children, 2), DTSS_VERDICT_SUSPEND);
		suspend();
		(void)rig_local_submit(&r, &another);
		take();
	}
	act(DTSS_REQUEST_CANCEL, waiters[_i]);
	act(DTSS_REQUEST_REMOVE, waiters[_i]);
	act(DTSS_REQUEST_CANCEL, children[0]);
	for (int i = 0; i < 3; i++)
		ck_assert(i == _i || rig_task_state(&r, waiters[i]) != DTSS_TASK_DELAYED);
}
END_TEST

START_TEST(a_wait_refuses_unknown_jobs_and_the_job_itself)
{
	const dtss_task_id unknown[] = { { 99 }, { DTSS_CELL_FIRST_ID(3) } }, first_try = parent.task;

	submit_children(2);
	act(DTSS_REQUEST_CANCEL, children[0]);
	act(DTSS_REQUEST_CANCEL, children[1]);
	ck_assert_int_eq(wait_for(children, 2), DTSS_VERDICT_JOBS_ENDED);
	act(DTSS_REQUEST_REMOVE, children[1]);
	ck_assert_int_eq(wait_for(children, 2), DTSS_E_NOT_FOUND);
	ck_assert_uint_eq(answer.problem.index, 1);
	ck_assert_ptr_nonnull(strstr(answer.problem.expected, "task 3 does not exist or has been removed"));
	ck_assert_int_eq(wait_for(&unknown[0], 1), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(wait_for(&unknown[1], 1), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(wait_for(&parent.task, 1), DTSS_E_INVALID);
	end(1);
	(void)retry(parent.task, DTSS_STEPS_DEFAULT);
	take();
	ck_assert_int_eq(wait_for(&first_try, 1), DTSS_E_INVALID);
}
END_TEST

/* The loop chooses between jobs in the engine and in the store. */
START_TEST(a_job_waits_only_for_its_children_and_the_tasks_that_it_may_read)
{
	const struct dtss_principal ann = { sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_principal bob = { sizeof bob, .name = "bob", .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_task_spec job = { sizeof job, .name = "job" };
	const int verdict = _i ? DTSS_VERDICT_JOBS_ENDED : DTSS_VERDICT_SUSPEND;
	struct dtss_principal attempt = ann;

	principal = &ann;
	ck_assert_int_eq(submit_many(NULL, &job, 1), 0);
	children[0] = submit(NULL);
	end(0);
	take();
	principal = &bob;
	children[1] = submit("a");
	children[2] = submit(NULL);
	for (int i = 0; _i && i < 3; i++)
		act(DTSS_REQUEST_CANCEL, children[i]);
	attempt.task = parent.task;
	attempt.fence = parent.fence;
	principal = &attempt;
	ck_assert_int_eq(wait_for(children, 2), verdict);
	ck_assert_int_eq(wait_for(children, 3), DTSS_E_NOT_FOUND);
}
END_TEST

/* ---- retention ---- */

START_TEST(retention_keeps_children_and_awaited_jobs)
{
	const dtss_task_id own = submit("a"), stranger = submit(NULL), awaited[] = { submit(NULL), submit(NULL) };

	set_retention();
	ck_assert_int_eq(wait_for(awaited, 2), DTSS_VERDICT_SUSPEND);
	suspend();
	act(DTSS_REQUEST_CANCEL, own);
	act(DTSS_REQUEST_CANCEL, stranger);
	act(DTSS_REQUEST_CANCEL, awaited[0]);
	rig_pass(&r, 5 * MINUTE_MS);
	ck_assert(exists(own) && exists(awaited[0]) && !exists(stranger));
	act(DTSS_REQUEST_PROMOTE, parent.task);
	take();
	end(_i);
	rig_pass(&r, HOUR_MS + 5 * MINUTE_MS);
	ck_assert(!exists(awaited[0]));
	ck_assert_int_eq(exists(own), _i); /* A retry of a failed parent would read it. */
	rig_pass(&r, 4 * HOUR_MS);
	ck_assert(!exists(parent.task) && !exists(own));
}
END_TEST

/* The loop chooses whether the parent's second try succeeds or fails. */
START_TEST(retention_keeps_a_child_from_inside_a_step_for_a_retry)
{
	dtss_task_id own;

	parent.durable = 1;
	own = submit(NULL);
	set_retention();
	act(DTSS_REQUEST_CANCEL, own);
	end(1);
	rig_pass(&r, 5 * MINUTE_MS);
	ck_assert(exists(own));
	(void)retry(parent.task, DTSS_STEPS_DEFAULT);
	take();
	end(_i);
	rig_pass(&r, HOUR_MS + 5 * MINUTE_MS);
	ck_assert_int_eq(exists(own), _i);
	rig_pass(&r, 4 * HOUR_MS);
	ck_assert(!exists(own));
}
END_TEST

START_TEST(the_first_id_of_a_waiting_job_stays_its_address)
{
	const dtss_task_id first_try = parent.task;

	set_retention();
	parent.detach = 1;
	submit_children(1);
	act(DTSS_REQUEST_CANCEL, parent.task);
	end(1);
	(void)retry(parent.task, DTSS_STEPS_DEFAULT);
	take();
	ck_assert_int_eq(wait_for(children, 1), DTSS_VERDICT_SUSPEND);
	rig_pass(&r, 5 * MINUTE_MS);
	ck_assert_uint_eq(send_to(first_try, NULL), 0);
	ck_assert_uint_eq(answer.u.send.task.v, parent.task.v);
}
END_TEST

Suite *suite_unit_node_child(void)
{
	Suite *suite = suite_create("unit/node_child");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, node_teardown);
	tcase_add_loop_test(tcase, a_step_submits_once_after_keys_have_expired_and_with_other_options, 0, 4);
	tcase_add_loop_test(tcase, two_steps_share_a_task_with_a_key, 0, 2);
	tcase_add_loop_test(tcase, only_a_retry_that_repeats_the_steps_submits_and_sends_again, 0, 4);
	tcase_add_test(tcase, a_recorded_submission_is_forgotten);
	tcase_add_test(tcase, a_step_needs_the_same_count_and_a_live_attempt);
	tcase_add_test(tcase, another_owner_cannot_use_up_the_room_for_submissions);
	tcase_add_test(tcase, a_child_names_the_root_and_its_nearest_ancestors);
	tcase_add_test(tcase, malformed_ancestors_are_rejected);
	tcase_add_loop_test(tcase, a_parent_wakes_once_when_the_last_job_ends, 0, 2);
	tcase_add_test(tcase, a_job_that_ends_before_the_suspension_wakes_its_parent);
	tcase_add_loop_test(tcase, a_wait_follows_retries, 0, 3);
	tcase_add_loop_test(tcase, one_job_wakes_all_that_wait_for_it, 0, 3);
	tcase_add_test(tcase, a_wait_refuses_unknown_jobs_and_the_job_itself);
	tcase_add_loop_test(tcase, a_job_waits_only_for_its_children_and_the_tasks_that_it_may_read, 0, 2);
	tcase_add_loop_test(tcase, retention_keeps_children_and_awaited_jobs, 0, 2);
	tcase_add_loop_test(tcase, retention_keeps_a_child_from_inside_a_step_for_a_retry, 0, 2);
	tcase_add_test(tcase, the_first_id_of_a_waiting_job_stays_its_address);
	suite_add_tcase(suite, tcase);
	return suite;
}
