/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdio.h>
#include "common/json/json_zeros.h"
#include "common/units.h"

/* The resources that each agent has of itself, and the one that many machines have, asked for as people count them. */

static int ask(struct problem *p, json_t *task, const struct json_field *field, const char *name, int64_t amount)
{
	char text[64];

	snprintf(text, sizeof text, "%s=%lld", name, (long long)amount);
	return kind_task_resources.take(p, task, field, text);
}

static int cpus_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t milli;

	if (units_milli(text, DTSS_RESOURCE_AMOUNT_MAX, &milli) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a number of CPUs such as 2 or 0.5");
	return ask(p, task, field, "cpu", milli);
}

static int memory_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t bytes;

	if (units_amount(text, DTSS_RESOURCE_AMOUNT_MAX, &bytes) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a size such as 512M or 8G");
	return ask(p, task, field, "memory", bytes);
}

static int gpus_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t count;

	if (option_number(text, 0, DTSS_RESOURCE_AMOUNT_MAX, &count) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a positive integer or 0");
	return ask(p, task, field, "gpu", count);
}

static int in_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t ms;

	if (units_duration_ms(text, DTSS_DURATION_MS_MAX, &ms) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a duration such as 90s or 2h");
	if (json_object_set_new(task, field->name, json_sprintf("+%lldms", (long long)ms)) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

static int on_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	char tag[DTSS_TAG_LEN_MAX + 1];

	if (!text[0] || snprintf(tag, sizeof tag, DTSS_TAG_ON "%s", text) >= (int)sizeof tag)
		return problem_set(p, DTSS_E_INVALID, "expected a name of 1 to %zu bytes",
				   sizeof tag - sizeof DTSS_TAG_ON);
	return kind_texts.take(p, task, field, tag);
}

static int group_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	char label[sizeof DTSS_LABEL_GROUP + DTSS_LABEL_VALUE_LEN_MAX + 1];

	if (!text[0] || snprintf(label, sizeof label, DTSS_LABEL_GROUP "=%s", text) >= (int)sizeof label)
		return problem_set(p, DTSS_E_INVALID, "expected a name of 1 to %d bytes", DTSS_LABEL_VALUE_LEN_MAX);
	return kind_pairs.take(p, task, field, label);
}

static const struct json_field asked_fields[] = {
	{ .name = "not_before",
	  .kind = &kind_time,
	  .option = { "at", "TIME", "delay the start until local TIME, e.g. 16:30 or '2027-01-05 03:00'" } },
	{ .name = "not_before",
	  .take = in_take,
	  .option = { "in", "DURATION", "delay the start by DURATION, e.g. 90s or 2h" } },
	{ .name = "tags",
	  .take = on_take,
	  .option = { "on", "WORKER", "run only on the worker or host named WORKER" } },
	{ .name = "labels",
	  .take = group_take,
	  .option = { "group", "NAME", "add the task to a group (same as --label group=NAME)" } },
	{ .name = "resources", .take = cpus_take, .option = { "cpus", "NUMBER", "reserve CPUs, e.g. 2 or 0.5" } },
	{ .name = "resources", .take = memory_take, .option = { "mem", "SIZE", "reserve memory, e.g. 8G" } },
	{ .name = "resources",
	  .take = gpus_take,
	  .option = { "gpus", "NUMBER", "reserve GPUs (same as --resource gpu=NUMBER)" } },
	{ .name = "shared",
	  .kind = &kind_truth,
	  .option = { "shared", NULL,
		      "run on any worker in your directory, on a shared file system, and with your environment "
		      "unless it is a schedule (default: $DTSS_SHARED)" } },
	{ .name = "uploads",
	  .kind = &kind_texts,
	  .option = { "upload", "PATH", "send a file or directory with the task (repeatable)" } },
};
const struct json_shape json_task_asked = { .fields = asked_fields,
					    .count = sizeof asked_fields / sizeof asked_fields[0] };
