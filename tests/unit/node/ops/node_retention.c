/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "node/ops/ops.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_retention(void);

#define MINUTE 60000u
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define SUCCEEDED (1u << DTSS_TASK_SUCCEEDED)

static void keep(const struct dtss_retention_rule *rules, size_t count)
{
	struct dtss_retention retention = { .size = sizeof retention, .rules = rules, .rule_count = count };

	ck_assert_int_eq(dtss_node_retention(r.node, &retention), 0);
}

/* In a queue, and cancelled at once. */
static dtss_task_id cancelled(const char *queue)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_task_spec spec = rig_spec("c");
	struct dtss_answer answer;
	dtss_task_id id;

	spec.queue = queue;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	id = answer.u.submit.ids[0];
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, id, &answer), 0);
	return id;
}

static int there(dtss_task_id id)
{
	struct dtss_answer answer;
	int rc = rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer);

	ck_assert(rc == 0 || rc == DTSS_E_NOT_FOUND);
	return rc == 0;
}

START_TEST(everything_is_kept_until_somebody_says_so)
{
	dtss_task_id id;

	id = rig_history(&r, "a", 0);
	rig_pass(&r, 100 * DAY);
	ck_assert(there(id));
}
END_TEST

START_TEST(old_tasks_go)
{
	const struct dtss_retention_rule rules[] = { { .age_ms = 30 * DAY },
						     { .states = SUCCEEDED, .age_ms = 7 * DAY } };
	dtss_task_id good, bad, later, live;
	struct dtss_answer answer;

	keep(rules, 2);
	good = rig_history(&r, "a", 0);
	bad = rig_history(&r, "b", 1);
	rig_pass(&r, 6 * DAY);
	later = rig_history(&r, "c", 0);
	live = rig_submit(&r, "d");
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_HOLD, live, &answer), 0);
	ck_assert(there(good));
	rig_pass(&r, DAY + 2 * MINUTE);
	ck_assert(!there(good));
	ck_assert(there(bad));
	ck_assert(there(later));
	rig_pass(&r, 22 * DAY);
	ck_assert(there(bad));
	ck_assert(!there(later));
	rig_pass(&r, DAY);
	ck_assert(!there(bad));
	ck_assert(there(live));
}
END_TEST

/* P11: the mistake of a minute does not remove the past. */
START_TEST(a_clock_that_was_set_is_not_believed_at_once)
{
	const struct dtss_retention_rule rules[] = { { .age_ms = 30 * DAY } };
	dtss_task_id id;

	keep(rules, 1);
	id = rig_history(&r, "a", 0);
	rig_pass(&r, HOUR);
	r.wall_ns = INT64_C(1000000) * 100 * DAY;
	rig_pass(&r, HOUR - MINUTE);
	ck_assert(there(id));
	r.wall_ns = 0;
	rig_pass(&r, 2 * DAY);
	ck_assert(there(id));
	r.wall_ns = INT64_C(1000000) * 100 * DAY;
	rig_pass(&r, HOUR + 3 * MINUTE);
	ck_assert(!there(id)); /* so it was meant */
}
END_TEST

START_TEST(the_oldest_go_when_there_are_too_many)
{
	const struct dtss_retention_rule rules[] = { { .count_max = 10 } };
	dtss_task_id ids[300];
	int i, left = 0;

	for (i = 0; i < 300; i++) {
		ids[i] = cancelled("default");
		rig_pass(&r, 1);
	}
	keep(rules, 1);
	rig_pass(&r, 2 * MINUTE);
	for (i = 0; i < 300; i++)
		left += there(ids[i]);
	ck_assert_int_eq(left, 10);
	ck_assert(there(ids[290]));
	ck_assert(!there(ids[289]));
	(void)cancelled("default");
	rig_pass(&r, 2 * MINUTE);
	ck_assert(!there(ids[290]));
	ck_assert(there(ids[291]));
}
END_TEST

