/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss/share.h>
#include "support/fixture/engine.h"
#include "support/share/engine_job.h"

/* The defaults and caps of a queue, and S21: fair share by owner. */
Suite *suite_unit_queue_policy(void);

static int change(struct dtss_queue_policy policy)
{
	const struct dtss_queue_settings settings = {
		.size = sizeof settings, .queue = "default", .fields = DTSS_SHARE_POLICY, .policy = policy
	};

	return dtss_sched_queue_set(e.s, e.now, &settings);
}

static int try_set(int rule, int64_t value)
{
	struct dtss_queue_policy policy = { .set = 1U << rule };

	policy.values[rule] = value;
	return change(policy);
}

static void set(int rule, int64_t value)
{
	ck_assert_int_eq(try_set(rule, value), 0);
	engine_pump(&e);
}

static void refused(int result, const char *field, const char *expected)
{
	struct dtss_problem problem;

	ck_assert_int_eq(result, DTSS_E_INVALID);
	dtss_sched_problem(e.s, &problem);
	ck_assert_str_eq(problem.field, field);
	ck_assert_str_eq(problem.expected, expected);
}

static uint64_t after_ending(uint64_t task)
{
	ck_assert_int_eq(engine_exit(&e, (dtss_task_id){ task }, 0), 0);
	return engine_newest(&e).v;
}

START_TEST(the_indices_of_a_dependent_array_keep_to_the_priority_cap)
{
	const uint8_t each = DTSS_AFTER_EACH;
	struct dtss_task_spec spec = engine_spec("stage");
	struct dtss_after after = { .task = { 0 } };
	dtss_task_id second;

	set(DTSS_QUEUE_MAX_PRIORITY, _i);
	spec.array = "0-3";
	after.task = engine_submit(&e, &spec);
	spec.after = &after;
	spec.after_count = 1;
	spec.after_when = &each;
	second = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_int_eq(engine_view(&e, (dtss_task_id){ DTSS_ARRAY_TASK(second.v, 0) }).spec->priority, _i);
}
END_TEST

START_TEST(a_cap_refuses_more_and_implies_a_default)
{
	struct dtss_resource cpu = { "cpu", 2501 };
	struct dtss_task_spec spec = engine_spec("job");
	const struct dtss_task_spec *stored;
	dtss_task_id id;

	set(DTSS_QUEUE_MAX_CPU, 2500);
	set(DTSS_QUEUE_MAX_MEMORY, 1 << 30);
	set(DTSS_QUEUE_MAX_GPU, 2);
	set(DTSS_QUEUE_MAX_TIMEOUT, 5000);
	set(DTSS_QUEUE_MAX_PRIORITY, -1);
	engine_change(&e, _i);
	stored = engine_view(&e, engine_submit(&e, &spec)).spec;
	ck_assert(stored->resource_count == 2 && stored->timeout_ms == 5000 && stored->priority == -1);
	ck_assert(stored->resources[0].amount == 1000 && stored->resources[1].amount == 1 << 30);
	spec.resources = &cpu;
	spec.resource_count = 1;
	refused(dtss_sched_submit(e.s, e.now, &spec, &id), "resources.cpu",
		"at most 2.5 CPUs (the queue's cap), not 2.501 CPUs");
	cpu.amount--;
	ck_assert_uint_eq(engine_view(&e, engine_submit(&e, &spec)).spec->resources[0].amount, 2500);
	refused(try_set(DTSS_QUEUE_DEFAULT_TIMEOUT, 60000), "default_timeout_ms",
		"at most 5s (the queue's cap), not 1m");
	refused(try_set(DTSS_QUEUE_MAX_CPU, 0), "max_cpu", "1 to 2^52");
	refused(try_set(15, 1), "policy", "known rules, each either set or removed");
}
END_TEST

