/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_message.h"

#include <string.h>

/* Returns the place of a string member, or NULL if there is no such member. */
static const char **text_member(struct dtss_send *send, const char **ref, const char *name)
{
	if (strcmp(name, "task_key") == 0)
		return &send->task_key;
	if (strcmp(name, "queue") == 0)
		return &send->queue;
	if (strcmp(name, "name") == 0)
		return &send->name;
	if (strcmp(name, "key") == 0)
		return &send->key;
	return strcmp(name, "ref") == 0 ? ref : NULL;
}

static int read_member(struct dtss_send *send, const char **ref, const char *name, const json_t *value,
		       struct problem *p)
{
	const char **text = text_member(send, ref, name);

	if (strcmp(name, "task") == 0) {
		send->task.v = (uint64_t)json_integer_value(value);
		if (send->task.v == 0 || send->task.v > DTSS_TASK_ID_MAX)
			return problem_field(p, DTSS_E_INVALID, "send.task", "the ID of a task");
		return 0;
	}
	if (!text)
		return problem_set(p, DTSS_E_INVALID, "send.%.64s: unknown field", name);
	*text = json_string_value(value);
	if (!*text || strlen(*text) != json_string_length(value) || strlen(*text) > DTSS_NAME_LEN_MAX)
		return problem_set(p, DTSS_E_INVALID, "send.%s: expected a string of at most 255 bytes", name);
	return 0;
}

int outbox_message_read(struct outbox_message *ret_message, json_t *row, struct problem *p)
{
	json_t *object = json_object_get(row, OUTBOX_SEND), *value;
	struct dtss_send send = { .size = sizeof send };
	const char *name, *ref = NULL;

	if (json_object_size(row) != 1 || !json_is_object(object))
		return problem_field(p, DTSS_E_INVALID, OUTBOX_SEND, "an object that is the row's only field");
	json_object_foreach (object, name, value) {
		if (read_member(&send, &ref, name, value, p) != 0)
			return DTSS_E_INVALID;
	}
	if ((send.task.v != 0) + (send.task_key != NULL) + (ref != NULL) != 1)
		return problem_field(p, DTSS_E_INVALID, OUTBOX_SEND, "exactly one of task, task_key and ref");
	if (send.queue && !send.task_key)
		return problem_field(p, DTSS_E_INVALID, "send.queue", "none without task_key");
	if (!send.name)
		return problem_field(p, DTSS_E_INVALID, "send.name", "the name of the message");
	if (ref && outbox_ref_parse(ref, ret_message->ref) != 0)
		return problem_field(p, DTSS_E_INVALID, "send.ref", OUTBOX_REF_EXPECTED);
	ret_message->send = send;
	return 0;
}
