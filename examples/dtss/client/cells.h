/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_CELLS_H
#define DTSS_CLIENT_CELLS_H

#include <stddef.h>

struct call;

/*
 * The cells that responses have lacked. Every request accepts such a response. The command shows what it gets, and main() then
 * names the cells and makes the command fail.
 */

void cells_header(const char *line, size_t len); /* for each line of a response's head */
void cells_note_response(void);                  /* The command's result depends on the last response. */
int cells_response_lacks(unsigned cell);         /* Returns 1 if the last response lacked that cell. */
int cells_response_is_partial(void);             /* Returns 1 if it lacked any cell. */
int cells_response_cell(void);                   /* Returns the cell that its header Dtss-Cell names, or -1. */
void cells_note_missing(unsigned cell);
void cells_forget(void);
/* Returns 1 for a status of 404 that is not about a cell, such as the one that --cell selects. */
int cells_is_plain_404(const struct call *call);
/* Returns a sentence that names the missing cells, or "". It is valid until the next call. */
const char *cells_missing_text(void);

#endif
