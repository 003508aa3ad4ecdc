/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_KEPT_JOBS_H
#define DTSS_NODE_KEPT_JOBS_H

#include "node/ops/ops.h"

/*
 * S33: retention keeps a task that an unfinished job waits for, and the children of an unfinished job, because the job has yet to
 * read their results. The children of a job that a retry could continue do not expire by age either. A store that is far beyond
 * its size limit does not keep children. An unfinished job that has a mailbox also keeps its earlier tries.
 *
 * Returns 1 if it has declined the removal r, which retention has requested, or has taken it over to read the parent. In
 * that case, it looks the task up again if the task may go.
 */
int node_jobs_keep(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct node_found *found);

#endif
