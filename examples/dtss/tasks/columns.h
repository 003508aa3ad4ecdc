/* SPDX-License-Identifier: MIT */
#ifndef DTSS_COLUMNS_H
#define DTSS_COLUMNS_H

#include "dtss/base/cli.h"

/* What a list of tasks can show, and be sorted by. */
struct column {
	const char *name; /* as --columns and --sort take it */
	const char *head;
	/* What the task has there; "": nothing. For people on a terminal, else in full. */
	void (*show)(const struct column *column, const json_t *task, int people, char *buf, size_t cap);
	/* A text that sorts byte by byte as the column does; NULL: show's own. */
	void (*key)(const struct column *column, const json_t *task, char *buf, size_t cap);
	const char *member;                                      /* of the task in the API, for the two */
	void (*text)(const json_t *task, char *buf, size_t cap); /* of a column that needs only the task */
	int64_t (*span_ns)(const json_t *task);                  /* of a duration; negative: none */
	int is_wide;                                             /* 1: it may fill a wide terminal */
};

/* "id,-runtime": a minus is for the columns to sort by. NULL, or what is wrong; that may be in sentence, which has room. */
const char *columns_parse(struct columns *columns, const char *text, int sort, char sentence[PROBLEM_SENTENCE_MAX]);
/* Those that answer what the filters ask; and where programs read, always the same. On a terminal, args comes last. */
void columns_choose(struct columns *columns, const struct cli *cli);
/* Call this before column->show(). The first time that a column needs the queues' settings, it fetches them. */
void columns_load_queues(const struct cli *cli, const struct column *column, const json_t *task);
/* "640K", "12.5M" or "1.20G". */
void columns_memory_text(json_int_t bytes, char *buf, size_t cap);
/* All names, with a comma behind each but the last. */
void columns_names(char *buf, size_t cap);

#endif
