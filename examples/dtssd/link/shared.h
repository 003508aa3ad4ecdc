/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SHARED_H
#define DTSSD_SHARED_H

#include <sys/types.h>
#include <dtss.h>
#include "common/limits.h"

/*
 * dtssd --for FILE: serves one file to the programs of this user, in the background, for as long as they need it. What began it
 * ends as soon as the file is served, by it or by somebody who was earlier; or it says why it cannot be.
 *
 *	dtssd --for ── shared_begin() ─┬─ waits for the word ─────────────────────────► exit status
 *	                               └─ shared_take() ── opens it ── shared_ready() ──► serves on
 */
struct shared {
	int told;       /* where the word goes */
	int mark;       /* of the file; -1: none yet */
	int marked;     /* it was not there before */
	pid_t replaced; /* the older automatic scheduler that it has stopped, or 0 */
	char path[PATH_LEN_MAX];
};

/* -1 in the background; else the exit status of the foreground. */
int shared_begin(struct shared *s);
/* 0 and the store, which is ours. Ends the process when somebody else serves the file, or it cannot be opened. */
void shared_take(struct shared *s, const char *file, struct dtss_store **ret_store);
/* Sends the log to FILE.log instead of the starter's stderr, and leaves the starter's directory. */
void shared_open_log(const struct shared *s);
/* From now on it is served. */
void shared_ready(struct shared *s);
/* It cannot be: DTSS_E_*, whose reason was logged. Never returns. */
void shared_fail(const struct shared *s, int error) __attribute__((noreturn));

#endif
