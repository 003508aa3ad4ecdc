/* SPDX-License-Identifier: MIT */
#include "cron/cron.h"

#define FAR_S (2 * CRON_DAY_S) /* no clock is so far from UTC */

/*
 * The clocks of a zone go in spans, in each of which they are as far ahead of UTC. Between two spans they jump: forward, which
 * leaves a gap of local times that never come, or backward, and some come twice.
 */

/* The gap before the span swallowed a time that matches. */
static int runs_at_change(const struct cron_expr *e, const struct zone_span *before, const struct zone_span *span)
{
	int64_t gap_end = span->begin + span->offset_s;

	return before->offset_s < span->offset_s && cron_match_from(e, span->begin + before->offset_s) < gap_end;
}

/* What of the span counts for times that come twice, in local seconds. */
static void cut_folds(const struct zone *zone, uint32_t rules, const struct zone_span *span, int64_t *begin,
		      int64_t *end)
{
	struct zone_span other;

	if (rules & DTSS_CRON_FOLD_BOTH)
		return;
	if (rules & DTSS_CRON_FOLD_SECOND) {
		if (span->end == INT64_MAX)
			return;
		zone_span(zone, span->end, &other);
		if (other.offset_s < span->offset_s)
			*end = span->end + other.offset_s;
	} else if (span->begin != INT64_MIN) {
		zone_span(zone, span->begin - 1, &other);
		if (other.offset_s > span->offset_s && *begin < span->begin + other.offset_s)
			*begin = span->begin + other.offset_s;
	}
}

/* The first second of UTC from that one on, or CRON_NONE. */
static int64_t next_from(const struct cron_expr *e, const struct zone *zone, uint32_t rules, int64_t utc)
{
	for (;;) {
		struct zone_span span, before;
		int64_t begin, end, match;

		zone_span(zone, utc, &span);
		begin = utc + span.offset_s;
		end = span.end == INT64_MAX ? INT64_MAX : span.end + span.offset_s;
		if (!(e->flags & CRON_ELAPSED)) {
			if (utc == span.begin && !(rules & DTSS_CRON_GAP_SKIP)) {
				zone_span(zone, utc - 1, &before);
				if (runs_at_change(e, &before, &span))
					return utc;
			}
			cut_folds(zone, rules, &span, &begin, &end);
		}
		match = cron_match_from(e, begin);
		if (match == CRON_NONE || match < end)
			return match == CRON_NONE ? CRON_NONE : match - span.offset_s;
		/* Days pass unseen where nothing matches; but near its end the clocks may go back to before begin. */
		utc = span.end - utc < FAR_S || span.end > match - FAR_S ? span.end : match - FAR_S;
	}
}

int dtss_cron_next(const struct dtss_cron *cron, const struct dtss_zone *zone, uint32_t rules, int64_t after_ns,
		   int64_t *ret_ns)
{
	int64_t after = cron_floor(after_ns, CRON_SECOND_NS), next = CRON_NONE;
	struct cron_expr e;
	struct zone z;

	cron_unpack(&e, cron);
	zone_unpack(&z, zone);
	if (e.kind == CRON_EVERY)
		next = after + e.at;
	else if (e.kind == CRON_ONCE_UTC)
		next = e.at > after ? e.at : CRON_NONE;
	else if (e.kind != CRON_REBOOT)
		next = next_from(&e, &z, rules, after + 1);
	if (next > INT64_MAX / CRON_SECOND_NS)
		return DTSS_E_NOT_FOUND;
	*ret_ns = next * CRON_SECOND_NS;
	return 0;
}
