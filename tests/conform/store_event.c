/* SPDX-License-Identifier: MIT */
/* The log of events, and batches for who follows: over every store, and over each of them behind a shim. */
#include <check.h>
#include <string.h>
#include "support/store/store_kit.h"

Suite *suite_conform_store_event(void);

static struct store_kit k;

static int ask(uint32_t type, uint64_t seq, struct dtss_store_done *ret_done)
{
	struct dtss_store_op op = { .size = sizeof op, .type = type };

	op.u.follow.seq = seq;
	kit_do(&k, &op, ret_done);
	return ret_done->result;
}

static void commit(uint64_t id)
{
	kit_meta(&k, id + 1);
	kit_task(&k, id, DTSS_TASK_READY, 0);
	kit_spec(&k, id, "q", "x", NULL);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

/* Asks on and on, as somebody who watches does; the events must have no gap. How many there were. */
static uint64_t watch(uint64_t seq)
{
	struct dtss_store_done done;
	uint64_t count = 0;
	size_t b, i;
	int result;

	while ((result = ask(DTSS_STORE_EVENTS, seq, &done)) == DTSS_OK) {
		ck_assert_uint_gt(done.u.events.count, 0);
		for (b = 0; b < done.u.events.count; b++) {
			const struct dtss_batch *batch = done.u.events.batches[b];

			ck_assert_uint_eq(batch->record_count, 0);
			for (i = 0; i < batch->event_count; i++, count++)
				ck_assert_uint_eq(batch->events[i].seq, ++seq);
		}
	}
	ck_assert_int_eq(result, DTSS_E_AGAIN);
	ck_assert_uint_eq(seq, k.seq);
	return count;
}

START_TEST(every_event_is_found_after_any_other)
{
	struct dtss_store_done done;
	uint64_t id;

	kit_open(&k, (enum store_kind)_i);
	ck_assert_int_eq(ask(DTSS_STORE_EVENTS, 0, &done), DTSS_E_AGAIN);
	for (id = 1; id <= 20; id++)
		commit(id);
	for (id = 0; id <= 20; id++)
		ck_assert_uint_eq(watch(id), 20 - id);
	ck_assert_int_eq(ask(DTSS_STORE_EVENTS, 21, &done), DTSS_E_COMPACTED); /* of another store */
	kit_close(&k);
}
END_TEST

static void lead_with(uint64_t event_bytes)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LEAD };
	struct dtss_store_done done;

	op.u.lead.holder = "kit";
	op.u.lead.event_bytes = event_bytes;
	kit_do(&k, &op, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
	k.epoch = done.u.epoch;
}

START_TEST(the_oldest_events_are_gone_when_there_are_too_many)
{
	uint64_t id, oldest = 0;
	struct dtss_store_done done;

	kit_open(&k, (enum store_kind)_i);
	lead_with(1); /* as few as there can be */
	for (id = 1; id <= 1500; id++) {
		kit_meta(&k, id);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert_int_eq(ask(DTSS_STORE_EVENTS, 0, &done), DTSS_E_COMPACTED);
	while (ask(DTSS_STORE_EVENTS, oldest, &done) == DTSS_E_COMPACTED)
		oldest++;
	ck_assert_uint_lt(oldest, 1400);
	ck_assert_uint_eq(watch(oldest), 1500 - oldest);
	kit_close(&k);
}
END_TEST

START_TEST(who_follows_gets_each_batch_whole)
{
	struct dtss_store_done done;
	uint64_t id;

	kit_open(&k, (enum store_kind)_i);
	commit(1);
	/* A local store keeps batches from the first FOLLOW on, and a shared one always. */
	ck_assert_int_eq(ask(DTSS_STORE_FOLLOW, 0, &done), kit_is_shared(&k) ? DTSS_OK : DTSS_E_COMPACTED);
	ck_assert_int_eq(ask(DTSS_STORE_FOLLOW, 1, &done), DTSS_E_AGAIN);
	for (id = 2; id <= 10; id++)
		commit(id);
	for (id = 2; id <= 10; id++) {
		ck_assert_int_eq(ask(DTSS_STORE_FOLLOW, id - 1, &done), DTSS_OK);
		ck_assert_uint_eq(done.u.batch->first_seq, id);
		ck_assert_uint_eq(done.u.batch->event_count, 1);
		ck_assert_uint_eq(done.u.batch->record_count, 3);
		ck_assert_uint_eq(done.u.batch->records[1].id, id);
	}
	ck_assert_int_eq(ask(DTSS_STORE_FOLLOW, 10, &done), DTSS_E_AGAIN);
	kit_close(&k);
}
END_TEST

/* A deposed leader's events are no more in the log than its records. */
START_TEST(what_was_refused_is_not_in_the_log)
{
	kit_open(&k, (enum store_kind)_i);
	commit(1);
	kit_meta(&k, 3);
	ck_assert_int_eq(kit_commit_epoch(&k, k.epoch + 1), DTSS_E_EPOCH);
	commit(2);
	ck_assert_uint_eq(watch(0), 2);
	kit_close(&k);
}
END_TEST

START_TEST(the_log_outlives_its_process)
{
	kit_open(&k, STORE_SQLITE);
	commit(1);
	commit(2);
	kit_reopen(&k);
	ck_assert_int_eq(kit_lead(&k), DTSS_OK);
	commit(3);
	ck_assert_uint_eq(watch(0), 3);
	kit_close(&k);
}
END_TEST

Suite *suite_conform_store_event(void)
{
	Suite *s = suite_create("conform/store_event");
	TCase *tc = tcase_create("events");

	kit_add_test(tc, every_event_is_found_after_any_other, STORE_MEMORY);
	kit_add_test(tc, the_oldest_events_are_gone_when_there_are_too_many, STORE_MEMORY);
	kit_add_test(tc, who_follows_gets_each_batch_whole, STORE_MEMORY);
	kit_add_test(tc, what_was_refused_is_not_in_the_log, STORE_MEMORY);
	tcase_add_test(tc, the_log_outlives_its_process);
	suite_add_tcase(s, tc);
	return s;
}
