/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_remove(void);

static void setup(void)
{
	engine_open(&e, NULL);
	engine_join(&e, "w", 4, NULL);
}

static dtss_task_id finished(void)
{
	dtss_task_id id = engine_task(&e, "job");

	engine_pump(&e);
	engine_exit(&e, id, 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_FAILED);
	return id;
}

static void expect_refused(uint64_t id, int error)
{
	uint64_t digest = dtss_sched_digest_all(e.s);

	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, (dtss_task_id){ id }, DTSS_TASK_FAILED), error);
	ck_assert_uint_eq(dtss_sched_digest_all(e.s), digest);
}

START_TEST(the_store_is_told_and_so_is_who_watches)
{
	dtss_task_id id = finished(), other = finished();
	struct dtss_batch b;
	size_t i, records = 0;

	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, id, DTSS_TASK_FAILED), 0);
	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, other, DTSS_TASK_FAILED), 0);
	ck_assert_int_eq(dtss_sched_batch(e.s, &b), 1);
	ck_assert_uint_eq(b.event_count, 2);
	ck_assert_uint_eq(b.events[0].type, DTSS_EVENT_REMOVED);
	ck_assert_uint_eq(b.events[0].task, id.v);
	ck_assert_uint_eq(b.events[0].from, DTSS_TASK_FAILED);
	ck_assert_uint_eq(b.events[1].task, other.v);
	for (i = 0; i < b.record_count; i++) {
		if (b.records[i].kind != DTSS_RECORD_TASK)
			continue;
		ck_assert_uint_eq(b.records[i].flags, DTSS_RECORD_DELETE | DTSS_RECORD_DONE);
		ck_assert_uint_eq(b.records[i].id, records++ ? other.v : id.v);
	}
	ck_assert_uint_eq(records, 2);
	records_write(&e.records, &b);
	ck_assert_int_eq(dtss_sched_apply(e.standby, &b), 0);
	e.closed = b.last_seq;
	engine_stored(&e);
	engine_restart(&e);
	engine_task(&e, "and it goes on");
	engine_pump(&e);
}
END_TEST

START_TEST(what_lives_stays)
{
	dtss_task_id running = engine_task(&e, "job"), ended;

	engine_pump(&e);
	engine_started(&e, running);
	expect_refused(running.v, DTSS_E_STATE);
	ended = engine_task(&e, "second");
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, ended, NULL), 0);
	expect_refused(ended.v, DTSS_E_STATE); /* its end is not stored yet */
	engine_pump(&e);
	ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, running, NULL), 0);
	engine_pump(&e);
	expect_refused(running.v, DTSS_E_STATE); /* its process may still be there */
	engine_cause_end(&e, running, DTSS_CAUSE_CANCEL);
	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, running, DTSS_TASK_CANCELLED), 0);
	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, ended, DTSS_TASK_CANCELLED), 0);
	engine_pump(&e);
}
END_TEST

START_TEST(what_goes_already_or_never_was_is_not_found)
{
	dtss_task_id id = finished();

	expect_refused(0, DTSS_E_NOT_FOUND);
	expect_refused(id.v + 1, DTSS_E_NOT_FOUND);
	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, id, DTSS_TASK_READY), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, id, DTSS_TASK_FAILED), 0);
	expect_refused(id.v, DTSS_E_NOT_FOUND);
	ck_assert_int_eq(engine_batch(&e), 1);
	expect_refused(id.v, DTSS_E_NOT_FOUND);
	engine_stored(&e);
	engine_pump(&e);
}
END_TEST

/* A repeated submit must not run it again. */
START_TEST(its_key_stays_as_long_as_it_would)
{
	struct dtss_task_spec spec = engine_spec("job");
	dtss_task_id id, again;

	spec.key = "k";
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	engine_exit(&e, id, 0);
	ck_assert_int_eq(dtss_sched_remove(e.s, e.now, id, DTSS_TASK_SUCCEEDED), 0);
	engine_pump(&e);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_uint_eq(again.v, id.v);
}
END_TEST

Suite *suite_unit_remove(void)
{
	Suite *s = suite_create("unit_remove");
	TCase *c = tcase_create("remove");

	tcase_add_checked_fixture(c, setup, engine_teardown);
	tcase_add_test(c, the_store_is_told_and_so_is_who_watches);
	tcase_add_test(c, what_lives_stays);
	tcase_add_test(c, what_goes_already_or_never_was_is_not_found);
	tcase_add_test(c, its_key_stays_as_long_as_it_would);
	suite_add_tcase(s, c);
	return s;
}
