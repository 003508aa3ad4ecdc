/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "node/kernel/cluster/gate.h"
#include "sim/sim.h"

/*
 * S74, the release gate. In some runs, a scheduler of an earlier release crashes just before the first scheduler starts, and its
 * entry stays in the list of members.
 */
#define GATE_SEEDS 16 /* Of so many seeds, one has a member of the last release, and one has an older member. */

uint32_t shared_gate_crashed_release(const struct sim *s)
{
	if (s->shared.gentle || s->sched_cfg.seed % GATE_SEEDS > 1)
		return 0;
	return GATE_LAST_RELEASE - (uint32_t)(s->sched_cfg.seed % GATE_SEEDS);
}

static int gate_batch_has(const struct dtss_batch *batch, const char *marker)
{
	for (size_t i = 0; i < batch->record_count; i++) {
		const struct dtss_record *r = &batch->records[i];

		if (r->kind == DTSS_RECORD_VALUE && r->key_len == strlen(marker) &&
		    memcmp(r->key, marker, r->key_len) == 0)
			return 1;
	}
	return 0;
}

void shared_gate_check(struct sim *s, const struct dtss_batch *batch)
{
	const struct sim_shared *sh = &s->shared;
	const uint64_t now_ns = clock_now(s, SIM_PLACE_STORE).mono_ns;

	if (sh->head_seq == 0 && !gate_batch_has(batch, RECORD_VALUE_RELEASE_9))
		sim_violate(s, "S74", "the first batch does not lock out the older releases", batch->last_seq, 0);
	for (size_t i = 0; i < sh->member_count; i++) {
		const uint32_t release = sh->members[i].member.release & UINT16_MAX; /* The upper half has features. */
		const uint64_t silent_ms = (now_ns - sh->members[i].registered_ns) / SIM_MS;

		if (release == GATE_LAST_RELEASE && gate_batch_has(batch, RECORD_VALUE_RELEASE_10))
			sim_violate(s, "S74", "the gate opened beside a member of the last release", batch->last_seq,
				    i);
		if (release < GATE_LAST_RELEASE && silent_ms < GATE_SETTLE_MS)
			sim_violate(s, "S74", "a scheduler led beside a member that is too old", batch->last_seq, i);
		if (release == GATE_LAST_RELEASE)
			SOMETIMES(s, SIM_PROBE_GATE_CLOSED);
		if (release < GATE_LAST_RELEASE)
			SOMETIMES(s, SIM_PROBE_GATE_OUTLASTED);
	}
}
