/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stddef.h>
#include <string.h>
#include "codec/request.h"
#include "support/codec/codec_samples.h"
#include "support/fail_mem.h"
#include "support/codec/link_samples.h"
#include "support/rig.h"

Suite *suite_unit_request(void);

static uint8_t bytes[2 * CODEC_SAMPLE_BYTES];
static struct fail_mem memory;

static int decode(const struct dtss_request *request, struct dtss_request **ret_request)
{
	size_t len = request_encode(request, bytes, sizeof bytes);

	ck_assert_uint_le(len, sizeof bytes);
	fail_mem_init(&memory, 0);
	return request_decode(bytes, len, &memory.mem, ret_request);
}

static struct dtss_request *through_bytes(const struct dtss_request *request)
{
	struct dtss_request *ret = NULL;

	ck_assert_int_eq(decode(request, &ret), 0);
	ck_assert_uint_eq(memory.count, 1);
	return ret;
}

static void discard(struct dtss_request *request)
{
	request_free(request, &memory.mem);
	ck_assert_uint_eq(memory.blocks, 0);
}

START_TEST(each_type_comes_back)
{
	const struct dtss_request *sample = linked_request((uint32_t)_i);
	struct dtss_request *request;
	struct dtss_problem problem;

	ck_assert_int_eq(sample != NULL, link_type_known((uint32_t)_i));
	if (sample == NULL)
		return;
	ck_assert_int_eq(request_check(sample, &problem), 0);
	request = through_bytes(sample);
	link_same_request(sample, request);
	discard(request);
}
END_TEST

START_TEST(the_allowed_warnings_of_a_rerun_come_back)
{
	struct dtss_request sample = *linked_request(DTSS_REQUEST_RUNS), *request;
	struct dtss_run_request runs = *sample.u.runs;

	runs.allow = DTSS_WARNING_BIT(DTSS_WARNING_OLD_DEFINITION);
	sample.u.runs = &runs;
	request = through_bytes(&sample);
	link_same_request(&sample, request);
	discard(request);
}
END_TEST

START_TEST(a_queue_policy_comes_back)
{
	struct dtss_request sample = *linked_request(DTSS_REQUEST_QUEUE_SET), *request;
	struct dtss_queue_settings settings = *sample.u.queue_settings;

	settings.fields |= DTSS_SHARE_POLICY;
	settings.policy = (struct dtss_queue_policy){ 0x7fe, 1, { 0, 2, 3, 4, 5, 6, 7, 8, -9, 10, 1 } };
	sample.u.queue_settings = &settings;
	request = through_bytes(&sample);
	link_same_request(&sample, request);
	discard(request);
}
END_TEST

START_TEST(each_type_without_more_comes_back)
{
	struct dtss_request sample, *request;

	if (linked_request((uint32_t)_i) == NULL)
		return;
	sample = *linked_request((uint32_t)_i);
	sample.actor = NULL;
	sample.once = NULL;
	request = through_bytes(&sample);
	ck_assert_ptr_null(request->actor);
	ck_assert_ptr_null(request->once);
	ck_assert_uint_eq(request->token, sample.token);
	discard(request);
}
END_TEST

/* Who asks for something newer is told so: what stands in front never changes. */
START_TEST(an_unknown_type_still_has_a_token)
{
	const struct dtss_request *sample = linked_request(DTSS_REQUEST_STATS);
	size_t len = request_encode(sample, bytes, sizeof bytes);
	struct dtss_request *request = NULL;
	uint32_t type = 0;

	fail_mem_init(&memory, 0);
	bytes[20] = 63;
	wire_seal(bytes, len);
	ck_assert_int_eq(request_decode(bytes, len, &memory.mem, &request), DTSS_E_VERSION);
	ck_assert_ptr_null(request);
	ck_assert_uint_eq(request_token(bytes, len, &type), sample->token);
	ck_assert_uint_eq(type, 63);
	ck_assert_uint_eq(request_token(bytes, 23, &type), 0);
}
END_TEST

START_TEST(a_text_that_is_too_long_is_said_to_be)
{
	char name[DTSS_NAME_LEN_MAX + 2];
	struct dtss_request sample = *linked_request(DTSS_REQUEST_DRAIN), *request = NULL;

	memset(name, 'a', sizeof name - 1);
	name[sizeof name - 1] = '\0';
	sample.u.worker = name;
	ck_assert_int_eq(decode(&sample, &request), DTSS_E_TOO_BIG);
	sample.u.worker = name + 1;
	discard(through_bytes(&sample));
}
END_TEST

