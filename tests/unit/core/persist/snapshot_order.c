/* SPDX-License-Identifier: MIT */
/* S20: an engine that was restored from a snapshot makes the same decisions as the original, in the same order. */
#include <check.h>
#include "core/engine.h"
#include "support/engine.h"

Suite *suite_unit_snapshot_order(void);

static struct engine e;

static void preferred_task(int restores)
{
	(void)engine_join(&e, "w", 1, "dtss:prefers:3");
	if (restores)
		engine_restore(&e);
	(void)engine_submit(&e, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .array = "0-2" });
}

static void failed_indices(int restores)
{
	(void)engine_join(&e, "w", 3, NULL);
	(void)engine_submit(&e, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .array = "0-2" });
	engine_pump(&e);
	for (uint64_t index = 3; index-- > 0;) {
		if (restores)
			engine_restore(&e);
		ck_assert_int_eq(engine_exit(&e, (dtss_task_id){ DTSS_ARRAY_TASK(1, index) }, 1), 0);
	}
}

START_TEST(a_restore_changes_no_later_event)
{
	uint64_t digests[2];

	for (int restores = 0; restores < 2; restores++) {
		engine_open(&e, NULL);
		(_i ? failed_indices : preferred_task)(restores);
		engine_pump(&e);
		digests[restores] = dtss_sched_digest(e.s);
		engine_close(&e);
	}
	ck_assert_uint_eq(digests[0], digests[1]);
}
END_TEST

/* S62: the slot of a worker breaks ties, and a standby has a gap where it has dropped a worker. */
START_TEST(the_copy_of_a_standby_keeps_the_slots_of_its_workers)
{
	struct dtss_sched *copy;

	engine_open(&e, &(struct dtss_config){ .size = sizeof(struct dtss_config), .worker_forget_ms = 60000 });
	engine_join(&e, "gone", 1, NULL)->silent = 1;
	(void)engine_join(&e, "a", 1, NULL);
	(void)engine_join(&e, "b", 1, NULL);
	engine_pass(&e, 300000);
	copy = engine_copy(&e, e.standby);
	ck_assert_int_eq(dtss_sched_lead(copy, e.now, 2), 0);
	ck_assert_int_eq(dtss_sched_lead(e.standby, e.now, 2), 0);
	ck_assert_uint_eq(dtss_sched_digest_all(copy), dtss_sched_digest_all(e.standby));
	dtss_sched_destroy(copy);
	engine_close(&e);
}
END_TEST

/* S62: the copy would leave the value out of its next batch, whose hash is part of the state. */
START_TEST(no_snapshot_begins_while_a_value_waits_for_a_batch)
{
	engine_open(&e, NULL);
	ck_assert_int_eq(value_attach(e.s, "note", "x", 1), 0);
	ck_assert(!snapshot_quiet(e.s));
	(void)engine_task(&e, "a");
	engine_pump(&e);
	ck_assert(snapshot_quiet(e.s));
	engine_close(&e);
}
END_TEST

/* S62: an assignment that runs out of memory leaves this room behind, and a snapshot does not have it. */
START_TEST(the_digest_ignores_the_room_for_a_first_attempt)
{
	struct dtss_sched *copy;

	engine_open(&e, NULL);
	(void)engine_task(&e, "a");
	engine_pump(&e);
	ck_assert_int_eq(attempt_reserve(e.s, task_find(e.s, 1), 1), 0);
	copy = engine_copy(&e, e.s);
	ck_assert_uint_eq(dtss_sched_digest_all(copy), dtss_sched_digest_all(e.s));
	dtss_sched_destroy(copy);
	engine_close(&e);
}
END_TEST

/* S62: in a crowded engine, an array that tries to create an index sets a timer. */
START_TEST(a_restored_array_still_waits_for_the_array_that_it_follows)
{
	static const uint8_t each = DTSS_AFTER_EACH;
	struct dtss_task_spec spec = { .size = sizeof spec, .array = "0-9", .max_active = 2 };
	struct dtss_after lead = { 0 };
	uint64_t digests[2];

	for (int restores = 0; restores < 2; restores++) {
		const struct dtss_task_spec follower = {
			.size = sizeof spec, .array = "1,9", .after = &lead, .after_when = &each, .after_count = 1
		};

		engine_open(&e, &(struct dtss_config){ .size = sizeof(struct dtss_config), .tasks_max = 12 });
		lead.task = engine_submit(&e, &spec);
		(void)engine_submit(&e, &follower);
		engine_pump(&e);
		for (int i = 0; i < 3; i++)
			(void)engine_task(&e, "filler");
		engine_pump(&e);
		if (restores)
			engine_restore(&e);
		ck_assert_int_eq(dtss_sched_cancel(e.s, e.now, (dtss_task_id){ DTSS_ARRAY_TASK(1, 0) }, NULL), 0);
		engine_pump(&e);
		digests[restores] = dtss_sched_digest_all(e.s);
		engine_close(&e);
	}
	ck_assert_uint_eq(digests[0], digests[1]);
}
END_TEST

Suite *suite_unit_snapshot_order(void)
{
	Suite *suite = suite_create("unit/snapshot_order");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, a_restore_changes_no_later_event, 0, 2);
	tcase_add_test(tcase, the_copy_of_a_standby_keeps_the_slots_of_its_workers);
	tcase_add_test(tcase, no_snapshot_begins_while_a_value_waits_for_a_batch);
	tcase_add_test(tcase, the_digest_ignores_the_room_for_a_first_attempt);
	tcase_add_test(tcase, a_restored_array_still_waits_for_the_array_that_it_follows);
	suite_add_tcase(suite, tcase);
	return suite;
}
