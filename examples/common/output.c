/* SPDX-License-Identifier: MIT */
#include "common/output.h"

#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"

void output_escaped(FILE *out, const char *text, const char *end)
{
	while (text < end) {
		uint32_t point = 0;
		size_t len = utf8_decode(text, &point), bytes = len ? len : 1;

		if (len > 0 && !utf8_unsafe(point))
			(void)fwrite(text, 1, len, out);
		else
			for (size_t i = 0; i < bytes; i++)
				fprintf(out, "\\x%02x", (unsigned char)text[i]);
		text += bytes;
	}
}

/* Returns the length of the text that the first len bytes of the format produce. */
static __attribute__((format(printf, 1, 0))) size_t formatted_length(char *fmt, size_t len, va_list args)
{
	char saved = fmt[len];
	va_list copy;
	int length;

	fmt[len] = '\0';
	va_copy(copy, args);
	length = vsnprintf(NULL, 0, fmt, copy);
	va_end(copy);
	fmt[len] = saved;
	return length > 0 ? (size_t)length : 0;
}

/* The text is assembled first and written at once, so that the lines of several processes do not mix on stderr. */
void output_vprintf(FILE *out, const char *fmt, va_list args)
{
	char *format = strdup(fmt), *text = NULL, *clean = NULL;
	size_t done = 0, clean_len = 0;
	FILE *buffer = open_memstream(&clean, &clean_len);
	va_list copy;

	va_copy(copy, args);
	if (!format || !buffer || vasprintf(&text, fmt, copy) < 0)
		abort();
	va_end(copy);
	for (const char *at = strpbrk(fmt, "\t\n"); at; at = strpbrk(at + 1, "\t\n")) {
		size_t position = formatted_length(format, (size_t)(at - fmt), args);

		output_escaped(buffer, text + done, text + position);
		fputc(*at, buffer);
		done = position + 1;
	}
	output_escaped(buffer, text + done, text + done + strlen(text + done));
	if (fclose(buffer) != 0)
		abort();
	(void)fwrite(clean, 1, clean_len, out);
	free(clean);
	free(text);
	free(format);
}

void output_printf(FILE *out, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	output_vprintf(out, fmt, args);
	va_end(args);
}

void output_json(FILE *out, const char *json, int escape)
{
	uint32_t point = 0;

	for (size_t len; escape && (len = utf8_decode(json, &point)) > 0; json += len) {
		if (utf8_unsafe(point))
			fprintf(out, "\\u%04x", (unsigned)point);
		else
			(void)fwrite(json, 1, len, out);
	}
	fputs(json, out);
}
