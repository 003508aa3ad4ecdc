/* SPDX-License-Identifier: MIT */
#ifndef AGENT_RESULT_H
#define AGENT_RESULT_H

#include <stddef.h>
#include <stdint.h>
#include <dtss.h>
#include "dtss-agent/exec/account.h"
#include "dtss-agent/net/post.h"
#include "dtss-agent/secret/secrets.h"

/*
 * What an attempt leaves for others, in the file that DTSS_RESULT names, on its way to the scheduler:
 *
 *	none ──file──► waiting ──POST .../log──► taken         its success is told
 *	                  ▲  │                ├─► refused       it has failed: nobody is to work with a part of it
 *	                  └──┘ no answer      └─► superseded    nobody wants its end any more
 *
 * The work is done, so the result waits for up to DTSS_OUTAGE_MS_MAX. After that, or if this machine cannot read the file
 * (unreadable), the task returns to the scheduler.
 */
enum result_state {
	RESULT_NONE = 0,
	RESULT_WAITING,
	RESULT_TAKEN,
	RESULT_REFUSED,
	RESULT_SUPERSEDED,
	RESULT_UNREADABLE
};

struct result {
	enum result_state state;
	char *bytes; /* until the first request has them */
	size_t len;
	struct post post;
	uint64_t retry_ns; /* not before */
	uint64_t moved_ns; /* since when somebody should have taken it; 0: not yet */
	uint32_t failures; /* in a row */
	char why[160];     /* of a refusal, or of the last failure */
};

void result_fini(struct result *r, struct post_client *client);
/* After the end of all processes: looks for the file in their place. A result that contains a secret is refused. */
void result_find(struct result *r, const char *place, const struct account *account, const struct secrets *secrets);
/* Sends it to path. 1: there is nothing more to wait for; 0: it goes on at *ret_again_ns, or when the client has news. */
int result_step(struct result *r, struct post_client *client, const char *path, uint64_t now_ns,
		uint64_t *ret_again_ns);
/* What the attempt that succeeded comes to with it: the outcome, and a remark in r->why; "": none. */
void result_judge(struct result *r, struct dtss_typed_outcome *outcome);

#endif
