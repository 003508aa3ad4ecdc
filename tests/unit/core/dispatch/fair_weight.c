/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "base/hash.h"
#include "support/fixture/engine.h"
#include "support/share/engine_job.h"

/* S21: fair share between queues. */
Suite *suite_unit_fair_weight(void);

static void set(struct dtss_queue_settings settings)
{
	settings.size = sizeof settings;
	ck_assert_int_eq(dtss_sched_queue_set(e.s, e.now, &settings), 0);
	engine_pump(&e);
}

static void weigh(const char *queue, uint64_t weight)
{
	set((struct dtss_queue_settings){
		.queue = queue, .fields = DTSS_SHARE_WEIGHT | DTSS_SHARE_REMOVE, .weight = weight });
}

static void backlog(const char *queue, int count)
{
	while (count-- > 0)
		JOB(&e, .queue = queue);
}

static uint64_t running(const char *queue)
{
	struct dtss_queue_view view = { .size = sizeof view };

	ck_assert_int_eq(dtss_sched_queue_get(e.s, queue, &view), 0);
	return view.running;
}

START_TEST(slots_follow_the_weights_and_unweighted_queues_are_one_share)
{
	backlog("plain", 1);
	backlog("also plain", 12);
	backlog("plain", 12);
	backlog("two", 12);
	backlog("three", 12);
	weigh("two", 2);
	weigh("three", 3);
	engine_change(&e, _i);
	engine_join(&e, "w", 18, NULL);
	ck_assert_uint_eq(running("plain"), 1);
	ck_assert_uint_eq(running("also plain"), 2);
	ck_assert_uint_eq(running("two"), 6);
	ck_assert_uint_eq(running("three"), 9);
}
END_TEST

START_TEST(a_share_without_work_leaves_its_slots_to_the_others)
{
	weigh("idle", 100);
	weigh("busy", 1);
	JOB(&e, .queue = "idle", .tag = "missing");
	backlog("busy", 4);
	engine_join(&e, "w", 4, NULL);
	ck_assert_uint_eq(running("busy"), 4);
}
END_TEST

START_TEST(priority_comes_before_weight)
{
	weigh("heavy", 100);
	backlog("heavy", 2);
	JOB(&e, .queue = "plain", .priority = 1);
	JOB(&e, .queue = "plain", .priority = 1);
	engine_join(&e, "w", 2, NULL);
	ck_assert_uint_eq(running("plain"), 2);
}
END_TEST

START_TEST(fair_keys_do_not_enlarge_the_share_of_their_queue)
{
	static const char *const keys[] = { "a", "b", "c", "d" };

	weigh("keyed", 1);
	for (int i = 0; i < 4; i++)
		JOB(&e, .queue = "keyed", .fair_key = keys[i]);
	backlog("plain", 4);
	engine_join(&e, "w", 4, NULL);
	ck_assert_uint_eq(running("keyed"), 2);
}
END_TEST

/* kueue#12539: the running attempts of a queue must be charged to the share that the queue is in now. */
START_TEST(a_change_of_weight_moves_the_charge)
{
	dtss_task_id waiting;

	weigh("rival", 1);
	engine_join(&e, "w", 3, NULL);
	backlog("moved", 3);
	waiting = JOB(&e, .queue = "plain");
	JOB(&e, .queue = "rival", .tag = "missing");
	backlog("rival", 1);
	ck_assert_ptr_nonnull(strstr(
		engine_text(&e, waiting),
		"; fair share favors queue \"rival\" (0 running, weight 1) over the queues without a weight (3 running, weight 1)"));
	weigh("moved", 2);
	engine_change(&e, _i);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, waiting), "without a weight (0 running"));
	engine_exit(&e, (dtss_task_id){ 1 }, 0);
	engine_exit(&e, (dtss_task_id){ 2 }, 0);
	weigh("moved", 0);
	waiting = JOB(&e, .queue = "plain");
	backlog("rival", 1);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, waiting), "without a weight (2 running"));
}
END_TEST

