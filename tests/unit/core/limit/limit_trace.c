/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/rig.h"

/* The rig replays its trace beside the node, and compares the digests of both engines after every step. */

Suite *suite_unit_limit_trace(void);

static void ask(struct rig *r, struct dtss_request request)
{
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_int_eq(rig_ask(r, &request, &answer), 0);
}

START_TEST(settings_and_keys_are_replayed)
{
	const struct dtss_queue_settings queue = { .size = sizeof queue,
						   .queue = "q",
						   .fields = DTSS_SHARE_PAUSED | DTSS_SHARE_CONCURRENCY |
							     DTSS_SHARE_RATE | DTSS_SHARE_MAX_WAITING |
							     DTSS_SHARE_WEIGHT | DTSS_SHARE_POLICY,
						   .paused = 1,
						   .concurrency = 2,
						   .rate_count = 3,
						   .rate_period_ms = 4,
						   .rate_burst = 5,
						   .max_waiting = 6,
						   .weight = 7,
						   .policy = { .set = 1U << DTSS_QUEUE_DEFAULT_CPU, .values = { 8 } } };
	const struct dtss_limit_settings keys[] = {
		{ .size = sizeof keys[0], .key = "a", .fields = DTSS_SHARE_SHARED, .shared = 1 },
		{ .size = sizeof keys[0],
		  .key = "b",
		  .owner = "ann",
		  .fields = DTSS_SHARE_CONCURRENCY,
		  .concurrency = 3 },
	};
	const struct dtss_rate rates[] = { { "b", 1, 1000, 0 }, { "a", 1, 2000, 2 } };
	const struct dtss_task_spec spec = {
		.size = sizeof spec, .rates = rates, .rate_count = 2, .debounce = "d", .debounce_ms = 10
	};
	struct dtss_request request = rig_request(DTSS_REQUEST_QUEUE_SET);
	struct rig r = { 0 };

	rig_open(&r);
	request.u.queue_settings = &queue;
	ask(&r, request);
	for (size_t i = 0; i < 2; i++) {
		request = rig_request(DTSS_REQUEST_LIMIT_SET);
		request.u.limit_settings = &keys[i];
		ask(&r, request);
		request = rig_request(DTSS_REQUEST_SUBMIT);
		request.u.submit.specs = &spec;
		request.u.submit.count = 1;
		ask(&r, request);
	}
	rig_pass(&r, 100);
	mirror_same(r.mirror, r.node);
	rig_close(&r);
}
END_TEST

Suite *suite_unit_limit_trace(void)
{
	Suite *s = suite_create("unit/limit_trace");
	TCase *c = tcase_create("limit_trace");

	tcase_add_test(c, settings_and_keys_are_replayed);
	suite_add_tcase(s, c);
	return s;
}
