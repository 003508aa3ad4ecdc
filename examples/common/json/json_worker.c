/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdlib.h>
#include <string.h>
#include "common/packed.h"
#include "common/names.h"

#define WORKER(member) JSON_AT(struct dtss_worker_view, member)
#define HEALTH(member) JSON_AT(struct json_shown_worker, health.member)
#define PROCESS(member) JSON_AT(struct json_shown_worker, process.member)
#define WORD(name, value, text) [value] = (text),
#define WORDS(names, from)                                                                                             \
	{                                                                                                              \
		names, from, sizeof(names) / sizeof((names)[0])                                                        \
	}

static void skew_write(struct text *t, const struct json_field *field, const void *base)
{
	text_put_integer(t, field->name, ((const struct dtss_worker_view *)base)->skew_ns / 1000000);
}

uint32_t json_release_of(const char *tag)
{
	size_t len = sizeof DTSS_TAG_RELEASE - 1;

	return strncmp(tag, DTSS_TAG_RELEASE, len) == 0 ? (uint32_t)strtoul(tag + len, NULL, 10) : 0;
}

static int tag_is_user(const char *tag)
{
	return strncmp(tag, DTSS_TAG_USER, sizeof DTSS_TAG_USER - 1) == 0;
}

/* Returns the word for a container tag, or NULL for another tag. */
static const char *container_word(const char *tag)
{
	if (strcmp(tag, DTSS_TAG_CONTAINERS) == 0)
		return "run";
	if (strcmp(tag, DTSS_TAG_HOST_NETWORK) == 0)
		return "host_network";
	return strcmp(tag, DTSS_TAG_VOLUMES) == 0 ? "volumes" : NULL;
}

int json_tag_is_own(const char *tag)
{
	return json_release_of(tag) > 0 || strncmp(tag, DTSS_TAG_ON, sizeof DTSS_TAG_ON - 1) == 0 || tag_is_user(tag) ||
	       strcmp(tag, DTSS_TAG_SECRETS) == 0 || strcmp(tag, DTSS_TAG_FILES) == 0 ||
	       strcmp(tag, DTSS_TAG_ENFORCE) == 0 || container_word(tag) || packed_tag_is_setting(tag);
}

/* Those that people gave it. */
static void tags_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;

	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < view->tag_count; i++)
		if (!json_tag_is_own(view->tags[i]))
			text_string(t, view->tags[i]);
	text_close(t, ']');
}

/* Writes the tags that start with a prefix, without that prefix. */
static void prefixed_write(struct text *t, const struct json_field *field, const struct dtss_worker_view *view,
			   const char *prefix)
{
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < view->tag_count; i++)
		if (strncmp(view->tags[i], prefix, strlen(prefix)) == 0)
			text_string(t, view->tags[i] + strlen(prefix));
	text_close(t, ']');
}

static void users_write(struct text *t, const struct json_field *field, const void *base)
{
	prefixed_write(t, field, base, DTSS_TAG_USER);
}

static void names_write(struct text *t, const struct json_field *field, const void *base)
{
	prefixed_write(t, field, base, DTSS_TAG_ON);
}

/* The member is absent if the worker serves all queues. */
static void queues_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;
	char queue[DTSS_NAME_LEN_MAX + 1];
	size_t cursor = 0;

	while (cursor < view->tag_count && !dtss_tag_is_queue(view->tags[cursor]))
		cursor++;
	if (cursor == view->tag_count)
		return;
	text_put_open(t, field->name, '[');
	while (dtss_tags_next_queue(view->tags, view->tag_count, &cursor, queue))
		text_string(t, queue);
	text_close(t, ']');
}

static void containers_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;
	size_t i = 0;

	while (i < view->tag_count && !container_word(view->tags[i]))
		i++;
	if (i == view->tag_count)
		return;
	text_put_open(t, field->name, '[');
	for (; i < view->tag_count; i++)
		if (container_word(view->tags[i]))
			text_string(t, container_word(view->tags[i]));
	text_close(t, ']');
}

static void enforce_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;

	if (names_include(view->tags, view->tag_count, DTSS_TAG_ENFORCE)) {
		text_key(t, field->name);
		text_truth(t, 1);
	}
}

static void release_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;
	uint32_t release = 1;

	for (size_t i = 0; i < view->tag_count; i++)
		if (json_release_of(view->tags[i]) > release)
			release = json_release_of(view->tags[i]);
	if (view->kind == DTSS_WORKER_AGENT)
		text_put_number(t, field->name, release);
}

void json_cell_write(struct text *t, const struct json_field *field, const void *base)
{
	const uint8_t *cell;

	memcpy((void *)&cell, (const char *)base + field->offset, sizeof cell);
	if (cell)
		text_put_number(t, field->name, *cell);
}

static const char *const worker_kind_names[] = { NULL, "agent", "placement" };
static const struct json_words worker_kinds = WORDS(worker_kind_names, DTSS_WORKER_AGENT);
static const char *const worker_status_names[] = { DTSS_WORKER_STATUS_MAP(WORD) };
const struct json_words json_worker_statuses = WORDS(worker_status_names, DTSS_WORKER_ONLINE);

