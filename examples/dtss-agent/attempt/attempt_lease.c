/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

/* The engine decides how long an attempt may run. The agent notes an extended lease only to keep what the attempt still needs. */

void attempts_note_terms(struct attempts *all, const struct dtss_message_answer *answer, uint64_t now_ns)
{
	for (size_t i = 0; i < answer->term_count; i++) {
		struct attempt *a = attempt_find(all, answer->terms[i].fence);

		if (a && answer->terms[i].lease_ms != 0)
			a->extended_ns = now_ns + answer->terms[i].lease_ms * NS_PER_MS;
		if (a && answer->terms[i].timeout_ms != 0)
			a->background.has_timeout = 1;
	}
}

int attempts_have_extended_lease(const struct attempts *all)
{
	for (const struct attempt *a = all->first; a; a = a->next)
		if (a->extended_ns != 0)
			return 1;
	return 0;
}

void attempts_keep_output(struct attempts *all, uint64_t now_ns)
{
	for (struct attempt *a = all->first; a; a = a->next)
		if (now_ns < a->extended_ns)
			a->streams[0].moved_ns = a->streams[1].moved_ns = now_ns;
}
