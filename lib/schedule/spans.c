/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "cron/cron.h"
#include "schedule/schedule.h"

/*
 * S17: every slot that got a task lies in a span, and a schedule passes over its spans when the clock comes to them again.
 *
 *	──────[ ran ]───── missed while the clock was ahead ─────[ ran ]──────►
 *	             ▲ the clock is set back to here: the gap runs, the second span does not
 *
 * Spans only grow. Merging two can cost the slots between them their second chance, but never makes one run twice.
 */
#define SPAN_JOIN_NS (60 * CRON_SECOND_NS) /* A schedule that is stored this often keeps a single span. */
#define GAP_SCALE (INT64_C(1) << 24)       /* Seconds need 35 bits, so the product fits. */

const struct span *spans_find(const struct spans *spans, int64_t slot_ns)
{
	uint32_t i = spans->count;

	while (i > 0 && spans->at[i - 1].first_ns > slot_ns)
		i--;
	return i > 0 && slot_ns <= spans->at[i - 1].last_ns ? &spans->at[i - 1] : NULL;
}

/* A gap is worth its length divided by its age. By length alone, old holidays would crowd out today's jump of the clock. */
static int64_t gap_worth(const struct span *pair, int64_t now_ns)
{
	int64_t begin = pair[0].last_ns / CRON_SECOND_NS, end = pair[1].first_ns / CRON_SECOND_NS;
	int64_t age = now_ns / CRON_SECOND_NS - end;

	return (end - begin) * GAP_SCALE / (SLOT_BACK_NS / CRON_SECOND_NS + (age > 0 ? age : 0));
}

static void spans_merge(struct spans *spans, int64_t now_ns)
{
	struct span *at = spans->at;
	uint32_t i, least = 0;

	DTSS_ASSERT(spans->count >= 2);
	for (i = 1; i + 1 < spans->count; i++)
		if (gap_worth(at + i, now_ns) < gap_worth(at + least, now_ns))
			least = i;
	at[least + 1].first_ns = at[least].first_ns;
	spans->count--;
	memmove(at + least, at + least + 1, (spans->count - least) * sizeof *at);
}

void spans_add(struct spans *spans, int64_t slot_ns, int64_t now_ns)
{
	struct span *at = spans->at;
	uint32_t i = spans->count;

	DTSS_ASSERT(spans->count <= SLOT_SPANS_MAX);
	if (spans_find(spans, slot_ns) != NULL)
		return;
	while (i > 0 && at[i - 1].first_ns > slot_ns)
		i--;
	if (i > 0 && (uint64_t)slot_ns - (uint64_t)at[i - 1].last_ns <= (uint64_t)SPAN_JOIN_NS) {
		at[i - 1].last_ns = slot_ns;
		return;
	}
	memmove(at + i + 1, at + i, (spans->count - i) * sizeof *at);
	at[i].first_ns = at[i].last_ns = slot_ns;
	if (++spans->count > SLOT_SPANS_MAX)
		spans_merge(spans, now_ns);
	DTSS_ASSERT(spans_find(spans, slot_ns) != NULL);
}
