/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_RUNS_H
#define DTSS_CLIENT_RUNS_H

#include "dtss/client/call.h"

/* The records of workflow runs; see dtss_runs(7). */

struct runs_query {
	const char *schedule; /* NULL: all runs */
	const char *states;   /* separated by commas; NULL: all */
	int64_t from_ns;      /* 0: no limit */
	int64_t to_ns;
	uint64_t limit; /* 0: no limit */
	int stale;      /* 1: only runs with stale tasks */
};

/* Returns 1 if the request failed because the store cannot record runs, or is still being upgraded. */
int runs_are_unavailable(const struct call *call);
/* Writes "/runs/NAME" and the rest. Returns 0, or -1 after printing an error. */
int runs_path(char path[CALL_PATH_MAX], const char *name, const char *rest);
/* Returns a new reference to the record of a run, or NULL. A refusal is not printed. */
json_t *runs_get(const struct cli *cli, const char *name);
/* Appends the matching runs to an array, the latest first. Returns 0, or -1 with the refusal in call. */
int runs_list(const struct cli *cli, struct call *call, const struct runs_query *query, json_t *runs);
/* If retention has removed the tasks of that run, prints what remains to be done and returns 1. */
int runs_tell_removed(const struct cli *cli, const char *name);

#endif
