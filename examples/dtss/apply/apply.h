/* SPDX-License-Identifier: MIT */
#ifndef DTSS_APPLY_H
#define DTSS_APPLY_H

#include "dtss/client/call.h"

/*
 * dtss apply. It reads the files, lets the scheduler check each definition, orders the changes, and only then makes them.
 * Functions that return -1 have printed an error.
 */
struct deployment {
	struct cli *cli;
	struct call call;
	const char *project;
	json_t *unused;  /* the values of --set that no file has declared yet */
	json_t *commits; /* by directory: a cache for apply_commit() */
	json_t *order;   /* an array of schedule names, each after those that it waits for */
	/* The keys of these objects are schedule names. */
	json_t *paths;   /* the file */
	json_t *wanted;  /* the request that the file results in */
	json_t *checked; /* the definition that the scheduler would store for that request */
	json_t *stored;  /* the current definition */
	json_t *skipped; /* a file that is not a workflow, by each name that its schedule could have */
	json_t *paused;
	json_t *views; /* the whole response about it, under its stored name */
	json_t *cells; /* its cell, as far as that is known; -1: there is no cell map */
	json_t *gone;  /* with --prune: the project's schedules that no file defines */
};

/* files.c: calls apply_read() for each file that the operands name or contain. */
int apply_find(struct deployment *d);

enum apply_mode {
	APPLY_OPERAND,   /* The file must be a workflow. */
	APPLY_SCHEDULED, /* Read it only if it has both tasks and a schedule. */
	APPLY_REST       /* The uploads are known now, so data can be told from a damaged workflow. */
};

/* read.c: adds a file to wanted. Returns 1, or 0 if the file was found in a directory and is not a workflow. */
int apply_read(struct deployment *d, const char *path, enum apply_mode mode);
/* rename.c: files each stored schedule that is being renamed under its new name. */
int apply_take_renames(struct deployment *d);
/* Returns the name of the first of these definitions that has this former name, or NULL. */
const char *apply_new_name(json_t *definitions, const char *former);
/* Suggests renamed_from if a new schedule equals one that no file defines. */
void apply_suggest_rename(const struct deployment *d, const char *added);
/* order.c: returns the name that the schedule in a task's after_run has after the deployment, or "". */
const char *apply_awaited(const struct deployment *d, const json_t *task);
/* order.c: checks the schedules that after_run names, and fills order. */
int apply_order(struct deployment *d);
/* guards.c: refuses changes that are probably accidents, or warns of them with --force. */
int apply_guard(struct deployment *d);
/* git.c: returns the commit of a file and its tasks' uploads as a new string, or NULL. */
json_t *apply_commit(struct deployment *d, const char *path, const json_t *tasks);
/* uploads.c: removes the upload IDs from a definition, and returns their hashes by task name. */
json_t *apply_take_hashes(json_t *definition);
/* The same for a definition that has patterns. Returns NULL after printing an error. */
json_t *apply_hash_uploads(const struct deployment *d, const char *name, json_t *definition);
void apply_put_hashes(json_t *definition, json_t *hashes); /* Releases the hashes. */
int apply_is_uploaded(const struct deployment *d, const char *path);
/* diff.c: these print indented lines about a definition. */
void apply_print_differences(json_t *before, json_t *after);
void apply_print_directories(const json_t *definition);

#endif
