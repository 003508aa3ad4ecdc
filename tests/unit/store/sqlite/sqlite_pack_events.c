/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "store/sqlite/sqlite.h"

Suite *suite_unit_sqlite_pack_events(void);

#define EVENTS 100

static uint8_t plain[EVENTS * 64], row[sizeof plain];

/* The events of tasks in a row; noise has the bits that are random in each number. */
static size_t encode(size_t count, uint64_t noise)
{
	static const char *const actors[] = { "me" };
	struct dtss_event events[EVENTS];
	struct dtss_batch batch = {
		.size = sizeof batch, .events = events, .event_count = count, .actors = actors, .actor_count = count % 2
	};

	for (uint64_t i = 0; i < count; i++) {
		uint64_t n = (5000 + i) ^ (hash_word(i) & noise);

		events[i] = (struct dtss_event){ n, n, n, ~n, n, (int64_t)n, .type = DTSS_EVENT_TASK };
	}
	return dtss_batch_encode(&batch, plain, sizeof plain);
}

/* 1: the row gives back the batch. 0: it is found to be damaged. */
static int reads_back(const uint8_t *bytes, size_t row_len, size_t len)
{
	size_t room = sqlite_unpacked_len(bytes, row_len);
	uint8_t *back = malloc(room + !room);
	struct dtss_batch *batch;
	int whole = sqlite_unpack_events(bytes, row_len, back) == 0 &&
		    dtss_batch_decode(back, room, dtss_mem_libc(), &batch) == 0;

	if (whole) {
		ck_assert(room == len && memcmp(back, plain, len) == 0);
		dtss_batch_free(batch, dtss_mem_libc());
	}
	free(back);
	return whole;
}

START_TEST(every_batch_comes_back_packed_or_not)
{
	for (size_t count = 0; count <= EVENTS; count++) {
		for (int bits = 0; bits < 64; bits += 3) {
			size_t len = encode(count, UINT64_MAX >> bits), packed = sqlite_pack_events(plain, len, row);

			ck_assert_uint_lt(packed, len);
			ck_assert(reads_back(packed ? row : plain, packed ? packed : len, len));
		}
	}
}
END_TEST

START_TEST(ordinary_events_take_a_fifth_and_damage_is_found)
{
	size_t len = encode(EVENTS, 0), packed = sqlite_pack_events(plain, len, row);

	ck_assert(packed > 0 && packed < len / 5);
	for (size_t at = 0; at < packed; at++) {
		ck_assert(!reads_back(row, at, len));
		row[at] ^= 0x81;
		ck_assert(!reads_back(row, packed, len));
		row[at] ^= 0x81;
	}
}
END_TEST

/* Each task has _i events in a row, as when many end together. */
START_TEST(events_of_tasks_that_end_together_take_next_to_nothing)
{
	struct dtss_event events[EVENTS];
	struct dtss_batch batch = { .size = sizeof batch, .events = events, .event_count = EVENTS };
	size_t len, packed;

	for (uint32_t i = 0; i < EVENTS; i++) {
		uint32_t task = 70 + i / (uint32_t)_i, step = i % (uint32_t)_i;

		events[i] = (struct dtss_event){ 500 + i,   task, step ? task : 0, step, .type = DTSS_EVENT_TASK,
						 .to = step };
	}
	len = dtss_batch_encode(&batch, plain, sizeof plain);
	packed = sqlite_pack_events(plain, len, row);
	ck_assert(packed > 0 && packed < 2 * EVENTS);
	ck_assert(reads_back(row, packed, len));
}
END_TEST

Suite *suite_unit_sqlite_pack_events(void)
{
	Suite *suite = suite_create("unit/sqlite_pack_events");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, every_batch_comes_back_packed_or_not);
	tcase_add_test(tcase, ordinary_events_take_a_fifth_and_damage_is_found);
	tcase_add_loop_test(tcase, events_of_tasks_that_end_together_take_next_to_nothing, 1, 4);
	suite_add_tcase(suite, tcase);
	return suite;
}
