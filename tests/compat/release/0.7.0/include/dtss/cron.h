/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CRON_H
#define DTSS_CRON_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/version.h>

/*
 * When is it next time? Expressions and time zones as pure functions, of use without the rest of the library:
 *
 *	"30 2 * * Mon-Fri" ── dtss_cron_parse() ──┐
 *	                                          ├──► dtss_cron_next() ──► the first instant after a given one
 *	the file of a zone ── dtss_zone_open() ───┘
 */

/* An expression, parsed. Plain data: it may be copied, and compared with memcmp(). */
struct dtss_cron {
	uint64_t data[8];
};

/* Why a text is no expression. */
struct dtss_cron_problem {
	size_t at;          /* the byte of the text where it begins to be wrong */
	const char *reason; /* a sentence without a capital or a full stop; static storage */
};

/*
 * What happens when clocks are changed to a schedule whose hour and minute are given; one whose hour or minute begins with
 * '*', and intervals, go on by elapsed time. 0: what is skipped runs when the clocks change, and what comes twice runs first.
 */
enum dtss_cron_rule {
	DTSS_CRON_GAP_SKIP = 1,    /* what is skipped does not run that day */
	DTSS_CRON_FOLD_SECOND = 2, /* what comes twice runs the second time */
	DTSS_CRON_FOLD_BOTH = 4    /* both times */
};

/* A time zone. */
struct dtss_zone {
	const void *tzif;
	uint64_t data[15];
};

#ifdef __cplusplus
extern "C" {
#endif

/* DTSS_E_INVALID: problem, which may be NULL, says why. */
DTSS_API int dtss_cron_parse(struct dtss_cron *ret_cron, const char *text, struct dtss_cron_problem *problem);
/*
 * The first instant after after_ns, in ns since 1970, at which it is time. zone NULL: UTC. rules: enum dtss_cron_rule.
 * DTSS_E_NOT_FOUND: never again, or not in the years that int64_t knows.
 */
DTSS_API int dtss_cron_next(const struct dtss_cron *cron, const struct dtss_zone *zone, uint32_t rules,
			    int64_t after_ns, int64_t *ret_ns);
/* Says it in words, such as "every weekday at 02:30". As snprintf(): the length of all of it is returned. */
DTSS_API int dtss_cron_words(const struct dtss_cron *cron, char *text, size_t cap);

/*
 * A time zone from what its file holds (TZif, RFC 9636; on most systems below /usr/share/zoneinfo). The bytes are borrowed for as
 * long as the zone is used; there is nothing to close. DTSS_E_CORRUPT; DTSS_E_UNSUPPORTED: it counts leap seconds.
 */
DTSS_API int dtss_zone_open(struct dtss_zone *ret_zone, const void *tzif, size_t len);
/* How many seconds its clocks are ahead of UTC at that instant. zone NULL: 0. */
DTSS_API int32_t dtss_zone_offset(const struct dtss_zone *zone, int64_t wall_ns);

#ifdef __cplusplus
}
#endif
#endif
