/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_rejection.h"

#include <string.h>
#include <dtss.h>
#include "common/utf8.h"

#define LABEL_REFUSED "dtss:refused"
#define NAME_UNKNOWN "dtss_outbox" /* for a row that has neither a name nor a command */
#define NAME_MESSAGE "dtss_send"

static void take_if_valid(struct dtss_task_spec *spec, const struct dtss_task_spec *changed)
{
	if (dtss_spec_check(changed, NULL) == 0)
		*spec = *changed;
}

/* These labels would put the stand-in into a group or a schedule, or mean something else to the scheduler. */
static int label_has_effect(const char *name)
{
	return strcmp(name, DTSS_LABEL_GROUP) == 0 || strcmp(name, "schedule") == 0 || strcmp(name, "slot") == 0 ||
	       strcmp(name, "notice_of") == 0 || strncmp(name, "dtss:", strlen("dtss:")) == 0;
}

static void add_labels(struct dtss_task_spec *spec, struct dtss_pair labels[DTSS_LABELS_MAX], json_t *object)
{
	const char *name;
	json_t *value;

	json_object_foreach (object, name, value) {
		struct dtss_task_spec changed = *spec;

		if (!json_is_string(value) || label_has_effect(name) || spec->label_count == DTSS_LABELS_MAX)
			continue;
		labels[changed.label_count++] = (struct dtss_pair){ name, json_string_value(value) };
		take_if_valid(spec, &changed);
	}
}

static void add_headers(struct dtss_task_spec *spec, struct dtss_pair headers[DTSS_HEADERS_MAX], json_t *object)
{
	const char *name;
	json_t *value;

	spec->headers = headers;
	json_object_foreach (object, name, value) {
		struct dtss_task_spec changed = *spec;

		if (!json_is_string(value) || spec->header_count == DTSS_HEADERS_MAX)
			continue;
		headers[changed.header_count++] = (struct dtss_pair){ name, json_string_value(value) };
		take_if_valid(spec, &changed);
	}
}

static int add_command(struct outbox_task *task, struct dtss_task_spec *spec)
{
	const json_t *array = json_object_get(task->json, "argv");
	struct dtss_task_spec changed = *spec;
	const char **argv;

	changed.argc = json_array_size(array);
	if (changed.argc == 0)
		return 0;
	changed.argv = argv = json_reader_alloc(&task->reader, changed.argc, sizeof *argv);
	if (!argv)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < changed.argc; i++) {
		argv[i] = json_string_value(json_array_get(array, i));
		if (!argv[i])
			return 0;
	}
	take_if_valid(spec, &changed);
	return 0;
}

static void add_names(struct dtss_task_spec *spec, const json_t *object)
{
	const json_t *queue = json_object_get(object, "queue");
	struct dtss_task_spec changed = *spec;

	if (json_object_get(object, OUTBOX_SEND)) { /* It has no queue of its own. */
		spec->name = NAME_MESSAGE;
		return;
	}
	changed.name = json_string_value(json_object_get(object, "name"));
	take_if_valid(spec, &changed);
	if (!spec->name && spec->argc == 0)
		spec->name = NAME_UNKNOWN;
	changed = *spec;
	changed.queue = queue ? json_string_value(queue) : "default";
	if (json_is_object(object) && changed.queue)
		take_if_valid(spec, &changed);
}

/* If the row has no other arguments that could be read, its text shows what was meant. */
static void add_payload(struct dtss_task_spec *spec, const struct outbox_rejection *row)
{
	const int shows_text = row->payload_len == 0 && spec->argc == 0;
	struct dtss_task_spec changed = *spec;

	changed.payload = shows_text ? row->text : row->payload;
	changed.payload_len = shows_text ? row->text_len : row->payload_len;
	take_if_valid(spec, &changed);
}

int outbox_rejection_spec(struct outbox_task *task, const struct outbox_rejection *row, struct dtss_task_spec *ret_spec)
{
	struct dtss_pair *labels, *headers;
	char *reason;

	outbox_task_clear(task);
	task->json = json_read_text(&task->reader, row->text, row->text_len);
	labels = json_reader_alloc(&task->reader, DTSS_LABELS_MAX, sizeof *labels);
	headers = json_reader_alloc(&task->reader, DTSS_HEADERS_MAX, sizeof *headers);
	reason = json_reader_alloc(&task->reader, DTSS_LABEL_VALUE_LEN_MAX + 1, 1);
	if (!labels || !headers || !reason)
		return DTSS_E_NOMEM;
	labels[0] = (struct dtss_pair){ LABEL_REFUSED, utf8_cut(reason, DTSS_LABEL_VALUE_LEN_MAX + 1, row->reason) };
	*ret_spec = (struct dtss_task_spec){ .size = sizeof *ret_spec,
					     .queue = DTSS_TOKEN_OUTBOX,
					     .flags = DTSS_SPEC_HELD,
					     .labels = labels,
					     .label_count = 1 };
	if (add_command(task, ret_spec) != 0)
		return DTSS_E_NOMEM;
	add_names(ret_spec, task->json);
	add_payload(ret_spec, row);
	add_labels(ret_spec, labels, json_object_get(task->json, "labels"));
	add_headers(ret_spec, headers, json_object_get(task->json, "headers"));
	return 0;
}

int outbox_rejection_displace(struct dtss_task_spec *spec)
{
	if (strcmp(spec->queue, DTSS_TOKEN_OUTBOX) == 0)
		return 0;
	spec->queue = DTSS_TOKEN_OUTBOX;
	return 1;
}
