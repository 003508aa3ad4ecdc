/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CONNECTION_H
#define DTSS_CONNECTION_H

#include <dtss/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * For a transport with connections: the one that brought the heartbeat with this number has closed. The worker gets no new
 * task until its next heartbeat, and keeps its leases. The call does nothing if the node does not lead, or has accepted a
 * later heartbeat. dtss_guest_close() does this for a link.
 */
DTSS_API void dtss_node_connection_closed(struct dtss_node *node, struct dtss_time now, const char *worker,
					  uint64_t incarnation, uint64_t heartbeat);

#ifdef __cplusplus
}
#endif
#endif
