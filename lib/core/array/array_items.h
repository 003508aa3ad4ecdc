/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_ARRAY_ITEMS_H
#define DTSS_CORE_ARRAY_ITEMS_H

#include "core/flow/flow.h"

/* Arrays that list their items in the field items. Each index gets its final command, so workers need not know the field. */

/* Returns the most bytes that array_items_expand() writes to its text. */
uint64_t array_items_room(const struct dtss_task_spec *array);
/* Returns 0 if each index has an item and fits into a task. Otherwise sets the problem. len is the array's encoded size. */
int array_items_check(struct dtss_sched *s, const struct dtss_task_spec *array, size_t len);
/* Writes the item of an index to text, followed by the strings of argv. The index must not be lower than the cursor's. */
void array_items_expand(const struct dtss_task_spec *array, struct item_cursor *cursor, uint64_t index, char *text,
			const char **argv);

#endif
