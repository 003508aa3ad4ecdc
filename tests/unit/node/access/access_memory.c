/* SPDX-License-Identifier: MIT */
/* When an allocation fails, a request is refused. It never runs without its principal, and nothing leaks. */
#include <check.h>
#include <string.h>
#include "support/callers.h"
#include "support/fail_mem.h"

Suite *suite_unit_access_memory(void);

static const struct dtss_time now = { 1000000000, INT64_C(1790000000000000000) };
static const struct dtss_task_spec spec = { .size = sizeof spec, .queue = "shared" };
static const struct dtss_after own = { .task = { 2 } };
static const struct dtss_task_spec dependent = {
	.size = sizeof spec, .queue = "shared", .after = &own, .after_count = 1
};
static const struct dtss_once once = { .size = sizeof once, .key = "key" };
static const struct dtss_schedule def = { .size = sizeof def, .name = "s", .signal = "go", .task = &spec };
static const struct dtss_schedule_request put = { .size = sizeof put, .what = DTSS_SCHEDULE_PUT, .schedule = &def };

/* Task 1 is alice's, and task 2 is bob's. Both have finished. */
static const struct {
	struct dtss_request request;
	int result;
} cases[] = {
	{ { .type = DTSS_REQUEST_GET, .u.task = { 1 } }, DTSS_E_NOT_FOUND },
	{ { .type = DTSS_REQUEST_RETRY, .u.task = { 1 }, .once = &once }, DTSS_E_NOT_FOUND },
	{ { .type = DTSS_REQUEST_GET, .u.task = { 2 } }, 0 },
	{ { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &dependent, 1 }, .once = &once }, 0 },
	{ { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &put }, 0 },
	{ { .type = DTSS_REQUEST_LIST, .u.list.limit = 9 }, 0 },
	{ { .type = DTSS_REQUEST_EVENTS }, 0 },
};

static int ask(struct dtss_node *node, const struct dtss_principal *p, struct dtss_request request,
	       struct dtss_answer *ret)
{
	int rc;

	request.size = sizeof request;
	request.principal = p;
	rc = dtss_node_request(node, now, &request);
	for (uint64_t ms = 0; rc == 0 && dtss_node_answer(node, ret) != 1; ms += 100) {
		ck_assert_uint_lt(ms, 10000);
		ck_assert_int_eq(dtss_node_step(node, (struct dtss_time){ now.mono_ns + ms * 1000000, now.wall_ns }),
				 0);
	}
	return rc < 0 ? rc : ret->result;
}

static void assert_only_bobs(const struct dtss_answer *a)
{
	for (size_t i = 0; a->type == DTSS_REQUEST_LIST && i < a->u.list.count; i++)
		ck_assert_str_eq(a->u.list.tasks[i]->spec->owner, "bob");
	for (size_t i = 0; a->type == DTSS_REQUEST_EVENTS && i < a->u.events.count; i++)
		ck_assert_uint_ne(a->u.events.events[i].task, 1);
}

/* Returns 0 if the request needed fewer allocations. */
static int run_failing(int which, size_t allocation)
{
	struct fail_mem mem;
	const struct dtss_node_config config = { .size = sizeof config, .mem = &mem.mem };
	struct dtss_answer answer = { 0 };
	struct dtss_node *node;
	int result, has_failed;

	fail_mem_init(&mem, 0);
	ck_assert_int_eq(dtss_node_open(&node, &config, now), 0);
	for (uint64_t id = 1; id <= 2; id++) {
		ck_assert_int_eq(ask(node, id == 1 ? &as_alice : &as_bob,
				     (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } },
				     &answer),
				 0);
		ck_assert_int_eq(ask(node, NULL, (struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = { id } },
				     &answer),
				 0);
	}
	mem.fail_at = mem.count + allocation;
	result = ask(node, &as_bob, cases[which].request, &answer);
	has_failed = mem.count >= mem.fail_at;
	ck_assert_msg(result == cases[which].result ||
			      (has_failed && (result == DTSS_E_NOMEM || result == DTSS_E_UNKNOWN)),
		      "allocation %zu: %d", allocation, result);
	if (result == 0)
		assert_only_bobs(&answer);
	dtss_node_close(node);
	ck_assert_uint_eq(mem.blocks, 0);
	return has_failed;
}

START_TEST(every_allocation_may_fail)
{
	size_t allocation = 1;

	while (run_failing(_i, allocation))
		allocation++;
	ck_assert_uint_gt(allocation, 2);
}
END_TEST

Suite *suite_unit_access_memory(void)
{
	Suite *suite = suite_create("unit/access_memory");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, every_allocation_may_fail, 0, sizeof cases / sizeof cases[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
