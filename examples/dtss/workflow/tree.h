/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TREE_H
#define DTSS_TREE_H

#include <stddef.h>

/*
 * A text in YAML, or in JSON, as what stands in it: nothing but texts, as they are written, so that "no", 012 and 1e3 stay
 * what they are until somebody knows what they are to be. Each knows its line.
 */
enum node_kind { NODE_TEXT, NODE_LIST, NODE_MAP };

struct node {
	enum node_kind kind;
	size_t line;
	const char *text;    /* of a TEXT */
	int quoted;          /* likewise */
	struct node **items; /* of a LIST; of a MAP the keys, each with its value behind it */
	size_t count;        /* of items */
};

struct tree {
	struct node *top; /* NULL: the text is empty */
	struct tree_block *blocks;
	size_t nodes; /* with those that aliases repeat */
	char problem[256];
	size_t line; /* where that is */
};

/* 0, or -1: problem and line say why not. To be ended by tree_fini() in any case. */
int tree_parse(struct tree *t, const char *text, size_t len);
void tree_fini(struct tree *t);
/* The value of that key; NULL: there is none. */
struct node *tree_get(const struct node *map, const char *key);

#endif
