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
	const char *owner;
	const char *search;
	const char *key;
	const char *ids;
	const char *since;
	const char *until;
	uint32_t retried; /* enum dtss_find_flag */
	uint32_t indices; /* likewise */
	uint32_t warnings;
	uint64_t array;
	uint64_t depends_on;
};

extern const struct json_words listing_retried, listing_indices, listing_warnings;

/* Lines for the table of whoever takes them, as a member of its own. */
#define LISTING_FILTER(type, filters, member, text)                                                                    \
	{                                                                                                              \
		.name = #member, .kind = &kind_text, JSON_AT(type, filters.member), .about = text                      \
	}
#define LISTING_FILTER_0_3(type, filters, member, text)                                                                \
	{                                                                                                              \
		.name = #member, .kind = &kind_text, JSON_AT(type, filters.member), .about = text, .since = "0.3"      \
	}
#define LISTING_FILTERS(type, filters)                                                                                 \
	LISTING_FILTER(type, filters, state, "Comma-separated list of states"),                                        \
		LISTING_FILTER(type, filters, cause, "Comma-separated list of causes"),                                \
		LISTING_FILTER(type, filters, queue, NULL), LISTING_FILTER(type, filters, name, NULL),                 \
		LISTING_FILTER(type, filters, label, "Label, as NAME or NAME=VALUE; repeat to require several"),       \
		LISTING_FILTER(type, filters, worker, "Only tasks that have or had an attempt on this worker"),        \
		LISTING_FILTER_0_3(type, filters, owner, "Only tasks with this owner"),                                \
		LISTING_FILTER_0_3(type, filters, search,                                                              \
				   "Only tasks whose name contains this text, in any ASCII case"),                     \
		LISTING_FILTER_0_3(type, filters, key, "Only tasks with this key"),                                    \
		LISTING_FILTER_0_3(type, filters, ids, "Comma-separated list of at most 500 task IDs"),                \
		{ .name = "depends_on",                                                                                \
		  .kind = &kind_number,                                                                                \
		  JSON_AT(type, filters.depends_on),                                                                   \
		  .min = 1,                                                                                            \
		  .max = DTSS_TASK_ID_MAX,                                                                             \
		  .about = "Only tasks that have this task as a dependency",                                           \
		  .since = "0.3" },                                                                                    \
		{ .name = "warnings",                                                                                  \
		  .kind = &kind_word,                                                                                  \
		  .words = &listing_warnings,                                                                          \
		  JSON_AT(type, filters.warnings),                                                                     \
		  .about = "yes: only tasks that have a warning, or whose indices have one",                           \
		  .since = "0.5" },                                                                                    \
		{ .name = "array",                                                                                     \
		  .kind = &kind_number,                                                                                \
		  JSON_AT(type, filters.array),                                                                        \
		  .max = DTSS_TASK_ID_MAX,                                                                             \
		  .about = "Only the indices of this task array",                                                      \
		  .since = "0.2" },                                                                                    \
	{                                                                                                              \
		.name = "group", .kind = &kind_text, JSON_AT(type, filters.group),                                     \
		.about = "Only tasks in this group", .since = "0.2"                                                    \
	}
#define LISTING_ENDED(type, filters) /* for lists of what has ended */                                                 \
	LISTING_FILTER(type, filters, since, "Only tasks finished at or after this time or age, e.g. 12h"),            \
		LISTING_FILTER(type, filters, until, "Only tasks finished before this time or age"),                   \
		{ .name = "retried",                                                                                   \
		  .kind = &kind_word,                                                                                  \
		  .words = &listing_retried,                                                                           \
		  JSON_AT(type, filters.retried),                                                                      \
		  .about = "yes: only tasks replaced by a retry; no: exclude those tasks",                             \
		  .since = "0.2" },                                                                                    \
	{                                                                                                              \
		.name = "indices", .kind = &kind_word, .words = &listing_indices, JSON_AT(type, filters.indices),      \
		.about = "no: list each task array as one task, without its indices", .since = "0.2"                   \
	}

/* The same for the library; it points into the request. */
struct listing {
	struct dtss_task_query query;
	struct dtss_pair labels[DTSS_LABELS_MAX];
	char label_texts[DTSS_LABELS_MAX][DTSS_NAME_LEN_MAX + DTSS_LABEL_VALUE_LEN_MAX + 2];
	char array[24];     /* an id */
	const char *cursor; /* for dtss_request */
	dtss_task_id ids[DTSS_QUERY_IDS_MAX];
};

/* 0, or 400 was replied. */
int listing_read(struct exchange *x, const struct listing_query *filters, struct listing *ret_listing);

/* The words that a set may have. */
struct listing_choice {
	const char *field;
	const char *(*name)(uint32_t number);
	uint32_t first;
	uint32_t end;
};
/* Reads a text such as "ready,running" into a bit set. Returns 0, or an error that has been replied. */
int listing_read_set(struct exchange *x, const struct listing_choice *of, const char *at, uint64_t *ret_set);

#endif
