/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_PROBLEM_H
#define DTSS_CODEC_PROBLEM_H

#include <dtss/message.h>
#include "base/sentence.h"

/* Says what a check has found, unless ret is NULL, and gives back its error. */
static inline int problem_say(struct dtss_problem *ret, int error, const char *field, const char *expected,
			      size_t index)
{
	if (ret != NULL) {
		ret->field = field;
		ret->expected = MESSAGE_OR(expected, "");
		ret->index = index;
	}
	return error;
}

#endif
