/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TABLE_H
#define DTSS_TABLE_H

#include "dtss/cli.h"

/* On a terminal with a head and aligned columns; elsewhere lines of fields with tabs between them, for other programs. */
struct table {
	const struct cli *cli;
	const char *heads[COLUMNS_MAX];
	size_t columns;
	char **cells; /* row by row, for a terminal */
	size_t count;
	size_t cap;
};

/* The texts may be a stranger's; "" becomes "-". For programs the line is printed at once. */
void table_add(struct table *t, const char *const *texts);
/* Prints what is left to print, and empties it. */
void table_print(struct table *t);

#endif
