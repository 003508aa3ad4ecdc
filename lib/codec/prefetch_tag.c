/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/outcome.h"
#include "codec/prefetch.h"

int prefetch_never_started(const struct dtss_task_view *task)
{
	return task->attempt_count == 1 && task->attempts->started_ns == 0 &&
	       outcome_circumstance(task->attempts->outcome.err) == DTSS_CIRCUMSTANCE_PREFETCHED;
}

uint32_t prefetch_offered(const char *const *tags, size_t count, uint32_t automatic)
{
	uint32_t most = 0;

	for (size_t i = 0; i < count; i++) {
		uint32_t number = 0;

		if (strncmp(tags[i], DTSS_TAG_PREFETCH, sizeof DTSS_TAG_PREFETCH - 1) != 0)
			continue;
		for (const char *at = tags[i] + sizeof DTSS_TAG_PREFETCH - 1;
		     *at >= '0' && *at <= '9' && number < DTSS_PREFETCH_MAX; at++)
			number = number * 10 + (uint32_t)(*at - '0');
		if (strcmp(tags[i], DTSS_TAG_PREFETCH_AUTO) == 0)
			number = automatic;
		most = number > most ? number : most;
	}
	return most < DTSS_PREFETCH_MAX ? most : DTSS_PREFETCH_MAX;
}
