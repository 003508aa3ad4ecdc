/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "codec/request.h"
#include "codec/spec.h"
#include "support/codec/codec_samples.h"

Suite *suite_unit_spec_owner(void);

static uint8_t bytes[CODEC_SAMPLE_BYTES], other[CODEC_SAMPLE_BYTES];

static void assert_rejected(const struct dtss_task_spec *spec, int code, const char *field, const char *words)
{
	struct dtss_problem problem;

	ck_assert_int_eq(dtss_spec_check(spec, &problem), code);
	ck_assert_str_eq(problem.field, field);
	ck_assert_msg(strstr(problem.expected, words) != NULL, "%s", problem.expected);
}

START_TEST(both_fields_survive_encoding)
{
	struct dtss_task_spec spec = sample_spec, *decoded;
	size_t len;

	spec.owner = "alice";
	spec.secrets = (const char *const[]){ "b_2", "A" };
	spec.secret_count = 2;
	len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	ck_assert_str_eq(spec_owner(bytes, len), "alice");
	ck_assert_int_eq(dtss_spec_decode(bytes, len, dtss_mem_libc(), &decoded), 0);
	ck_assert_str_eq(decoded->owner, "alice");
	ck_assert_uint_eq(decoded->secret_count, 2);
	ck_assert_str_eq(decoded->secrets[0], "A");
	ck_assert_str_eq(decoded->secrets[1], "b_2");
	dtss_spec_free(decoded, dtss_mem_libc());
}
END_TEST

START_TEST(empty_values_keep_the_old_bytes)
{
	struct dtss_task_spec spec = sample_spec;
	size_t len = dtss_spec_encode(&spec, bytes, sizeof bytes);

	spec.owner = "";
	spec.secrets = (const char *const[]){ "UNUSED" };
	ck_assert_uint_eq(dtss_spec_encode(&spec, other, sizeof other), len);
	ck_assert_mem_eq(bytes, other, len);
	ck_assert_ptr_null(spec_owner(bytes, len));
}
END_TEST

START_TEST(an_owner_is_a_short_printable_name)
{
	char name[DTSS_OWNER_LEN_MAX + 2] = "";
	struct dtss_task_spec spec = { .size = sizeof spec, .owner = "a\037b" };

	assert_rejected(&spec, DTSS_E_INVALID, "owner", "control characters");
	spec.owner = memset(name, 'o', DTSS_OWNER_LEN_MAX + 1);
	assert_rejected(&spec, DTSS_E_TOO_BIG, "owner", "255 bytes");
	spec.owner++;
	ck_assert_int_eq(dtss_spec_check(&spec, NULL), 0);
}
END_TEST

static const char *const bad_secrets[][2] = {
	{ NULL, "variable name" }, { "", "variable name" },     { "A=b", "without a value" },
	{ "1A", "variable name" }, { "../A", "variable name" }, { "DTSS_TOKEN", "reserved prefix" },
	{ "HOME", "also in env" }, { "FIRST", "unique" },
};

START_TEST(a_secret_is_an_unused_variable_name)
{
	struct dtss_task_spec spec = sample_spec;

	spec.env = &(struct dtss_pair){ "HOME", "/" };
	spec.env_count = 1;
	spec.secrets = (const char *const[]){ "FIRST", bad_secrets[_i][0] };
	spec.secret_count = 2;
	assert_rejected(&spec, DTSS_E_INVALID, "secrets", bad_secrets[_i][1]);
}
END_TEST

START_TEST(secrets_are_limited_and_need_a_command)
{
	char names[DTSS_SECRETS_MAX + 1][DTSS_SECRET_NAME_LEN_MAX + 2];
	const char *secrets[DTSS_SECRETS_MAX + 1];
	struct dtss_task_spec spec = sample_spec;

	for (int i = 0; i <= DTSS_SECRETS_MAX; i++) {
		(void)snprintf(names[i], sizeof names[i], "S%0*d", DTSS_SECRET_NAME_LEN_MAX - 1, i);
		secrets[i] = names[i];
	}
	spec.secrets = secrets;
	spec.secret_count = DTSS_SECRETS_MAX + 1;
	assert_rejected(&spec, DTSS_E_TOO_BIG, "secrets", "at most 32");
	spec.secret_count--;
	ck_assert_int_eq(dtss_spec_check(&spec, NULL), 0);
	spec.argc = 0;
	assert_rejected(&spec, DTSS_E_INVALID, "secrets", "argv");
	memcpy(names[0] + DTSS_SECRET_NAME_LEN_MAX, "x", 2);
	assert_rejected(&spec, DTSS_E_TOO_BIG, "secrets", "128 bytes");
}
END_TEST

START_TEST(a_query_by_owner_crosses_the_link_and_matches_exactly)
{
	struct dtss_task_query query = { .size = sizeof query, .owner = "alice" };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_FIND, .u.find = &query }, *got;
	struct dtss_task_spec spec = { .size = sizeof spec };
	const struct dtss_task_view view = { .state = DTSS_TASK_READY, .spec = &spec };

	ck_assert_int_eq(request_decode(bytes, request_encode(&request, bytes, sizeof bytes), dtss_mem_libc(), &got),
			 0);
	ck_assert(!dtss_task_query_match(got->u.find, &view));
	spec.owner = "alice2";
	ck_assert(!dtss_task_query_match(got->u.find, &view));
	spec.owner = "alice";
	ck_assert(dtss_task_query_match(got->u.find, &view));
	request_free(got, dtss_mem_libc());
}
END_TEST

Suite *suite_unit_spec_owner(void)
{
	Suite *s = suite_create("unit/spec_owner");
	TCase *tc = tcase_create("spec_owner");

	tcase_add_test(tc, both_fields_survive_encoding);
	tcase_add_test(tc, empty_values_keep_the_old_bytes);
	tcase_add_test(tc, an_owner_is_a_short_printable_name);
	tcase_add_loop_test(tc, a_secret_is_an_unused_variable_name, 0, sizeof bad_secrets / sizeof bad_secrets[0]);
	tcase_add_test(tc, secrets_are_limited_and_need_a_command);
	tcase_add_test(tc, a_query_by_owner_crosses_the_link_and_matches_exactly);
	suite_add_tcase(s, tc);
	return s;
}
