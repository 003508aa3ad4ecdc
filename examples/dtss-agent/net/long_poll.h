/* SPDX-License-Identifier: MIT */
#ifndef AGENT_LONG_POLL_H
#define AGENT_LONG_POLL_H

#include "dtss-agent/net/transport.h"

/*
 * The worker's end of a transport over HTTP: each heartbeat is a POST /api/v2/workers/NAME/poll, which the scheduler holds
 * until it has something for us, or the next heartbeat is due. A newer one overtakes those under way; all their answers
 * count. The client is borrowed, and may carry other requests too.
 */
int long_poll_open(struct dtss_transport **ret_transport, struct post_client *client, const char *name);
/* Gives up the polls under way, and forgets how the last one went. */
void long_poll_reset(struct dtss_transport *transport);
/* The same, before the client moves to another address. That address's refusals count only after it has responded. */
void long_poll_move(struct dtss_transport *transport);

/* These four do what their namesakes in transport.h say. */
uint64_t long_poll_step(struct dtss_transport *transport, uint64_t now_ns);
uint64_t long_poll_lost_ns(const struct dtss_transport *transport);
uint64_t long_poll_refused(struct dtss_transport *transport);
enum agent_link long_poll_link(const struct dtss_transport *transport, long *ret_status, const char **ret_why);

#endif
