/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_STANDBY_H
#define DTSSD_STANDBY_H

struct exchange;

/* If this member does not lead and the route needs the leader, responds with 307 or 503 and returns 1. */
int standby_refuses(struct exchange *x);
/* Adds to the response that this scheduler does not lead, if that is so. Agents keep their tasks running on the strength of it. */
void standby_report(struct exchange *x);
/* On the leader of a cluster, adds the epoch to the response. It tells a client that a failover is possible. */
void leader_report(struct exchange *x);

#endif
