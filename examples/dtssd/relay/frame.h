/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RELAY_FRAME_H
#define DTSSD_RELAY_FRAME_H

#include "common/text.h"

/*
 * The payload of a DTSS_REQUEST_RELAY between two daemons: strings that each end with a NUL. Numbers are decimal.
 *
 *	open ROUTE SEGMENT IS_GRPC ACCEPT LAST_EVENT_ID [NAME VALUE]...   runs a GET route with this query
 *	read SESSION OFFSET                                               waits for more of its response
 *	keep SESSION OFFSET                                               keeps the session without reading
 *
 * These three return: SESSION STATE STATUS [IS_STREAM CODE FIELD EXPECTED SENTENCE [NAME VALUE]... ""] and bytes of the body.
 * The part in brackets is the head; it is present if STATUS is not 0. The other operations return nothing:
 *
 *	close SESSION
 *	touch TASK        the task has new input
 *	expect TASK       the task's submitter is about to follow its output
 */
#define FRAME_REASON "Dtss-Reason" /* the NAME for the code of a specific reason */

enum frame_state {
	FRAME_MORE,
	FRAME_END,
	FRAME_CUT /* The body is incomplete, and the session is gone. */
};

struct frame {
	const char *at;
	size_t left;
	int failed; /* A string was missing. */
};

void frame_put(struct text *t, const char *string); /* NULL is written as "". */
void frame_put_number(struct text *t, uint64_t number);
const char *frame_get(struct frame *f); /* "" after a failure */
uint64_t frame_get_number(struct frame *f);

#endif
