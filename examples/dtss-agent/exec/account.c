/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/account.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/log.h"
#include "common/saved.h"
#include "common/text_file.h"

/* Architectures whose IDs once had 16 bits have a second system call. */
#ifdef SYS_setgroups32
#define THREAD_SETGROUPS SYS_setgroups32
#else
#define THREAD_SETGROUPS SYS_setgroups
#endif

/* pw NULL: a user whom the system does not know, as in some containers. */
static int account_describe(struct account *account, const struct passwd *pw)
{
	account->home = strdup(pw && pw->pw_dir[0] ? pw->pw_dir : "/");
	if (pw)
		account->name = strdup(pw->pw_name);
	else if (asprintf(&account->name, "%u", (unsigned)getuid()) < 0)
		account->name = NULL;
	if (!account->home || !account->name)
		return -1;
	if (strlen(account->name) <= DTSS_USER_LEN_MAX)
		snprintf(account->tag, sizeof account->tag, DTSS_TAG_USER "%s", account->name);
	return 0;
}

/* A process inherits the agent's groups, but a container must be given them. */
static int account_own_groups(struct account *account)
{
	const int count = getgroups(0, NULL);

	account->groups = count < 0 ? NULL : calloc((size_t)count + 1, sizeof *account->groups);
	if (account->groups && (account->group_count = getgroups(count, account->groups)) >= 0)
		return 0;
	account_fini(account);
	return -ENOMEM;
}

/* "UID:GID" needs no account on the host, which an image's USER seldom has. The largest ID would mean "no change". */
static int account_from_ids(struct account *account, const char *name)
{
	char text[48], *end;
	const unsigned long uid = strtoul(name, &end, 10), gid = strtoul(end + 1, NULL, 10);
	const struct passwd pw = { .pw_name = text, .pw_dir = (char[]){ "/" } };

	snprintf(text, sizeof text, "%lu:%lu", uid, gid);
	if (strcmp(text, name) != 0 || uid >= UINT32_MAX || gid >= UINT32_MAX)
		return -ENOENT;
	if (geteuid() != 0)
		return -EPERM;
	*account = (struct account){ .drop = 1, .uid = (uid_t)uid, .gid = (gid_t)gid };
	if (account_describe(account, &pw) == 0)
		return 0;
	account_fini(account);
	return -ENOMEM;
}

int account_find(struct account *account, const char *name)
{
	const struct passwd *pw;

	*account = (struct account){ .uid = getuid(), .gid = getgid() };
	if (name && strchr(name, ':'))
		return account_from_ids(account, name);
	errno = 0;
	pw = name ? getpwnam(name) : getpwuid(getuid());
	if (!pw && name)
		return errno ? -errno : -ENOENT;
	if (account_describe(account, pw) < 0) {
		account_fini(account);
		return -ENOMEM;
	}
	if (!name)
		return account_own_groups(account);
	account->drop = geteuid() == 0;
	account->uid = pw->pw_uid;
	account->gid = pw->pw_gid;
	(void)getgrouplist(name, account->gid, NULL, &account->group_count); /* -1: it only counts */
	account->groups = calloc((size_t)account->group_count + 1, sizeof *account->groups);
	if (!account->groups || getgrouplist(name, account->gid, account->groups, &account->group_count) < 0) {
		account_fini(account);
		return -ENOMEM;
	}
	return 0;
}

void account_fini(struct account *account)
{
	free(account->groups);
	free(account->name);
	free(account->home);
	*account = (struct account){ 0 };
}

/* ---- access to files ---- */

/*
 * The C library's setgroups() would change the groups of all threads. The real and effective IDs stay root's, so no task may
 * send signals to this thread.
 */
int account_set_file_rights(uid_t uid, gid_t gid, const gid_t *groups, int group_count)
{
	if (syscall(THREAD_SETGROUPS, group_count, groups) < 0)
		return errno;
	(void)setfsgid(gid);
	(void)setfsuid(uid);
	/* These calls report no errors. They return the previous ID, and -1 changes nothing. */
	return (uid_t)setfsuid((uid_t)-1) == uid && (gid_t)setfsgid((gid_t)-1) == gid ? 0 : EPERM;
}

int account_call(const struct account *account, int (*function)(void *ctx), void *ctx)
{
	struct account own = { 0 };
	int err;

	if (!account->drop)
		return function(ctx);
	if (account_own_groups(&own) < 0)
		return ENOMEM;
	err = account_set_file_rights(account->uid, account->gid, account->groups, account->group_count);
	if (!err)
		err = function(ctx);
	(void)account_set_file_rights(geteuid(), getegid(), own.groups, own.group_count);
	account_fini(&own);
	return err;
}

