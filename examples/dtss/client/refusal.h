/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_REFUSAL_H
#define DTSS_CLIENT_REFUSAL_H

#include "dtss/base/cli.h"

/* Refusals of requests that would do the wrong thing, for mistakes that only the command line can see. */

#define REFUSE_ALWAYS DTSS_REASON_NONE /* The detection is no guess, so "allow" cannot lift the refusal. */

/*
 * Refuses a request by printing the message as an error. code is REFUSE_ALWAYS, or the code with which "allow" lifts a guess.
 * task is a task's JSON, any object with "allow", or NULL. Returns -1 if the command must stop. Returns 0 without printing if
 * task allows the code, or if the request repeats an idempotency key and so only finds its task.
 */
int refuse_request(const json_t *task, uint32_t code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* As refuse_request(), after a place such as "etl.yaml:7: ". */
int refuse_at(const json_t *task, uint32_t code, const char *place, const char *message);
/* As refuse_request() for a guess, but stores the message in p and returns DTSS_E_INVALID, so that the caller can add the place. */
int refuse_guess(const json_t *task, uint32_t code, const char *message, struct problem *p);

/* Lets refuse_request() ask the scheduler about keys. cli must outlive all calls of refuse_request(). Without this call, every key is new. */
void refusal_init(const struct cli *cli);
/* Declares that the command line's --key belongs to a run of this workflow, which has a task of this name. */
void refusal_name_workflow(const char *workflow, const char *task);
/* Returns the stored task of that name if --key repeats a run of the workflow, or NULL. The caller owns the reference. */
json_t *refusal_repeated_task(const char *workflow, const char *task);

#endif
