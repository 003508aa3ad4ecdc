/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_MEMBERS_H
#define DTSS_CODEC_MEMBERS_H

#include <string.h>
#include <dtss/limits.h>

/* A member list is a text of 1 to DTSS_MEMBERS_MAX URLs, separated by commas. */
#define MEMBERS_TEXT_MAX (DTSS_MEMBERS_MAX * (DTSS_MEMBER_URL_MAX + 1) - 1)

/* Copies the URL at *at, and moves *at to the next one, or to NULL after the last. Returns 0 if it is empty or too long. */
static inline int members_take(const char **at, char ret_url[DTSS_MEMBER_URL_MAX + 1])
{
	const char *comma = strchr(*at, ',');
	size_t len = comma != NULL ? (size_t)(comma - *at) : strlen(*at);

	if (len == 0 || len > DTSS_MEMBER_URL_MAX)
		return 0;
	memcpy(ret_url, *at, len);
	ret_url[len] = '\0';
	*at = comma != NULL ? comma + 1 : NULL;
	return 1;
}

static inline int members_valid(const char *list)
{
	char url[DTSS_MEMBER_URL_MAX + 1];
	size_t count = 0;

	while (list != NULL)
		if (++count > DTSS_MEMBERS_MAX || !members_take(&list, url))
			return 0;
	return count > 0;
}

#endif
