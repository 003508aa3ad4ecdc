/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/wire.h"
#include "core/driver.h"
#include "node/cells/map_store.h"
#include "node/ops/task/kept_rights.h"

/*
 * The map and the tokens as they travel between cells. Tokens are copied as the engine's values, without decoding:
 *
 *      | header | u32 length | map | name | u32 length | value | ... | NULL |
 */

struct copy_value {
	const char *name;
	const void *data;
	size_t len;
};

/* Steps to the next value that belongs to the tokens. Returns 0 after the last one. */
static int copy_next_own(const struct dtss_sched *s, struct copy_value *v)
{
	if (v->name == NULL && !token_in_use(s))
		return 0;
	while (value_after(s, v->name, &v->name, &v->data, &v->len) == 0)
		if (token_owns_value(v->name))
			return 1;
	return 0;
}

int cell_copy_encode(const struct dtss_sched *s, const struct cell_map *map, struct keep *k, const void **ret_bytes,
		     size_t *ret_len)
{
	const size_t map_len = cell_map_encode(map, NULL, 0);
	size_t len =
		WIRE_HEADER + map_len + 3 * sizeof(uint32_t); /* the map's length, the end, and the extension bits */
	struct wire_out out;
	void *bytes;

	for (struct copy_value v = { NULL, NULL, 0 }; copy_next_own(s, &v);)
		len += 2 * sizeof(uint32_t) + strlen(v.name) + 1 + v.len;
	bytes = keep_take(k, len);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	wire_begin(&out, bytes, len, WIRE_CELL_COPY, 0);
	wire_put32(&out, (uint32_t)map_len);
	(void)cell_map_encode(map, wire_room(&out, map_len), map_len);
	for (struct copy_value v = { NULL, NULL, 0 }; copy_next_own(s, &v);) {
		wire_put_string(&out, v.name);
		wire_put32(&out, (uint32_t)v.len);
		wire_put_bytes(&out, v.data, v.len);
	}
	wire_put_string(&out, NULL);
	wire_put_news(&out, WIRE_NEWS_KIND);
	*ret_bytes = bytes;
	*ret_len = wire_end(&out);
	DTSS_ASSERT(*ret_len == len);
	return 0;
}

static void copy_get_data(struct wire_in *in, struct copy_value *ret_value)
{
	ret_value->len = wire_get_count(in, DTSS_VALUE_BYTES_MAX, 1);
	ret_value->data = wire_get_bytes(in, ret_value->len);
}

static int copy_open(struct wire_in *in, const void *bytes, size_t len, struct copy_value *ret_map)
{
	uint32_t kind, flags;
	const int rc = bytes != NULL ? wire_open(in, bytes, len, &kind, &flags) : DTSS_E_CORRUPT;

	if (rc < 0)
		return rc;
	copy_get_data(in, ret_map);
	return kind != WIRE_CELL_COPY || flags != 0 || in->failed ? wire_error(in) : 0;
}

/* Returns 0 after the last token. */
static int copy_next(struct wire_in *in, struct copy_value *ret_value)
{
	ret_value->name = wire_get_optional(in, DTSS_VALUE_NAME_LEN_MAX);
	if (ret_value->name == NULL)
		return 0;
	copy_get_data(in, ret_value);
	return !in->failed;
}

int cell_copy_decode(const void *bytes, size_t len, struct keep *k, struct cell_map *ret_map)
{
	struct copy_value map, token;
	struct wire_in in;
	int rc = copy_open(&in, bytes, len, &map);

	while (rc == 0 && copy_next(&in, &token))
		rc = token_check_value(token.name, token.data, token.len, k);
	if (rc < 0 || (rc = wire_close(&in)) < 0)
		return rc;
	return cell_map_decode(map.data, map.len, k, ret_map);
}

static int copy_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Removes the tokens that are not among the sorted names. */
static int copy_remove_others(struct dtss_node *n, struct dtss_time now, const char *const *names, size_t count)
{
	struct copy_value v = { NULL, NULL, 0 };
	const char *kept = NULL;
	int rc = 0;

	while (rc == 0 && value_after(n->sched, kept, &v.name, &v.data, &v.len) == 0) {
		char name[DTSS_VALUE_NAME_LEN_MAX + 1];

		if (!token_owns_value(v.name) || bsearch(&v.name, names, count, sizeof *names, copy_compare) != NULL) {
			kept = v.name;
			continue;
		}
		memcpy(name, v.name, strlen(v.name) + 1);
		rc = node_engine_put(n, now, name, NULL, 0);
	}
	return rc;
}

static int copy_store_tokens(struct dtss_node *n, struct dtss_time now, struct wire_in in, struct keep *k)
{
	struct wire_in again = in;
	struct copy_value theirs, ours;
	const char **names;
	size_t count = 0;

	while (copy_next(&again, &theirs))
		count++;
	names = keep_array(k, count + 1, sizeof *names);
	if (names == NULL)
		return DTSS_E_NOMEM;
	for (count = 0; copy_next(&in, &theirs); count++) {
		const int same = value_get(n->sched, theirs.name, &ours.data, &ours.len) == 0 &&
				 ours.len == theirs.len && memcmp(ours.data, theirs.data, ours.len) == 0;
		const int rc = same ? 0 : node_engine_put(n, now, theirs.name, theirs.data, theirs.len);

		if (rc < 0)
			return rc;
		names[count] = theirs.name;
	}
	qsort(names, count, sizeof *names, copy_compare);
	return token_in_use(n->sched) ? copy_remove_others(n, now, names, count) : 0;
}

int cell_copy_store(struct dtss_node *n, struct dtss_time now, const void *bytes, size_t len,
		    const struct cell_map *map)
{
	const uint64_t before = node_engine_seq(n);
	struct copy_value encoded;
	struct wire_in in;
	struct keep k;
	int rc = copy_open(&in, bytes, len, &encoded);

	keep_init(&k, &n->mem);
	if (rc == 0)
		rc = copy_store_tokens(n, now, in, &k);
	if (rc == 0 && token_in_use(n->sched))
		rc = kept_rights_end(n, now);
	if (rc == 0)
		rc = cell_map_put(n, now, map);
	keep_fini(&k);
	if (rc < 0 && node_engine_seq(n) != before)
		n->torn = 1; /* A part of a copy must not be stored. */
	return rc;
}
