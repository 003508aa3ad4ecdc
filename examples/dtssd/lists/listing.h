/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LISTING_H
#define DTSSD_LISTING_H

#include "common/task_filters.h"
#include "dtssd/http/server.h"

/* The filters of a request. exchange_query() stores the parameters, and listing_read() completes the query from them. */
struct listing {
	struct dtss_task_query query; /* It points into this structure and into the request. */
	const char *cursor;           /* for dtss_request */
	const char *fields;           /* the members of each task to return; NULL: all */
	/* The parameters that need a conversion. */
	const char *state, *cause, *label, *id_list, *since, *until, *fingerprint;
	uint32_t retried, indices, warnings; /* enum dtss_find_flag */
	uint64_t array;
	/* Room for the converted values. */
	struct dtss_pair labels[DTSS_LABELS_MAX];
	char label_texts[DTSS_LABELS_MAX][DTSS_NAME_LEN_MAX + DTSS_LABEL_VALUE_LEN_MAX + 2];
	char array_text[24];
	dtss_task_id ids[DTSS_QUERY_IDS_MAX];
};

extern const struct json_words listing_retried, listing_indices, listing_warnings, listing_states, listing_causes;

/* Turns a row of task_filters.h into a field of a route's query, whose structure must start with a struct listing. */
#define LISTING_FIELD(parameter, reader, text, option) { .name = #parameter, LISTING_##reader, .about = (text) },
#define LISTING_TEXT(member) .kind = &kind_text, JSON_AT(struct listing, member)
#define LISTING_SET(member, choices) LISTING_TEXT(member), .words = &(choices)
#define LISTING_NUMBER(member, low, high)                                                                              \
	.kind = &kind_number, JSON_AT(struct listing, member), .min = (low), .max = (high)
#define LISTING_WORD(member, choices) .kind = &kind_word, JSON_AT(struct listing, member), .words = &(choices)

/* Converts the parameters in l into l->query. Returns 0, or an error that has been replied. */
int listing_read(struct exchange *x, struct listing *l);
/* Reads a time, or an age by the scheduler's clock. A NULL text leaves *ret_ns alone. Returns as listing_read() does. */
int listing_read_time(struct exchange *x, const char *field, const char *text, int64_t *ret_ns);

/* Returns 1 if a request may repeat this query parameter: a label, or a set, which is a text with words. */
int listing_repeats(const struct json_field *parameter);

/* The words that a set may have. */
struct listing_choice {
	const char *field;
	const char *(*name)(uint32_t number);
	uint32_t first;
	uint32_t end;
};
/* Reads a text such as "ready,running", and the request's other values of that parameter, into a bit set. Returns 0, or an
 * error that has been replied. */
int listing_read_set(struct exchange *x, const struct listing_choice *of, const char *at, uint64_t *ret_set);

#endif
