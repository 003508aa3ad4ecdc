/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "core/engine.h"
#include "support/fail_mem.h"

Suite *suite_unit_staged_key(void);

static const struct dtss_time now = { 1000000000, INT64_C(1700000000000000000) };
static struct fail_mem mem;
static struct dtss_sched *standby;

static void setup(void)
{
	fail_mem_init(&mem, 0);
	ck_assert_int_eq(dtss_sched_create(&standby, NULL, &mem.mem), 0);
}

static void teardown(void)
{
	dtss_sched_destroy(standby);
	ck_assert_uint_eq(mem.blocks, 0);
}

static int submit(struct dtss_sched *s, const char *key, dtss_task_id *ret_id)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .key = key };

	return dtss_sched_submit(s, now, &spec, ret_id);
}

/* Loads the records of a task with that id and key, which another engine has made. */
static void load(uint64_t id, const char *key, int cancelled)
{
	struct dtss_batch batch = { .size = sizeof batch };
	struct dtss_sched *s;
	dtss_task_id got;

	ck_assert_int_eq(dtss_sched_create(&s, NULL, dtss_mem_libc()), 0);
	s->meta.next_task = id;
	ck_assert_int_eq(dtss_sched_lead(s, now, 1), 0);
	ck_assert_int_eq(submit(s, key, &got), 0);
	if (cancelled)
		ck_assert_int_eq(dtss_sched_cancel(s, now, got, &cancelled), 0);
	ck_assert_int_eq(dtss_sched_batch(s, &batch), 1);
	for (size_t i = 0; i < batch.record_count; i++)
		ck_assert_int_eq(dtss_sched_load(standby, batch.records[i].data, batch.records[i].len), 0);
	dtss_sched_destroy(s);
}

/* _i is 1 if the first task has finished. */
START_TEST(two_tasks_with_one_key_are_damage)
{
	load(1, "k", _i);
	load(2, "k", 0);
	ck_assert_int_eq(dtss_sched_lead(standby, now, 2), DTSS_E_CORRUPT);
}
END_TEST

START_TEST(leading_builds_no_keys)
{
	char key[16];
	dtss_task_id id;
	size_t before;

	for (int i = 1; i <= 200; i++) {
		(void)snprintf(key, sizeof key, "%d", i);
		load((uint64_t)i, key, i % 4 == 0);
	}
	before = mem.count;
	ck_assert_int_eq(dtss_sched_lead(standby, now, 2), 0);
	ck_assert_uint_lt(mem.count - before, 20);
	for (int i = 1; i <= 200; i++) {
		(void)snprintf(key, sizeof key, "%d", i);
		ck_assert_int_eq(submit(standby, key, &id), 1);
		ck_assert_uint_eq(id.v, (uint64_t)i);
	}
}
END_TEST

Suite *suite_unit_staged_key(void)
{
	Suite *suite = suite_create("staged_key");
	TCase *tc = tcase_create("staged_key");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, two_tasks_with_one_key_are_damage, 0, 2);
	tcase_add_test(tc, leading_builds_no_keys);
	suite_add_tcase(suite, tc);
	return suite;
}
