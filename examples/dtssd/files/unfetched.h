/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_UNFETCHED_H
#define DTSSD_FILES_UNFETCHED_H

#include <dtss.h>
#include "dtssd/files/repository.h"

/*
 * Keeps the default retention from removing artifacts that nobody has fetched. A download leaves a marker in the storage, and
 * each cleanup works out which tasks to keep:
 *
 *	unfetched_begin() ──► unfetched_note() for each task ──► unfetched_assess(), on a thread ──► unfetched_publish()
 *
 * Once the storage has been crowded for a week, no task is kept for its artifacts.
 */

struct unfetched {
	struct dtss_node *node;
	int is_enabled; /* 1: the default rules apply. */
	/* The verdict of the last complete cleanup. It covers the tasks that finished before assessed_ns. */
	struct name_set kept; /* by task ID */
	int64_t assessed_ns;
	int is_waived; /* 1: the storage has been crowded for a week. */
	/* The running cleanup. Its thread uses only these members. */
	struct unfetched_scan {
		int64_t began_ns;
		int has_refused;        /* 1: the storage has recently refused a file for lack of room. */
		struct text producers;  /* an array of the succeeded tasks that have artifacts */
		struct name_set failed; /* the scheduled runs that have an unfinished or unsuccessful task */
		struct name_set fetched, kept;
		int is_waived, is_complete;
	} scan;
};

/* On a thread: notes that somebody has received the artifacts of this ref. After an error, their task is only kept longer. */
void unfetched_mark_fetched(struct file_session *s, const char *ref);

/* Call after each dtss_node_retention(). Tasks are kept only while is_enabled is 1. */
void unfetched_guard(struct unfetched *u, struct dtss_node *node, int is_enabled);
void unfetched_begin(struct unfetched *u, int64_t wall_ns, int has_refused);
void unfetched_note(struct unfetched *u, const struct dtss_task_view *task, const struct dtss_task_links *links);
/* Call only if every task has been noted. After an error of the storage, the earlier verdict stays. */
void unfetched_assess(struct unfetched_scan *scan, struct file_session *s);
/* Must follow unfetched_begin() in any case. */
void unfetched_publish(struct unfetched *u);
void unfetched_fini(struct unfetched *u);

#endif
