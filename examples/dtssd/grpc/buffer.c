/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "dtssd/grpc/h2.h"

size_t h2_buffer_len(const struct h2_buffer *b)
{
	return b->end - b->at;
}

static int buffer_grow(struct server *s, struct h2_buffer *b, size_t needed)
{
	size_t cap = needed > 2 * b->cap ? needed : 2 * b->cap;
	uint8_t *bytes = s->bodies + (cap - b->cap) > HTTP_BODIES_MAX ? NULL : realloc(b->bytes, cap);

	if (!bytes)
		return -1;
	s->bodies += cap - b->cap;
	b->bytes = bytes;
	b->cap = cap;
	return 0;
}

uint8_t *h2_buffer_extend(struct server *s, struct h2_buffer *b, size_t len)
{
	if (b->at > 0 && b->end + len >= b->cap) {
		memmove(b->bytes, b->bytes + b->at, b->end - b->at);
		b->end -= b->at;
		b->at = 0;
	}
	if (b->end + len >= b->cap && buffer_grow(s, b, b->end + len + 1) != 0)
		return NULL;
	b->end += len;
	b->bytes[b->end] = '\0';
	return b->bytes + b->end - len;
}

void h2_buffer_free(struct server *s, struct h2_buffer *b)
{
	s->bodies -= b->cap;
	free(b->bytes);
	*b = (struct h2_buffer){ 0 };
}