START_TEST(the_oldest_go_when_they_take_too_much)
{
	const struct dtss_retention_rule rules[] = { { .bytes_max = 4000 } };
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_SUMS };
	struct dtss_store *store;
	struct dtss_store_done done = { .size = sizeof done };
	uint64_t each;
	int i;

	for (i = 0; i < 100; i++)
		(void)cancelled("default");
	store = r.gate->inner;
	ck_assert_int_eq(store->ops->submit(store, &op, 1), 0);
	ck_assert_int_eq(store->ops->poll(store, &done), 1);
	each = done.u.sums.sums[0].bytes / 100;
	keep(rules, 1);
	rig_pass(&r, 2 * MINUTE);
	ck_assert_int_eq(store->ops->submit(store, &op, 1), 0);
	ck_assert_int_eq(store->ops->poll(store, &done), 1);
	ck_assert_uint_le(done.u.sums.sums[0].bytes, 4000);
	ck_assert_uint_gt(done.u.sums.sums[0].bytes + 2 * each, 4000); /* and no more than had to */
}
END_TEST

START_TEST(the_last_rule_that_fits_decides)
{
	const struct dtss_retention_rule rules[] = { { .age_ms = DAY },
						     { .queue = "audit" },
						     { .queue = "night", .count_max = 2 } };
	dtss_task_id audit[3], night[3], other[3];
	int i;

	keep(rules, 3);
	for (i = 0; i < 3; i++) {
		audit[i] = cancelled("audit");
		night[i] = cancelled("night");
		other[i] = cancelled("other");
		rig_pass(&r, 10);
	}
	rig_pass(&r, 2 * MINUTE);
	ck_assert(!there(night[0]));
	rig_pass(&r, 2 * DAY);
	for (i = 0; i < 3; i++) {
		ck_assert(there(audit[i]));
		ck_assert_int_eq(there(night[i]), i > 0);
		ck_assert(!there(other[i]));
	}
	keep(NULL, 0);
	other[0] = cancelled("other");
	rig_pass(&r, 2 * DAY);
	ck_assert(there(other[0]));
}
END_TEST

START_TEST(of_two_conflicting_rules_the_longer_one_wins)
{
	const struct dtss_retention_rule rules[] = { { .queue = "audit" },
						     { .queue = "night", .age_ms = HOUR },
						     { .age_ms = DAY } };
	dtss_task_id audit, night;

	keep(rules, 3);
	audit = cancelled("audit");
	night = cancelled("night");
	rig_pass(&r, 3 * HOUR);
	ck_assert(there(night));
	rig_pass(&r, DAY);
	ck_assert(there(audit) && !there(night));
}
END_TEST

#define STORE_TASKS 100

static const struct dtss_store_ops *real_ops;
static uint64_t task_bytes;

static uint64_t history_bytes(void)
{
	const struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_SUMS };
	struct dtss_store_done done = { .size = sizeof done };
	struct dtss_store *store = r.gate->inner;

	ck_assert_int_eq(store->ops->submit(store, &op, 1), 0);
	ck_assert_int_eq(store->ops->poll(store, &done), 1);
	return done.u.sums.count > 0 ? done.u.sums.sums[0].bytes : 0;
}

static int sized_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	const int rc = real_ops->info(store, ret_info);

	ret_info->bytes = history_bytes();
	ret_info->bytes_max = STORE_TASKS * task_bytes;
	return rc;
}

static int guards_the_oldest(void *ctx, const struct dtss_task_view *task)
{
	return task->id.v <= *(const uint64_t *)ctx;
}

/* The guarded tasks take a third of the limit in the first case, and two thirds in the second. */
START_TEST(the_size_limit_spares_guarded_tasks_within_their_share)
{
	const struct dtss_retention_rule rules[] = { { .age_ms = DAY } };
	static struct dtss_store_ops ops;
	uint64_t guarded = _i == 0 ? 33 : 66;
	dtss_task_id newest;

	for (int i = 0; i < 95; i++)
		newest = cancelled("default");
	task_bytes = history_bytes() / 95;
	keep(rules, 1);
	ck_assert_int_eq(dtss_node_retention_guard(r.node, guards_the_oldest, &guarded), 0);
	ops = *(real_ops = r.node->store->ops);
	ops.info = sized_info;
	r.node->store->ops = &ops;
	node_store_refresh(r.node);
	rig_step(&r);
	rig_pass(&r, MINUTE);
	ck_assert_uint_le(history_bytes(), 80 * task_bytes);
	ck_assert_int_eq(there((dtss_task_id){ 1 }), _i == 0);
	ck_assert_int_eq(there((dtss_task_id){ guarded + 1 }), _i == 1);
	ck_assert(there(newest));
}
END_TEST

