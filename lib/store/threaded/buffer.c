/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "store/threaded/buffer.h"

#define BUFFER_SLACK 64 /* spares small buffers the first few doublings */

int buffer_reserve(struct buffer *buf, size_t len)
{
	if (!buf->failed && (buf->data == NULL || len > buf->cap - buf->len)) {
		size_t cap = buf->len + (len > buf->len ? len : buf->len) + BUFFER_SLACK;
		uint8_t *larger = realloc(buf->data, cap);

		buf->failed = larger == NULL;
		if (larger == NULL)
			return 0;
		buf->data = larger;
		buf->cap = cap;
	}
	return !buf->failed;
}

uint8_t *buffer_extend(struct buffer *buf, size_t len)
{
	if (!buffer_reserve(buf, len))
		return NULL;
	buf->len += len;
	return buf->data + buf->len - len;
}

void buffer_add(struct buffer *buf, const void *data, size_t len)
{
	uint8_t *room = buffer_extend(buf, len);

	if (room != NULL && len > 0)
		memcpy(room, data, len);
}

void buffer_add_batch(struct buffer *buf, const struct dtss_batch *batch)
{
	size_t len = dtss_batch_encode(batch, NULL, 0);
	uint8_t *room = buffer_extend(buf, len);

	if (room != NULL)
		(void)dtss_batch_encode(batch, room, len);
}

void buffer_free(struct buffer *buf)
{
	free(buf->data);
	*buf = (struct buffer){ 0 };
}
