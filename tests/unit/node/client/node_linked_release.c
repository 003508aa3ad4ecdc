/* SPDX-License-Identifier: MIT */
/* What a linked program does about a scheduler of an older release. */
#include <check.h>
#include <string.h>
#include "codec/answer.h"
#include "codec/wire.h"
#include "link/hello.h"
#include "node/worker/tune.h"
#include "support/bridge.h"

Suite *suite_unit_node_linked_release(void);

static struct bridge bridge;
static struct program program;
static struct dtss_wire_ops real, ops;
static uint32_t release; /* that the scheduler announces */
static int cannot_decode;

/* The bridge delivers one frame at a time here, because each waits for the one before it. */
static int older_read(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	struct dtss_answer answer = { .size = sizeof answer, .type = DTSS_REQUEST_STATS, .result = DTSS_E_VERSION };
	struct link_welcome welcome;
	uint8_t frame[512];
	const int rc = real.read(wire, buf, cap, ret_len);

	if (rc != 0 || *ret_len == 0)
		return rc;
	if (link_welcome_decode(buf, *ret_len, &welcome) == 0) {
		welcome.release = release;
		ck_assert_uint_eq(link_welcome_encode(&welcome, frame, sizeof frame), *ret_len);
		memcpy(buf, frame, *ret_len);
	} else if (cannot_decode) {
		answer.token = wire_load64((const uint8_t *)buf + WIRE_HEADER);
		*ret_len = answer_encode(&answer, NULL, 0, DTSS_LIST_BYTES_MAX, buf, cap);
	}
	return 0;
}

static void pass(uint64_t ms)
{
	while (ms-- > 0) {
		bridge_pass(&bridge, 1);
		ck_assert_int_eq(dtss_node_step(program.node, bridge_now(&bridge)), 0);
	}
}

static void restart_as(uint32_t announced)
{
	release = announced;
	bridge_kill(&bridge);
	program.guest = NULL;
	bridge_start(&bridge);
	pass(2000);
}

static void ask(const struct dtss_request *request)
{
	ck_assert_int_eq(dtss_node_request(program.node, bridge_now(&bridge), request), 0);
	pass(10);
}

static void ask_for_stats(void)
{
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_STATS, .token = 1 };

	ask(&request);
}

static void setup(void)
{
	bridge = (struct bridge){ .lead = NULL };
	program = (struct program){ .name = "p" };
	cannot_decode = 0;
	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &program), 0);
	ops = real = *program.wire.ops;
	ops.read = older_read;
	program.wire.ops = &ops;
}

static void teardown(void)
{
	bridge_leave(&program);
	bridge_close(&bridge);
}

START_TEST(a_connected_program_waits_until_the_scheduler_is_upgraded)
{
	struct dtss_answer answer = { .size = sizeof answer };

	restart_as(8);
	ask_for_stats();
	ck_assert_int_eq(dtss_node_answer(program.node, &answer), 0);
	ck_assert_str_eq(
		dtss_private_link_problem(program.node),
		"the scheduler runs release 0.8, which is too old for this client; upgrade the scheduler first");
	restart_as(DTSS_RELEASE - 1);
	ck_assert_int_eq(dtss_node_answer(program.node, &answer), 1);
	ck_assert_int_eq(answer.result, 0);
	ck_assert_str_eq(dtss_private_link_problem(program.node), "");
}
END_TEST

START_TEST(only_an_older_scheduler_is_blamed_for_a_request)
{
	struct dtss_answer answer = { .size = sizeof answer };

	restart_as(DTSS_RELEASE - (uint32_t)_i);
	cannot_decode = 1;
	ask_for_stats();
	ck_assert_int_eq(dtss_node_answer(program.node, &answer), 1);
	ck_assert_int_eq(answer.result, DTSS_E_VERSION);
	ck_assert_int_eq(answer.problem.expected != NULL &&
				 strstr(answer.problem.expected,
					"too old for this request; upgrade the scheduler first") != NULL,
			 _i);
}
END_TEST

/* The submitter is cancelled, so the result shows whether the scheduler has got the field. The request waits across the restart. */
START_TEST(an_older_scheduler_gets_no_submitter)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "child" };
	struct dtss_request request = { sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	struct dtss_answer answer = { .size = sizeof answer };
	struct dtss_work work;

	restart_as(DTSS_RELEASE);
	ck_assert_int_eq(dtss_node_submit(bridge.lead, bridge_now(&bridge), &spec, &request.submitter.task), 0);
	while (dtss_node_take(program.node, bridge_now(&bridge), &work) != 1)
		pass(10);
	request.submitter.fence = work.fence;
	ask(&(struct dtss_request){ sizeof request, .type = DTSS_REQUEST_CANCEL, .u.task = request.submitter.task });
	ck_assert_int_eq(dtss_node_answer(program.node, &answer), 1);
	restart_as(8);
	ask(&request);
	restart_as(DTSS_RELEASE - (uint32_t)_i);
	ck_assert_int_eq(dtss_node_answer(program.node, &answer), 1);
	ck_assert_int_eq(answer.result, _i ? 0 : DTSS_E_FENCED);
}
END_TEST

Suite *suite_unit_node_linked_release(void)
{
	Suite *suite = suite_create("unit/node_linked_release");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_connected_program_waits_until_the_scheduler_is_upgraded);
	tcase_add_loop_test(tcase, only_an_older_scheduler_is_blamed_for_a_request, 0, 2);
	tcase_add_loop_test(tcase, an_older_scheduler_gets_no_submitter, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
