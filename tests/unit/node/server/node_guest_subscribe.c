/* SPDX-License-Identifier: MIT */
/* A waiting client receives only the completions of its own tasks, and misses none. */
#include <check.h>
#include "node/server/guest.h"
#include "support/bridge.h"

Suite *suite_unit_node_guest_subscribe(void);

#define CLIENTS 3

static struct bridge bridge;
static struct program clients[CLIENTS];
static dtss_task_id awaited;
static struct seen {
	int own, others, losses, read_finished;
} seen[CLIENTS];

static void ask(struct dtss_node *node, uint32_t type, dtss_task_id id)
{
	const struct dtss_request request = { .size = sizeof request, .type = type, .u.task = id };

	ck_assert_int_eq(dtss_node_request(node, bridge_now(&bridge), &request), 0);
}

static void step(int i)
{
	struct dtss_answer answer;
	dtss_task_id id;

	dtss_node_step(clients[i].node, bridge_now(&bridge));
	dtss_node_step(clients[i].node, bridge_now(&bridge)); /* It must keep the unread completions. */
	while (dtss_node_answer(clients[i].node, &answer) == 1)
		seen[i].read_finished += answer.result == 0 && dtss_task_state_terminal(answer.u.task->state);
	while (dtss_node_completion(clients[i].node, &id) == 1) {
		++*(id.v == 0 ? &seen[i].losses : id.v == awaited.v ? &seen[i].own : &seen[i].others);
		if (id.v == 0)
			ask(clients[i].node, DTSS_REQUEST_GET, awaited);
	}
}

static void pass(int ms)
{
	for (; ms > 0; ms--) {
		for (int i = 0; i < CLIENTS; i++)
			step(i);
		bridge_pass(&bridge, 1);
	}
}

static dtss_task_id submit(void)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "a" };
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_submit(bridge.lead, bridge_now(&bridge), &spec, &id), 0);
	return id;
}

static void cancel(dtss_task_id id)
{
	ask(bridge.lead, DTSS_REQUEST_CANCEL, id);
	pass(20);
}

static void setup(void)
{
	bridge = (struct bridge){ 0 };
	bridge_open(&bridge);
	awaited = submit();
	for (int i = 0; i < CLIENTS; i++) {
		clients[i] = (struct program){ 0 };
		seen[i] = (struct seen){ 0 };
		ck_assert_int_eq(bridge_join(&bridge, &clients[i]), 0);
		step(i);
		ask(clients[i].node, DTSS_REQUEST_GET, awaited);
		ask(clients[i].node, DTSS_REQUEST_GET, awaited);
	}
	pass(3);
}

static void teardown(void)
{
	for (int i = 0; i < CLIENTS; i++)
		bridge_leave(&clients[i]);
	ck_assert_uint_eq(bridge.lead->guests->subscription_count, 0);
	bridge_close(&bridge);
}

START_TEST(other_tasks_cause_no_traffic)
{
	struct program producer = { 0 };
	struct dtss_event event;
	size_t bytes;

	ck_assert_int_eq(bridge_join(&bridge, &producer), 0);
	bytes = bridge.bytes;
	for (int i = 0; i < 20; i++)
		cancel(submit());
	dtss_node_step(producer.node, bridge_now(&bridge));
	ck_assert_uint_eq(bridge.bytes, bytes);
	ck_assert_ptr_null(bridge.lead->guests->watchers.head);
	cancel(awaited);
	for (int i = 0; i < CLIENTS; i++)
		ck_assert_mem_eq(&seen[i], &(struct seen){ .own = 1 }, sizeof seen[i]);
	ck_assert_int_eq(dtss_node_event(clients[0].node, &event), DTSS_E_STATE);
	bridge_leave(&producer);
}
END_TEST

START_TEST(a_client_that_leaves_does_not_affect_the_others)
{
	bridge_leave(&clients[_i]);
	ck_assert_int_eq(bridge_join(&bridge, &clients[_i]), 0);
	cancel(awaited);
	for (int i = 0; i < CLIENTS; i++)
		ck_assert_int_eq(seen[i].own, i != _i);
}
END_TEST

START_TEST(a_task_can_finish_in_the_commit_that_its_read_waits_for)
{
	awaited = submit();
	ask(bridge.lead, DTSS_REQUEST_HOLD, awaited);
	ask(clients[0].node, DTSS_REQUEST_GET, awaited);
	step(0);
	cancel(awaited);
	ck_assert_mem_eq(&seen[0], &(struct seen){ .own = 1 }, sizeof seen[0]);
}
END_TEST

/* A connection breaks at a different byte in each iteration. */
START_TEST(no_completion_is_missed_after_a_break)
{
	bridge.cut_at = bridge.bytes + 1 + 37 * (size_t)_i;
	ask(clients[0].node, DTSS_REQUEST_GET, awaited);
	pass(50);
	cancel(awaited);
	pass(50);
	for (int i = 0; i < CLIENTS; i++)
		ck_assert_int_eq(seen[i].own + seen[i].read_finished > 0, 1);
}
END_TEST

START_TEST(a_restart_of_the_scheduler_is_reported_once)
{
	bridge_kill(&bridge);
	for (int i = 0; i < CLIENTS; i++)
		clients[i].guest = NULL;
	pass(50);
	cancel(awaited);
	ck_assert_int_eq(seen[0].losses, 1);
	ck_assert_int_eq(seen[0].own, 1);
}
END_TEST

START_TEST(a_gap_in_the_events_is_reported)
{
	bridge.lead->guests->matched_seq = 0;
	cancel(submit());
	cancel(awaited);
	ck_assert_int_eq(seen[0].losses, 1);
	ck_assert_int_eq(seen[0].own, 1);
}
END_TEST

START_TEST(beyond_the_limit_a_client_gets_all_events)
{
	for (int i = 0; i < DTSS_EVENTS_MAX; i++) {
		ck_assert_uint_eq(clients[0].guest->filter, GUEST_FILTER_ON);
		ask(clients[0].node, DTSS_REQUEST_GET, submit());
		step(0);
	}
	pass(200);
	cancel(submit());
	cancel(awaited);
	ck_assert_int_eq(seen[0].own, 1);
	ck_assert_int_eq(seen[0].others, 1);
	ck_assert_int_eq(seen[1].others, 0);
}
END_TEST

Suite *suite_unit_node_guest_subscribe(void)
{
	Suite *suite = suite_create("unit/node_guest_subscribe");
	TCase *tc = tcase_create("subscribe");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, other_tasks_cause_no_traffic);
	tcase_add_loop_test(tc, a_client_that_leaves_does_not_affect_the_others, 0, CLIENTS);
	tcase_add_test(tc, a_task_can_finish_in_the_commit_that_its_read_waits_for);
	tcase_add_loop_test(tc, no_completion_is_missed_after_a_break, 0, 24);
	tcase_add_test(tc, a_restart_of_the_scheduler_is_reported_once);
	tcase_add_test(tc, a_gap_in_the_events_is_reported);
	tcase_add_test(tc, beyond_the_limit_a_client_gets_all_events);
	suite_add_tcase(suite, tc);
	return suite;
}
