/* SPDX-License-Identifier: MIT */
/* Large commits, as dtssd makes them: many rows in a statement, few writes, and all that in a thread. */
#include <check.h>
#include <limits.h>
#include <poll.h>
#include <semaphore.h>
#include <sqlite3.h>
#include <stdio.h>
#include "common/limits.h"
#include "dtssd/store/committer.h"
#include "support/store/fault_vfs.h"
#include "support/store/store_kit.h"

Suite *suite_unit_committer(void);

#define TASKS 700

static struct store_kit k;
static struct dtss_store *inner;

static void set_up(void)
{
	fault_vfs_plan(&(struct fault_vfs_plan){ .call = FAULT_VFS_WRITE });
	kit_open(&k, STORE_SQLITE);
	inner = k.store;
	committer_open(&k.store);
}

static void tear_down(void)
{
	kit_close(&k);
}

/* Odd tasks have finished, and some have long names. The thread has the batch when this returns. */
static void begin_commit(void)
{
	char name[128];

	for (uint64_t id = 1; id <= TASKS; id++) {
		snprintf(name, sizeof name, "%0*d", id % 300 == 1 ? 100 : 1, (int)id);
		kit_spec(&k, id, "q", name, NULL);
		kit_attempt(&k, id, 1, id);
		kit_task(&k, id, id % 2 ? DTSS_TASK_SUCCEEDED : DTSS_TASK_RUNNING, id % 2 ? DTSS_RECORD_DONE : 0);
	}
	ck_assert_int_eq(kit_submit_batch(&k), 0);
}

static int end_commit(void)
{
	struct pollfd fd = { .fd = k.store->ops->fd(k.store), .events = POLLIN };
	struct dtss_store_done done = { .size = sizeof done };

	ck_assert_int_ge(fd.fd, 0);
	ck_assert_int_eq(poll(&fd, 1, -1), 1);
	ck_assert_int_eq(k.store->ops->poll(k.store, &done), 1);
	ck_assert_uint_eq(done.type, DTSS_STORE_COMMIT);
	ck_assert_uint_eq(done.token, k.token);
	ck_assert_int_eq(k.store->ops->fd(k.store), -1);
	k.seq -= done.result < 0; /* The next batch continues the head. */
	return done.result;
}

static void all_are_there(void)
{
	struct dtss_store_done done;
	uint64_t ids[TASKS];

	kit_reopen(&k);
	for (uint64_t id = 1; id <= TASKS; id++) {
		ck_assert_int_eq(kit_get(&k, id, &done), 0);
		ck_assert_uint_eq(done.u.rows.count, 3);
	}
	ck_assert_uint_eq(kit_walk(&k, (struct dtss_task_query){ .limit = 100, .queue = "q" }, ids, TASKS), TASKS / 2);
	ck_assert_uint_eq(kit_walk(&k, (struct dtss_task_query){ .limit = 100, .name = "555" }, ids, TASKS), 1);
}

START_TEST(it_takes_a_few_writes)
{
	fault_vfs_plan(&(struct fault_vfs_plan){ .call = FAULT_VFS_WRITE, .at = INT_MAX }); /* 0 counts nothing. */
	begin_commit();
	ck_assert_int_eq(end_commit(), 0);
	ck_assert_int_gt(fault_vfs_count(), 0);
	ck_assert_int_le(fault_vfs_count(), 5);
	all_are_there();
}
END_TEST

START_TEST(a_read_meanwhile_is_answered_behind_it_and_sees_it)
{
	struct dtss_store_op get = { .size = sizeof get, .type = DTSS_STORE_GET, .u.get.id = TASKS };
	struct dtss_store_done done;

	begin_commit();
	ck_assert_int_eq(k.store->ops->submit(k.store, &get, 99), 0);
	ck_assert_int_eq(end_commit(), 0);
	kit_wait(&k, &done);
	ck_assert_uint_eq(done.token, 99);
	ck_assert_int_eq(done.result, 0);
}
END_TEST

START_TEST(a_full_disk_in_its_middle_leaves_nothing)
{
	struct dtss_store_done done;

	fault_vfs_plan(&(struct fault_vfs_plan){ .call = FAULT_VFS_WRITE, .rc = SQLITE_FULL, .at = 2 });
	begin_commit();
	ck_assert_int_eq(end_commit(), DTSS_E_NOSPC);
	ck_assert_int_eq(kit_get(&k, 1, &done), DTSS_E_NOT_FOUND);
	begin_commit();
	all_are_there(); /* Closing waits for the thread. */
}
END_TEST

START_TEST(a_batch_too_long_to_be_copied_is_stored_too)
{
	const size_t payload_len = 200000;

	for (uint64_t i = 0; i <= COMMIT_COPY_BYTES_MAX / payload_len; i++) {
		kit_spec_payload(&k, 2 * TASKS + i, payload_len);
		kit_task(&k, 2 * TASKS + i, DTSS_TASK_READY, 0);
	}
	begin_commit();
	ck_assert_int_eq(end_commit(), 0);
	all_are_there();
	ck_assert_uint_eq(kit_find(&k, DTSS_RECORD_TASK, 2 * TASKS, 0, NULL, 0), DTSS_TASK_READY);
}
END_TEST

static const struct dtss_store_ops *ungated;
static sem_t gate;

static int submit_behind_gate(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	return sem_wait(&gate) == 0 ? ungated->submit(store, op, token) : DTSS_E_IO;
}

/* By the time the gate opens, the caller has also overwritten its batch. */
START_TEST(neither_submit_nor_poll_waits_for_it)
{
	struct dtss_store_done done = { .size = sizeof done };
	struct dtss_store_ops gated = *inner->ops;

	ck_assert_int_eq(sem_init(&gate, 0, 0), 0);
	ungated = inner->ops;
	gated.submit = submit_behind_gate;
	inner->ops = &gated;
	begin_commit();
	ck_assert_int_eq(k.store->ops->poll(k.store, &done), 0);
	ck_assert_int_eq(sem_post(&gate), 0);
	ck_assert_int_eq(end_commit(), 0);
	inner->ops = ungated;
	all_are_there();
}
END_TEST

static int refuse(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	(void)store;
	(void)op;
	(void)token;
	return DTSS_E_NOMEM;
}

START_TEST(a_batch_that_the_store_refuses_has_failed_and_the_next_is_stored)
{
	const struct dtss_store_ops *real = inner->ops;
	struct dtss_store_ops refusing = *real;

	refusing.submit = refuse;
	inner->ops = &refusing;
	begin_commit();
	ck_assert_int_eq(end_commit(), DTSS_E_NOMEM);
	inner->ops = real;
	begin_commit();
	ck_assert_int_eq(end_commit(), 0);
	all_are_there();
}
END_TEST

Suite *suite_unit_committer(void)
{
	Suite *suite = suite_create("unit/committer");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, tear_down);
	tcase_add_test(tcase, it_takes_a_few_writes);
	tcase_add_test(tcase, a_read_meanwhile_is_answered_behind_it_and_sees_it);
	tcase_add_test(tcase, a_full_disk_in_its_middle_leaves_nothing);
	tcase_add_test(tcase, a_batch_too_long_to_be_copied_is_stored_too);
	tcase_add_test(tcase, a_batch_that_the_store_refuses_has_failed_and_the_next_is_stored);
	tcase_add_test(tcase, neither_submit_nor_poll_waits_for_it);
	suite_add_tcase(suite, tcase);
	return suite;
}
