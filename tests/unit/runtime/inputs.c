/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <dtss/private/inputs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

Suite *suite_unit_inputs(void);

#define REFERENCES_MAX 64
#define LINE_MAX_LEN 512

/* Replaces every reference with the same result. */
static int insert(struct inputs_result payload, struct inputs_result result, unsigned flags, char **ret_text,
		  size_t *ret_len)
{
	struct inputs_result results[REFERENCES_MAX];
	size_t at = 0, count = 0;
	uint64_t id;

	while (inputs_next_reference(payload.bytes, payload.len, &at, &id)) {
		ck_assert_uint_lt(count, REFERENCES_MAX);
		results[count++] = result;
	}
	return inputs_insert(payload.bytes, payload.len, results, count, flags, ret_text, ret_len);
}

static int gives(struct inputs_result payload, struct inputs_result result, unsigned flags,
		 struct inputs_result expected)
{
	char *text;
	size_t len;
	int is_expected;

	ck_assert_int_eq(insert(payload, result, flags, &text, &len), 0);
	is_expected = len == expected.len && memcmp(text, expected.bytes, len) == 0;
	free(text);
	return is_expected;
}

static struct inputs_result bytes_of(const char *text)
{
	return (struct inputs_result){ text, strlen(text) };
}

/* Decodes a field of the shared cases in place. */
static struct inputs_result percent_decoded(char *field)
{
	size_t len = 0;

	if (strcmp(field, "%") == 0)
		return bytes_of("");
	for (const char *at = field; *at != '\0'; at++) {
		char byte = *at;

		if (byte == '%') {
			byte = (char)strtol((const char[]){ at[1], at[2], '\0' }, NULL, 16);
			at += 2;
		}
		field[len++] = byte;
	}
	return (struct inputs_result){ field, len };
}

START_TEST(the_shared_cases_hold)
{
	const char *const source = getenv("DTSS_SOURCE");
	char path[4096], line[LINE_MAX_LEN], payload[LINE_MAX_LEN], result[LINE_MAX_LEN], expected[LINE_MAX_LEN];
	int count = 0;
	FILE *file;

	snprintf(path, sizeof path, "%s/examples/go/testdata/splice.txt", source != NULL ? source : ".");
	file = fopen(path, "r");
	ck_assert_ptr_nonnull(file);
	while (fgets(line, sizeof line, file) != NULL) {
		if (line[0] == '#')
			continue;
		ck_assert_int_eq(sscanf(line, "%511s %511s %511s", payload, result, expected), 3);
		ck_assert_msg(gives(percent_decoded(payload), percent_decoded(result), 0, percent_decoded(expected)),
			      "%s", line);
		count++;
	}
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_int_gt(count, 0);
}
END_TEST

START_TEST(a_reference_has_exact_bytes)
{
	static const char payload[] = "{\"$job\":0}{\"$job\":01}{\"$job\":}{\"$job\": 1}{\"$job\":10000000000000000000}"
				      "{\"$job\":{\"$job\":7}{\"$job\":9999999999999999999}{\"$job\":1";
	size_t at = 0;
	uint64_t id;

	ck_assert(inputs_next_reference(payload, strlen(payload), &at, &id));
	ck_assert_uint_eq(id, 7);
	ck_assert(inputs_next_reference(payload, strlen(payload), &at, &id));
	ck_assert_uint_eq(id, UINT64_C(9999999999999999999));
	ck_assert(!inputs_next_reference(payload, strlen(payload), &at, &id));
}
END_TEST

START_TEST(each_reference_needs_one_result)
{
	static const char payload[] = "[{\"$job\":2},{\"$job\":1}]";
	const struct inputs_result results[] = { bytes_of("a"), { NULL, 0 }, bytes_of("c") };
	char *text;
	size_t len;

	ck_assert_int_eq(inputs_insert(payload, strlen(payload), results, 1, 0, &text, &len), DTSS_E_INVALID);
	ck_assert_int_eq(inputs_insert(payload, strlen(payload), results, 3, 0, &text, &len), DTSS_E_INVALID);
	ck_assert_int_eq(inputs_insert(payload, strlen(payload), results, 2, 0, &text, &len), 0);
	ck_assert_uint_eq(len, strlen("[\"a\",null]"));
	ck_assert_mem_eq(text, "[\"a\",null]", len);
	free(text);
}
END_TEST

