/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_HEAP_H
#define DTSS_CORE_HEAP_H

#include <stddef.h>

/*
 * An intrusive pairing heap (Fredman, Sedgewick, Sleator, Tarjan, 1986). It never allocates, and an operation takes
 * amortized logarithmic time. A heap is a pointer to its first node, or NULL.
 */
struct heap_node {
	struct heap_node *child;
	struct heap_node *next;  /* the next sibling */
	struct heap_node **link; /* the pointer to this node; NULL: the node is in no heap */
};

#define HEAP_OWNER(type, member, node) ((const type *)(const void *)((const char *)(node)-offsetof(type, member)))

/* Returns 1 if a goes before b. The order must be total, so that the first node does not depend on the heap's shape. */
typedef int (*heap_order)(const struct heap_node *a, const struct heap_node *b);

void heap_insert(struct heap_node **heap, struct heap_node *node, heap_order before);
/* Never compares the node itself, so its key may have changed since it was inserted. */
void heap_delete(struct heap_node **heap, struct heap_node *node, heap_order before);

#endif
