/* SPDX-License-Identifier: MIT */
/* What travels with a forwarded request, and the lifetime of parts. */
#include <check.h>
#include <string.h>
#include "codec/request.h"
#include "node/client/linked.h"
#include "node/cells/call.h"
#include "support/cells/cell_net.h"
#include "support/fail_mem.h"

Suite *suite_unit_cell_call(void);

static struct cell_net net;
static struct fail_mem memory;
static struct dtss_answer answer;
static const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job", .queue = "one" };
static const struct dtss_once once = { .size = sizeof once, .key = "k", .client = "c", .hash = 1 };
static const char *const queues[] = { "one" };
static const struct dtss_principal alice = { sizeof alice, "alice", DTSS_ROLE_SUBMITTER, .queues = queues,
					     .queue_count = 1 };
static const struct dtss_principal bob = { sizeof bob, "bob", .role = DTSS_ROLE_SUBMITTER };

static void setup(void)
{
	fail_mem_init(&memory, 0);
	net.mem = &memory.mem;
	net_open(&net, 3);
	net_place(&net, "one", "1");
	for (uint32_t cell = 0; cell < net.count; cell++)
		ck_assert_int_eq(dtss_node_audit(net.cells[cell].node, NULL), 0);
}

static void teardown(void)
{
	net_close(&net);
	ck_assert_uint_eq(memory.blocks, 0);
}

static int ask_cell_1(uint32_t entry, struct dtss_request request)
{
	request.cell_flags = DTSS_CELLS_ONE;
	request.cell = 1;
	return net_ask(&net, entry, &request, &answer);
}

static dtss_task_id submit_as(uint32_t entry, const struct dtss_principal *who)
{
	const struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { &spec, 1 },
					      .actor = "10.0.0.7",
					      .once = &once,
					      .principal = who };

	ck_assert_int_eq(ask_cell_1(entry, request), 0);
	return answer.u.submit.ids[0];
}

START_TEST(the_executing_cell_applies_the_rights_of_the_caller)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = submit_as(0, &alice), .principal = &alice };
	const struct dtss_task_spec other = { .size = sizeof other, .queue = "two" };

	ck_assert_int_eq(net_ask(&net, 2, &request, &answer), 0);
	ck_assert_str_eq(answer.u.task->spec->owner, "alice");
	request.principal = &bob;
	ck_assert_int_eq(net_ask(&net, 2, &request, &answer), DTSS_E_NOT_FOUND);
	request.type = DTSS_REQUEST_CANCEL;
	ck_assert_int_eq(net_ask(&net, 2, &request, &answer), DTSS_E_NOT_FOUND);
	net_place(&net, "two", "1");
	request = (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &other, 1 }, .principal = &alice };
	ck_assert_int_eq(ask_cell_1(0, request), DTSS_E_DENIED);
}
END_TEST

START_TEST(an_idempotency_key_has_the_same_scope_through_every_cell)
{
	const dtss_task_id id = submit_as(0, &alice);

	ck_assert_uint_eq(submit_as(1, &alice).v, id.v);
	ck_assert_uint_eq(submit_as(2, &alice).v, id.v);
	ck_assert_uint_ne(submit_as(0, &bob).v, id.v);
}
END_TEST

START_TEST(only_the_executing_cell_audits)
{
	const struct dtss_audit_query query = { .size = sizeof query, .limit = 10, .action = "task" };
	struct dtss_request request = { .type = DTSS_REQUEST_AUDIT, .u.audit = &query };

	(void)submit_as(0, &alice);
	ck_assert_int_eq(ask_cell_1(2, request), 0);
	ck_assert_uint_eq(answer.u.audit->count, 1);
	ck_assert_str_eq(answer.u.audit->entries[0].actor, "alice");
	ck_assert_str_eq(answer.u.audit->entries[0].address, "10.0.0.7");
	request.cell_flags = DTSS_CELLS_HERE;
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), 0);
	ck_assert_uint_eq(answer.u.audit->count, 0);
}
END_TEST

START_TEST(events_keep_their_actor_and_names)
{
	const dtss_task_id id = submit_as(0, &alice);
	size_t i = 0;

	ck_assert_int_eq(ask_cell_1(2, (struct dtss_request){ .type = DTSS_REQUEST_EVENTS, .describe = 1 }), 0);
	while (i < answer.u.events.count && answer.u.events.events[i].task != id.v)
		i++;
	ck_assert_uint_lt(i, answer.u.events.count);
	ck_assert_str_eq(answer.u.events.actors[i], "10.0.0.7");
	ck_assert_str_eq(dtss_node_answer_event(net.cells[2].node, i)->name, "job");
}
END_TEST

