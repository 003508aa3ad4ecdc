/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LISTING_H
#define DTSSD_LISTING_H

#include "dtssd/server.h"

/* Filters of tasks, as the parameters of a request say them. */
struct listing_query {
	const char *state;
	const char *cause;
	const char *queue;
	const char *name;
	const char *label;
	const char *worker;
	const char *group;
	const char *since;
	const char *until;
	uint32_t retried; /* enum dtss_find_flag */
	uint32_t indices; /* likewise */
	uint64_t array;
};

extern const struct json_words listing_retried, listing_indices;

/* Lines for the table of whoever takes them, as a member of its own. */
#define LISTING_FILTER(type, filters, member, text)                                                                    \
	{                                                                                                              \
		.name = #member, .kind = &kind_text, JSON_AT(type, filters.member), .about = text                      \
	}
#define LISTING_FILTERS(type, filters)                                                                                 \
	LISTING_FILTER(type, filters, state, "one state, or several with commas"),                                     \
		LISTING_FILTER(type, filters, cause, "why they are where they are; one, or several with commas"),      \
		LISTING_FILTER(type, filters, queue, NULL), LISTING_FILTER(type, filters, name, NULL),                 \
		LISTING_FILTER(type, filters, label, "NAME or NAME=VALUE"),                                            \
		LISTING_FILTER(type, filters, worker, "one of their attempts is or was there"),                        \
		{ .name = "array",                                                                                     \
		  .kind = &kind_number,                                                                                \
		  JSON_AT(type, filters.array),                                                                        \
		  .max = DTSS_TASK_ID_MAX,                                                                             \
		  .about = "the indices of this array, instead of a label",                                            \
		  .since = "0.2" },                                                                                    \
	{                                                                                                              \
		.name = "group", .kind = &kind_text, JSON_AT(type, filters.group), .about = "those of that group",     \
		.since = "0.2"                                                                                         \
	}
#define LISTING_ENDED(type, filters) /* for lists of what has ended */                                                 \
	LISTING_FILTER(type, filters, since, "finished then or later: a time, or how long ago, such as 12h"),          \
		LISTING_FILTER(type, filters, until, "finished before, likewise"),                                     \
		{ .name = "retried",                                                                                   \
		  .kind = &kind_word,                                                                                  \
		  .words = &listing_retried,                                                                           \
		  JSON_AT(type, filters.retried),                                                                      \
		  .about = "yes: only tasks whose place another took; no: none of them",                               \
		  .since = "0.2" },                                                                                    \
	{                                                                                                              \
		.name = "indices", .kind = &kind_word, .words = &listing_indices, JSON_AT(type, filters.indices),      \
		.about = "no: an array is one task, without its indices", .since = "0.2"                               \
	}

/* The same for the library; it points into the request. */
struct listing {
	struct dtss_task_query query;
	char label[DTSS_NAME_LEN_MAX + DTSS_LABEL_VALUE_LEN_MAX + 2];
	char array[24]; /* an id */
};

/* 0, or 400 was replied. */
int listing_read(struct exchange *x, const struct listing_query *filters, struct listing *ret_listing);

#endif
