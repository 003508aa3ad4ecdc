/* SPDX-License-Identifier: MIT */
#include "common/saved.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include "common/text_file.h"
#include "common/utf8.h"

int saved_is_utf8(const char *text)
{
	uint32_t point;
	size_t len;

	while ((len = utf8_decode(text, &point)) > 0)
		text += len;
	return *text == '\0';
}

/* ---- lines and what stands in them ---- */

char *saved_line(char **rest)
{
	char *line = *rest, *end;

	if (!line || !line[0])
		return NULL;
	end = line + strcspn(line, "\r\n");
	*rest = end + (end[0] == '\r' && end[1] == '\n') + (end[0] != '\0');
	*end = '\0';
	return line;
}

size_t saved_blank(const char *text)
{
	static const char *const wide[] = { "\xC2\xA0", "\xE2\x80\x8B", "\xE3\x80\x80", BYTE_ORDER_MARK };

	if ((unsigned char)text[0] < 0x80)
		return text[0] == ' ' || (text[0] >= '\t' && text[0] <= '\r');
	for (size_t i = 0; i < sizeof wide / sizeof wide[0]; i++)
		if (strncmp(text, wide[i], strlen(wide[i])) == 0)
			return strlen(wide[i]);
	return 0;
}

char *saved_trim(char *text)
{
	size_t len;
	char *end;

	while ((len = saved_blank(text)) > 0)
		text += len;
	end = text;
	for (char *at = text; *at; at += len ? len : 1) {
		len = saved_blank(at);
		if (len == 0)
			end = at + 1;
	}
	*end = '\0';
	return text;
}

size_t saved_quote(const char *text, const char **ret_end)
{
	static const char *const quotes[][2] = { { "\"", "\"" },
						 { "'", "'" },
						 { "\xE2\x80\x9C", "\xE2\x80\x9D" },
						 { "\xE2\x80\x98", "\xE2\x80\x99" },
						 { "\xE2\x80\x9E", "\xE2\x80\x9C" } };

	for (size_t i = 0; i < sizeof quotes / sizeof quotes[0]; i++) {
		if (strncmp(text, quotes[i][0], strlen(quotes[i][0])) == 0) {
			*ret_end = quotes[i][1];
			return strlen(quotes[i][0]);
		}
	}
	return 0;
}

char *saved_unquote(char *text)
{
	const char *quote;
	size_t len = saved_quote(text, &quote);
	char *end = len > 0 ? strstr(text + len, quote) : NULL;

	if (!end || end[strlen(quote)])
		return text;
	*end = '\0';
	return saved_trim(text + len);
}

/* ---- characters that only look like ASCII ---- */

enum saved_lookalike saved_lookalike(const char *text, char ret_name[SAVED_NAME_MAX])
{
	static const struct {
		uint32_t first, last;
		enum saved_lookalike kind;
		const char *name;
	} table[] = {
		{ 0x001A, 0x001A, SAVED_INVISIBLE, "DOS end-of-file character" },
		{ 0x00A0, 0x00A0, SAVED_INVISIBLE, "no-break space" },
		{ 0x00AD, 0x00AD, SAVED_INVISIBLE, "soft hyphen" },
		{ 0x2000, 0x200A, SAVED_RARE, "typographic space" },
		{ 0x200B, 0x200B, SAVED_INVISIBLE, "zero-width space" },
		{ 0x200C, 0x200D, SAVED_RARE, "zero-width joining character" },
		{ 0x200E, 0x200F, SAVED_RARE, "text direction mark" },
		{ 0x2010, 0x2015, SAVED_DASH, "typographic dash" },
		{ 0x2018, 0x201F, SAVED_QUOTE, "typographic quote" },
		{ 0x2028, 0x2029, SAVED_INVISIBLE, "Unicode line separator" },
		{ 0x202A, 0x202E, SAVED_RARE, "text direction mark" },
		{ 0x202F, 0x202F, SAVED_RARE, "narrow no-break space" },
		{ 0x205F, 0x205F, SAVED_RARE, "typographic space" },
		{ 0x2060, 0x2060, SAVED_INVISIBLE, "word joiner" },
		{ 0x2066, 0x2069, SAVED_RARE, "text direction mark" },
		{ 0x2212, 0x2212, SAVED_DASH, "typographic minus sign" },
		{ 0x3000, 0x3000, SAVED_RARE, "ideographic space" },
		{ 0xFEFF, 0xFEFF, SAVED_INVISIBLE, "byte-order mark" },
	};
	uint32_t point;

	if ((text[0] >= ' ' && text[0] <= '~') || utf8_decode(text, &point) == 0)
		return SAVED_PLAIN;
	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		if (point >= table[i].first && point <= table[i].last) {
			snprintf(ret_name, SAVED_NAME_MAX, "%s (U+%04X)", table[i].name, (unsigned)point);
			return table[i].kind;
		}
	}
	return SAVED_PLAIN;
}

const char *saved_find_lookalike(const char *text, size_t len, char ret_name[SAVED_NAME_MAX])
{
	for (size_t i = 0; i < len && text[i]; i++)
		if (saved_lookalike(text + i, ret_name) != SAVED_PLAIN)
			return text + i;
	return NULL;
}
