/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/zoneinfo.h"

Suite *suite_unit_zoneinfo(void);

#define JANUARY INT64_C(1800000000000000000)
#define JULY (JANUARY + INT64_C(180) * 86400 * 1000000000)

static struct zoneinfo zone;
static struct problem p;

static void assert_offsets(int64_t january_minutes, int64_t july_minutes)
{
	ck_assert_int_eq(dtss_zone_offset(zone.bytes ? &zone.zone : NULL, JANUARY), 60 * january_minutes);
	ck_assert_int_eq(dtss_zone_offset(zone.bytes ? &zone.zone : NULL, JULY), 60 * july_minutes);
	zoneinfo_close(&zone);
}

static const struct {
	const char *tz;
	int january, july;
} without_files[] = {
	{ "UTC0", 0, 0 },
	{ "Etc/UTC", 0, 0 },
	{ ":Etc/GMT", 0, 0 },
	{ "utc", 0, 0 },
	{ "Zulu", 0, 0 },
	{ "JST-9", 540, 540 },
	{ "<+0530>-5:30", 330, 330 },
	{ "UTC+3", -180, -180 },
	{ "EST5EDT", -300, -240 },
	{ "CET-1CEST,M3.5.0,M10.5.0/3", 60, 120 },
};

START_TEST(posix_rules_and_utc_aliases_need_no_database)
{
	char name[sizeof zone.name];

	setenv("TZDIR", "/nonexistent", 1);
	setenv("TZ", without_files[_i].tz, 1);
	ck_assert_msg(zoneinfo_open(&zone, NULL, &p) == 0, "%s", p.sentence);
	memcpy(name, zone.name, sizeof name);
	assert_offsets(without_files[_i].january, without_files[_i].july);
	ck_assert_int_eq(zoneinfo_open(&zone, name, &p), 0); /* The scheduler opens it by this name. */
	assert_offsets(without_files[_i].january, without_files[_i].july);
}
END_TEST

START_TEST(errors_name_the_package_or_the_ambiguity)
{
	const void *bytes;
	size_t len;

	ck_assert_int_eq(zoneinfo_open(&zone, "Asia/Nowhere", &p), DTSS_E_NOT_FOUND);
	ck_assert_ptr_nonnull(strstr(p.sentence, "tzdata-legacy"));
	ck_assert_int_eq(zoneinfo_open(&zone, "UTC+2", &p), DTSS_E_NOT_FOUND);
	ck_assert_ptr_nonnull(strstr(p.sentence, "ambiguous"));
	setenv("TZDIR", "/nonexistent", 1);
	ck_assert_int_eq(zoneinfo_open(&zone, "Asia/Tokyo", &p), DTSS_E_NOT_FOUND);
	ck_assert_ptr_nonnull(strstr(p.sentence, "install the tzdata package"));
	ck_assert_int_eq(zoneinfo_give(NULL, "Etc/UTC", &bytes, &len), 0);
	ck_assert_int_eq(dtss_zone_open(&zone.zone, bytes, len), 0);
	ck_assert_int_eq(zoneinfo_give(NULL, "UTC", &bytes, &len), 0);
	ck_assert_int_eq(dtss_zone_open(&zone.zone, bytes, len), 0);
}
END_TEST

static const char *const copied[][2] = { { "Asia/Tokyo", "Asia/Tokyo" },
					 { "Australia/Lord_Howe", "Australia/Lord_Howe" },
					 { "Etc/UTC", "UTC" } };

START_TEST(a_copy_of_a_zone_file_is_identified)
{
	char path[] = "/tmp/dtss-zone-XXXXXX";
	int fd = mkstemp(path);

	ck_assert_int_eq(zoneinfo_open(&zone, copied[_i][0], &p), 0);
	ck_assert_int_eq(write(fd, zone.bytes, zone.len), (ssize_t)zone.len);
	close(fd);
	zoneinfo_close(&zone);
	setenv("TZ", path, 1);
	ck_assert_int_eq(zoneinfo_open(&zone, NULL, &p), 0);
	ck_assert_str_eq(zone.name, copied[_i][1]);
	zoneinfo_close(&zone);
	ck_assert_int_eq(zoneinfo_open(&zone, path, &p), DTSS_E_NOT_FOUND); /* Only $TZ may name any file. */
	unlink(path);
}
END_TEST

Suite *suite_unit_zoneinfo(void)
{
	Suite *suite = suite_create("unit/zoneinfo");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, posix_rules_and_utc_aliases_need_no_database, 0,
			    sizeof without_files / sizeof without_files[0]);
	tcase_add_test(tcase, errors_name_the_package_or_the_ambiguity);
	tcase_add_loop_test(tcase, a_copy_of_a_zone_file_is_identified, 0, sizeof copied / sizeof copied[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
