/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/check.h"
#include "store/postgres/client.h"

#define ARRAY_HEADER 20 /* dimensions, flags, element type, length, lower bound */

static void store_number(unsigned char *to, uint64_t value, size_t len)
{
	for (; to != NULL && len > 0; value >>= 8)
		to[--len] = (unsigned char)value;
}

static void add_number(struct buffer *buf, uint64_t value, size_t len)
{
	store_number(buffer_extend(buf, len), value, len);
}

/* ---- text ---- */

/* The length of a UTF-8 character that starts with this byte, or 0 if none does. */
static size_t announced_len(unsigned char first)
{
	if (first < 0x80)
		return 1;
	if (first < 0xc2)
		return 0;
	if (first < 0xe0)
		return 2;
	if (first < 0xf0)
		return 3;
	return first < 0xf5 ? 4 : 0;
}

static int second_byte_is_allowed(const unsigned char *p)
{
	switch (p[0]) {
	case 0xe0:
		return p[1] >= 0xa0; /* not overlong */
	case 0xed:
		return p[1] <= 0x9f; /* not a surrogate */
	case 0xf0:
		return p[1] >= 0x90; /* not overlong */
	case 0xf4:
		return p[1] <= 0x8f; /* at most U+10FFFF */
	default:
		return 1;
	}
}

/* The length of the valid UTF-8 character at p (RFC 3629), or 0. */
static size_t character_len(const unsigned char *p)
{
	size_t len = announced_len(*p);

	for (size_t i = 1; i < len; i++)
		if ((p[i] & 0xc0) != 0x80)
			return 0;
	return second_byte_is_allowed(p) ? len : 0;
}

static void add_escaped(struct buffer *buf, const char *text)
{
	const unsigned char *plain = (const unsigned char *)text, *p = plain;
	char escape[5];

	while (*p != '\0') {
		size_t len = *p == '\\' ? 0 : character_len(p);

		p += len;
		if (len > 0)
			continue;
		buffer_add(buf, plain, (size_t)(p - plain));
		buffer_add(buf, escape, (size_t)snprintf(escape, sizeof escape, "\\x%02x", *p));
		plain = ++p;
	}
	buffer_add(buf, plain, (size_t)(p - plain));
}

const char *pg_get_text(PGresult *result, int row, int column)
{
	char *text = PQgetvalue(result, row, column), *to = strchr(text, '\\');
	const char *from = to;

	if (to == NULL)
		return text;
	while (*from != '\0') {
		if (from[0] == '\\' && from[1] == 'x' && from[2] != '\0' && from[3] != '\0') {
			const char digits[3] = { from[2], from[3], '\0' };

			*to++ = (char)strtoul(digits, NULL, 16);
			from += 4;
		} else {
			*to++ = *from++;
		}
	}
	*to = '\0';
	return text;
}

/* ---- parameters ---- */

static struct pg_param *add_param(struct pg_params *params, Oid type)
{
	DTSS_ASSERT(params->count < PG_PARAMS_MAX);
	params->list[params->count].type = type;
	return &params->list[params->count++];
}

struct pg_param *pg_int(struct pg_params *params, uint64_t value)
{
	struct pg_param *param = add_param(params, PG_INT8);

	add_number(&param->buf, value, 8);
	return param;
}

void pg_null(struct pg_params *params, enum pg_type type)
{
	(void)add_param(params, type);
}

void pg_bytes(struct pg_params *params, const void *data, size_t len)
{
	struct pg_param *param = add_param(params, PG_BYTEA);

	param->data = data;
	param->len = len;
}

void pg_text(struct pg_params *params, const char *text)
{
	struct pg_param *param = add_param(params, PG_TEXT);

	if (text != NULL)
		add_escaped(&param->buf, text);
}

void pg_array_init(struct pg_param *array, enum pg_type element)
{
	const uint32_t header[ARRAY_HEADER / 4] = { 1, 1, element, 0, 1 };

	array->is_array = 1;
	for (size_t i = 0; i < ARRAY_HEADER / 4; i++)
		add_number(&array->buf, header[i], 4);
}

static Oid array_type_of(enum pg_type element)
{
	switch (element) {
	case PG_BYTEA:
		return 1001; /* bytea[] */
	case PG_INT8:
		return 1016; /* int8[] */
	default:
		return 1009; /* text[] */
	}
}

struct pg_param *pg_array(struct pg_params *params, enum pg_type element)
{
	struct pg_param *array = add_param(params, array_type_of(element));

	pg_array_init(array, element);
	return array;
}

void pg_array_int(struct pg_param *array, uint64_t value)
{
	array->count++;
	add_number(&array->buf, 8, 4);
	add_number(&array->buf, value, 8);
}

void pg_array_null(struct pg_param *array)
{
	array->count++;
	add_number(&array->buf, UINT32_MAX, 4);
}

void pg_array_bytes(struct pg_param *array, const void *data, size_t len)
{
	array->count++;
	add_number(&array->buf, data != NULL ? len : UINT32_MAX, 4);
	if (data != NULL)
		buffer_add(&array->buf, data, len);
}

void pg_array_text(struct pg_param *array, const char *text)
{
	size_t start = array->buf.len;

	pg_array_null(array);
	if (text == NULL)
		return;
	add_escaped(&array->buf, text);
	if (!array->buf.failed)
		store_number(array->buf.data + start, array->buf.len - start - 4, 4);
}

size_t pg_array_events(struct pg_param *array, const struct dtss_batch *batch)
{
	struct dtss_batch events = *batch;
	size_t start = array->buf.len;

	events.record_count = 0;
	pg_array_null(array);
	buffer_add_batch(&array->buf, &events);
	if (array->buf.failed)
		return 0;
	store_number(array->buf.data + start, array->buf.len - start - 4, 4);
	return array->buf.len - start - 4;
}

void pg_param_seal(struct pg_param *param)
{
	if (param->buf.data == NULL || param->buf.failed)
		return;
	if (param->is_array)
		store_number(param->buf.data + 12, param->count, 4);
	param->data = param->buf.data;
	param->len = param->buf.len;
}

void pg_params_free(struct pg_params *params)
{
	while (params != NULL && params->count > 0)
		buffer_free(&params->list[--params->count].buf);
}

/* ---- results ---- */

uint64_t pg_load(const void *bytes, size_t len)
{
	uint64_t value = 0;

	for (size_t i = 0; i < len; i++)
		value = value << 8 | ((const unsigned char *)bytes)[i];
	return value;
}

uint64_t pg_get_int(const PGresult *result, int row, int column)
{
	return pg_load(PQgetvalue(result, row, column), (size_t)PQgetlength(result, row, column));
}
