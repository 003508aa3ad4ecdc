/* SPDX-License-Identifier: MIT */
#include "common/file_pattern.h"

#include <stdio.h>
#include <string.h>

static const char *skip_char(const char *at)
{
	return at + (at[0] == '\\' && at[1] ? 2 : 1);
}

/* Returns the comma or brace that ends the alternative, or the end of the text. */
static const char *alternative_end(const char *at)
{
	for (int depth = 0; *at && (depth > 0 || (*at != ',' && *at != '}')); at = skip_char(at))
		depth += (*at == '{') - (*at == '}');
	return at;
}

/* Returns the brace that closes the list which opens here; NULL: no list does. */
static const char *list_end(const char *at)
{
	if (*at != '{' || *(at = alternative_end(at + 1)) != ',')
		return NULL;
	while (*at == ',')
		at = alternative_end(at + 1);
	return *at ? at : NULL;
}

/* Other backslashes stay, because fnmatch(3) reads them. */
static void unescape(char *to, const char *text)
{
	for (; *text; text++) {
		if (text[0] == '\\' && text[1] && strchr("{},", text[1]))
			text++;
		else if (text[0] == '\\' && text[1])
			*to++ = *text++;
		*to++ = *text;
	}
	*to = '\0';
}

static int add(struct file_patterns *patterns, const char *text, struct problem *p)
{
	if (patterns->count == FILE_PATTERNS_MAX)
		return problem_set(p, DTSS_E_INVALID,
				   "the {a,b} alternatives expand to too many patterns; the limit is %d",
				   FILE_PATTERNS_MAX);
	if (strchr(text + strcspn(text, "*?"), '/'))
		return problem_set(p, DTSS_E_INVALID, "expected wildcards only in the last component of the path");
	unescape(patterns->all[patterns->count++], text);
	return 0;
}

/* Each level takes at least three bytes out of the text, which bounds the recursion. */
static int expand(struct file_patterns *patterns, const char *text, struct problem *p)
{
	const char *open = text, *close = NULL;
	char one[DTSS_NAME_LEN_MAX + 1];
	int rc = 0;

	while (*open && !(close = list_end(open)))
		open = skip_char(open);
	if (!close)
		return add(patterns, text, p);
	for (const char *at = open + 1, *end; rc == 0 && at <= close; at = end + 1) {
		end = alternative_end(at);
		snprintf(one, sizeof one, "%.*s%.*s%s", (int)(open - text), text, (int)(end - at), at, close + 1);
		rc = expand(patterns, one, p);
	}
	return rc;
}

int file_pattern_expand(struct file_patterns *ret, const char *pattern, struct problem *p)
{
	ret->count = 0;
	if (strlen(pattern) > DTSS_NAME_LEN_MAX)
		return problem_set(p, DTSS_E_INVALID, "expected a shorter path");
	return expand(ret, pattern, p);
}
