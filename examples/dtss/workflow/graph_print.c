/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/graph.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "common/utf8.h"
#include "dtss/view/view.h"

/* Lists the keys of dtss_flow(7) that no edge shows, as in "if, allow_failure". */
static void flow_text(const json_t *task, char *buf, size_t cap)
{
	static const char *const keys[][2] = { { "run_if", "if" },
					       { "run_unless", "unless" },
					       { "check_every_ms", "until" },
					       { "allow_failure", "allow_failure" },
					       { "after_run", "after_run " } };

	buf[0] = '\0';
	for (size_t i = 0; i < LENGTH(keys); i++)
		if (json_object_get(task, keys[i][0]) && !json_is_false(json_object_get(task, keys[i][0])))
			snprintf(buf + strlen(buf), cap - strlen(buf), "%s%s", buf[0] ? ", " : "", keys[i][1]);
	snprintf(buf + strlen(buf), cap - strlen(buf), "%s", task_text(task, "after_run"));
}

/* ---- in the language of Graphviz ---- */

/* A string there, whatever stands in the text: a backslash would begin an escape, and no picture has room for controls. */
static void print_string(const char *text)
{
	uint32_t point;
	size_t len;

	for (; (len = utf8_decode(text, &point)) > 0; text += len) {
		if (point == '"' || point == '\\')
			putchar('\\');
		if (point == '&') /* it knows what HTML has */
			fputs("&amp;", stdout);
		else if (point == '\n')
			fputs("\\n", stdout);
		else if (utf8_unsafe(point))
			putchar('?');
		else
			fwrite(text, 1, len, stdout);
	}
}

static const char *colour(const char *state)
{
	static const char *const colours[][2] = {
		{ "succeeded", "#b7e1b5" },
		{ "failed", "#f4b6b0" },
		{ "quarantined", "#f4b6b0" },
		{ "expired", "#f4b6b0" },
		{ "running", "#bcd7f5" },
		{ "leased", "#bcd7f5" },
		{ "cancelled", "#dddddd" },
		{ "skipped", "#dddddd" },
		{ "dropped", "#dddddd" },
		{ "succeeded (marked)", "#b7e1b5" },
		{ "left out", "#f5f5f5" },
		{ "gave up", "#f4b6b0" },
		{ "failed (allowed)", "#f7dfa5" },
		{ "gave up (allowed)", "#f7dfa5" },
		{ "stale", "#f7dfa5" },
	};

	for (size_t i = 0; i < sizeof colours / sizeof colours[0]; i++)
		if (strcmp(colours[i][0], state) == 0)
			return colours[i][1];
	return "white";
}

/* What waits for all others, behind those that nobody else waits for. */
static void print_last(const struct graph *g)
{
	char *awaited = calloc(g->count + 1, 1);

	if (!awaited)
		abort();
	for (size_t i = 0; i < g->count; i++)
		for (size_t e = 0; e < g->nodes[i].edge_count; e++)
			awaited[g->nodes[i].edges[e].from] = 1;
	for (size_t last = 0; last < g->count; last++)
		for (size_t i = 0; g->nodes[last].last && i < g->count; i++)
			if (g->nodes[i].last ? g->nodes[i].handler && !g->nodes[last].handler : !awaited[i])
				printf("\tn%zu -> n%zu [style=dotted];\n", i, last);
	free(awaited);
}

static void graph_dot(const struct graph *g)
{
	char flow[SENTENCE_MAX];

	fputs("digraph \"", stdout);
	print_string(g->name);
	puts("\" {\n\trankdir=LR;\n\tnode [shape=box, style=\"rounded,filled\"];");
	for (size_t i = 0; i < g->count; i++) {
		const struct graph_node *n = &g->nodes[i];
		const char *stale = task_text(n->task, "stale");

		printf("\tn%zu [fillcolor=\"%s\", label=\"", i, colour(stale[0] ? "stale" : n->state));
		print_string(n->name);
		flow_text(n->task, flow, sizeof flow);
		fputs(flow[0] ? "\\n" : "", stdout);
		print_string(flow);
		printf("%s%s%s", n->state[0] ? "\\n" : "", n->state, stale[0] ? "\\n" : "");
		print_string(stale);
		printf("%s\"];\n", n->last ? "\", peripheries=\"2" : "");
	}
	print_last(g);
	for (size_t i = 0; i < g->count; i++)
		for (size_t e = 0; e < g->nodes[i].edge_count; e++) {
			const struct graph_edge *edge = &g->nodes[i].edges[e];

			printf("\tn%zu -> n%zu", edge->from, i);
			printf(strcmp(edge->when, "ok") == 0 ? ";\n" : " [label=\"%s\", style=dashed];\n", edge->when);
		}
	puts("}");
}

