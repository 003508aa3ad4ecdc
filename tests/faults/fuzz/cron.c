/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdlib.h>
#include <string.h>
#include "faults/fuzz/support/fuzz.h"

/* Any text is refused at a place that is in it, or is an expression that goes on and can be said. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct dtss_cron_problem problem = { SIZE_MAX, NULL };
	char *text = calloc(1, size + 1), words[64];
	struct dtss_cron cron;
	int64_t next = 0;

	memcpy(text, data, size);
	if (dtss_cron_parse(&cron, text, &problem) != 0) {
		ck_assert_uint_le(problem.at, strlen(text));
		ck_assert_ptr_nonnull(problem.reason);
	} else {
		ck_assert_int_gt(dtss_cron_words(&cron, words, sizeof words), 0);
		for (int64_t now = 0; now < INT64_MAX && dtss_cron_next(&cron, NULL, 0, now, &next) == 0;
		     now = next + (next - now) * 50) {
			ck_assert_int_gt(next, now);
			if (next > INT64_MAX / 100)
				break;
		}
	}
	free(text);
	return 0;
}