START_TEST(tenants_share_the_concurrency_of_their_queue)
{
	dtss_task_id first, other;

	set((struct dtss_queue_settings){ .queue = "q", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 2 });
	engine_join(&e, "w", 8, NULL);
	first = JOB(&e, .queue = "q", .fair_key = "a");
	for (int i = 0; i < 4; i++)
		JOB(&e, .queue = "q", .fair_key = "a");
	other = JOB(&e, .queue = "q", .fair_key = "b");
	engine_exit(&e, first, 0);
	ck_assert_uint_eq(engine_newest(&e).v, other.v);
}
END_TEST

static const char *const names[] = { NULL, "a", "b", "c" };

static void submit_random(uint64_t dice)
{
	const struct dtss_resource key = { "db", 2 }, gpus = { "gpu", 1 + dice / 256 % 3 };
	struct dtss_task_spec spec = engine_spec("job");

	spec.queue = names[dice % 4];
	spec.fair_key = names[dice / 4 % 4];
	spec.priority = dice / 16 % 4 == 0;
	spec.resources = &gpus;
	spec.resource_count = dice / 64 % 4 != 0;
	spec.concurrency = &key;
	spec.concurrency_count = dice / 1024 % 4 == 0;
	spec.array = dice / 4096 % 16 == 0 ? "1-4" : NULL;
	spec.max_active = spec.array != NULL;
	engine_submit(&e, &spec);
}

static void act_at_random(uint64_t dice)
{
	const struct engine_agent *a = &e.agents[dice / 32 % 2];
	uint64_t action = dice % 32, rest = dice / 64;

	if (action < 13)
		submit_random(rest);
	else if (action < 26 && a->held_count > 0)
		engine_exit(&e, a->held[rest % a->held_count].task, 0);
	else if (action == 26)
		weigh(names[1 + rest % 3], rest / 3 % 3);
	else if (action == 27)
		set((struct dtss_queue_settings){
			.queue = "a", .fields = DTSS_SHARE_CONCURRENCY | DTSS_SHARE_REMOVE, .concurrency = rest % 3 });
	else
		engine_pass(&e, rest % 400);
}

/* Returns a hash of all assignments. */
static uint64_t run_at_random(uint64_t seed, int change)
{
	const struct dtss_config cfg = {
		.size = sizeof cfg, .ageing_ms = seed % 2 * 2000, .reserve_ms = 500, .start_confirm_ms = 600000
	};
	uint64_t hash = 0;

	engine_close(&e);
	engine_open(&e, &cfg);
	engine_join_gpus(&e, "x", 3, 3);
	engine_join_gpus(&e, "y", 2, 3);
	for (uint64_t step = 0; step < 200; step++) {
		act_at_random(hash_word(seed * 1000 + step));
		if (step % 7 == 0) {
			engine_change(&e, change);
			ck_assert_int_eq(dtss_sched_tick(e.s, e.now),
					 0); /* A replay does not ask when a tick is due. */
		}
		engine_pump(&e);
	}
	for (size_t i = 0; i < e.sent_count; i++)
		hash = hash_word(hash ^ e.sent[i].task) + (uint64_t)e.sent[i].worker[0];
	return hash;
}

/* A trace that begins with a snapshot must replay to the same decisions. */
START_TEST(a_snapshot_changes_no_decision)
{
	uint64_t undisturbed = run_at_random((uint64_t)_i, ENGINE_SAME);

	ck_assert_uint_gt(e.sent_count, 20);
	ck_assert_uint_eq(run_at_random((uint64_t)_i, ENGINE_RESTORED), undisturbed);
}
END_TEST

Suite *suite_unit_fair_weight(void)
{
	Suite *s = suite_create("unit_fair_weight");
	TCase *c = tcase_create("fair_weight");

	tcase_add_checked_fixture(c, engine_setup, engine_teardown);
	tcase_add_loop_test(c, slots_follow_the_weights_and_unweighted_queues_are_one_share, 0, ENGINE_CHANGES);
	tcase_add_test(c, a_share_without_work_leaves_its_slots_to_the_others);
	tcase_add_test(c, priority_comes_before_weight);
	tcase_add_test(c, fair_keys_do_not_enlarge_the_share_of_their_queue);
	tcase_add_loop_test(c, a_change_of_weight_moves_the_charge, 0, ENGINE_CHANGES);
	tcase_add_test(c, tenants_share_the_concurrency_of_their_queue);
	tcase_add_loop_test(c, a_snapshot_changes_no_decision, 28, 36);
	suite_add_tcase(s, c);
	return s;
}
