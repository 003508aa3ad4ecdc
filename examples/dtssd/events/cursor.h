/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_CURSOR_H
#define DTSSD_EVENTS_CURSOR_H

#include "dtssd/events/id.h"

struct exchange;

/* A cursor has a position for each cell: "0:POSITION,1:POSITION". In a stream, it is a number, an ID or CURSOR_UNKNOWN. */
#define CURSOR_POSITION_MAX 64
#define CURSOR_UNKNOWN "-" /* The cell has been unreachable since the stream began. */

/* Returns 1 if each cell has at most one position, and is_position() accepts all of them. */
int cursor_is_valid(const char *cursor, int (*is_position)(const char *text));
/* Copies the cell's position from a valid cursor, or "" if it has none. */
void cursor_position(const char *cursor, uint32_t cell, char ret[CURSOR_POSITION_MAX]);
/* Returns 1 after replying with an error, if a valid cursor names a cell that has never existed. */
int cursor_refuses_cells(struct exchange *x, const char *field, const char *cursor);
int cursor_is_number(const char *position);
/* Returns 1 if the text is the ID of a message of any stream. */
int cursor_is_stream_id(const char *text);
/* Appends a JSON object that is not empty, with the additional members "cell" and, unless it is "", "store". */
void cursor_label(struct text *t, uint32_t cell, const char *store, const char *object, size_t len);
/* Returns 1 if a request for all cells has a position for a cell that has been removed, and otherwise 0. */
int cursor_names_removed(const struct exchange *x, const char *cursor, uint32_t cell);

#endif
