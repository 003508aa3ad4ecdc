/* SPDX-License-Identifier: MIT */
/* Snoozes and progress of a program that is connected to its scheduler. */
#include <check.h>
#include <string.h>
#include "node/features.h"
#include "support/bridge.h"

Suite *suite_unit_node_control(void);

static struct bridge bridge;
static struct program program;
static struct dtss_work work;
static struct dtss_task_links links;
static dtss_task_id id;

static void pass(int turns, uint64_t ms)
{
	while (turns-- > 0) {
		bridge_pass(&bridge, ms);
		(void)dtss_node_step(program.node, bridge_now(&bridge));
	}
}

static void take(void)
{
	while (dtss_node_take(program.node, bridge_now(&bridge), &work) != 1)
		pass(1, 1);
}

static void setup(void)
{
	const struct dtss_task_spec spec = { .size = sizeof spec };

	bridge = (struct bridge){ .orphan_ms = 3600000 };
	program = (struct program){ .name = "p" };
	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &program), 0);
	ck_assert_int_eq(dtss_node_submit(program.node, bridge_now(&bridge), &spec, &id), 0);
	take();
	pass(5, 1);
}

static void teardown(void)
{
	bridge_leave(&program);
	bridge_close(&bridge);
}

/* Also fills in links. */
static const struct dtss_task_view *get(void)
{
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET, .u.task = id };
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_int_eq(dtss_node_request(program.node, bridge_now(&bridge), &request), 0);
	while (dtss_node_answer(program.node, &answer) != 1)
		pass(1, 0);
	links.size = sizeof links;
	ck_assert_int_eq(dtss_node_answer_links(program.node, 0, &links), 0);
	return answer.u.task;
}

static int snooze(void)
{
	struct dtss_outcome outcome = { .detail = "429" };

	(void)dtss_outcome_set_control(&outcome, DTSS_CONTROL_SNOOZE, 1);
	return dtss_node_finish(program.node, bridge_now(&bridge), work.fence, &outcome);
}

static int report(uint64_t done, uint64_t total, const char *message)
{
	const struct dtss_progress progress = { done, total, message };

	return dtss_node_progress(program.node, bridge_now(&bridge), work.fence, &progress);
}

START_TEST(ten_thousand_snoozes_take_one_attempt_record)
{
	for (int i = 0; i < 10000; i++) {
		if (snooze() != 0)
			ck_abort_msg("snooze %d failed", i);
		take();
	}
	ck_assert_uint_eq(work.attempt, 1);
	ck_assert_int_eq(dtss_node_finish(program.node, bridge_now(&bridge), work.fence, NULL), 0);
	ck_assert_uint_eq(get()->state, DTSS_TASK_SUCCEEDED);
	ck_assert_uint_eq(get()->attempt_count, 1);
	ck_assert_uint_eq(links.snoozes, 10000);
}
END_TEST

START_TEST(steps_outlast_snoozes)
{
	const void *value;
	size_t len;

	ck_assert_int_eq(dtss_node_record(program.node, bridge_now(&bridge), work.fence, "order", "7", 1), 0);
	for (int i = 0; i < 3; i++) {
		ck_assert_int_eq(snooze(), 0);
		take();
		ck_assert_int_eq(dtss_node_recall(program.node, bridge_now(&bridge), work.fence, "order", &value, &len),
				 1);
		ck_assert_int_eq(report(1, 2, NULL), 0);
		ck_assert_uint_eq(work.attempt, 2);
	}
}
END_TEST

START_TEST(progress_is_coalesced_and_causes_no_commit)
{
	const uint64_t stored = dtss_node_stored(bridge.lead);
	const size_t bytes = bridge.bytes;

	(void)get();
	ck_assert_ptr_null(links.progress.message);
	for (uint64_t i = 1; i <= 1000; i++) {
		ck_assert_int_eq(report(i, 1000, "rows"), 0);
		pass(1, 1);
	}
	pass(2, DTSS_PROGRESS_GAP_MS);
	(void)get();
	ck_assert_uint_eq(links.progress.done, 1000);
	ck_assert_uint_eq(links.progress.total, 1000);
	ck_assert_str_eq(links.progress.message, "rows");
	ck_assert_uint_eq(dtss_node_stored(bridge.lead), stored);
	ck_assert_uint_lt(bridge.bytes - bytes, 3000);
	ck_assert_int_eq(snooze(), 0);
	take();
	(void)get();
	ck_assert_ptr_null(links.progress.message);
}
END_TEST

START_TEST(progress_reappears_after_a_restart)
{
	ck_assert_int_eq(report(3, 0, NULL), 0);
	pass(2, 1);
	bridge_kill(&bridge);
	program.guest = NULL;
	pass(DTSS_PROGRESS_REPEAT_MS / 100 + 2, 100);
	(void)get();
	ck_assert_uint_eq(links.progress.done, 3);
	ck_assert_str_eq(links.progress.message, "");
}
END_TEST

START_TEST(invalid_progress_is_rejected)
{
	char message[DTSS_PROGRESS_MESSAGE_LEN_MAX + 2] = "";

	memset(message, 'x', sizeof message - 1);
	ck_assert_int_eq(report(1, 1, message), DTSS_E_TOO_BIG);
	ck_assert_int_eq(report(2, 1, NULL), DTSS_E_INVALID);
	ck_assert_int_eq(report(DTSS_PROGRESS_MAX + 1, 0, NULL), DTSS_E_INVALID);
	ck_assert_int_eq(report(DTSS_PROGRESS_MAX, DTSS_PROGRESS_MAX, message + 1), 0);
	pass(2, 1);
	(void)get();
	ck_assert_str_eq(links.progress.message, message + 1);
	work.fence++;
	ck_assert_int_eq(report(1, 1, NULL), DTSS_E_NOT_FOUND);
}
END_TEST

Suite *suite_unit_node_control(void)
{
	Suite *s = suite_create("unit_node_control");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, setup, teardown);
	tcase_add_test(t, ten_thousand_snoozes_take_one_attempt_record);
	tcase_add_test(t, steps_outlast_snoozes);
	tcase_add_test(t, progress_is_coalesced_and_causes_no_commit);
	tcase_add_test(t, progress_reappears_after_a_restart);
	tcase_add_test(t, invalid_progress_is_rejected);
	suite_add_tcase(s, t);
	return s;
}
