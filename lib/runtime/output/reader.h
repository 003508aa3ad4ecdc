/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_READER_H
#define DTSS_RUNTIME_READER_H

#include <dtss/app.h>
#include "runtime/job.h"

/* How C and C++ programs read the log and the values of a job. Each function describes its error in problem. */

/* Reads the stdout and then the stderr of the task's latest attempt, with a NUL after them. The caller frees *ret_text. */
int hub_reader_logs(struct hub *hub, uint64_t task, char **ret_text, size_t *ret_len, struct hub_problem *problem);

struct hub_reader {
	uint64_t task;
	const char *cursor; /* NULL or "": from the start */
	int64_t timeout_ms; /* -1: no limit */
	/* Is polled without the lock. Once it returns 1, the wait ends with DTSS_E_CLOSED. */
	int (*must_stop)(void *ctx);
	void *ctx;
};

/* As dtss_app_stream(). The wait outlasts an outage. */
int hub_reader_stream(struct hub *hub, const struct hub_reader *reader, struct dtss_stream_event **ret_list,
		      struct hub_problem *problem);

#endif
