/* SPDX-License-Identifier: MIT */
#ifndef SLURM_VALUES_H
#define SLURM_VALUES_H

#include "dtss-slurm/given.h"

/* Slurm's spellings of values. A function that takes the name of an option reads its value, and fails if that is invalid. */

/* Returns a time limit in seconds, rounded up to minutes; 0 if there is none. */
int64_t given_limit(const char *name);
/* Like given_limit(), for a text. The label starts the error message. */
int64_t limit_read(const char *label, const char *text);
/* Returns a size in MiB; 0 if there is none. */
int64_t given_mib(const char *name);
/* Returns an instant in seconds since 1970. With is_future, a time of day that has passed means tomorrow. */
int64_t given_instant(const char *name, int is_future);

struct warning_signal {
	int number;     /* 0: --signal was not given */
	int for_script; /* 1: it goes to the batch script, and not to the steps */
	int64_t lead_s; /* before the time limit */
};
struct warning_signal given_signal(void);

/* Array indices, in ascending order. */
struct indices {
	uint32_t *at;
	size_t count;
};
/* Reads a list such as "7,1-5:2", in any order, up to the end, a "%" or a "]". */
struct indices indices_read(const char *text);
/* Returns the shortest text of at least one index. */
const char *indices_text(const struct indices *indices);

/* Expands a list such as "r[1-2]n[01-03],gpu" to a plain comma-separated one. */
const char *hosts_expand(const char *list);

#endif
