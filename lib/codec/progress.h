/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_PROGRESS_H
#define DTSS_CODEC_PROGRESS_H

#include <dtss/task.h>

/* An append to DTSS_LOG_PROGRESS is the text "DONE TOTAL MESSAGE", with decimal numbers and a possibly empty message.
 * A leading zero in both numbers, which older schedulers ignore, means that the attempt waits for the file storage. */
#define PROGRESS_TEXT_MAX (2 * 17 + DTSS_PROGRESS_MESSAGE_LEN_MAX)

/* A struct dtss_progress that owns its message. */
struct progress {
	uint64_t done, total;
	int awaits_storage; /* Only progress_decode() sets it. */
	char message[DTSS_PROGRESS_MESSAGE_LEN_MAX + 1];
};

/* Validates and copies. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
int progress_import(struct progress *ret, const struct dtss_progress *from);
/* Returns the length of the text, which has no NUL. */
size_t progress_encode(const struct progress *p, char ret_text[PROGRESS_TEXT_MAX]);
/* DTSS_E_INVALID. */
int progress_decode(struct progress *ret, const char *text, size_t len);

#endif
