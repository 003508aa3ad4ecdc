/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include "faults/fuzz/support/fuzz.h"

/* Any bytes are refused, or are a zone in which each expression goes on. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const texts[] = { "30 2 * * *", "0 */3 * * *", "0 0 31 12 *" };
	struct dtss_zone zone;

	if (dtss_zone_open(&zone, data, size) != 0)
		return 0;
	for (uint32_t i = 0; i < 24; i++) {
		struct dtss_cron cron;
		int64_t now = (int64_t)i * 70000000000000000, next;

		ck_assert_int_eq(dtss_cron_parse(&cron, texts[i % 3], NULL), 0);
		if (dtss_cron_next(&cron, &zone, i / 3, now, &next) == 0)
			ck_assert_int_gt(next, now);
	}
	return 0;
}
