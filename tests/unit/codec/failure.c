/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "support/rand.h"

Suite *suite_unit_failure(void);

#define MASK "\xe2\x80\xa6"

static const char *const command[] = { "convert", "a.png" };
static struct dtss_task_spec spec;
static struct dtss_attempt_view attempt;
static struct dtss_task_view task;

static void begin(void)
{
	spec = (struct dtss_task_spec){ .size = sizeof spec, .name = "parse" };
	attempt = (struct dtss_attempt_view){ .state = DTSS_ATTEMPT_ENDED,
					      .outcome = { DTSS_CAUSE_EXIT, 1, 0, 0, NULL } };
	task = (struct dtss_task_view){ .state = DTSS_TASK_FAILED,
					.cause = DTSS_CAUSE_EXIT,
					.spec = &spec,
					.attempts = &attempt,
					.attempt_count = 1 };
}

static struct dtss_failure failure_of(const char *detail)
{
	struct dtss_failure failure = { .size = sizeof failure };

	attempt.outcome.detail = detail;
	ck_assert_int_eq(dtss_task_failure(&task, &failure), 1);
	return failure;
}

static int has_error(void)
{
	struct dtss_failure failure = { .size = sizeof failure };

	return dtss_task_failure(&task, &failure);
}

/* NULL: the two belong to different groups. */
static const char *const pairs[][3] = {
	{ "KeyError: 'title'", "KeyError: 'title'", "KeyError: 'title'" },
	{ "KeyError: 'title'", "KeyError: 'a b'", "KeyError: '" MASK "'" },
	{ "KeyError: 'title'", "ValueError: 'title'", NULL },
	{ "int() with base 10: 'x'", "int() with base 10: \"it's\"", "int() with base 10: '" MASK "'" },
	{ "can't read row 7", "can't read row -12.5", "can't read row " MASK },
	{ "can't read row 7", "can't write row 7", NULL },
	{ "no customer c-3003", "no customer 550e8400-e29b-41d4-a716-446655440000", "no customer " MASK },
	{ "dial tcp 10.0.0.1:80: refused", "dial tcp 10.0.0.2:443: refused", "dial tcp " MASK ": refused" },
	{ "open /in/a.txt: no such file", "open /b: no such file", "open " MASK ": no such file" },
	{ "GET http://a/b?c=d failed", "GET https://e/f failed", "GET " MASK " failed" },
	{ "no user ann@example.org.", "no user bo@example.org.", "no user " MASK "." },
	{ "missing [1, 2, 3]", "missing [4]", "missing [" MASK "]" },
	{ "psycopg2.errors.UniqueViolation: x", "psycopg2.errors.DeadlockDetected: x", NULL },
	{ "bad b'\\'1'", "bad b'two'", "bad " MASK },
	{ "cut 'in the midd", "cut 'here'", "cut '" MASK "'" },
	{ "usage=1KiB,2ms; oops", "warn=left_files; oops", "oops" },
};

START_TEST(values_are_masked_unless_the_group_shares_them)
{
	struct dtss_failure a = failure_of(pairs[_i][0]);
	const struct dtss_failure b = failure_of(pairs[_i][1]);

	ck_assert_int_eq(a.fingerprint == b.fingerprint, pairs[_i][2] != NULL);
	for (int round = 0; round < 2 && pairs[_i][2]; round++) {
		dtss_failure_merge(&a, &b);
		ck_assert_str_eq(a.message, pairs[_i][2]);
	}
}
END_TEST

START_TEST(names_and_allowed_failures_are_grouped_apart)
{
	const uint64_t first = failure_of("oops").fingerprint;

	spec.allow_failure = 1;
	ck_assert_uint_ne(failure_of("oops").fingerprint, first);
	begin();
	spec.name = "other";
	ck_assert_uint_ne(failure_of("oops").fingerprint, first);
}
END_TEST

START_TEST(a_command_is_grouped_by_its_status)
{
	struct dtss_failure a, b;

	spec.argv = command;
	spec.argc = 2;
	a = failure_of("last words: no such table");
	b = failure_of("last words: disk full");
	ck_assert_str_eq(a.message, "exit status 1: no such table");
	ck_assert_uint_eq(a.fingerprint, b.fingerprint);
	dtss_failure_merge(&a, &b);
	ck_assert_str_eq(a.message, "exit status 1");
	attempt.outcome.exit_code = 2;
	ck_assert_uint_ne(failure_of(NULL).fingerprint, a.fingerprint);
	attempt.outcome = (struct dtss_outcome){ .cause = DTSS_CAUSE_SIGNAL, .signal = 9 };
	ck_assert_str_eq(failure_of(NULL).message, "killed by signal 9");
}
END_TEST

