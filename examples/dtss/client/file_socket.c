/* SPDX-License-Identifier: MIT */
#include "dtss/client/file_socket.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/descriptors.h"

/*
 * For an indirect socket, each connection gets a shortcut of its own, which is removed as soon as possible. curl connects right
 * after it has opened a socket, so one at a time is enough. A socket that is connected already would be simpler, but curl 7.88
 * connects it again.
 */
static struct unix_shortcut shortcut;
static int has_shortcut;

static void remove_shortcut(void)
{
	if (has_shortcut)
		(void)unix_shortcut_close(&shortcut, 0);
	has_shortcut = 0;
}

static curl_socket_t open_socket(void *path, curlsocktype purpose, struct curl_sockaddr *address)
{
	struct sockaddr_un alias = { .sun_family = AF_UNIX };
	const int fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_BLOCKING);

	(void)purpose;
	remove_shortcut();
	has_shortcut = fd >= 0 && unix_shortcut_open(&shortcut, path) == 0;
	if (has_shortcut) { /* Otherwise the address leads nowhere, and curl reports that. */
		snprintf(alias.sun_path, sizeof alias.sun_path, "%s", shortcut.path);
		memcpy((char *)address + offsetof(struct curl_sockaddr, addr), &alias,
		       sizeof alias); /* Any address fits. */
		address->addrlen = sizeof alias;
	}
	return fd;
}

static int close_socket(void *unused, curl_socket_t fd)
{
	(void)unused;
	remove_shortcut();
	return close(fd) != 0;
}

#if LIBCURL_VERSION_NUM >= 0x075000 /* 7.80 */
/* NOLINTNEXTLINE(readability-non-const-parameter): curl defines the type. */
static int on_connected(void *unused, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
	(void)unused, (void)remote_ip, (void)local_ip, (void)remote_port, (void)local_port;
	remove_shortcut();
	return CURL_PREREQFUNC_OK;
}
#endif

int file_socket_use(CURL *easy, const struct near *near)
{
	int ok = curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, near->socket) == CURLE_OK;

	if (!near->is_indirect)
		return ok ? 0 : -1;
#if LIBCURL_VERSION_NUM >= 0x075000
	(void)curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_connected); /* Otherwise close_socket() removes it. */
#endif
	ok = ok && curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK &&
	     curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, (void *)near->path) == CURLE_OK &&
	     curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, close_socket) == CURLE_OK;
	return ok ? 0 : -1;
}
