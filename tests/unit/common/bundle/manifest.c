/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/bundle/manifest.h"
#include "support/rand.h"

Suite *suite_unit_manifest(void);

/* In these texts, "|" stands for a NUL byte. */
#define HEAD MANIFEST_HEADER "|"
#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define TIME "t 0 0000000000000001|"
#define SAMPLE HEAD "f 0 ..a|d 0 a|f 3 a/. b|x 4 a/c|l 0 z|../t|b 5 " HASH "|b 2 " HASH "|"

static struct manifest m;
static struct problem problem;

static int parse(const char *text, size_t len)
{
	char *copy = len ? malloc(len) : NULL;

	for (size_t i = 0; i < len; i++)
		copy[i] = (char)(text[i] == '|' ? 0 : text[i]);
	manifest_fini(&m);
	return manifest_parse(&m, copy, len, &problem);
}

START_TEST(a_manifest_is_written_as_it_is_read)
{
	struct text t = { 0 };

	ck_assert_int_eq(parse(HEAD, strlen(HEAD)), 0);
	ck_assert_int_eq(parse(SAMPLE, strlen(SAMPLE)), 0);
	ck_assert(m.entry_count == 5 && m.block_count == 2 && m.bytes == 7);
	for (size_t i = 0; i < 7; i++)
		manifest_add(&t, i < 5 ? &m.entries[i] : &m.blocks[i - 5]);
	ck_assert(t.len == m.len && memcmp(t.bytes, m.text, t.len) == 0);
	text_fini(&t);
}
END_TEST

START_TEST(the_modes_are_not_part_of_the_manifest)
{
	static const char text[] = HEAD "f 0 a|" TIME "m 0 640|";

	ck_assert_int_eq(parse(text, strlen(text)), 0);
	ck_assert_uint_eq(m.len, strlen(HEAD "f 0 a|"));
	ck_assert_uint_eq(manifest_mode(&m, 0), 0640);
	ck_assert_int_eq(parse(text, strlen(HEAD "f 0 a|" TIME)), 0);
	ck_assert_uint_eq(manifest_mode(&m, 0), 0777);
}
END_TEST

START_TEST(a_malformed_manifest_is_rejected_with_the_rule)
{
	static const char *const cases[][2] = {
		{ "", "starts with" },
		{ "dtss-files 2|", "starts with" },
		{ HEAD "f 0 a", "NUL" },
		{ HEAD "|", "TYPE SIZE" },
		{ HEAD "p 0 a|", "TYPE SIZE" },
		{ HEAD "f -1 a|", "TYPE SIZE" },
		{ HEAD "f 0|", "TYPE SIZE" },
		{ HEAD "l 0 a|", "target" },
		{ HEAD "l 0 a||", "target" },
		{ HEAD "f 0 |", "relative" },
		{ HEAD "f 0 /a|", "relative" },
		{ HEAD "f 0 a/|", "relative" },
		{ HEAD "f 0 ./a|", "relative" },
		{ HEAD "f 0 a/../b|", "relative" },
		{ HEAD "f 0 a|d 0 a|", "unique" },
		{ HEAD "f 0 b|f 0 a|", "order" },
		{ HEAD "b 1 " HASH "|f 1 a|", "before the blocks" },
		{ HEAD "d 1 a|", "size 0" },
		{ HEAD "f 68719476736 a|f 1 b|", "64 GiB" },
		{ HEAD "f 1 a|f 99999999999999999999999 b|", "64 GiB" },
		{ HEAD "b 0 " HASH "|", "1 byte" },
		{ HEAD "f 2097153 a|b 2097153 " HASH "|", "2 MiB" },
		{ HEAD "f 1 a|b 1 " HASH "/|", "SHA-256" },
		{ HEAD "f 2 a|b 1 " HASH "|", "total size" },
		{ HEAD "f 0 a|m 0 600|", "TYPE SIZE" },
		{ HEAD "f 0 a|" TIME "m 0 60|", "modes" },
		{ HEAD "f 0 a|" TIME "m 0 608|", "modes" },
		{ HEAD "f 0 a|" TIME "m 0 600600|", "modes" },
		{ HEAD "f 0 a|" TIME "m 0 600|f 0 b|", "modes" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		ck_assert_msg(parse(cases[i][0], strlen(cases[i][0])) == DTSS_E_INVALID && !m.text &&
				      strstr(problem.sentence, cases[i][1]),
			      "%s: %s", cases[i][0], problem.sentence);
}
END_TEST

START_TEST(the_limits_are_exact)
{
	static char text[MANIFEST_BYTES_MAX + 1];
	size_t len = strlen(HEAD);

	ck_assert_int_eq(parse(text, (size_t)sprintf(text, HEAD "f 0 %01024d|", 0)), 0);
	ck_assert_int_eq(parse(text, (size_t)sprintf(text, HEAD "f 0 %01025d|", 0)), DTSS_E_INVALID);
	for (int i = 0; i < BUNDLE_ENTRIES_MAX; i++)
		len += (size_t)sprintf(text + len, "f 0 %06d|", i);
	ck_assert_int_eq(parse(text, len), 0);
	ck_assert_int_eq(parse(text, len + (size_t)sprintf(text + len, "f 0 a|")), DTSS_E_INVALID);
	ck_assert_int_eq(parse(text, sizeof text), DTSS_E_TOO_BIG);
}
END_TEST

/* Receivers rely on these properties. */
static int is_safe(void)
{
	uint64_t bytes = 0;
	char path[sizeof SAMPLE];

	for (size_t i = 0; i < m.entry_count; i++) {
		snprintf(path, sizeof path, "/%s/", m.entries[i].name);
		if (strstr(path, "//") || strstr(path, "/../") ||
		    !m.entries[i].target != (m.entries[i].type != RECORD_LINK))
			return 0;
		bytes += m.entries[i].size;
	}
	for (size_t i = 0; i < m.block_count; i++)
		bytes -= strlen(m.blocks[i].name) == DIGEST_LEN ? m.blocks[i].size : 0;
	return bytes == 0;
}

START_TEST(a_mutated_manifest_is_rejected_or_safe)
{
	static const char bytes[] = "||..// 019fxdlb\xff";
	int accepted = 0;

	for (unsigned seed = 0; seed < 30000; seed++) {
		struct rand r = { seed };
		char text[] = SAMPLE;

		for (unsigned i = 0; i <= seed % 3; i++)
			text[strlen(HEAD) + rand_below(&r, 60)] = bytes[rand_below(&r, sizeof bytes)];
		if (parse(text, seed % 8 ? sizeof text - 1 : (size_t)rand_below(&r, sizeof text)) != 0)
			continue;
		ck_assert_msg(is_safe(), "seed %u", seed);
		accepted++;
	}
	ck_assert_int_gt(accepted, 1000);
}
END_TEST

Suite *suite_unit_manifest(void)
{
	Suite *suite = suite_create("unit/manifest");
	TCase *tc = tcase_create("manifest");

	tcase_add_test(tc, a_manifest_is_written_as_it_is_read);
	tcase_add_test(tc, the_modes_are_not_part_of_the_manifest);
	tcase_add_test(tc, a_malformed_manifest_is_rejected_with_the_rule);
	tcase_add_test(tc, the_limits_are_exact);
	tcase_add_test(tc, a_mutated_manifest_is_rejected_or_safe);
	suite_add_tcase(suite, tc);
	return suite;
}
