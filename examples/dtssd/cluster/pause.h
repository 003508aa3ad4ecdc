/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CLUSTER_PAUSE_H
#define DTSSD_CLUSTER_PAUSE_H

#include "dtssd/http/server.h"

#define PAUSE_OPERATOR_TEXT                                                                                            \
	"the scheduler is paused (dtssd --paused): it starts no tasks, runs no schedules and removes nothing; run dtss cluster resume"
#define PAUSE_RESTORE_TEXT                                                                                              \
	"the store was restored: no task starts until the workers have reported and have stopped their earlier tasks; " \
	"a missing worker is waited for until its lease ends, which for an extended lease takes longer than away_ms; "  \
	"for each offline worker that will not return, run: dtss workers forget WORKER"

/* Logs each change of dtss_node_paused(). *logged is the value that was logged last, and starts at 0. */
void pause_log(const struct server *s, uint32_t *logged);
/* POST /cluster/resume. It responds like GET /cluster, once the change is durable. */
void api_cluster_resume(struct exchange *x);

#endif
