/* SPDX-License-Identifier: MIT */
#ifndef DTSS_EVENT_CELLS_H
#define DTSS_EVENT_CELLS_H

#include "dtss/monitor/event_reader.h"

/* dtss events for several cells, each of which has its own event numbers. */
struct event_cells {
	struct event_cell {
		json_int_t after;  /* the last event that was examined; -1: continue from the cell's latest one */
		json_int_t latest; /* when the command began */
		char store[16];    /* which has those events; "": not known yet */
		int lacks_store;   /* --after has its position, but it has not responded yet. */
		int is_known;      /* The cell exists. */
		int is_given;      /* --after names it. */
		int is_missing;    /* The last response lacked it. */
	} all[DTSS_CELLS_MAX];
};

/* Reads the value of --after, such as "0:1041,1:77". Returns 0, or -1 if it is malformed. */
int event_cells_parse(struct event_cells *cells, const char *text);
/* Returns the number of cells, 0 if the scheduler is older than 0.3, or -1 after printing an error. */
int event_cells_find(struct event_cells *cells, struct reader *r);
/* Prints the last events, or all those after the positions if has_after is 1. Then follows if the user asked for it. */
enum outcome event_cells_print(struct event_cells *cells, struct reader *r, int has_after);

#endif
