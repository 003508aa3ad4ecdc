/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

/* The socket beside a file: PATH.sock, where PATH is the file itself, whichever link led to it. */

/* The file may not be there yet: then its directory is. */
static int unix_file(struct posix_wire *wire, char *ret_path, size_t cap)
{
	char *real = realpath(wire->path, NULL), *directory, *slash;
	char place[POSIX_TEXT_MAX];
	int len;

	if (real == NULL && errno == ENOENT) {
		memcpy(place, wire->path, strlen(wire->path) + 1);
		slash = strrchr(place, '/');
		if (slash != NULL)
			slash[1] = '\0';
		directory = realpath(slash != NULL ? place : ".", NULL);
		slash = strrchr(wire->path, '/');
		len = directory == NULL ?
			      -1 :
			      snprintf(ret_path, cap, "%s/%s%s", strcmp(directory, "/") == 0 ? "" : directory,
				       slash != NULL ? slash + 1 : wire->path, POSIX_SOCKET);
		free(directory);
	} else {
		len = real == NULL ? -1 : snprintf(ret_path, cap, "%s%s", real, POSIX_SOCKET);
		free(real);
	}
	if (len >= 0 && (size_t)len < cap)
		return 0;
	return posix_wire_say(wire, DTSS_E_IO, "%s: cannot open the file: %s", wire->path,
			      len < 0 ? strerror(errno) : "the path is too long");
}

/* The path must fit into a socket address. */
static int unix_connect_short(const char *path)
{
	struct sockaddr_un address;
	int error, fd = posix_socket_prepare(socket(AF_UNIX, POSIX_STREAM, 0));

	if (fd < 0)
		return -1;
	memset(&address, 0, sizeof address);
	address.sun_family = AF_UNIX;
	memcpy(address.sun_path, path, strlen(path) + 1);
	/* On macOS, send() blocks in spite of MSG_DONTWAIT. */
	if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 && fcntl(fd, F_SETFL, O_NONBLOCK) == 0)
		return fd;
	error = errno;
	(void)close(fd);
	errno = error;
	return -1;
}

#ifdef __linux__
static int unix_connect_by_descriptor(const char *path)
{
	char alias[32];
	int error, fd, held = open(path, O_PATH | O_CLOEXEC);

	if (held < 0)
		return -1;
	(void)snprintf(alias, sizeof alias, "/proc/self/fd/%d", held);
	fd = unix_connect_short(alias);
	error = errno;
	(void)close(held);
	errno = error;
	return fd;
}
#endif

/*
 * The link is in a private directory, so no other user can replace it. It grants no access, because the kernel checks the
 * permissions along its target, which must be an absolute path. TMPDIR may be too long for this purpose.
 */
static int unix_connect_by_link(const char *path)
{
	char directory[] = "/tmp/dtss-XXXXXX", alias[32];
	int error, fd = -1;

	if (mkdtemp(directory) == NULL)
		return -1;
	(void)snprintf(alias, sizeof alias, "%s/s", directory);
	if (chmod(directory, S_IRWXU) == 0 && symlink(path, alias) == 0) /* The umask may forbid searching it. */
		fd = unix_connect_short(alias);
	error = errno;
	(void)unlink(alias);    /* Safe to delete: this call has created the link. */
	(void)rmdir(directory); /* Safe to delete: this call has created the directory. */
	errno = error;
	return fd;
}

/* Returns a connected socket, or -1 with errno. A path that is too long for a socket address gets a short alias. */
static int unix_connect(const char *path)
{
	if (strlen(path) < sizeof((struct sockaddr_un *)NULL)->sun_path)
		return unix_connect_short(path);
#ifdef __linux__
	if (access("/proc/self/fd", F_OK) == 0)
		return unix_connect_by_descriptor(path);
#endif
	return unix_connect_by_link(path);
}

int posix_unix_connect(struct posix_wire *wire)
{
	char path[POSIX_TEXT_MAX + 8];
	int rc = unix_file(wire, path, sizeof path);

	if (rc < 0)
		return rc;
	wire->fd = unix_connect(path);
	if (wire->fd >= 0)
		return 0;
	if (errno == ENOENT || errno == ECONNREFUSED)
		return posix_wire_say(wire, DTSS_E_NOT_FOUND, "%s: no scheduler is serving this file", wire->path);
	return posix_wire_say(wire, DTSS_E_IO, "%s: cannot connect to the scheduler that serves this file: %s",
			      wire->path, strerror(errno));
}
