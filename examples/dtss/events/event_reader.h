/* SPDX-License-Identifier: MIT */
#ifndef DTSS_EVENT_READER_H
#define DTSS_EVENT_READER_H

#include "dtss/client/call.h"

/* The parts of events.c that event_cells.c uses for each cell. */
#define HTTP_GONE 410

enum outcome { READ_FAILED = -1, READ_OK, READ_GONE };

struct reader {
	struct cli *cli;
	struct call call;
	char query[CALL_PATH_MAX];
	json_int_t after;         /* the last event that was examined */
	json_int_t searched_from; /* read_tail() gave up at this event; 0: it did not */
};

int reader_get(struct reader *r, const char *path);
/* Fills the empty array with at least the wanted number of the last events, if there are as many. */
enum outcome read_tail(struct reader *r, json_int_t latest, json_t *all);
enum outcome print_last(const struct cli *cli, const json_t *events);

#endif
