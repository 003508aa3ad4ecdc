/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "codec/query.h"
#include "codec/request.h"

Suite *suite_unit_query_fields(void);

enum kind { U32, U64, I64, TEXT, IDS, LABELS };

static const struct row {
	size_t offset, size;
	uint64_t part;
	enum kind kind;
	unsigned applier;
} rows[] = {
#define X(kind, member, limit, part, applier, condition)                                                               \
	{ offsetof(struct dtss_task_query, member), sizeof(((struct dtss_task_query *)0)->member), part, kind,         \
	  QUERY_BY_##applier },
	QUERY_FIELDS(X)
#undef X
};
#define ROWS (sizeof rows / sizeof rows[0])

static uint8_t bytes[1024];

/* Returns a query in which only this row's filter is set. */
static struct dtss_task_query query_with(const struct row *row)
{
	static const dtss_task_id id = { 7 };
	static const struct dtss_pair label = { "team", NULL };
	struct dtss_task_query q = { .size = sizeof q };

	if (row->kind == TEXT)
		*(const char **)(void *)((char *)&q + row->offset) = "text";
	else if (row->kind == IDS)
		q.ids = &id, q.id_count = 1;
	else if (row->kind == LABELS)
		q.labels = &label, q.label_count = 1;
	else
		memset((char *)&q + row->offset, 1, row->size);
	return q;
}

static void assert_copied(const struct row *row, const struct dtss_task_query *q, const struct dtss_task_query *copy)
{
	const void *was = (const char *)q + row->offset, *is = (const char *)copy + row->offset;

	if (row->kind == TEXT) {
		ck_assert_ptr_ne(*(const char *const *)is, *(const char *const *)was);
		ck_assert_pstr_eq(*(const char *const *)is, *(const char *const *)was);
	} else {
		ck_assert_mem_eq(is, was, row->size);
	}
}

START_TEST(every_member_has_a_row)
{
	size_t size = offsetof(struct dtss_task_query, states) + 2 * sizeof(void *); /* size, ids and labels */

	for (size_t i = 0; i < ROWS; i++)
		size += rows[i].size;
	ck_assert_uint_lt(sizeof(struct dtss_task_query) - size,
			  sizeof(uint64_t)); /* A 32-bit machine may add padding. */
}
END_TEST

START_TEST(a_filter_reaches_another_cell_and_a_link_carries_or_rejects_it)
{
	const struct dtss_task_query q = query_with(&rows[_i]);
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_FIND, .u.find = &q };
	const struct request_origin origin = { .hops = 1 };
	const int is_for_cells = rows[_i].part == REQUEST_NEWS_FORWARD;
	struct dtss_problem problem;
	struct dtss_request *decoded;

	ck_assert_int_eq(request_check(&request, &problem), is_for_cells ? DTSS_E_INVALID : DTSS_OK);
	for (int forwarded = is_for_cells; forwarded <= 1; forwarded++) {
		size_t len = request_encode_forwarded(&request, forwarded ? &origin : NULL, bytes, sizeof bytes);

		ck_assert_int_eq(request_decode(bytes, len, dtss_mem_libc(), &decoded), DTSS_OK);
		assert_copied(&rows[_i], &q, decoded->u.find);
		request_free(decoded, dtss_mem_libc());
	}
}
END_TEST

START_TEST(a_store_copies_or_rejects_a_filter)
{
	struct dtss_task_query q = query_with(&rows[_i]), imported;
	const struct dtss_store_op op = { .type = DTSS_STORE_FIND, .u.find = &q };
	void *room = malloc(query_size(&q));

	q.limit = 1;
	if (rows[_i].applier == QUERY_BY_NODE)
		ck_assert_int_eq(query_import(&imported, &op), DTSS_E_INVALID);
	else
		assert_copied(&rows[_i], &q, query_copy(room, &q));
	free(room);
}
END_TEST

START_TEST(a_filter_of_a_later_release_is_rejected)
{
	const struct dtss_task_query q = { .size = sizeof q };
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_FIND, .u.find = &q };
	const size_t len = request_encode(&request, bytes, sizeof bytes);
	struct dtss_request *decoded;

	wire_store32(bytes + len - 4, WIRE_NEWS_KIND | QUERY_NEWS(7));
	wire_seal(bytes, len);
	ck_assert_int_eq(request_decode(bytes, len, dtss_mem_libc(), &decoded), DTSS_E_VERSION);
}
END_TEST

Suite *suite_unit_query_fields(void)
{
	Suite *suite = suite_create("unit/query_fields");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, every_member_has_a_row);
	tcase_add_loop_test(tcase, a_filter_reaches_another_cell_and_a_link_carries_or_rejects_it, 0, ROWS);
	tcase_add_loop_test(tcase, a_store_copies_or_rejects_a_filter, 0, ROWS);
	tcase_add_test(tcase, a_filter_of_a_later_release_is_rejected);
	suite_add_tcase(suite, tcase);
	return suite;
}
