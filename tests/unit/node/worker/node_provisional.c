/* SPDX-License-Identifier: MIT */
/* A result and the success of its attempt share one commit, and the success is never stored alone. */
#include <check.h>
#include <sqlite3.h>
#include "node/worker/local.h"
#include "node/worker/tune.h"
#include "support/bridge.h"
#include "support/store/fault_vfs.h"
#include "support/store/store_kit.h"

Suite *suite_unit_node_provisional(void);

static const struct dtss_outcome success = { .cause = DTSS_CAUSE_EXIT };
static struct store_kit kit;
static struct bridge bridge;
static struct program worker;
static struct dtss_work work;

static void setup(void)
{
	struct dtss_node_config config = { .size = sizeof config, .worker = "lead" };
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "a" };
	dtss_task_id id;

	bridge = (struct bridge){ .ns = 1000000000 };
	worker = (struct program){ .name = "w" };
	fault_vfs_plan(&(struct fault_vfs_plan){ .call = FAULT_VFS_SYNC, .at = INT32_MAX });
	kit_make_path(&kit);
	ck_assert_int_eq(dtss_sqlite_open(&config.store, kit.path, NULL, 0), 0);
	ck_assert_int_eq(dtss_node_open(&bridge.lead, &config, bridge_now(&bridge)), 0);
	ck_assert_int_eq(bridge_join(&bridge, &worker), 0);
	ck_assert_int_eq(dtss_node_submit(worker.node, bridge_now(&bridge), &spec, &id), 0);
	while (dtss_node_take(worker.node, bridge_now(&bridge), &work) != 1)
		bridge_pass(&bridge, 1);
}

static void teardown(void)
{
	bridge_leave(&worker);
	bridge_close(&bridge);
	kit_remove_path(&kit);
}

static void send_result(uint64_t offset)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_LOG_APPEND };

	request.u.log_append.task = work.task;
	request.u.log_append.chunk = (struct dtss_log_chunk){ work.fence, DTSS_LOG_RESULT, 0, offset, "42", 2 };
	ck_assert_int_eq(dtss_node_request(worker.node, bridge_now(&bridge), &request), 0);
	dtss_private_succeed(worker.node, bridge_now(&bridge), work.fence);
}

static int response(void)
{
	struct dtss_answer answer = { .size = sizeof answer };

	while (dtss_node_answer(worker.node, &answer) != 1) {
		dtss_node_step(worker.node, bridge_now(&bridge));
		bridge_pass(&bridge, 1);
	}
	return answer.result;
}

static void finish(const struct dtss_outcome *outcome, uint32_t state)
{
	ck_assert_int_eq(dtss_node_finish(worker.node, bridge_now(&bridge), work.fence, outcome), 0);
	ck_assert_uint_eq(bridge_state(&bridge, work.task), state);
}

static void expect_unfinished(void)
{
	const uint32_t state = bridge_state(&bridge, work.task);

	ck_assert_msg(state == DTSS_TASK_LEASED || state == DTSS_TASK_RUNNING, "the state is %u", state);
}

START_TEST(a_result_and_its_success_take_one_commit)
{
	fault_vfs_plan(&(struct fault_vfs_plan){ .call = FAULT_VFS_SYNC, .at = INT32_MAX });
	send_result(0);
	ck_assert_int_eq(response(), 0);
	finish(&success, DTSS_TASK_SUCCEEDED);
	ck_assert_int_eq(fault_vfs_count(), 1);
}
END_TEST

/* An end is pending only while dtss_node_end() has nothing to do: after the final report, and before its acknowledgement. */
START_TEST(a_pending_end_agrees_with_dtss_node_end)
{
	if (_i == 1)
		send_result(0);
	ck_assert(!dtss_private_end_is_pending(worker.node, work.fence));
	for (int rc = dtss_node_end(worker.node, bridge_now(&bridge), work.fence, &success); rc != 0;) {
		int is_pending;

		ck_assert(dtss_private_end_is_pending(worker.node, work.fence));
		dtss_node_step(worker.node, bridge_now(&bridge));
		bridge_pass(&bridge, 1);
		is_pending = dtss_private_end_is_pending(worker.node, work.fence);
		rc = dtss_node_end(worker.node, bridge_now(&bridge), work.fence, &success);
		ck_assert_int_eq(rc, is_pending ? DTSS_E_AGAIN : 0);
	}
	ck_assert(!dtss_private_end_is_pending(worker.node, work.fence));
}
END_TEST

START_TEST(a_rejected_result_can_fail_its_attempt)
{
	send_result(1);
	ck_assert_int_eq(response(), DTSS_E_INVALID);
	expect_unfinished();
	finish(&(struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT, .exit_code = 1, .detail = "no" }, DTSS_TASK_FAILED);
}
END_TEST

/* A lock fails only the result's write, and a page write fails the shared commit. In the last case, no commit has begun. */
START_TEST(a_success_is_not_stored_without_its_result)
{
	fault_vfs_plan(&(struct fault_vfs_plan){ _i == 0 ? FAULT_VFS_WRITE : FAULT_VFS_LOCK, SQLITE_FULL, 1, 0 });
	send_result(0);
	dtss_node_step(worker.node, bridge_now(&bridge));
	if (_i == 2)
		(void)node_store_poll(bridge.lead, bridge_now(&bridge));
	ck_assert_int_eq(response(), DTSS_E_NOSPC);
	bridge_pass(&bridge, 2000);
	expect_unfinished();
	send_result(0);
	ck_assert_int_eq(response(), 0);
	finish(&success, DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(another_store_needs_the_final_report)
{
	send_result(0);
	bridge.lead->store_info.reserved = DTSS_STORE_HAS_ARCHIVE;
	ck_assert_int_eq(response(), 0);
	expect_unfinished();
	finish(&success, DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(the_response_may_be_lost)
{
	send_result(0);
	dtss_node_step(worker.node, bridge_now(&bridge));
	bridge_pass(&bridge, 1);
	bridge.cut_at = 1;
	ck_assert_int_eq(response(), DTSS_E_FENCED);
	finish(&success, DTSS_TASK_SUCCEEDED);
}
END_TEST

Suite *suite_unit_node_provisional(void)
{
	Suite *suite = suite_create("unit/node_provisional");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_result_and_its_success_take_one_commit);
	tcase_add_loop_test(tcase, a_pending_end_agrees_with_dtss_node_end, 0, 2);
	tcase_add_test(tcase, a_rejected_result_can_fail_its_attempt);
	tcase_add_loop_test(tcase, a_success_is_not_stored_without_its_result, 0, 3);
	tcase_add_test(tcase, another_store_needs_the_final_report);
	tcase_add_test(tcase, the_response_may_be_lost);
	suite_add_tcase(suite, tcase);
	return suite;
}
