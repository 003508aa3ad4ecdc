/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_TASK_H
#define DTSSD_OUTBOX_TASK_H

#include "common/json/json.h"
#include "dtssd/outbox/outbox_message.h"

/* The JSON of one outbox row. It owns the memory that the row's specification points to. */
struct outbox_task {
	struct json_reader reader; /* Its problem says why the row is not a task. */
	json_t *json;
	size_t first_ref; /* the index in "after" of the first task of "after_refs" */
	size_t ref_count;
	struct outbox_message message;
};

/* Returns 1 if the row was read, and is a message instead of a task. */
static inline int outbox_task_is_message(const struct outbox_task *task)
{
	return task->message.send.name != NULL;
}

/* Looks up the earlier rows that "after_refs" names. */
struct outbox_refs {
	/* Returns 0, DTSS_E_AGAIN if the row may still become a task, or DTSS_E_NOT_FOUND if it never will. */
	int (*find)(void *ctx, const char *ref, uint64_t *ret_task);
	void *ctx;
};

/*
 * The task must be zeroed or cleared, and must be cleared afterwards. The caller adds the payload. Without refs, a row that
 * has "after_refs" is rejected. A message leaves *ret_spec unchanged.
 */
int outbox_task_read(struct outbox_task *task, const char *text, size_t len, int has_payload,
		     const struct outbox_refs *refs, struct dtss_task_spec *ret_spec);
/* Replaces each {"$row":N} in the payload with {"$job":ID}, if the task takes results as arguments. */
int outbox_task_link(struct outbox_task *task, struct dtss_task_spec *spec);
/*
 * Shortens the start deadline by the time that the row has waited, so that it counts from the submission. Call it before
 * adding a key. A task that has a key of its own stays as it is, because the key compares the deadline.
 */
void outbox_task_age(struct dtss_task_spec *spec, uint64_t age_ms);
void outbox_task_clear(struct outbox_task *task);
/* Logs the warnings of the node's last response, which no submitter receives. It then stays quiet for ten seconds. */
void outbox_log_warnings(struct dtss_node *node, const struct dtss_answer *answer);

#endif
