/* SPDX-License-Identifier: MIT */
#include "common/admin_socket.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/files.h"
#include "common/unix_path.h"

/* The further addresses on which a scheduler may listen if a client reaches it under a loopback name. */
static const struct {
	const char *host, *listener;
} aliases[] = {
	{ "localhost", "127.0.0.1" },
	{ "localhost", "::1" },
	{ "localhost", "0.0.0.0" },
	{ "localhost", "::" },
	{ "127.0.0.1", "0.0.0.0" },
	{ "127.0.0.1", "::" },
	{ "::1", "::" },
};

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

static int find_listener(const char *host, const char *port, char ret_path[PATH_LEN_MAX])
{
	char own[PATH_LEN_MAX];

	if (statedir_name(own) == 0 && admin_socket_path(own, host, port, ret_path) == 0 &&
	    admin_socket_is_live(ret_path))
		return 1;
	return admin_socket_path(ADMIN_SOCKET_SERVICE_DIR, host, port, ret_path) == 0 && admin_socket_is_live(ret_path);
}

int admin_socket_find(const char *url, char ret_path[PATH_LEN_MAX])
{
	char host[ADMIN_SOCKET_HOST_CAP], port[sizeof "65535"];

	if (sscanf(url, "%*[a-z]://[%63[0-9a-f:]]:%5[0-9]", host, port) != 2 &&
	    sscanf(url, "%*[a-z]://%63[^:/]:%5[0-9]", host, port) != 2)
		return 0;
	if (find_listener(host, port, ret_path))
		return 1;
	for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++)
		if (strcmp(host, aliases[i].host) == 0 && find_listener(aliases[i].listener, port, ret_path))
			return 1;
	return 0;
}
