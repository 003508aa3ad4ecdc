/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/typography.h"

#include <string.h>
#include "common/text_file.h"

static const struct lookalike {
	const char *bytes;
	const char *name;
	int is_quote;
} lookalikes[] = {
	{ "\xC2\xA0", "no-break space (U+00A0)", 0 },        { "\xE2\x80\xAF", "no-break space (U+202F)", 0 },
	{ "\xE2\x80\x87", "no-break space (U+2007)", 0 },    { "\xE2\x80\x89", "thin space (U+2009)", 0 },
	{ "\xE2\x80\x8B", "zero-width space (U+200B)", 0 },  { "\xE3\x80\x80", "ideographic space (U+3000)", 0 },
	{ BYTE_ORDER_MARK, "byte-order mark (U+FEFF)", 0 },  { "\xE2\x80\x98", "typographic quote (U+2018)", 1 },
	{ "\xE2\x80\x99", "typographic quote (U+2019)", 1 }, { "\xE2\x80\x9A", "typographic quote (U+201A)", 1 },
	{ "\xE2\x80\x9C", "typographic quote (U+201C)", 1 }, { "\xE2\x80\x9D", "typographic quote (U+201D)", 1 },
	{ "\xE2\x80\x9E", "typographic quote (U+201E)", 1 },
};

static const struct lookalike *lookalike_at(const char *text)
{
	for (size_t i = 0; (unsigned char)text[0] >= 0xC2 && i < sizeof lookalikes / sizeof lookalikes[0]; i++)
		if (text[0] == lookalikes[i].bytes[0] &&
		    strncmp(text, lookalikes[i].bytes, strlen(lookalikes[i].bytes)) == 0)
			return &lookalikes[i];
	return NULL;
}

const char *typography_in_text(const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		const struct lookalike *found = lookalike_at(text + i);

		if (found)
			return found->name;
	}
	return NULL;
}

const char *typography_in_key(const char *text)
{
	for (const char *at = text; *at; at++) {
		const struct lookalike *found = lookalike_at(at);

		if (found && (!found->is_quote || at == text))
			return found->name;
	}
	return NULL;
}

/* A no-break space between two words, as in a price or in French text, may well be meant. */
const char *typography_in_value(const char *text)
{
	for (const char *at = text; *at; at++) {
		const struct lookalike *found = lookalike_at(at);

		if (found && (at == text || (!found->is_quote && strchr("#", at[strlen(found->bytes)]))))
			return found->name;
	}
	return NULL;
}

/* Text in quotes and comments is data. So is a here-document, whose end is not searched for. */
const char *typography_in_script(const char *text)
{
	char quote = '\0';

	for (const char *at = text; *at; at++) {
		const struct lookalike *found = quote ? NULL : lookalike_at(at);
		int starts_word = at == text || strchr(" \t\n;|&(<>", at[-1]);

		if (found && (!found->is_quote || starts_word || at[-1] == '='))
			return found->name;
		if (*at == '\\' && quote != '\'' && at[1])
			at++;
		else if (quote && *at == quote)
			quote = '\0';
		else if (!quote && (*at == '"' || *at == '\''))
			quote = *at;
		else if (!quote && *at == '#' && starts_word)
			at += strcspn(at, "\n") - 1;
		else if (!quote && at[0] == '<' && at[1] == '<')
			break;
	}
	return NULL;
}

const char *typography_line(const char *text, size_t line)
{
	for (; line > 1 && *text; text++)
		line -= text[0] == '\n' || (text[0] == '\r' && text[1] != '\n');
	return text;
}
