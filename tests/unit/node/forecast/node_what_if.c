/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/share/forecast_rig.h"

Suite *suite_unit_node_what_if(void);

#define SPEC(...) ((struct dtss_task_spec){ __VA_ARGS__ })
#define CHANGE(...) ((struct dtss_what_if){ __VA_ARGS__ })

static int64_t begin_ns;

static void setup(void)
{
	farm_open();
	farm_worker("w", 2, NULL);
	begin_ns = farm.now.wall_ns;
}

static int ask(struct dtss_what_if change)
{
	change.size = sizeof change;
	change.since_ns = change.since_ns != 0 ? change.since_ns : begin_ns;
	return farm_ask((struct dtss_request){ .type = DTSS_REQUEST_WHAT_IF, .u.what_if = &change });
}

static const struct dtss_what_if_result *replay(struct dtss_what_if change)
{
	ck_assert_msg(ask(change) == 0, "%d %s", farm.answer.result, farm.answer.problem.expected);
	return farm.answer.u.what_if;
}

static void expect_same(const struct dtss_scenario *a, const struct dtss_scenario *b)
{
	ck_assert_uint_eq(a->waits.started, b->waits.started);
	ck_assert_uint_eq(a->waits.mean_ms, b->waits.mean_ms);
	ck_assert_uint_eq(a->span_ms, b->span_ms);
	ck_assert_mem_eq(a, b, sizeof *a);
}

static void submit_many(struct dtss_task_spec spec, unsigned seconds, int count)
{
	for (int i = 0; i < count; i++)
		farm_submit(spec, seconds);
}

START_TEST(added_workers_shorten_the_waits)
{
	const struct dtss_what_if_result *r;

	submit_many(SPEC(0), 10, 10);
	farm_pass(60);
	r = replay(CHANGE(.add_workers = 1));
	expect_same(&r->recorded, &r->before);
	ck_assert_uint_eq(r->before.waits.median_ms, 20000);
	ck_assert_uint_eq(r->before.waits.max_ms, 40000);
	ck_assert_uint_eq(r->before.span_ms, 50000);
	ck_assert_uint_eq(r->before.utilisation_permille, 1000);
	ck_assert_str_eq(r->like, "w");
	ck_assert_uint_eq(r->after.workers, 2);
	ck_assert_uint_eq(r->after.slots, 4);
	ck_assert_uint_eq(r->after.waits.median_ms, 10000);
	ck_assert_uint_eq(r->after.waits.mean_ms, 8000);
	ck_assert_uint_eq(r->after.utilisation_permille, 833);
}
END_TEST

START_TEST(prefetching_adds_no_slots)
{
	const struct dtss_what_if_result *r;

	submit_many(SPEC(0), 0, 40);
	for (int i = 0; i < 20; i++) { /* Each task takes 10 ms. */
		farm.now.mono_ns -= FARM_SECOND_NS / 100 * 99;
		farm.now.wall_ns -= FARM_SECOND_NS / 100 * 99;
		farm_pass(1);
	}
	farm_worker("w", 2, DTSS_TAG_PREFETCH "32");
	r = replay(CHANGE(0));
	expect_same(&r->recorded, &r->before);
}
END_TEST

/* Uses everything that the model has to reproduce. */
static void mixed_workload(void)
{
	static const uint8_t each = DTSS_AFTER_EACH;
	const struct dtss_resource key = { "db", 1 };
	const struct dtss_rate rate = { "api", 1, 30000, 1 };
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "g" };
	struct dtss_after after = { { 0 }, 0, 0 };

	after.task = farm_submit(SPEC(.array = "1-6", .max_active = 2), 7);
	farm_submit(SPEC(.array = "1-6", .after = &after, .after_count = 1, .after_when = &each), 3);
	for (unsigned i = 0; i < 6; i++) {
		after.task = farm_submit(
			SPEC(.queue = "a", .priority = (int32_t)(i % 3), .labels = &group, .label_count = 1), 11 + i);
		farm_submit(SPEC(.queue = "b", .after = &after, .after_count = 1), 5);
		farm_submit(SPEC(.queue = "b", .concurrency = &key, .concurrency_count = 1), 13);
		farm_submit(SPEC(.rates = &rate, .rate_count = 1), 2);
		farm_submit(SPEC(.name = "one", .singleton = 1, .delay_ms = 20000), 4);
		farm_submit(SPEC(.retry = { .attempts_max = 2, .backoff_ms_min = 9000, .jitter = DTSS_JITTER_OFF }), 3);
		farm_pass(100);
	}
	farm_submit(SPEC(.labels = &group, .label_count = 1), 9);
	farm_submit(SPEC(.after_group = "g", .labels = &group, .label_count = 1), 6);
	farm_pass(200);
}

