/* SPDX-License-Identifier: MIT */
#ifndef DTSS_AGENT_TUNE_H
#define DTSS_AGENT_TUNE_H

#include <dtss/agent.h>
#include <dtss/outcome.h>

/* Settings that only the in-process worker needs. */

/* Replaces all tags, including the release tag. The array is borrowed until the next call or until the agent is freed. */
void agent_retag(struct dtss_agent *a, struct dtss_time now, const char **tags, size_t count);
/* Lets the report of a start wait this long, so that a brief attempt reports its start and its end together. */
void agent_delay_starts(struct dtss_agent *a, uint32_t ms);
/* Replaces the outcome of an attempt whose report the scheduler has not applied, and reports it again.
 * libdtss exports this for libdtss-sim of the same version. */
DTSS_API void dtss_private_amend(struct dtss_agent *a, struct dtss_time now, uint64_t fence,
				 const struct dtss_outcome *outcome);
/* Like dtss_agent_ended(). The agent sets the digest, the usage and the duration itself. */
int agent_ended(struct dtss_agent *a, struct dtss_time now, uint64_t fence, struct dtss_typed_outcome o);
/*
 * Like dtss_agent_work_done(), for a driver whose last call may be long ago. mono_ns 0: the time is unknown. Returns 1 if
 * the work was so brief that its report may wait for others, and 0 if it should be sent at once.
 */
int agent_work_done_at(struct dtss_agent *a, uint64_t fence, uint64_t mono_ns);
/* Sets or shortens the stop deadline; see dtss_node_stop_by(). */
void agent_stop_by(struct dtss_agent *a, struct dtss_time now, uint64_t stop_ms);
/* Returns the history in the attempt's assignment, or 0 if the agent does not hold the attempt. */
uint32_t agent_history(const struct dtss_agent *a, uint64_t fence);
/* Returns has_alternative of the attempt's assignment, or 0 if the agent does not hold the attempt. */
int agent_has_alternative(const struct dtss_agent *a, uint64_t fence);
/* Returns the length of a lease, or 0 if the agent holds no attempt. */
uint64_t agent_held_lease_ms(const struct dtss_agent *a);
/* Records the release of the scheduler that leads in this epoch. 0: it states none, and is then never too old. */
void agent_release_learn(struct dtss_agent *a, uint64_t epoch, uint32_t release);
/* Returns 1 if the release that was recorded last is below the worker's own. The agent then offers no slot. */
int agent_scheduler_is_too_old(const struct dtss_agent *a);
uint32_t agent_prefetched(const struct dtss_agent *a); /* the number of attempts that wait for a slot */
/* Starts the first of them, for a driver that has a free slot but has not yet reported the last end. Returns 1, or 0. */
int agent_prefetch_pull(struct dtss_agent *a, struct dtss_time now);

#endif
