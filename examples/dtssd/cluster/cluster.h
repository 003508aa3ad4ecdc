/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CLUSTER_H
#define DTSSD_CLUSTER_H

#include <dtss.h>
#include "dtssd/member/membership.h"

struct server;
struct settings;

/* Chooses the holder name. */
void membership_init(struct membership *m, const struct settings *settings);
/* Call after each step of the node. Logs what has changed, and interrupts the clients if the leadership has ended. */
void membership_update(struct server *s);

/* Returns 1 if the members were read recently, and the store has not failed since. */
int membership_is_current(const struct membership *m, uint64_t now_ns);
/* A scheduler that was killed and started again has two entries for a while. Returns 1 for the older one, and for own_url. */
int membership_is_replaced(const struct dtss_cluster *cluster, const struct dtss_member *member, const char *own_url);
/* Returns the number of members that have gone silent without leaving the cluster; 0 if the store is not shared. */
size_t membership_count_missing(const struct server *s);

/* Call when the cluster's settings have changed. Warns if a failover would restart tasks. lead_ms 0 is the default. */
void membership_check_timing(struct membership *m, const struct dtss_config *sched, uint64_t lead_ms);

#endif