static const struct json_field worker_fields[] = {
	{ .name = "name", .kind = &kind_text, WORKER(name), .flags = JSON_THERE },
	{ .name = "kind", .kind = &kind_word, WORKER(kind), .flags = JSON_THERE, .words = &worker_kinds },
	{ .name = "status", .kind = &kind_word, WORKER(status), .flags = JSON_THERE, .words = &json_worker_statuses },
	{ .name = "number",
	  .kind = &kind_number,
	  WORKER(number),
	  .flags = JSON_THERE,
	  .about = "Number that identifies the worker in events" },
	{ .name = "incarnation", .kind = &kind_number, WORKER(incarnation), .flags = JSON_THERE },
	{ .name = "draining", .kind = &kind_truth, WORKER(draining), .flags = JSON_THERE },
	{ .name = "cordoned", .kind = &kind_truth, WORKER(cordoned), .flags = JSON_THERE },
	{ .name = "stopping",
	  .kind = &kind_truth,
	  WORKER(stopping),
	  .flags = JSON_THERE,
	  .about = "True if the agent is shutting down" },
	{ .name = "reason",
	  .kind = &kind_text,
	  HEALTH(reason),
	  .about = "The operator's reason for the drain or cordon" },
	{ .name = "pauses",
	  .kind = &kind_number,
	  HEALTH(pauses),
	  .about = "How many times in a row the worker was paused for failing tasks; absent unless it is paused" },
	{ .name = "failed_task",
	  .kind = &kind_number,
	  HEALTH(task),
	  .about = "A task or array that failed on the paused worker and succeeded on another" },
	{ .name = "trial_at",
	  .kind = &kind_time_ms,
	  HEALTH(trial_ns),
	  .about = "From when the paused worker may get a trial task" },
	{ .name = "max_tasks",
	  .kind = &kind_number,
	  WORKER(max_tasks),
	  .flags = JSON_THERE,
	  .about = "Number of slots: how many tasks the worker can run at once" },
	{ .name = "used",
	  .kind = &kind_number,
	  WORKER(used),
	  .flags = JSON_THERE,
	  .about = "Number of slots in use, as reported by the worker" },
	{ .name = "leased",
	  .kind = &kind_number,
	  WORKER(leased),
	  .flags = JSON_THERE,
	  .about = "Number of attempts leased to the worker" },
	{ .name = "address", .kind = &kind_text, WORKER(address) },
	{ .name = "host",
	  .kind = &kind_text,
	  PROCESS(host),
	  .about = "Name of the worker's machine or container; present if the worker has reported it" },
	{ .name = "pid",
	  .kind = &kind_number,
	  PROCESS(pid),
	  .about = "The worker's process ID on its host; present if the worker has reported it" },
	{ .name = "started_at",
	  .kind = &kind_time_ms,
	  PROCESS(started_ns),
	  .about = "When the worker started, by its own clock; present if the worker has reported it" },
	{ .name = "tags",
	  .kind = &kind_texts,
	  .write = tags_write,
	  JSON_MANY(struct dtss_worker_view, tags, tag_count),
	  .flags = JSON_THERE },
	{ .name = "users",
	  .kind = &kind_texts,
	  .write = users_write,
	  JSON_MANY(struct dtss_worker_view, tags, tag_count),
	  .flags = JSON_ALWAYS,
	  .about = "Users that the worker can run tasks as" },
	{ .name = "names",
	  .kind = &kind_texts,
	  .write = names_write,
	  JSON_MANY(struct dtss_worker_view, tags, tag_count),
	  .flags = JSON_ALWAYS,
	  .about = "Worker and host names by which a task can ask for this worker" },
	{ .name = "queues",
	  .kind = &kind_texts,
	  .write = queues_write,
	  JSON_MANY(struct dtss_worker_view, tags, tag_count),
	  .about = "The only queues whose tasks the worker runs; absent if it serves all queues" },
	{ .name = "enforce",
	  .kind = &kind_truth,
	  .write = enforce_write,
	  .about = "True if the worker limits tasks to the memory and CPUs that they request" },
	{ .name = "containers",
	  .kind = &kind_texts,
	  .write = containers_write,
	  JSON_MANY(struct dtss_worker_view, tags, tag_count),
	  .about = "Container features of the worker: run, and host_network and volumes if it allows them; absent "
		   "unless it has a working container engine" },
	{ .name = "release",
	  .kind = &kind_number,
	  .write = release_write,
	  JSON_AT(struct dtss_worker_view, tag_count),
	  .about = "Release number of the agent; determines which task features it supports" },
	{ .name = "resources",
	  .kind = &kind_resources,
	  JSON_MANY(struct dtss_worker_view, resources, resource_count),
	  .flags = JSON_THERE,
	  .about = "Total amount of each resource that the worker offers" },
	{ .name = "last_seen_at", .kind = &kind_time_ms, WORKER(last_seen_ns) },
	{ .name = "skew_ms",
	  .kind = &kind_number,
	  .write = skew_write,
	  WORKER(skew_ns),
	  .flags = JSON_THERE,
	  .about = "The worker's clock minus the scheduler's clock" },
	{ .name = "cell",
	  .kind = &kind_number,
	  .write = json_cell_write,
	  JSON_AT(struct json_shown_worker, cell),
	  .max = DTSS_CELLS_MAX - 1,
	  .about = "The worker's cell; present if the list covers all cells of a cell map" },
};
const struct json_shape json_worker = { JSON_SHAPE("Worker", worker_fields, struct json_shown_worker), .tolerant = 1 };
