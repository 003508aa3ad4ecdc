/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_CONTRACT_SHARED_H
#define DTSS_STORE_CONTRACT_SHARED_H

#include "store/contract.h"
#include "store/ids_left.h"

/* Further rules of the store contract, for stores that several schedulers share. */

/* The result of MEMBER, with room for its arrays. */
struct contract_cluster {
	struct dtss_cluster cluster;
	struct dtss_member members[DTSS_MEMBERS_MAX];
	struct dtss_setting settings[DTSS_SETTINGS_MAX];
};

/* The value of the column member.state. Its upper half holds the wall clock. */
static inline uint64_t contract_member_state(const struct dtss_member *m)
{
	return m->state != 0 ? (uint64_t)m->reserved << 32 | m->state : 0;
}

/*
 * After a failover of the storage server, nobody knows which numbers the lost end of the log has handed out. Task IDs therefore
 * skip more than it can plausibly have used, by the rule of a restore: 100,000,000, plus 10,000 for each second since the last
 * surviving commit during the first week, and 100 for each second after that. No new fencing token is smaller than floor.
 */
static inline void contract_fork_advance(struct dtss_meta_record *meta, uint64_t age_ms, uint64_t floor)
{
	const uint64_t week_ms = UINT64_C(7) * 24 * 3600 * 1000, fast_ms = age_ms < week_ms ? age_ms : week_ms;
	uint64_t gap = UINT64_C(100000000) + fast_ms * 10 + (age_ms - fast_ms) / 10;
	uint64_t left = contract_ids_left(meta->next_task);

	meta->next_task += (meta->next_task == 0) + (gap < left / 2 ? gap : left / 2);
	meta->next_worker += meta->next_worker == 0;
	/* Microseconds since 1970 stay below 2^53, the limit of JSON, until the year 2255. */
	meta->fence = meta->fence + gap > floor ? meta->fence + gap : floor;
}

#endif
