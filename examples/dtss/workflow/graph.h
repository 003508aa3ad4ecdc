/* SPDX-License-Identifier: MIT */
#ifndef DTSS_GRAPH_H
#define DTSS_GRAPH_H

#include "dtss/base/cli.h"

/* Tasks and whom they wait for, from a file or from the scheduler. */
struct graph_edge {
	size_t from;      /* the one that is waited for */
	const char *when; /* "ok", … */
};

struct graph_node {
	const json_t *task;
	const char *name;  /* or its command, when it has none */
	const char *state; /* "": it was not submitted */
	char words[64];    /* how long it runs, how it ended */
	struct graph_edge *edges;
	size_t edge_count;
	int handler; /* it runs only after a failure */
	int last;    /* it waits for all others */
	/* of the tree: it stands below the one of those it waits for that is deepest */
	size_t depth, below, next; /* + 1; 0: nothing */
};

struct graph {
	const char *name;
	struct graph_node *nodes; /* each behind those that it waits for */
	size_t count;
};

/* Prints a tree, DOT or JSON, as the options select. */
void graph_print(const struct cli *cli, struct graph *g);

#endif
