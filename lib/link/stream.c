/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/wire.h"
#include "base/check.h"
#include "link/stream.h"
#include <dtss/limits.h>

#define STREAM_MIN 4096
#define STREAM_KEPT 262144 /* what a long frame took is given back */

void link_stream_init(struct link_stream *s, const struct dtss_mem *mem)
{
	memset(s, 0, sizeof *s);
	s->mem = mem;
}

void link_stream_fini(struct link_stream *s)
{
	if (s->bytes != NULL)
		s->mem->release(s->mem->ctx, s->bytes, s->cap);
	link_stream_init(s, s->mem);
}

void link_stream_clear(struct link_stream *s)
{
	s->at = s->end = 0;
	if (s->cap > STREAM_KEPT)
		link_stream_fini(s);
}

/* Into a longer block. */
static int stream_grow(struct link_stream *s, size_t len)
{
	size_t there = link_stream_len(s), cap = s->cap > 0 ? s->cap * 2 : STREAM_MIN;
	uint8_t *bytes;

	while (cap - there < len)
		cap *= 2;
	bytes = s->mem->alloc(s->mem->ctx, cap);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	if (there > 0)
		memcpy(bytes, s->bytes + s->at, there);
	if (s->bytes != NULL)
		s->mem->release(s->mem->ctx, s->bytes, s->cap);
	s->bytes = bytes;
	s->cap = cap;
	s->at = 0;
	s->end = there;
	return 0;
}

/* What is moved to the front is never more than what was used there, so that no byte is moved often. */
uint8_t *link_stream_room(struct link_stream *s, size_t len, size_t *ret_cap)
{
	size_t there = link_stream_len(s);

	if (s->cap - s->end < len && there <= s->at && s->cap - there >= len) {
		memcpy(s->bytes, s->bytes + s->at, there);
		s->at = 0;
		s->end = there;
	}
	if (s->cap - s->end < len && stream_grow(s, len) < 0)
		return NULL;
	*ret_cap = s->cap - s->end;
	return s->bytes + s->end;
}

void link_stream_added(struct link_stream *s, size_t len)
{
	DTSS_ASSERT(len <= s->cap - s->end);
	s->end += len;
}

void link_stream_used(struct link_stream *s, size_t len)
{
	DTSS_ASSERT(len <= link_stream_len(s));
	s->at += len;
	if (s->at == s->end)
		link_stream_clear(s);
}

int link_stream_add(struct link_stream *s, const void *data, size_t len)
{
	size_t cap;
	uint8_t *room;

	if (len == 0)
		return 0; /* without a block there is no room, and that is no lack of memory */
	room = link_stream_room(s, len, &cap);
	if (room == NULL)
		return DTSS_E_NOMEM;
	memcpy(room, data, len);
	link_stream_added(s, len);
	return 0;
}

int link_stream_frame(const struct link_stream *s, const uint8_t **ret_frame, size_t *ret_len)
{
	const uint8_t *p = s->bytes + s->at;
	size_t len;

	if (link_stream_len(s) < WIRE_HEADER)
		return 0;
	len = wire_load32(p + 8);
	if (len < WIRE_HEADER)
		return DTSS_E_CORRUPT;
	if (len > DTSS_LINK_FRAME_MAX)
		return DTSS_E_TOO_BIG;
	if (link_stream_len(s) < len)
		return 0;
	*ret_frame = p;
	*ret_len = len;
	return 1;
}
