/* SPDX-License-Identifier: MIT */
/* S24: the limit on the bytes of unfinished tasks. */
#include <check.h>
#include "codec/request.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_backlog(void);

#define PAYLOAD_BYTES UINT64_C(10000)

static const char payload[PAYLOAD_BYTES];
static struct dtss_answer answer;
static struct dtss_request base;

static int submit(struct dtss_task_spec spec)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);

	spec.size = sizeof spec;
	spec.payload = payload;
	spec.payload_len = sizeof payload;
	request.reserved = base.reserved;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	return rig_ask(&r, &request, &answer);
}

/* Returns the number of held tasks that were accepted, of at most 100. */
static int fill(void)
{
	int count = 0;

	while (count < 100 && submit((struct dtss_task_spec){ .flags = DTSS_SPEC_HELD }) == 0)
		count++;
	return count;
}

static void limit(uint64_t bytes)
{
	ck_assert_int_eq(dtss_node_limit_tasks_bytes(r.node, bytes), 0);
}

/* Waits for the next ready task, and ends its attempt with that exit code. */
static const char *work(int32_t exit_code)
{
	static char name[64];
	struct dtss_work w;

	for (int i = 0; rig_take(&r, &w) != 1; i++) {
		ck_assert_int_lt(i, 100);
		rig_pass(&r, 100);
	}
	snprintf(name, sizeof name, "%s%s", w.spec->name, w.spec->array != NULL ? w.spec->array : "");
	ck_assert_int_eq(
		rig_finish(&r, w.fence, &(struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT, .exit_code = exit_code }), 0);
	return name;
}

START_TEST(the_library_has_no_default)
{
	ck_assert_uint_eq(dtss_node_tasks_bytes(r.node), 0);
	ck_assert_int_eq(fill(), 100);
	ck_assert_uint_eq(dtss_node_tasks_bytes(r.node) / PAYLOAD_BYTES / 10, 10);
	limit(1);
	ck_assert_int_eq(fill(), 0);
	limit(0);
	ck_assert_int_eq(fill(), 100);
}
END_TEST

START_TEST(a_full_backlog_refuses_only_new_tasks)
{
	limit(10 * PAYLOAD_BYTES);
	ck_assert_int_eq(submit((struct dtss_task_spec){ .key = "first" }), 0);
	ck_assert_int_eq(fill(), 9);
	ck_assert_int_eq(answer.result, DTSS_E_FULL);
	ck_assert_uint_eq(dtss_node_answer_reason(r.node, &answer), DTSS_REASON_STORE_FULL);
	ck_assert_ptr_nonnull(strstr(answer.problem.expected, "tasks_bytes_max"));
	ck_assert_int_eq(submit((struct dtss_task_spec){ .key = "first" }), 0);
	(void)work(0);
	rig_pass(&r, 100);
	ck_assert_int_eq(fill(), 1);
}
END_TEST

START_TEST(running_jobs_have_an_allowance)
{
	limit(40 * PAYLOAD_BYTES);
	ck_assert_int_eq(fill(), 38);
	base.reserved = REQUEST_FOLLOW_UP;
	ck_assert_int_eq(fill(), 10);
	ck_assert_int_eq(answer.result, DTSS_E_FULL);
	base.reserved = 0;
}
END_TEST

START_TEST(accepted_work_goes_on_beyond_the_limit)
{
	const struct dtss_retry twice = { .attempts_max = 2, .backoff_ms_min = 1 };

	ck_assert_int_eq(submit((struct dtss_task_spec){ .flags = DTSS_SPEC_HELD }), 0);
	if (_i == 0)
		ck_assert_int_eq(submit((struct dtss_task_spec){ .name = "a", .notify_run = "tell" }), 0);
	else if (_i == 1)
		ck_assert_int_eq(submit((struct dtss_task_spec){ .name = "a", .retry = twice }), 0);
	else
		ck_assert_int_eq(submit((struct dtss_task_spec){ .name = "a", .array = "1-2", .max_active = 1 }), 0);
	limit(1);
	ck_assert_str_eq(work(1), _i == 2 ? "a1" : "a");
	ck_assert_str_eq(work(0), _i == 0 ? "notice" : _i == 1 ? "a" : "a2");
	ck_assert_int_eq(fill(), 0);
}
END_TEST

START_TEST(a_manual_retry_needs_room)
{
	const dtss_task_id failed = rig_history(&r, "a", 1);

	limit(1);
	ck_assert_int_eq(fill(), 1);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, failed, &answer), DTSS_E_FULL);
	limit(2 * PAYLOAD_BYTES);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, failed, &answer), 0);
	limit(1);
	ck_assert_int_ge(rig_ask_task(&r, DTSS_REQUEST_RETRY, failed, &answer), 0);
}
END_TEST

Suite *suite_unit_node_backlog(void)
{
	Suite *suite = suite_create("unit/node_backlog");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, node_setup, node_teardown);
	tcase_add_test(tcase, the_library_has_no_default);
	tcase_add_test(tcase, a_full_backlog_refuses_only_new_tasks);
	tcase_add_test(tcase, running_jobs_have_an_allowance);
	tcase_add_loop_test(tcase, accepted_work_goes_on_beyond_the_limit, 0, 3);
	tcase_add_test(tcase, a_manual_retry_needs_room);
	suite_add_tcase(suite, tcase);
	return suite;
}
