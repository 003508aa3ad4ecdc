/* SPDX-License-Identifier: MIT */
#ifndef AGENT_REUSE_H
#define AGENT_REUSE_H

#include <stdint.h>

/*
 * Every attempt has a private directory for its result, with its step socket inside. Creating and removing them is the
 * largest cost of a short task. A finished attempt has its directory until the scheduler acknowledges the outcome, and
 * an attempt of the same user that starts meanwhile takes it over if it is still as the agent created it.
 */
struct reuse_inode {
	uint64_t number, mode, uid, gid, links, size, flags;
	int64_t xattr_bytes; /* Access control lists are extended attributes. */
};

struct reuse {
	int is_possible;
	int socket;                  /* the step socket, once the attempt has no processes; -1: none */
	struct reuse_inode fresh[2]; /* the directory and the socket, before any task had them */
};

struct attempt;
struct attempts;

/* Gives the attempt the directory and socket of a finished one. Returns the listening socket, or -1 if there is none. */
int reuse_take(struct attempt *a, const struct attempts *all);
/* Records the state of a new directory and its socket. */
void reuse_note(struct attempt *a);
/* Removes a socket that no other attempt has taken. */
void reuse_fini(struct attempt *a);

#endif
