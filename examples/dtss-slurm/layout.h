/* SPDX-License-Identifier: MIT */
#ifndef SLURM_LAYOUT_H
#define SLURM_LAYOUT_H

#include "dtss-slurm/slurm.h"

/* Output formats. A table of columns ends with a row without a name. */

struct slurm_column {
	const char *name; /* in a list of fields, in any case */
	int field;        /* what the function that gives the values is asked for */
	char letter;      /* in a % format; 0: none */
	const char *header;
	int width; /* in sacct */
};

#define BLANK_FIELD (-1) /* of a column that Slurm has, and for which there is no data */

struct layout_cell {
	const struct slurm_column *column; /* NULL in the last cell, which has only its text */
	const char *before;                /* the text in front of the value */
	int width;                         /* 0: that of the value; negative: aligned to the left */
};

/* Returns a copy of a table, with a blank column for each "NAME [HEADER [LETTER]]" in the list. Only sacct needs no header. */
const struct slurm_column *layout_with_blanks(const struct slurm_column *columns, const char *list);
/* Reads a format such as "%.10i %t". %{NAME} stands for a column without a letter. */
struct layout_cell *layout_of_format(const struct slurm_column *columns, const char *format);
/* Reads the list of the option --Format, such as "jobid,name:.30". */
struct layout_cell *layout_of_list(const struct slurm_column *columns, const char *list);
/* Returns the column of that name, or fails. */
const struct slurm_column *layout_column(const struct slurm_column *columns, const char *name);

/* Prints a line with the values of a row, or with the headers if the row is NULL. */
void layout_print(const struct layout_cell *cells, const char *(*value)(const void *row, int field), const void *row);
/* Prints a value in a width as above, with control characters escaped. One that is too long is cut, and ends with the mark. */
void layout_print_value(const char *value, int width, const char *mark);
/* Prints the current time, as the option --long does. */
void layout_print_date(void);

#endif
