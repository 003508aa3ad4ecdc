/* SPDX-License-Identifier: MIT */
#ifndef COMMON_UNIX_PATH_H
#define COMMON_UNIX_PATH_H

#include <sys/un.h>

#define UNIX_PATH_CAP sizeof((struct sockaddr_un){ 0 }.sun_path)

/* As bind(2) and connect(2) of a local socket, whose path may be longer than its address can hold. */
int unix_bind(int fd, const char *path);
int unix_connect(int fd, const char *path);
/* Gives a client's socket a name that its peer can read, and that leaves no file behind. Returns 0, or -1 with errno. */
int unix_bind_any(int fd);
/*
 * Gives an existing socket a short path, which is valid while the returned descriptor is open. -1 with errno, which is always
 * ENOTSUP in a portable build.
 */
int unix_alias(const char *path, char ret_alias[UNIX_PATH_CAP]);

/* A short path that leads to a file with a long one. In a portable build it is a symbolic link, so close it soon. */
struct unix_shortcut {
	char path[32];
	int fd; /* -1 in a portable build */
};

/* The target must exist. Returns 0, or -1 with errno. */
int unix_shortcut_open(struct unix_shortcut *s, const char *target);
/* Returns rc, and preserves errno. */
int unix_shortcut_close(struct unix_shortcut *s, int rc);

#endif
