/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_VALUE_H
#define DTSS_CORE_VALUE_H

#include <stddef.h>
#include <stdint.h>

struct group;

/* Of value_put(): the engine keeps it, and does not look inside. */
struct value {
	struct value *next, *prev;   /* as they were first put */
	struct value *older, *newer; /* of a cascade: in the list of its stage */
	uint64_t hash;
	uint8_t *data;
	size_t len, cap;
	struct group *group; /* which it tells of, of an engine that leads; or NULL */
	size_t record_bytes; /* while dirty: room for its record in the open batch */
	uint8_t dirty, gone; /* as of a key */
	uint32_t name_len;
	char name[]; /* ends with NUL */
};

#endif
