/* SPDX-License-Identifier: MIT */
#include "common/sharing/release.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <dtss.h>

#define RESPONSE_MAX 2048
#define VERSION_MEMBER "\"version\":\""

int release_is_older(const char *text)
{
	char *dot;
	const long major = strtol(text, &dot, 10);

	if (dot == text || *dot != '.')
		return 0;
	if (major != DTSS_VERSION_MAJOR)
		return major < DTSS_VERSION_MAJOR;
	return strtol(dot + 1, NULL, 10) < DTSS_VERSION_MINOR;
}

enum release_age release_of_scheduler(int connection, int timeout_ms)
{
	static const char request[] = "GET /healthz HTTP/1.0\r\n\r\n";
	struct pollfd readable = { .fd = connection, .events = POLLIN };
	char response[RESPONSE_MAX];
	const char *version;
	size_t len = 0;
	ssize_t got;

	if (send(connection, request, strlen(request), MSG_NOSIGNAL) < 0)
		return RELEASE_UNKNOWN;
	do { /* The response ends with the connection. */
		if (poll(&readable, 1, timeout_ms) != 1)
			return RELEASE_UNKNOWN;
		got = recv(connection, response + len, sizeof response - 1 - len, 0);
		len += got > 0 ? (size_t)got : 0;
	} while (got > 0 && len < sizeof response - 1);
	if (len == 0)
		return RELEASE_UNKNOWN;
	response[len] = '\0';
	version = strstr(response, VERSION_MEMBER);
	return version && release_is_older(version + strlen(VERSION_MEMBER)) ? RELEASE_OLDER : RELEASE_NOT_OLDER;
}
