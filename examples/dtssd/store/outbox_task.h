/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_TASK_H
#define DTSSD_OUTBOX_TASK_H

#include "common/json/json.h"

/* The JSON of one outbox row. It owns the memory that the row's specification points to. */
struct outbox_task {
	struct json_reader reader; /* Its problem says why the row is not a task. */
	json_t *json;
};

/* The task must be zeroed or cleared, and must be cleared afterwards. The caller adds the payload. */
int outbox_task_read(struct outbox_task *task, const char *text, size_t len, int has_payload,
		     struct dtss_task_spec *ret_spec);
void outbox_task_clear(struct outbox_task *task);

#endif
