/* SPDX-License-Identifier: MIT */
#include "common/unix_path.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include "common/limits.h"

static int unix_call(int (*call)(int, const struct sockaddr *, socklen_t), int fd, const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	memcpy(address.sun_path, path, strlen(path) + 1);
	return call(fd, (const struct sockaddr *)&address, sizeof address);
}

#ifdef DTSS_PORTABLE

int unix_shortcut_close(struct unix_shortcut *s, int rc)
{
	const int error = errno;

	(void)unlink(s->path); /* Safe to delete: shortcut_reserve() has created the directory for this file. */
	*strrchr(s->path, '/') = '\0';
	(void)rmdir(s->path); /* Safe to delete: it is that directory, and empty. */
	errno = error;
	return rc;
}

/* Chooses a path in a new directory, where no other user can replace the file. TMPDIR may be too long for that. */
static int shortcut_reserve(struct unix_shortcut *s)
{
	char directory[] = "/tmp/dtss-XXXXXX";

	if (!mkdtemp(directory))
		return -1;
	s->fd = -1;
	snprintf(s->path, sizeof s->path, "%s/s", directory);
	return chmod(directory, S_IRWXU) == 0 ? 0 : unix_shortcut_close(s, -1); /* The umask may forbid searching it. */
}

/* The kernel checks the permissions along a symbolic link's target, so the link grants no access. */
int unix_shortcut_open(struct unix_shortcut *s, const char *target)
{
	char real[PATH_MAX];

	if (!realpath(target, real) || shortcut_reserve(s) != 0)
		return -1;
	return symlink(real, s->path) == 0 ? 0 : unix_shortcut_close(s, -1);
}

/* A socket keeps its name after its file is removed. */
int unix_bind_any(int fd)
{
	struct unix_shortcut s;

	return shortcut_reserve(&s) == 0 ? unix_shortcut_close(&s, unix_call(bind, fd, s.path)) : -1;
}

/* A symbolic link that lasts as long as a process would be left behind when that process is killed. */
int unix_alias(const char *path, char ret_alias[UNIX_PATH_CAP])
{
	(void)path;
	ret_alias[0] = '\0';
	errno = ENOTSUP;
	return -1;
}

#else

int unix_shortcut_close(struct unix_shortcut *s, int rc)
{
	const int error = errno;

	close(s->fd);
	errno = error;
	return rc;
}

int unix_shortcut_open(struct unix_shortcut *s, const char *target)
{
	s->fd = open(target, O_PATH | O_CLOEXEC);
	snprintf(s->path, sizeof s->path, "/proc/self/fd/%d", s->fd);
	return s->fd < 0 ? -1 : 0;
}

int unix_bind_any(int fd)
{
	const struct sockaddr automatic = { .sa_family = AF_UNIX };

	return bind(fd, &automatic, sizeof automatic.sa_family);
}

int unix_alias(const char *path, char ret_alias[UNIX_PATH_CAP])
{
	struct unix_shortcut s;

	if (unix_shortcut_open(&s, path) == 0)
		snprintf(ret_alias, UNIX_PATH_CAP, "%s", s.path);
	return s.fd;
}

#endif

/* The socket is bound under a short name, through a shortcut to its directory, and then renamed. */
int unix_bind(int fd, const char *path)
{
	const char *slash = strrchr(path, '/');
	char directory[PATH_LEN_MAX + 8], alias[UNIX_PATH_CAP];
	struct unix_shortcut s;

	if (strlen(path) < UNIX_PATH_CAP)
		return unix_call(bind, fd, path);
	snprintf(directory, sizeof directory, "%.*s.", slash ? (int)(slash - path) + 1 : 0, path);
	if (unix_shortcut_open(&s, directory) != 0)
		return -1;
	snprintf(alias, sizeof alias, "%s/.dtss-%d.sock", s.path, (int)getpid());
	(void)unlink(alias); /* Safe to delete: the name has our ID, so an earlier process has left it. */
	/* Safe to overwrite: the caller owns the path, and has removed any earlier socket. */
	return unix_shortcut_close(&s, unix_call(bind, fd, alias) == 0 ? rename(alias, path) : -1);
}

int unix_connect(int fd, const char *path)
{
	struct unix_shortcut s;

	if (strlen(path) < UNIX_PATH_CAP)
		return unix_call(connect, fd, path);
	return unix_shortcut_open(&s, path) == 0 ? unix_shortcut_close(&s, unix_call(connect, fd, s.path)) : -1;
}
