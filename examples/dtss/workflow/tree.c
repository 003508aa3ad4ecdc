/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/tree.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>
#include "dtss/bounds.h"

struct tree_block {
	struct tree_block *next;
	max_align_t bytes[];
};

struct anchor {
	struct anchor *next;
	const char *name;
	struct node *node;
	size_t nodes; /* so many it stands for, itself included; 0: it is not complete */
};

struct reader {
	struct tree *tree;
	yaml_parser_t yaml;
	const char *text;
	struct anchor *anchors;
	unsigned depth;
};

/* ---- memory ---- */

static void *take(struct tree *t, size_t size)
{
	struct tree_block *block = calloc(1, sizeof *block + size);

	if (!block)
		abort(); /* of a client that has nothing else to lose */
	block->next = t->blocks;
	t->blocks = block;
	return block->bytes;
}

static const char *copy(struct tree *t, const void *text, size_t len)
{
	return memcpy(take(t, len + 1), text, len);
}

void tree_fini(struct tree *t)
{
	while (t->blocks) {
		struct tree_block *next = t->blocks->next;

		free(t->blocks);
		t->blocks = next;
	}
	t->top = NULL;
}

/* ---- what is wrong ---- */

static struct node *refuse(struct reader *r, size_t line, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r->tree->problem, sizeof r->tree->problem, fmt, ap);
	va_end(ap);
	r->tree->line = line;
	return NULL;
}

/* Does that line begin with a tab, behind blanks? The parser counts characters, not bytes. */
static int begins_with_tab(const char *text, size_t line)
{
	while (line-- > 1 && (text = strchr(text, '\n')))
		text++;
	return text && text[strspn(text, " ")] == '\t';
}

static size_t line_of(const char *text, const char *at)
{
	size_t line = 1;

	for (; text < at && *text; text++)
		line += *text == '\n';
	return line;
}

/* The parser's own words, but for the mistakes that people make most. */
static struct node *refuse_yaml(struct reader *r)
{
	const yaml_mark_t *at = &r->yaml.problem_mark;
	size_t line = at->line + 1;

	if (r->yaml.error == YAML_READER_ERROR)
		return refuse(r, line_of(r->text, r->text + r->yaml.problem_offset), "expected UTF-8 text: %s",
			      r->yaml.problem);
	if (strncmp(r->text, "```", 3) == 0 || strncmp(r->text, "//", 2) == 0)
		return refuse(r, 1, "a line that starts with %s is not valid YAML or JSON; remove it",
			      r->text[0] == '/' ? "//" : "```");
	if (strstr(r->text, ":\xC2\xA0"))
		return refuse(r, line_of(r->text, strstr(r->text, ":\xC2\xA0")),
			      "no-break space (U+00A0) after a colon; replace it with a normal space");
	if (begins_with_tab(r->text, line))
		return refuse(r, line, "tab in the indentation; YAML requires spaces");
	if (r->yaml.problem && strcmp(r->yaml.problem, "mapping values are not allowed in this context") == 0)
		return refuse(r, line, "unexpected \": \" in a value; put the value in quotes");
	return refuse(r, line, "invalid YAML: %s%s%s", r->yaml.problem ? r->yaml.problem : "unexpected end of file",
		      r->yaml.context ? " " : "", r->yaml.context ? r->yaml.context : "");
}

/* ---- nodes ---- */

static struct node *read_node(struct reader *r, yaml_event_t *event);

static struct node *node_new(struct reader *r, const yaml_event_t *event, enum node_kind kind)
{
	struct node *n = take(r->tree, sizeof *n);

	n->kind = kind;
	n->line = event->start_mark.line + 1;
	return n;
}

