/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_BUFFER_H
#define DTSS_STORE_BUFFER_H

#include <dtss/store.h>

/* A growing array of bytes. Start with { 0 }. After an allocation has failed, further additions do nothing. */
struct buffer {
	uint8_t *data;
	size_t len;
	size_t cap;
	int failed;
};

int buffer_reserve(struct buffer *buf, size_t len);     /* Returns 1 if it has room for len more bytes. */
uint8_t *buffer_extend(struct buffer *buf, size_t len); /* Appends len bytes for the caller to fill. NULL: no memory. */
void buffer_add(struct buffer *buf, const void *data, size_t len);
void buffer_add_batch(struct buffer *buf, const struct dtss_batch *batch);
void buffer_free(struct buffer *buf);

#endif
