/* SPDX-License-Identifier: MIT */
/* S20: an engine that was restored from a snapshot makes the same decisions as the original, in the same order. */
#include <check.h>
#include "support/engine.h"

Suite *suite_unit_snapshot_order(void);

static struct engine e;

static void restore(void)
{
	struct dtss_snapshot cursor = { .size = sizeof cursor };
	struct dtss_sched *copy;
	const void *piece;
	size_t len;

	ck_assert_int_eq(dtss_sched_create(&copy, &e.cfg, NULL), 0);
	while (dtss_sched_snapshot(e.s, &cursor, &piece, &len) == 1)
		ck_assert_int_eq(dtss_sched_restore(copy, piece, len), 0);
	dtss_sched_destroy(e.s);
	e.s = copy;
}

static void preferred_task(int restores)
{
	(void)engine_join(&e, "w", 1, "dtss:prefers:3");
	if (restores)
		restore();
	(void)engine_submit(&e, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .array = "0-2" });
}

static void failed_indices(int restores)
{
	(void)engine_join(&e, "w", 3, NULL);
	(void)engine_submit(&e, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .array = "0-2" });
	engine_pump(&e);
	for (uint64_t index = 3; index-- > 0;) {
		if (restores)
			restore();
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

Suite *suite_unit_snapshot_order(void)
{
	Suite *suite = suite_create("unit/snapshot_order");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, a_restore_changes_no_later_event, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
