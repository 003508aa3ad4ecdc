/* SPDX-License-Identifier: MIT */
#ifndef COMMON_PROBLEM_H
#define COMMON_PROBLEM_H

#include <dtss.h>
#include "common/limits.h"

/* Why something was refused. The sentence names the field and what was expected, so that it can stand alone. */
struct problem {
	int code;                            /* DTSS_E_* */
	uint32_t reason;                     /* enum dtss_reason; 0: the general one of the code */
	uint32_t cell;                       /* only with DTSS_REASON_EVENTS_EVICTED */
	char field[PROBLEM_FIELD_MAX];       /* "" when it is no single field */
	char expected[PROBLEM_EXPECTED_MAX]; /* "" likewise */
	char sentence[PROBLEM_SENTENCE_MAX];
};

/* Each resets the reason and returns code, so that a refusal is one line. */
int problem_set(struct problem *p, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
int problem_field(struct problem *p, int code, const char *field, const char *expected);
/* What the library found: element -1, or the position in an array of tasks. */
int problem_of(struct problem *p, int code, const struct dtss_problem *found, long element);

/* DTSS_E_CONFLICT -> "CONFLICT", DTSS_OK -> "OK" */
const char *problem_code_name(int code);
/* Returns the code of the problem's reason, such as "queue_full". */
const char *problem_reason_code(const struct problem *p);

#endif