/* Whoever submits the same again is not told that it is new. */
START_TEST(keys_stay_as_long_as_promised)
{
	const struct dtss_retention_rule rules[] = { { .count_max = 1 } };
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_task_spec spec = rig_spec("k");
	struct dtss_answer answer;
	dtss_task_id id;

	keep(rules, 1);
	spec.key = "key";
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	id = answer.u.submit.ids[0];
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, id, &answer), 0);
	rig_pass(&r, 10);
	(void)cancelled("default");
	rig_pass(&r, 2 * MINUTE);
	ck_assert(!there(id));
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, id.v);
	ck_assert_uint_eq(answer.u.submit.known[0], 1);
}
END_TEST

START_TEST(nonsense_changes_nothing)
{
	const struct dtss_retention_rule bad[] = { { .states = 1u << DTSS_TASK_READY, .age_ms = 1 } };
	const struct dtss_retention_rule good[] = { { .count_max = 1 } };
	struct dtss_retention retention = { .size = sizeof retention, .rules = bad, .rule_count = 1 };
	dtss_task_id id;

	keep(good, 1);
	ck_assert_int_eq(dtss_node_retention(r.node, &retention), DTSS_E_INVALID);
	retention.rule_count = DTSS_RETENTION_RULES_MAX + 1;
	ck_assert_int_eq(dtss_node_retention(r.node, &retention), DTSS_E_TOO_BIG);
	id = cancelled("default");
	rig_pass(&r, 10);
	(void)cancelled("default");
	rig_pass(&r, 2 * MINUTE);
	ck_assert(!there(id));
}
END_TEST

/* S33 */
START_TEST(a_dependency_is_kept_until_its_dependent_is_gone)
{
	const struct dtss_retention_rule rule = { .states = SUCCEEDED, .age_ms = HOUR };
	const struct dtss_retention_rule rules[] = { rule, { .states = 1u << DTSS_TASK_CANCELLED, .age_ms = DAY } };
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_task_spec spec = rig_spec("dependent");
	struct dtss_after after = { 0 };
	struct dtss_answer answer;
	dtss_task_id unrelated, dependent;

	after.task = rig_history(&r, "dependency", 0);
	unrelated = rig_history(&r, "unrelated", 0);
	spec.flags = DTSS_SPEC_HELD;
	spec.after = &after;
	spec.after_count = 1;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	dependent = answer.u.submit.ids[0];
	keep(rules, 2);
	rig_pass(&r, 3 * HOUR);
	ck_assert(there(after.task) && !there(unrelated));
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, dependent, &answer), 0);
	rig_pass(&r, DAY - MINUTE);
	ck_assert(there(after.task) && there(dependent));
	rig_pass(&r, 6 * MINUTE);
	ck_assert(!there(after.task) && !there(dependent));
}
END_TEST

static dtss_task_id submit(const struct dtss_task_spec *spec)
{
	const dtss_task_id id = rig_local_submit(&r, spec);

	rig_pass(&r, 1000);
	return id;
}

static void ask(uint32_t type, dtss_task_id id)
{
	struct dtss_answer answer;

	ck_assert_int_eq(rig_ask_task(&r, type, id, &answer), 0);
	rig_pass(&r, 1000);
}

