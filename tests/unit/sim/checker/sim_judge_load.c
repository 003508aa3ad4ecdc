/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "sim/checker/judge_impl.h"

/* L4, P12: when the checker knows a worker's load exactly, and so may demand that its free slots are used. */
Suite *suite_unit_sim_judge_load(void);

#define INCARNATION 7
#define FENCE 1

static struct sim *s;
static struct judge_worker *w;

/* The worker has one attempt, which stays live in the store because no batch is committed. */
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
	w->now = (struct judge_shape){ .number = 1, .incarnation = INCARNATION, .status = DTSS_WORKER_ONLINE };
	s->judge.last_id = s->judge.id_base + 1;
	s->judge.last_fence = FENCE;
	s->judge.fences[FENCE] = (struct judge_fence){ .fence = FENCE,
						       .task = s->judge.last_id,
						       .worker = (uint32_t)(w - s->judge.workers),
						       .incarnation = INCARNATION,
						       .live = 1 };
}

static void teardown(void)
{
	sim_free(s);
}

/* The heartbeat lists the attempt in that state, and has the report that belongs to the state. */
static void heartbeat(uint64_t number, uint32_t state, int is_lost)
{
	const struct dtss_held held = { .task = { s->judge.last_id }, .fence = FENCE, .state = state };
	const struct dtss_report report = { .task = { s->judge.last_id },
					    .fence = FENCE,
					    .kind = state == DTSS_ATTEMPT_ENDED ? DTSS_REPORT_ENDED :
										  DTSS_REPORT_STARTED,
					    .outcome.cause = DTSS_CAUSE_EXIT };
	struct dtss_message m = { .type = DTSS_MESSAGE_HEARTBEAT };

	m.u.heartbeat.heartbeat = (struct dtss_heartbeat){ .name = "a",
							   .kind = DTSS_WORKER_AGENT,
							   .incarnation = INCARNATION,
							   .number = number,
							   .held = &held,
							   .held_count = 1 };
	m.u.heartbeat.reports = &report;
	m.u.heartbeat.report_count = 1;
	s->true_ns += SIM_MS;
	judge_heard(s, 0, &m, is_lost);
}

static int is_open(void)
{
	return judge_open(s, w, judge_now(s, 0).mono_ns, s->true_ns);
}

START_TEST(a_heartbeat_older_than_an_outcome_hides_the_load_until_the_next_one)
{
	heartbeat(9, DTSS_ATTEMPT_ENDED, 1);
	heartbeat(8, DTSS_ATTEMPT_RUNNING, 0);
	ck_assert(!is_open());
	heartbeat(10, DTSS_ATTEMPT_ENDED, 0);
	ck_assert(is_open());
}
END_TEST

START_TEST(a_lost_heartbeat_without_an_outcome_excuses_nothing)
{
	heartbeat(9, DTSS_ATTEMPT_RUNNING, 1);
	heartbeat(8, DTSS_ATTEMPT_RUNNING, 0);
	ck_assert(is_open());
}
END_TEST

/* The reload has discarded the outcome, so the attempt is live in the engine too. */
START_TEST(an_outcome_that_a_reload_has_discarded_excuses_nothing)
{
	heartbeat(9, DTSS_ATTEMPT_ENDED, 0);
	judge_loaded(s, 0);
	heartbeat(8, DTSS_ATTEMPT_RUNNING, 0);
	ck_assert(is_open());
}
END_TEST

Suite *suite_unit_sim_judge_load(void)
{
	Suite *suite = suite_create("unit_sim_judge_load");
	TCase *c = tcase_create("load");

	tcase_add_checked_fixture(c, setup, teardown);
	tcase_add_test(c, a_heartbeat_older_than_an_outcome_hides_the_load_until_the_next_one);
	tcase_add_test(c, a_lost_heartbeat_without_an_outcome_excuses_nothing);
	tcase_add_test(c, an_outcome_that_a_reload_has_discarded_excuses_nothing);
	suite_add_tcase(suite, c);
	return suite;
}
