/* SPDX-License-Identifier: MIT */
#ifndef CRON_WORDS_H
#define CRON_WORDS_H

#include "cron/cron.h"

/* A text that grows; what is too long for its room is counted alone. */
struct cron_text {
	char *text;
	size_t cap;
	size_t len;
};

void cron_put(struct cron_text *t, const char *text);
void cron_put_number(struct cron_text *t, int64_t number, int width);
/* What stands before the ith of count things: nothing, a comma, or the word before the last. */
void cron_put_between(struct cron_text *t, size_t i, size_t count, const char *last);

/* A run of at least three values, or one alone. */
struct cron_run {
	uint32_t first;
	uint32_t last;
};

#define CRON_RUNS_MAX 60

size_t cron_runs(uint64_t set, struct cron_run runs[CRON_RUNS_MAX]);
uint32_t cron_least(uint64_t set); /* of a set that is not empty */
uint32_t cron_greatest(uint64_t set);

/* words_day.c: "every weekday", "on the 1st of January". */
void cron_put_days(struct cron_text *t, const struct cron_expr *e);
int cron_any_day(const struct cron_expr *e);

#endif