/* Submits a task that depends on another, unless that has the ID 0. It succeeds if it is not held. */
static dtss_task_id chained(dtss_task_id dependency, uint32_t flags)
{
	const struct dtss_after after = { .task = dependency };
	struct dtss_task_spec spec = rig_spec("link");
	dtss_task_id id;

	spec.after = &after;
	spec.after_count = dependency.v != 0;
	spec.flags = flags;
	id = rig_local_submit(&r, &spec);
	if (flags & DTSS_SPEC_HELD)
		return id;
	r.slots = 1;
	rig_heartbeat(&r);
	ck_assert_uint_eq(r.assign.task.v, id.v);
	r.slots = 0;
	rig_reports(&r, id, r.assign.fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	return id;
}

/* S33, under an age limit and under a count limit. In the last two cases, the chain grows after retention has begun. */
START_TEST(a_chain_is_kept_until_its_last_task_has_finished)
{
	const struct dtss_retention_rule rule = { .age_ms = _i % 2 ? 0 : HOUR, .count_max = _i % 2 };
	dtss_task_id first, second, last, unrelated;

	if (_i >= 2) {
		keep(&rule, 1);
		(void)rig_history(&r, "early", 0);
		(void)rig_history(&r, "early", 0);
		rig_pass(&r, 2 * HOUR);
	}
	first = chained((dtss_task_id){ 0 }, 0);
	second = chained(first, 0);
	last = chained(chained(second, 0), DTSS_SPEC_HELD);
	unrelated = rig_history(&r, "unrelated", 0);
	(void)rig_history(&r, "newest", 0);
	keep(&rule, 1);
	rig_pass(&r, 2 * HOUR);
	ck_assert(there(first) && there(second) && !there(unrelated));
	ask(DTSS_REQUEST_CANCEL, last);
	rig_pass(&r, 5 * MINUTE);
	ck_assert(!there(first) && !there(second));
}
END_TEST

START_TEST(an_endless_chain_is_kept_to_a_limited_depth)
{
	const struct dtss_retention_rule rule = { .age_ms = 1 };
	dtss_task_id ids[CHAIN_DEPTH_MAX + 2] = { { 0 } };

	for (size_t i = 1; i < CHAIN_DEPTH_MAX + 2; i++)
		ids[i] = chained(ids[i - 1], 0);
	(void)chained(ids[CHAIN_DEPTH_MAX + 1], DTSS_SPEC_HELD);
	keep(&rule, 1);
	for (int i = 0; i < 3000; i++) { /* The walk takes more steps than rig_pass() allows at one instant. */
		r.ms += 100;
		ck_assert_int_eq(dtss_node_step(r.node, rig_now(&r)), 0);
	}
	ck_assert(!there(ids[1]) && there(ids[2]));
}
END_TEST

/* S33. The second case retries an array, whose new index has no link to the old one. */
START_TEST(a_succeeded_retry_stays_as_long_as_the_try_before_it)
{
	const struct dtss_retention_rule rules[] = { { .age_ms = DAY }, { .states = SUCCEEDED, .age_ms = HOUR } };
	struct dtss_task_spec spec = rig_spec("pay");
	struct dtss_answer answer;
	dtss_task_id first, retry, ran;

	keep(rules, 2);
	spec.array = _i == 1 ? "0" : NULL;
	first = submit(&spec);
	ask(DTSS_REQUEST_CANCEL, first);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, first, &answer), 0);
	retry = answer.u.retry;
	r.slots = 1;
	rig_heartbeat(&r);
	ran = r.assign.task;
	rig_reports(&r, ran, r.assign.fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	rig_pass(&r, DAY - HOUR);
	ck_assert(there(first) && there(retry) && there(ran));
	rig_pass(&r, 3 * HOUR);
	ck_assert(!there(first) && !there(retry) && !there(ran));
}
END_TEST

/* All indices but the last one succeed. Unsuccessful ones would stay in the engine, where retention cannot remove them. */
static dtss_task_id slow_array(void)
{
	struct dtss_task_spec spec = rig_spec("sweep");
	dtss_task_id array;

	spec.array = "0-3";
	array = submit(&spec);
	r.knows = 1;
	for (uint64_t i = 0; i < 3; i++) {
		r.slots = 1;
		rig_heartbeat(&r);
		ck_assert_uint_eq(r.assign.task.v, DTSS_ARRAY_TASK(array.v, i));
		r.slots = 0;
		rig_reports(&r, r.assign.task, r.assign.fence, DTSS_REPORT_ENDED, 0);
		rig_heartbeat(&r);
		rig_pass(&r, 1000);
	}
	return array;
}

