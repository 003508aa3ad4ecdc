/* SPDX-License-Identifier: MIT */
/* Linked clients that wait for the tasks of another cell, and requests between the servers of two cells. */
#include <check.h>
#include <string.h>
#include "node/cells/cells.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_waiters(void);

#define TASKS_MAX (DTSS_CELL_WAITS_MAX + 1)

static struct cell_net net;
static struct dtss_answer answer;
static struct dtss_node *client; /* of cell 0 */
static uint8_t told[TASKS_MAX];  /* the state in each event about a task of cell 1 */
static size_t told_count, own_count, responses;
static uint64_t last_seq;
static const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job", .queue = "one" };
static const struct dtss_task_spec own_spec = { .size = sizeof spec, .name = "job" };

static void step_client(void)
{
	struct dtss_event event;

	ck_assert_int_eq(dtss_node_step(client, net_now(&net)), 0);
	while (dtss_node_event(client, &event) == 1) {
		if (DTSS_TASK_CELL(event.task) == 1) {
			ck_assert_uint_eq(event.type, DTSS_EVENT_TASK);
			told[event.task - DTSS_CELL_FIRST_ID(1)] = event.to;
			told_count++;
		} else {
			own_count++;
		}
		if (last_seq != 0)
			ck_assert_uint_eq(event.seq, last_seq + (DTSS_TASK_CELL(event.task) == 0));
		last_seq = event.seq;
	}
	while (dtss_node_answer(client, &answer) == 1)
		responses++;
}

static void pass(uint64_t ms)
{
	for (; ms > 0; ms--) {
		step_client();
		net_pass(&net, 1);
	}
}

static void setup(void)
{
	net_open(&net, 3);
	net_place(&net, "one", "1");
	client = net_client(&net, 0, NULL);
	pass(5);
}

static void teardown(void)
{
	dtss_node_close(client);
	net_close(&net);
}

static void begin_get(dtss_task_id id)
{
	const struct dtss_request get = { .size = sizeof get, .type = DTSS_REQUEST_GET, .u.task = id };

	ck_assert_int_eq(dtss_node_request(client, net_now(&net), &get), 0);
}

static dtss_task_id awaited_task(void)
{
	const dtss_task_id id = net_submit(&net, 1, &spec);

	begin_get(id);
	pass(3);
	ck_assert_int_eq(answer.result, 0);
	return id;
}

static void cancel(dtss_task_id id)
{
	ck_assert_int_eq(net_ask_task(&net, 1, DTSS_REQUEST_CANCEL, id, &answer), 0);
}

START_TEST(only_awaited_tasks_are_reported_and_the_event_number_stays)
{
	const dtss_task_id id = awaited_task(), other = net_submit(&net, 1, &spec);

	net_kill(&net, 2);
	(void)net_submit(&net, 0, &own_spec);
	begin_get(id);
	cancel(other);
	pass(5);
	ck_assert_uint_eq(told_count, 0);
	cancel(id);
	pass(3);
	ck_assert_uint_eq(told_count, 1);
	ck_assert_uint_eq(told[0], DTSS_TASK_CANCELLED);
	(void)net_submit(&net, 0, &own_spec);
	pass(3);
	ck_assert_uint_eq(own_count, 2);
}
END_TEST

START_TEST(a_filtered_watch_covers_every_cell)
{
	const dtss_task_id ids[] = { net_submit(&net, 0, &own_spec), net_submit(&net, 1, &spec) };
	dtss_task_id id;

	dtss_node_close(client);
	client = net_client(&net, 0, NULL);
	ck_assert_int_eq(dtss_node_completion(client, &id), 0);
	pass(5);
	begin_get(ids[0]);
	begin_get(ids[1]);
	for (uint32_t cell = 0; cell < 2; cell++) {
		pass(5);
		ck_assert_int_eq(dtss_node_completion(client, &id), 0);
		ck_assert_int_eq(net_ask_task(&net, cell, DTSS_REQUEST_CANCEL, ids[cell], &answer), 0);
		pass(3);
		ck_assert_int_eq(dtss_node_completion(client, &id), 1);
		ck_assert_uint_eq(id.v, ids[cell].v);
	}
	ck_assert_uint_eq(net.cells[0].node->guests->subscription_count, 0);
}
END_TEST

START_TEST(waiting_causes_no_traffic)
{
	size_t idle = net.cells[0].bytes_sent, waiting;

	pass(10000);
	idle = net.cells[0].bytes_sent - idle;
	(void)awaited_task();
	waiting = net.cells[0].bytes_sent;
	pass(10000);
	ck_assert_uint_le(net.cells[0].bytes_sent - waiting, idle + idle / 4);
}
END_TEST

/* The task leaves the engine while the cells are apart, so only the store has its state. */
START_TEST(a_task_that_finishes_during_an_outage_is_reported)
{
	const dtss_task_id id = awaited_task();

	net_cut(&net, 0, 1, 1);
	net_kill(&net, 1);
	net_start(&net, 1);
	cancel(id);
	pass(_i ? UINT64_C(3) * DTSS_CELL_WAIT_MS : 100);
	ck_assert_uint_eq(told_count, 0);
	net_cut(&net, 0, 1, 0);
	pass(DTSS_CELL_WAIT_MS);
	ck_assert_uint_eq(told_count, 1);
	ck_assert_uint_eq(told[0], DTSS_TASK_CANCELLED);
}
END_TEST

