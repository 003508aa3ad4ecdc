/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include "codec/spec.h"

/* The fields for limits, debounce, fair share, preferences and headers: their validation and their encoding. */

Suite *suite_unit_spec_sharing(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define SPEC(...)                                                                                                      \
	{                                                                                                              \
		.size = sizeof(struct dtss_task_spec), __VA_ARGS__                                                     \
	}
#define CONCURRENCY(count, ...)                                                                                        \
	.concurrency = (const struct dtss_resource[]){ __VA_ARGS__ }, .concurrency_count = (count)
#define RATE(...) .rates = (const struct dtss_rate[]){ { __VA_ARGS__ } }, .rate_count = 1
#define HEADER(...) .headers = (const struct dtss_pair[]){ { __VA_ARGS__ } }, .header_count = 1

static const char *const tags[] = { "a", "a", "" };

START_TEST(each_mistake_names_its_field)
{
	const struct {
		const char *field;
		struct dtss_task_spec spec;
	} mistakes[] = {
		{ "concurrency", SPEC(CONCURRENCY(1, { "db", 0 })) },
		{ "concurrency", SPEC(CONCURRENCY(1, { "db", DTSS_LIMIT_MAX + 1 })) },
		{ "concurrency", SPEC(CONCURRENCY(1, { "", 1 })) },
		{ "concurrency", SPEC(CONCURRENCY(1, { NULL, 1 })) },
		{ "concurrency", SPEC(CONCURRENCY(1, { "a\nb", 1 })) },
		{ "concurrency", SPEC(CONCURRENCY(2, { "db", 1 }, { "db", 2 })) },
		{ "concurrency", SPEC(CONCURRENCY(DTSS_LIMIT_KEYS_MAX + 1, { "db", 1 })) },
		{ "concurrency", SPEC(.concurrency_count = 1) },
		{ "rate", SPEC(RATE("api", 0, 1000, 1)) },
		{ "rate", SPEC(RATE("api", 1, 0, 1)) },
		{ "rate", SPEC(RATE("api", 1, 1, DTSS_LIMIT_MAX + 1)) },
		{ "rate", SPEC(RATE("api", 1, DTSS_DURATION_MS_MAX, 2)) },
		{ "rate", SPEC(RATE(NULL, 1, 1000, 1)) },
		{ "debounce", SPEC(.debounce_ms = 1) },
		{ "debounce", SPEC(.debounce = "", .debounce_ms = 1) },
		{ "debounce", SPEC(.debounce = "k", .debounce_ms = 1, .array = "1-2") },
		{ "debounce", SPEC(.debounce = "k", .debounce_ms = 1, .awaits = "go") },
		{ "debounce", SPEC(.debounce = "k", .debounce_ms = 1, .after_group = "g") },
		{ "debounce_ms", SPEC(.debounce = "k") },
		{ "debounce_max_ms", SPEC(.debounce = "k", .debounce_ms = 2, .debounce_max_ms = 1) },
		{ "fair_key", SPEC(.fair_key = "") },
		{ "prefer_tags", SPEC(.prefer_tags = tags, .prefer_tag_count = 2) },
		{ "avoid_tags", SPEC(.avoid_tags = tags + 2, .avoid_tag_count = 1) },
		{ "avoid_tags", SPEC(.avoid_tags = tags, .avoid_tag_count = 1, .tags = tags, .tag_count = 1) },
		{ "avoid_tags",
		  SPEC(.avoid_tags = tags, .avoid_tag_count = 1, .prefer_tags = tags, .prefer_tag_count = 1) },
		{ "headers", SPEC(HEADER("", "v")) },
		{ "headers", SPEC(HEADER("n", NULL)) },
	};
	struct dtss_problem problem;

	for (size_t i = 0; i < LENGTH(mistakes); i++) {
		ck_assert_msg(dtss_spec_check(&mistakes[i].spec, &problem) < 0, "mistake %zu was accepted", i);
		ck_assert_str_eq(problem.field, mistakes[i].field);
	}
}
END_TEST

START_TEST(a_debounced_run_of_a_schedule_may_wait_for_the_previous_run)
{
	static const struct dtss_pair labels[] = { { "schedule", "s" }, { "slot", "2026-01-01T00:00:00Z" } };
	const struct dtss_task_spec run =
		SPEC(.debounce = "k", .debounce_ms = 1, .after_group = "s@1", .labels = labels, .label_count = 2);

	ck_assert_int_eq(dtss_spec_check(&run, NULL), 0);
}
END_TEST

START_TEST(a_key_compares_the_limits_but_not_the_headers)
{
	const struct dtss_task_spec first =
		SPEC(.key = "k", CONCURRENCY(2, { "a", 1 }, { "b", 2 }), RATE("r", 1, 5, 0), HEADER("n", "1"));
	const struct dtss_task_spec same = SPEC(.key = "k", CONCURRENCY(2, { "b", 2 }, { "a", 1 }), RATE("r", 1, 5, 1));
	const struct dtss_task_spec other =
		SPEC(.key = "k", CONCURRENCY(2, { "a", 1 }, { "b", 3 }), RATE("r", 1, 5, 1));
	const struct dtss_time now = { 1, 1 };
	struct dtss_sched *s;
	dtss_task_id id;

	ck_assert_int_eq(dtss_sched_create(&s, NULL, dtss_mem_libc()), 0);
	ck_assert_int_eq(dtss_sched_lead(s, now, 1), 0);
	ck_assert_int_eq(dtss_sched_submit(s, now, &first, &id), 0);
	ck_assert_int_eq(dtss_sched_submit(s, now, &same, &id), 1);
	ck_assert_int_eq(dtss_sched_submit(s, now, &other, &id), DTSS_E_CONFLICT);
	dtss_sched_destroy(s);
}
END_TEST

/* Encodings are compared in place of specifications, so each specification must have only one. */
START_TEST(a_changed_byte_gives_another_specification_or_an_error)
{
	const struct dtss_task_spec spec =
		SPEC(CONCURRENCY(2, { "a", 1 }, { "b", 2 }), RATE("r", 1, 5, 1), HEADER("n", ""), .fair_key = "f");
	uint8_t bytes[512], again[sizeof bytes];
	const size_t len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	struct dtss_task_spec *decoded;

	ck_assert_uint_le(len, sizeof bytes);
	for (size_t bit = (size_t)8 * SPEC_STRINGS_AT; bit < 8 * len; bit++) {
		bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
		wire_seal(bytes, len);
		if (dtss_spec_decode(bytes, len, dtss_mem_libc(), &decoded) == 0) {
			ck_assert_uint_eq(dtss_spec_encode(decoded, again, sizeof again), len);
			ck_assert_mem_eq(again, bytes, len);
			dtss_spec_free(decoded, dtss_mem_libc());
		}
		bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
	}
}
END_TEST

Suite *suite_unit_spec_sharing(void)
{
	Suite *s = suite_create("unit/spec_sharing");
	TCase *tc = tcase_create("spec_sharing");

	tcase_add_test(tc, each_mistake_names_its_field);
	tcase_add_test(tc, a_key_compares_the_limits_but_not_the_headers);
	tcase_add_test(tc, a_changed_byte_gives_another_specification_or_an_error);
	tcase_add_test(tc, a_debounced_run_of_a_schedule_may_wait_for_the_previous_run);
	suite_add_tcase(s, tc);
	return s;
}
