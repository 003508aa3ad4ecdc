/* SPDX-License-Identifier: MIT */
#include "dtssd/lease/name_index.h"

#include <dtss/error.h>
#include <stdlib.h>
#include <string.h>
#include "common/text.h"

#define FIRST_CAP 16

struct name_slot {
	uint64_t hash; /* 0: the slot is free. */
	uint64_t number;
};

static uint64_t hash_of(const char *name)
{
	const uint64_t hash = text_hash(TEXT_HASH, name, strlen(name) + 1);

	return hash != 0 ? hash : 1;
}

/* Returns the slot with this hash, or the free one that it would get. The index must have a free slot. */
static struct name_slot *slot_of(const struct name_index *index, uint64_t hash)
{
	size_t at = (size_t)(hash ^ hash >> 32) & (index->cap - 1);

	while (index->slots[at].hash != 0 && index->slots[at].hash != hash)
		at = (at + 1) & (index->cap - 1);
	return &index->slots[at];
}

static int index_grow(struct name_index *index)
{
	struct name_index grown = { .count = index->count, .cap = index->cap ? 2 * index->cap : FIRST_CAP };

	grown.slots = calloc(grown.cap, sizeof *grown.slots);
	if (!grown.slots)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < index->cap; i++)
		if (index->slots[i].hash != 0)
			*slot_of(&grown, index->slots[i].hash) = index->slots[i];
	free(index->slots);
	*index = grown;
	return 0;
}

int name_index_get(const struct name_index *index, const char *name, uint64_t *ret_number)
{
	const struct name_slot *slot = index->cap ? slot_of(index, hash_of(name)) : NULL;

	if (!slot || slot->hash == 0)
		return 0;
	*ret_number = slot->number;
	return 1;
}

int name_index_set(struct name_index *index, const char *name, uint64_t number)
{
	const uint64_t hash = hash_of(name);
	struct name_slot *slot;

	if (4 * index->count >= 3 * index->cap && index_grow(index) != 0)
		return DTSS_E_NOMEM;
	slot = slot_of(index, hash);
	index->count += slot->hash == 0;
	*slot = (struct name_slot){ hash, number };
	return 0;
}

size_t name_index_bytes(const struct name_index *index)
{
	return index->cap * sizeof *index->slots;
}

void name_index_clear(struct name_index *index)
{
	free(index->slots);
	*index = (struct name_index){ 0 };
}
