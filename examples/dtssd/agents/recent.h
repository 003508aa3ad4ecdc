/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RECENT_H
#define DTSSD_RECENT_H

#include <stddef.h>
#include <stdint.h>
#include <dtss.h>

#define RECENT_STREAMS_MAX 1024 /* bounds the memory at 64 MiB; the stream that was updated least recently gives way */
#define RECENT_KEEP_MS 60000    /* an agent repeats the bytes of a running attempt every few seconds */

struct server;

/*
 * The latest bytes of a stream that has passed its output limit. The store gets the end of such a stream only when the
 * attempt ends, so until then readers are served from here. Offsets count the bytes that the attempt wrote.
 */
struct recent {
	struct recent *next;
	uint64_t task;
	uint32_t attempt;
	uint32_t stream;
	uint64_t updated_ns;
	uint64_t offset; /* of bytes[0] */
	size_t len;
	char bytes[DTSS_LOG_TAIL_MAX];
};

/* Bytes of one stream, as an agent sends them. */
struct recent_chunk {
	uint64_t task;
	uint32_t attempt;
	uint32_t stream;
	uint64_t offset;
	const char *bytes;
	size_t len;
};

/* Returns NULL if nothing is known about the stream. */
const struct recent *recent_find(const struct server *s, uint64_t task, uint32_t attempt, uint32_t stream);
/* Does nothing if memory is short, because the agent repeats the bytes. */
void recent_put(struct server *s, const struct recent_chunk *chunk);
void recent_free_all(struct server *s);

#endif