static int stored(dtss_task_id array)
{
	int count = 0;

	for (uint64_t id = array.v; id <= DTSS_ARRAY_TASK(array.v, 3); id++)
		count += there((dtss_task_id){ id });
	return count;
}

START_TEST(indices_age_from_the_end_of_their_array)
{
	const struct dtss_retention_rule rule = { .age_ms = DAY };
	dtss_task_id array, last;

	keep(&rule, 1);
	array = slow_array();
	last.v = DTSS_ARRAY_TASK(array.v, 3);
	if (_i == 1) { /* The array ends, and the retry of an index continues it. */
		struct dtss_answer answer;

		ask(DTSS_REQUEST_CANCEL, last);
		ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_RETRY, last, &answer), 0);
		last = answer.u.retry;
	}
	rig_pass(&r, 3 * DAY);
	ck_assert_int_eq(stored(array), 5);
	ask(DTSS_REQUEST_CANCEL, last);
	rig_pass(&r, DAY - MINUTE);
	ck_assert_int_eq(stored(array), 5);
	rig_pass(&r, 5 * MINUTE);
	ck_assert_int_eq(stored(array), 0);
}
END_TEST

START_TEST(an_unfinished_array_is_exempt_from_limits_and_displaces_no_task)
{
	const struct dtss_retention_rule rule = { .count_max = 1 };
	dtss_task_id array, older, newer;

	array = slow_array();
	older = cancelled("default");
	rig_pass(&r, 1000);
	newer = cancelled("default");
	keep(&rule, 1);
	rig_pass(&r, 2 * HOUR);
	ck_assert_int_eq(stored(array), 5);
	ck_assert(!there(older) && there(newer));
	ask(DTSS_REQUEST_CANCEL, array);
	rig_pass(&r, 5 * MINUTE);
	ck_assert_int_eq(stored(array), 1);
}
END_TEST

