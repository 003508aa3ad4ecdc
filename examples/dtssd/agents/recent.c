/* SPDX-License-Identifier: MIT */
#include "dtssd/agents/recent.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/http/server.h"

static int is_stream(const struct recent *r, uint64_t task, uint32_t attempt, uint32_t stream)
{
	return r->task == task && r->attempt == attempt && r->stream == stream;
}

const struct recent *recent_find(const struct server *s, uint64_t task, uint32_t attempt, uint32_t stream)
{
	const struct recent *r = s->recents;

	while (r && !is_stream(r, task, attempt, stream))
		r = r->next;
	return r;
}

/* Unlinks and returns the chunk's stream, and frees the streams that are too old or too many. */
static struct recent *recent_take(struct server *s, const struct recent_chunk *chunk)
{
	struct recent **link = &s->recents, *found = NULL;
	size_t kept = 1;

	while (*link) {
		struct recent *r = *link;

		if (is_stream(r, chunk->task, chunk->attempt, chunk->stream)) {
			*link = r->next;
			found = r;
		} else if (kept == RECENT_STREAMS_MAX || s->now.mono_ns - r->updated_ns > RECENT_KEEP_MS * NS_PER_MS) {
			*link = r->next;
			free(r);
		} else {
			link = &r->next;
			kept++;
		}
	}
	return found;
}

static void recent_append(struct recent *r, const char *bytes, size_t len)
{
	size_t taken = len < sizeof r->bytes ? len : sizeof r->bytes;
	size_t kept = r->len < sizeof r->bytes - taken ? r->len : sizeof r->bytes - taken;

	memmove(r->bytes, r->bytes + r->len - kept, kept);
	memcpy(r->bytes + kept, bytes + len - taken, taken);
	r->offset += r->len - kept + len - taken;
	r->len = kept + taken;
}

void recent_put(struct server *s, const struct recent_chunk *chunk)
{
	struct recent *r = recent_take(s, chunk);
	uint64_t end;

	if (!r)
		r = calloc(1, sizeof *r);
	if (!r)
		return;
	r->next = s->recents;
	s->recents = r;
	r->task = chunk->task;
	r->attempt = chunk->attempt;
	r->stream = chunk->stream;
	r->updated_ns = s->now.mono_ns;
	end = r->offset + r->len;
	if (chunk->offset + chunk->len < end)
		return; /* A newer chunk has overtaken this one. */
	if (chunk->offset > end || chunk->offset < r->offset) {
		r->offset = end = chunk->offset;
		r->len = 0;
	}
	if (chunk->offset + chunk->len > end)
		recent_append(r, chunk->bytes + (end - chunk->offset), (size_t)(chunk->offset + chunk->len - end));
}

void recent_free_all(struct server *s)
{
	while (s->recents) {
		struct recent *r = s->recents;

		s->recents = r->next;
		free(r);
	}
}
