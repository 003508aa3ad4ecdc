/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_NAME_INDEX_H
#define DTSSD_LEASE_NAME_INDEX_H

#include <stddef.h>
#include <stdint.h>

/* Maps names to numbers. It stores only a 64-bit hash of each name, so its size does not depend on their lengths. */
struct name_index {
	struct name_slot *slots;
	size_t count, cap;
};

/* Returns 1 and the name's number, or 0. */
int name_index_get(const struct name_index *index, const char *name, uint64_t *ret_number);
/* Adds the name, or replaces its number. Returns 0 or DTSS_E_NOMEM. */
int name_index_set(struct name_index *index, const char *name, uint64_t number);
/* Returns the size of the index in memory. */
size_t name_index_bytes(const struct name_index *index);
/* Frees the memory, and leaves an empty index. */
void name_index_clear(struct name_index *index);

#endif
