/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RELAY_TUNNEL_H
#define DTSSD_RELAY_TUNNEL_H

#include "dtssd/relay/frame.h"
#include "dtssd/http/server.h"

/*
 * Runs an exchange's route in a given cell, with the caller's rights, and reads the response:
 *
 *	client ── HTTP or gRPC ──► tunnel ── DTSS_REQUEST_RELAY over the peer link ──► host.c ──► the route's handler
 *
 * The owner sets ask and cell. It passes each response of the node to tunnel_answered(), and calls tunnel_pump() at least
 * every RELAY_POLL_MS.
 */
struct tunnel {
	struct ask ask;
	uint32_t cell;
	int is_open;
	int is_asking; /* The node has a request of this tunnel, which must therefore stay where it is. */
	enum frame_state state;
	unsigned status; /* 0: The head has not arrived. */
	int is_stream;
	struct problem problem; /* of an error response, or the reason for FRAME_CUT */
	struct text headers;    /* names and values, as in a frame */
	struct text body;       /* received */
	size_t taken;           /* bytes of body that the owner has used */
	/* private */
	uint64_t session;
	uint64_t received;
	uint64_t asked_ns;
};

/* Sends the exchange's query. If after is not NULL, it replaces the parameter of that name. last_id may be NULL. */
void tunnel_open(struct tunnel *t, const char *after, const char *last_id);
void tunnel_answered(struct tunnel *t, const struct dtss_answer *answer);
/* Asks for more of the response or, if wants_more is 0, only keeps the session alive. */
void tunnel_pump(struct tunnel *t, int wants_more);
/* Ends the session, and sets FRAME_CUT. */
void tunnel_abandon(struct tunnel *t);
/* The tunnel must not be asking. It can be opened again afterwards. */
void tunnel_close(struct tunnel *t);
/* Sends "touch" or "expect" (see frame.h) if the task belongs to another cell. Returns 0 if it belongs to this one. */
int tunnel_notify(struct server *s, const char *operation, uint64_t task);

#endif
