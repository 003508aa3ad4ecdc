/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "store/contract.h"
#include "support/store/store_kit.h"

Suite *suite_unit_store_contract(void);

static struct store_kit k;

/* A batch of one event, whose META record names it. */
static int commit(uint64_t seq, uint64_t prev_hash, uint64_t hash)
{
	struct dtss_record_body meta = { .kind = DTSS_RECORD_META,
					 .u.meta = { .next_task = 1, .seq = seq, .hash = hash } };
	struct dtss_event event = { .seq = seq, .type = DTSS_EVENT_LEAD };
	struct dtss_batch batch = {
		sizeof batch, k.epoch, seq, seq, prev_hash, hash, k.records, 1, &event, 1, NULL, 0
	};
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_COMMIT, .u.commit = &batch };
	struct dtss_store_done done;

	k.count = 0;
	kit_add(&k, &meta);
	kit_do(&k, &op, &done);
	return done.result;
}

START_TEST(a_commit_must_continue_the_head)
{
	struct dtss_store_op events = { .size = sizeof events, .type = DTSS_STORE_EVENTS };
	struct dtss_store_done done;

	kit_open(&k, (enum store_kind)_i);
	ck_assert_int_eq(commit(2, 0, 11), DTSS_E_EPOCH);
	ck_assert_int_eq(commit(1, 5, 11), DTSS_E_EPOCH);
	ck_assert_int_eq(commit(1, 0, 11), DTSS_OK);
	ck_assert_int_eq(commit(1, 0, 11), DTSS_OK); /* It was resent. */
	ck_assert_int_eq(commit(1, 0, 12), DTSS_E_EPOCH);
	if (kit_is_sqlite(&k)) {
		kit_reopen(&k);
		ck_assert_int_eq(kit_lead(&k), DTSS_OK);
	}
	ck_assert_int_eq(commit(2, 12, 22), DTSS_E_EPOCH);
	ck_assert_int_eq(commit(2, 11, 22), DTSS_OK);
	ck_assert_int_eq(commit(1, 0, 11), DTSS_E_EPOCH);
	kit_do(&k, &events, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
	ck_assert_uint_eq(done.u.events.count, 2);
	kit_close(&k);
}
END_TEST

static int append(size_t size, uint64_t epoch, uint64_t offset)
{
	struct dtss_store_op op = { .size = size, .type = DTSS_STORE_LOG_APPEND, .epoch = epoch };
	struct dtss_store_done done;

	op.u.log = (struct dtss_log_chunk){
		.fence = 1, .stream = DTSS_LOG_STDOUT, .offset = offset, .data = "x", .len = 1
	};
	kit_do(&k, &op, &done);
	return done.result;
}

START_TEST(an_append_of_an_old_epoch_writes_nothing)
{
	kit_open(&k, (enum store_kind)_i);
	ck_assert_int_eq(kit_lead(&k), DTSS_OK);
	ck_assert_int_eq(append(sizeof(struct dtss_store_op), k.epoch - 1, 0), DTSS_E_EPOCH);
	ck_assert_int_eq(append(sizeof(struct dtss_store_op), k.epoch, 1), DTSS_E_OFFSET);
	ck_assert_int_eq(append(sizeof(struct dtss_store_op), k.epoch, 0), DTSS_OK);
	ck_assert_int_eq(append(sizeof(struct dtss_store_op), 0, 1), DTSS_OK);
	kit_close(&k);
}
END_TEST

START_TEST(structures_of_release_0_2_are_not_used_past_their_end)
{
	struct dtss_store_info info;

	kit_open(&k, (enum store_kind)_i);
	ck_assert_int_eq(append(CONTRACT_OP_SIZE_FIRST, k.epoch + 7, 0), DTSS_OK);
	memset(&info, 0xa5, sizeof info);
	info.size = CONTRACT_INFO_SIZE_FIRST;
	ck_assert_int_eq(k.store->ops->info(k.store, &info), DTSS_OK);
	ck_assert_uint_eq(info.size, CONTRACT_INFO_SIZE_FIRST);
	ck_assert_uint_eq(info.lead_expires, 0);
	ck_assert_uint_eq(info.shared, 0xa5a5a5a5);
	kit_close(&k);
}
END_TEST

Suite *suite_unit_store_contract(void)
{
	Suite *suite = suite_create("store_contract");
	TCase *tc = tcase_create("store_contract");

	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, a_commit_must_continue_the_head, STORE_MEMORY, STORE_SQLITE + 1);
	tcase_add_loop_test(tc, an_append_of_an_old_epoch_writes_nothing, STORE_MEMORY, STORE_SQLITE + 1);
	tcase_add_loop_test(tc, structures_of_release_0_2_are_not_used_past_their_end, STORE_MEMORY, STORE_SQLITE + 1);
	suite_add_tcase(suite, tc);
	return suite;
}
