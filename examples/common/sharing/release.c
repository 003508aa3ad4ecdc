/* SPDX-License-Identifier: MIT */
#include "common/sharing/release.h"

#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "common/sharing/query.h"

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
	char response[QUERY_RESPONSE_CAP];
	const char *version;

	if (query_scheduler(connection, "/healthz", timeout_ms, response) != 0)
		return RELEASE_UNKNOWN;
	version = strstr(response, VERSION_MEMBER);
	return version && release_is_older(version + strlen(VERSION_MEMBER)) ? RELEASE_OLDER : RELEASE_NOT_OLDER;
}