START_TEST(empty_bytes_may_be_null)
{
	const struct inputs_result none = { NULL, 0 };
	size_t len = 0;

	ck_assert(gives(none, none, 0, bytes_of("")));
	ck_assert(gives(bytes_of("{\"$job\":1}"), none, 0, bytes_of("")));
	ck_assert_int_eq(inputs_remove_zones(NULL, &len), 0);
}
END_TEST

START_TEST(nonfinite_numbers_are_json_only_on_request)
{
	const struct inputs_result payload = bytes_of("[{\"$job\":1}]"), with_nan = bytes_of("[NaN,{\"$job\":1}]");

	ck_assert(gives(payload, bytes_of("NaN"), 0, bytes_of("[\"NaN\"]")));
	ck_assert(gives(payload, bytes_of("NaN"), INPUTS_ALLOW_NONFINITE, bytes_of("[NaN]")));
	ck_assert(gives(with_nan, bytes_of("1,2"), INPUTS_ALLOW_NONFINITE, bytes_of("[NaN,\"1,2\"]")));
}
END_TEST

START_TEST(the_largest_result_may_have_any_depth)
{
	static char deep[DTSS_RESULT_LEN_MAX + 2];

	memset(deep, '[', sizeof deep / 2);
	memset(deep + sizeof deep / 2, ']', sizeof deep / 2);
	ck_assert(gives(bytes_of("[{\"$job\":1}]"), (struct inputs_result){ deep + 1, sizeof deep - 2 }, 0,
			(struct inputs_result){ deep, sizeof deep }));
}
END_TEST

START_TEST(the_size_limit_is_exact)
{
	const struct inputs_result result = { calloc(1, INPUTS_BYTES_MAX), INPUTS_BYTES_MAX - 1 };
	char *text;
	size_t len;

	ck_assert_ptr_nonnull(result.bytes);
	ck_assert_int_eq(insert(bytes_of("xy{\"$job\":1}"), result, 0, &text, &len), DTSS_E_TOO_BIG);
	ck_assert_int_eq(insert(bytes_of("x{\"$job\":1}"), result, 0, &text, &len), 0);
	ck_assert_uint_eq(len, INPUTS_BYTES_MAX);
	free(text);
	free((void *)result.bytes);
}
END_TEST

static const char *const zone_cases[][2] = {
	{ "{\"a[Z][_dtss=1]\":[\"b[Z][_dtss=1]\",\"c[Z]\"]}\n", "{\"a\":[\"b\",\"c[Z]\"]}\n" },
	{ "[\"a][_dtss=1]\",\"b[Z][_dtss=1]\"]", "[\"a][_dtss=1]\",\"b\"]" },
	{ "\"a[Z][_dtss=1] \"", "\"a[Z][_dtss=1] \"" },
	{ "not JSON: \"a[Z][_dtss=1]\"", "not JSON: \"a[Z][_dtss=1]\"" },
};

START_TEST(only_marked_zones_in_json_are_removed)
{
	char result[LINE_MAX_LEN];
	size_t len = (size_t)snprintf(result, sizeof result, "%s", zone_cases[_i][0]);

	ck_assert_int_eq(inputs_remove_zones(result, &len), 0);
	result[len] = '\0';
	ck_assert_str_eq(result, zone_cases[_i][1]);
}
END_TEST

Suite *suite_unit_inputs(void)
{
	Suite *suite = suite_create("unit/inputs");
	TCase *tcase = tcase_create("inputs");

	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, the_shared_cases_hold);
	tcase_add_test(tcase, a_reference_has_exact_bytes);
	tcase_add_test(tcase, each_reference_needs_one_result);
	tcase_add_test(tcase, empty_bytes_may_be_null);
	tcase_add_test(tcase, nonfinite_numbers_are_json_only_on_request);
	tcase_add_test(tcase, the_largest_result_may_have_any_depth);
	tcase_add_test(tcase, the_size_limit_is_exact);
	tcase_add_loop_test(tcase, only_marked_zones_in_json_are_removed, 0, sizeof zone_cases / sizeof zone_cases[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
