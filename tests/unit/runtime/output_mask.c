/* SPDX-License-Identifier: MIT */
/* The mask gives the same text wherever the writes are split. */
#include <check.h>
#include <string.h>
#include "runtime/output/output.h"

Suite *suite_unit_output_mask(void);

static const struct {
	const char *secret, *text, *masked;
} mask_cases[] = {
	{ "secret", "a secret, secretsecret and secre", "a ***, ****** and secre" },
	{ "aab", "aaab aaaab aa", "a*** aa*** aa" },
	{ "abac", "ababac abaabac", "ab*** aba***" },
	{ "x", "axxb", "a******b" },
	{ NULL, "a secret", "a secret" },
};

static void collect(void *ctx, const char *text, size_t len)
{
	if (len > 0)
		strncat(ctx, text, len);
}

START_TEST(a_secret_is_masked_across_writes)
{
	const char *text = mask_cases[_i].text;
	const size_t len = strlen(text);

	for (size_t first = 0; first <= len; first++) {
		for (size_t second = first; second <= len; second++) {
			char masked[64] = "";
			struct hub_mask mask = { .secret = mask_cases[_i].secret, .put = collect, .ctx = masked };

			hub_mask_feed(&mask, text, first);
			hub_mask_feed(&mask, text + first, second - first);
			hub_mask_feed(&mask, text + second, len - second);
			hub_mask_flush(&mask);
			ck_assert_str_eq(masked, mask_cases[_i].masked);
		}
	}
}
END_TEST

Suite *suite_unit_output_mask(void)
{
	Suite *suite = suite_create("unit/output_mask");
	TCase *tcase = tcase_create("mask");

	tcase_add_loop_test(tcase, a_secret_is_masked_across_writes, 0, sizeof mask_cases / sizeof mask_cases[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