START_TEST(only_a_failure_is_an_error)
{
	struct dtss_failure small = { .size = sizeof small - 1 };

	ck_assert_int_eq(dtss_task_failure(&task, &small), DTSS_E_INVALID);
	task.state = DTSS_TASK_DELAYED;
	ck_assert_str_eq(failure_of("oops").message, "oops");
	ck_assert_int_eq(dtss_outcome_set_control(&attempt.outcome, DTSS_CONTROL_SNOOZE, 1000), 0);
	ck_assert_int_eq(has_error(), 0);
	attempt.outcome = (struct dtss_outcome){ .cause = DTSS_CAUSE_LOST };
	ck_assert_int_eq(has_error(), 0);
	task.state = DTSS_TASK_QUARANTINED;
	task.cause = DTSS_CAUSE_LOST_MAX;
	ck_assert_uint_eq(failure_of(NULL).reason, DTSS_REASON_LOST_MAX);
	attempt.outcome.cause = DTSS_CAUSE_EXIT;
	task.state = DTSS_TASK_SUCCEEDED;
	ck_assert_int_eq(has_error(), 0);
	task = (struct dtss_task_view){ .state = DTSS_TASK_FAILED, .cause = DTSS_CAUSE_DEPENDENCY, .spec = &spec };
	ck_assert_int_eq(has_error(), 0);
}
END_TEST

START_TEST(a_sensor_that_gives_up_says_so)
{
	spec.check_every_ms = 1000;
	task.cause = DTSS_CAUSE_TIMEOUT;
	ck_assert_uint_eq(failure_of(NULL).reason, DTSS_REASON_GAVE_UP);
}
END_TEST

static int has_argument(const char *payload, size_t len, const char *arg)
{
	const struct dtss_task_query query = { .size = sizeof query, .arg = arg };

	spec.payload = payload;
	spec.payload_len = len;
	return dtss_task_query_match(&query, &task);
}

START_TEST(an_argument_matches_as_a_whole)
{
	static const char payload[] =
		" {\"doc\": \"d-1\", \"n\":12,\"who\":\"\\u00fc\\ud83d\\ude00\\n\", \"order\":{\"id\":7,\"items\":[\"x\",null]},"
		"\"url\":\"http:\\/\\/a?b=c\",\"empty\":\"\"}\r \t\r";
	static const char *const found[] = {
		"doc=d-1", "d-1",     "n=12", "12",           "who=\xc3\xbc\xf0\x9f\x98\x80\n",
		"order=7", "order=x", "null", "http://a?b=c", "url=http://a?b=c",
		"empty="
	};
	static const char *const missing[] = { "doc",  "d",        "doc=d-", "n=1",   "n=d-1",
					       "id=7", "order=id", "doc=",   "doc=12" };

	for (size_t i = 0; i < sizeof found / sizeof found[0]; i++)
		ck_assert_msg(has_argument(payload, sizeof payload - 1, found[i]), "%s", found[i]);
	for (size_t i = 0; i < sizeof missing / sizeof missing[0]; i++)
		ck_assert_msg(!has_argument(payload, sizeof payload - 1, missing[i]), "%s", missing[i]);
	spec.argv = command;
	spec.argc = 2;
	ck_assert(has_argument(NULL, 0, "a.png") && !has_argument(NULL, 0, "convert"));
}
END_TEST

/* Each text has exactly its own size, so that the sanitizer sees a read beyond it. */
START_TEST(any_bytes_are_safe)
{
	static const char alphabet[] = "\"\"\\\\u'd80 1,.:/{}[]=b\xe2\x80\xa6";
	struct rand seed = { 1 };

	for (int round = 0; round < 20000; round++) {
		const size_t len = 1 + rand_next(&seed) % (round % 50 ? 12 : DTSS_DETAIL_LEN_MAX);
		char *text = malloc(len);
		struct dtss_failure a, b;

		for (size_t i = 0; i < len; i++)
			text[i] = alphabet[rand_next(&seed) % (sizeof alphabet - 1)];
		ck_assert(!has_argument(text, len, "absent=value"));
		text[len - 1] = '\0';
		a = failure_of(text);
		for (char *one = text; (one = strchr(one, '1'));)
			*one = '2';
		b = failure_of(text);
		ck_assert_uint_eq(a.fingerprint, b.fingerprint);
		dtss_failure_merge(&a, &b);
		ck_assert_uint_le(strlen(a.message), DTSS_FAILURE_LEN_MAX);
		free(text);
	}
}
END_TEST

Suite *suite_unit_failure(void)
{
	Suite *s = suite_create("unit_failure");
	TCase *t = tcase_create("failure");

	tcase_add_checked_fixture(t, begin, NULL);
	tcase_set_timeout(t, 60);
	tcase_add_loop_test(t, values_are_masked_unless_the_group_shares_them, 0, sizeof pairs / sizeof pairs[0]);
	tcase_add_test(t, names_and_allowed_failures_are_grouped_apart);
	tcase_add_test(t, a_command_is_grouped_by_its_status);
	tcase_add_test(t, only_a_failure_is_an_error);
	tcase_add_test(t, a_sensor_that_gives_up_says_so);
	tcase_add_test(t, an_argument_matches_as_a_whole);
	tcase_add_test(t, any_bytes_are_safe);
	suite_add_tcase(s, t);
	return s;
}
