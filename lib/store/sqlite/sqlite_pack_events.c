/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/sqlite/sqlite.h"

/*
 * Events would be a third of all that is written, and each differs little from the one before it. So a row of events keeps
 * the head of the encoded batch, and of each word behind it the difference from the word one event earlier, as a zigzag
 * varint. The head has the length and the sum of the whole: a row that is shorter than it says is packed, and damage is
 * found when the batch is decoded.
 *
 * Tasks that come or end together repeat a pattern of one to three events. Words that continue such a pattern are only
 * counted, behind two bytes that are no varint of ours:
 *
 *      0x80 + period - 1 │ 0 │ count
 */
#define PACK_HEAD (WIRE_HEADER + 5 * 8 + 2 * 4)
#define PACK_WORD 8
#define PACK_VARINT_MAX 10
#define PACK_PERIOD_MAX 3
#define PACK_RUN_BYTES 3
#define PACK_RUN_MAX 252 /* words: 36 events */

/* The word at p if it has grown as much in the last period as in the one before. */
static uint64_t pack_expected(const uint8_t *p, size_t period)
{
	return 2 * wire_load64(p - period * BATCH_EVENT_BYTES) - wire_load64(p - 2 * period * BATCH_EVENT_BYTES);
}

/* Writes a run that begins at batch + at and covers an event or more. Returns its words; 0: there is none. */
static size_t pack_run(const uint8_t *batch, size_t at, size_t len, uint8_t *to)
{
	size_t period, count, most = (len - at) / PACK_WORD < PACK_RUN_MAX ? (len - at) / PACK_WORD : PACK_RUN_MAX;

	for (period = 1; period <= PACK_PERIOD_MAX && at >= 2 * period * BATCH_EVENT_BYTES; period++) {
		const uint8_t *p = batch + at;

		for (count = 0; count < most && wire_load64(p) == pack_expected(p, period); p += PACK_WORD)
			count++;
		if (count * PACK_WORD >= BATCH_EVENT_BYTES) {
			(void)wire_add8(wire_add16(to, (uint32_t)(0x80 + period - 1)), (uint32_t)count);
			return count;
		}
	}
	return 0;
}

/* Returns the words of the run that comes next; 0: none does, or it is damaged and the input has failed. */
static size_t unpack_run(struct wire_in *in, uint8_t *batch, size_t at, size_t len)
{
	size_t period, count, i;

	if (in->left < PACK_RUN_BYTES || in->p[0] < 0x80 || in->p[1] != 0)
		return 0;
	period = wire_get16(in) - 0x80 + 1;
	count = wire_get8(in);
	in->failed |= period > PACK_PERIOD_MAX || at < 2 * period * BATCH_EVENT_BYTES || count > (len - at) / PACK_WORD;
	for (i = 0; i < count && !in->failed; i++, at += PACK_WORD)
		(void)wire_add64(batch + at, pack_expected(batch + at, period));
	return i;
}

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

size_t sqlite_pack_events(const uint8_t *batch, size_t len, uint8_t *ret_row)
{
	const uint8_t *most = ret_row + len - PACK_VARINT_MAX - PACK_WORD;
	uint8_t *to = ret_row + PACK_HEAD;
	size_t at, run;

	if (len < PACK_HEAD + 2 * BATCH_EVENT_BYTES || len > INT32_MAX)
		return 0;
	memcpy(ret_row, batch, PACK_HEAD);
	for (at = PACK_HEAD; at + PACK_WORD <= len; at += (run > 0 ? run : 1) * PACK_WORD) {
		if (to > most)
			return 0;
		run = (at - PACK_HEAD) % BATCH_EVENT_BYTES == 0 ? pack_run(batch, at, len, to) : 0;
		if (run > 0)
			to += PACK_RUN_BYTES;
		else
			to = pack_difference(to, wire_load64(batch + at) - wire_load64(batch + at - BATCH_EVENT_BYTES));
	}
	memcpy(to, batch + at, len - at);
	return (size_t)(to - ret_row) + len - at;
}

size_t sqlite_unpacked_len(const uint8_t *row, size_t row_len)
{
	size_t len = row_len > PACK_HEAD ? wire_load32(row + 8) : 0;

	return len > row_len && len <= INT32_MAX && len / PACK_WORD / PACK_RUN_MAX <= row_len / PACK_RUN_BYTES ?
		       len :
		       row_len;
}

int sqlite_unpack_events(const uint8_t *row, size_t row_len, uint8_t *ret_batch)
{
	size_t at, run, len = sqlite_unpacked_len(row, row_len);
	struct wire_in in = wire_part(row, row_len);

	if (row_len < PACK_HEAD)
		return DTSS_E_CORRUPT;
	memcpy(ret_batch, wire_take(&in, PACK_HEAD), PACK_HEAD);
	for (at = PACK_HEAD; len > row_len && !in.failed && at + PACK_WORD <= len;
	     at += (run > 0 ? run : 1) * PACK_WORD) {
		run = unpack_run(&in, ret_batch, at, len);
		if (run == 0)
			(void)wire_add64(ret_batch + at,
					 wire_load64(ret_batch + at - BATCH_EVENT_BYTES) + unpack_difference(&in));
	}
	if (in.failed || in.left != len - at)
		return DTSS_E_CORRUPT;
	memcpy(ret_batch + at, in.p, in.left);
	return DTSS_OK;
}
