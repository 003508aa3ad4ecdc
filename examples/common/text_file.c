/* SPDX-License-Identifier: MIT */
#include "common/text_file.h"

#include <stdlib.h>
#include "common/files.h"

/* The file may hold a secret, and its reader erases only the final length. So the bytes after a shortened text are zeroed. */

static size_t line_of_first_nul(const char *text)
{
	size_t line = 1;

	for (; *text; text++)
		line += *text == '\n';
	return line;
}

int text_file_read_unconverted(const char *path, size_t max, char **ret_text, size_t *ret_len, struct problem *p)
{
	char *text = NULL;
	size_t len = 0, mark_len;
	int rc = file_read(path, max, &text, &len, p);

	if (rc != 0)
		return rc;
	if (strlen(text) != len) {
		rc = problem_set(p, DTSS_E_INVALID, "%s:%zu: " TEXT_FILE_NOT_UTF8, file_display_name(path),
				 line_of_first_nul(text));
		free(text);
		return rc;
	}
	mark_len = byte_order_mark_len(text, len);
	len -= mark_len;
	memmove(text, text + mark_len, len);
	memset(text + len, 0, mark_len);
	*ret_text = text;
	*ret_len = len;
	return 0;
}

size_t text_file_convert_line_endings(char *text)
{
	const int has_lf = strchr(text, '\n') != NULL;
	char *out = strchr(text, '\r');
	const char *at = out;

	if (!at)
		return strlen(text);
	for (; *at; at++) {
		const int ends_line = at[0] == '\r' && (!has_lf || at[1] == '\n' || at[1] == '\0');

		if (!ends_line)
			*out++ = *at;
		else if (at[1] != '\n')
			*out++ = '\n';
	}
	memset(out, 0, (size_t)(at - out));
	return (size_t)(out - text);
}

int text_file_read(const char *path, size_t max, char **ret_text, size_t *ret_len, struct problem *p)
{
	const int rc = text_file_read_unconverted(path, max, ret_text, ret_len, p);

	if (rc == 0)
		*ret_len = text_file_convert_line_endings(*ret_text);
	return rc;
}
