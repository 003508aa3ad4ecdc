/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * S29: while a scheduler stood still, the silence of others was his own. What he had heard until then moves on by that
 * time, here as there, and all judgements about leases and silences follow from it.
 */
static void stood_later(uint64_t *at_ns, uint64_t ns, uint64_t now_ns)
{
	if (*at_ns && *at_ns < now_ns)
		*at_ns = now_ns - *at_ns > ns ? *at_ns + ns : now_ns;
}

static void stood_heard(struct judge_heard *h, uint64_t ns, uint64_t now_ns)
{
	uint32_t i;

	stood_later(&h->last_ns, ns, now_ns);
	stood_later(&h->any_ns, ns, now_ns);
	stood_later(&h->epoch_ns, ns, now_ns);
	for (i = 0; i < JUDGE_HEARD_MAX; i++)
		stood_later(&h->ring[i], ns, now_ns);
}

static void stood_live(struct sim *s, struct judge_task *t, uint64_t ns, uint64_t now_ns)
{
	struct judge_fence *f = judge_fence(s, t->fence);

	stood_later(&t->phase_ns, ns, now_ns);
	stood_later(&t->phase_max_ns, ns, now_ns);
	if (!f)
		return;
	stood_later(&f->renewed_ns, ns, now_ns);
	stood_later(&f->renewed_max_ns, ns, now_ns);
	stood_later(&f->told_ns, ns, now_ns);
	f->stood = 1;
	f->doubt_ns = 0;
}

uint64_t judge_after_takeover(const struct sim *s, uint32_t scheduler, uint64_t at_ns)
{
	stood_later(&at_ns, s->judge.took[scheduler].ns, s->judge.took[scheduler].until_ns);
	return at_ns;
}

/* What was decided before several of them may be stored after the last. */
uint64_t judge_counted(const struct sim *s, uint32_t scheduler, uint64_t at_ns)
{
	const struct judge_stood *stood = s->judge.stood[scheduler];
	uint32_t i;

	at_ns = judge_after_takeover(s, scheduler, at_ns);
	for (i = JUDGE_STOOD_MAX; i-- > 0;) /* the oldest first */
		if (stood[i].ns && at_ns < stood[i].until_ns)
			stood_later(&at_ns, stood[i].ns, stood[i].until_ns);
	return at_ns;
}

void judge_stood(struct sim *s, uint32_t scheduler, uint64_t since_ns, uint64_t now_ns)
{
	struct sim_judge *j = &s->judge;
	uint64_t ns = now_ns - since_ns;
	uint32_t i;

	if (since_ns >= now_ns || ns < JUDGE_STANDSTILL_MS * NS_PER_MS)
		return;
	SOMETIMES(s, SIM_PROBE_STOOD_STILL);
	memmove(&j->stood[scheduler][1], &j->stood[scheduler][0], (JUDGE_STOOD_MAX - 1) * sizeof **j->stood);
	j->stood[scheduler][0] = (struct judge_stood){ ns, now_ns };
	for (i = 0; i < j->worker_count; i++)
		stood_heard(&j->workers[i].heard[scheduler], ns, now_ns);
	if (scheduler != j->reign.scheduler)
		return;
	stood_later(&j->reign.lead_ns, ns, now_ns);
	for (i = 0; i < j->list_count[JUDGE_LIVE]; i++)
		stood_live(s, judge_task(s, j->live[i]), ns, now_ns);
}

void judge_woken(struct sim *s, uint32_t worker)
{
	struct sim_worker *w = &s->workers[worker];
	uint64_t now_ns = clock_now(s, SIM_PLACE_WORKERS + worker).mono_ns;
	uint64_t ns = now_ns > w->asked_ns ? now_ns - w->asked_ns : 0;
	size_t i;

	if (ns < JUDGE_STANDSTILL_MS * NS_PER_MS)
		return;
	SOMETIMES(s, SIM_PROBE_AGENT_STOOD_STILL);
	w->patience_ns = s->true_ns + DTSS_AGENT_ASK_MS * NS_PER_MS;
	for (i = 0; i < SIM_PROCS_MAX; i++) {
		if (w->procs[i].end_ns && w->procs[i].timeout_ns)
			w->procs[i].timeout_ns += ns;
		if (w->procs[i].end_ns && w->procs[i].began_ns)
			w->procs[i].began_ns += ns;
	}
}
