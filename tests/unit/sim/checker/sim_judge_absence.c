/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "sim/checker/judge_impl.h"

/* Which heartbeats acknowledge a leader before its first batch is stored, and so end a worker's grace period. */
Suite *suite_unit_sim_judge_absence(void);

static struct sim *s;
static struct judge_worker *w;

static void setup(void)
{
	const struct dtss_sim_config cfg = { .size = sizeof cfg, .seed = 1, .schedulers_max = 1 };

	s = sim_new(&cfg, dtss_mem_libc());
	ck_assert_ptr_nonnull(s);
	s->true_ns = s->begin_ns = SIM_S;
	draw_all(s);
	s->wild = 0;
	net_init(s);
	disk_init(s);
	judge_init(s);
	scheduler_init(s, 0);
	for (int turn = 0; turn < 10 && !s->judge.reign.epoch; turn++) {
		s->true_ns += SIM_S;
		scheduler_turn(s, 0);
	}
	ck_assert_uint_gt(s->judge.reign.epoch, 0);
	w = judge_worker_named(s, "a");
	w->leased = 1;
}

static void teardown(void)
{
	sim_free(s);
}

static void heartbeat(uint64_t epoch, uint64_t incarnation, uint64_t number)
{
	struct dtss_message m = { .type = DTSS_MESSAGE_HEARTBEAT };

	m.u.heartbeat.heartbeat = (struct dtss_heartbeat){
		.name = "a", .kind = DTSS_WORKER_AGENT, .epoch = epoch, .incarnation = incarnation, .number = number
	};
	s->true_ns += SIM_MS;
	judge_heard(s, 0, &m, 0);
}

/* The leader loads its state again, and keeps its epoch. */
static void reload(void)
{
	s->true_ns += SIM_MS;
	s->judge.reign.lead_ns = s->judge.event_ns = judge_now(s, 0).mono_ns;
	s->judge.absence.wait_ms = SIM_AWAY_MS;
	judge_loaded(s, 0);
}

START_TEST(only_a_heartbeat_of_this_epoch_ends_the_grace_period)
{
	const uint64_t epoch = s->judge.reign.epoch;

	heartbeat(epoch, 7, 2);
	reload();
	heartbeat(epoch - 1, 7, 1);
	ck_assert_uint_eq(w->heard[0].number, 1);
	if (_i)
		heartbeat(epoch, 7, 3);
	judge_absence_lead(s);
	ck_assert_int_eq(w->away, !_i);
}
END_TEST

START_TEST(a_rejected_heartbeat_does_not_end_the_grace_period)
{
	const uint64_t epoch = s->judge.reign.epoch;

	w->now.incarnation = 7;
	reload();
	heartbeat(epoch - 1, 7, 1);
	heartbeat(epoch, 6, 1);
	judge_absence_lead(s);
	ck_assert_int_eq(w->away, 1);
}
END_TEST

Suite *suite_unit_sim_judge_absence(void)
{
	Suite *suite = suite_create("unit_sim_judge_absence");
	TCase *c = tcase_create("absence");

	tcase_add_checked_fixture(c, setup, teardown);
	tcase_add_loop_test(c, only_a_heartbeat_of_this_epoch_ends_the_grace_period, 0, 2);
	tcase_add_test(c, a_rejected_heartbeat_does_not_end_the_grace_period);
	suite_add_tcase(suite, c);
	return suite;
}
