/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/tree.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>
#include "common/saved.h"
#include "common/text_file.h"
#include "common/utf8.h"
#include "dtss/workflow/typography.h"

/* Builds a tree from YAML. */

#define TAG_PREFIX "tag:yaml.org,2002:"
#define REPLACEMENT_CHARACTER "\xEF\xBF\xBD"

struct anchor {
	struct node *node;   /* NULL until the node is complete */
	size_t nodes, bytes; /* that an alias adds to the document */
};

struct reader {
	struct tree *tree;
	yaml_parser_t yaml;
	const char *text;
	int is_repaired; /* 1: text is a copy in which U+FFFD replaces invalid UTF-8 */
	json_t *names;   /* maps the name of an anchor to its index */
	struct anchor *anchors;
	size_t anchor_count;
	unsigned depth;
};

/* ---- syntax errors ---- */

static size_t line_of(const char *text, const char *at)
{
	size_t line = 1;

	for (; text < at && *text; text++)
		line += *text == '\n' || (*text == '\r' && text[1] != '\n');
	return line;
}

/* Returns 1 for a line such as "a: [ -f x ] && make", whose value is a shell's test and not a list. */
static int is_shell_test(const char *line)
{
	size_t len = strcspn(line, "\r\n");
	const char *open = memmem(line, len, ": [ ", 4),
		   *close = open ? memchr(open, ']', len - (size_t)(open - line)) : NULL;

	return close && !memchr(open, ',', (size_t)(close - open)) &&
	       strspn(close + 1 + strspn(close + 1, " "), "&|;") > 0;
}

static int was_invalid_utf8(const struct reader *r, const void *text, size_t len)
{
	return r->is_repaired && memmem(text, len, REPLACEMENT_CHARACTER, strlen(REPLACEMENT_CHARACTER));
}

/* Explains the most common mistakes, and passes on the parser's message for the others. */
static void refuse_syntax(struct reader *r)
{
	const char *problem = r->yaml.problem ? r->yaml.problem : "unexpected end of file";
	const char *context = r->yaml.context ? r->yaml.context : "", *space = strstr(r->text, ":\xC2\xA0");
	size_t line = r->yaml.problem_mark.line + 1;
	const char *start = typography_line(r->text, line);
	struct tree *t = r->tree;

	if (r->yaml.error == YAML_READER_ERROR)
		tree_refuse(t, line_of(r->text, r->text + r->yaml.problem_offset), "expected UTF-8 text: %s", problem);
	else if (was_invalid_utf8(r, start, strcspn(start, "#\r\n")))
		tree_refuse(t, line, TEXT_FILE_NOT_UTF8);
	else if (strncmp(r->text, "```", 3) == 0 || strncmp(r->text, "//", 2) == 0)
		tree_refuse(t, 1, "a line that starts with %s is not valid YAML or JSON; remove it",
			    r->text[0] == '/' ? "//" : "```");
	else if (space)
		tree_refuse(t, line_of(r->text, space),
			    "no-break space (U+00A0) after a colon; replace it with a normal space");
	else if (start[strspn(start, " ")] == '\t')
		tree_refuse(t, line, "tab in the indentation; YAML requires spaces");
	else if (is_shell_test(start))
		tree_refuse(t, line,
			    "YAML reads a value that starts with [ as a list; put the whole command in quotes");
	else if (strstr(context, "flow") && memmem(start, strcspn(start, "\r\n"), "${", 2))
		tree_refuse(t, line,
			    "inside [] or {}, put a value that contains braces in quotes, as in \"${{ day }}\"");
	else if (strcmp(problem, "mapping values are not allowed in this context") == 0)
		tree_refuse(
			t, line,
			"unexpected \": \" in a value; put the value in quotes, or check the indentation of this line");
	else if (strstr(context, "anchor") || strstr(context, "alias"))
		tree_refuse(t, line, "YAML gives & and * a special meaning here; put the whole command in quotes");
	else if (strstr(context, "quoted scalar") && strstr(problem, "unexpected"))
		tree_refuse(t, r->yaml.context_mark.line + 1, "a quote that opens on this line is never closed");
	else if (strstr(context, "block") && strstr(problem, "did not find expected") && !strstr(context, "scalar"))
		tree_refuse(
			t, line,
			"invalid YAML; indent this line like the other entries at its level, and put no text after a closing quote or bracket");
	else if (strstr(context, "flow") && strstr(problem, "did not find expected ','"))
		tree_refuse(
			t, line,
			"invalid YAML; close each [ and {, and quote any value in them that contains a comma, bracket or brace");
	else
		tree_refuse(t, line, "invalid YAML: %s%s%s", problem, context[0] ? " " : "", context);
}

