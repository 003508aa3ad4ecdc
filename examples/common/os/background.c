/* SPDX-License-Identifier: MIT */
#include "common/os/background.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/names.h"

#define NAME_SIZE 16
#define NAMES_LISTED 3

int background_is_helper(const char *name)
{
	static const char *const names[] = { "ssh-agent",   "gpg-agent",   "dirmngr",         "keyboxd", "scdaemon",
					     "dbus-daemon", "dbus-launch", "git-credential-", "sccache" };

	return names_include(names, sizeof names / sizeof names[0], name);
}

/* Returns 1 and the name, in printable ASCII, unless all threads of the process have exited. */
static int read_live_name(pid_t pid, char ret_name[NAME_SIZE])
{
	char text[1024] = "", threads[16] = "1", state = 'Z';
	const char *begin, *end;
	int fd;

	snprintf(text, sizeof text, "/proc/%d/stat", (int)pid);
	fd = open(text, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	memset(text, 0, sizeof text);
	(void)!read(fd, text, sizeof text - 1);
	close(fd);
	begin = strchr(text, '(');
	end = strrchr(text, ')');
	if (!begin || !end || end < begin)
		return 0;
	snprintf(ret_name, NAME_SIZE, "%.*s", (int)(end - begin - 1), begin + 1);
	for (char *at = ret_name; *at; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
	(void)sscanf(end, ") %c %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %15s", &state, threads);
	return (state != 'Z' && state != 'X') || strtol(threads, NULL, 10) > 1;
}

struct listing {
	char names[NAMES_LISTED + 1][NAME_SIZE]; /* all different */
	size_t count;
};

static void listing_add(struct listing *l, const char name[NAME_SIZE])
{
	for (size_t i = 0; i < l->count; i++)
		if (strcmp(l->names[i], name) == 0)
			return;
	memcpy(l->names[l->count++], name, NAME_SIZE);
}

/* A stopped heartbeat loop leaves its sleep(1) behind. If work follows a sleep, the shell that waits for it is listed. */
static void listing_fill(struct listing *l, pid_t session)
{
	DIR *dir = opendir("/proc");
	const struct dirent *entry;
	char name[NAME_SIZE];

	while (dir && l->count <= NAMES_LISTED && (entry = readdir(dir))) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0 && getsid(pid) == session && read_live_name(pid, name) && strcmp(name, "sleep") != 0 &&
		    !background_is_helper(name))
			listing_add(l, name);
	}
	if (dir)
		closedir(dir);
}

int background_find(pid_t session, char ret_names[BACKGROUND_NAMES_MAX])
{
	struct listing l = { 0 };
	int len = 0;

	ret_names[0] = '\0';
	if (getsid(session) >= 0)
		return 0; /* The ID has been reused, so the session has ended. */
	listing_fill(&l, session);
	if (l.count == 0) /* The first search misses the child of a process that forks and exits meanwhile. */
		listing_fill(&l, session);
	for (size_t i = 0; i < l.count; i++)
		len += sprintf(ret_names + len, "%s%s", i > 0 ? ", " : "", i < NAMES_LISTED ? l.names[i] : "...");
	return l.count > 0;
}