START_TEST(a_replay_matches_a_real_run_of_the_same_tasks)
{
	const struct dtss_what_if_result *r;
	struct dtss_scenario predicted;

	mixed_workload();
	r = replay(CHANGE(.add_workers = 1));
	ck_assert_uint_eq(r->recorded.waits.started, 50);
	ck_assert_uint_eq(r->queue_count, 3);
	ck_assert_str_eq(r->queues[0].queue, "a");
	ck_assert_uint_eq(r->queues[1].after.started, 12);
	expect_same(&r->recorded, &r->before);
	ck_assert_uint_lt(r->after.waits.mean_ms, r->before.waits.mean_ms);
	predicted = r->after;

	farm_close();
	setup();
	farm_worker("x", 2, NULL);
	mixed_workload();
	expect_same(&replay(CHANGE(0))->recorded, &predicted);
}
END_TEST

START_TEST(weights_move_the_wait_between_queues)
{
	const struct dtss_resource weight = { "small", 1 };
	const struct dtss_what_if_result *r;

	submit_many(SPEC(.queue = "big"), 10, 20);
	farm_pass(1);
	submit_many(SPEC(.queue = "small"), 10, 1);
	farm_pass(120);
	r = replay(CHANGE(.weights = &weight, .weight_count = 1));
	ck_assert_uint_eq(r->queues[1].before.median_ms, 99000);
	ck_assert_uint_eq(r->queues[1].after.median_ms, 9000);
	farm_queue((struct dtss_queue_settings){
		.queue = "small", .fields = DTSS_SHARE_WEIGHT | DTSS_SHARE_PAUSED, .weight = 1, .paused = 1 });
	r = replay(CHANGE(0));
	ck_assert_uint_eq(r->queues[1].recorded.median_ms, 99000);
	ck_assert_uint_eq(r->queues[1].before.median_ms, 9000);
}
END_TEST

START_TEST(the_policy_and_the_workers_can_change)
{
	static const char *const gpu[] = { "gpu" }, *const x[] = { "x" };
	const struct dtss_what_if_result *r;

	farm_worker("x", 1, "gpu");
	submit_many(SPEC(0), 10, 2); /* With least_load, one of them takes the only slot of "x". */
	farm_pass(1);
	submit_many(SPEC(.tags = gpu, .tag_count = 1), 10, 1);
	farm_pass(30);
	ck_assert_uint_eq(replay(CHANGE(.add_workers = 3, .like = "x"))->after.waits.max_ms, 0);
	r = replay(CHANGE(.without = x, .without_count = 1));
	ck_assert_uint_eq(r->before.waits.max_ms, 9000);
	ck_assert_uint_eq(r->after.slots, 2);
	ck_assert_uint_eq(r->after.waits.never_started, 1);
	ck_assert_uint_eq(replay(CHANGE(.set_placement = 1, .placement = DTSS_PLACE_PACK))->after.waits.max_ms, 0);
}
END_TEST

START_TEST(the_period_selects_the_tasks)
{
	const struct dtss_what_if_result *r;

	submit_many(SPEC(0), 20, 2);
	farm_pass(10);
	submit_many(SPEC(0), 100, 2);
	farm_pass(10);
	submit_many(SPEC(0), 100, 1);
	farm_pass(10);
	r = replay(CHANGE(.since_ns = begin_ns + 5 * FARM_SECOND_NS));
	ck_assert_uint_eq(r->before.waits.started, 2); /* The first two tasks only occupy their slots. */
	ck_assert_uint_eq(r->before.waits.median_ms, 10000);
	ck_assert_uint_eq(r->left_out, 1);
	r = replay(CHANGE(.until_ns = begin_ns + 5 * FARM_SECOND_NS));
	ck_assert_uint_eq(r->before.waits.started, 2);
	ck_assert_uint_eq(r->before.waits.max_ms + r->left_out, 0);
}
END_TEST

START_TEST(all_indices_that_have_not_started_are_left_out)
{
	const struct dtss_what_if_result *r;

	farm_submit(SPEC(.array = "1-400"), 1);
	farm_pass(4);
	r = replay(CHANGE(0));
	ck_assert_uint_eq(r->before.waits.started, 10);
	ck_assert_uint_eq(r->left_out, 390);
}
END_TEST

