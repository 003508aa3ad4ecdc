/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/error.h>
#include <dtss/worker.h>
#include "base/check.h"

/*
 * A worker's queues travel as tags, because heartbeats and worker views cannot grow. A name may be longer than a tag, and a
 * hash could let one name stand for another, so a long name is cut into parts:
 *
 *	dtss:queue:build            the queue "build"
 *	dtss:queue+07.2:PART        part 2 of the worker's queue number 7
 *
 * The result never depends on the order of the tags. A malformed tag names no queue, but it still restricts the worker.
 */
#define SHORT_PREFIX_LEN (sizeof DTSS_TAG_QUEUE - 1)
#define PART_PREFIX "dtss:queue+00.0:"
#define PART_PREFIX_LEN (sizeof PART_PREFIX - 1)
#define PART_LEN_MAX (DTSS_TAG_LEN_MAX - PART_PREFIX_LEN)
#define PARTS_MAX (DTSS_QUEUE_TAGS_MAX / DTSS_WORKER_QUEUES_MAX)

static void part_prefix(char *ret, size_t number, size_t part)
{
	memcpy(ret, PART_PREFIX, sizeof PART_PREFIX);
	ret[SHORT_PREFIX_LEN] = (char)('0' + number / 10);
	ret[SHORT_PREFIX_LEN + 1] = (char)('0' + number % 10);
	ret[SHORT_PREFIX_LEN + 3] = (char)('0' + part);
}

/* A part ends between two UTF-8 characters, so that JSON can carry it. */
static size_t part_len(const char *rest)
{
	size_t len = strlen(rest);

	if (len <= PART_LEN_MAX)
		return len;
	len = PART_LEN_MAX;
	while (len > PART_LEN_MAX - 3 && ((unsigned char)rest[len] & 0xc0) == 0x80)
		len--;
	return len;
}

static void tags_add(struct dtss_queue_tags *all, const char *prefix, const char *text, size_t len)
{
	size_t prefix_len = strlen(prefix);
	char *tag;

	DTSS_ASSERT(all->count < DTSS_QUEUE_TAGS_MAX && prefix_len + len <= DTSS_TAG_LEN_MAX);
	tag = all->text[all->count];
	memcpy(tag, prefix, prefix_len + 1);
	memcpy(tag + prefix_len, text, len);
	tag[prefix_len + len] = '\0';
	all->tags[all->count++] = tag;
}

static void tags_add_parts(struct dtss_queue_tags *all, size_t number, const char *queue)
{
	char prefix[sizeof PART_PREFIX];
	size_t part, len;

	for (part = 0; *queue != '\0'; part++, queue += len) {
		len = part_len(queue);
		part_prefix(prefix, number, part);
		tags_add(all, prefix, queue, len);
	}
}

int dtss_queue_tags_make(struct dtss_queue_tags *ret_tags, const char *const *queues, size_t count)
{
	size_t i;

	ret_tags->count = 0;
	if (count > DTSS_WORKER_QUEUES_MAX)
		return DTSS_E_TOO_BIG;
	for (i = 0; i < count; i++) {
		if (queues == NULL || queues[i] == NULL || queues[i][0] == '\0')
			return DTSS_E_INVALID;
		if (strlen(queues[i]) > DTSS_NAME_LEN_MAX)
			return DTSS_E_TOO_BIG;
	}
	for (i = 0; i < count; i++) {
		if (SHORT_PREFIX_LEN + strlen(queues[i]) <= DTSS_TAG_LEN_MAX)
			tags_add(ret_tags, DTSS_TAG_QUEUE, queues[i], strlen(queues[i]));
		else
			tags_add_parts(ret_tags, i, queues[i]);
	}
	return DTSS_OK;
}

int dtss_tag_is_queue(const char *tag)
{
	const size_t last = SHORT_PREFIX_LEN - 1; /* The two prefixes differ only there. */

	return strncmp(tag, DTSS_TAG_QUEUE, last) == 0 &&
	       (tag[last] == DTSS_TAG_QUEUE[last] || tag[last] == PART_PREFIX[last]);
}

/* Joins the parts of the queue whose first part is this tag. Returns 0 if it is no first part, or if the parts are ambiguous. */
static int parts_join(const char *const *tags, size_t count, const char *first, char *ret_queue)
{
	const char *parts[PARTS_MAX] = { NULL };
	size_t i, len = 0;

	if (strlen(first) <= PART_PREFIX_LEN || strncmp(first + PART_PREFIX_LEN - 3, ".0:", 3) != 0)
		return 0;
	for (i = 0; i < count; i++) {
		size_t part;

		if (strncmp(tags[i], first, PART_PREFIX_LEN - 2) != 0)
			continue;
		part = (size_t)(tags[i][PART_PREFIX_LEN - 2] - '0');
		if (part >= PARTS_MAX || tags[i][PART_PREFIX_LEN - 1] != ':' ||
		    (parts[part] != NULL && strcmp(parts[part], tags[i] + PART_PREFIX_LEN) != 0))
			return 0;
		parts[part] = tags[i] + PART_PREFIX_LEN;
	}
	for (i = 0; i < PARTS_MAX; i++) {
		if (parts[i] == NULL)
			continue;
		if ((i > 0 && parts[i - 1] == NULL) || len + strlen(parts[i]) > DTSS_NAME_LEN_MAX)
			return 0;
		memcpy(ret_queue + len, parts[i], strlen(parts[i]) + 1);
		len += strlen(parts[i]);
	}
	return 1;
}

int dtss_tags_next_queue(const char *const *tags, size_t count, size_t *cursor, char *ret_queue)
{
	while (*cursor < count) {
		const char *tag = tags[(*cursor)++];
		size_t len = strlen(tag);

		if (len <= SHORT_PREFIX_LEN || len > DTSS_TAG_LEN_MAX)
			continue;
		if (strncmp(tag, DTSS_TAG_QUEUE, SHORT_PREFIX_LEN) == 0) {
			memcpy(ret_queue, tag + SHORT_PREFIX_LEN, len - SHORT_PREFIX_LEN + 1);
			return 1;
		}
		if (dtss_tag_is_queue(tag) && parts_join(tags, count, tag, ret_queue))
			return 1;
	}
	return 0;
}

int dtss_tags_serve(const char *const *tags, size_t count, const char *queue)
{
	char name[DTSS_NAME_LEN_MAX + 1];
	size_t cursor = 0;

	while (cursor < count && !dtss_tag_is_queue(tags[cursor]))
		cursor++;
	if (cursor == count)
		return 1;
	while (dtss_tags_next_queue(tags, count, &cursor, name))
		if (strcmp(name, queue != NULL ? queue : "default") == 0)
			return 1;
	return 0;
}
