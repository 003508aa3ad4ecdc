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
/* Frees the nodes and their edges. */
void graph_fini(struct graph *g);
/* Describes a submitted task beside its state: how long it has run, and how it has ended. n->state must be set. */
void graph_add_words(struct graph_node *n, const json_t *task);
/* Prints the tree of attached jobs that has this task, and returns 1. Returns 0 if it is in none, or -1 after printing an error. */
int graph_jobs(const struct cli *cli, json_t *task);

#endif
