/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/sqlite.h"

/*
 * The records of a task are mostly zeros, defaults and times close to each other, and a commit takes as long as it has bytes.
 * So their numbers are packed, each with a code of four bits:
 *
 *      sum │ 0 │ kind │ codes │ numbers │ what stands between head and tail, unchanged
 *
 *      code 0 to 8     so many bytes follow, to be XORed with the field's usual value
 *      code 9 to 15    0 to 6 bytes follow, to be XORed with the field before it
 *
 * No format has the number 0, so a row says whether it is packed. Any bytes come back as they were: a layout that does not
 * match a later record only packs it less well. The sum is that of the whole record, and finds damage after unpacking.
 */
#define PACKED_HEAD 6
#define PACKED_NEAR 9 /* the first code that refers to the field before */
#define PACKED_NEAR_BYTES 6

struct packed_field {
	size_t width;
	uint64_t usual;
};

/* These tables are a part of the file's format. Head and tail each end with eight bytes, so that words can be loaded whole. */
static const struct packed_field packed_task[] = {
	{ 4, 0x201 }, { 4, 79 },                               /* header */
	{ 8, 0 },     { 8, 0 },  { 3, 0 }, { 6, 0 }, { 2, 1 }, /* ids, state, counts */
	{ 8, 0 },     { 8, 0 },  { 8, 0 }, { 8, 0 }, { 8, 0 }, /* times */
};
static const struct packed_field packed_attempt[] = {
	{ 4, 0x401 }, { 4, 0 }, /* header */
	{ 8, 0 },     { 4, 1 },
	{ 1, 4 }, /* id, number, state */
	{ 8, 0 },     { 8, 0 },
	{ 8, 0 }, /* fence, worker, incarnation */
	{ 8, 0 },     { 8, 0 },
	{ 8, 0 },                                /* times */
	{ 8, 0 },     { 8, 0xffffffff00000000 }, /* tail: an outcome without detail */
};
static const struct packed_field packed_spec[] = {
	{ 4, 0x301 },
	{ 4, 0 },
	{ 8, 0 }, /* header, id */
	{ 8, 0x100100000000 },
	{ 4, 0 }, /* header of the specification */
	{ 8, 0 },
	{ 8, 0 },
	{ 8, 0 },
	{ 8, 0 }, /* flags and priority, times */
	{ 8, 0x300000001 },
	{ 8, 1000 },
	{ 8, 300000 },
	{ 5, 0x1000007d0 }, /* retry */
	{ 8, 0 },
	{ 8, 0 },
	{ 8, 0 },
	{ 4, 0 },
	{ 8, 0 }, /* counts */
};

struct packed_layout {
	const struct packed_field *fields;
	size_t count;
	size_t head; /* bytes at the record's beginning that the sum and fields take */
	size_t tail; /* and at its end */
};

static inline struct packed_layout packed_layout_of(uint32_t kind)
{
	switch (kind) {
	case DTSS_RECORD_TASK:
		return (struct packed_layout){ packed_task, sizeof packed_task / sizeof *packed_task, 79, 0 };
	case DTSS_RECORD_ATTEMPT:
		return (struct packed_layout){ packed_attempt, sizeof packed_attempt / sizeof *packed_attempt, 73, 16 };
	case DTSS_RECORD_SPEC:
		return (struct packed_layout){ packed_spec, sizeof packed_spec / sizeof *packed_spec, 129, 0 };
	default:
		return (struct packed_layout){ NULL, 0, 0, 0 };
	}
}

static inline uint64_t packed_load(const uint8_t *p, size_t width)
{
	return wire_load64(p) & UINT64_MAX >> (64 - 8 * width);
}

static unsigned packed_width(uint64_t value)
{
	return value != 0 ? (unsigned)(71 - __builtin_clzll(value)) / 8 : 0;
}

/* Writes the shorter of two differences, and returns its code. */
static inline unsigned packed_put(uint8_t **to, uint64_t from_usual, uint64_t from_before)
{
	unsigned code = 0, width;

	if (from_before < from_usual && from_before >> 8 * PACKED_NEAR_BYTES == 0) {
		code = PACKED_NEAR;
		from_usual = from_before;
	}
	width = packed_width(from_usual);
	(void)wire_add64(*to, from_usual);
	*to += width;
	return code + width;
}

