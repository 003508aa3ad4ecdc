/* SPDX-License-Identifier: MIT */
#ifndef AGENT_TOLD_H
#define AGENT_TOLD_H

#include <stddef.h>
#include <stdint.h>

/*
 * For which files a signal was sent, over restarts: a file with a line for each, the id of struct found in hexadecimal
 * digits. It stays when the file has gone, for a directory may only not be mounted; of more than TOLD_MAX those go whose
 * files were not seen lately. When a reported file leaves its directory, a line with an ID derived from its own records that.
 *
 * A second, longer line for the same ID names the schedule and its count of runs after the report. A schedule whose count
 * is lower than that was restored from a backup that lacks the file's task. Release 0.2 skips these lines.
 */
struct told_line {
	uint64_t id;       /* 0: this place is free */
	uint64_t schedule; /* as in struct told_progress; 0: unknown */
	uint32_t runs;
	int there; /* the file was seen, and has not gone */
};

struct told_progress {
	uint64_t schedule; /* a hash of its name and creation time */
	uint32_t runs;     /* modulo 2^32 */
};

struct told {
	struct told_line *lines; /* a hash table with open addresses, of which half are free */
	size_t cap, count;
	int fd;
	char *path;
};

/* 0, or a negative errno. A damaged line is passed over. */
int told_open(struct told *t, const char *path);
void told_close(struct told *t);
/* 1: it was told, and is there. */
int told_has(struct told *t, uint64_t id);
void told_gone(struct told *t, uint64_t id);
/* Records that a reported file has left its directory, so that its next arrival is reported too. */
void told_left(struct told *t, uint64_t id);
/* Returns the ID of a file's current arrival, given the ID of its first one. */
uint64_t told_arrival(struct told *t, uint64_t id);
/* 0, or a negative errno: it is remembered until the end alone. */
int told_add(struct told *t, uint64_t id);
/* The same for a file that a schedule has accepted. */
int told_add_report(struct told *t, uint64_t id, struct told_progress progress);
/* Forgets the reports that these schedules no longer have, and returns their number. Sorts the array. */
size_t told_forget_lost(struct told *t, struct told_progress *schedules, size_t count);
void told_sync(const struct told *t);

#endif
