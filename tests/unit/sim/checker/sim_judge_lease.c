/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "sim/checker/judge_impl.h"

/* When an attempt is to be told to end, by the judge and by the agent: they share no code. */
Suite *suite_unit_sim_judge_lease(void);

#define SENT_NS (10 * SIM_S) /* the heartbeat that the assignment answers */
#define INCARNATION 7
#define LEASE_MS_MAX 9000

static struct sim *s;
static uint8_t spec[4096];
static size_t spec_len;

static void init(void)
{
	static const struct dtss_sim_config cfg = { .size = sizeof cfg, .seed = 1 };
	struct dtss_task_spec of = { .size = sizeof of };

	s = sim_new(&cfg, dtss_mem_libc());
	ck_assert_ptr_nonnull(s);
	s->wild = 0;
	s->sched_cfg.lease_ms = 5000;
	snprintf(s->workers[0].name, sizeof s->workers[0].name, "a");
	s->workers[0].incarnation = INCARNATION;
	judge_worker_named(s, "a")->sent[1] =
		(struct judge_sent){ .number = 1, .incarnation = INCARNATION, .true_ns = SENT_NS };
	s->judge.fences[1].fence = 1;
	spec_len = dtss_spec_encode(&of, spec, sizeof spec);
	ck_assert_uint_le(spec_len, sizeof spec);
}

static void fini(void)
{
	dtss_agent_destroy(s->workers[0].agent); /* This simulation counts no workers, so it frees none. */
	sim_free(s);
}

static struct dtss_message assignment(uint64_t lease_ms)
{
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_ASSIGN };

	m.u.assign.task.v = m.u.assign.fence = m.u.assign.epoch = m.u.assign.attempt = 1;
	m.u.assign.incarnation = INCARNATION;
	m.u.assign.lease_ms = lease_ms;
	m.u.assign.heartbeat = 1;
	m.u.assign.spec = spec;
	m.u.assign.spec_len = spec_len;
	return m;
}

static uint64_t judge_says_ns(uint64_t lease_ms)
{
	struct dtss_message m = assignment(lease_ms);

	judge_assigned(s, 0, &m.u.assign);
	return judge_fence(s, 1)->term_ns - SENT_NS;
}

/* What it wants at that time of its own: 1: that something is stopped. */
static int stops(struct dtss_agent *a, uint64_t ns)
{
	struct dtss_agent_action action;
	int stopped = 0;

	ck_assert_int_eq(dtss_agent_tick(a, (struct dtss_time){ .mono_ns = SENT_NS + ns }), 0);
	while (dtss_agent_next_action(a, &action))
		stopped |= action.type == DTSS_AGENT_STOP;
	return stopped;
}

/* It is called often enough not to think that it stood still. */
static void stays_awake(struct dtss_agent *a, uint64_t until_ns)
{
	uint64_t ns;

	for (ns = 0; ns < until_ns; ns += 900 * SIM_MS)
		ck_assert(!stops(a, ns));
}

START_TEST(the_judge_and_an_agent_agree_when_a_lease_is_nearly_over)
{
	struct dtss_agent_config cfg = { .size = sizeof cfg, .name = "a", .incarnation = INCARNATION, .max_tasks = 1 };
	uint64_t lease_ms;

	cfg.kill_grace_ms = WORKER_KILL_GRACE_MS;
	for (lease_ms = 2; lease_ms <= LEASE_MS_MAX; lease_ms++) {
		struct dtss_message m = assignment(lease_ms);
		uint64_t term_ns = judge_says_ns(lease_ms);
		struct dtss_agent *a;

		ck_assert_uint_ge(term_ns, lease_ms / 2 * SIM_MS);
		ck_assert_int_eq(dtss_agent_create(&a, &cfg, dtss_mem_libc()), 0);
		ck_assert(!stops(a, 0)); /* and the heartbeat is sent */
		ck_assert_int_eq(dtss_agent_message(a, (struct dtss_time){ .mono_ns = SENT_NS }, &m), 0);
		ck_assert(!stops(a, 0)); /* and it is started */
		stays_awake(a, term_ns);
		ck_assert_msg(!stops(a, term_ns - 1), "a lease of %d ms: earlier than that", (int)lease_ms);
		ck_assert_msg(stops(a, term_ns), "a lease of %d ms: later than that", (int)lease_ms);
		dtss_agent_destroy(a);
	}
}
END_TEST

/* Whether nine tenths of the lease are just below or just above the grace, the process has half of the lease. */
START_TEST(a_lease_of_just_more_than_the_grace_ends_when_the_agent_says)
{
	static const struct {
		uint64_t lease_ms, at_ms;
		const char *id;
	} of[] = { { 2223, 1111, "" }, { 2223, 1300, "X6" }, { 2224, 1112, "" }, { 2224, 1300, "X6" } };
	struct sim_proc p = { .task = 1, .fence = 1 };

	(void)judge_says_ns(of[_i].lease_ms);
	s->true_ns = SENT_NS + of[_i].at_ms * SIM_MS;
	judge_outlived(s, 0, &p);
	ck_assert_str_eq(s->violation.id ? s->violation.id : "", of[_i].id);
}
END_TEST

