/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include "support/rand.h"

Suite *suite_torture_jumps(void);

/*
 * S18: the same verbs at the same moments, once by a wall clock that goes with them, and once by one that is set every few
 * seconds. Backoffs, deadlines, run timeouts, leases and silences are relative: each fires at the same moment in both.
 */
#define STEPS 3000
#define EVENTS_MAX 20000
#define MS UINT64_C(1000000)

struct fired {
	uint64_t at_ns;
	uint64_t task, worker;
	uint32_t type, from, to, cause;
};

struct twin {
	struct dtss_sched *s;
	struct dtss_time now;
	struct rand rnd, jumps;
	uint64_t number, fence_seen;
	struct dtss_held held[8];
	size_t held_count;
	struct fired fired[EVENTS_MAX];
	size_t count;
};

static struct twin steady, jumping;

static void submit(struct twin *t)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = "job" };
	dtss_task_id id;

	spec.start_deadline_ms = rand_below(&t->rnd, 2) * (1 + rand_below(&t->rnd, 60000));
	spec.timeout_ms = rand_below(&t->rnd, 2) * (1 + rand_below(&t->rnd, 20000));
	spec.retry.attempts_max = 1 + (uint32_t)rand_below(&t->rnd, 4);
	ck_assert_int_eq(dtss_sched_submit(t->s, t->now, &spec, &id), 0);
}

static void beat(struct twin *t)
{
	struct dtss_heartbeat hb = { .size = sizeof hb, .name = "w", .kind = DTSS_WORKER_AGENT, .incarnation = 1 };

	hb.number = ++t->number;
	hb.fence_seen = t->fence_seen;
	hb.max_tasks = 8;
	hb.used = (uint32_t)t->held_count;
	hb.address = "";
	hb.held = t->held;
	hb.held_count = t->held_count;
	hb.epoch = 1;
	ck_assert_int_eq(dtss_sched_heartbeat(t->s, t->now, &hb), 0);
}

/* One of those that it has has started, or failed. */
static void report(struct twin *t)
{
	struct dtss_report r = { .size = sizeof r, .kind = DTSS_REPORT_STARTED };
	struct dtss_held *h;

	if (t->held_count == 0)
		return;
	h = &t->held[rand_below(&t->rnd, t->held_count)];
	r.task = h->task;
	r.fence = h->fence;
	r.attempt = h->attempt;
	if (h->state == DTSS_ATTEMPT_RUNNING) {
		r.kind = DTSS_REPORT_ENDED;
		r.outcome.cause = DTSS_CAUSE_EXIT;
		r.outcome.exit_code = 1;
		*h = t->held[--t->held_count];
	} else {
		h->state = DTSS_ATTEMPT_RUNNING;
	}
	(void)dtss_sched_report(t->s, t->now, &r); /* it may come too late */
}

static void take(struct twin *t, const struct dtss_action *a)
{
	const struct dtss_event *e = &a->u.event;
	const struct dtss_message_assign *m;

	if (a->type == DTSS_ACTION_EVENT) {
		ck_assert_uint_lt(t->count, EVENTS_MAX);
		t->fired[t->count++] =
			(struct fired){ t->now.mono_ns, e->task, e->worker, e->type, e->from, e->to, e->cause };
	} else if (a->u.send.message->type == DTSS_MESSAGE_ASSIGN && t->held_count < 8) {
		m = &a->u.send.message->u.assign;
		t->held[t->held_count++] = (struct dtss_held){ m->task, m->fence, m->attempt, DTSS_ATTEMPT_LEASED };
		t->fence_seen = m->fence;
	}
}

static void settle(struct twin *t)
{
	struct dtss_batch b = { .size = sizeof b };
	struct dtss_action a;

	while (dtss_sched_next_ns(t->s) <= t->now.mono_ns)
		ck_assert_int_eq(dtss_sched_tick(t->s, t->now), 0);
	while (dtss_sched_batch(t->s, &b))
		dtss_sched_stored(t->s, t->now, b.last_seq);
	while (dtss_sched_next_action(t->s, &a))
		take(t, &a);
}

static void play(struct twin *t, unsigned seed, int jumps)
{
	struct dtss_config cfg = { .size = sizeof cfg, .seed = seed };

	memset(t, 0, sizeof *t);
	t->rnd.state = seed;
	t->jumps.state = seed + 1000;
	t->now = (struct dtss_time){ 5000000 * MS, INT64_C(1700000000) * 1000000000 };
	ck_assert_int_eq(dtss_sched_create(&t->s, &cfg, dtss_mem_libc()), 0);
	ck_assert_int_eq(dtss_sched_lead(t->s, t->now, 1), 0);
	for (int i = 0; i < STEPS; i++) {
		uint64_t ns = (1 + rand_below(&t->rnd, 900)) * MS, what = rand_below(&t->rnd, 8);

		t->now.mono_ns += ns;
		t->now.wall_ns += (int64_t)ns;
		if (jumps && rand_below(&t->jumps, 8) == 0)
			t->now.wall_ns += ((int64_t)rand_below(&t->jumps, 200000) - 100000) * 1000000000;
		if (what == 0)
			submit(t);
		else if (what < 4 && i / 100 % 5 != 4) /* now and then it is silent for long */
			beat(t);
		else
			report(t);
		settle(t);
	}
	dtss_sched_destroy(t->s);
}

START_TEST(what_is_relative_does_not_care_for_the_wall_clock)
{
	play(&steady, 1 + (unsigned)_i, 0);
	play(&jumping, 1 + (unsigned)_i, 1);
	ck_assert_uint_gt(steady.count, 500);
	for (size_t i = 0; i < steady.count && i < jumping.count; i++)
		ck_assert_msg(memcmp(&steady.fired[i], &jumping.fired[i], sizeof steady.fired[i]) == 0,
			      "seed %d, event %zu: task %llu at %llu, and at %llu by the other", 1 + _i, i,
			      (unsigned long long)steady.fired[i].task, (unsigned long long)steady.fired[i].at_ns,
			      (unsigned long long)jumping.fired[i].at_ns);
	ck_assert_uint_eq(steady.count, jumping.count);
}
END_TEST

Suite *suite_torture_jumps(void)
{
	Suite *s = suite_create("torture_jumps");
	TCase *c = tcase_create("jumps");

	tcase_add_loop_test(c, what_is_relative_does_not_care_for_the_wall_clock, 0, 8);
	suite_add_tcase(s, c);
	return s;
}
