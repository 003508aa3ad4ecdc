/* SPDX-License-Identifier: MIT */
#ifndef COMMON_NEAR_H
#define COMMON_NEAR_H

#include <dtss.h>
#include "common/limits.h"
#include "common/problem.h"
#include "common/unix_path.h"

/* Whoever serves the file of a store that programs on this machine share, to those who speak HTTP. */
#define NEAR_URL "http://localhost" /* for curl, over the socket */

struct near {
	char path[PATH_LEN_MAX + 8]; /* of the socket */
	char socket[UNIX_PATH_CAP];  /* the same, or a short alias of it; "": none */
	int alias;                   /* the descriptor behind that alias */
	int has_alias;
	int is_indirect; /* No alias is possible: socket leads nowhere, and each connection needs a shortcut to path. */
	struct dtss_wire *wire;            /* as long as it is open, he stays */
	int has_failed_to_replace;         /* Each further attempt could stop the old scheduler again. */
	char advice[PROBLEM_SENTENCE_MAX]; /* why an older scheduler still serves the file, or "" */
};

/* He is begun when nobody serves it. 0, or the problem. */
int near_open(struct near *near, const char *file, struct problem *p);
/* Uses the socket of another near, whose descriptors may be closed, and starts no scheduler. 0, or -1 with errno. */
int near_borrow(struct near *near, const struct near *from);
/* If he has gone, another is begun. */
void near_again(const struct near *near);
/*
 * Runs dtssd --for if a scheduler of an older release serves the file; see "Upgrading an automatic scheduler" in dtss_sharing(7).
 * Call it only before a change or before work. Returns 1 if no older scheduler serves the file any more. Otherwise it
 * returns 0, and sets near->advice unless near is not open.
 */
int near_replace_older(struct near *near);
void near_close(struct near *near);

#endif
