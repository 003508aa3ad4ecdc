/* SPDX-License-Identifier: MIT */
#include "dtssd/base/users.h"

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "common/os/sockets.h"

#define USER_NAME_MAX 64
#define SERVED_MAX 160

static const char *user_name(uid_t uid, char name[USER_NAME_MAX])
{
	const struct passwd *pw = getpwuid(uid);

	if (pw)
		snprintf(name, USER_NAME_MAX, "%s", pw->pw_name);
	else
		snprintf(name, USER_NAME_MAX, "%u", (unsigned)uid);
	return name;
}

/* As the files say now: who has just joined need not log in again. */
static int is_member(uid_t uid, gid_t gid)
{
	const struct passwd *pw = getpwuid(uid);
	const struct group *group = pw ? getgrgid(gid) : NULL;

	if (pw && pw->pw_gid == gid)
		return 1;
	for (size_t i = 0; group && group->gr_mem[i]; i++)
		if (strcmp(group->gr_mem[i], pw->pw_name) == 0)
			return 1;
	return 0;
}

/* "alice and root", or "dtss, root and the members of the group dtss" */
static const char *served(const struct users *u, char text[SERVED_MAX])
{
	const char *members = u->grouped ? " and the members of the group " USERS_GROUP : "";
	char own[USER_NAME_MAX];

	if (geteuid() == 0)
		snprintf(text, SERVED_MAX, "root%s", members);
	else
		snprintf(text, SERVED_MAX, "%s%sroot%s", user_name(geteuid(), own), u->grouped ? ", " : " and ",
			 members);
	return text;
}

void users_open(struct users *u, int listen_fd)
{
	const struct group *group = getgrgid(getegid());

	u->grouped = group && strcmp(group->gr_name, USERS_GROUP) == 0;
	owners_open(&u->owners, listen_fd);
}

int users_check(const struct users *u, struct problem *p)
{
	if (u->owners.way != OWNER_UNTOLD)
		return 0;
	return problem_set(p, DTSS_E_UNSUPPORTED,
			   "cannot identify the users of local connections on this system, and any client can "
			   "run commands; use --token-file, or --open-loopback to allow all local users");
}

int users_announce(const struct users *u, struct problem *p)
{
	char text[SERVED_MAX];

	if (users_check(u, p) != 0)
		return p->code;
	log_line(LOG_INFO, "no token is set: accepting requests only from %s%s", served(u, text),
		 u->owners.way == OWNER_LISTED ?
			 "; identifying users through /proc/net/tcp because socket diagnostics are unavailable" :
			 "");
	return 0;
}

int users_serve(struct users *u, int fd, uid_t *ret_uid)
{
	if (owners_find(&u->owners, fd, ret_uid) != 0) {
		*ret_uid = USERS_NOBODY;
		return 0;
	}
	return *ret_uid == 0 || *ret_uid == geteuid() || (u->grouped && is_member(*ret_uid, getegid()));
}

int users_gave_up(int fd, uid_t uid)
{
	return uid == USERS_NOBODY && socket_peer_has_closed(fd);
}

void users_refuse_v1(const struct users *u, uid_t uid, struct problem *p)
{
	char name[USER_NAME_MAX], text[SERVED_MAX];

	problem_set(p, DTSS_E_INVALID,
		    "%s%s is not served: without a token this scheduler serves %s alone; %s, or start it with "
		    "--token-file or --open-loopback",
		    uid == USERS_NOBODY ? "a connection from elsewhere" : "user ",
		    uid == USERS_NOBODY ? "" : user_name(uid, name), served(u, text),
		    u->grouped ? "join that group" :
				 "let it run in the group " USERS_GROUP ", whose members it serves");
}

void users_refuse(const struct users *u, uid_t uid, struct problem *p)
{
	char name[USER_NAME_MAX], text[SERVED_MAX];

	problem_set(p, DTSS_E_INVALID,
		    "access denied for %s%s: this scheduler has no token, so it accepts only %s; %s, or start dtssd "
		    "with --token-file or --open-loopback",
		    uid == USERS_NOBODY ? "a connection that no local user owns" : "user ",
		    uid == USERS_NOBODY ? "" : user_name(uid, name), served(u, text),
		    u->grouped ? "join that group" : "run dtssd in the group " USERS_GROUP " to accept its members");
}

void users_close(struct users *u)
{
	owners_close(&u->owners);
}
