/* SPDX-License-Identifier: MIT */
#include "common/sharing/query.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define REQUEST_CAP 128

int query_scheduler(int connection, const char *path, int timeout_ms, char ret_response[QUERY_RESPONSE_CAP])
{
	struct pollfd readable = { .fd = connection, .events = POLLIN };
	char request[REQUEST_CAP];
	size_t len = 0;
	ssize_t got;

	snprintf(request, sizeof request, "GET %s HTTP/1.0\r\n\r\n", path);
	if (send(connection, request, strlen(request), MSG_NOSIGNAL) < 0)
		return -1;
	do { /* The response ends with the connection. */
		if (poll(&readable, 1, timeout_ms) != 1)
			return -1;
		got = recv(connection, ret_response + len, QUERY_RESPONSE_CAP - 1 - len, 0);
		len += got > 0 ? (size_t)got : 0;
	} while (got > 0 && len < QUERY_RESPONSE_CAP - 1);
	ret_response[len] = '\0';
	return len > 0 ? 0 : -1;
}