/* The node looks at each specification anyway, and can say what is wrong. */
START_TEST(a_specification_is_left_to_the_node)
{
	char name[DTSS_NAME_LEN_MAX + 2];
	struct dtss_task_spec spec = { .size = sizeof spec, .name = name };
	struct dtss_request sample = { .size = sizeof sample, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	struct dtss_request *request;
	struct dtss_problem problem;

	memset(name, 'a', sizeof name - 1);
	name[sizeof name - 1] = '\0';
	request = through_bytes(&sample);
	ck_assert_int_eq(request_check(request, &problem), DTSS_E_TOO_BIG);
	ck_assert_str_eq(problem.field, "name");
	discard(request);
}
END_TEST

/* A program that was compiled against the first release. */
START_TEST(specifications_of_an_older_program_are_found)
{
	const size_t size = offsetof(struct dtss_task_spec, output_max);
	struct {
		char bytes[2 * sizeof(struct dtss_task_spec)];
		uint64_t align;
	} room;
	struct dtss_task_spec spec = { .size = size, .name = "one" };
	struct dtss_request sample = { .size = offsetof(struct dtss_request, once), .type = DTSS_REQUEST_SUBMIT };
	struct dtss_request *request;
	struct dtss_problem problem;

	memcpy(room.bytes, &spec, size);
	spec.name = "two";
	memcpy(room.bytes + size, &spec, size);
	sample.u.submit.specs = (const void *)room.bytes;
	sample.u.submit.count = 2;
	ck_assert_int_eq(request_check(&sample, &problem), 0);
	request = through_bytes(&sample);
	ck_assert_str_eq(request->u.submit.specs[0].name, "one");
	ck_assert_str_eq(request->u.submit.specs[1].name, "two");
	discard(request);
}
END_TEST

/* ---- what has no encoding ---- */

static const struct dtss_task_spec nameless = { .size = sizeof nameless, .queue = "" };
static const struct dtss_task_spec good = { .size = sizeof good };
static const struct dtss_task_spec pair[] = { { .size = sizeof pair[0] },
					      { .size = sizeof pair[0], .timeout_ms = UINT64_MAX } };
static const struct dtss_task_query sizeless = { .size = 0 };
static const struct dtss_many no_query = { .size = sizeof no_query, .verb = DTSS_REQUEST_CANCEL };
static const struct dtss_heartbeat anonymous = { .size = sizeof anonymous, .kind = DTSS_WORKER_PLACEMENT };
static const struct dtss_schedule never = { .size = sizeof never, .name = "never", .when = "no time", .task = &good };
static const struct dtss_schedule_request put_never = { .size = sizeof put_never,
							.what = DTSS_SCHEDULE_PUT,
							.schedule = &never };

static const struct dtss_request refused[] = {
	{ .type = DTSS_REQUEST_SUBMIT },
	{ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &good, DTSS_SUBMIT_MANY_MAX + 1 } },
	{ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &nameless, 1 } },
	{ .type = DTSS_REQUEST_SUBMIT, .u.submit = { pair, 2 } },
	{ .type = DTSS_REQUEST_FIND },
	{ .type = DTSS_REQUEST_FIND, .u.find = &sizeless },
	{ .type = DTSS_REQUEST_MANY },
	{ .type = DTSS_REQUEST_MANY, .u.many = &no_query },
	{ .type = DTSS_REQUEST_HEARTBEAT },
	{ .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &anonymous },
	{ .type = DTSS_REQUEST_LOG_APPEND, .u.log_append = { { 1 }, { .stream = DTSS_LOG_STDOUT, .len = 1 } } },
	{ .type = DTSS_REQUEST_SCHEDULE },
	{ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &put_never },
};

START_TEST(what_has_no_encoding_is_refused_in_the_words_of_a_node)
{
	struct dtss_request request = refused[_i];
	struct dtss_problem problem;
	struct dtss_answer answer;
	struct rig r = { 0 };

	request.size = sizeof request;
	rig_open(&r);
	ck_assert_int_lt(rig_ask(&r, &request, &answer), 0);
	ck_assert_int_eq(request_check(&request, &problem), answer.result);
	ck_assert_str_eq(problem.field, answer.problem.field);
	ck_assert_str_eq(problem.expected, answer.problem.expected);
	ck_assert_uint_eq(problem.index, answer.problem.index);
	rig_close(&r);
}
END_TEST

START_TEST(what_no_node_takes_is_refused)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_WHAT_IF };
	struct dtss_once once = { 0 };
	struct dtss_problem problem;

	ck_assert_int_eq(request_check(&request, &problem), DTSS_E_INVALID);
	ck_assert_str_eq(problem.expected, "no what-if request over a link; use dtss what-if, HTTP or gRPC");
	request.type = LINK_TYPES_END;
	ck_assert_int_eq(request_check(&request, &problem), DTSS_E_INVALID);
	request.type = DTSS_REQUEST_CANCEL;
	ck_assert_int_eq(request_check(&request, &problem), 0);
	request.once = &once;
	ck_assert_int_eq(request_check(&request, &problem), DTSS_E_INVALID);
	request.once = NULL;
	request.size = 0;
	ck_assert_int_eq(request_check(&request, &problem), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_request(void)
{
	Suite *suite = suite_create("unit/request");
	TCase *tc = tcase_create("request");

	tcase_add_loop_test(tc, each_type_comes_back, 0, LINK_TYPES_END);
	tcase_add_test(tc, the_allowed_warnings_of_a_rerun_come_back);
	tcase_add_test(tc, a_queue_policy_comes_back);
	tcase_add_loop_test(tc, each_type_without_more_comes_back, 0, LINK_TYPES_END);
	tcase_add_test(tc, an_unknown_type_still_has_a_token);
	tcase_add_test(tc, a_text_that_is_too_long_is_said_to_be);
	tcase_add_test(tc, a_specification_is_left_to_the_node);
	tcase_add_test(tc, specifications_of_an_older_program_are_found);
	tcase_add_loop_test(tc, what_has_no_encoding_is_refused_in_the_words_of_a_node, 0,
			    (int)(sizeof refused / sizeof refused[0]));
	tcase_add_test(tc, what_no_node_takes_is_refused);
	suite_add_tcase(suite, tc);
	return suite;
}
