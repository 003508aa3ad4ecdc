/* SPDX-License-Identifier: MIT */
#include "core/dispatch/heap.h"

#include "base/check.h"

static void heap_point(struct heap_node **link, struct heap_node *node)
{
	*link = node;
	if (node != NULL)
		node->link = link;
}

/* Joins two trees. Either may be NULL. */
static inline struct heap_node *heap_meld(struct heap_node *a, struct heap_node *b, heap_order before)
{
	struct heap_node *root, *below;

	if (a == NULL || b == NULL)
		return a != NULL ? a : b;
	root = before(b, a) ? b : a;
	below = root == a ? b : a;
	heap_point(&below->next, root->child);
	heap_point(&root->child, below);
	root->next = NULL;
	return root;
}

/* Joins a list of siblings: first in pairs, then the pairs from the last to the first. */
static struct heap_node *heap_meld_siblings(struct heap_node *first, heap_order before)
{
	struct heap_node *pairs = NULL, *root = NULL;

	while (first != NULL) {
		struct heap_node *second = first->next, *rest = second != NULL ? second->next : NULL;
		struct heap_node *pair = heap_meld(first, second, before);

		pair->next = pairs;
		pairs = pair;
		first = rest;
	}
	while (pairs != NULL) {
		struct heap_node *pair = pairs;

		pairs = pair->next;
		pair->next = NULL;
		root = heap_meld(root, pair, before);
	}
	return root;
}

void heap_insert(struct heap_node **heap, struct heap_node *node, heap_order before)
{
	DTSS_ASSERT(node->link == NULL);
	node->child = NULL;
	node->next = NULL;
	heap_point(heap, heap_meld(*heap, node, before));
}

void heap_delete(struct heap_node **heap, struct heap_node *node, heap_order before)
{
	DTSS_ASSERT(node->link != NULL && *node->link == node);
	heap_point(node->link, node->next);
	node->link = NULL;
	if (node->child != NULL)
		heap_point(heap, heap_meld(*heap, heap_meld_siblings(node->child, before), before));
}
