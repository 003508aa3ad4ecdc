/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/tree.h"

#include <jansson.h>
#include <string.h>
#include "common/text_file.h"

/*
 * Builds a tree from JSON. Jansson decodes the scalars. The brackets are followed here, because Jansson keeps no line
 * numbers, rounds numbers, and cannot stop at a limit.
 */
struct reader {
	struct tree *tree;
	const char *at, *end;
	size_t line;
	unsigned depth;
};

static void skip_to(struct reader *r, const char *to)
{
	for (; r->at < to; r->at++)
		r->line += r->at[0] == '\n' || (r->at[0] == '\r' && r->at[1] != '\n');
}

/* Skips blanks and returns the next character. */
static char peek(struct reader *r)
{
	skip_to(r, r->at + strspn(r->at, " \t\r\n"));
	return *r->at;
}

static int skip(struct reader *r, char expected)
{
	if (peek(r) != expected)
		return 0;
	r->at++;
	return 1;
}

static struct node *refuse(struct reader *r, const char *expected)
{
	const char *found = "";

	if (r->at[0] == '#' || r->at[0] == '/')
		found = "; JSON has no comments";
	else if (r->at[0] == '\0')
		found = " before the end of the file";
	return tree_refuse(r->tree, r->line, "invalid JSON: expected %s%s", expected, found);
}

/* Most strings need no decoding. Returns the length of such a string with its quotes, or 0. */
static size_t plain_string(const char *at)
{
	size_t len = 1;

	while (at[len] >= ' ' && at[len] <= '~' && at[len] != '"' && at[len] != '\\')
		len++;
	return at[0] == '"' && at[len] == '"' ? len + 1 : 0;
}

static struct node *read_scalar(struct reader *r, struct node *n)
{
	const size_t flags = JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL;
	const char *start = r->at;
	size_t len;
	json_error_t error;
	json_t *value;

	if (!start[0] || !strchr("\"-0123456789tfn", start[0]))
		return refuse(r, "a value");
	n->quoted = start[0] == '"';
	len = n->quoted ? plain_string(start) : 0;
	if (len > 0) {
		r->at += len;
		return tree_scalar(r->tree, n, start + 1, len - 2);
	}
	value = json_loadb(start, n->quoted ? (size_t)(r->end - start) : strcspn(start, ",]} \t\r\n"), flags, &error);
	if (!value && json_error_code(&error) == json_error_invalid_utf8)
		return tree_refuse(r->tree, r->line, TEXT_FILE_NOT_UTF8);
	if (!value)
		return tree_refuse(r->tree, r->line, "invalid JSON: %s", error.text);
	r->at += error.position;
	if (json_is_null(value))
		n->kind = NODE_NULL;
	else if (json_is_string(value))
		n = tree_scalar(r->tree, n, json_string_value(value), json_string_length(value));
	else
		n = tree_scalar(r->tree, n, start, (size_t)error.position);
	json_decref(value);
	return n;
}

static struct node *read_node(struct reader *r);

static struct node *read_item(struct reader *r, struct node *n)
{
	struct node *item = read_node(r);

	if (item)
		tree_add(r->tree, n, item);
	return item;
}

static struct node *read_items(struct reader *r, struct node *n)
{
	int map = n->kind == NODE_MAP;
	char close = map ? '}' : ']';

	r->at++;
	while (!skip(r, close)) {
		if (n->count > 0 && !skip(r, ','))
			return refuse(r, map ? "',' or '}'" : "',' or ']'");
		if (n->count > 0 && peek(r) == close)
			return refuse(r, "another item after the comma");
		if (map && peek(r) != '"')
			return refuse(r, "a key in double quotes");
		if (!read_item(r, n))
			return NULL;
		if (map && !skip(r, ':'))
			return refuse(r, "':' after the key");
		if (map && !read_item(r, n))
			return NULL;
	}
	return map ? tree_close_map(r->tree, n) : n;
}

static enum node_kind kind_starting_with(char first)
{
	switch (first) {
	case '{':
		return NODE_MAP;
	case '[':
		return NODE_LIST;
	default:
		return NODE_TEXT;
	}
}

static struct node *read_node(struct reader *r)
{
	enum node_kind kind = kind_starting_with(peek(r));
	struct node *n = tree_node(r->tree, kind, r->line, r->depth);

	if (!n)
		return NULL;
	r->depth++;
	n = kind == NODE_TEXT ? read_scalar(r, n) : read_items(r, n);
	r->depth--;
	return n;
}

int tree_parse_json(struct tree *t, const char *text, size_t len)
{
	struct reader r = { .tree = t, .at = text, .end = text + len, .line = 1 };

	skip_to(&r, tree_skip_comments(text));
	t->top = read_node(&r);
	if (!t->top)
		return -1;
	skip_to(&r, tree_skip_comments(r.at));
	if (r.at < r.end)
		refuse(&r, "the end of the file; a file must contain only one workflow");
	return t->line ? -1 : 0;
}