START_TEST(a_default_is_not_a_request)
{
	const struct dtss_resource cpu = { "cpu", 2000 };
	struct dtss_task_spec spec = engine_spec("job"), *old;
	const struct dtss_task_spec *stored;
	uint8_t bytes[1024];
	dtss_task_id id;

	set(DTSS_QUEUE_DEFAULT_CPU, 2000);
	set(DTSS_QUEUE_MAX_MEMORY, 1 << 30);
	set(DTSS_QUEUE_MAX_TIMEOUT, 5000);
	set(DTSS_QUEUE_MAX_PRIORITY, -1);
	set(DTSS_QUEUE_DEFAULT_RETRIES, 3);
	spec.resources = &cpu;
	spec.resource_count = 1;
	id = engine_submit(&e, &spec);
	engine_change(&e, _i);
	ck_assert_int_eq(dtss_spec_decode(bytes, dtss_spec_encode(engine_view(&e, id).spec, bytes, sizeof bytes),
					  dtss_mem_libc(), &old),
			 0);
	set(DTSS_QUEUE_DEFAULT_CPU, 1000);
	set(DTSS_QUEUE_MAX_TIMEOUT, 400);
	set(DTSS_QUEUE_MAX_PRIORITY, -2);
	set(DTSS_QUEUE_DEFAULT_RETRIES, 1);
	ck_assert_int_eq(change((struct dtss_queue_policy){ .remove = 1U << DTSS_QUEUE_MAX_MEMORY }), 0);
	stored = engine_view(&e, engine_submit(&e, old)).spec;
	ck_assert(stored->resource_count == 1 && stored->resources[0].amount == 2000);
	ck_assert(stored->timeout_ms == 400 && stored->priority == -2 && stored->retry.attempts_max == 2);
	ck_assert_str_eq(stored->labels[0].value, "timeout_ms=400,priority=-2,retries=1");
	old->timeout_ms = 500; /* An edited value is a request, whatever the label says. */
	refused(dtss_sched_submit(e.s, e.now, old, &id), "timeout_ms", "at most 400ms (the queue's cap), not 500ms");
	dtss_spec_free(old, dtss_mem_libc());
}
END_TEST

START_TEST(a_repeated_key_finds_its_task_after_the_policy_has_changed)
{
	struct dtss_task_spec spec = engine_spec("job");
	dtss_task_id id;

	spec.key = "k";
	spec.priority = 5;
	set(DTSS_QUEUE_DEFAULT_GPU, 1);
	engine_submit(&e, &spec);
	set(DTSS_QUEUE_DEFAULT_GPU, 2);
	set(DTSS_QUEUE_MAX_PRIORITY, 0);
	engine_change(&e, _i);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), 1);
	ck_assert_uint_eq(engine_view(&e, id).spec->resources[0].amount, 1);
}
END_TEST

START_TEST(the_dominant_resource_decides_for_tasks_that_already_wait)
{
	engine_join_gpus(&e, "w", 4, 4);
	JOB(&e, .owner = "ann", .gpus = 3);
	for (int i = 0; i < 3; i++)
		JOB(&e, .owner = "bob");
	JOB(&e, .owner = "ann", .fair_key = "new");
	JOB(&e, .owner = "bob");
	JOB(&e, .owner = "bob");
	set(DTSS_QUEUE_FAIR_BY_OWNER, 1);
	engine_change(&e, _i);
	ck_assert_uint_eq(after_ending(2), 6);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, (dtss_task_id){ 7 }),
				     "favors owner \"ann\" (75% of the GPUs) over owner \"bob\" (75% of the slots)"));
	ck_assert_int_eq(change((struct dtss_queue_policy){ .remove = 1U << DTSS_QUEUE_FAIR_BY_OWNER }), 0);
	engine_change(&e, _i);
	ck_assert_uint_eq(after_ending(3), 5);
}
END_TEST

START_TEST(a_large_task_reserves_a_worker_against_an_owner_who_has_more)
{
	set(DTSS_QUEUE_FAIR_BY_OWNER, 1);
	engine_join_gpus(&e, "w", 8, 4);
	for (int i = 0; i < 6; i++)
		JOB(&e, .owner = "ann", .gpus = 1);
	JOB(&e, .owner = "bob", .gpus = 2);
	ck_assert_uint_eq(after_ending(1), 4);
	engine_change(&e, _i);
	ck_assert_uint_eq(after_ending(2), 7);
}
END_TEST

