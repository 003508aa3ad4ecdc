/* SPDX-License-Identifier: MIT */
#include "dtss/client/schedule_path.h"

#include <stdio.h>

char *schedule_path(const char *name, const char *rest)
{
	char *escaped = curl_easy_escape(NULL, name, 0), *path = NULL;

	if (!escaped || asprintf(&path, "/schedules/%s%s", escaped, rest) < 0) {
		say("out of memory");
		path = NULL;
	}
	curl_free(escaped);
	return path;
}
