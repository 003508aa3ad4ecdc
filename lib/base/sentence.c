/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "base/sentence.h"

void sentence_add_data(struct sentence *out, const char *text)
{
	size_t len = strlen(text);

	DTSS_ASSERT(text != NULL);
	DTSS_ASSERT(out->at != NULL);
	len = len < out->left ? len : out->left;
	memcpy(out->at, text, len);
	out->at += len;
	out->left -= len;
	*out->at = '\0';
	DTSS_ASSERT(*out->at == 0);
}

void sentence_number_data(struct sentence *out, uint64_t n)
{
	char digits[21], *p = digits + sizeof digits - 1;

	*p = '\0';
	do
		*--p = (char)('0' + n % 10);
	while (n /= 10);
	sentence_add_data(out, p);
}

void sentence_add(struct sentence *out, const char *text)
{
	sentence_add_data(out, MESSAGE_OR(text, ""));
}

void sentence_number(struct sentence *out, uint64_t n)
{
	MESSAGE_OR(sentence_number_data(out, n), sentence_add(out, ""));
}

/* As people count time, and no finer than they need it. */
static void sentence_add_span(struct sentence *out, uint64_t ms, int rounds)
{
	static const uint64_t sizes[] = { 86400000, 3600000, 60000, 1000, 1 };
	static const char *const names[] = { " days", " hours", " minutes", " s", " ms" };
	size_t i = 0;

	while (i < 4 && ms < 2 * sizes[i])
		i++;
	sentence_number(out, (rounds ? ms + sizes[i] / 2 : ms) / sizes[i]);
	sentence_add(out, names[i]);
}

void sentence_span(struct sentence *out, uint64_t ms)
{
	sentence_add_span(out, ms, 0);
}

void sentence_rounded_span(struct sentence *out, uint64_t ms)
{
	sentence_add_span(out, ms, 1);
}

void sentence_quoted(struct sentence *out, const char *before, const char *name, const char *after)
{
	sentence_add(out, before);
	sentence_add(out, "\"");
	sentence_add(out, name);
	sentence_add(out, "\"");
	sentence_add(out, after);
}
