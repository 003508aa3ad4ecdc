/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_MERGED_H
#define DTSSD_MERGED_H

#include "dtssd/http/server.h"

/* For the routes whose responses are merged from several cells. */

#define MERGED_CURSOR_PARAMETER(type)                                                                                  \
	{                                                                                                              \
		.name = "cursor", .kind = &kind_text, JSON_AT(type, cursor),                                           \
		.about = "Interleave all cells by time: start, or the value of cursor from the previous page"          \
	}
#define MERGED_CURSOR_MEMBER(type)                                                                                     \
	{                                                                                                              \
		.name = "cursor", .kind = &kind_text, JSON_AT(type, cursor),                                           \
		.about = "If present, pass this as the parameter cursor to get the next page, in place of next"        \
	}

/* Returns dtss_request.cursor for the parameter cursor, which may be NULL. */
const char *merged_cursor(const char *parameter);
/* Describes the response of the node that the exchange is handling. */
struct dtss_answer_cells merged_answer(const struct exchange *x);

/* The warnings of a page of queues or keys, about those whose settings differ between cells. */
struct merged_warnings {
	const char **texts; /* The caller frees it. */
	size_t count;
};
#define MERGED_WARNINGS_FIELD(structure)                                                                               \
	{                                                                                                              \
		.name = "warnings", .kind = &kind_texts, JSON_MANY(structure, warnings.texts, warnings.count),         \
		.about = "A message for each element whose settings differ between cells"                              \
	}
/* Returns 0, or -1 after responding with an error. */
int merged_warnings(struct exchange *x, const struct dtss_answer *answer, struct merged_warnings *ret);

#endif
