/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ACCOUNT_H
#define AGENT_ACCOUNT_H

#include <stddef.h>
#include <sys/types.h>
#include <dtss.h>

/* Whose rights a task has. */
struct account {
	int drop; /* 1: the agent is root and takes on another's rights */
	uid_t uid;
	gid_t gid;
	gid_t *groups;
	int group_count;
	char *name; /* as the system knows it, or its number */
	char *home;
	char tag[DTSS_TAG_LEN_MAX +
		 1]; /* by which schedulers know that tasks may run as it; "": the name is too long */
};

/* name NULL: the agent's own. 0, -ENOENT: there is no such user, or another negative errno. */
int account_find(struct account *account, const char *name);
void account_fini(struct account *account);
/* Sets the IDs with which the calling thread accesses files. Only root can. Returns 0 or a positive errno. */
int account_set_file_rights(uid_t uid, gid_t gid, const gid_t *groups, int group_count);
/* Calls the function with the account's rights to files. Returns its result, or a positive errno. */
int account_call(const struct account *account, int (*function)(void *ctx), void *ctx);

/*
 * As whom tasks run here. An agent that is not root can do so as itself alone.
 *
 *	task without a user ──► the first        task with a user ──► the one of that name, or none
 */
#define ACCOUNTS_MAX 65 /* --user, and 64 of --users */
#define USERS_FILE_MAX 65536

struct accounts {
	struct account all[ACCOUNTS_MAX];
	size_t count;
};

/* user NULL: the agent's own; users: more of them, with commas between, or NULL. 0, or what is wrong in a sentence. One of
 * the further users that the system does not know is left out, with a warning. */
int accounts_open(struct accounts *accounts, const char *user, const char *users, int allow_root, char refusal[256]);
/* Likewise adds the users in a file, one on each line. */
int accounts_read(struct accounts *accounts, const char *path, int allow_root, char refusal[256]);
/* Returns 1 if both have the same users in the same order, with the same IDs, groups and home directories. */
int accounts_equal(const struct accounts *a, const struct accounts *b);
void accounts_close(struct accounts *accounts);
/* user NULL: the first. NULL: tasks do not run here as that user. */
const struct account *accounts_of(const struct accounts *accounts, const char *user);
/* 1: there are tasks with other rights than the agent's. */
int accounts_drop(const struct accounts *accounts);

#endif
