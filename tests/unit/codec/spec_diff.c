/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "codec/spec.h"
#include "support/codec/codec_samples.h"

Suite *suite_unit_spec_diff(void);

static void assert_only(const struct dtss_task_spec *a, const struct dtss_task_spec *b, const char *field,
			const char *member)
{
	for (int swap = 0; swap < 2; swap++) {
		struct dtss_difference found[2];

		ck_assert_uint_eq(dtss_spec_diff(swap ? b : a, swap ? a : b, 0, found, 2), 1);
		ck_assert_str_eq(found[0].field, field);
		ck_assert_pstr_eq(found[0].member, member);
	}
}

/* Every field has bytes in the encoding, so a field that the comparison forgets fails here. */
START_TEST(every_change_of_the_encoding_is_a_difference)
{
	uint8_t bytes[CODEC_SAMPLE_BYTES], changed[CODEC_SAMPLE_BYTES];
	size_t compared = 0;

	for (size_t i = 0; i < codec_sample_count; i++) {
		const size_t len = codec_samples[i].encode(bytes, sizeof bytes);
		struct dtss_task_spec *a, *b;

		if (strncmp(codec_samples[i].name, "spec", 4) != 0)
			continue;
		ck_assert_int_eq(dtss_spec_decode(bytes, len, dtss_mem_libc(), &a), DTSS_OK);
		ck_assert_uint_eq(dtss_spec_diff(a, a, 0, NULL, 0), 0);
		for (size_t bit = (size_t)WIRE_HEADER * 8; bit < len * 8; bit++) {
			memcpy(changed, bytes, len);
			changed[bit / 8] ^= (uint8_t)(1U << bit % 8);
			if (spec_decode(changed, len, dtss_mem_libc(), &b) != DTSS_OK)
				continue;
			if (dtss_spec_diff(a, b, 0, NULL, 0) == 0)
				ck_abort_msg("%s: a change of byte %zu is not reported", codec_samples[i].name,
					     bit / 8);
			dtss_spec_free(b, dtss_mem_libc());
			compared++;
		}
		dtss_spec_free(a, dtss_mem_libc());
	}
	ck_assert_uint_gt(compared, 1000);
}
END_TEST

START_TEST(order_repetition_and_defaults_are_no_difference)
{
	static const char *const tags[] = { "a", "b" }, *const shuffled[] = { "b", "a", "b" };
	static const struct dtss_pair env[] = { { "A", "1" }, { "B", "2" } },
				      swapped[] = { { "B", "2" }, { "A", "1" } };
	static const struct dtss_rate rate = { "r", 1, 1000, 0 }, burst = { "r", 1, 1000, 1 };
	struct dtss_task_spec a = { .size = sizeof a, .tags = tags, .tag_count = 2, .env = env, .env_count = 2 }, b = a;

	a.rates = &rate;
	b.rates = &burst;
	a.rate_count = b.rate_count = 1;
	b.tags = shuffled;
	b.tag_count = 3;
	b.env = swapped;
	b.queue = "default";
	b.retry.attempts_max = 1;
	ck_assert_uint_eq(dtss_spec_diff(&a, &b, 0, NULL, 0), 0);
}
END_TEST

START_TEST(the_field_and_its_member_are_named)
{
	static const struct dtss_pair env[] = { { "A", "1" }, { "B", "2" } }, other[] = { { "A", "1" }, { "B", "3" } };
	static const struct dtss_retry_rule rule = { 0, DTSS_RETRY_FAIL, 3, 3 };
	const struct dtss_task_spec a = { .size = sizeof a, .env = env, .env_count = 2 };
	struct dtss_task_spec b = a;

	b.env = other;
	assert_only(&a, &b, "env", "B");
	b.env_count = 1;
	assert_only(&a, &b, "env", "B");
	b = a;
	b.retry.rules = &rule;
	b.retry.rule_count = 1;
	assert_only(&a, &b, "retry", "rules");
	b = a;
	b.headers = env;
	b.header_count = 1;
	assert_only(&a, &b, "headers", "A");
	ck_assert_uint_eq(dtss_spec_diff(&a, &b, DTSS_DIFF_KEY, NULL, 0), 0);
}
END_TEST

Suite *suite_unit_spec_diff(void)
{
	Suite *suite = suite_create("unit/spec_diff");
	TCase *tc = tcase_create("spec_diff");

	tcase_add_test(tc, every_change_of_the_encoding_is_a_difference);
	tcase_add_test(tc, order_repetition_and_defaults_are_no_difference);
	tcase_add_test(tc, the_field_and_its_member_are_named);
	suite_add_tcase(suite, tc);
	return suite;
}
