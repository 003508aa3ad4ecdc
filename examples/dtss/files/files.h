/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FILES_FILES_H
#define DTSS_FILES_FILES_H

#include "dtss/base/cli.h"

/*
 * Uploads and artifacts; see dtss_files(7). A task's member "uploads" is an array of patterns until uploads_resolve() replaces
 * it with an ID. Functions that return -1 have printed an error.
 */

/* task_files.c: returns 1 if the task has uploads or artifacts. */
int task_has_files(const json_t *task);
/* Returns 1 if it has notify_run, which needs the submitter's directory even if the task does not. */
int task_notifies(const json_t *task);
/* Returns a new reference to the task, or to a copy with a placeholder ID, which can be checked before anything is sent. */
json_t *files_checkable(const json_t *task);

enum uploads_mode {
	UPLOADS_CHECK, /* Read the files, but keep the patterns. */
	UPLOADS_HASH,  /* Send nothing; the ID lacks the sender. */
	UPLOADS_SEND
};

/* uploads.c: tasks is one task or an array. Patterns are relative to the workflow file, or to "." if that is NULL or a pipe. */
int uploads_resolve(const struct cli *cli, json_t *tasks, const char *file, enum uploads_mode mode);

/* artifacts.c: copies the artifacts of a finished task into the current directory, for dtss run. */
int artifacts_copy_back(struct cli *cli, const json_t *task);

#endif