static int parse(struct reader *r, yaml_event_t *event)
{
	if (yaml_parser_parse(&r->yaml, event))
		return 0;
	refuse_syntax(r);
	return -1;
}

/* ---- nodes ---- */

static struct node *read_node(struct reader *r, const yaml_event_t *event);

static struct node *read_items(struct reader *r, struct node *n, yaml_event_type_t end)
{
	yaml_event_t event;

	while (parse(r, &event) == 0) {
		struct node *item = event.type == end ? n : read_node(r, &event);

		yaml_event_delete(&event);
		if (!item)
			return NULL;
		if (item == n)
			return n->kind == NODE_MAP ? tree_close_map(r->tree, n) : n;
		tree_add(r->tree, n, item);
	}
	return NULL;
}

/* The standard tags only restate a type. Any other tag is more likely the start of a command, as in "! grep". */
static struct node *apply_tag(struct reader *r, struct node *n, const char *tag)
{
	static const char *const standard[] = { "str",       "int", "float", "bool", "null",
						"timestamp", "seq", "map",   "merge" };
	const char *type = strncmp(tag, TAG_PREFIX, strlen(TAG_PREFIX)) == 0 ? tag + strlen(TAG_PREFIX) : NULL;

	for (size_t i = 0; type && i < sizeof standard / sizeof standard[0]; i++) {
		if (strcmp(type, standard[i]) != 0)
			continue;
		n->quoted |= strcmp(type, "str") == 0;
		if (n->kind == NODE_TEXT && strcmp(type, "null") == 0)
			n->kind = NODE_NULL;
		return n;
	}
	return tree_refuse(r->tree, n->line,
			   "YAML reads \"%s%.64s\" as a tag, which is not supported; "
			   "put a value that starts with ! in quotes",
			   type ? "!!" : "", type ? type : tag);
}

/* The properties that libyaml keeps in a different member for each kind of node. */
struct node_start {
	enum node_kind kind;
	const yaml_char_t *tag;
	const yaml_char_t *anchor;
};

static struct node_start node_start_of(const yaml_event_t *event)
{
	switch (event->type) {
	case YAML_SCALAR_EVENT:
		return (struct node_start){ NODE_TEXT, event->data.scalar.tag, event->data.scalar.anchor };
	case YAML_MAPPING_START_EVENT:
		return (struct node_start){ NODE_MAP, event->data.mapping_start.tag, event->data.mapping_start.anchor };
	default:
		return (struct node_start){ NODE_LIST, event->data.sequence_start.tag,
					    event->data.sequence_start.anchor };
	}
}

static struct node *read_value(struct reader *r, const yaml_event_t *event)
{
	const struct node_start start = node_start_of(event);
	struct node *n = tree_node(r->tree, start.kind, event->start_mark.line + 1, r->depth);

	if (!n || (start.tag && !apply_tag(r, n, (const char *)start.tag)))
		return NULL;
	if (start.kind == NODE_TEXT) {
		if (was_invalid_utf8(r, event->data.scalar.value, event->data.scalar.length))
			return tree_refuse(r->tree, n->line, TEXT_FILE_NOT_UTF8);
		n->quoted |= event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
		return tree_scalar(r->tree, n, (const char *)event->data.scalar.value, event->data.scalar.length);
	}
	r->depth++;
	n = read_items(r, n, start.kind == NODE_MAP ? YAML_MAPPING_END_EVENT : YAML_SEQUENCE_END_EVENT);
	r->depth--;
	return n;
}

