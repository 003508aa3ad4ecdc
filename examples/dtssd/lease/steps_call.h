/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_STEPS_CALL_H
#define DTSSD_LEASE_STEPS_CALL_H

#include "dtssd/lease/journal.h"
#include "dtssd/lease/records.h"

/* A request that reads the step records of a lease, appends some, or checks a wait. Its exchange owns it. */
struct steps_call {
	struct journal_call turn; /* first */
	dtss_task_id task;
	uint64_t fence;
	uint32_t stop; /* DTSS_CAUSE_CANCEL, DTSS_CAUSE_TIMEOUT or 0, when the request arrived */
	/* The request, which points into the reader and the JSON value. */
	struct json_reader reader;
	json_t *json;
	uint64_t from;
	struct lease_record *records;
	size_t record_count;
	struct dtss_wait wait;
	uint32_t peek; /* 1: the verdict is not recorded */
	/* Its progress. */
	struct text unread; /* bytes of the stream that are read, but not decoded */
	struct text chunk;  /* the encoded records to append */
	uint64_t chunk_offset;
	int has_copied;
};

extern const struct json_shape api_lease_step_page, api_lease_steps_stored;

/* Creates the call for the lease in the path, and returns its journal in ret_journal. Returns NULL after an error response. */
struct steps_call *steps_call_begin(struct exchange *x, struct journal **ret_journal);
/* Responds with the page of records that starts at call->from. */
void steps_call_read(struct steps_call *call);
/* In the call's turn, appends call->records, or checks call->wait and records the verdict, and responds. */
void steps_call_change(struct steps_call *call, struct journal *j);

#endif
