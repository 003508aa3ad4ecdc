/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_GRACE_H
#define DTSS_NODE_GRACE_H

#include <dtss/node.h>
#include "codec/members.h"

#define GRACE_RECORD "members"    /* the name of the stored value */
#define GRACE_RECORD_HEAD 8       /* bytes of its orphan_ms, which the acknowledged URLs follow */
#define GRACE_GONE_MS 10000       /* without a registration, after which a member leaves the list */
#define GRACE_CHECK_MS 100        /* between two looks at the members and the acknowledgements */
#define GRACE_STANDBY_MS_MAX 3000 /* the age and the lag up to which a standby counts as current */

struct grace_member {
	uint64_t seen_ns;     /* its last registration, or when this node began to lead */
	uint8_t acknowledged; /* 1: it is in the stored record */
	char url[DTSS_MEMBER_URL_MAX + 1];
};

struct node_grace {
	struct grace_member members[DTSS_MEMBERS_MAX]; /* the list that agents are sent */
	size_t count;
	uint32_t version;
	uint8_t saved;        /* 1: the engine has the record that goes with the list */
	uint8_t is_first;     /* 1: there was no record when this node began to lead */
	uint64_t epoch;       /* in which the version counts */
	uint64_t grace_ms;    /* that agents are granted with this version */
	uint64_t orphan_ms;   /* the longest grace period that an agent may rely on */
	uint64_t seq;         /* The list is not sent before this event is stored. */
	uint64_t joined_ns;   /* when this node first read the members; 0: it has not */
	uint64_t check_ns;    /* when to look again */
	uint64_t leave_after; /* The node leaves after a MEMBER with a greater serial has completed; 0: it stays. */
	char text[GRACE_RECORD_HEAD + MEMBERS_TEXT_MAX + 1]; /* scratch space */
};

/* All of these accept a node whose store is not shared. */
int node_grace_lead(struct dtss_node *n, struct dtss_time now); /* right after the engine has begun to lead */
void node_grace_round(struct dtss_node *n, struct dtss_time now);
/* Sets the member list of a response to NULL or to a text that is valid until the next call. Returns the event that must be
 * stored before the response is sent. */
uint64_t node_grace_answer(struct dtss_node *n, struct dtss_message_answer *answer);
int node_grace_has_standby(const struct dtss_node *n); /* 1: another scheduler is ready to take over */
/* Only for the leader of a shared store. 1: the agents know all members, so a successor need not wait out a grace period. */
int node_grace_settled(const struct dtss_node *n);

#endif
