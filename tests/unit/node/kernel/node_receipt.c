/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include "support/fail_mem.h"

Suite *suite_unit_node_receipt(void);

#define DAY_NS UINT64_C(86400000000000)

static struct fail_mem memory;
static struct dtss_node *node;
static struct dtss_time now;
static struct dtss_answer answer = { .size = sizeof answer };

static void setup(void)
{
	struct dtss_node_config config = { .size = sizeof config, .mem = &memory.mem };

	fail_mem_init(&memory, 0);
	now = (struct dtss_time){ DAY_NS, DAY_NS };
	ck_assert_int_eq(dtss_memory_open(&config.store, NULL), 0);
	ck_assert_int_eq(dtss_node_open(&node, &config, now), 0);
}

static void teardown(void)
{
	dtss_node_close(node);
	ck_assert_uint_eq(memory.blocks, 0);
}

static void pass_a_day(void)
{
	now.mono_ns += DAY_NS;
	now.wall_ns += (int64_t)DAY_NS;
	ck_assert_int_eq(dtss_node_step(node, now), 0);
}

static int submit(const char *client, const char *key, size_t count)
{
	struct dtss_once once = { .size = sizeof once, .key = key, .client = client, .part = UINT64_MAX };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .once = &once };
	struct dtss_task_spec specs[40];
	int rc;

	for (size_t i = 0; i < count; i++)
		specs[i] = (struct dtss_task_spec){ .size = sizeof *specs };
	request.u.submit.specs = specs;
	request.u.submit.count = count;
	rc = dtss_node_request(node, now, &request);
	while (rc == 0 && dtss_node_answer(node, &answer) != 1)
		pass_a_day();
	return rc == 0 ? answer.result : rc;
}

static void expect(const char *client, const char *key, size_t count, uint64_t first, uint64_t last)
{
	ck_assert_int_eq(submit(client, key, count), 0);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, first);
	ck_assert_uint_eq(answer.u.submit.ids[answer.u.submit.count - 1].v, last);
}

START_TEST(the_last_answer_of_each_client_never_expires)
{
	expect("a", "one", 2, 1, 2);
	expect("b", "one", 1, 3, 3);
	for (int i = 0; i < 400; i++)
		pass_a_day();
	expect("a", "one", 5, 1, 2);
	expect("a", "two", 3, 4, 6);
	expect("b", "one", 1, 3, 3);
	ck_assert_int_eq(submit(NULL, "one", 1), DTSS_E_INVALID);
	ck_assert_int_eq(submit("a", "", 1), DTSS_E_INVALID);
}
END_TEST

START_TEST(the_answer_about_a_known_task_waits_for_its_receipt)
{
	struct dtss_once once = { .size = sizeof once, .key = "one", .client = "a", .part = UINT64_MAX };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .once = &once };
	struct dtss_task_spec spec = { .size = sizeof spec, .key = "k" };
	dtss_task_id id;

	expect("a", "before", 1, 1, 1);
	ck_assert_int_eq(dtss_node_submit(node, now, &spec, &id), 0);
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(dtss_node_request(node, now, &request), 0);
	ck_assert_int_eq(dtss_node_answer(node, &answer), 0);
	ck_assert_int_eq(dtss_node_step(node, now), 0);
	ck_assert_int_eq(dtss_node_answer(node, &answer), 1);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, id.v);
}
END_TEST

START_TEST(tasks_are_never_stored_without_their_receipt)
{
	for (size_t nth = 1, refused = 1; refused; nth++) {
		memory.fail_at = memory.count + nth;
		ck_assert_int_ne(submit("a", "one", 40), DTSS_E_INVALID); /* An outbox would refuse the row for good. */
		refused = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		pass_a_day();
		pass_a_day();
		expect("a", "one", 40, 1, 40);
		teardown();
		setup();
	}
}
END_TEST

Suite *suite_unit_node_receipt(void)
{
	Suite *s = suite_create("unit_node_receipt");
	TCase *c = tcase_create("node_receipt");

	tcase_add_checked_fixture(c, setup, teardown);
	tcase_add_test(c, the_last_answer_of_each_client_never_expires);
	tcase_add_test(c, tasks_are_never_stored_without_their_receipt);
	tcase_add_test(c, the_answer_about_a_known_task_waits_for_its_receipt);
	suite_add_tcase(s, c);
	return s;
}
