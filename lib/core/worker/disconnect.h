/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_DISCONNECT_H
#define DTSS_CORE_DISCONNECT_H

#include <dtss/sched.h>

/* Returns 1 if the worker has this incarnation, and no heartbeat with a higher number was accepted from it. */
int disconnect_is_current(const struct dtss_sched *s, const char *name, uint64_t incarnation, uint64_t heartbeat);
/*
 * Makes an online worker suspicious until its next heartbeat. Its leases stay, and nothing is stored. An error changes nothing:
 * DTSS_E_NOT_LEADER, DTSS_E_NOT_FOUND, or DTSS_E_STATE if the worker is not online or has finished its shutdown.
 */
int disconnect_worker(struct dtss_sched *s, struct dtss_time now, const char *name);

#endif