START_TEST(the_poll_of_a_waiting_client_outlasts_a_restart)
{
	const dtss_task_id id = awaited_task();

	net_kill(&net, 1);
	pass(UINT64_C(2) * DTSS_CELL_WAIT_MS);
	begin_get(id);
	pass(_i ? DTSS_LINK_PATIENCE_MS - 100 : DTSS_CELL_WAIT_MS);
	ck_assert_uint_eq(responses, 1);
	ck_assert_uint_gt(dtss_node_next_ns(net.cells[0].node), net.ns);
	if (!_i)
		net_start(&net, 1);
	pass(DTSS_CELL_WAIT_MS);
	ck_assert_uint_eq(responses, 2);
	ck_assert_int_eq(answer.result, _i ? DTSS_E_NOT_LEADER : 0);
}
END_TEST

START_TEST(many_waits_share_few_requests)
{
	dtss_task_id ids[200];

	for (size_t i = 0; i < 200; i++)
		ids[i] = awaited_task();
	ck_assert_uint_le(net.cells[1].node->request_count, 32);
	for (size_t i = 0; i < 200; i++) {
		cancel(ids[i * 7 % 200]);
		pass(3);
		ck_assert_uint_eq(told_count, i + 1);
	}
	ck_assert_uint_eq(net.cells[1].node->request_count, 0);
}
END_TEST

START_TEST(a_client_beyond_the_limit_is_told_to_poll)
{
	const struct dtss_guest *guest = net.cells[0].node->guests->list;
	uint64_t serial;

	while (guest->peer)
		guest = guest->next;
	for (size_t i = 0; i < TASKS_MAX; i++)
		begin_get(net_submit(&net, 1, &spec));
	for (int ms = 0; responses < TASKS_MAX; ms++) {
		ck_assert_int_lt(ms, 900);
		pass(1);
	}
	ck_assert_uint_eq(guest->news, GUEST_NEWS_NO_ROOM);
	serial = client->serial;
	pass(1010);
	ck_assert_uint_eq(client->serial, serial + 1); /* Its WATCH has failed once. */
	cancel((dtss_task_id){ DTSS_CELL_FIRST_ID(1) + DTSS_CELL_WAITS_MAX - 1 });
	pass(3);
	ck_assert_uint_eq(told_count, 1);
}
END_TEST

START_TEST(a_client_may_leave_while_it_waits)
{
	const dtss_task_id id = awaited_task();

	dtss_node_close(client);
	client = net_client(&net, 0, NULL);
	pass(5);
	cancel(id);
	pass(5);
	ck_assert_uint_eq(told_count, 0);
	ck_assert_uint_eq(net.cells[1].node->request_count, 0);
}
END_TEST

START_TEST(servers_exchange_data_with_the_rights_of_the_caller)
{
	const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_READER };
	struct dtss_request request = { .type = DTSS_REQUEST_RELAY,
					.u.relay = { "ping", 4, 0 },
					.principal = &ann,
					.cell_flags = DTSS_CELLS_ONE,
					.cell = 1 };
	struct dtss_relayed relayed = { .size = sizeof relayed };
	uint8_t cells[DTSS_CELLS_MAX];

	ck_assert_uint_eq(dtss_node_cell_numbers(net.cells[1].node, cells), 3);
	ck_assert_mem_eq(cells, "\0\1\2", 3);
	(void)net_begin(&net, 0, &request);
	net_settle(&net);
	ck_assert_int_eq(dtss_node_relayed(net.cells[1].node, &relayed), 1);
	ck_assert_str_eq(relayed.principal->name, "ann");
	ck_assert_mem_eq(relayed.data, "ping", relayed.len);
	dtss_node_relay_answer(net.cells[1].node, relayed.ticket, 0, "pong", 4);
	ck_assert_int_eq(net_await(&net, 0, &answer), 0);
	ck_assert_uint_eq(answer.u.log.len, 4);
	ck_assert_mem_eq(answer.u.log.data, "pong", 4);

	request.u.relay.kind = 1; /* It would reveal the states of other owners' tasks. */
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), DTSS_E_INVALID);
	request.principal = NULL;
	request.u.relay.kind = 0;
	ck_assert_int_eq(dtss_node_request(client, net_now(&net), &request), 0);
	pass(3);
	ck_assert_int_eq(answer.result, DTSS_E_INVALID);
	ck_assert_int_eq(dtss_node_relayed(net.cells[1].node, &relayed), 0);
}
END_TEST

Suite *suite_unit_cell_waiters(void)
{
	Suite *suite = suite_create("unit/cell_waiters");
	TCase *tc = tcase_create("all");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, only_awaited_tasks_are_reported_and_the_event_number_stays);
	tcase_add_test(tc, a_filtered_watch_covers_every_cell);
	tcase_add_test(tc, waiting_causes_no_traffic);
	tcase_add_loop_test(tc, a_task_that_finishes_during_an_outage_is_reported, 0, 2);
	tcase_add_loop_test(tc, the_poll_of_a_waiting_client_outlasts_a_restart, 0, 2);
	tcase_add_test(tc, many_waits_share_few_requests);
	tcase_add_test(tc, a_client_beyond_the_limit_is_told_to_poll);
	tcase_add_test(tc, a_client_may_leave_while_it_waits);
	tcase_add_test(tc, servers_exchange_data_with_the_rights_of_the_caller);
	suite_add_tcase(suite, tc);
	return suite;
}
