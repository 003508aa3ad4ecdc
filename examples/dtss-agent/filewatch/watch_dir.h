/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WATCH_DIR_H
#define AGENT_WATCH_DIR_H

#include <stddef.h>
#include <stdint.h>
#include "dtss-agent/filewatch/activity.h"
#include "dtss-agent/filewatch/told.h"
#include "dtss-agent/filewatch/watcher.h"
#include "dtss-agent/filewatch/writers.h"

/*
 * The files of a directory that fit a pattern:
 *
 *	GROWING ──► WHOLE ──► TOLD ──► gone
 *	   ▲          │         │
 *	   └──────────┴─────────┘ it has changed
 *
 * A file is whole when it was closed after writing, moved or linked to its place, or when it has not changed for
 * quiet_ns and nobody is known to have it open: by an event, or by looking at the processes. When its turn comes and a
 * process still has it open for writing, it is growing again. Its turn comes settle_ns after it became whole, or
 * later if it keeps triggering.
 */
enum watch_state { WATCH_GROWING, WATCH_WHOLE, WATCH_TOLD, WATCH_GONE /* while it stands in the queue */ };

struct watch_file {
	struct watch_file *next;  /* in its directory's table */
	struct watch_file *queue; /* of those that are whole */
	struct watch_dir *dir;
	uint64_t id;       /* as of struct found */
	uint64_t since_ns; /* it has not changed */
	off_t size;
	int64_t modified_ns; /* at the last scan */
	struct activity activity;
	uint32_t look;      /* the last in which it was there */
	unsigned closed_at; /* writers.looks when it became whole: only a later look knows who still writes it */
	uint8_t state;
	uint8_t retimed; /* it is queued only because its timestamps changed just after it was reported */
	char name[];
};

struct watch_dir {
	struct watch_dir *next;
	struct watch watch;
	char *path;    /* ends with '/' */
	char *pattern; /* of names in it */
	int wd;        /* of inotify; -1: it is not watched */
	int refused;   /* errno, as it was told */
	int fresh;     /* it stands in the newest list */
	dev_t dev;     /* of the directory at the last scan */
	ino_t ino;
	uint32_t look;
	uint64_t look_ns; /* when to look at all of it */
	struct watch_file **files;
	size_t cap, count;
};

/* What all directories share. */
struct watch_files {
	struct watch_file *first, *last; /* those that are whole, in their order */
	struct watch_file *held;         /* whole, but backing off */
	uint64_t held_ns;                /* when the first of those is due */
	size_t count;
	struct told told;
	struct writers writers; /* who opened a file before it was watched is seen there alone */
	uint64_t quiet_ns, settle_ns;
	int full; /* that there are too many was told */
};

/* Takes over what the watch has. NULL: no memory, and it does not. */
struct watch_dir *watch_dir_new(const struct watch *watch);
void watch_dir_free(struct watch_files *all, struct watch_dir *dir);
/* What inotify says of a name in it: its mask. */
void watch_dir_event(struct watch_files *all, struct watch_dir *dir, uint32_t mask, const char *name, uint64_t now_ns);
/* Looks at the whole of it. 0, or errno. */
int watch_dir_look(struct watch_files *all, struct watch_dir *dir, uint64_t now_ns);
/* Events were lost: nobody knows what is open. */
void watch_dir_lost(struct watch_dir *dir);
/* The next that is whole, and still is, which counts as told from now on; NULL: there is none. */
const struct watch_file *watch_files_next(struct watch_files *all, uint64_t now_ns);
/* After watch_files_next() has returned NULL: when to call it again, or UINT64_MAX if no file is waiting. */
uint64_t watch_files_due_ns(const struct watch_files *all);
/* Identifies a schedule, given as in struct watch, with its count of runs. */
struct told_progress watch_progress(const char *to, uint32_t runs);
/* After told_forget_lost(): makes the next scan report the forgotten files again. */
void watch_dir_recheck(struct watch_files *all, struct watch_dir *dir);
/* Nobody wanted it: it is told again in a while. */
void watch_dir_refused(struct watch_dir *dir, const char *name, uint64_t now_ns);

#endif
