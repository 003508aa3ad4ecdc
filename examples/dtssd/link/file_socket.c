/* SPDX-License-Identifier: MIT */
#include "dtssd/link/file_socket.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/os/unix_peer.h"
#include "common/unix_path.h"
#include "dtssd/base/file_owner.h"

#define FILE_SOCKET_BACKLOG 4096

int file_socket_listen(struct file_socket *s, const char *file)
{
	mode_t mask = umask(0177);
	int rc = -1;

	snprintf(s->path, sizeof s->path, "%s.sock", file);
	s->fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_NONBLOCKING);
	/* Safe to delete: the name is reserved for the store's socket, and this process holds the store's lock. */
	if (s->fd >= 0 && file_owner_adopt(file) == 0 && (unlink(s->path) == 0 || errno == ENOENT)) {
		file_owner_enter();
		rc = unix_bind(s->fd, s->path);
		file_owner_leave();
	}
	umask(mask);
	return rc == 0 && listen(s->fd, FILE_SOCKET_BACKLOG) == 0 ? lstat(s->path, &s->made) : -1;
}

/* Where the store was removed and made anew, another scheduler has its socket there by now. */
void file_socket_unlink(const struct file_socket *s)
{
	struct stat there;

	if (lstat(s->path, &there) == 0 && there.st_ino == s->made.st_ino && there.st_dev == s->made.st_dev)
		unlink(s->path); /* Safe to delete: the inode is that of our own socket. */
}

void file_socket_close(struct file_socket *s)
{
	if (s->fd >= 0)
		close(s->fd);
	s->fd = -1;
}

pid_t file_socket_peer(int fd)
{
	struct unix_peer peer;

	return unix_peer_of(fd, &peer) == 0 ? peer.pid : 0;
}
