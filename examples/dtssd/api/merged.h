/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_MERGED_H
#define DTSSD_MERGED_H

#include "dtssd/server.h"

/* For the routes whose responses are merged from several cells. */

#define MERGED_CURSOR_PARAMETER(type)                                                                                  \
	{                                                                                                              \
		.name = "cursor", .kind = &kind_text, JSON_AT(type, cursor), .since = "0.3",                           \
		.about = "Interleave all cells by time: start, or the value of cursor from the previous page"          \
	}
#define MERGED_CURSOR_MEMBER(type)                                                                                     \
	{                                                                                                              \
		.name = "cursor", .kind = &kind_text, JSON_AT(type, cursor), .since = "0.3",                           \
		.about = "Present in place of next if an interleaved list continues; pass it as the parameter cursor"  \
	}

/* Returns dtss_request.cursor for the parameter cursor, which may be NULL. */
const char *merged_cursor(const char *parameter);
/* Describes the response of the node that the exchange is handling. */
struct dtss_answer_cells merged_answer(const struct exchange *x);

#endif
