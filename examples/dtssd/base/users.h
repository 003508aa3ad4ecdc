/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_USERS_H
#define DTSSD_USERS_H

#include "common/problem.h"
#include "common/owner.h"

/*
 * Whom a scheduler without a token serves, since whoever reaches it can run commands as its agents: its own user and root;
 * and when it runs in the group dtss, as the service does, the members of that.
 */
#define USERS_GROUP "dtss"

struct users {
	struct owners owners;
	int grouped;
};

void users_open(struct users *u, int listen_fd);
/* Returns 0, or the problem if this system does not report the user of a connection. */
int users_check(const struct users *u, struct problem *p);
/* Logs who is served. It fails like users_check(). */
int users_announce(const struct users *u, struct problem *p);
/* 1: the user at the other end is served. Else who it is, or USERS_NOBODY: nobody on this machine. */
#define USERS_NOBODY ((uid_t)-1)
int users_serve(struct users *u, int fd, uid_t *ret_uid);
/* Returns 1 if the connection has no known user because its client closed it while it waited to be accepted. */
int users_gave_up(int fd, uid_t uid);
void users_refuse(const struct users *u, uid_t uid, struct problem *p);
/* The same refusal for /api/v1, whose responses never change. */
void users_refuse_v1(const struct users *u, uid_t uid, struct problem *p);
void users_close(struct users *u);

#endif
