/* SPDX-License-Identifier: MIT */
/* How our stores remove the input and the long output of a task. The contract leaves both open. */
#include <check.h>
#include <stdlib.h>
#include "support/store/store_kit.h"

Suite *suite_conform_store_remove(void);

#define CHUNK DTSS_LOG_CHUNK_MAX

static struct store_kit k;
static char bytes[CHUNK];

static size_t output_of(uint64_t fence)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_READ };
	struct dtss_store_done done;

	op.u.log.fence = fence;
	op.u.log.stream = 1;
	op.u.log.len = sizeof bytes;
	kit_do(&k, &op, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
	return done.u.log.len;
}

static void put_output(uint64_t fence, size_t len)
{
	uint64_t end = 0;

	while (end < len)
		ck_assert_int_eq(kit_append(&k, fence, end, bytes, len - end < CHUNK ? len - end : CHUNK, &end),
				 DTSS_OK);
}

/* Tasks 1 to 3 have finished, each after two attempts with the fences 10 * id and 10 * id + 1; task 4 lives. */
static void begin(int kind, size_t output)
{
	uint64_t id;

	kit_open(&k, (enum store_kind)kind);
	for (id = 1; id <= 4; id++) {
		kit_attempt(&k, id, 1, 10 * id);
		kit_attempt(&k, id, 2, 10 * id + 1);
		kit_spec(&k, id, "q", "job", NULL);
		kit_task(&k, id, DTSS_TASK_RUNNING, 0);
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	for (id = 1; id <= 4; id++) {
		put_output(10 * id, output);
		put_output(10 * id + 1, output);
	}
	for (id = 1; id <= 3; id++)
		kit_task(&k, id, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

static void remove_task(uint64_t id)
{
	kit_task(&k, id, DTSS_TASK_FAILED, DTSS_RECORD_DELETE | DTSS_RECORD_DONE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

static void put_input(uint64_t id, uint64_t input)
{
	static const char *const argv[] = { "cat" };
	struct dtss_task_spec spec = { .size = sizeof spec, .argv = argv, .argc = 1, .input = input };
	static unsigned char encoded[4096];
	struct dtss_record_body body = { .kind = DTSS_RECORD_SPEC };
	uint64_t end;

	body.u.spec.id = id;
	body.u.spec.data = encoded;
	body.u.spec.len = dtss_spec_encode(&spec, encoded, sizeof encoded);
	kit_add(&k, &body);
	kit_task(&k, id, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert_int_eq(kit_append(&k, DTSS_INPUT_FENCE(input), 0, "typed", 5, &end), DTSS_OK);
}

/* The store in memory lets what nobody read for long go by itself. */
START_TEST(what_it_read_goes_too)
{
	kit_open(&k, (enum store_kind)_i);
	put_input(1, 17);
	put_input(2, 18);
	remove_task(1);
	ck_assert_uint_eq(output_of(DTSS_INPUT_FENCE(17)), kit_is_sqlite(&k) || kit_is_shared(&k) ? 0 : 5);
	ck_assert_uint_eq(output_of(DTSS_INPUT_FENCE(18)), 5);
	kit_close(&k);
}
END_TEST

/* Nobody waits for it; but it goes, also when the store is opened again meanwhile. */
START_TEST(long_output_goes_with_what_is_written_next)
{
	int commits;

	begin(_i, 5 * CHUNK + 7);
	remove_task(1);
	if (_i == STORE_SQLITE) {
		ck_assert_uint_gt(output_of(11), 0);
		kit_reopen(&k);
		ck_assert_int_eq(kit_lead(&k), DTSS_OK);
	}
	for (commits = 0; output_of(10) + output_of(11) > 0; commits++) {
		ck_assert_int_lt(commits, 20);
		kit_task(&k, 4, DTSS_TASK_RUNNING, 0);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert_uint_eq(output_of(20), CHUNK);
	ck_assert_uint_eq(output_of(31), CHUNK);
	kit_close(&k);
}
END_TEST

Suite *suite_conform_store_remove(void)
{
	Suite *s = suite_create("conform/store_remove");
	TCase *c = tcase_create("remove");

	kit_add_test(c, what_it_read_goes_too, STORE_MEMORY);
	kit_add_test(c, long_output_goes_with_what_is_written_next, STORE_MEMORY);
	suite_add_tcase(s, c);
	return s;
}
