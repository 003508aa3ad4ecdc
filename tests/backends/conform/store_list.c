/* SPDX-License-Identifier: MIT */
/* The history of every store: the installed cases, and the limits of a page, which take too long to be among them. */
#include <check.h>
#include <stdio.h>
#include "support/store/store_kit.h"

Suite *suite_conform_store_list(void);

#define CAP 2000

static struct store_kit k;
static uint64_t ids[CAP];

/* Ids 1 to count in one queue, every third failed, and what still lives beyond. */
static void begin(int kind, uint64_t count)
{
	uint64_t id;

	kit_open(&k, (enum store_kind)kind);
	for (id = count; id > 0; id--) /* the newest finishes first */
		kit_finished(&k, id, id % 3 ? DTSS_TASK_SUCCEEDED : DTSS_TASK_FAILED, id % 2 ? "odd" : "even");
	kit_task(&k, count + 1, DTSS_TASK_READY, 0);
	kit_spec(&k, count + 1, "default", "odd", NULL);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

/* All that the filter finds, page by page. */
static size_t walk(struct dtss_task_filter filter, size_t *ret_pages)
{
	size_t count = 0, pages = 0;
	uint64_t next;

	do {
		count += kit_ids(&k, &filter, ids + count, CAP - count, &next);
		ck_assert(next == 0 || next > filter.after);
		filter.after = next;
		pages++;
	} while (next != 0);
	if (ret_pages != NULL)
		*ret_pages = pages;
	return count;
}

START_TEST(pages_give_each_finished_task_once_and_in_order)
{
	static const uint32_t limits[] = { 1, 7, 50, 99, 100, 101, DTSS_LIST_MAX };
	size_t i, n, count, pages;

	begin(_i, 100);
	for (i = 0; i < sizeof limits / sizeof limits[0]; i++) {
		struct dtss_task_filter filter = { .limit = limits[i] };

		count = walk(filter, &pages);
		ck_assert_uint_eq(count, 100);
		ck_assert_uint_eq(pages, (100 + limits[i] - 1) / limits[i]);
		for (n = 0; n < count; n++)
			ck_assert_uint_eq(ids[n], n + 1);
	}
	kit_close(&k);
}
END_TEST

START_TEST(attempts_may_be_written_after_their_task_has_finished)
{
	struct dtss_task_filter filter = { .limit = 10 };
	struct dtss_store_done done;
	size_t i;

	begin(_i, 3);
	kit_attempt(&k, 2, 1, 5);
	kit_attempt(&k, 2, 2, 6);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert_int_eq(kit_list(&k, &filter, &done), DTSS_OK);
	ck_assert_uint_eq(done.u.rows.count, 8);
	for (i = 0; i < 2; i++)
		ck_assert_uint_eq(done.u.rows.records[4 + i].sub, i + 1);
	kit_close(&k);
}
END_TEST

/* One in more than a store looks at for a page: a page may end early, and it is found all the same. */
START_TEST(a_page_looks_at_a_bounded_number_of_tasks)
{
	struct dtss_task_filter filter = { .limit = 10, .name = "needle" };
	uint64_t id;
	size_t pages;

	kit_open(&k, (enum store_kind)_i);
	for (id = 1; id <= DTSS_SCAN_MAX + 2500; id++) {
		kit_finished(&k, id, DTSS_TASK_SUCCEEDED, id == DTSS_SCAN_MAX + 2400 ? "needle" : "hay");
		if (id % 2500 == 0)
			ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert_uint_eq(walk(filter, &pages), 1);
	ck_assert_uint_eq(ids[0], DTSS_SCAN_MAX + 2400);
	ck_assert_uint_le(pages, 2);
	kit_close(&k);
}
END_TEST

START_TEST(a_page_holds_a_bounded_number_of_bytes)
{
	struct dtss_task_filter filter = { .limit = DTSS_LIST_MAX };
	uint64_t id;
	size_t pages;

	kit_open(&k, (enum store_kind)_i);
	for (id = 1; id <= 50; id++) {
		kit_task(&k, id, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
		kit_spec_payload(&k, id, 250000);
		if (id % 10 == 0)
			ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	ck_assert_uint_eq(walk(filter, &pages), 50);
	ck_assert_uint_eq(pages, 2); /* 34 tasks are just above 8 MiB */
	kit_close(&k);
}
END_TEST

START_TEST(the_history_cases_pass)
{
	kit_conform((enum store_kind)_i, "history/");
}
END_TEST

Suite *suite_conform_store_list(void)
{
	Suite *s = suite_create("conform/store_list");
	TCase *tc = tcase_create("every store");

	kit_add_test(tc, the_history_cases_pass, STORE_MEMORY);
	kit_add_test(tc, pages_give_each_finished_task_once_and_in_order, STORE_MEMORY);
	kit_add_test(tc, attempts_may_be_written_after_their_task_has_finished, STORE_MEMORY);
	tcase_add_loop_test(tc, a_page_looks_at_a_bounded_number_of_tasks, STORE_MEMORY, STORE_SQLITE + 1);
	kit_add_test(tc, a_page_looks_at_a_bounded_number_of_tasks, STORE_SHARED);
	tcase_add_loop_test(tc, a_page_holds_a_bounded_number_of_bytes, STORE_MEMORY, STORE_SQLITE + 1);
	kit_add_test(tc, a_page_holds_a_bounded_number_of_bytes, STORE_SHARED);
	suite_add_tcase(s, tc);
	return s;
}
