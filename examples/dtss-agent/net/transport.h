/* SPDX-License-Identifier: MIT */
#ifndef AGENT_TRANSPORT_H
#define AGENT_TRANSPORT_H

#include <dtss.h>
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/post.h"

/*
 * The agent's way to its scheduler: a link (uplink.h) wherever one is to be had, and long polls (long_poll.h) before, between
 * and instead. The client is borrowed, and may carry other requests too.
 */
int agent_transport_open(struct dtss_transport **ret_transport, struct post_client *client, const char *name,
			 int poll_only);

/* 1, once, when a heartbeat is needed now, with all reports that are not acknowledged. */
int agent_transport_wants_heartbeat(struct dtss_transport *transport);

/* 1 when its descriptor is to be watched for room to write, too. */
int agent_transport_blocked(const struct dtss_transport *transport);

enum agent_link {
	AGENT_LINK_UNKNOWN = 0, /* not yet an answer, nor a failure */
	AGENT_LINK_UP = 1,
	AGENT_LINK_DOWN = 2,   /* tried again with each heartbeat, and in between */
	AGENT_LINK_REFUSED = 3 /* the scheduler is there and does not take us */
};

#define AGENT_STATUS_TLS (-1) /* in place of an HTTP status: AGENT_LINK_DOWN after a TLS failure with a known cause */

/* Sends again what is due to be. When to call it next; DTSS_NEVER. */
uint64_t agent_transport_step(struct dtss_transport *transport, uint64_t now_ns);

/* 1 while the link is open but a response is overdue. Another connection to that scheduler would only add to its load. */
int agent_transport_slow(const struct dtss_transport *transport);

/* From when the scheduler counts as lost, unless it responds first: 0 if it already does, or DTSS_NEVER. */
uint64_t agent_transport_lost_ns(const struct dtss_transport *transport);

/* Gives up the link and the polls, and begins again at this URL. 0, or -1: no memory, and the URL stays. */
int agent_transport_move(struct dtss_transport *transport, const char *url);

/* How long a scheduler may leave a heartbeat unanswered before it counts as lost. */
static inline uint64_t agent_silence_ms(uint64_t lease_ms)
{
	return lease_ms / LINK_SILENCE_SHARE < LINK_SILENCE_MS_MAX ? lease_ms / LINK_SILENCE_SHARE :
								     LINK_SILENCE_MS_MAX;
}

/* When a heartbeat was begun that every address of the scheduler refused; 0: none since the last call. */
uint64_t agent_transport_refused(struct dtss_transport *transport);

/* How it stands, and the sentence for people that goes with it: valid until the next call. */
enum agent_link agent_transport_link(const struct dtss_transport *transport, long *ret_status, const char **ret_why);

#endif
