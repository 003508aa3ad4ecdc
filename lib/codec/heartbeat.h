/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_HEARTBEAT_H
#define DTSS_CORE_HEARTBEAT_H

#include <dtss/error.h>
#include <dtss/message.h>

#define HEARTBEAT_HELD_MAX (2 * DTSS_WORKER_TASKS_MAX)

/* What is wrong with it, whoever sent it. DTSS_E_INVALID, DTSS_E_TOO_BIG; then ret_problem has static strings. */
int heartbeat_check(const struct dtss_heartbeat *hb, struct dtss_problem *ret_problem);

#endif
