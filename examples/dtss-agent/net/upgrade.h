/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UPGRADE_H
#define AGENT_UPGRADE_H

#include "common/text.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/post.h"

/*
 * A connection that libcurl makes, with TLS if the URL says so, and that an HTTP upgrade turns into a stream of bytes.
 * No function waits.
 *
 *	CLOSED ── begin ──► CONNECTING ── GET /api/v2/link ──► ASKING ── 101 ──► OPEN
 *	   ▲────────────────────┴───────── any failure ──────────┴────────────────┘
 */
enum upgrade_state { UPGRADE_CLOSED, UPGRADE_CONNECTING, UPGRADE_ASKING, UPGRADE_OPEN };

struct upgrade {
	struct post_client *client;
	struct post post;
	enum upgrade_state state;
	int fd;          /* libcurl's socket, from ASKING on */
	int direct;      /* the scheduler itself answered, and no proxy */
	int unread;      /* the last read stopped at its limit, and TLS may hold bytes that the socket does not show */
	struct text in;  /* received and not yet used */
	struct text out; /* not yet sent */
	char record[LINK_RECORD_SIZE]; /* a copy of its first bytes, while the connection does not take them */
	size_t record_len;
	char why[CURL_ERROR_SIZE]; /* why it was closed */
};

void upgrade_begin(struct upgrade *u);
/* Goes on with the handshake, and adds to u->in what has come. Returns how many bytes came. */
size_t upgrade_read(struct upgrade *u);
/* The first len bytes of u->in are no longer needed. */
void upgrade_used(struct upgrade *u, size_t len);
/* Sends as much of u->out as the connection takes. */
void upgrade_write(struct upgrade *u);
/* What an open connection has received stays in u->in until the next one begins. */
void upgrade_close(struct upgrade *u, const char *why);
void upgrade_fini(struct upgrade *u);

#endif
