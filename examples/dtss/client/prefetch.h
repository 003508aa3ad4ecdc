/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_PREFETCH_H
#define DTSS_CLIENT_PREFETCH_H

#include "dtss/client/call.h"

/*
 * Sends the requests of a loop's next iterations in parallel, so that the loop itself can stay sequential. call_ask() and its
 * relatives use a response that was fetched for their path, once. Only status 200 is kept: after any other outcome they send
 * the request themselves, with their usual retries and messages. A failure other than 404 ends prefetching for the process.
 */

/* Receives a successful response, and may add the requests that depend on it. */
typedef void prefetch_then(const struct cli *cli, json_int_t id, const char *path, const struct call *response);

/* Call it in each iteration of a loop over count items. Add the requests of the items from at up to the returned position. */
size_t prefetch_batch(size_t at, size_t count);
/* Does that in a loop over the operands: sends a GET of "/tasks/ID" and suffix for each plain ID of the batch. */
void prefetch_operands(const struct cli *cli, int at, const char *suffix, prefetch_then *then);
/* Queues a GET. then may be NULL. */
void prefetch_get(prefetch_then *then, json_int_t id, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/*
 * Queues a POST that may be sent twice, and takes over its body. The result is valid until prefetch_forget(), and has the
 * status 200 if the request has succeeded.
 */
const struct call *prefetch_post(const char *path, struct text *body);
/* Sends the queued requests and waits for them. It leaves some queued if the unused responses exceed PREFETCH_BYTES. */
void prefetch_send(const struct cli *cli);
/* Returns 1 if that GET was queued and has succeeded, and moves its response into call. Release call with call_fini(). */
int prefetch_take(const struct cli *cli, struct call *call, const char *path);
/* Drops all requests and responses. A new batch does that too, and so does every request that changes something. */
void prefetch_forget(void);

#endif
