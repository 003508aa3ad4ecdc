/* SPDX-License-Identifier: MIT */
#include "codec/spec.h"
#include "core/limit/limit.h"

/*
 * The answer does not depend on the limit or on the load. With a limit of N, a wait works until N waiting tasks hold the key
 * at once, so a check for that moment would pass in testing and fail in production.
 */
static int wait_same(const char *a, const char *b)
{
	return strcmp(a ? a : "", b ? b : "") == 0;
}

const char *dtss_spec_wait_conflict(const struct dtss_task_spec *waiter, const struct dtss_task_spec *awaited)
{
	struct dtss_task_spec a, b;

	if (spec_resolve(&a, waiter) != 0 || spec_resolve(&b, awaited) != 0 || !wait_same(a.owner, b.owner))
		return NULL;
	for (size_t i = 0; i < a.concurrency_count; i++)
		for (size_t j = 0; j < b.concurrency_count; j++)
			if (wait_same(a.concurrency[i].name, b.concurrency[j].name))
				return a.concurrency[i].name;
	return a.debounce && wait_same(a.debounce, b.debounce) && wait_same(a.queue, b.queue) ? a.debounce : NULL;
}
