/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_PASS_H
#define DTSSD_PASS_H

#include <stddef.h>
#include <stdint.h>
#include "common/limits.h"

struct exchange;
struct server;

/*
 * Output that is not kept goes from the agent that has it to those who follow it, and nowhere else:
 *
 *	agent: POST log?pass=1 ──► waits until each of them has taken it ──► 200, and brings the next
 *	                                     ▲                               404: nobody follows
 *	follower: GET log?whole=1 ───────────┘                               410: nobody does any more
 */

/* Who follows a stream of an attempt from its beginning. */
struct follower {
	struct follower *next;
	uint64_t task;
	uint32_t attempt;
	uint32_t stream;
	uint64_t offset; /* of the next byte he wants, counted as it was written */
};

/* What an agent has brought, in the body of its request. */
struct pass {
	struct pass *next;
	struct exchange *exchange;
	uint64_t task;
	uint32_t attempt;
	uint32_t stream;
	uint64_t offset;
	uint64_t until_ns;
	int is_early; /* No follower was there or expected when it arrived. */
};

void follower_expect(struct server *s, uint64_t task);
void follower_add(struct server *s, struct follower *f);
void follower_remove(struct server *s, struct follower *f);
/* Copies what was brought for him, and moves his offset: 0 if there is nothing. */
size_t follower_take(struct server *s, struct follower *f, char *buf, size_t cap);
/* An agent's request, with these bytes in its body. */
void pass_bring(struct exchange *x, uint64_t task, uint32_t attempt, uint32_t stream, uint64_t offset);
/* Like pass_bring(), but the bytes become the stream's recent output (see recent.h), and the agent does not wait. */
void recent_bring(struct exchange *x, uint64_t task, uint32_t attempt, uint32_t stream, uint64_t offset);
/* For a follower that has read all stored bytes: returns 1 if the agent has already sent later bytes than its next one. */
int follower_missed(const struct server *s, const struct follower *f);
/* For such a follower: moves it forward to the recent output, and returns the number of bytes that it skips. */
uint64_t follower_skip(const struct server *s, struct follower *f);

#endif
