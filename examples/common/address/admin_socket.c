/* SPDX-License-Identifier: MIT */
#include "common/address/admin_socket.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/unix_path.h"

int admin_socket_path(const char *dir, const char *host, const char *port, char ret_path[PATH_LEN_MAX])
{
	return snprintf(ret_path, PATH_LEN_MAX, "%s/dtssd-%s-%s.sock", dir, host, port) < PATH_LEN_MAX ? 0 : -1;
}

int admin_socket_is_live(const char *path)
{
	const int fd = access(path, F_OK) == 0 ? descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_NONBLOCKING) : -1;
	int is_live;

	if (fd < 0)
		return 0;
	is_live = unix_connect(fd, path) == 0 || errno == EAGAIN; /* The backlog of a busy scheduler may be full. */
	close(fd);
	return is_live;
}
