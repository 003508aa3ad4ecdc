/* SPDX-License-Identifier: MIT */
/* A retry that changes its task, and the filter by argument: who may use them, and what they keep. */
#include <check.h>
#include <string.h>
#include "support/callers.h"

Suite *suite_unit_access_change(void);

static const struct dtss_retry_change new_args = { .size = sizeof new_args, .payload = "{\"a\":2}", .payload_len = 7 };

static void begin(void)
{
	callers_open(CALLERS_IN_PROCESS);
}

static struct dtss_task_spec job(void)
{
	return (struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec),
					.name = "f",
					.queue = "a",
					.payload = "{\"a\":1}",
					.payload_len = 7 };
}

static int change_as(const struct dtss_principal *p, dtss_task_id id, const struct dtss_retry_change *change)
{
	return ask_as(p, (struct dtss_request){ .type = DTSS_REQUEST_RETRY, .u.task = id, .change = change });
}

static const char *payload_of(dtss_task_id id)
{
	static char text[16];
	const struct dtss_task_spec *spec = task_unredacted(id)->spec;

	memset(text, 0, sizeof text);
	return memcpy(text, spec->payload, spec->payload_len);
}

START_TEST(only_the_owner_or_an_admin_changes_arguments)
{
	const struct dtss_task_spec spec = job();
	const dtss_task_id id = finished_as(&as_alice, &spec), second = finished_as(&as_alice, &spec);

	assert_problem(change_as(&as_operator, id, &new_args), DTSS_E_DENIED, "args", "owner or an admin");
	ck_assert_int_eq(change_as(&as_bob, id, &new_args), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(change_as(&as_reader, id, &new_args), DTSS_E_DENIED);
	ck_assert_int_eq(change_as(&as_alice, id, &new_args), 0);
	ck_assert_str_eq(payload_of(callers.answer.u.retry), "{\"a\":2}");
	ck_assert_str_eq(payload_of(id), "{\"a\":1}");
	ck_assert_int_eq(change_as(&as_admin, second, &new_args), 0);
	ck_assert_str_eq(task_unredacted(callers.answer.u.retry)->spec->owner, "alice");
}
END_TEST

START_TEST(an_operator_changes_limits_within_the_caps)
{
	const struct dtss_resource old[] = { { "cpu", 1000 }, { "memory", 10 } }, more = { "memory", 20 };
	const struct dtss_queue_settings cap = { .size = sizeof cap,
						 .queue = "a",
						 .fields = DTSS_SHARE_POLICY,
						 .policy = { .set = 1 << DTSS_QUEUE_MAX_TIMEOUT,
							     .values[DTSS_QUEUE_MAX_TIMEOUT] = 5000 } };
	struct dtss_retry_change change = {
		.size = sizeof change, .resources = &more, .resource_count = 1, .timeout_ms = 5001, .attempts_max = 4
	};
	struct dtss_task_spec spec = job();
	const struct dtss_task_spec *retry;
	dtss_task_id id;

	spec.resources = old;
	spec.resource_count = 2;
	spec.timeout_ms = 9000; /* It is above the cap too, but the change replaces it. */
	id = finished_as(&as_alice, &spec);
	ck_assert_int_eq(
		ask_as(NULL, (struct dtss_request){ .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &cap }), 0);
	ck_assert_int_eq(change_as(&as_operator, id, &change), DTSS_E_INVALID);
	change.timeout_ms = 5000;
	ck_assert_int_eq(change_as(&as_operator, id, &change), 0);
	retry = task_unredacted(callers.answer.u.retry)->spec;
	ck_assert(retry->timeout_ms == 5000 && retry->retry.attempts_max == 4 && retry->resource_count == 2);
	ck_assert(retry->resources[0].amount == 1000 && retry->resources[1].amount == 20);
}
END_TEST

START_TEST(a_key_still_matches_the_submission_and_a_unique_one_is_dropped)
{
	struct dtss_task_spec spec = job();
	dtss_task_id retry;

	spec.key = "k";
	ck_assert_int_eq(change_as(&as_alice, finished_as(&as_alice, &spec), &new_args), 0);
	retry = callers.answer.u.retry;
	ck_assert_uint_eq(submit_as(&as_alice, &spec).v, retry.v);
	callers_restart();
	ck_assert_uint_eq(submit_as(&as_alice, &spec).v, retry.v);
	spec.key = "u";
	spec.flags = DTSS_SPEC_UNIQUE;
	ck_assert_int_eq(change_as(&as_alice, finished_as(&as_alice, &spec), &new_args), 0);
	retry = callers.answer.u.retry;
	ck_assert_ptr_null(task_unredacted(retry)->spec->key);
	ck_assert_uint_gt(submit_as(&as_alice, &spec).v, retry.v);
}
END_TEST

START_TEST(a_change_that_cannot_apply_is_refused)
{
	static const char *const argv[] = { "true" };
	const struct dtss_pair fixed = { DTSS_LABEL_FIXED_TIMEOUT, "signal" };
	const struct dtss_retry_change longer = { .size = sizeof longer, .timeout_ms = 1000 };
	struct dtss_task_spec spec = job();
	dtss_task_id id = finished_as(&as_alice, &spec);

	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_RETRY, id), 0);
	assert_problem(change_as(&as_alice, id, &new_args), DTSS_E_STATE, "id", "its retry, task 2");
	ck_assert_int_eq(change_as(&as_alice, (dtss_task_id){ 2 }, &new_args), DTSS_E_STATE);
	spec.argv = argv;
	spec.argc = 1;
	spec.labels = &fixed;
	spec.label_count = 1;
	id = finished_as(&as_alice, &spec);
	assert_problem(change_as(&as_alice, id, &new_args), DTSS_E_INVALID, "args", "command");
	assert_problem(change_as(&as_alice, id, &longer), DTSS_E_STATE, "labels", DTSS_LABEL_FIXED_TIMEOUT);
	ck_assert_uint_eq(task_newest().v, id.v);
}
END_TEST

START_TEST(the_filter_by_argument_shows_nothing_of_others)
{
	struct dtss_task_query query = { .size = sizeof query, .limit = 10, .arg = "a=1" };
	const struct dtss_request find = { .type = DTSS_REQUEST_FIND, .u.find = &query };
	struct dtss_task_spec spec = job();

	spec.queue = "shared";
	(void)finished_as(&as_alice, &spec);
	(void)submit_as(&as_alice, &spec);
	spec.payload = "{\"a\":3}";
	(void)submit_as(&as_alice, &spec);
	assert_problem(ask_as(&as_reader, find), DTSS_E_DENIED, "role", "to filter by argument");
	ck_assert(ask_as(&as_alice, find) == 0 && callers.answer.u.list.count == 2);
	ck_assert(ask_as(&as_operator, find) == 0 && callers.answer.u.list.count == 2);
	query.owner = "alice";
	ck_assert(ask_as(&as_bob, find) == 0 && callers.answer.u.list.count == 0);
}
END_TEST

Suite *suite_unit_access_change(void)
{
	Suite *s = suite_create("unit_access_change");
	TCase *t = tcase_create("access_change");

	tcase_add_checked_fixture(t, begin, callers_close);
	tcase_add_test(t, only_the_owner_or_an_admin_changes_arguments);
	tcase_add_test(t, an_operator_changes_limits_within_the_caps);
	tcase_add_test(t, a_key_still_matches_the_submission_and_a_unique_one_is_dropped);
	tcase_add_test(t, a_change_that_cannot_apply_is_refused);
	tcase_add_test(t, the_filter_by_argument_shows_nothing_of_others);
	suite_add_tcase(s, t);
	return s;
}
