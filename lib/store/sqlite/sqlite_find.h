/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_SQLITE_FIND_H
#define DTSS_STORE_SQLITE_FIND_H

#include "store/sqlite/sqlite.h"

enum sqlite_cost {
	SQLITE_COST_ROW = 1,   /* of DTSS_SCAN_MAX: a microsecond or less */
	SQLITE_COST_QUERY = 8, /* a statement that starts at an ID */
	SQLITE_COST_SPAN = 4,
	SQLITE_COST_TASK = 20 /* all its records, for nothing */
};

/* By time tasks come nearly in the order of their ids: so the next stands in one of the spans that were looked at last. */
#define SQLITE_SEEN 8
#define SQLITE_SEEN_LOOKS 16 /* Then the rest of a span is sifted at once. */

struct sqlite_seen {
	uint64_t number; /* + 1; 0: none */
	int has;         /* 0: it lacks a word */
	uint32_t looks;  /* at its tasks, one by one */
	uint8_t marks[SPAN_IDS];
};

/* A page that is being made. */
struct sqlite_find {
	struct sqlite_store *s;
	const struct dtss_task_query *query;
	uint8_t marks[256]; /* query_marks() */
	uint64_t words[WORDS_ASKED_MAX];
	size_t word_count;
	uint64_t after_from; /* Spans may lack the dependencies of tasks with lower IDs. */
	struct spot last;    /* what was looked at */
	uint32_t found;
	uint32_t cost;
	size_t bytes;
	int more;
	int has_sifted; /* by time: 1: the spans alone do not exclude enough for sqlite_find_rare() */
	int brief;      /* ENDED: what tells whether to keep them */
	struct sqlite_seen spans[SQLITE_SEEN]; /* by time */
};

/* May one more be looked at? If not, the page has ended before it. */
int sqlite_find_on(struct sqlite_find *f, uint32_t cost);
/* 1 when the task passes, and its records stand behind the others; 0; or an error. */
int sqlite_find_look(struct sqlite_find *f, uint64_t id);
/* Adds it to the page if it passes. DTSS_OK, or an error. */
int sqlite_find_task(struct sqlite_find *f, uint64_t id);
/* May a span have what is asked for? Its marks, words and number are the first three columns of the row. */
int sqlite_span_has(const struct sqlite_find *f, sqlite3_stmt *st);
/* Is the text in that column the wanted one? NULL: any is. */
int sqlite_text_is(sqlite3_stmt *st, int column, const char *wanted);
/* Does the name in that column pass the query? An empty name leaves the search to the records. */
int sqlite_name_passes(sqlite3_stmt *st, int column, const struct dtss_task_query *q);
/* The index of finished tasks in that order, behind begin and not beyond end. SQLITE_ROW, or what it answered. */
int sqlite_find_index(struct sqlite_find *f, uint32_t order, struct spot begin, int64_t end, sqlite3_stmt **ret_st);

/* sqlite_sift.c: which tasks of the span with these marks may pass, a byte for each. DTSS_OK, or an error. */
int sqlite_find_sift(struct sqlite_find *f, uint64_t first, const uint8_t *marks, uint8_t ret_may[SPAN_IDS]);
/* Likewise for count IDs from first on, at most SPAN_IDS: clears the bytes of may, each 0 or 1, whose tasks cannot pass. */
int sqlite_sift_range(struct sqlite_find *f, uint64_t first, size_t count, uint8_t *may);

/* sqlite_rare.c: goes on by time when the index has given nothing for long. DTSS_OK, or an error. */
int sqlite_find_rare(struct sqlite_find *f);

#endif
