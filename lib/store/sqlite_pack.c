/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/sqlite.h"

/*
 * Events would be a third of all that is written, and each differs little from the one before it. So a row of events keeps
 * the head of the encoded batch, and of each word behind it the difference from the word one event earlier, as a zigzag
 * varint. The head has the length and the sum of the whole: a row that is shorter than it says is packed, and damage is
 * found when the batch is decoded.
 */
#define PACK_HEAD (WIRE_HEADER + 5 * 8 + 2 * 4)
#define PACK_WORD 8
#define PACK_VARINT_MAX 10

static uint8_t *pack_difference(uint8_t *to, uint64_t difference)
{
	uint64_t zigzag = difference << 1 ^ (0 - (difference >> 63));

	for (; zigzag >= 0x80; zigzag >>= 7)
		*to++ = (uint8_t)(zigzag | 0x80);
	*to++ = (uint8_t)zigzag;
	return to;
}

static uint64_t unpack_difference(struct wire_in *in)
{
	uint64_t zigzag = 0, byte = 0x80;
	unsigned shift;

	for (shift = 0; byte >= 0x80 && shift < 64; shift += 7) {
		byte = wire_get8(in);
		zigzag |= (byte & 0x7f) << shift;
	}
	return zigzag >> 1 ^ (0 - (zigzag & 1));
}

size_t sqlite_pack(const uint8_t *batch, size_t len, uint8_t *ret_row)
{
	const uint8_t *most = ret_row + len - PACK_VARINT_MAX - PACK_WORD;
	uint8_t *to = ret_row + PACK_HEAD;
	size_t at;

	if (len < PACK_HEAD + 2 * BATCH_EVENT_BYTES)
		return 0;
	memcpy(ret_row, batch, PACK_HEAD);
	for (at = PACK_HEAD; at + PACK_WORD <= len; at += PACK_WORD) {
		if (to > most)
			return 0;
		to = pack_difference(to, wire_load64(batch + at) - wire_load64(batch + at - BATCH_EVENT_BYTES));
	}
	memcpy(to, batch + at, len - at);
	return (size_t)(to - ret_row) + len - at;
}

size_t sqlite_unpacked_len(const uint8_t *row, size_t row_len)
{
	size_t len = row_len > PACK_HEAD ? wire_load32(row + 8) : 0;

	return len > row_len && len / PACK_WORD <= row_len ? len : row_len;
}

int sqlite_unpack(const uint8_t *row, size_t row_len, uint8_t *ret_batch)
{
	size_t at, len = sqlite_unpacked_len(row, row_len);
	struct wire_in in = wire_part(row, row_len);

	if (row_len < PACK_HEAD)
		return DTSS_E_CORRUPT;
	memcpy(ret_batch, wire_take(&in, PACK_HEAD), PACK_HEAD);
	for (at = PACK_HEAD; len > row_len && at + PACK_WORD <= len; at += PACK_WORD)
		(void)wire_add64(ret_batch + at,
				 wire_load64(ret_batch + at - BATCH_EVENT_BYTES) + unpack_difference(&in));
	if (in.failed || in.left != len - at)
		return DTSS_E_CORRUPT;
	memcpy(ret_batch + at, in.p, in.left);
	return DTSS_OK;
}
