/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PROBE_H
#define DTSS_PROBE_H

#include "dtss/client/call.h"

/*
 * Tells a slow request, such as a long poll, from a leader that is frozen or unreachable. While requests are silent, it asks
 * the same address for /healthz once a second. It never gives up on a scheduler that no other can replace.
 * A zeroed probe is ready for use.
 */
struct probe {
	CURL *easy;        /* NULL unless a probe is in flight */
	uint64_t heard_ms; /* the last sign of life */
	uint64_t next_ms;  /* the earliest time of the next probe */
	uint64_t progress;
	uint64_t epoch; /* of the leader that has the requests; 0 if unknown */
	int missed;     /* 1: an earlier probe failed */
	size_t len;
	char body[PROBE_BODY_MAX];
};

#define PROBE_REASON "it stopped responding or no longer leads"

/* Returns 1 if a slow request is probed, because another scheduler may be able to serve it. */
int probe_is_useful(const struct cli *cli);
/* Starts a probe if one is due. progress is any number that changes when the requests transfer bytes. Returns the ms until
 * the next call. */
int probe_step(struct probe *p, const struct cli *cli, CURLM *multi, uint64_t progress);
/*
 * Takes the result of p->easy. Returns 1 if the requests must be abandoned and repeated. It may also send the request
 * "waiting" again by itself; NULL: there is none.
 */
int probe_done(struct probe *p, CURLM *multi, CURLcode result, struct call *waiting);
/* Stops the probe and resets it, for new requests. */
void probe_end(struct probe *p, CURLM *multi);

#endif
