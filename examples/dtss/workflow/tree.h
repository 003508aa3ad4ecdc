/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TREE_H
#define DTSS_TREE_H

#include <stddef.h>
#include "common/memory.h"

#define TREE_BYTES_MAX 16777216 /* of a file, and of its strings after aliases are expanded: twice a request body */

/*
 * A YAML or JSON document as a tree of nodes with line numbers. Scalars stay as they are written, so "no", 012 and 1e3 are
 * not converted until their key says which type they have.
 */
enum node_kind { NODE_TEXT, NODE_LIST, NODE_MAP, NODE_NULL };

struct node {
	enum node_kind kind;
	int quoted; /* The scalar is certainly a string. */
	size_t line;
	const char *text;    /* of a scalar; "" for the other kinds */
	struct node **items; /* of a list; a mapping has each key followed by its value */
	size_t count;        /* of items */
	size_t own;          /* Items of a mapping from this index on come from a merge key. */
};

struct tree {
	struct node *top; /* NULL if the document is empty */
	struct arena arena;
	size_t nodes, bytes; /* after aliases are expanded */
	char problem[256];
	size_t line; /* of the problem */
};

/* Returns 0, or -1 with problem and line set. text ends with a NUL. Call tree_fini() in either case. */
int tree_parse(struct tree *t, const char *text, size_t len);
void tree_fini(struct tree *t);
/* Returns the value of a key, or NULL. */
struct node *tree_get(const struct node *map, const char *key);
/* Returns 1 if nothing is written after the key. */
int node_is_empty(const struct node *n);
/* Returns 1 for an empty value, JSON's null, and YAML's unquoted null and ~. */
int node_is_absent(const struct node *n);
/* Returns the text after leading blanks and comment lines. */
const char *tree_skip_comments(const char *text);

/* Prints an error and exits. Nothing has been submitted while a file is being read. */
_Noreturn void tree_out_of_memory(void);

/* For the parsers. Functions that return a node return NULL after they have set the problem. */
struct node *tree_refuse(struct tree *t, size_t line, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Counts nodes and bytes against the limits. Returns 0 or -1. */
int tree_count(struct tree *t, size_t line, size_t nodes, size_t bytes);
struct node *tree_node(struct tree *t, enum node_kind kind, size_t line, unsigned depth);
struct node *tree_scalar(struct tree *t, struct node *n, const char *text, size_t len);
void tree_add(struct tree *t, struct node *n, struct node *item);
/* Checks the keys of a complete mapping, and resolves its merge keys. */
struct node *tree_close_map(struct tree *t, struct node *map);
int tree_parse_yaml(struct tree *t, const char *text, size_t len);
int tree_parse_json(struct tree *t, const char *text, size_t len);

#endif