/* ---- anchors ---- */

static struct node *read_alias(struct reader *r, const yaml_event_t *event)
{
	const char *name = (const char *)event->data.alias.anchor;
	const json_t *index = json_object_get(r->names, name);
	size_t line = event->start_mark.line + 1;
	const struct anchor *a;

	if (!index || !r->anchors)
		return tree_refuse(r->tree, line, "alias *%s has no earlier anchor &%s", name, name);
	a = &r->anchors[json_integer_value(index)];
	if (!a->node)
		return tree_refuse(r->tree, line, "alias *%s is used inside its own anchor", name);
	return tree_count(r->tree, line, a->nodes, a->bytes) == 0 ? a->node : NULL;
}

static struct node *read_anchored(struct reader *r, const yaml_event_t *event, const char *name)
{
	size_t index = r->anchor_count++, nodes = r->tree->nodes, bytes = r->tree->bytes;
	struct node *n;

	/* An anchor takes more memory than a node does. */
	if (tree_count(r->tree, event->start_mark.line + 1, 1, 0) != 0)
		return NULL;
	if (!r->anchors || (index & (index - 1)) == 0) {
		struct anchor *more = realloc(r->anchors, (2 * index + 1) * sizeof *more);

		if (!more)
			tree_out_of_memory();
		r->anchors = more;
	}
	r->anchors[index].node = NULL;
	json_object_set_new(r->names, name, json_integer((json_int_t)index));
	n = read_value(r, event);
	r->anchors[index] = (struct anchor){ n, r->tree->nodes - nodes - 1, r->tree->bytes - bytes };
	return n;
}

static struct node *read_node(struct reader *r, const yaml_event_t *event)
{
	const yaml_char_t *anchor;

	if (event->type == YAML_ALIAS_EVENT)
		return read_alias(r, event);
	anchor = node_start_of(event).anchor;
	return anchor ? read_anchored(r, event, (const char *)anchor) : read_value(r, event);
}

/* ---- the document ---- */

static int parse_document(struct tree *t, const char *text, size_t len, int is_repaired)
{
	struct reader r = { .tree = t, .text = text, .is_repaired = is_repaired, .names = json_object() };
	yaml_event_type_t type = YAML_NO_EVENT;
	yaml_event_t event;

	if (!yaml_parser_initialize(&r.yaml))
		tree_out_of_memory();
	yaml_parser_set_input_string(&r.yaml, (const unsigned char *)text, len);
	yaml_parser_set_encoding(&r.yaml, YAML_UTF8_ENCODING);
	while (!t->line && type != YAML_STREAM_END_EVENT && parse(&r, &event) == 0) {
		type = event.type;
		if (type == YAML_DOCUMENT_START_EVENT && t->top)
			tree_refuse(t, event.start_mark.line + 1,
				    "a second YAML document starts here; a file must contain only one");
		else if (type != YAML_STREAM_START_EVENT && type != YAML_DOCUMENT_START_EVENT &&
			 type != YAML_DOCUMENT_END_EVENT && type != YAML_STREAM_END_EVENT)
			t->top = read_node(&r, &event);
		yaml_event_delete(&event);
	}
	yaml_parser_delete(&r.yaml);
	json_decref(r.names);
	free(r.anchors);
	return t->line ? -1 : 0;
}

/* libyaml refuses invalid UTF-8 even in a comment, so it gets a repaired copy, and the values are checked here. */
int tree_parse_yaml(struct tree *t, const char *text, size_t len)
{
	char *repaired;
	int rc;

	if (saved_is_utf8(text))
		return parse_document(t, text, len, 0);
	repaired = malloc(len * strlen(REPLACEMENT_CHARACTER) + 1);
	if (!repaired)
		tree_out_of_memory();
	utf8_repair(repaired, text);
	rc = parse_document(t, repaired, strlen(repaired), 1);
	free(repaired);
	return rc;
}
