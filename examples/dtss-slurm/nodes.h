/* SPDX-License-Identifier: MIT */
#ifndef SLURM_NODES_H
#define SLURM_NODES_H

#include "dtss-slurm/layout.h"

/* Agents as nodes, and queues as partitions. */

/* The nodes of a partition that sinfo or scontrol prints together. */
struct node_row {
	const char *partition;
	const json_t *worker; /* the first node; NULL if the partition has none */
	const char *names;
	int64_t nodes[4], cpus[4]; /* allocated, idle, other and total */
};

struct node_rows {
	struct node_row *at;
	size_t count;
};

extern const struct slurm_column node_columns[];

/* Returns 1 if the worker takes new jobs. */
int node_is_usable(const json_t *worker);
/* Returns a value of a struct node_row. */
const char *field_for_nodes(const void *row, int field);
/*
 * Returns the nodes that are in the lists of partitions, names and states; NULL selects all. Nodes share a row if the layout
 * prints the same for them, apart from names and counts. With is_each, no two do.
 */
struct node_rows nodes_find(const struct layout_cell *layout, int is_each, const char *partitions, const char *names,
			    const char *states);

#endif
