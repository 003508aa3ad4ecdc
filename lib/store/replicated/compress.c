/* SPDX-License-Identifier: MIT */
#include <zstd_errors.h>
#include "store/replicated/replicated.h"

/*
 * The changes in an entry are one Zstandard frame. Batches repeat themselves, and the log copies every byte several times.
 * A lane keeps its buffers between entries, because the page faults of new ones cost as much as compressing.
 */
#define LEVEL (-1)
#define CHANGES_BYTES_MAX UINT32_MAX
#define KEPT_BYTES_MAX 4194304 /* of each buffer */

int repl_compress(struct repl_lane *lane, const uint8_t header[REPL_HEADER])
{
	struct buffer *entry = &lane->entry;
	size_t len = ZSTD_compressBound(lane->changes.len);

	if (lane->compressor == NULL)
		lane->compressor = ZSTD_createCCtx();
	buffer_add(entry, header, REPL_HEADER);
	if (lane->compressor == NULL || lane->changes.failed || lane->changes.len > CHANGES_BYTES_MAX ||
	    !buffer_reserve(entry, len))
		return DTSS_E_NOMEM;
	len = ZSTD_compressCCtx(lane->compressor, entry->data + entry->len, len, lane->changes.data, lane->changes.len,
				LEVEL);
	if (ZSTD_isError(len))
		return DTSS_E_NOMEM;
	entry->len += len;
	return DTSS_OK;
}

int repl_decompress(struct repl_lane *lane, const struct replicated_entry *entry)
{
	const uint8_t *frame = (const uint8_t *)entry->data + REPL_HEADER;
	const unsigned long long size = ZSTD_getFrameContentSize(frame, entry->len - REPL_HEADER);
	struct buffer *changes = &lane->changes;

	if (entry->data == lane->entry.data)
		return DTSS_OK;       /* The lane has just compressed these changes. */
	if (size > CHANGES_BYTES_MAX) /* This includes the values that stand for errors. */
		return DTSS_E_CORRUPT;
	if (lane->decompressor == NULL)
		lane->decompressor = ZSTD_createDCtx();
	changes->len = 0;
	if (lane->decompressor == NULL || !buffer_reserve(changes, (size_t)size))
		return DTSS_E_NOMEM;
	changes->len =
		ZSTD_decompressDCtx(lane->decompressor, changes->data, (size_t)size, frame, entry->len - REPL_HEADER);
	if (changes->len == size)
		return DTSS_OK;
	return ZSTD_getErrorCode(changes->len) == ZSTD_error_memory_allocation ? DTSS_E_NOMEM : DTSS_E_CORRUPT;
}

static void empty(struct buffer *buf)
{
	buf->len = 0;
	buf->failed = 0;
	if (buf->cap > KEPT_BYTES_MAX)
		buffer_free(buf);
}

void repl_compress_reset(struct repl_lane *lane)
{
	empty(&lane->changes);
	empty(&lane->entry);
}

void repl_compress_free(struct repl_lane *lane)
{
	(void)ZSTD_freeCCtx(lane->compressor);
	(void)ZSTD_freeDCtx(lane->decompressor);
	buffer_free(&lane->changes);
	buffer_free(&lane->entry);
}
