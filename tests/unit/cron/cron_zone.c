/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdlib.h>
#include <string.h>
#include "support/rand.h"
#include "support/zone.h"

Suite *suite_unit_cron_zone(void);

#define NS_PER_S INT64_C(1000000000)

/* A file without a change, so that the rule in its last line holds always. */
static int open_rule(struct dtss_zone *zone, uint8_t *bytes, const char *rule)
{
	static const uint8_t header[44] = { 'T', 'Z', 'i', 'f', '2', [39] = 1, [43] = 4 };
	static const uint8_t type[10] = { 0, 0, 0, 0, 0, 0, 'U', 'T', 'C', 0 };
	uint8_t *at = bytes;

	for (int i = 0; i < 2; i++) {
		memcpy(at, header, sizeof header);
		memcpy(at + sizeof header, type, sizeof type);
		at += sizeof header + sizeof type;
	}
	*at++ = '\n';
	memcpy(at, rule, strlen(rule));
	at += strlen(rule);
	*at++ = '\n';
	return dtss_zone_open(zone, bytes, (size_t)(at - bytes));
}

static const struct {
	const char *rule;
	int64_t at;
	int32_t offset_s; /* -1: it is refused */
} rules[] = {
	{ "UTC0", 0, 0 },
	{ "<+0330>-3:30", 0, 12600 },
	{ "CET-1CEST,M3.5.0,M10.5.0/3", 1774745999, 3600 }, /* 2026-03-29 00:59:59 UTC */
	{ "CET-1CEST,M3.5.0,M10.5.0/3", 1774746000, 7200 },
	{ "CET-1CEST,M3.5.0,M10.5.0/3", 1792889999, 7200 }, /* 2026-10-25 00:59:59 UTC */
	{ "CET-1CEST,M3.5.0,M10.5.0/3", 1792890000, 3600 },
	{ "AEST-10AEDT,M10.1.0,M4.1.0/3", 1767225600, 39600 }, /* the south has summer in January */
	{ "<-02>2<-01>,M3.5.0/-1,M10.5.0/0", 1774745999, -7200 },
	{ "<-02>2<-01>,M3.5.0/-1,M10.5.0/0", 1774746000, -3600 },
	{ "XXX3EDT4,0/0,J365/23", 1767225600 + 3 * 3600, -14400 }, /* summer for ever */
	{ "AAA0BBB,J60,J300", 1772330400, 3600 },                  /* 2026-03-01 02:00 */
	{ "AAA0BBB,J60,J300", 1835488800 - 1, 0 },                 /* 2028-03-01 02:00, in a leap year */
	{ "AAA0BBB,59,300", 1772330400, 3600 },
	{ "AAA0BBB,59,300", 1835402400, 3600 }, /* 2028-02-29 02:00 */
	{ "CET", 0, -1 },
	{ "CET-1CEST", 0, -1 },
	{ "CET-1CEST,M3.5.0", 0, -1 },
	{ "CET-1CEST,M13.5.0,M10.5.0", 0, -1 },
	{ "CET-1CEST,M3.5.0,M10.5.0/3 ", 0, -1 },
	{ "CET-25", 0, -1 },
	{ "<CET-1", 0, -1 },
};

START_TEST(the_last_line_of_a_file_rules_what_comes_later)
{
	uint8_t bytes[200];
	struct dtss_zone zone;
	int rc = open_rule(&zone, bytes, rules[_i].rule);

	ck_assert_int_eq(rc, rules[_i].offset_s == -1 ? DTSS_E_CORRUPT : 0);
	if (rc == 0)
		ck_assert_int_eq(dtss_zone_offset(&zone, rules[_i].at * NS_PER_S), rules[_i].offset_s);
}
END_TEST

/* Whatever the bytes are, it is refused or can be used. */
START_TEST(a_damaged_file_does_no_harm)
{
	struct zone_file file;
	struct dtss_cron cron;
	struct rand r = { 5 };

	ck_assert_int_eq(dtss_cron_parse(&cron, "30 2 * * *", NULL), 0);
	if (zone_file_open(&file, "Europe/Berlin") < 0)
		return;
	for (int i = 0; i < 20000; i++) {
		size_t len = rand_below(&r, 4) ? file.len : rand_below(&r, file.len);
		uint8_t *bytes = malloc(len + 1); /* its end is an end for a sanitizer too */
		struct dtss_zone zone;
		int64_t next = (int64_t)rand_below(&r, UINT64_C(4000000000)) * NS_PER_S, before = next;

		memcpy(bytes, file.bytes, len);
		for (uint64_t n = 1 + rand_below(&r, 3); n > 0 && len > 0; n--)
			bytes[rand_below(&r, rand_below(&r, 2) ? len : len < 60 ? len : 60)] = (uint8_t)rand_next(&r);
		if (dtss_zone_open(&zone, bytes, len) == 0 &&
		    dtss_cron_next(&cron, &zone, (uint32_t)i % 8, next, &next) == 0 && next <= before)
			ck_abort_msg("round %d: it stands still", i);
		free(bytes);
	}
	zone_file_close(&file);
}
END_TEST

Suite *suite_unit_cron_zone(void)
{
	Suite *suite = suite_create("unit/cron_zone");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, the_last_line_of_a_file_rules_what_comes_later, 0, sizeof rules / sizeof rules[0]);
	tcase_add_test(tcase, a_damaged_file_does_no_harm);
	suite_add_tcase(suite, tcase);
	return suite;
}
