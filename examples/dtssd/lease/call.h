/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_CALL_H
#define DTSSD_LEASE_CALL_H

#include "dtssd/api/job.h"
#include "dtssd/lease/delivery.h"

/* Every route is a call that acts on some leases; only POST /leases also waits for new ones. */

/* Whether a job runs again after an attempt that has ended. */
enum retry_verdict { RETRY_UNKNOWN, RETRY_NO, RETRY_YES };

/* What a call does to one lease. */
struct action {
	struct report report; /* first */
	struct ask ask;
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
 * Starts an action, after the caller has set its lease, wanted, is_return and report.duration_ms. The call frees the lease; NULL
 * means that there was no memory for it. output is a result, a progress or an error message. facts is NULL for an extension,
 * which alone uses process.
 */
void lease_action_begin(struct action *a, struct job_bytes output, const struct dtss_attempt_facts *facts,
			const struct dtss_worker_process *process);
/* Responds when nothing is outstanding, or at once after an error that concerns the whole call. */
void lease_call_advance(struct exchange *x, int error);
/* Responds with an error of lease_parse(), or with DTSS_E_FENCED and the reason why the attempt has ended. */
void lease_refuse(struct exchange *x, dtss_task_id task, int code, uint32_t reason);

#endif