static void add(struct tree *t, struct node *n, struct node *item)
{
	if ((n->count & (n->count - 1)) == 0) { /* a power of two: it is full */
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

static int parse(struct reader *r, yaml_event_t *event)
{
	if (yaml_parser_parse(&r->yaml, event))
		return 0;
	(void)refuse_yaml(r);
	return -1;
}

/* All of a list, or of a map, up to its end. */
static int read_items(struct reader *r, struct node *n, yaml_event_type_t end)
{
	yaml_event_t event;

	while (parse(r, &event) == 0) {
		struct node *item = event.type == end ? n : read_node(r, &event);

		yaml_event_delete(&event);
		if (!item)
			return -1;
		if (item == n)
			return 0;
		add(r->tree, n, item);
	}
	return -1;
}

static int is_merge(const struct node *key)
{
	return !key->quoted && strcmp(key->text, "<<") == 0;
}

/* "<<: *common" stands for what is there and not said here. */
static int merge(struct reader *r, struct node *map, json_t *seen, const struct node *from)
{
	if (from->kind == NODE_LIST) {
		for (size_t i = 0; i < from->count; i++)
			if (merge(r, map, seen, from->items[i]) != 0)
				return -1;
		return 0;
	}
	if (from->kind != NODE_MAP) {
		(void)refuse(r, from->line, "<<: expected an alias of a mapping, such as *common");
		return -1;
	}
	for (size_t i = 0; i < from->count; i += 2) {
		if (json_object_get(seen, from->items[i]->text))
			continue;
		json_object_set_new(seen, from->items[i]->text, json_integer((json_int_t)from->items[i]->line));
		add(r->tree, map, from->items[i]);
		add(r->tree, map, from->items[i + 1]);
	}
	return 0;
}

/* Keys are texts, each once. */
static int check_keys(struct reader *r, struct node *map, json_t *seen)
{
	struct node said = *map;

	map->items = NULL;
	map->count = 0;
	for (size_t i = 0; i < said.count; i += 2) {
		struct node *key = said.items[i];
		json_t *before = key->kind == NODE_TEXT ? json_object_get(seen, key->text) : NULL;

		if (key->kind != NODE_TEXT) {
			(void)refuse(r, key->line,
				     "a key must be a string; put text that contains braces or brackets in quotes");
			return -1;
		}
		if (before) {
			(void)refuse(r, key->line, "duplicate key %s (first defined on line %lld)", key->text,
				     (long long)json_integer_value(before));
			return -1;
		}
		if (is_merge(key))
			continue;
		json_object_set_new(seen, key->text, json_integer((json_int_t)key->line));
		add(r->tree, map, key);
		add(r->tree, map, said.items[i + 1]);
	}
	for (size_t i = 0; i < said.count; i += 2)
		if (is_merge(said.items[i]) && merge(r, map, seen, said.items[i + 1]) != 0)
			return -1;
	return 0;
}

static struct node *read_map(struct reader *r, const yaml_event_t *event)
{
	struct node *map = node_new(r, event, NODE_MAP);
	json_t *seen = json_object();
	int rc = read_items(r, map, YAML_MAPPING_END_EVENT);

	if (rc == 0)
		rc = check_keys(r, map, seen);
	json_decref(seen);
	return rc == 0 ? map : NULL;
}

static struct node *read_text(struct reader *r, const yaml_event_t *event)
{
	struct node *n = node_new(r, event, NODE_TEXT);

	if (memchr(event->data.scalar.value, '\0', event->data.scalar.length))
		return refuse(r, n->line, "a string must not contain a NUL character");
	n->text = copy(r->tree, event->data.scalar.value, event->data.scalar.length);
	n->quoted = event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
	return n;
}

static struct node *read_list(struct reader *r, const yaml_event_t *event)
{
	struct node *list = node_new(r, event, NODE_LIST);

	return read_items(r, list, YAML_SEQUENCE_END_EVENT) == 0 ? list : NULL;
}

/* ---- anchors ---- */

static struct node *read_alias(struct reader *r, const yaml_event_t *event)
{
	const char *name = (const char *)event->data.alias.anchor;
	struct anchor *a = r->anchors;

	while (a && strcmp(a->name, name) != 0)
		a = a->next;
	if (!a || !a->nodes)
		return refuse(r, event->start_mark.line + 1,
			      a ? "alias *%s is used inside its own anchor" : "alias *%s has no earlier anchor &%s",
			      name, name);
	r->tree->nodes += a->nodes;
	return a->node;
}

static const yaml_char_t *anchor_of(const yaml_event_t *event)
{
	return event->type == YAML_SCALAR_EVENT        ? event->data.scalar.anchor :
	       event->type == YAML_MAPPING_START_EVENT ? event->data.mapping_start.anchor :
							 event->data.sequence_start.anchor;
}

static struct anchor *anchor_begin(struct reader *r, const yaml_event_t *event)
{
	const char *name = (const char *)anchor_of(event);
	struct anchor *a = name ? take(r->tree, sizeof *a) : NULL;

	if (!a)
		return NULL;
	*a = (struct anchor){ r->anchors, copy(r->tree, name, strlen(name)), NULL, 0 };
	r->anchors = a;
	return a;
}

static struct node *read_node(struct reader *r, yaml_event_t *event)
{
	struct anchor *a = event->type == YAML_ALIAS_EVENT ? NULL : anchor_begin(r, event);
	size_t before = r->tree->nodes++, line = event->start_mark.line + 1;
	struct node *n;

	if (r->depth == TREE_DEPTH_MAX)
		return refuse(r, line, "lists and mappings are nested more than %d levels deep", TREE_DEPTH_MAX);
	r->depth++;
	n = event->type == YAML_ALIAS_EVENT         ? read_alias(r, event) :
	    event->type == YAML_SCALAR_EVENT        ? read_text(r, event) :
	    event->type == YAML_MAPPING_START_EVENT ? read_map(r, event) :
						      read_list(r, event);
	r->depth--;
	if (n && r->tree->nodes > TREE_NODES_MAX)
		return refuse(r, line, "the file has more than %d YAML nodes after aliases are expanded",
			      TREE_NODES_MAX);
	if (n && a) {
		a->node = n;
		a->nodes = r->tree->nodes - before;
	}
	return n;
}

/* ---- a text ---- */

static int read_document(struct reader *r)
{
	yaml_event_t event;
	yaml_event_type_t type = YAML_NO_EVENT;

	while (type != YAML_STREAM_END_EVENT && parse(r, &event) == 0) {
		size_t line = event.start_mark.line + 1;

		type = event.type;
		if (type == YAML_DOCUMENT_START_EVENT && r->tree->top)
			(void)refuse(r, line, "a second YAML document starts here; a file must contain only one");
		else if (type != YAML_STREAM_START_EVENT && type != YAML_DOCUMENT_START_EVENT &&
			 type != YAML_DOCUMENT_END_EVENT && type != YAML_STREAM_END_EVENT)
			r->tree->top = read_node(r, &event);
		yaml_event_delete(&event);
		if (r->tree->line)
			break;
	}
	return r->tree->line ? -1 : 0;
}

int tree_parse(struct tree *t, const char *text, size_t len)
{
	struct reader r = { .tree = t, .text = text };
	int rc;

	*t = (struct tree){ 0 };
	if (!yaml_parser_initialize(&r.yaml))
		abort();
	yaml_parser_set_input_string(&r.yaml, (const unsigned char *)text, len);
	yaml_parser_set_encoding(&r.yaml, YAML_UTF8_ENCODING);
	rc = read_document(&r);
	yaml_parser_delete(&r.yaml);
	return rc;
}
