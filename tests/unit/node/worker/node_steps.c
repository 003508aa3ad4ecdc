/* SPDX-License-Identifier: MIT */
/* S31: what an attempt has done need not be done again. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_steps(void);

static struct dtss_work work;

static dtss_task_id begin(uint32_t attempts_max)
{
	struct dtss_task_spec spec = rig_spec("a");
	dtss_task_id id;

	spec.retry.attempts_max = attempts_max;
	spec.retry.backoff_ms_min = 1;
	spec.retry.backoff_ms_max = 1;
	id = rig_local_submit(&r, &spec);
	ck_assert_int_eq(rig_take(&r, &work), 1);
	return id;
}

static int record(const char *name, const char *value)
{
	return dtss_node_record(r.node, rig_now(&r), work.fence, name, value, strlen(value));
}

/* "-": it is to be done. */
static void recalls(const char *name, const char *expected)
{
	const void *value = NULL;
	size_t len = 0;
	int rc = dtss_node_recall(r.node, rig_now(&r), work.fence, name, &value, &len);

	ck_assert_int_eq(rc, strcmp(expected, "-") != 0);
	if (rc == 1) {
		ck_assert_uint_eq(len, strlen(expected));
		ck_assert_mem_eq(value, expected, len);
	}
}

static void fails(void)
{
	const struct dtss_outcome failure = { DTSS_CAUSE_EXIT, 1, 0, 0, NULL };

	ck_assert_int_eq(rig_finish(&r, work.fence, &failure), 0);
}

START_TEST(a_later_attempt_knows_what_is_done)
{
	(void)begin(5);
	recalls("one", "-");
	ck_assert_int_eq(record("one", "1"), 0);
	ck_assert_int_eq(record("two", ""), 0);
	recalls("one", "1");
	recalls("two", "");
	recalls("three", "-");
	fails();
	rig_pass(&r, 10);
	ck_assert_int_eq(rig_take(&r, &work), 1); /* this one does nothing at all */
	fails();
	rig_pass(&r, 10);
	ck_assert_int_eq(rig_take(&r, &work), 1);
	recalls("one", "1");
	ck_assert_int_eq(record("three", "3"), 0);
	fails();
	rig_pass(&r, 10);
	ck_assert_int_eq(rig_take(&r, &work), 1);
	ck_assert_int_eq(record("four", "4"), 0);
	recalls("one", "1");
	recalls("two", "");
	recalls("three", "3");
	recalls("four", "4");
}
END_TEST

START_TEST(so_does_the_task_that_takes_its_place)
{
	struct dtss_answer answer;
	dtss_task_id id = begin(1);

	ck_assert_int_eq(record("one", "1"), 0);
	fails();
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, id, &answer), 0);
	id = answer.u.retry;
	ck_assert_int_eq(rig_take(&r, &work), 1);
	ck_assert_uint_eq(work.task.v, id.v);
	recalls("one", "1");
	ck_assert_int_eq(rig_finish(&r, work.fence, NULL), 0);
	/* what went well is done from the beginning */
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, id, &answer), 0);
	ck_assert_int_eq(rig_take(&r, &work), 1);
	recalls("one", "-");
}
END_TEST

START_TEST(they_go_with_the_task_that_has_them)
{
	struct dtss_answer answer;
	dtss_task_id id = begin(1);

	ck_assert_int_eq(record("one", "1"), 0);
	fails();
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, id, &answer), 0);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_REMOVE, id, &answer), 0);
	ck_assert_int_eq(rig_take(&r, &work), 1);
	recalls("one", "-");
	ck_assert_int_eq(record("one", "2"), 0);
	recalls("one", "2");
}
END_TEST

START_TEST(what_is_wrong_is_refused)
{
	static char value[DTSS_STEP_VALUE_LEN_MAX + 1];
	char name[DTSS_NAME_LEN_MAX + 2], number[16];
	int i, rc;

	(void)begin(1);
	memset(name, 'x', sizeof name - 1);
	name[sizeof name - 1] = '\0';
	ck_assert_int_eq(record("", "1"), DTSS_E_INVALID);
	ck_assert_int_eq(record(name, "1"), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_node_record(r.node, rig_now(&r), work.fence, "a", value, sizeof value), DTSS_E_TOO_BIG);
	ck_assert_int_eq(dtss_node_record(r.node, rig_now(&r), work.fence + 1, "a", value, 1), DTSS_E_NOT_FOUND);
	recalls("a", "-");
	ck_assert_int_eq(record("a", "1"), 0);
	ck_assert_int_eq(record("a", "2"), DTSS_E_STATE);
	for (i = 0, rc = 0; rc == 0; i++) {
		snprintf(number, sizeof number, "%d", i);
		rc = dtss_node_record(r.node, rig_now(&r), work.fence, number, value, DTSS_STEP_VALUE_LEN_MAX);
	}
	ck_assert_int_eq(rc, DTSS_E_TOO_BIG);
	ck_assert_int_eq(i, 256);
	recalls("a", "1");
}
END_TEST

START_TEST(only_who_has_the_lease_records)
{
	struct dtss_answer answer;
	dtss_task_id id = begin(1);

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, id, &answer), 0);
	ck_assert_int_eq(record("a", "1"), 0); /* it is stopping, and has its lease */
	ck_assert_int_eq(rig_finish(&r, work.fence, NULL), 0);
	ck_assert_int_eq(record("b", "1"), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(damage_is_found)
{
	const struct dtss_step step = { "name", "value", 5 };
	struct dtss_step seen;
	char bytes[64];
	size_t len = dtss_step_encode(&step, bytes, sizeof bytes), used, n;

	ck_assert_int_eq(dtss_step_decode(bytes, len, &seen, &used), 0);
	ck_assert_str_eq(seen.name, "name");
	ck_assert_uint_eq(used, len);
	for (n = 0; n < len; n++)
		ck_assert_int_eq(dtss_step_decode(bytes, n, &seen, &used), DTSS_E_CORRUPT);
	bytes[0] = 2;
	ck_assert_int_eq(dtss_step_decode(bytes, len, &seen, &used), DTSS_E_VERSION);
	bytes[0] = 1;
	bytes[3] = '\0';
	ck_assert_int_eq(dtss_step_decode(bytes, len, &seen, &used), DTSS_E_CORRUPT);
}
END_TEST

Suite *suite_unit_node_steps(void)
{
	Suite *suite = suite_create("unit/node_steps");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, node_setup, node_teardown);
	tcase_add_test(tcase, a_later_attempt_knows_what_is_done);
	tcase_add_test(tcase, so_does_the_task_that_takes_its_place);
	tcase_add_test(tcase, they_go_with_the_task_that_has_them);
	tcase_add_test(tcase, what_is_wrong_is_refused);
	tcase_add_test(tcase, only_who_has_the_lease_records);
	tcase_add_test(tcase, damage_is_found);
	suite_add_tcase(suite, tcase);
	return suite;
}
