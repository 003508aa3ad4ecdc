/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/tree.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/saved.h"
#include "dtss/base/cli.h"
#include "dtss/workflow/typography.h"

/* The nodes of a tree, and the rules and limits that YAML and JSON share. */

/* ---- memory ---- */

void tree_out_of_memory(void)
{
	say("out of memory while reading the workflow");
	exit(CLI_FAILED);
}

static void *take(struct tree *t, size_t size)
{
	void *taken = arena_take(&t->arena, size);

	if (!taken)
		tree_out_of_memory();
	return taken;
}

void tree_fini(struct tree *t)
{
	arena_clear(&t->arena);
	t->top = NULL;
}

/* ---- nodes ---- */

struct node *tree_refuse(struct tree *t, size_t line, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(t->problem, sizeof t->problem, fmt, ap);
	va_end(ap);
	t->line = line;
	return NULL;
}

int tree_count(struct tree *t, size_t line, size_t nodes, size_t bytes)
{
	t->nodes += nodes;
	t->bytes += bytes;
	if (t->nodes > TREE_NODES_MAX)
		tree_refuse(t, line, "the file has more than %d YAML nodes after aliases are expanded", TREE_NODES_MAX);
	else if (t->bytes > TREE_BYTES_MAX)
		tree_refuse(t, line, "the file has more than %d MiB of text after aliases are expanded",
			    TREE_BYTES_MAX >> 20);
	return t->line ? -1 : 0;
}

struct node *tree_node(struct tree *t, enum node_kind kind, size_t line, unsigned depth)
{
	struct node *n;

	if (depth == TREE_DEPTH_MAX)
		return tree_refuse(t, line, "lists and mappings are nested more than %d levels deep", TREE_DEPTH_MAX);
	if (tree_count(t, line, 1, 0) != 0)
		return NULL;
	n = take(t, sizeof *n);
	*n = (struct node){ .kind = kind, .line = line, .text = "" };
	return n;
}

struct node *tree_scalar(struct tree *t, struct node *n, const char *text, size_t len)
{
	if (memchr(text, '\0', len))
		return tree_refuse(t, n->line, "a string must not contain a NUL character");
	if (tree_count(t, n->line, 0, len) != 0)
		return NULL;
	n->text = memcpy(take(t, len + 1), text, len);
	return n;
}

void tree_add(struct tree *t, struct node *n, struct node *item)
{
	if ((n->count & (n->count - 1)) == 0) { /* The capacity is a power of two. */
		struct node **more = take(t, (n->count ? 2 * n->count : 1) * sizeof *more);

		if (n->count)
			memcpy(more, n->items, n->count * sizeof *more);
		n->items = more;
	}
	n->items[n->count++] = item;
}

struct node *tree_get(const struct node *map, const char *key)
{
	for (size_t i = 0; map && map->kind == NODE_MAP && i < map->count; i += 2)
		if (strcmp(map->items[i]->text, key) == 0)
			return map->items[i + 1];
	return NULL;
}

int node_is_empty(const struct node *n)
{
	return n->kind == NODE_TEXT && !n->quoted && n->text[0] == '\0';
}

int node_is_absent(const struct node *n)
{
	static const char *const words[] = { "", "~", "null", "Null", "NULL" };

	for (size_t i = 0; n->kind == NODE_TEXT && !n->quoted && i < sizeof words / sizeof words[0]; i++)
		if (strcmp(n->text, words[i]) == 0)
			return 1;
	return n->kind == NODE_NULL;
}

/* ---- mappings ---- */

static int is_merge(const struct node *key)
{
	return !key->quoted && strcmp(key->text, "<<") == 0;
}

static void add_pair(struct tree *t, struct node *map, json_t *seen, struct node *const *pair)
{
	json_object_set_new(seen, pair[0]->text, json_integer((json_int_t)pair[0]->line));
	tree_add(t, map, pair[0]);
	tree_add(t, map, pair[1]);
}

/* "<<: *common" adds the keys that the mapping does not have yet. */
static void merge(struct tree *t, struct node *map, json_t *seen, const struct node *from)
{
	if (from->kind == NODE_LIST) {
		for (size_t i = 0; i < from->count && !t->line; i++)
			merge(t, map, seen, from->items[i]);
	} else if (from->kind == NODE_MAP) {
		for (size_t i = 0; i < from->count; i += 2)
			if (!json_object_get(seen, from->items[i]->text))
				add_pair(t, map, seen, from->items + i);
	} else {
		tree_refuse(t, from->line, "the YAML merge key << needs an alias of a mapping, as in <<: *common");
	}
}

static void check_key(struct tree *t, const struct node *key, const json_t *seen)
{
	const json_t *before = json_object_get(seen, key->text);
	const char *stray = key->quoted ? NULL : typography_in_key(key->text);

	if (key->kind != NODE_TEXT)
		tree_refuse(t, key->line,
			    "a key must be a string; put text that contains braces or brackets in quotes");
	else if (before)
		tree_refuse(t, key->line, "duplicate key %s (first defined on line %lld)", key->text,
			    (long long)json_integer_value(before));
	else if (stray)
		tree_refuse(t, key->line, "%s in a key; retype it with ASCII spaces and quotes", stray);
}

struct node *tree_close_map(struct tree *t, struct node *map)
{
	const struct node written = *map;
	json_t *seen = json_object();

	map->items = NULL;
	map->count = 0;
	for (size_t i = 0; i < written.count && !t->line; i += 2) {
		check_key(t, written.items[i], seen);
		if (!is_merge(written.items[i]))
			add_pair(t, map, seen, written.items + i);
	}
	map->own = map->count;
	for (size_t i = 0; i < written.count && !t->line; i += 2)
		if (is_merge(written.items[i]))
			merge(t, map, seen, written.items[i + 1]);
	json_decref(seen);
	return t->line ? NULL : map;
}

/* ---- the document ---- */

const char *tree_skip_comments(const char *text)
{
	for (;;) {
		size_t blank = saved_blank(text);

		if (!blank && text[0] != '#' && text[0] != ';' && strncmp(text, "//", 2) != 0)
			return text;
		text += blank ? blank : strcspn(text, "\r\n");
	}
}

int tree_parse(struct tree *t, const char *text, size_t len)
{
	const char *start;

	*t = (struct tree){ 0 };
	if (len > TREE_BYTES_MAX) {
		tree_refuse(t, 1, "a workflow file can be at most %d MiB, but this one has %zu bytes",
			    TREE_BYTES_MAX >> 20, len);
		return -1;
	}
	start = tree_skip_comments(text);
	if (start[0] == '{' && tree_skip_comments(start + 1)[0] == '"')
		return tree_parse_json(t, text, len);
	return tree_parse_yaml(t, text, len);
}
