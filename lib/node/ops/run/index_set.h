/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_INDEX_SET_H
#define DTSS_NODE_INDEX_SET_H

#include "codec/indices.h"
#include "node/kernel/keep.h"

#define INDEX_TEXT_MAX 16 /* an index, the character before it, and NUL */

/* A set of array indices in an arena. A zeroed set is empty and stays empty. */
struct index_set {
	uint64_t span; /* Indices from this one on are never added. */
	uint64_t count;
	uint8_t *bits;
};

/* Returns an empty set with room for the indices of a list, or a zeroed one if k has failed. */
struct index_set index_set_new(struct keep *k, const char *list);
int index_set_has(const struct index_set *set, uint64_t index);
void index_set_put(struct index_set *set, uint64_t index, int is_member);
/* Adds or removes the indices of a valid list, such as "3,7-9". If among is not NULL, only its members are affected. */
void index_set_put_list(struct index_set *set, const char *list, int is_member, const struct index_set *among);
/* Returns the set as a list in k, or NULL if it is empty, too long for an array, or k has failed. */
const char *index_set_list(struct keep *k, const struct index_set *set);

/* Returns the indices that an array really has, which for one of items are fewer than it reserves. NULL: no memory. */
const char *node_array_indices(struct keep *k, const struct dtss_task_spec *spec, const struct record_array *far);

#endif
