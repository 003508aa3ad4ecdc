/* SPDX-License-Identifier: MIT */
/* A worker's description lasts as long as its incarnation, and a linked worker gives it to every leader. */
#include <check.h>
#include <string.h>
#include "node/worker/local.h"
#include "node/worker/tune.h"
#include "support/bridge.h"

Suite *suite_unit_node_describe(void);

static const struct dtss_worker_process web = { "web-1", 4711, 1700000000000000000 };
static struct bridge bridge;
static struct program program;
static struct dtss_answer answer;

static void pass(int turns, uint64_t ms)
{
	while (turns-- > 0) {
		bridge_pass(&bridge, ms);
		ck_assert_int_eq(dtss_node_step(program.node, bridge_now(&bridge)), 0);
	}
}

static void setup(void)
{
	bridge = (struct bridge){ 0 };
	program = (struct program){ .name = "p" };
	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &program), 0);
}

static void teardown(void)
{
	bridge_leave(&program);
	bridge_close(&bridge);
}

/* Sends the request over the link, and returns its result. */
static int ask(struct dtss_request request)
{
	request.size = sizeof request;
	answer = (struct dtss_answer){ .size = sizeof answer };
	ck_assert_int_eq(dtss_node_request(program.node, bridge_now(&bridge), &request), 0);
	while (dtss_node_answer(program.node, &answer) != 1)
		pass(1, 1);
	return answer.result;
}

static void beat(const char *name, uint64_t incarnation)
{
	const struct dtss_heartbeat hb = {
		.size = sizeof hb, .name = name, .incarnation = incarnation, .kind = DTSS_WORKER_AGENT
	};

	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &hb }), 0);
}

static int describe(const char *name, uint64_t incarnation, const char *host)
{
	const struct dtss_worker_description d = { sizeof d, name, incarnation, { host, web.pid, web.started_ns } };

	return ask((struct dtss_request){ .type = DTSS_REQUEST_DESCRIBE_WORKER, .u.description = &d });
}

/* The worker must be listed. */
static struct dtss_worker_process listed(const char *name)
{
	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_WORKERS }), 0);
	for (size_t i = 0; i < answer.u.workers.count; i++)
		if (strcmp(answer.u.workers.workers[i].name, name) == 0)
			return answer.u.workers.processes != NULL ? answer.u.workers.processes[i] :
								    (struct dtss_worker_process){ 0 };
	ck_abort_msg("%s is not listed", name);
	return web;
}

static void begin_work(void)
{
	struct dtss_work none;

	dtss_private_describe(program.node, &web);
	ck_assert_int_eq(dtss_node_take(program.node, bridge_now(&bridge), &none), 0);
	pass(10, 1);
}

START_TEST(a_description_belongs_to_one_incarnation)
{
	ck_assert_int_eq(describe("b", 1, "one"), DTSS_E_NOT_FOUND);
	beat("a", 1);
	beat("b", 1);
	ck_assert_int_eq(describe("b", 2, "one"), DTSS_E_STALE);
	ck_assert_int_eq(describe("b", 1, "one"), 0);
	ck_assert_int_eq(describe("b", 1, "another"), 0);
	ck_assert_str_eq(listed("b").host, "another");
	ck_assert(listed("b").pid == web.pid && listed("b").started_ns == web.started_ns);
	ck_assert_ptr_null(listed("a").host);
	beat("b", 2);
	ck_assert_ptr_null(listed("b").host);
	ck_assert_int_eq(describe("b", 1, "one"), DTSS_E_STALE);
}
END_TEST

START_TEST(a_description_is_forgotten_with_its_worker)
{
	beat("a", 1);
	ck_assert_int_eq(describe("a", 1, "one"), 0);
	pass(600, 1000);
	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_FORGET, .u.worker = "a" }), 0);
	beat("a", 1);
	ck_assert_ptr_null(listed("a").host);
}
END_TEST

START_TEST(a_host_has_1_to_255_bytes)
{
	const struct dtss_worker_description huge = { sizeof huge, "a", 1, { .host = "one", .pid = UINT64_MAX } };
	char host[DTSS_NAME_LEN_MAX + 2] = "";

	beat("a", 1);
	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_DESCRIBE_WORKER }), DTSS_E_INVALID);
	ck_assert_int_eq(describe(NULL, 1, "one"), DTSS_E_INVALID);
	ck_assert_int_eq(describe("a", 1, NULL), DTSS_E_INVALID);
	ck_assert_int_eq(describe("a", 1, host), DTSS_E_INVALID);
	memset(host, 'h', DTSS_NAME_LEN_MAX + 1);
	ck_assert_int_eq(describe("a", 1, host), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "host");
	ck_assert_int_eq(describe("a", 1, host + 1), 0);
	ck_assert_str_eq(listed("a").host, host + 1);
	ck_assert_int_eq(ask((struct dtss_request){ .type = DTSS_REQUEST_DESCRIBE_WORKER, .u.description = &huge }),
			 DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "pid");
}
END_TEST

START_TEST(a_worker_describes_itself_to_the_next_scheduler)
{
	begin_work();
	ck_assert_pstr_eq(listed("p").host, web.host);
	bridge_kill(&bridge);
	pass(100, 100);
	ck_assert_int_eq(bridge.starts, 2);
	ck_assert_pstr_eq(listed("p").host, web.host);
}
END_TEST

START_TEST(a_worker_describes_itself_in_a_new_epoch_on_the_same_link)
{
	uint64_t epoch;

	begin_work();
	epoch = bridge.lead->epoch;
	node_recover(bridge.lead, bridge_now(&bridge), DTSS_E_UNKNOWN);
	pass(100, 100);
	ck_assert_uint_gt(bridge.lead->epoch, epoch);
	ck_assert_int_eq(program.dials, 1);
	ck_assert_pstr_eq(listed("p").host, web.host);
}
END_TEST

Suite *suite_unit_node_describe(void)
{
	Suite *s = suite_create("unit/node_describe");
	TCase *tc = tcase_create("describe");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_description_belongs_to_one_incarnation);
	tcase_add_test(tc, a_description_is_forgotten_with_its_worker);
	tcase_add_test(tc, a_host_has_1_to_255_bytes);
	tcase_add_test(tc, a_worker_describes_itself_to_the_next_scheduler);
	tcase_add_test(tc, a_worker_describes_itself_in_a_new_epoch_on_the_same_link);
	suite_add_tcase(s, tc);
	return s;
}
