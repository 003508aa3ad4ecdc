/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_CALL_H
#define DTSSD_LEASE_CALL_H

#include "dtssd/api/job.h"
#include "dtssd/lease/delivery.h"

/* Every route is a call that acts on some leases; only POST /leases also waits for new ones. */

/* Whether a job runs again after an attempt that has ended. */
enum retry_verdict { RETRY_UNKNOWN, RETRY_NO, RETRY_YES };

#define LOG_OFFSET_UNSTATED UINT64_MAX

/* The end of a job's log, which comes with its outcome. */
struct last_log {
	struct job_bytes text, error; /* whole lines */
	uint64_t offset;              /* of the text, or LOG_OFFSET_UNSTATED */
};

/* What a call does to one lease. */
struct action {
	struct report report; /* first */
	struct ask ask, log_ask;
	struct last_log log; /* valid only during lease_action_begin() */
	struct text error;   /* a copy of log.error that waits for log.text to be written */
	uint64_t error_offset;
	char *lease;
	uint32_t wanted; /* the reason that the attempt has afterwards; DTSS_REASON_RUNNING for an extension */
	uint32_t stop, reason;
	uint64_t extended_lease_ms;
	enum retry_verdict retry;
	int reports_retry; /* The client has asked for the verdict. An error always has it. */
	int is_extended, is_return, code;
};

struct lease_call {
	struct demand demand; /* Its blockers are the unfinished actions. */
	struct delivery delivery;
	int is_delivering;
	size_t count;
	struct action actions[];
};

/* Creates a call with count actions, which x owns. Its demand may wait for wait_ms. Returns NULL after an error response. */
struct lease_call *lease_call_begin(struct exchange *x, size_t count, uint64_t wait_ms);
/*
 * Starts an action, after the caller has set its lease, wanted, is_return, log and report.duration_ms. The call frees the
 * lease; NULL means that there was no memory for it. output is a result or a progress. facts is NULL for an extension, which
 * alone uses process.
 */
void lease_action_begin(struct action *a, struct job_bytes output, const struct dtss_attempt_facts *facts,
			const struct dtss_worker_process *process);
/* Responds when nothing is outstanding, or at once after an error that concerns the whole call. */
void lease_call_advance(struct exchange *x, int error);
/* Responds with an error of lease_parse(), or with DTSS_E_FENCED and the reason why the attempt has ended. */
void lease_refuse(struct exchange *x, dtss_task_id task, int code, uint32_t reason);
/* Responds with DTSS_E_FENCED and the reason why this attempt is no longer live, as far as the engine still knows it. */
void lease_refuse_ended(struct exchange *x, dtss_task_id task, uint64_t fence);
/*
 * Finds the live attempt of the lease in the path, and authorizes the exchange's requests to the node. Returns 0, or -1 after an
 * error response.
 */
int lease_find_live(struct exchange *x, dtss_task_id *ret_task, uint64_t *ret_fence, struct holding *ret_holding);

#endif
