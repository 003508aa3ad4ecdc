/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/packed/packed.h"

/*
 * A warning has one text argument. These two warnings have several values in it, which examples/common/packed.h packs:
 *
 *	left_files          "a, b" or "a, b, and 2 more". No name contains ", ".
 *	killed_processes    "3" or "3 (daemon NAME)"
 */

const char *packed_files_next(const char *list, size_t *ret_len)
{
	for (*ret_len = 0; list[*ret_len] != '\0'; ++*ret_len)
		if (strncmp(list + *ret_len, ", ", 2) == 0)
			return list + *ret_len + 2;
	return "";
}

int packed_files_are_incomplete(const char *list)
{
	const char *last = "";
	size_t len;

	while (*(list = packed_files_next(list, &len)) != '\0')
		last = list;
	return strncmp(last, "and ", 4) == 0;
}

int packed_killed_daemon(const char *argument)
{
	return strchr(argument, '(') != NULL;
}
