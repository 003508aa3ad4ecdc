/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/bridge.h"
#include "support/schedule/slots.h"

Suite *suite_unit_node_signal(void);

static void subscribe(const char *name, const char *signal)
{
	slots_put(name, NULL, (struct dtss_schedule){ .signal = signal, .overlap = DTSS_OVERLAP_ALLOW });
}

/* The engine has room for one task. */
static void setup(void)
{
	slots.sched.tasks_max = 1;
	slots_setup();
	subscribe("a", "go");
}

static int emit(const char *name, const char *payload, const char *key)
{
	return dtss_node_signal(slots.node, slots.now, name, payload, key);
}

static dtss_task_id awaiting(struct dtss_node *node, struct dtss_time now, const char *signal)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "waiter", .awaits = signal };
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_submit(node, now, &spec, &id), 0);
	return id;
}

/* The next task has that payload, or else that name. NULL: there is none. */
static void expect_run(const char *expected)
{
	struct dtss_work w;

	slots_pass(1);
	ck_assert_int_eq(dtss_node_take(slots.node, slots.now, &w), expected != NULL);
	if (!expected)
		return;
	ck_assert_str_eq(w.spec->env_count > 0 ? w.spec->env[0].value : w.spec->name, expected);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, NULL), 0);
}

START_TEST(it_brings_its_payload_once_for_a_key)
{
	ck_assert_int_eq(emit("go", "v7", "k"), 0);
	expect_run("v7");
	slots_restart();
	ck_assert_int_eq(emit("go", "v7", "k"), 0);
	ck_assert_int_eq(emit("go", "v8", "k"), DTSS_E_REUSED);
	ck_assert_int_eq(emit("go", "v8", ""), DTSS_E_INVALID);
	ck_assert_int_eq(emit("", NULL, NULL), DTSS_E_INVALID);
	ck_assert_int_eq(emit(NULL, NULL, NULL), DTSS_E_INVALID);
	ck_assert_int_eq(emit("unheard", NULL, NULL), 0);
	expect_run(NULL);
}
END_TEST

START_TEST(a_linked_program_sends_it_too)
{
	struct program p = { .name = "sender" };
	struct bridge b = { 0 };

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	for (int repeated = 0; repeated < 2; repeated++) {
		dtss_task_id id = awaiting(p.node, bridge_now(&b), "go");

		b.cut_at = b.bytes + 20;
		ck_assert_int_eq(dtss_node_signal(p.node, bridge_now(&b), "go", "v7", "k"), 0);
		bridge_pass(&b, 1);
		ck_assert_uint_eq(bridge_state(&b, id), repeated ? DTSS_TASK_BLOCKED : DTSS_TASK_READY);
	}
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

START_TEST(it_releases_the_task_that_fills_the_queue_and_then_runs_each_subscriber)
{
	subscribe("b", "go");
	awaiting(slots.node, slots.now, "go");
	ck_assert_int_eq(emit("go", "v7", NULL), 0);
	expect_run("waiter");
	expect_run("v7");
	slots_restart();
	expect_run("v7");
	expect_run(NULL);
	ck_assert_uint_eq(slots_get("a")->runs, 1);
	ck_assert_uint_eq(slots_get("b")->runs, 1);
}
END_TEST

/* S17 */
START_TEST(owed_runs_keep_their_order_over_restarts_and_edits)
{
	awaiting(slots.node, slots.now, "open");
	ck_assert_int_eq(emit("go", "1", NULL), 0);
	ck_assert_int_eq(emit("go", "2", NULL), 0);
	slots_restart();
	expect_run(NULL);
	ck_assert_uint_gt(dtss_node_next_ns(slots.node), slots.now.mono_ns);
	subscribe("a", "go");
	ck_assert_int_eq(emit("open", NULL, NULL), 0);
	expect_run("waiter");
	ck_assert_int_eq(emit("go", "3", NULL), 0);
	expect_run("1");
	expect_run("2");
	expect_run("3");
	expect_run(NULL);
	ck_assert_uint_eq(slots_get("a")->skips, 0);
}
END_TEST

START_TEST(who_leaves_owes_nothing_and_who_joins_inherits_nothing)
{
	subscribe("removed", "go");
	subscribe("leaves", "go");
	subscribe("joins", "other");
	awaiting(slots.node, slots.now, "open");
	ck_assert_int_eq(emit("go", NULL, NULL), 0);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_REMOVE, .name = "removed" }, 0);
	subscribe("leaves", "other");
	subscribe("joins", "go");
	slots_restart();
	ck_assert_int_eq(emit("open", NULL, NULL), 0);
	expect_run("waiter");
	expect_run("a");
	expect_run(NULL);
}
END_TEST

START_TEST(beyond_a_thousand_owed_runs_only_an_awaited_signal_is_taken)
{
	const struct dtss_config narrow = { .size = sizeof narrow, .queue_tasks_max = 1 };
	const struct dtss_node_config in_memory = { .size = sizeof in_memory, .sched = &narrow };
	const struct dtss_task_spec elsewhere = { .size = sizeof elsewhere, .queue = "other", .awaits = "go" };
	dtss_task_id id;

	dtss_node_close(slots.node);
	ck_assert_int_eq(dtss_node_open(&slots.node, &in_memory, slots.now), 0);
	subscribe("a", "go");
	awaiting(slots.node, slots.now, "open");
	for (int i = 0; i < 1000; i++)
		ck_assert_int_eq(emit("go", NULL, NULL), 0);
	ck_assert_int_eq(emit("go", NULL, "k"), DTSS_E_FULL);
	ck_assert_int_eq(dtss_node_submit(slots.node, slots.now, &elsewhere, &id), 0);
	ck_assert_int_eq(emit("go", NULL, "k"), 0);
	ck_assert_int_eq(emit("open", NULL, NULL), 0);
	for (int i = 0; i < 1100; i++) {
		slots_pass(0.3);
		slots_work();
	}
	ck_assert_uint_eq(slots_get("a")->runs, 1001);
}
END_TEST

Suite *suite_unit_node_signal(void)
{
	Suite *suite = suite_create("unit/node_signal");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, slots_teardown);
	tcase_add_test(tcase, it_brings_its_payload_once_for_a_key);
	tcase_add_test(tcase, a_linked_program_sends_it_too);
	tcase_add_test(tcase, it_releases_the_task_that_fills_the_queue_and_then_runs_each_subscriber);
	tcase_add_test(tcase, owed_runs_keep_their_order_over_restarts_and_edits);
	tcase_add_test(tcase, who_leaves_owes_nothing_and_who_joins_inherits_nothing);
	tcase_add_test(tcase, beyond_a_thousand_owed_runs_only_an_awaited_signal_is_taken);
	suite_add_tcase(suite, tcase);
	return suite;
}
