/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_SWEEP_H
#define DTSSD_FILES_SWEEP_H

#include "dtssd/files/cells.h"

#define CHECKPOINTS_KEPT 2 /* A task may have been killed while it wrote the newest one. */

/*
 * The part of a cleanup that runs on a thread:
 *
 *	sweep_begin() ──► the loop adds the refs of all schedules and tasks to live ──► sweep_finish()
 *
 * Whatever is written after sweep_begin() is protected. Whatever was written before belongs to an attempt that the loop sees,
 * or is kept because of its age.
 */
struct sweep {
	uint64_t age_ms; /* Unused uploads and blocks are kept this long. */
	struct name_set live;
	/* The refs that may be superseded, newest first, each with a NUL. "!" precedes that of a failure, and "" ends a task. */
	struct text retried;
	struct name_set running;    /* the live refs that an attempt may still write */
	struct name_set undeclared; /* the live refs that may be evicted; empty unless the storage is short of room */
	struct other_cells cells;
	uint8_t is_removed[DTSS_CELLS_MAX]; /* by cell number */
	int takes_over;                     /* 1: Nothing is kept for the removed cells any longer. */
	struct name_set lent;               /* the uploads that other cells refer to; see sweep_lend() */
	/* The loop renews this time while it leads, so a suspended leader removes nothing when it wakes. 0: cancelled */
	_Atomic uint64_t valid_ms;
	uint64_t removed, removed_bytes;
	char duplicate[STORE_NAME_CAP]; /* another store that has one of the live refs; "": there is none */
	struct name_set required;       /* the refs and blocks that must exist */
	int64_t missing;                /* how many of them have not been found */
	struct text required_refs;      /* the names of the required refs, each with a NUL */

	struct file_session *session;
	time_t expired;             /* Objects from this time or earlier are old. */
	struct text unused;         /* the names of the refs to remove, each with a NUL */
	struct name_set superseded; /* the refs in retried that are not live */
	struct name_set evicted;    /* the refs of undeclared files that are removed although they are live */
	struct name_set found;      /* the required refs that the listing has shown */
	struct name_set freed;      /* the blocks of the removed refs */
	const char *visited;        /* the other store whose refs are being listed */
	struct problem adoption;    /* why a bundle could not be copied */
	int64_t counted;
};

/* Also counts the bytes in use. Returns 1 if the storage is empty, so that live is not needed. */
int sweep_begin(struct sweep *w, struct file_session *s);
void sweep_require(struct sweep *w, const char *name);
/* Keeps an upload until the cell with this index in w->cells has its own copy. */
void sweep_lend(struct sweep *w, const char *ref, size_t cell);
/* Must follow in any case. */
int sweep_finish(struct sweep *w, struct file_session *s);
/* Frees the sets. sweep_finish() does this too. */
void sweep_clear(struct sweep *w);

#endif
