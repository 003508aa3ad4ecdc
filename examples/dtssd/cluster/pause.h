/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CLUSTER_PAUSE_H
#define DTSSD_CLUSTER_PAUSE_H

#include "dtssd/http/server.h"

/* Logs each change of dtss_node_paused(). *logged is the value that was logged last, and starts at 0. */
void pause_log(const struct server *s, uint32_t *logged);
/* POST /cluster/resume. It responds like GET /cluster, once the change is durable. */
void api_cluster_resume(struct exchange *x);

#endif
