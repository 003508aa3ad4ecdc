/* SPDX-License-Identifier: MIT */
/* What ends the lease of a silent worker early: a successor with proof, or an operator. And what a loss costs the task. */
#include <check.h>
#include <string.h>
#include "core/driver.h"
#include "support/fixture/engine.h"

Suite *suite_unit_replaced(void);

#define AWAY_MS 600000

static struct engine_agent *w;
static dtss_task_id id;

static void setup(void)
{
	engine_open(&e, NULL);
	w = engine_agent(&e, "w", 2, NULL);
	w->incarnation = 1000;
	ck_assert_int_eq(engine_beat(&e, w), 0);
	id = engine_task(&e, "job");
	engine_pump(&e);
	ck_assert_int_eq(engine_started(&e, id), 0);
}

static void succeed(const char *tag)
{
	engine_reborn(w);
	w->incarnation = 2000;
	w->epoch = e.epoch;
	if (tag)
		w->tags[w->tag_count++] = tag;
	ck_assert_int_eq(engine_beat(&e, w), 0);
}

static void keeps_its_attempt_for(uint64_t ms)
{
	engine_pass(&e, ms - 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_attempt(&e, id), 1);
	engine_pass(&e, 2);
	ck_assert_uint_eq(engine_attempt(&e, id), 2);
}

static const char *const no_proofs[] = { NULL, DTSS_TAG_REPLACES "100", DTSS_TAG_REPLACES "11000", DTSS_TAG_REPLACES };

START_TEST(a_second_machine_waits_for_the_lease)
{
	succeed(no_proofs[_i]);
	keeps_its_attempt_for(DTSS_LEASE_MS_DEFAULT);
}
END_TEST

START_TEST(a_second_machine_does_not_end_the_grace_period)
{
	ck_assert_int_eq(dtss_sched_leave(e.s, e.now, AWAY_MS), 0);
	engine_store(&e);
	engine_restart(&e);
	succeed(NULL);
	keeps_its_attempt_for(AWAY_MS / 10 * 11 + DTSS_LEASE_MS_DEFAULT);
}
END_TEST

START_TEST(the_same_work_directory_frees_the_task_at_once)
{
	succeed(DTSS_TAG_REPLACES "1000");
	ck_assert_uint_eq(engine_attempt(&e, id), 2);
}
END_TEST

START_TEST(a_farewell_whose_attempts_are_not_lost_yet_is_no_conflict)
{
	struct dtss_heartbeat heartbeat;

	engine_reborn(w);
	w->incarnation = 1001;
	heartbeat = engine_heartbeat(&e, w);
	heartbeat.flags |= DTSS_HEARTBEAT_STOPPING;
	ck_assert_int_eq(dtss_sched_heartbeat(e.s, e.now, &heartbeat), 0);
	w->incarnation = 2000;
	w->tags[w->tag_count++] = DTSS_TAG_REPLACES "1000";
	heartbeat = engine_heartbeat(&e, w);
	ck_assert(!worker_conflicts(e.s, &heartbeat));
}
END_TEST

/* The lease runs only once the assignment is stored, however long that takes. */
START_TEST(a_second_machine_does_not_end_an_attempt_that_is_not_stored_yet)
{
	const dtss_task_id waiting = engine_task(&e, "waiting");
	struct dtss_heartbeat heartbeat;

	ck_assert_int_ge(dtss_sched_tick(e.s, e.now), 0);
	ck_assert_uint_eq(engine_view(&e, waiting).state, DTSS_TASK_LEASED);
	engine_sleep(&e, DTSS_LEASE_MS_DEFAULT + 1);
	engine_reborn(w);
	w->incarnation = 2000;
	heartbeat = engine_heartbeat(&e, w);
	ck_assert_int_eq(dtss_sched_heartbeat(e.s, e.now, &heartbeat), 0);
	ck_assert_int_ge(dtss_sched_tick(e.s, e.now), 0);
	ck_assert_uint_eq(engine_view(&e, waiting).lost_count, 0);
}
END_TEST

