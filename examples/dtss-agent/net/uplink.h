/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UPLINK_H
#define AGENT_UPLINK_H

#include <dtss.h>
#include "dtss-agent/net/post.h"

/*
 * The worker's end of a transport over a link, see dtss_link(7): messages are frames on one connection, and the scheduler
 * sends them when it has them. A link that breaks or times out is closed, and stays so until it is dialled again.
 * The client is borrowed, and its owner calls post_step().
 */
enum uplink_state { UPLINK_CLOSED, UPLINK_DIALLING, UPLINK_OPEN };

int uplink_open(struct dtss_transport **ret_transport, struct post_client *client);
/*
 * The link is silent when nothing at all comes for silence_ms while a heartbeat is unanswered. It is then closed, unless the
 * scheduler's machine has received the heartbeat. In that case it stays open until slow_ms have passed.
 */
void uplink_dial(struct dtss_transport *transport, uint64_t silence_ms, uint64_t slow_ms);
void uplink_hang_up(struct dtss_transport *transport);
/* Returns 1 if a response is overdue, or was overdue when the link was closed. */
int uplink_silent(const struct dtss_transport *transport);
enum uplink_state uplink_state(const struct dtss_transport *transport);
const char *uplink_why(const struct dtss_transport *transport); /* it is closed */
/* 1 when its descriptor is to be watched for room to write, too. */
int uplink_blocked(const struct dtss_transport *transport);
/* When to poll it even though its descriptor has no news; DTSS_NEVER. */
uint64_t uplink_next_ns(const struct dtss_transport *transport);

#endif