START_TEST(an_attempt_acts_through_its_own_cell_while_it_runs)
{
	const struct dtss_task_spec home = { .size = sizeof home };
	struct dtss_principal attempt = alice;
	struct dtss_request request = { .type = DTSS_REQUEST_GET,
					.u.task = submit_as(0, &alice),
					.principal = &attempt };
	struct dtss_work work;

	attempt.task = net_submit(&net, 0, &home);
	for (int ms = 0; dtss_node_take(net.cells[0].node, net_now(&net), &work) != 1; ms++) {
		ck_assert_int_lt(ms, 10000);
		net_pass(&net, 1);
	}
	attempt.fence = work.fence;
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), 0);
	ck_assert_int_eq(net_ask(&net, 2, &request, &answer), DTSS_E_DENIED);
	ck_assert_int_eq(dtss_node_finish(net.cells[0].node, net_now(&net), attempt.fence, NULL), 0);
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), DTSS_E_DENIED);
}
END_TEST

/* ---- ordinary clients ---- */

static int client_ask(struct dtss_node *client, struct dtss_request request)
{
	request.size = sizeof request;
	ck_assert_int_eq(dtss_node_request(client, net_now(&net), &request), 0);
	for (int ms = 0; dtss_node_answer(client, &answer) != 1; ms++) {
		ck_assert_int_lt(ms, DTSS_LINK_PATIENCE_MS);
		net_pass(&net, 1);
		ck_assert_int_eq(dtss_node_step(client, net_now(&net)), 0);
	}
	return answer.result;
}

START_TEST(a_dead_cell_does_not_break_the_link_of_a_client)
{
	const struct dtss_request get = { .type = DTSS_REQUEST_GET, .u.task = submit_as(1, &alice) };
	struct dtss_node *client = net_client(&net, 0, &alice);
	struct dtss_answer_cells cells = { .size = sizeof cells };
	const uint64_t serial = dtss_node_fd_serial(client);

	ck_assert_int_eq(client_ask(client, get), 0);
	net_kill(&net, 1);
	ck_assert_int_eq(client_ask(client, get), DTSS_E_NOT_LEADER);
	ck_assert_str_eq(answer.problem.field, DTSS_CELL_FIELD);
	dtss_node_answer_cells(client, &cells);
	ck_assert_uint_eq(cells.missing_count, 1);
	ck_assert_uint_eq(dtss_node_fd_serial(client), serial);
	dtss_node_close(client);
}
END_TEST

/* A client's name is part of its idempotency keys, which meet in the executing cell. */
START_TEST(clients_of_different_cells_have_different_keys)
{
	struct dtss_node *a = net_client(&net, 0, NULL), *b = net_client(&net, 2, NULL);

	ck_assert_str_ne(a->linked->client, b->linked->client);
	dtss_node_close(a);
	dtss_node_close(b);
}
END_TEST

START_TEST(only_a_cell_may_speak_for_others)
{
	const struct dtss_guest_config config = { .size = sizeof config, .principal = &bob };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_CANCEL,
					      .u.task = submit_as(1, &alice) };
	const struct link_hello hello = { DTSS_RELEASE, 0, "", "" };
	struct dtss_guest *guest;
	uint8_t bytes[256];
	const uint8_t *data;
	size_t len = link_hello_encode(&hello, bytes, sizeof bytes);

	len += request_encode_forwarded(&request, &(struct request_origin){ .hops = 1 }, bytes + len,
					sizeof bytes - len);
	ck_assert_int_eq(dtss_guest_open(&guest, net.cells[1].node, &config), 0);
	ck_assert_int_eq(dtss_guest_read(guest, net_now(&net), bytes, len), 0);
	net_settle(&net);
	data = dtss_guest_data(guest, &len);
	data += wire_load32(data + 8); /* the welcome */
	ck_assert_int_eq((int32_t)wire_load32(data + WIRE_HEADER + 12), DTSS_E_DENIED);
	ck_assert_int_eq(net_ask_task(&net, 1, DTSS_REQUEST_GET, request.u.task, &answer), 0);
	ck_assert_uint_eq(answer.u.task->state, DTSS_TASK_READY);
}
END_TEST

START_TEST(invalid_options_are_rejected)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET };
	static const uint32_t bad[][2] = {
		{ 16, 0 }, { DTSS_CELLS_ONE | DTSS_CELLS_HERE, 0 }, { 0, 1 }, { DTSS_CELLS_ONE, DTSS_CELLS_MAX }
	};

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
		request.cell_flags = bad[i][0];
		request.cell = bad[i][1];
		ck_assert_int_eq(dtss_node_request(net.cells[0].node, net_now(&net), &request), DTSS_E_INVALID);
	}
	request.cell = 7;
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), DTSS_E_NOT_FOUND);
	ck_assert_str_eq(answer.problem.expected, "cell 7 is not in the cell map");
	request.cell = 1;
	request.cursor = "0:1";
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "cursor");
}
END_TEST

START_TEST(a_node_without_a_map_is_its_only_cell)
{
	struct dtss_request request = { .type = DTSS_REQUEST_STATS, .cell_flags = DTSS_CELLS_ONE | DTSS_CELLS_PARTIAL };

	net_close(&net);
	net_open_unmapped(&net, 1);
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), 0);
	ck_assert_int_eq(ask_cell_1(0, request), DTSS_E_NOT_FOUND);
	request.cursor = "1:5";
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), DTSS_E_INVALID);
}
END_TEST

