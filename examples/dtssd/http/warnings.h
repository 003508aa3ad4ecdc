/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_WARNINGS_H
#define DTSSD_WARNINGS_H

#include "dtssd/http/server.h"

/* The warnings about a request wait in its exchange until the reply is written. At most DTSS_WARNINGS_MAX wait at a time. */

/* Takes the warnings of the node's current response. first is the position in the request of that response's first task. */
void warnings_collect(struct exchange *x, size_t first);
/* Moves the warnings about the task at that position to shown. They are valid until the next call of this file's functions. */
void warnings_attach(struct exchange *x, size_t index, struct json_shown *shown);
/* Adds the remaining warnings as the last member of the complete JSON object in t. */
void warnings_append(struct exchange *x, struct text *t);

#endif
