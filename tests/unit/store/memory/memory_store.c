/* SPDX-License-Identifier: MIT */
/* What only the memory store promises: its bounds, and that a failed allocation changes nothing. */
#include <check.h>
#include <stdlib.h>
#include "codec/record.h"
#include "store/memory/memory.h"
#include "support/fail_mem.h"
#include "support/store/store_kit.h"

Suite *suite_unit_memory_store(void);

#define STEPS 8

static struct store_kit k;
static struct fail_mem memory;

static void spec_after(uint64_t id, uint64_t first, size_t count)
{
	static struct dtss_after after[DTSS_AFTER_MAX];
	const struct dtss_task_spec spec = { .size = sizeof spec, .after = after, .after_count = count };

	for (size_t i = 0; i < count; i++)
		after[i].task.v = first + i;
	kit_add_spec(&k, id, &spec);
}

static void build(int step)
{
	uint64_t id = (uint64_t)step + 1;
	uint32_t n;

	kit_meta(&k, id + 1);
	kit_task(&k, id, DTSS_TASK_RUNNING, 0);
	kit_spec(&k, id, "q", "name", "team=red");
	for (n = 1; n <= 3; n++)
		kit_attempt(&k, id, n, 10 * id + n);
	kit_key(&k, "q", step % 2 ? "odd" : "even", id, 0);
	kit_worker(&k, "w", id, 0);
	if (step > 0) {
		kit_attempt(&k, id - 1, 2, 10 * id + 5); /* over the one that is there */
		kit_task(&k, id - 1, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	}
	kit_task(&k, 100, DTSS_TASK_BLOCKED, 0);
	spec_after(100, id, 3);
	if (step == 3)
		kit_key(&k, "q", "odd", id, DTSS_RECORD_DELETE);
}

static uint64_t load_sum(void)
{
	uint64_t sum;

	ck_assert_int_ge(kit_load(&k, &sum), 0);
	return sum;
}

/* Until it is begun: without memory nothing has changed. */
static void submit(const struct dtss_store_op *op)
{
	uint64_t before = load_sum();
	int error;

	while ((error = k.store->ops->submit(k.store, op, ++k.token)) == DTSS_E_NOMEM)
		ck_assert_uint_eq(load_sum(), before);
	ck_assert_int_eq(error, DTSS_OK);
}

/* Reads may learn only when they are carried out that there is no memory. */
static void operate(const struct dtss_store_op *op, int expected)
{
	struct dtss_store_done done;

	do {
		submit(op);
		kit_wait(&k, &done);
	} while (done.result == DTSS_E_NOMEM);
	ck_assert_int_eq(done.result, expected);
}

static void commit(int step)
{
	uint64_t before = load_sum();
	struct dtss_store_done done;

	for (;;) {
		build(step);
		if (kit_submit_batch(&k) == DTSS_OK)
			break;
		k.seq--;
		ck_assert_uint_eq(load_sum(), before);
	}
	kit_wait(&k, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
}

static void read_back(void)
{
	struct dtss_store_op get = { .size = sizeof get, .type = DTSS_STORE_GET };
	struct dtss_store_op list = { .size = sizeof list, .type = DTSS_STORE_LIST };
	struct dtss_store_op follow = { .size = sizeof follow, .type = DTSS_STORE_FOLLOW };
	struct dtss_store_op log = { .size = sizeof log, .type = DTSS_STORE_LOG_APPEND };

	get.u.get.id = 1;
	operate(&get, DTSS_OK);
	list.u.list.limit = 10;
	list.u.list.label_name = "team";
	operate(&list, DTSS_OK);
	operate(&follow, DTSS_OK);
	log.u.log.fence = 1;
	log.u.log.stream = 1;
	log.u.log.data = "hello";
	log.u.log.len = 5;
	operate(&log, DTSS_OK);
	log.type = DTSS_STORE_LOG_READ;
	log.u.log.data = NULL;
	operate(&log, DTSS_OK);
}

/* The sum of what there is in the end; 0 when it could not be opened. */
static uint64_t scenario(void)
{
	struct dtss_store_op lead = { .size = sizeof lead, .type = DTSS_STORE_LEAD };
	struct dtss_store_op follow = { .size = sizeof follow, .type = DTSS_STORE_FOLLOW };
	uint64_t sum;
	int step;

	kit_init(&k, STORE_MEMORY);
	if (dtss_memory_open(&k.store, &memory.mem) < 0) {
		kit_close(&k);
		return 0;
	}
	operate(&lead, DTSS_OK);
	operate(&follow, DTSS_E_AGAIN);
	k.epoch = 1;
	for (step = 0; step < STEPS; step++)
		commit(step);
	read_back();
	sum = load_sum();
	kit_close(&k);
	return sum;
}

START_TEST(any_failed_allocation_changes_nothing)
{
	uint64_t sum, expected;
	size_t n;

	fail_mem_init(&memory, 0);
	expected = scenario();
	ck_assert_uint_eq(memory.blocks, 0);
	for (n = 1;; n++) {
		fail_mem_init(&memory, n);
		sum = scenario();
		ck_assert_uint_eq(memory.blocks, 0);
		ck_assert(sum == expected || (sum == 0 && n == 1));
		if (memory.count < n)
			break;
	}
	ck_assert_uint_gt(n, 50);
}
END_TEST

/* Rows are written over in place; that must not depend on who comes first. */
START_TEST(the_last_of_equal_records_in_a_batch_stays)
{
	int round;

	kit_open(&k, STORE_MEMORY);
	for (round = 0; round < 3; round++) {
		kit_attempt(&k, 1, 1, 10 + (uint64_t)round);
		kit_task(&k, 1, DTSS_TASK_LEASED, 0);
		kit_attempt(&k, 1, 2, 20 + (uint64_t)round);
		kit_attempt(&k, 1, 1, 30 + (uint64_t)round);
		kit_task(&k, 1, DTSS_TASK_RUNNING, 0);
		kit_task(&k, 1, DTSS_TASK_READY, 0);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
		ck_assert_uint_eq(kit_find(&k, DTSS_RECORD_TASK, 1, 0, NULL, 0), DTSS_TASK_READY);
		ck_assert_uint_eq(kit_find(&k, DTSS_RECORD_ATTEMPT, 1, 1, NULL, 0), 30 + (uint64_t)round);
		ck_assert_uint_eq(kit_find(&k, DTSS_RECORD_ATTEMPT, 1, 2, NULL, 0), 20 + (uint64_t)round);
	}
	kit_close(&k);
}
END_TEST

static int have(uint64_t id)
{
	struct dtss_store_done done;
	int result = kit_get(&k, id, &done);

	ck_assert(result == DTSS_OK || result == DTSS_E_NOT_FOUND);
	return result == DTSS_OK;
}

START_TEST(the_history_keeps_what_finished_last)
{
	struct dtss_task_filter first = { .limit = 2 };
	uint64_t id, ids[2], next;

	kit_open(&k, STORE_MEMORY);
	kit_task(&k, 1, DTSS_TASK_RUNNING, 0); /* submitted first, finishes last */
	kit_spec(&k, 1, "q", "slow", NULL);
	for (id = 2; id <= DTSS_MEMORY_HISTORY_MAX + 10; id++) {
		kit_finished(&k, id, DTSS_TASK_SUCCEEDED, "fast");
		if (id % 2000 == 0)
			ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	kit_task(&k, 1, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert(have(1));
	ck_assert(!have(2));
	ck_assert(!have(11));
	ck_assert(have(12));
	ck_assert(have(DTSS_MEMORY_HISTORY_MAX + 10));
	ck_assert_uint_eq(kit_ids(&k, &first, ids, 2, &next), 2);
	ck_assert_uint_eq(ids[0], 1);
	ck_assert_uint_eq(ids[1], 12);
	kit_close(&k);
}
END_TEST

static int follow(uint64_t seq)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_FOLLOW };
	struct dtss_store_done done;

	op.u.follow.seq = seq;
	kit_do(&k, &op, &done);
	if (done.result == DTSS_OK)
		ck_assert_uint_eq(done.u.batch->first_seq, seq + 1);
	return done.result;
}

START_TEST(batches_are_kept_from_the_first_time_that_somebody_asks)
{
	uint64_t seq;

	kit_open(&k, STORE_MEMORY);
	for (seq = 1; seq <= 3; seq++) {
		kit_meta(&k, seq);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert_int_eq(follow(2), DTSS_E_COMPACTED);
	ck_assert_int_eq(follow(3), DTSS_E_AGAIN);
	kit_meta(&k, 4);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert_int_eq(follow(2), DTSS_E_COMPACTED);
	ck_assert_int_eq(follow(3), DTSS_OK);
	ck_assert_int_eq(follow(4), DTSS_E_AGAIN);
	kit_close(&k);
}
END_TEST

START_TEST(the_newest_batches_can_be_followed)
{
	uint64_t seq;

	kit_open(&k, STORE_MEMORY);
	ck_assert_int_eq(follow(0), DTSS_E_AGAIN);
	for (seq = 1; seq <= DTSS_MEMORY_BATCHES_MAX + 5; seq++) {
		kit_meta(&k, seq);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert_int_eq(follow(0), DTSS_E_COMPACTED);
	ck_assert_int_eq(follow(4), DTSS_E_COMPACTED);
	for (seq = 5; seq < DTSS_MEMORY_BATCHES_MAX + 5; seq++)
		ck_assert_int_eq(follow(seq), DTSS_OK);
	ck_assert_int_eq(follow(seq), DTSS_E_AGAIN);
	kit_close(&k);
}
END_TEST

/* And in bytes. */
START_TEST(big_batches_leave_the_ring_sooner)
{
	uint64_t id;

	kit_open(&k, STORE_MEMORY);
	ck_assert_int_eq(follow(0), DTSS_E_AGAIN);
	for (id = 1; id <= 300; id++) { /* 74 MB, of 64 MiB */
		kit_spec_payload(&k, id, 250000);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert_int_eq(follow(0), DTSS_E_COMPACTED);
	ck_assert_int_eq(follow(100), DTSS_OK);
	kit_close(&k);
}
END_TEST

START_TEST(logs_are_bounded_together)
{
	struct dtss_store_op read = { .size = sizeof read, .type = DTSS_STORE_LOG_READ };
	struct dtss_store_op input = { .size = sizeof input, .type = DTSS_STORE_LOG_APPEND };
	uint64_t streams = DTSS_MEMORY_LOG_BYTES_MAX / DTSS_LOG_CHUNK_MAX + 8, fence, end;
	struct dtss_store_done done;
	void *data = calloc(1, DTSS_LOG_CHUNK_MAX);

	kit_open(&k, STORE_MEMORY);
	input.u.log = (struct dtss_log_chunk){ DTSS_INPUT_FENCE(1), DTSS_LOG_INPUT, 0, 0, "in", 2 };
	kit_do(&k, &input, &done);
	ck_assert_int_eq(kit_append(&k, 1, 0, "x", 1, &end), DTSS_OK);
	for (fence = 2; fence <= streams; fence++) {
		ck_assert_int_eq(kit_append(&k, fence, 0, data, DTSS_LOG_CHUNK_MAX, &end), DTSS_OK);
		if (fence == 100)
			ck_assert_int_eq(kit_append(&k, 1, 1, "y", 1, &end), DTSS_OK);
	}
	input.type = DTSS_STORE_LOG_READ;
	input.u.log.data = NULL;
	kit_do(&k, &input, &done);
	ck_assert_uint_eq(done.u.log.len, 2); /* Output displaces no input. */
	read.u.log.stream = 1;
	read.u.log.len = 10;
	read.u.log.fence = 2; /* silent longest */
	kit_do(&k, &read, &done);
	ck_assert_uint_eq(done.u.log.len, 0);
	read.u.log.fence = 1; /* it was appended to later */
	kit_do(&k, &read, &done);
	ck_assert_uint_eq(done.u.log.len, 2);
	read.u.log.fence = streams;
	kit_do(&k, &read, &done);
	ck_assert_uint_eq(done.u.log.len, 10);
	ck_assert_int_eq(kit_append(&k, 2, 5, "z", 1, &end), DTSS_E_OFFSET); /* begin again */
	ck_assert_uint_eq(end, 0);
	free(data);
	kit_close(&k);
}
END_TEST

static size_t result_len(uint64_t fence)
{
	struct dtss_store_op read = { .size = sizeof read, .type = DTSS_STORE_LOG_READ };
	struct dtss_store_done done;

	read.u.log.stream = DTSS_LOG_RESULT;
	read.u.log.len = DTSS_LOG_CHUNK_MAX;
	read.u.log.fence = fence;
	kit_do(&k, &read, &done);
	return done.u.log.len;
}

START_TEST(the_history_is_limited_in_bytes)
{
	const uint64_t payload = 60000, fitting = MEMORY_HISTORY_BYTES_MAX / payload, last = fitting + 100;
	uint64_t id;

	kit_open(&k, STORE_MEMORY);
	for (id = 1; id <= last; id++) {
		kit_task(&k, id, id == 1 ? DTSS_TASK_RUNNING : DTSS_TASK_SUCCEEDED, id == 1 ? 0 : DTSS_RECORD_DONE);
		kit_spec_payload(&k, id, payload);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert(!have(2) && !have(last - fitting));
	ck_assert(have(last - fitting + 100) && have(last));
	kit_task(&k, 1, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE); /* A live task is never evicted. */
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert(have(1));
	kit_close(&k);
}
END_TEST

/* Output goes when there is too much of it; a result only with its task, and then the one that finished first. */
START_TEST(a_result_stays_as_long_as_its_task)
{
	struct dtss_store_op put = { .size = sizeof put, .type = DTSS_STORE_LOG_APPEND };
	const uint64_t enough = DTSS_MEMORY_RESULT_BYTES_MAX / DTSS_LOG_CHUNK_MAX + 4;
	void *data = calloc(1, DTSS_LOG_CHUNK_MAX);
	struct dtss_store_done done;
	uint64_t id, end;

	kit_open(&k, STORE_MEMORY);
	put.u.log.stream = DTSS_LOG_RESULT;
	put.u.log.data = data;
	for (id = 1; id <= enough; id++) {
		put.u.log.fence = id;
		put.u.log.len = id == 1 ? 5 : DTSS_LOG_CHUNK_MAX;
		kit_do(&k, &put, &done);
		ck_assert_int_eq(done.result, DTSS_OK);
		ck_assert_int_eq(kit_append(&k, id, 0, data, DTSS_LOG_CHUNK_MAX, &end), DTSS_OK);
	}
	ck_assert_uint_eq(result_len(1), 5);
	for (id = 1; id <= enough; id++) {
		kit_attempt(&k, id, 1, id);
		kit_finished(&k, id, DTSS_TASK_SUCCEEDED, "a");
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert(!have(1) && !have(2));
	ck_assert_uint_eq(result_len(1), 0);
	ck_assert(have(enough));
	ck_assert_uint_eq(result_len(enough), DTSS_LOG_CHUNK_MAX);
	free(data);
	kit_close(&k);
}
END_TEST

#define FITTING (DTSS_MEMORY_RESULT_BYTES_MAX / DTSS_RESULT_LEN_MAX)

static void finish_with_results(uint64_t first, uint64_t count)
{
	static char data[DTSS_RESULT_LEN_MAX];
	struct dtss_store_op put = { .size = sizeof put, .type = DTSS_STORE_LOG_APPEND };

	for (uint64_t id = first; id < first + count; id++) {
		put.u.log = (struct dtss_log_chunk){
			.fence = id, .stream = DTSS_LOG_RESULT, .data = data, .len = sizeof data
		};
		operate(&put, DTSS_OK);
		kit_attempt(&k, id, 1, id);
		kit_finished(&k, id, DTSS_TASK_SUCCEEDED, "a");
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
}

START_TEST(needed_results_stay_beyond_the_limit)
{
	const uint64_t count = FITTING + 10;

	kit_open(&k, STORE_MEMORY);
	for (uint64_t id = 500; id <= 501; id++) {
		kit_task(&k, id, DTSS_TASK_BLOCKED, 0);
		spec_after(id, 1, count);
	}
	finish_with_results(1, count);
	finish_with_results(1000, count);
	ck_assert(!have(1000) && have(1020)); /* The other tasks still get the whole limit. */
	kit_task(&k, 500, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	kit_task(&k, 501, DTSS_TASK_FAILED, DTSS_RECORD_DONE); /* Its retry would need the results. */
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	for (uint64_t id = 1; id <= count; id++)
		ck_assert(have(id) && result_len(id) > 0);
	kit_task(&k, 2, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE | DTSS_RECORD_DELETE);
	finish_with_results(2000, count);
	ck_assert(!have(501) && !have(2009) && have(2012));
	for (uint64_t id = 1; id <= count; id++)
		ck_assert(!have(id) && result_len(id) == 0);
	kit_close(&k);
}
END_TEST

static void finish_linked(uint64_t id, uint64_t retry_of, uint64_t successor)
{
	const struct dtss_task_record task = { .id = id, .retry_of = retry_of, .state = DTSS_TASK_FAILED, .done = 1 };
	const struct record_links links = { .successor = successor };
	const size_t len = record_encode_task(&task, DTSS_RECORD_DONE, &links, k.bytes + k.used, k.cap - k.used);

	wire_seal(k.bytes + k.used, len);
	ck_assert_int_eq(dtss_record_peek(k.bytes + k.used, len, &k.records[k.count++]), DTSS_OK);
	k.used += len;
	kit_spec(&k, id, "q", "array", NULL);
}

/* Tasks 1 to 3 are an array and its retries, and task 4 is an index of the second one. */
START_TEST(a_dependent_keeps_retries_and_indices)
{
	const struct dtss_task_spec index = { .size = sizeof index, .array = "0", .array_of = 2 };

	kit_open(&k, STORE_MEMORY);
	kit_task(&k, 4, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	kit_add_spec(&k, 4, &index);
	finish_linked(1, 0, 2);
	finish_linked(2, 1, 3);
	finish_linked(3, 2, 0);
	kit_task(&k, 5, DTSS_TASK_BLOCKED, 0);
	spec_after(5, (uint64_t)_i, 1);
	finish_with_results(10, FITTING + 1);
	ck_assert(have(1) && have(2) && have(3) && have(4) && !have(10));
	kit_task(&k, 5, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert(!have(1) && !have(2) && !have(3) && !have(4));
	kit_close(&k);
}
END_TEST

START_TEST(an_index_stays_until_its_array_is_evicted)
{
	const struct dtss_pair label = { DTSS_LABEL_ARRAY, "1" };
	const struct dtss_task_spec index = {
		.size = sizeof index, .array = "0", .array_of = 1, .labels = &label, .label_count = 1
	};

	kit_open(&k, STORE_MEMORY);
	kit_task(&k, 1, DTSS_TASK_RUNNING, 0);
	kit_spec(&k, 1, "q", "array", NULL);
	kit_task(&k, 2, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	kit_add_spec(&k, 2, &index);
	finish_with_results(10, FITTING + 1);
	ck_assert(have(2) && !have(10));
	kit_task(&k, 1, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	finish_with_results(1000, 2);
	ck_assert(have(2));
	finish_with_results(2000, FITTING + 1);
	ck_assert(!have(1) && !have(2));
	kit_close(&k);
}
END_TEST

Suite *suite_unit_memory_store(void)
{
	Suite *s = suite_create("unit/memory_store");
	TCase *tc = tcase_create("memory");

	tcase_add_test(tc, any_failed_allocation_changes_nothing);
	tcase_add_test(tc, the_last_of_equal_records_in_a_batch_stays);
	tcase_add_test(tc, the_history_keeps_what_finished_last);
	tcase_add_test(tc, the_history_is_limited_in_bytes);
	tcase_add_test(tc, batches_are_kept_from_the_first_time_that_somebody_asks);
	tcase_add_test(tc, the_newest_batches_can_be_followed);
	tcase_add_test(tc, big_batches_leave_the_ring_sooner);
	tcase_add_test(tc, logs_are_bounded_together);
	tcase_add_test(tc, a_result_stays_as_long_as_its_task);
	tcase_add_test(tc, needed_results_stay_beyond_the_limit);
	tcase_add_loop_test(tc, a_dependent_keeps_retries_and_indices, 1, 4);
	tcase_add_test(tc, an_index_stays_until_its_array_is_evicted);
	suite_add_tcase(s, tc);
	return s;
}
