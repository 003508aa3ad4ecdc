/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "codec/spec.h"
#include "store/contract_shared.h"
#include "support/engine.h"

Suite *suite_unit_cell_ids(void);

static const uint64_t cells[] = { 0, 1, DTSS_CELLS_MAX - 1 };
#define CELLS ((int)(sizeof cells / sizeof cells[0]))

static struct engine e;

static void open_cell(uint64_t cell)
{
	engine_open(&e, &(struct dtss_config){ .size = sizeof(struct dtss_config), .cell = cell });
}

static struct dtss_sched *create(uint64_t cell)
{
	const struct dtss_config cfg = { .size = sizeof cfg, .cell = cell };
	struct dtss_sched *s;

	ck_assert_int_eq(dtss_sched_create(&s, &cfg, dtss_mem_libc()), 0);
	return s;
}

static int load_counters(struct dtss_sched *s, const struct dtss_meta_record *meta)
{
	const struct dtss_record_body body = { .kind = DTSS_RECORD_META, .u.meta = *meta };
	uint8_t bytes[512];

	return dtss_sched_load(s, bytes, dtss_record_encode(&body, bytes, sizeof bytes));
}

START_TEST(ids_carry_the_cell_across_restarts_and_takeovers)
{
	const uint64_t first = (cells[_i] << 40) + 1;
	struct dtss_task_spec array = engine_spec("array");

	open_cell(cells[_i]);
	ck_assert_uint_eq(engine_task(&e, "first").v, first);
	array.array = "0-2";
	ck_assert_uint_eq(engine_submit(&e, &array).v, first + 1);
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_uint_eq(engine_after(&e, "child", (dtss_task_id){ first }).v, first + 5);
	engine_pump(&e);
	engine_takeover(&e);
	ck_assert_uint_eq(engine_task(&e, "last").v, first + 6);
	ck_assert_uint_eq(DTSS_TASK_CELL(first + 6), cells[_i]);
	engine_close(&e);
}
END_TEST

START_TEST(a_cell_number_out_of_range_is_rejected)
{
	const struct dtss_config cfg = { .size = sizeof cfg, .cell = DTSS_CELLS_MAX };
	struct dtss_sched *s;

	ck_assert_int_eq(dtss_sched_create(&s, &cfg, dtss_mem_libc()), DTSS_E_INVALID);
}
END_TEST

START_TEST(a_store_without_tasks_keeps_its_cell)
{
	struct dtss_sched *other = create(cells[(_i + 1) % CELLS]);
	struct dtss_problem problem;

	open_cell(cells[_i]);
	engine_pump(&e);
	ck_assert_int_eq(records_load(&e.records, other), DTSS_E_CELL);
	dtss_sched_problem(other, &problem);
	ck_assert_uint_eq(problem.index, cells[_i]);
	dtss_sched_destroy(other);
	engine_close(&e);
}
END_TEST

START_TEST(ids_never_run_into_the_next_cell)
{
	const uint64_t last = DTSS_CELL_LAST_ID(cells[_i]);
	struct dtss_meta_record meta = { .next_task = last - 1, .next_worker = 1, .seq = 1 };
	struct dtss_task_spec spec = engine_spec("task"), array = engine_spec("array");
	struct dtss_sched *s = create(cells[_i]), *again = create(cells[_i]);
	const struct dtss_time now = { 1, 1 };
	dtss_task_id id;

	ck_assert_int_eq(load_counters(s, &meta), 0);
	ck_assert_int_eq(dtss_sched_lead(s, now, 1), 0);
	array.array = "0-1";
	ck_assert_int_eq(dtss_sched_submit(s, now, &array, &id), DTSS_E_FULL);
	ck_assert_int_eq(dtss_sched_submit(s, now, &spec, &id), 0);
	ck_assert_int_eq(dtss_sched_submit(s, now, &spec, &id), 0);
	ck_assert_uint_eq(id.v, last);
	ck_assert_int_eq(dtss_sched_submit(s, now, &spec, &id), DTSS_E_FULL);

	for (int failovers = 0; failovers < 3; failovers++, meta.next_task++) {
		contract_fork_advance(&meta, 1000, 1);
		ck_assert_uint_eq(meta.next_task, last - 1 + (uint64_t)failovers);
		ck_assert_int_eq(load_counters(again, &meta), 0);
	}
	dtss_sched_destroy(again);
	dtss_sched_destroy(s);
}
END_TEST

START_TEST(a_store_that_failed_over_before_its_first_write_fits_any_cell)
{
	struct dtss_task_spec spec = engine_spec("task");
	struct dtss_sched *s = create(cells[_i]);
	struct dtss_meta_record meta = { 0 };
	const struct dtss_time now = { 1, 1 };
	dtss_task_id id;

	contract_fork_advance(&meta, 0, 1);
	ck_assert_int_eq(load_counters(s, &meta), 0);
	ck_assert_int_eq(dtss_sched_lead(s, now, 1), 0);
	ck_assert_int_eq(dtss_sched_submit(s, now, &spec, &id), 0);
	ck_assert_uint_eq(id.v, (cells[_i] << 40) + meta.next_task);
	dtss_sched_destroy(s);
}
END_TEST

START_TEST(a_dependency_in_another_cell_is_not_found)
{
	struct dtss_after after = { { DTSS_CELL_FIRST_ID(cells[(_i + 1) % CELLS]) }, 0, 0 };
	struct dtss_task_spec spec = engine_spec("child");
	dtss_task_id id;

	open_cell(cells[_i]);
	engine_task(&e, "same low bits");
	spec.after = &after;
	spec.after_count = 1;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), DTSS_E_NOT_FOUND);
	engine_close(&e);
}
END_TEST

START_TEST(an_older_worker_gets_no_task_that_it_cannot_decode)
{
	dtss_task_id parent, child;

	open_cell(cells[_i]);
	engine_join(&e, "old", 2, DTSS_TAG_RELEASE_2);
	parent = engine_task(&e, "parent");
	child = engine_after(&e, "child", parent);
	engine_pump(&e);
	ck_assert_int_eq(engine_exit(&e, parent, 0), 0);
	for (int restarts = 0; restarts < 2; restarts++, engine_restart(&e))
		ck_assert_uint_eq(engine_state(&e, child), cells[_i] == 0 ? DTSS_TASK_LEASED : DTSS_TASK_READY);
	engine_join(&e, "new", 2, DTSS_TAG_RELEASE_3);
	ck_assert_uint_eq(engine_state(&e, child), DTSS_TASK_LEASED);
	engine_close(&e);
}
END_TEST

Suite *suite_unit_cell_ids(void)
{
	Suite *s = suite_create("unit/cell_ids");
	TCase *c = tcase_create("cell_ids");

	tcase_add_loop_test(c, ids_carry_the_cell_across_restarts_and_takeovers, 0, CELLS);
	tcase_add_test(c, a_cell_number_out_of_range_is_rejected);
	tcase_add_loop_test(c, a_store_without_tasks_keeps_its_cell, 0, CELLS);
	tcase_add_loop_test(c, ids_never_run_into_the_next_cell, 0, CELLS);
	tcase_add_loop_test(c, a_store_that_failed_over_before_its_first_write_fits_any_cell, 0, CELLS);
	tcase_add_loop_test(c, a_dependency_in_another_cell_is_not_found, 0, CELLS);
	tcase_add_loop_test(c, an_older_worker_gets_no_task_that_it_cannot_decode, 0, CELLS);
	suite_add_tcase(s, c);
	return s;
}
