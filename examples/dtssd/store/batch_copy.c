/* SPDX-License-Identifier: MIT */
#include "dtssd/store/batch_copy.h"

#include <stdlib.h>
#include <string.h>
#include "common/limits.h"

static size_t bytes_of(const struct dtss_batch *b)
{
	size_t bytes = b->event_count * sizeof *b->events;

	for (size_t i = 0; i < b->record_count; i++)
		bytes += sizeof b->records[i] + b->records[i].key_len + b->records[i].len;
	for (size_t i = 0; i < b->actor_count; i++)
		bytes += sizeof b->actors[i] + strlen(b->actors[i]) + 1;
	return bytes;
}

static void *append(char **end, const void *data, size_t len)
{
	*end += len;
	return len > 0 ? memcpy(*end - len, data, len) : NULL;
}

/* The arrays come first, where they are aligned. */
static void move_into(struct dtss_batch *b, char *room)
{
	struct dtss_event *events = append(&room, b->events, b->event_count * sizeof *events);
	struct dtss_record *records = append(&room, b->records, b->record_count * sizeof *records);
	const char **actors = append(&room, b->actors, b->actor_count * sizeof *actors);

	for (size_t i = 0; i < b->record_count; i++) {
		records[i].key = append(&room, records[i].key, records[i].key_len);
		records[i].data = append(&room, records[i].data, records[i].len);
	}
	for (size_t i = 0; i < b->actor_count; i++)
		actors[i] = append(&room, actors[i], strlen(actors[i]) + 1);
	b->events = events;
	b->records = records;
	b->actors = actors;
}

int batch_copy(struct batch_copy *copy, const struct dtss_batch *batch)
{
	size_t bytes;

	memset(&copy->batch, 0, sizeof copy->batch);
	memcpy(&copy->batch, batch, batch->size < sizeof *batch ? batch->size : sizeof *batch);
	bytes = bytes_of(&copy->batch);
	if (bytes > COMMIT_COPY_BYTES_MAX)
		return DTSS_E_TOO_BIG;
	if (!copy->room)
		copy->room = malloc(COMMIT_COPY_BYTES_MAX); /* Only what is touched takes memory. */
	if (!copy->room)
		return DTSS_E_NOMEM;
	move_into(&copy->batch, copy->room);
	return 0;
}