/* ---- all of them ---- */

/* option: "--user", "--users" or "--users-file". NULL for name: the agent's own rights, which need no permission. */
static int accounts_add(struct accounts *accounts, const char *option, const char *name, int allow_root,
			char refusal[256])
{
	struct account *account = &accounts->all[accounts->count];
	const int is_further = accounts->count > 0;
	int rc;

	if (is_further && accounts_of(accounts, name))
		return 0;
	if (accounts->count == ACCOUNTS_MAX) {
		snprintf(refusal, 256, "%s: expected at most %d users", option, ACCOUNTS_MAX - 1);
		return -1;
	}
	rc = account_find(account, name);
	if (rc < 0 && is_further && name && name[0] &&
	    !strchr(name, ':')) { /* One userdel must not stop everybody's tasks. */
		log_line(LOG_WARNING,
			 "%s %.64s: %s; this agent takes no tasks of that user until SIGHUP finds the account", option,
			 name, rc == -ENOENT ? "no such user" : strerror(-rc));
		return 0;
	}
	if (rc < 0) {
		snprintf(refusal, 256, "%s %.64s: %s", option, name ? name : "",
			 rc == -ENOENT ? "no such user" :
			 rc == -EPERM  ? "only root can run tasks as another user" :
					 strerror(-rc));
		return -1;
	}
	accounts->count++;
	if (!name)
		return 0;
	if (account->uid == 0 && !allow_root)
		snprintf(refusal, 256,
			 "%s %.64s: this user is root; add --allow-root to give tasks full control of this machine",
			 option, name);
	else if (!account->drop && account->uid != geteuid())
		snprintf(refusal, 256, "%s %.64s: only root can run tasks as another user", option, name);
	else if (!account->tag[0] && is_further)
		snprintf(refusal, 256, "%s %.64s: expected names of at most %d bytes", option, name, DTSS_USER_LEN_MAX);
	else
		return 0;
	return -1;
}

int accounts_open(struct accounts *accounts, const char *user, const char *users, int allow_root, char refusal[256])
{
	char *list = strdup(users ? users : ""), *rest = list, *name;
	int rc = list ? accounts_add(accounts, "--user", user, allow_root, refusal) : -1;

	if (!list)
		snprintf(refusal, 256, "--users: %s", strerror(ENOMEM));
	while (rc == 0 && users && (name = strsep(&rest, ",")))
		rc = accounts_add(accounts, "--users", saved_trim(name), allow_root, refusal);
	free(list);
	return rc;
}

int accounts_read(struct accounts *accounts, const char *path, int allow_root, char refusal[256])
{
	struct problem problem = { 0 };
	char *text, *rest, *name;
	size_t len;
	int rc = 0;

	if (text_file_read(path, USERS_FILE_MAX, &text, &len, &problem) != 0) {
		snprintf(refusal, 256, "--users-file: %.240s", problem.sentence);
		return -1;
	}
	for (rest = text; rc == 0 && (name = saved_line(&rest));) {
		name = saved_trim(name);
		if (name[0] && name[0] != '#')
			rc = accounts_add(accounts, "--users-file", name, allow_root, refusal);
	}
	free(text);
	return rc;
}

int accounts_equal(const struct accounts *a, const struct accounts *b)
{
	for (size_t i = 0; i < a->count && i < b->count; i++) {
		const struct account *x = &a->all[i], *y = &b->all[i];

		if (x->uid != y->uid || x->gid != y->gid || strcmp(x->name, y->name) != 0 ||
		    strcmp(x->home, y->home) != 0 || x->group_count != y->group_count ||
		    (x->group_count > 0 &&
		     memcmp(x->groups, y->groups, (size_t)x->group_count * sizeof *x->groups) != 0))
			return 0;
	}
	return a->count == b->count;
}

void accounts_close(struct accounts *accounts)
{
	while (accounts->count > 0)
		account_fini(&accounts->all[--accounts->count]);
}

const struct account *accounts_of(const struct accounts *accounts, const char *user)
{
	for (size_t i = 0; i < accounts->count; i++)
		if (!user || strcmp(accounts->all[i].name, user) == 0)
			return &accounts->all[i];
	return NULL;
}

int accounts_drop(const struct accounts *accounts)
{
	for (size_t i = 0; i < accounts->count; i++)
		if (accounts->all[i].drop)
			return 1;
	return 0;
}
