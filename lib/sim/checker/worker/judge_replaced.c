/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "sim/checker/judge_impl.h"

/* X6: a newer process of a worker ends the leases of an older one only with proof that the older one is dead. */

uint64_t judge_replaces(const char *const *tags, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (strncmp(tags[i], DTSS_TAG_REPLACES, sizeof DTSS_TAG_REPLACES - 1) == 0)
			return strtoull(tags[i] + sizeof DTSS_TAG_REPLACES - 1, NULL, 10);
	return 0;
}

int judge_proven_dead(const struct judge_worker *w, uint64_t incarnation)
{
	for (size_t i = 0; i < JUDGE_PROVEN_MAX; i++)
		if (w->proven[i] == incarnation)
			return 1;
	return 0;
}

void judge_proof_heard(struct judge_worker *w, const struct dtss_heartbeat *hb)
{
	const uint64_t dead[] = { hb->incarnation - 1, judge_replaces(hb->tags, hb->tag_count) };

	for (size_t i = 0; i < sizeof dead / sizeof *dead; i++)
		if (dead[i] && !judge_proven_dead(w, dead[i]))
			w->proven[w->proven_count++ % JUDGE_PROVEN_MAX] = dead[i];
}

int judge_has_twin(struct sim *s, const struct judge_worker *w, uint64_t incarnation, uint64_t replaces)
{
	const struct sim_judge *j = &s->judge;

	for (uint32_t i = 0; i < j->list_count[JUDGE_LIVE]; i++) {
		const struct judge_fence *f = judge_fence(s, j->tasks[JUDGE_AT(j->live[i])].fence);

		if (f && &j->workers[f->worker] == w && f->incarnation + 1 < incarnation && f->incarnation != replaces)
			return 1;
	}
	return 0;
}