/* Most of these clusters cannot be divided evenly at any one moment. */
START_TEST(owners_of_small_and_large_tasks_get_equal_time)
{
	static const char *const names[] = { "a", "b", "c" };
	static const uint32_t clusters[][2] = { { 1, 4 }, { 1, 6 }, { 1, 8 }, { 2, 4 }, { 3, 4 }, { 1, 12 } };
	uint64_t used[2] = { 0 }, last = 0;
	uint8_t is_large[ENGINE_TASKS] = { 0 }, age[ENGINE_TASKS] = { 0 };
	int unfinished[2] = { 0 };

	set(DTSS_QUEUE_FAIR_BY_OWNER, 1);
	for (uint32_t i = 0; i < clusters[_i][0] && i < sizeof names / sizeof *names; i++)
		engine_join_gpus(&e, names[i], clusters[_i][1], clusters[_i][1]);
	for (int step = 0; step < 200; step++) {
		for (uint8_t large = 0; large < 2; large++) {
			for (; unfinished[large] < (large ? 6 : 20); unfinished[large]++) {
				last = JOB(&e, .owner = names[large], .gpus = large ? 4 : 1).v;
				is_large[last] = large;
			}
		}
		engine_pass(&e, 100);
		for (uint64_t id = 1; id <= last; id++) {
			if (engine_state(&e, (dtss_task_id){ id }) == DTSS_TASK_LEASED) {
				used[is_large[id]] += is_large[id] ? 4 : 1;
				age[id]++;
			}
		}
		for (uint64_t id = 1; id <= last; id++) {
			if (age[id] == 3 + id % 5) {
				(void)after_ending(id);
				unfinished[is_large[id]]--;
				age[id] = 0;
			}
		}
	}
	ck_assert_msg(10 * used[0] < 11 * used[1] && 10 * used[1] < 11 * used[0], "%d, %d", (int)used[0], (int)used[1]);
	ck_assert_uint_ge(used[0] + used[1], UINT64_C(150) * clusters[_i][0] * clusters[_i][1]);
}
END_TEST

START_TEST(a_switch_without_memory_changes_nothing)
{
	int result;

	engine_join(&e, "w", 1, NULL);
	JOB(&e, .owner = "ann");
	JOB(&e, .owner = "ann");
	JOB(&e, .owner = "bob");
	e.mem.fail_at = e.mem.count + (size_t)_i + 1;
	result = try_set(DTSS_QUEUE_FAIR_BY_OWNER, 1);
	e.mem.fail_at = 0;
	engine_pass(&e, 100);
	ck_assert_uint_eq(after_ending(1), result == DTSS_E_NOMEM ? 2 : 3);
}
END_TEST

Suite *suite_unit_queue_policy(void)
{
	Suite *s = suite_create("unit_queue_policy");
	TCase *t = tcase_create("queue_policy");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_loop_test(t, a_cap_refuses_more_and_implies_a_default, 0, ENGINE_CHANGES);
	tcase_add_loop_test(t, a_default_is_not_a_request, 0, ENGINE_CHANGES);
	tcase_add_loop_test(t, a_repeated_key_finds_its_task_after_the_policy_has_changed, 0, ENGINE_CHANGES);
	tcase_add_loop_test(t, the_dominant_resource_decides_for_tasks_that_already_wait, 0, ENGINE_CHANGES);
	tcase_add_loop_test(t, a_large_task_reserves_a_worker_against_an_owner_who_has_more, 0, ENGINE_CHANGES);
	tcase_add_loop_test(t, owners_of_small_and_large_tasks_get_equal_time, 0, 6);
	tcase_add_loop_test(t, a_switch_without_memory_changes_nothing, 0, 18);
	tcase_add_loop_test(t, the_indices_of_a_dependent_array_keep_to_the_priority_cap, 0, 2);
	suite_add_tcase(s, t);
	return s;
}