/* ---- as a tree ---- */

/* Each stands below the deepest of those that it waits for, so that the others are above it. */
static void hang(struct graph *g)
{
	size_t *ends = calloc(g->count + 1, sizeof *ends); /* by parent: the last child; [0]: of none */

	if (!ends)
		abort();
	for (size_t i = 0; i < g->count; i++) {
		struct graph_node *n = &g->nodes[i];
		size_t parent = 0;

		for (size_t e = 0; e < n->edge_count; e++) {
			const struct graph_node *from = &g->nodes[n->edges[e].from];

			if (from->depth + 1 > n->depth || !parent) {
				n->depth = from->depth + 1;
				parent = n->edges[e].from + 1;
			}
		}
		if (ends[parent])
			g->nodes[ends[parent] - 1].next = i + 1;
		else if (parent)
			g->nodes[parent - 1].below = i + 1;
		ends[parent] = i + 1;
	}
	free(ends);
}

/* What its place does not tell: others that it waits for, and anything but their success. */
static void print_edges(const struct graph *g, const struct graph_node *n)
{
	size_t said = 0;

	for (size_t e = 0; e < n->edge_count; e++) {
		const struct graph_edge *edge = &n->edges[e];
		char clean[256];

		if (n->edge_count == 1 && strcmp(edge->when, "ok") == 0)
			continue;
		log_escape(clean, sizeof clean, g->nodes[edge->from].name);
		if (said == 8)
			printf(" and %zu more", n->edge_count - e);
		if (said++ >= 8)
			break;
		printf("%s%s%s%s", said == 1 ? "  after " : ", ", strcmp(edge->when, "ok") == 0 ? "" : edge->when,
		       strcmp(edge->when, "ok") == 0 ? "" : ":", clean);
	}
	fputs(n->handler ? "  if a task fails" : n->last ? "  after all others" : "", stdout);
}

static void print_node(const struct graph *g, const struct graph_node *n, size_t width)
{
	char clean[256], flow[SENTENCE_MAX];
	const char *end;
	size_t indent = 2 * (n->depth < 40 ? n->depth : 40);

	log_escape(clean, sizeof clean, n->name);
	printf("%*s%s", (int)indent, "", clean);
	if (n->state[0]) {
		indent += utf8_width(clean, sizeof clean, &end);
		log_escape(clean, sizeof clean, n->words);
		printf("%*s%s%s%s", indent < width ? (int)(width - indent) + 2 : 2, "", n->state,
		       n->words[0] ? " " : "", clean);
	}
	if (task_text(n->task, "stale")[0])
		output_printf(stdout, ", %s", task_text(n->task, "stale"));
	print_edges(g, n);
	flow_text(n->task, flow, sizeof flow);
	if (flow[0])
		output_printf(stdout, "  [%s]", flow);
	putchar('\n');
}

static void graph_tree(struct graph *g)
{
	size_t *ways = calloc(g->count + 1, sizeof *ways), depth = 0, width = 0, at = g->count ? 1 : 0;
	const char *end;

	if (!ways)
		abort();
	hang(g);
	for (size_t i = 0; i < g->count; i++) {
		size_t own = 2 * g->nodes[i].depth + utf8_width(g->nodes[i].name, 60, &end);

		width = own > width && own < 60 ? own : width;
	}
	while (at) {
		const struct graph_node *n = &g->nodes[at - 1];

		print_node(g, n, width);
		if (n->below)
			ways[depth++] = at;
		at = n->below ? n->below : n->next;
		while (!at && depth > 0)
			at = g->nodes[ways[--depth] - 1].next;
	}
	free(ways);
}

void graph_print(const struct cli *cli, struct graph *g)
{
	if (cli->dot)
		graph_dot(g);
	else if (!cli->json)
		graph_tree(g);
	for (size_t i = 0; cli->json && i < g->count; i++)
		print_json(g->nodes[i].task);
}