/* It is inlined and unrolled for each layout, whose table then costs nothing: that is three times as fast. */
__attribute__((always_inline)) static inline size_t packed_as(uint32_t kind, const uint8_t *record, size_t len,
							      uint8_t *row)
{
	struct packed_layout l = packed_layout_of(kind);
	uint8_t *to = row + PACKED_HEAD + (l.count + 1) / 2;
	size_t i, at = 4, middle = len - l.head - l.tail;
	uint64_t before = 0;

	if (len < l.head + l.tail)
		return 0;
	memset(row, 0, (size_t)(to - row));
	memcpy(row, record, 4);
	row[5] = (uint8_t)kind;
#pragma GCC unroll 18
	for (i = 0; i < l.count; at += l.fields[i++].width) {
		uint64_t value = packed_load(record + at + (at >= l.head ? middle : 0), l.fields[i].width);

		if (value != l.fields[i].usual)
			row[PACKED_HEAD + i / 2] |=
				(uint8_t)(packed_put(&to, value ^ l.fields[i].usual, value ^ before) << i % 2 * 4);
		before = value;
	}
	DTSS_ASSERT(at + middle == len);
	if ((size_t)(to - row) + middle >= len)
		return 0;
	memcpy(to, record + l.head, middle);
	return (size_t)(to - row) + middle;
}

size_t sqlite_pack_record(const uint8_t *record, size_t len, uint8_t ret_row[SQLITE_PACKED_ROOM])
{
	switch (len >= WIRE_HEADER && len <= SQLITE_PACKED_MAX ? wire_kind(record) : 0) {
	case DTSS_RECORD_TASK:
		return packed_as(DTSS_RECORD_TASK, record, len, ret_row);
	case DTSS_RECORD_ATTEMPT:
		return packed_as(DTSS_RECORD_ATTEMPT, record, len, ret_row);
	case DTSS_RECORD_SPEC:
		return packed_as(DTSS_RECORD_SPEC, record, len, ret_row);
	default:
		return 0;
	}
}

static uint64_t packed_get(struct wire_in *in, size_t width)
{
	const uint8_t *p = wire_take(in, width);
	uint64_t value = 0;

	while (p != NULL && width > 0)
		value = value << 8 | p[--width];
	return value;
}

size_t sqlite_unpack_record(const uint8_t *row, size_t row_len, uint8_t ret_record[SQLITE_PACKED_ROOM])
{
	struct packed_layout l = packed_layout_of(row_len >= PACKED_HEAD && row[4] == 0 ? row[5] : 0);
	struct wire_in in = wire_part(row, row_len);
	uint64_t value = 0;
	size_t i, at = 4;

	if (l.count == 0 || wire_take(&in, PACKED_HEAD + (l.count + 1) / 2) == NULL)
		return 0;
	memcpy(ret_record, row, 4);
	for (i = 0; i < l.count; at += l.fields[i++].width) {
		unsigned code = row[PACKED_HEAD + i / 2] >> i % 2 * 4 & 15;

		value = code >= PACKED_NEAR ? value : l.fields[i].usual;
		if (code != 0)
			value ^= packed_get(&in, code >= PACKED_NEAR ? code - PACKED_NEAR : code);
		(void)wire_add64(ret_record + at, value);
	}
	if (in.failed || at + in.left > SQLITE_PACKED_MAX)
		return 0;
	memmove(ret_record + l.head + in.left, ret_record + l.head, l.tail);
	memcpy(ret_record + l.head, in.p, in.left);
	return at + in.left;
}

/* A row that cannot be unpacked is passed on too: whoever reads it as a record finds the damage. */
static void packed_function(sqlite3_context *result, int argc, sqlite3_value **argv)
{
	uint8_t *record = sqlite3_user_data(result);
	const uint8_t *row = sqlite3_value_blob(argv[0]);
	size_t len = row != NULL ? sqlite_unpack_record(row, (size_t)sqlite3_value_bytes(argv[0]), record) : 0;

	(void)argc;
	if (len > 0)
		sqlite3_result_blob(result, record, (int)len, SQLITE_TRANSIENT);
	else
		sqlite3_result_value(result, argv[0]);
}

/* SQLite frees the room with the connection, and also when this fails. */
int sqlite_unpacked_register(sqlite3 *db)
{
	void *room = sqlite3_malloc(SQLITE_PACKED_ROOM);

	if (room == NULL)
		return SQLITE_NOMEM;
	return sqlite3_create_function_v2(db, "unpacked", 1, SQLITE_UTF8, room, packed_function, NULL, NULL,
					  sqlite3_free);
}
