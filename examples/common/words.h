/* SPDX-License-Identifier: MIT */
#ifndef COMMON_WORDS_H
#define COMMON_WORDS_H

#include <stddef.h>

/* In the sentence on how an attempt ended, before the last line that a command wrote to stderr; whatever the agent itself
 * has to say stands before that, and "; ". */
#define LAST_WORDS "last words: "

/* Splits such a message, which may be NULL. Returns its last line, or "", and copies the agent's own part to remark. */
const char *words_split(const char *message, char *remark, size_t cap);

#endif
