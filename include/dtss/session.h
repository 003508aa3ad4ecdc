/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SESSION_H
#define DTSS_SESSION_H

#include <stdint.h>
#include <dtss/node.h>

/* The sessions that a server has ended before their expiry. See dtss_node_end_session(3). */
#define DTSS_SESSIONS_ENDED_MAX 1024

#ifdef __cplusplus
extern "C" {
#endif

/* Records that a session has ended. Returns 0 once that is durable, and until then DTSS_E_AGAIN: call it again after a step.
 * Other errors are those of a request that writes. */
DTSS_API int dtss_node_end_session(struct dtss_node *node, struct dtss_time now, uint64_t id, int64_t expires_ns);
/* Returns 1 if the session has ended, or 0. It works on a standby. DTSS_E_AGAIN: the store is not loaded. */
DTSS_API int dtss_node_session_ended(struct dtss_node *node, uint64_t id, int64_t expires_ns);

#ifdef __cplusplus
}
#endif
#endif
