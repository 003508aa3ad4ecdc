/* SPDX-License-Identifier: MIT */
/* The requests that only cells send, and their responses. */
#include <check.h>
#include <string.h>
#include "codec/answer.h"
#include "codec/request.h"

Suite *suite_unit_forward(void);

static uint8_t bytes[4096], again[sizeof bytes];
static const struct request_origin origin = { 17, 2, 1, 1, { 7, 8 } };
static const char *const names[] = { "a", "b" };
static const uint8_t key[DTSS_TOKEN_KEY_LEN] = { 1, 2 }, invitation[DTSS_TOKEN_HASH_LEN] = { 3, 4 };
static const struct dtss_principal who = { sizeof who, "alice", 3, 0, names, 2, names, 1, { 0 }, 0, NULL };
static const struct dtss_token token = { sizeof token, &who, { 5 }, 6, 7, 8, 0, { 9 }, 10, NULL };
static const struct dtss_token *const tokens[] = { &token, &token };
static const struct dtss_principal mate = { sizeof mate, "alice", 3, .actor = "mate" };
static const struct dtss_token owned = { sizeof owned, &who, .owner = "team" }, *const mixed[] = { &token, &owned };
static const struct dtss_token_request owned_request = { sizeof owned_request, 1, .token = &owned };
static const struct dtss_token_request token_request = { sizeof token_request, 4, 0, &token, "w", key, invitation };
static const struct dtss_resource weights[] = { { "night", 3 } };
static const struct dtss_what_if change = { sizeof change, 1, 2, 3, "w", names, 2, weights, 1, 1, 2 };
static const struct dtss_queue_waits waits = { "night", { .started = 1 }, { .p99_ms = 2 }, { .max_ms = 3 } };
static const struct dtss_what_if_result result = {
	sizeof result, 1, 2, 3, "w", { .workers = 4 }, { .slots = 5 }, { .waits.mean_ms = 6 }, &waits, 1
};
static const struct dtss_audit_query query = { sizeof query, 1, 2, "alice", 3, "task", "17" };
static const struct dtss_audit_entry entry = { 1, 2, 3, "alice", "10.0.0.7", "task.hold", "17", "", 3, 0 };
static const struct dtss_audit_gap gap = { 4, 2, 0 };
static const struct dtss_audit_page page = { sizeof page, &entry, 1, &gap, 1, 5 };
static const struct dtss_usage_query usage_query = { sizeof usage_query, 3, 4, 5, "alice", "night" };
static const struct dtss_usage usage = { 1, "", "night", 2, 3, 4, 5, 6, 7, 8 }, *const usage_rows[] = { &usage };
static const struct dtss_usage_report report = { sizeof report, usage_rows, 1, &usage };

static const struct dtss_request requests[] = {
	{ sizeof requests[0], .type = DTSS_REQUEST_TOKEN, .u.tokens = &token_request },
	{ sizeof requests[0], .type = DTSS_REQUEST_WHAT_IF, .u.what_if = &change },
	{ sizeof requests[0], .type = DTSS_REQUEST_AUDIT, .u.audit = &query },
	{ sizeof requests[0], .type = DTSS_REQUEST_RECENT_GROUPS, .u.groups = { NULL, 9 } },
	{ sizeof requests[0], .type = DTSS_REQUEST_USAGE, .u.usage = &usage_query },
	{ sizeof requests[0], .type = DTSS_REQUEST_TOKEN, .u.tokens = &owned_request, .principal = &mate },
};
static const struct dtss_answer answers[] = {
	{ .type = DTSS_REQUEST_TOKEN, .u.tokens = { tokens, 2 } },
	{ .type = DTSS_REQUEST_WHAT_IF, .u.what_if = &result },
	{ .type = DTSS_REQUEST_AUDIT, .u.audit = &page },
	{ .type = DTSS_REQUEST_RECENT_GROUPS, .u.groups.more = 1 },
	{ .type = DTSS_REQUEST_USAGE, .u.usage = &report },
	{ .type = DTSS_REQUEST_TOKEN, .u.tokens = { mixed, 2 } },
};

START_TEST(a_request_travels_only_between_cells)
{
	struct dtss_request *request = NULL;
	struct dtss_problem problem;
	size_t len = request_encode(&requests[_i], bytes, sizeof bytes);

	ck_assert_int_eq(request_check(&requests[_i], &problem), DTSS_E_INVALID);
	ck_assert_int_eq(request_decode(bytes, len, dtss_mem_libc(), &request), DTSS_E_VERSION);
	ck_assert_int_eq(request_check_forwarded(&requests[_i], &problem), 0);
	len = request_encode_forwarded(&requests[_i], &origin, bytes, sizeof bytes);
	ck_assert_int_eq(request_decode(bytes, len, dtss_mem_libc(), &request), 0);
	ck_assert_uint_eq(request_encode_forwarded(request, request_origin(request), again, sizeof again), len);
	ck_assert_mem_eq(again, bytes, len);
	request_free(request, dtss_mem_libc());
	while (--len >= WIRE_HEADER) {
		wire_store32(bytes + 8, (uint32_t)len);
		wire_seal(bytes, len);
		ck_assert_int_lt(request_decode(bytes, len, dtss_mem_libc(), &request), 0);
	}
}
END_TEST

START_TEST(its_response_travels_back)
{
	struct answer_held *held = NULL;
	size_t len = answer_encode(&answers[_i], NULL, 0, 0, bytes, sizeof bytes);

	ck_assert_int_eq(answer_decode(bytes, len, dtss_mem_libc(), &held), 0);
	ck_assert_uint_eq(answer_encode_held(held, 0, again, sizeof again), len);
	ck_assert_mem_eq(again, bytes, len);
	answer_free(held, dtss_mem_libc());
	while (--len >= WIRE_HEADER) {
		wire_store32(bytes + 8, (uint32_t)len);
		wire_seal(bytes, len);
		ck_assert_int_lt(answer_decode(bytes, len, dtss_mem_libc(), &held), 0);
	}
}
END_TEST

START_TEST(an_incomplete_request_is_not_encoded)
{
	const struct dtss_request request = { sizeof request, .type = requests[_i].type };
	struct dtss_problem problem;

	ck_assert_int_eq(request_check_forwarded(&request, &problem), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_forward(void)
{
	Suite *suite = suite_create("unit/forward");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, a_request_travels_only_between_cells, 0, 6);
	tcase_add_loop_test(tcase, its_response_travels_back, 0, 6);
	tcase_add_loop_test(tcase, an_incomplete_request_is_not_encoded, 0, 3);
	suite_add_tcase(suite, tcase);
	return suite;
}
