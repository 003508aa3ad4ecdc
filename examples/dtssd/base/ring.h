/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RING_H
#define DTSSD_RING_H

#include <stddef.h>

/* An intrusive, circular list. A head needs ring_init(). A zeroed member is in no list. */
struct ring {
	struct ring *prev, *next;
};

#define RING_OWNER(link, type, member) ((type *)(void *)((char *)(link)-offsetof(type, member)))

void ring_init(struct ring *head);
int ring_is_empty(const struct ring *head);
void ring_append(struct ring *head, struct ring *member); /* does nothing if the member is in a list */
void ring_remove(struct ring *member);                    /* does nothing if it is in none */
struct ring *ring_take(struct ring *head);                /* removes the first member; NULL: there is none */

#endif