START_TEST(a_report_of_the_old_machine_counts)
{
	succeed(NULL);
	ck_assert_int_eq(engine_report(&e, id, engine_fence(&e, id), DTSS_REPORT_ENDED, DTSS_CAUSE_EXIT, 0), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
}
END_TEST

START_TEST(only_a_silent_worker_can_be_forgotten)
{
	struct dtss_worker_view view;

	ck_assert_int_eq(worker_declare_dead(e.s, e.now, "nobody"), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(worker_declare_dead(e.s, e.now, "w"), DTSS_E_STATE);
	ck_assert_int_eq(dtss_sched_leave(e.s, e.now, AWAY_MS), 0);
	engine_store(&e);
	engine_restart(&e);
	ck_assert_int_eq(worker_declare_dead(e.s, e.now, "w"), 0);
	engine_pump(&e);
	engine_restart(&e);
	ck_assert_uint_eq(engine_view(&e, id).state, DTSS_TASK_READY);
	ck_assert_int_eq(dtss_sched_worker_get(e.s, "w", &view), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(forgetting_spares_the_second_machine)
{
	dtss_task_id own;

	succeed(NULL);
	own = engine_task(&e, "own");
	engine_pump(&e);
	ck_assert_int_eq(worker_declare_dead(e.s, e.now, "w"), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_attempt(&e, id), 2);
	ck_assert_uint_eq(engine_attempt(&e, own), 1);
}
END_TEST

/* Returns the fencing token of the lost attempt. The worker already has the next one. */
static uint64_t partition(void)
{
	const uint64_t fence = engine_fence(&e, id);

	engine_forget(&e, id);
	w->silent = 1;
	engine_pass(&e, DTSS_LEASE_MS_DEFAULT + 1);
	w->silent = 0;
	ck_assert_int_eq(engine_beat(&e, w), 0);
	ck_assert_int_eq(engine_started(&e, id), 0);
	return fence;
}

static void report_stopped(uint64_t fence)
{
	ck_assert_int_eq(engine_report(&e, id, fence, DTSS_REPORT_ENDED, DTSS_CAUSE_LOST, 0), DTSS_E_FENCED);
}

START_TEST(attempts_that_their_worker_stopped_do_not_quarantine)
{
	for (uint32_t i = 0; i < 2 * DTSS_LOST_MAX_DEFAULT; i++) {
		report_stopped(partition());
		ck_assert_uint_eq(engine_view(&e, id).lost_count, 0);
		ck_assert_ptr_nonnull(
			strstr(engine_view(&e, id).attempts[i].outcome.detail, "could not renew its lease"));
	}
}
END_TEST

START_TEST(a_repeated_report_excuses_no_other_loss)
{
	const uint64_t first = partition();

	(void)partition();
	report_stopped(first);
	engine_restart(&e);
	report_stopped(first);
	ck_assert_uint_eq(engine_view(&e, id).lost_count, 1);
}
END_TEST

Suite *suite_unit_replaced(void)
{
	Suite *suite = suite_create("unit/replaced");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, engine_teardown);
	tcase_add_loop_test(tcase, a_second_machine_waits_for_the_lease, 0, sizeof no_proofs / sizeof *no_proofs);
	tcase_add_test(tcase, a_second_machine_does_not_end_the_grace_period);
	tcase_add_test(tcase, the_same_work_directory_frees_the_task_at_once);
	tcase_add_test(tcase, a_second_machine_does_not_end_an_attempt_that_is_not_stored_yet);
	tcase_add_test(tcase, a_farewell_whose_attempts_are_not_lost_yet_is_no_conflict);
	tcase_add_test(tcase, a_report_of_the_old_machine_counts);
	tcase_add_test(tcase, only_a_silent_worker_can_be_forgotten);
	tcase_add_test(tcase, forgetting_spares_the_second_machine);
	tcase_add_test(tcase, attempts_that_their_worker_stopped_do_not_quarantine);
	tcase_add_test(tcase, a_repeated_report_excuses_no_other_loss);
	suite_add_tcase(suite, tcase);
	return suite;
}
