/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TABLE_H
#define DTSS_TABLE_H

#include "dtss/base/cli.h"

/* On a terminal with a head and aligned columns; elsewhere lines of fields with tabs between them, for other programs. */
struct table {
	const struct cli *cli;
	const char *heads[COLUMNS_MAX];
	size_t columns;
	size_t whole;   /* the number of leading columns that are never cut, because other commands need their text */
	unsigned uncut; /* further such columns, as bits */
	unsigned wide;  /* columns that may fill the terminal instead of ending at TABLE_WIDTH_MAX, as bits */
	int last_is_optional; /* 1: a terminal omits the last column if it is empty or does not fit */
	char **cells;         /* row by row, for a terminal */
	size_t count;
	size_t cap;
};

/* The texts may be a stranger's; "" becomes "-". For programs the line is printed at once. */
void table_add(struct table *t, const char *const *texts);
/* Writes the strings of an array as one cell, separated by commas. Returns buf. */
const char *table_join(char *buf, size_t cap, const json_t *array);
/* Writes the version of a worker or a cluster member, such as "0.5", or "" if it is unknown. Returns buf. */
const char *table_version(char *buf, size_t cap, const json_t *object);
/* Prints what is left to print, and empties it. */
void table_print(struct table *t);

#endif
