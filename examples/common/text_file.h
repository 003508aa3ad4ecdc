/* SPDX-License-Identifier: MIT */
#ifndef COMMON_TEXT_FILE_H
#define COMMON_TEXT_FILE_H

#include <stddef.h>
#include <string.h>
#include "common/problem.h"

/*
 * A user's text file is UTF-8, with or without a byte order mark, and with any system's line endings.
 *
 * Comments may be in any encoding, and only a format's parser knows where they are. So the reader refuses only NUL bytes,
 * which UTF-16 and UTF-32 have in every line, and each parser refuses invalid UTF-8 in its values with the same message.
 */

#define TEXT_FILE_NOT_UTF8 "invalid UTF-8 or a NUL byte; save the file as UTF-8 text"
#define BYTE_ORDER_MARK "\xEF\xBB\xBF"

/*
 * Reads a text file of at most max bytes, or standard input if path is NULL. The text has no byte order mark, and its line
 * endings are converted by text_file_convert_line_endings(). The caller frees it.
 * Returns 0, or sets the problem and returns DTSS_E_INVALID (not text), DTSS_E_TOO_BIG or DTSS_E_IO.
 */
int text_file_read(const char *path, size_t max, char **ret_text, size_t *ret_len, struct problem *p);

/* Like text_file_read(), but keeps the line endings, for a format in which a CR can be data. */
int text_file_read_unconverted(const char *path, size_t max, char **ret_text, size_t *ret_len, struct problem *p);

/*
 * Replaces CRLF, and a CR at the very end, with LF. In a text without any LF, it replaces every CR. Other CRs stay.
 * Works in place, and returns the new length.
 */
size_t text_file_convert_line_endings(char *text);

/* Returns the length of the byte order mark at the start of these bytes, or 0 if there is none. */
static inline size_t byte_order_mark_len(const char *bytes, size_t len)
{
	const size_t mark_len = strlen(BYTE_ORDER_MARK);

	return len >= mark_len && memcmp(bytes, BYTE_ORDER_MARK, mark_len) == 0 ? mark_len : 0;
}

#endif
