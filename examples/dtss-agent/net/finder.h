/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FINDER_H
#define AGENT_FINDER_H

#include <dtss.h>
#include "dtss-agent/base/state.h"
#include "dtss-agent/net/addresses.h"

/*
 * Finds the leader of a cluster. While the transport has lost its scheduler, every known address is probed with GET /readyz,
 * which needs no token:
 *
 *	200                                  the transport moves there
 *	a Dtss-Leader header, or a refusal   the engine is told that this member does not lead, and whom it names
 *	a Dtss-Leader that is not known      GET /api/v2/cluster, with the token, names the members
 *
 * An agent with one address and a scheduler without a cluster sends no probe.
 */
struct finder {
	struct addresses addresses; /* empty if the scheduler is given as a store file */
	struct address *current;    /* where the transport goes */
	struct post_client *client;
	struct dtss_transport *transport;
	struct dtss_agent *engine;
	struct post ask;   /* for the members */
	long ask_status;   /* of the last one, which was logged if it was an error */
	uint64_t since_ns; /* when the leader was lost; 0: it is not */
	uint64_t lease_ms;
	char named[DTSS_MEMBER_URL_MAX + 1]; /* the last leader that a standby has named */
	uint64_t named_ns;                   /* when that probe began */
	char *shared_url; /* the URL after the last move, in memory that the guard process shares; "": it has not moved */
};

/* Also initializes the client. The caller then sets transport and engine. 0, or -1. */
int finder_open(struct finder *f, struct post_client *client, const char *server, const char *token);
void finder_close(struct finder *f);
/* Takes over the engine's member list, after the engine has had this answer. */
void finder_learn(struct finder *f, const struct dtss_message_answer *answer);
/* Handles the probes that have ended, and begins those that are due. */
void finder_step(struct finder *f, struct dtss_time now);
/* After a TLS failure at the current address: returns 1 if every other address has had one too. */
int finder_tls_failed(const struct finder *f);
/* Names the members that have prevented the renewal of leases. */
void finder_log_silent(const struct finder *f, uint64_t now_ns);
/* Saves or restores the addresses; see base/state.h. */
void finder_transfer(struct finder *f, struct state s);
uint64_t finder_next_ns(const struct finder *f); /* when to call finder_step() at the latest; DTSS_NEVER */

#endif
