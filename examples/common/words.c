/* SPDX-License-Identifier: MIT */
#include "common/words.h"

#include <stdio.h>
#include <string.h>

const char *words_split(const char *message, char *remark, size_t cap)
{
	const char *text = message ? message : "", *words = strstr(text, LAST_WORDS);
	const size_t before = words ? (size_t)(words - text) : strlen(text);

	snprintf(remark, cap, "%.*s", (int)(words && before >= 2 ? before - 2 : before), text); /* without the "; " */
	return words ? words + strlen(LAST_WORDS) : "";
}
