/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "dtssd/grpc/h2.h"

/* Compressed requests, which need zlib. Responses are never compressed. */
#ifdef WITH_ZLIB
#define ZLIB_CONST
#include <zlib.h>

#define GZIP_WINDOW_BITS (MAX_WBITS + 16) /* The 16 selects the gzip format. */
#define CHUNK_BYTES 16384

const char h2_encodings[] = "identity,gzip";

/* Returns zlib's result. */
static int inflate_chunk(struct h2_stream *stream, z_stream *z, size_t max, struct h2_buffer *plain)
{
	uint8_t chunk[CHUNK_BYTES], *room;
	size_t len;
	int rc;

	z->next_out = chunk;
	z->avail_out = sizeof chunk;
	rc = inflate(z, Z_NO_FLUSH);
	len = sizeof chunk - z->avail_out;
	if (z->total_out > max)
		return rc;
	room = h2_buffer_extend(h2_server(stream), plain, len);
	if (!room)
		return Z_MEM_ERROR;
	memcpy(room, chunk, len);
	return rc;
}

void h2_gunzip(struct h2_stream *stream, const uint8_t *bytes, size_t len, size_t max, struct h2_buffer *plain)
{
	z_stream z = { .next_in = bytes, .avail_in = (uInt)len };
	int rc = inflateInit2(&z, GZIP_WINDOW_BITS);

	while (rc == Z_OK && z.total_out <= max)
		rc = inflate_chunk(stream, &z, max, plain);
	if (z.total_out > max)
		h2_fail(stream, GRPC_RESOURCE_EXHAUSTED,
			"the request message is too large when decompressed: expected at most %zu bytes", max);
	else if (rc == Z_MEM_ERROR)
		h2_fail_memory(stream);
	else if (rc != Z_STREAM_END || z.avail_in > 0)
		h2_fail(stream, GRPC_INTERNAL,
			"cannot decompress the request message: expected one complete gzip stream");
	(void)inflateEnd(&z);
}
#else
const char h2_encodings[] = "identity";

void h2_gunzip(struct h2_stream *stream, const uint8_t *bytes, size_t len, size_t max, struct h2_buffer *plain)
{
	(void)bytes;
	(void)len;
	(void)max;
	(void)plain;
	call_finish(&stream->call, GRPC_UNIMPLEMENTED,
		    "grpc-encoding: this scheduler was built without zlib1g-dev; turn compression off in the client");
}
#endif
