/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_TUNE_H
#define DTSS_NODE_TUNE_H

#include <dtss/node.h>

/*
 * Settings of the in-process worker that only lib/runtime and <dtss.hpp> need. They are not part of the API, but libdtss
 * exports them, and their callers may be of an earlier release. So keep their meaning, and never write to an array whose size
 * the caller has not passed.
 */

/*
 * Like dtss_node_open(), but polls is_cancelled(ctx) while it waits for a scheduler. Once that returns nonzero, the open fails
 * as it does after DTSS_LINK_PATIENCE_MS. is_cancelled may be NULL.
 */
DTSS_API int dtss_private_open(struct dtss_node **ret_node, const struct dtss_node_config *cfg, struct dtss_time now,
			       int (*is_cancelled)(void *ctx), void *ctx);
/* Replaces the worker's tags; the release tags are added. The array is borrowed until the next call or until the node is closed. */
DTSS_API void dtss_private_retag(struct dtss_node *n, struct dtss_time now, const char *const *tags, size_t count);
/* Makes the worker report its process to every leader. Copies process, whose host must have 1 to DTSS_NAME_LEN_MAX bytes. */
DTSS_API void dtss_private_describe(struct dtss_node *n, const struct dtss_worker_process *process);
/* Saves the scheduler a commit for each brief attempt of a client: see agent_delay_starts(). Call it before the first take. */
DTSS_API void dtss_private_delay_starts(struct dtss_node *n, uint32_t ms);
/*
 * Call this right after requesting the append of an attempt's result. If the scheduler can store both in one commit, it reports
 * the success too. Once the append has its response, call dtss_node_end() as usual, with an outcome of DTSS_CAUSE_EXIT.
 */
DTSS_API void dtss_private_succeed(struct dtss_node *n, struct dtss_time now, uint64_t fence);
/*
 * Like dtss_node_work_done(), for a handler that learns of a stop request only from dtss_node_stopping(). Unless it has, its
 * success survives a lost lease. The measured duration ends at mono_ns, if that is not 0. Returns 1 if the report may wait.
 */
DTSS_API int dtss_private_work_done(struct dtss_node *node, uint64_t fence, uint64_t mono_ns);
DTSS_API uint32_t dtss_private_prefetched(const struct dtss_node *n); /* the attempts that wait for a slot */
/* The program has a free slot, so the next take may return one of them before the last end has been reported. */
DTSS_API void dtss_private_pull(struct dtss_node *n, struct dtss_time now);
/* Stops receiving events over the link, until dtss_node_completion() is called again. */
DTSS_API void dtss_private_unwatch(struct dtss_node *n);
/* Registers a worker that has no slots. Returns 1 once the scheduler has accepted it, 0 until then, or an error. */
DTSS_API int dtss_private_admit(struct dtss_node *n, struct dtss_time now);
/* Returns why the link is down, if waiting is unlikely to fix it; or "". */
DTSS_API const char *dtss_private_link_problem(const struct dtss_node *n);
/*
 * Returns 1 once for each connection on which the worker waits because its scheduler is too old, and then writes the message
 * for the program's log to text, which has cap bytes. Returns 0 otherwise.
 */
DTSS_API int dtss_private_release_warning(struct dtss_node *n, char *text, size_t cap);
/* Returns a number that changes with each new connection to the scheduler; 0 if the node has its own store. */
DTSS_API uint64_t dtss_private_session(const struct dtss_node *n);
/* Ends a submit that is waiting for the link: with DTSS_E_UNKNOWN if it was sent, and otherwise with DTSS_E_NOT_LEADER. */
DTSS_API void dtss_private_withdraw(struct dtss_node *n, uint64_t token);
/* Returns how long an attempt may keep running after the scheduler has asked it to stop. */
DTSS_API uint64_t dtss_private_grace_ms(const struct dtss_node *n);
/* Returns 1 if the attempt has to stop. Unlike dtss_node_stopping(), this does not count as telling its handler. */
DTSS_API int dtss_private_must_stop(const struct dtss_node *n, uint64_t fence);
/* Returns the number of an attempt that the program has taken and not yet ended, or 0. */
DTSS_API uint32_t dtss_private_running_attempt(const struct dtss_node *n, uint64_t fence);
/* Returns 1 if all requests so far are on the link, so that they reach the scheduler before any later report. */
DTSS_API int dtss_private_send_requests(struct dtss_node *n);
/* Returns 1 if the scheduler has cancelled the attempt's task. */
DTSS_API int dtss_private_is_cancelled(const struct dtss_node *n, uint64_t fence);
/* Returns 1 if the attempt has to stop because its task has timed out. */
DTSS_API int dtss_private_timed_out(const struct dtss_node *n, uint64_t fence);
/* Returns 1 if another call of dtss_node_end() for the attempt would only return DTSS_E_AGAIN. It is much cheaper than that call. */
DTSS_API int dtss_private_end_is_pending(const struct dtss_node *n, uint64_t fence);
/* Ends the attempts that the scheduler has given up on, and the cancelled ones whose grace period is over, so that their
 * retries can start. Returns how many of them the program is still running. */
DTSS_API uint32_t dtss_private_abandon(struct dtss_node *n, struct dtss_time now);

#endif