START_TEST(time_on_hold_is_not_a_wait)
{
	const dtss_task_id task = farm_submit(SPEC(.flags = DTSS_SPEC_HELD), 1);

	farm_pass(50);
	ck_assert_int_eq(farm_ask((struct dtss_request){ .type = DTSS_REQUEST_RELEASE, .u.task = task }), 0);
	farm_pass(5);
	ck_assert_uint_eq(replay(CHANGE(0))->recorded.waits.max_ms, 0);
}
END_TEST

START_TEST(many_queues_share_the_last_entry)
{
	const struct dtss_what_if_result *r;
	char name[16];

	for (int i = 0; i < DTSS_QUEUE_STATS_MAX + 3; i++) {
		(void)snprintf(name, sizeof name, "q%d", i);
		farm_submit(SPEC(.queue = name), 1);
	}
	farm_pass(40);
	r = replay(CHANGE(0));
	ck_assert_uint_eq(r->queue_count, DTSS_QUEUE_STATS_MAX + 1);
	ck_assert_ptr_null(r->queues[DTSS_QUEUE_STATS_MAX].queue);
	ck_assert_uint_eq(r->queues[DTSS_QUEUE_STATS_MAX].after.started, 3);
}
END_TEST

START_TEST(a_change_that_cannot_apply_is_rejected)
{
	static const char *const nobody[] = { "nobody" };
	static const struct dtss_resource typo = { "defualt", 2 }, zero = { "default", 0 };
	const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	const struct {
		struct dtss_what_if change;
		const char *field;
	} cases[] = {
		{ { .since_ns = begin_ns + 5 * FARM_SECOND_NS }, "since" }, /* no tasks */
		{ { .since_ns = begin_ns + 500 * FARM_SECOND_NS }, "since" },
		{ { .since_ns = begin_ns / 2 }, "since" },
		{ { .until_ns = begin_ns }, "until" },
		{ { .add_workers = DTSS_WHAT_IF_WORKERS_MAX + 1 }, "add_workers" },
		{ { .like = "w" }, "like" },
		{ { .add_workers = 1, .like = "nobody" }, "like" },
		{ { .without = nobody, .without_count = 1 }, "without" },
		{ { .weights = &typo, .weight_count = 1 }, "weights" },
		{ { .weights = &zero, .weight_count = 1 }, "weights" },
		{ { .set_placement = 1, .placement = 3 }, "policy" },
	};

	farm_submit(SPEC(0), 1);
	farm_pass(10);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		ck_assert_int_lt(ask(cases[i].change), 0);
		ck_assert_str_eq(farm.answer.problem.field, cases[i].field);
	}
	farm.principal = &ann;
	ck_assert_int_eq(ask(CHANGE(0)), DTSS_E_DENIED);
}
END_TEST

START_TEST(a_replay_changes_nothing_and_survives_any_failed_allocation)
{
	uint64_t digest;

	submit_many(SPEC(.array = "1-5"), 1, 2);
	farm_pass(3);
	digest = dtss_sched_digest_all(dtss_node_sched(farm.node));
	for (size_t n = 1, reached = 1; reached; n++) {
		int rc;

		farm.memory.fail_at = farm.memory.count + n;
		rc = ask(CHANGE(.add_workers = 1));
		reached = farm.memory.count >= farm.memory.fail_at;
		ck_assert_msg(rc == 0 || (reached && rc == DTSS_E_NOMEM), "allocation %zu: %d", n, rc);
	}
	ck_assert_uint_eq(dtss_sched_digest_all(dtss_node_sched(farm.node)), digest);
}
END_TEST

Suite *suite_unit_node_what_if(void)
{
	Suite *s = suite_create("unit_node_what_if");
	TCase *c = tcase_create("node_what_if");

	tcase_set_timeout(c, 120);
	tcase_add_checked_fixture(c, setup, farm_close);
	tcase_add_test(c, added_workers_shorten_the_waits);
	tcase_add_test(c, prefetching_adds_no_slots);
	tcase_add_test(c, a_replay_matches_a_real_run_of_the_same_tasks);
	tcase_add_test(c, weights_move_the_wait_between_queues);
	tcase_add_test(c, the_policy_and_the_workers_can_change);
	tcase_add_test(c, the_period_selects_the_tasks);
	tcase_add_test(c, all_indices_that_have_not_started_are_left_out);
	tcase_add_test(c, time_on_hold_is_not_a_wait);
	tcase_add_test(c, many_queues_share_the_last_entry);
	tcase_add_test(c, a_change_that_cannot_apply_is_rejected);
	tcase_add_test(c, a_replay_changes_nothing_and_survives_any_failed_allocation);
	suite_add_tcase(s, c);
	return s;
}
