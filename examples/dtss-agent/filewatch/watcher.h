/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WATCHER_H
#define AGENT_WATCHER_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * Looks for files, in a thread of its own, since a directory may be on a machine that does not answer:
 *
 *	watcher_list() ──► directories, by inotify and by looking ──► a file that is whole ──► watcher_found()
 *	                                    told, for ever ◄──────────────────────────────── watcher_done()
 */
struct watch {
	char *to;      /* owned; the schedule, as the path of the request that tells it of a file */
	char *signal;  /* owned; "file:WORKER:/in/" and a pattern, or "file:WORKER:USER:/in/" and a pattern */
	uint32_t runs; /* of the schedule, as last heard; modulo 2^32 */
	int drop;      /* it looks with the rights of another user: */
	uid_t uid;
	gid_t gid;
	gid_t *groups; /* owned */
	int group_count;
};

struct watch_list {
	size_t count;
	struct watch all[];
};

/* A file. Stays until watcher_done(). */
struct found {
	const char *to; /* as of its watch */
	const char *path;
	uint64_t id; /* of this file as it is, for that schedule: when it was changed it has another */
};

struct watcher;

/* Of which files it has told stands in that file; one that has not changed for quiet_ms is whole. NULL: errno says why. */
struct watcher *watcher_start(const char *told, uint64_t quiet_ms);
/* What it looks for from now on. Takes the list over. */
void watcher_list(struct watcher *w, struct watch_list *list);
void watch_list_free(struct watch_list *list);
/* Can be read when there may be a file. */
int watcher_fd(const struct watcher *w);
/* 1: there is one; the same until it is done. */
int watcher_found(struct watcher *w, struct found *ret_found);
/* taken 0: nobody wants it now, and it comes again. runs: the schedule's count after it took the file. */
void watcher_done(struct watcher *w, int taken, uint32_t runs);
void watcher_end(struct watcher *w); /* NULL is fine */

#endif
