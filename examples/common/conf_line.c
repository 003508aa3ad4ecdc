/* SPDX-License-Identifier: MIT */
#include "common/conf_line.h"

#include <ctype.h>
#include <string.h>
#include "common/saved.h"
#include "common/text_file.h"

static int begins_comment(const char *text)
{
	return text[0] == '#' || text[0] == ';';
}

/* Within a word both signs are text: sqlite:/srv/run#3.db. */
static void cut_comment(char *value)
{
	int behind_blank = 1;
	size_t len;

	for (char *at = value; *at; at += len ? len : 1) {
		len = saved_blank(at);
		if (behind_blank && begins_comment(at)) {
			*at = '\0';
			return;
		}
		behind_blank = len > 0;
	}
}

static const char *read_value(char *text, char **ret)
{
	const char *quote;
	size_t len = saved_quote(text, &quote);
	char *end, *behind;

	*ret = text;
	if (len == 0) {
		cut_comment(text);
		*ret = saved_trim(text);
		return NULL;
	}
	end = strstr(text + len, quote);
	if (!end)
		return "the value has no closing quote";
	behind = saved_trim(end + strlen(quote));
	if (behind[0] && !begins_comment(behind))
		return "expected only a comment after the closing quote";
	*end = '\0';
	*ret = text + len;
	return NULL;
}

const char *conf_line_read(char *line, struct conf_line *ret)
{
	char *key = saved_trim(line), *equals;
	const char *refusal;

	*ret = (struct conf_line){ NULL, NULL };
	if (key[0] == '\0' || begins_comment(key))
		return NULL;
	ret->key = key;
	equals = strchr(key, '=');
	if (!equals)
		return CONF_LINE_FORM;
	*equals = '\0';
	ret->key = saved_trim(key);
	refusal = read_value(saved_trim(equals + 1), &ret->value);
	if (!refusal && (!saved_is_utf8(ret->key) || !saved_is_utf8(ret->value)))
		refusal = TEXT_FILE_NOT_UTF8;
	return refusal;
}

static int same_letter(char typed, char name)
{
	return tolower((unsigned char)typed) == name || (typed == '-' && name == '_') || (typed == '_' && name == '-');
}

int conf_key_is(const char *key, const char *name)
{
	size_t i = 0;

	while (key[i] && same_letter(key[i], name[i]))
		i++;
	return key[i] == '\0' && name[i] == '\0';
}
