/* SPDX-License-Identifier: MIT */
#ifndef DTSS_EVENT_CELLS_H
#define DTSS_EVENT_CELLS_H

#include "dtss/events/event_reader.h"

#define EVENT_STORE_DIGITS 8
#define EVENT_CELLS_EXAMPLE "0:1041:9f2c41d0,1:77:5be07a13"

/* dtss events with a cursor, which has a position for each cell. A scheduler without a cell map is one cell. */
struct event_cells {
	struct event_cell {
		json_int_t after;  /* the last event that was examined; -1: continue from the cell's latest one */
		json_int_t latest; /* when the command began */
		char store[EVENT_STORE_DIGITS + 1]; /* of the event after; "": not known */
		char latest_store[EVENT_STORE_DIGITS + 1];
		int is_known;   /* The cell exists. */
		int is_given;   /* --after names it. */
		int is_missing; /* The last response lacked it. */
	} all[DTSS_CELLS_MAX];
	int is_single; /* Only cell 0 is read, so the output names no cell. */
	int is_number; /* --after has neither a cell nor a store. */
};

/* Reads the value of --after: NUMBER[:STORE] for cell 0, or a list of CELL:NUMBER[:STORE]. Returns 0, or -1 if it is malformed. */
int event_cells_parse(struct event_cells *cells, const char *text);
/* Finds the cells and their latest events. Returns 0, or -1 after printing an error. */
int event_cells_find(struct event_cells *cells, struct reader *r);
/* Prints the last events, or all those after the positions if has_after is 1. Then follows if the user asked for it. */
enum outcome event_cells_print(struct event_cells *cells, struct reader *r, int has_after);

#endif