/* ---- parts ---- */

static void count_missing(struct dtss_node *n, struct dtss_time now, struct node_request *whole)
{
	struct cell_set missing = { { 0 } };

	(void)now;
	CELL_PARTS_EACH (part, whole)
		if (cell_is_missing(part))
			cell_set_add(&missing, part->cell.part->cell);
	cell_result_missing(whole, &missing);
	node_answer(n, whole, 0, 0);
}

static void fan_out(uint32_t type)
{
	struct dtss_node *n = net.cells[0].node;
	const struct dtss_request request = { .size = sizeof request, .type = type, .u.worker = "w" };

	cell_fan_out(n, net_now(&net), node_request_new(n, 0, DTSS_REQUEST_HOLD), &n->cells->members, &request, 0,
		     count_missing);
}

START_TEST(a_fan_out_waits_for_every_cell)
{
	struct dtss_answer_cells cells = { .size = sizeof cells };

	net.cells[2].frozen = 1;
	fan_out(DTSS_REQUEST_STATS);
	ck_assert_int_eq(net_await(&net, 0, &answer), 0);
	dtss_node_answer_cells(net.cells[0].node, &cells);
	ck_assert_uint_eq(cells.missing_count, 1);
	ck_assert_uint_eq(cells.missing[0], 2);
}
END_TEST

START_TEST(a_leader_that_steps_down_fails_its_calls)
{
	net.cells[2].frozen = 1;
	fan_out(_i == 0 ? DTSS_REQUEST_STATS : DTSS_REQUEST_DRAIN);
	net_settle(&net);
	node_recover(net.cells[0].node, net_now(&net), DTSS_E_UNKNOWN);
	ck_assert_int_eq(net_await(&net, 0, &answer), _i == 0 ? DTSS_E_NOT_LEADER : DTSS_E_UNKNOWN);
	ck_assert_ptr_null(net.cells[0].node->cells);
	net_pass(&net, 1000);
	ck_assert_int_eq(ask_cell_1(0, (struct dtss_request){ .type = DTSS_REQUEST_STATS }), 0);
}
END_TEST

START_TEST(more_requests_than_a_client_may_send_are_under_way)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = submit_as(1, NULL) };
	const uint64_t start = net.ns;

	for (int i = 0; i < 4 * DTSS_LINK_ASKED_MAX; i++)
		net_begin(&net, 0, &request);
	for (int i = 0; i < 4 * DTSS_LINK_ASKED_MAX; i++)
		ck_assert_int_eq(net_await(&net, 0, &answer), 0);
	ck_assert_uint_eq(net.ns, start);
}
END_TEST

START_TEST(each_allocation_may_fail)
{
	const struct dtss_task_spec keyed = { .size = sizeof keyed, .queue = "one", .key = "a" };
	struct dtss_request request = { .size = sizeof request,
					.type = DTSS_REQUEST_SUBMIT,
					.u.submit = { &keyed, 1 } };

	request.cell_flags = DTSS_CELLS_ONE;
	request.cell = 1;
	request.actor = "10.0.0.7";
	request.principal = &alice;
	request.once = &once;
	for (size_t skip = 1; memory.count >= memory.fail_at; skip++) {
		memory.fail_at = memory.count + skip;
		if (dtss_node_request(net.cells[0].node, net_now(&net), &request) == 0 &&
		    net_await(&net, 0, &answer) == 0)
			ck_assert_uint_eq(answer.u.submit.ids[0].v, DTSS_CELL_FIRST_ID(1));
	}
	memory.fail_at = 0;
	net_pass(&net, 2000);
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), 0);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, DTSS_CELL_FIRST_ID(1));
}
END_TEST

Suite *suite_unit_cell_call(void)
{
	Suite *suite = suite_create("unit/cell_call");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, the_executing_cell_applies_the_rights_of_the_caller);
	tcase_add_test(tcase, an_idempotency_key_has_the_same_scope_through_every_cell);
	tcase_add_test(tcase, only_the_executing_cell_audits);
	tcase_add_test(tcase, events_keep_their_actor_and_names);
	tcase_add_test(tcase, an_attempt_acts_through_its_own_cell_while_it_runs);
	tcase_add_test(tcase, a_dead_cell_does_not_break_the_link_of_a_client);
	tcase_add_test(tcase, clients_of_different_cells_have_different_keys);
	tcase_add_test(tcase, only_a_cell_may_speak_for_others);
	tcase_add_test(tcase, invalid_options_are_rejected);
	tcase_add_test(tcase, a_node_without_a_map_is_its_only_cell);
	tcase_add_test(tcase, a_fan_out_waits_for_every_cell);
	tcase_add_loop_test(tcase, a_leader_that_steps_down_fails_its_calls, 0, 2);
	tcase_add_test(tcase, more_requests_than_a_client_may_send_are_under_way);
	tcase_add_test(tcase, each_allocation_may_fail);
	suite_add_tcase(suite, tcase);
	return suite;
}
