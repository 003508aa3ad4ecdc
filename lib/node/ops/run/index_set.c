/* SPDX-License-Identifier: MIT */
#include "node/ops/run/index_set.h"
#include <stdio.h>
#include "codec/spec_flow.h"

struct index_set index_set_new(struct keep *k, const char *list)
{
	const uint64_t span = k->failed ? 0 : indices_last(list) + 1;
	uint8_t *bits = keep_take(k, (size_t)(span / 8 + 1));

	return (struct index_set){ bits != NULL ? span : 0, 0, bits };
}

int index_set_has(const struct index_set *set, uint64_t index)
{
	return index < set->span && set->bits[index / 8] >> (index & 7) & 1;
}

void index_set_put(struct index_set *set, uint64_t index, int is_member)
{
	if (index >= set->span || index_set_has(set, index) == is_member)
		return;
	set->bits[index / 8] ^= (uint8_t)(1 << (index & 7));
	set->count = is_member ? set->count + 1 : set->count - 1;
}

/* indices_from() parses from the start, so a long list is passed to it range by range. */
void index_set_put_list(struct index_set *set, const char *list, int is_member, const struct index_set *among)
{
	while (set->span > 0 && *list != '\0') {
		const char *next = strchr(list, ',') != NULL ? strchr(list, ',') + 1 : "";
		const uint64_t end = indices_from(next, 0);

		for (uint64_t i = indices_from(list, 0); i < end && i < set->span; i = indices_from(list, i + 1))
			if (among == NULL || index_set_has(among, i))
				index_set_put(set, i, is_member);
		list = next;
	}
}

const char *index_set_list(struct keep *k, const struct index_set *set)
{
	const size_t most = (size_t)(set->count + 1) * INDEX_TEXT_MAX;
	char *text = keep_take(k, most < DTSS_ARRAY_LEN_MAX ? most : DTSS_ARRAY_LEN_MAX + 1);
	size_t len = 0;

	for (unsigned long index = 0, last; text != NULL && index < set->span; index = last + 1) {
		last = index;
		if (!index_set_has(set, index))
			continue;
		if (len + (size_t)2 * INDEX_TEXT_MAX > DTSS_ARRAY_LEN_MAX)
			return NULL;
		while (index_set_has(set, last + 1))
			last++;
		len += (size_t)snprintf(text + len, INDEX_TEXT_MAX, len > 0 ? ",%lu" : "%lu", index);
		if (last > index)
			len += (size_t)snprintf(text + len, INDEX_TEXT_MAX, "-%lu", last);
	}
	return len > 0 ? text : NULL;
}

const char *node_array_indices(struct keep *k, const struct dtss_task_spec *spec, const struct record_array *far)
{
	char text[2 * INDEX_TEXT_MAX];

	if (!spec_has_all_items(spec) || far->count == 0)
		return spec->array;
	(void)snprintf(text, sizeof text, "0-%llu", (unsigned long long)far->count - 1);
	return keep_string(k, text);
}