/* Sends the message through the simulated worker, so that its agent decides whether to drop it. */
static void deliver(uint64_t at_s, const struct dtss_message *m)
{
	struct sim_item *item = agenda_item(s, SIM_ITEM_MESSAGE, SIM_PLACE_SCHEDULERS, SIM_PLACE_WORKERS);

	item->len = (uint32_t)dtss_message_encode(m, NULL, 0);
	item->bytes = arena_alloc(&s->arena, item->len);
	ck_assert_uint_eq(dtss_message_encode(m, item->bytes, item->len), item->len);
	s->net.under_way[item->to]++;
	s->true_ns = at_s * SIM_S;
	worker_message(s, item);
}

static void deliver_assignment(uint64_t at_s, uint64_t fence, uint64_t epoch)
{
	struct dtss_message m = assignment(5000);

	m.u.assign.task.v = m.u.assign.fence = fence;
	m.u.assign.epoch = epoch;
	m.u.assign.heartbeat = 0;
	deliver(at_s, &m);
}

/* The attempt with fencing token 1 is assigned in epoch 1, at 10 s. That leader's grace period ends at grace_s. */
static void assign_with_grace(uint64_t grace_s)
{
	struct dtss_agent_config cfg = { .size = sizeof cfg, .name = "a", .incarnation = INCARNATION, .max_tasks = 1 };
	struct sim_worker *w = &s->workers[0];

	ck_assert_int_eq(dtss_agent_create(&w->agent, &cfg, dtss_mem_libc()), 0);
	/* A draining agent holds the attempt but starts no process, which would need a task in the checker. */
	ck_assert_int_eq(dtss_agent_drain(w->agent, clock_now(s, SIM_PLACE_WORKERS), 0), 0);
	w->absent = (struct judge_absent){ .epoch = 1, .leave_epoch = 1, .leave_ns = grace_s * SIM_S };
	deliver_assignment(10, 1, 1);
}

static void assert_lease_counts_from(uint64_t from_s)
{
	struct sim_proc p = { .task = 1, .fence = 1 };

	s->true_ns = from_s * SIM_S + judge_term_ns(s->sched_cfg.lease_ms);
	judge_outlived(s, 0, &p);
	ck_assert_ptr_null(s->violation.id);
	s->true_ns += SIM_S * 3 / 2;
	judge_outlived(s, 0, &p);
	ck_assert_pstr_eq(s->violation.id, "X6");
}

START_TEST(a_duplicate_assignment_does_not_extend_the_lease)
{
	assign_with_grace(0);
	deliver_assignment(12, 1, 1);
	assert_lease_counts_from(10);
}
END_TEST

START_TEST(a_duplicate_from_the_next_leader_does_not_end_the_grace_period)
{
	assign_with_grace(30);
	deliver_assignment(20, 1, 2);
	assert_lease_counts_from(30);
}
END_TEST

START_TEST(a_duplicate_does_not_change_the_lease_after_the_grace_period)
{
	assign_with_grace(30);
	deliver_assignment(20, 2, 2);
	deliver_assignment(22, 1, 2);
	assert_lease_counts_from(20);
}
END_TEST

START_TEST(a_stop_request_ends_the_grace_period_only_for_its_incarnation)
{
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_STOP };

	m.u.stop.task.v = m.u.stop.fence = m.u.stop.epoch = 2;
	m.u.stop.incarnation = _i ? INCARNATION : INCARNATION - 1;
	assign_with_grace(30);
	deliver(20, &m);
	assert_lease_counts_from(_i ? 20 : 30);
}
END_TEST

Suite *suite_unit_sim_judge_lease(void)
{
	Suite *suite = suite_create("unit_sim_judge_lease");
	TCase *c = tcase_create("lease");

	tcase_add_checked_fixture(c, init, fini);
	tcase_add_test(c, the_judge_and_an_agent_agree_when_a_lease_is_nearly_over);
	tcase_add_loop_test(c, a_lease_of_just_more_than_the_grace_ends_when_the_agent_says, 0, 4);
	tcase_add_test(c, a_duplicate_assignment_does_not_extend_the_lease);
	tcase_add_test(c, a_duplicate_from_the_next_leader_does_not_end_the_grace_period);
	tcase_add_test(c, a_duplicate_does_not_change_the_lease_after_the_grace_period);
	tcase_add_loop_test(c, a_stop_request_ends_the_grace_period_only_for_its_incarnation, 0, 2);
	suite_add_tcase(suite, c);
	return suite;
}
