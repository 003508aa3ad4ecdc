/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdlib.h>
#include "faults/fuzz/support/fuzz.h"

/* Steps one behind the other: what can be read is written as the same bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *again = malloc(size + 1);
	struct dtss_step step;
	size_t at = 0, used;

	while (at < size && dtss_step_decode(data + at, size - at, &step, &used) == 0) {
		ck_assert_uint_gt(used, 0);
		ck_assert_uint_le(used, size - at);
		ck_assert_uint_eq(dtss_step_encode(&step, again, size), used);
		ck_assert_mem_eq(again, data + at, used);
		at += used;
	}
	free(again);
	return 0;
}