/* A retry would not repeat index 0, so that must outlast the age limit, and the count limit, of succeeded tasks. */
START_TEST(an_unsuccessful_array_keeps_its_succeeded_indices)
{
	const struct dtss_retention_rule rules[] = {
		{ .age_ms = DAY }, { .states = SUCCEEDED, .age_ms = _i == 0 ? HOUR : 0, .count_max = (uint64_t)_i }
	};
	struct dtss_task_spec spec = rig_spec("sweep");
	dtss_task_id array, other;

	spec.array = "0-3";
	array = submit(&spec);
	r.slots = 1;
	rig_heartbeat(&r);
	ck_assert_uint_eq(r.assign.task.v, DTSS_ARRAY_TASK(array.v, 0));
	r.slots = 0;
	rig_reports(&r, r.assign.task, r.assign.fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	ask(DTSS_REQUEST_CANCEL, array);
	other = rig_history(&r, "a", 0);
	rig_pass(&r, 1000);
	(void)rig_history(&r, "b", 0);
	keep(rules, 2);
	rig_pass(&r, DAY - HOUR);
	ck_assert(there(array) && there((dtss_task_id){ DTSS_ARRAY_TASK(array.v, 0) }));
	ck_assert(!there(other));
	rig_pass(&r, 3 * HOUR);
	ck_assert_int_eq(stored(array), 0);
}
END_TEST

START_TEST(a_busy_open_group_keeps_its_tasks_for_a_limited_time)
{
	const struct dtss_retention_rule rule = { .age_ms = HOUR };
	const struct dtss_pair label = { DTSS_LABEL_GROUP, "g" };
	struct dtss_task_spec spec = rig_spec("member");
	dtss_task_id member, unfinished;

	keep(&rule, 1);
	spec.labels = &label;
	spec.label_count = 1;
	member = submit(&spec);
	unfinished = submit(&spec);
	ask(DTSS_REQUEST_CANCEL, member);
	rig_pass(&r, _i == 0 ? 3 * HOUR : HOUR + 7 * DAY - MINUTE);
	ck_assert(there(member));
	if (_i == 0)
		ask(DTSS_REQUEST_CANCEL, unfinished);
	rig_pass(&r, 5 * MINUTE);
	ck_assert(!there(member));
}
END_TEST

START_TEST(an_unsuccessful_group_keeps_its_succeeded_tasks)
{
	const struct dtss_retention_rule rules[] = { { .age_ms = DAY }, { .states = SUCCEEDED, .age_ms = HOUR } };
	const struct dtss_pair label = { DTSS_LABEL_GROUP, "g" };
	struct dtss_task_spec spec = rig_spec("member");
	dtss_task_id good, bad;

	keep(rules, 2);
	spec.labels = &label;
	spec.label_count = 1;
	good = submit(&spec);
	bad = submit(&spec);
	ask(DTSS_REQUEST_CANCEL, bad);
	r.slots = 1;
	rig_heartbeat(&r);
	rig_reports(&r, good, r.assign.fence, DTSS_REPORT_ENDED, 0);
	rig_heartbeat(&r);
	rig_pass(&r, 3 * HOUR);
	ck_assert(there(good));
	if (_i == 0)
		ask(DTSS_REQUEST_REMOVE, bad);
	rig_pass(&r, _i == 0 ? 2 * HOUR : DAY);
	ck_assert(!there(good));
}
END_TEST

START_TEST(a_group_keeps_its_tasks_while_a_task_waits_for_it)
{
	const struct dtss_retention_rule rule = { .age_ms = HOUR };
	const struct dtss_pair label = { DTSS_LABEL_GROUP, "g" };
	struct dtss_task_spec spec = rig_spec("member"), reducer = rig_spec("reducer");
	dtss_task_id member, waiter;

	keep(&rule, 1);
	spec.labels = &label;
	spec.label_count = 1;
	member = submit(&spec);
	reducer.after_group = "g";
	waiter = submit(&reducer);
	ask(DTSS_REQUEST_CANCEL, member);
	rig_pass(&r, 3 * HOUR);
	ck_assert(there(member));
	ask(DTSS_REQUEST_CANCEL, waiter);
	rig_pass(&r, 5 * MINUTE);
	ck_assert(!there(member));
}
END_TEST

Suite *suite_unit_node_retention(void)
{
	Suite *s = suite_create("unit_node_retention");
	TCase *t = tcase_create("retention");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, node_setup, node_teardown);
	tcase_add_test(t, everything_is_kept_until_somebody_says_so);
	tcase_add_test(t, old_tasks_go);
	tcase_add_loop_test(t, a_chain_is_kept_until_its_last_task_has_finished, 0, 4);
	tcase_add_test(t, an_endless_chain_is_kept_to_a_limited_depth);
	tcase_add_loop_test(t, indices_age_from_the_end_of_their_array, 0, 2);
	tcase_add_test(t, an_unfinished_array_is_exempt_from_limits_and_displaces_no_task);
	tcase_add_loop_test(t, an_unsuccessful_array_keeps_its_succeeded_indices, 0, 2);
	tcase_add_test(t, a_group_keeps_its_tasks_while_a_task_waits_for_it);
	tcase_add_loop_test(t, a_busy_open_group_keeps_its_tasks_for_a_limited_time, 0, 2);
	tcase_add_test(t, a_dependency_is_kept_until_its_dependent_is_gone);
	tcase_add_test(t, a_clock_that_was_set_is_not_believed_at_once);
	tcase_add_test(t, the_oldest_go_when_there_are_too_many);
	tcase_add_test(t, the_oldest_go_when_they_take_too_much);
	tcase_add_test(t, the_last_rule_that_fits_decides);
	tcase_add_test(t, of_two_conflicting_rules_the_longer_one_wins);
	tcase_add_loop_test(t, a_succeeded_retry_stays_as_long_as_the_try_before_it, 0, 2);
	tcase_add_loop_test(t, the_size_limit_spares_guarded_tasks_within_their_share, 0, 2);
	tcase_add_test(t, keys_stay_as_long_as_promised);
	tcase_add_test(t, nonsense_changes_nothing);
	tcase_add_loop_test(t, an_unsuccessful_group_keeps_its_succeeded_tasks, 0, 2);
	suite_add_tcase(s, t);
	return s;
}
