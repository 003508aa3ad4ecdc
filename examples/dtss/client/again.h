/* SPDX-License-Identifier: MIT */
#ifndef DTSS_AGAIN_H
#define DTSS_AGAIN_H

#include "dtss/client/call.h"

/* The pauses of one absence of the scheduler. A zeroed one: it is there. */
struct again {
	unsigned pause_ms; /* the last one */
	uint64_t until_ms; /* then it is given up */
};

/* The scheduler did not answer. Gives how long to wait before asking again, in ms; -1: it would last longer than limit_ms
 * in all. retry_after_ms is the server's own word, or 0. */
int again_pause(struct again *a, uint64_t limit_ms, uint64_t retry_after_ms);

/* 1: the scheduler is away, or not ready: the same question may have an answer later. */
int again_may(const struct call *call);
/* Returns 1 if this scheduler does not accept the token, although another address may. */
int again_is_rejected(const struct call *call);
/* Call it with the status of each response. Returns 1 if the request is to be repeated at once, because a load balancer has
 * led it to a cell that does not run the task whose token it has. */
int again_redials(long status);

/* Returns 1 if the request that has just ended may have been executed. */
int again_is_unknown(const struct call *call);

/* Prints that a request is being repeated. If reason is call->error and another cell is the cause, it names that cell. */
void again_announce(const struct cli *cli, const struct call *call, const char *reason);

/* One round: sends the request to each scheduler in turn, until one serves it or it must not be repeated. The outcome is in
 * call. Returns 0, or -1 after printing an error if the request cannot be built. */
int call_round(const struct cli *cli, struct call *call, const char *method, const char *path, enum call_type type,
	       const char *body);
/* Asks, and asks again while a proxy or the scheduler says "in a moment", for up to ASK_MS_MAX. 0, or -1: it was an error,
 * which was told. */
int call_ask(const struct cli *cli, struct call *call, const char *method, const char *path, const char *body);
/* As call_ask(), for a POST of a JSON value. */
int call_post(const struct cli *cli, struct call *call, const char *path, const json_t *body);
/* The same for what is no JSON, such as a log. */
int call_fetch(const struct cli *cli, struct call *call, const char *path);
/* As call_ask(), for who waits for a task: goes on for up to AWAY_MS_MAX, also when a connection was lost; but not when
 * nobody was there from the beginning. */
int call_persist(const struct cli *cli, struct call *call, const char *method, const char *path, const char *body);
/* Likewise, a body of many lines; so is the answer, in call->text. */
int call_persist_lines(const struct cli *cli, struct call *call, const char *method, const char *path,
		       const char *body);
/* These fetch one task into call->json, as call_ask() and call_persist() do. */
int call_ask_task(const struct cli *cli, struct call *call, json_int_t id);
int call_persist_task(const struct cli *cli, struct call *call, json_int_t id);

#endif
