/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_REJECTION_H
#define DTSSD_OUTBOX_REJECTION_H

#include "dtssd/outbox/outbox_task.h"

/*
 * A rejected row is reported by a stand-in: a task that the scheduler fails as it creates it (lib/codec/task/rejection.h).
 * It has the row's name, queue, command, payload, labels and headers, and nothing that would affect another task.
 *
 *	record the verdict ──► submit the stand-in, with a receipt ──► record that the row is processed
 *
 * A row with a verdict is never judged again. It therefore has one stand-in and no task, wherever the scheduler stops.
 */
struct outbox_rejection {
	const char *text; /* the row's task, which may be malformed */
	size_t text_len;
	const void *payload;
	size_t payload_len;
	const char *reason;
};

/*
 * Clears the task, and makes it own the stand-in's specification. The text and the payload are borrowed. Invalid parts of the row
 * are left out. Returns 0 or DTSS_E_NOMEM.
 */
int outbox_rejection_spec(struct outbox_task *task, const struct outbox_rejection *row,
			  struct dtss_task_spec *ret_spec);
/* Moves a stand-in that its queue has not accepted to the queue "dtss:outbox". Returns 0 if it is already there. */
int outbox_rejection_displace(struct dtss_task_spec *spec);

#endif
