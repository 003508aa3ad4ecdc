/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/sqlite/sqlite.h"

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
	{ 4, 0x201 }, /* format, kind, flags */
	{ 4, 79 },    /* length */
	{ 8, 0 },     /* id */
	{ 8, 0 },     /* retry of */
	{ 3, 0 },     /* state, cause, done */
	{ 6, 0 },     /* failed, lost and free attempts */
	{ 2, 1 },     /* attempts */
	{ 8, 0 },     /* created */
	{ 8, 0 },     /* started */
	{ 8, 0 },     /* finished */
	{ 8, 0 },     /* due since */
	{ 8, 0 },     /* due in */
};
static const struct packed_field packed_attempt[] = {
	{ 4, 0x401 },              /* format, kind, flags */
	{ 4, 0 },                  /* length */
	{ 8, 0 },                  /* id */
	{ 4, 1 },                  /* number */
	{ 1, 4 },                  /* state */
	{ 8, 0 },                  /* fence */
	{ 8, 0 },                  /* worker */
	{ 8, 0 },                  /* incarnation */
	{ 8, 0 },                  /* granted */
	{ 8, 0 },                  /* started */
	{ 8, 0 },                  /* ended */
	{ 8, 0 },                  /* the tail: exit code, signal */
	{ 8, 0xffffffff00000000 }, /* errno, no detail */
};
static const struct packed_field packed_spec[] = {
	{ 4, 0x301 },          /* format, kind, flags */
	{ 4, 0 },              /* length */
	{ 8, 0 },              /* id */
	{ 8, 0x100100000000 }, /* the specification's sum, format and kind */
	{ 4, 0 },              /* its length */
	{ 8, 0 },              /* flags, priority */
	{ 8, 0 },              /* not before */
	{ 8, 0 },              /* start deadline */
	{ 8, 0 },              /* timeout */
	{ 8, 0x300000001 },    /* attempts, losses */
	{ 8, 1000 },           /* least backoff */
	{ 8, 300000 },         /* greatest backoff */
	{ 5, 0x1000007d0 },    /* multiplier, jitter */
	{ 8, 0 },              /* tags, resources */
	{ 8, 0 },              /* labels, environment */
	{ 8, 0 },              /* arguments, dependencies */
	{ 4, 0 },              /* rules */
	{ 8, 0 },              /* lengths of payload and name */
};

struct packed_layout {
	const struct packed_field *fields;
	size_t count;
	size_t head; /* bytes at the record's beginning that the sum and fields take */
	size_t tail; /* and at its end */
};

static const struct packed_layout packed_layouts[] = {
	[DTSS_RECORD_TASK] = { packed_task, sizeof packed_task / sizeof *packed_task, 79, 0 },
	[DTSS_RECORD_ATTEMPT] = { packed_attempt, sizeof packed_attempt / sizeof *packed_attempt, 73, 16 },
	[DTSS_RECORD_SPEC] = { packed_spec, sizeof packed_spec / sizeof *packed_spec, 129, 0 },
};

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

/* It is inlined and unrolled for each layout, whose table then costs nothing. */
__attribute__((always_inline)) static inline size_t packed_as(uint32_t kind, const uint8_t *record, size_t len,
							      uint8_t *row)
{
	struct packed_layout l = packed_layouts[kind];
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

/* A word is loaded that ends with these bytes: the row's head is long enough for that. Beyond the row it gives 0. */
static inline uint64_t packed_get(const uint8_t *row, size_t row_len, size_t *used, unsigned width)
{
	*used += width;
	return width > 0 && *used <= row_len ? wire_load64(row + *used - 8) >> (64 - 8 * width) : 0;
}

__attribute__((always_inline)) static inline size_t unpacked_as(uint32_t kind, const uint8_t *row, size_t row_len,
								uint8_t *record)
{
	struct packed_layout l = packed_layouts[kind];
	size_t i, at = 4, used = PACKED_HEAD + (l.count + 1) / 2;
	uint64_t value = 0;

	if (row_len < used)
		return 0;
	memcpy(record, row, 4);
#pragma GCC unroll 18
	for (i = 0; i < l.count; at += l.fields[i++].width) {
		unsigned code = row[PACKED_HEAD + i / 2] >> i % 2 * 4 & 15;

		if (code < PACKED_NEAR)
			value = l.fields[i].usual ^ packed_get(row, row_len, &used, code);
		else
			value ^= packed_get(row, row_len, &used, code - PACKED_NEAR);
		(void)wire_add64(record + at, value);
	}
	if (used > row_len || at + (row_len - used) > SQLITE_PACKED_MAX)
		return 0;
	memmove(record + l.head + (row_len - used), record + l.head, l.tail);
	memcpy(record + l.head, row + used, row_len - used);
	return at + (row_len - used);
}

size_t sqlite_unpack_record(const uint8_t *row, size_t row_len, uint8_t ret_record[SQLITE_PACKED_ROOM])
{
	switch (row_len >= PACKED_HEAD && row[4] == 0 ? wire_kind(row) : 0) {
	case DTSS_RECORD_TASK:
		return unpacked_as(DTSS_RECORD_TASK, row, row_len, ret_record);
	case DTSS_RECORD_ATTEMPT:
		return unpacked_as(DTSS_RECORD_ATTEMPT, row, row_len, ret_record);
	case DTSS_RECORD_SPEC:
		return unpacked_as(DTSS_RECORD_SPEC, row, row_len, ret_record);
	default:
		return 0;
	}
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
