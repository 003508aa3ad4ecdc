/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/image_user.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_ID UINT32_MAX

static uint32_t parse_id(const char *text)
{
	const unsigned long long id = strtoull(text, NULL, 10);

	return text[0] && !text[strspn(text, "0123456789")] && id <= INT32_MAX ? (uint32_t)id : NO_ID;
}

/*
 * The engine wraps the file in an archive, whose format need not be known: NULs end the headers before the file, and only NULs
 * follow it. For a link or an empty file, this returns a field of a header, which has no entries.
 */
static char *last_string(char *data, size_t len)
{
	char *end;

	while (len > 0 && data[len - 1] == '\0')
		len--;
	end = len > 0 ? memrchr(data, '\0', len) : NULL;
	return end ? end + 1 : NULL;
}

/* Splits the next line that has at least four fields. Returns 0 at the end of the text. */
static int next_entry(char **text, char *fields[4])
{
	for (char *line; (line = strsep(text, "\n")) != NULL;)
		for (int i = 0; (fields[i] = strsep(&line, ":")) != NULL; i++)
			if (i == 3)
				return 1;
	return 0;
}

void image_user_init(struct image_user *u, const char *text)
{
	const int len = (int)strcspn(text, ":");

	snprintf(u->name, sizeof u->name, "%.*s", len, text);
	snprintf(u->group, sizeof u->group, "%s", text + len + (text[len] == ':'));
	u->account = (struct account){ .drop = 1, .uid = parse_id(u->name), .groups = u->groups, .name = u->name };
}

void image_user_read_passwd(struct image_user *u, char *tar, size_t len)
{
	for (char *text = last_string(tar, len), *fields[4]; next_entry(&text, fields);) {
		if (u->account.uid == NO_ID ? strcmp(fields[0], u->name) != 0 : parse_id(fields[2]) != u->account.uid)
			continue;
		snprintf(u->name, sizeof u->name, "%s", fields[0]);
		u->account.uid = parse_id(fields[2]);
		u->account.gid = parse_id(fields[3]);
		return;
	}
}

const char *image_user_read_group(struct image_user *u, char *tar, size_t len)
{
	if (u->group[0])
		u->account.gid = parse_id(u->group);
	for (char *text = last_string(tar, len), *fields[4]; next_entry(&text, fields);) {
		if (u->account.gid == NO_ID && strcmp(fields[0], u->group) == 0)
			u->account.gid = parse_id(fields[2]);
		while (!u->group[0] && fields[3]) {
			if (strcmp(strsep(&fields[3], ","), u->name) != 0 || parse_id(fields[2]) == NO_ID)
				continue;
			if (u->account.group_count == IMAGE_GROUPS_MAX)
				return "is in more than 64 groups";
			u->groups[u->account.group_count++] = parse_id(fields[2]);
		}
	}
	if (u->account.uid == NO_ID)
		return "is not in the image's /etc/passwd";
	if (u->account.gid == NO_ID)
		return "has a group that is not in the image's /etc/group";
	return NULL;
}
