/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_JUDGE_RECOVERY_H
#define DTSS_SIM_JUDGE_RECOVERY_H

#include "sim/checker/judge_impl.h"

/* What a new leader must not decide before it has heard from its agents: S60 and S61. */

/* Call for each event that survives a promotion, and for each later one. */
void judge_restore_event(struct sim *s, const struct dtss_event *e);
/* Call for each assignment after a promotion. */
void judge_restore_grant(struct sim *s, const struct dtss_event *e);
/* Call when the operator resumes a paused leader. */
void judge_restore_resume(struct sim *s);
/* Call at the end of a run with a promotion, for the scheduler that leads. */
void judge_restore_end(struct sim *s, uint32_t leader);
/* Call after the events of a batch, and before judge_schedule_settle(). */
void judge_overlap_evidence(struct sim *s);
/* Call whenever the leader is at rest. Returns 1 if that schedule may be waiting for an earlier run's report, or for room in the store. */
int judge_may_await_report(struct sim *s, uint32_t which);
/* Call it when an attempt is listed or ends, because the leader may not have been at rest while that was in doubt. */
void judge_note_doubt(struct sim *s, const struct judge_task *t);

#endif
