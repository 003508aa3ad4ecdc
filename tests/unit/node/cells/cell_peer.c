/* SPDX-License-Identifier: MIT */
/* Forwarding by task ID, and links to cells that fail. */
#include <check.h>
#include <string.h>
#include "node/cells/cells.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_peer(void);

#define MS UINT64_C(1000000)

static struct cell_net net;
static struct dtss_answer answer;
static dtss_task_id far; /* in cell 1 */
static const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job", .queue = "one" };
static const struct dtss_once once = { .size = sizeof once, .key = "k", .client = "c", .hash = 1 };

static void setup(void)
{
	net_open(&net, 3);
	net_place(&net, "one", "1");
	far = net_submit(&net, 1, &spec);
}

static void teardown(void)
{
	net_close(&net);
}

static uint32_t state_of(dtss_task_id id)
{
	ck_assert_int_eq(net_ask_task(&net, DTSS_TASK_CELL(id.v), DTSS_REQUEST_GET, id, &answer), 0);
	return answer.u.task->state;
}

static void assert_names_cell_1(const char *reason)
{
	struct dtss_answer_cells cells = { .size = sizeof cells };

	ck_assert_str_eq(answer.problem.field, DTSS_CELL_FIELD);
	ck_assert_ptr_eq(strstr(answer.problem.expected, "cell 1 is unreachable: "), answer.problem.expected);
	ck_assert_msg(strstr(answer.problem.expected, reason) != NULL, "%s", answer.problem.expected);
	dtss_node_answer_cells(net.cells[0].node, &cells);
	ck_assert_uint_eq(cells.missing_count, 1);
	ck_assert_uint_eq(cells.missing[0], 1);
}

START_TEST(a_task_is_reached_through_every_cell)
{
	struct dtss_task_links links = { .size = sizeof links };
	dtss_task_id again;

	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, far, &answer), 0);
	ck_assert_str_eq(answer.u.task->spec->name, "job");
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_EXPLAIN, far, &answer), 0);
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_ETA, far, &answer), 0);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_HOLD, far, &answer), 0);
	ck_assert_uint_eq(state_of(far), DTSS_TASK_HELD);
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_RELEASE, far, &answer), 0);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_CANCEL, far, &answer), 0);
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_RETRY, far, &answer), 0);
	again = answer.u.retry;
	ck_assert_uint_eq(DTSS_TASK_CELL(again.v), 1);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, far, &answer), 0);
	ck_assert_int_eq(dtss_node_answer_links(net.cells[0].node, 0, &links), 0);
	ck_assert_uint_eq(links.retried_by.v, again.v);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_REMOVE, again, &answer), DTSS_E_STATE);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_REMOVE, far, &answer), 0);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, far, &answer), DTSS_E_NOT_FOUND);
	far.v = DTSS_CELL_FIRST_ID(7);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, far, &answer), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(a_dead_cell_is_awaited_once_and_then_fails_at_once)
{
	const uint64_t start = net.ns;
	uint64_t before;

	net_kill(&net, 1);
	net_settle(&net);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_CANCEL, far, &answer), DTSS_E_NOT_LEADER);
	assert_names_cell_1("closed");
	ck_assert_uint_le(net.ns - start, DTSS_CELL_WAIT_MS * MS);
	before = net.ns;
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, far, &answer), DTSS_E_NOT_LEADER);
	ck_assert_uint_eq(net.ns, before);
	ck_assert_ptr_nonnull(cell_peer_problem(net.cells[0].node, 1));
	ck_assert_ptr_null(cell_peer_problem(net.cells[0].node, 2));
	net_start(&net, 1);
	net_pass(&net, 1100);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, far, &answer), 0);
}
END_TEST

START_TEST(a_request_outlasts_a_restart)
{
	struct dtss_request request = { .type = DTSS_REQUEST_HOLD, .u.task = far };

	net_kill(&net, 1);
	net_settle(&net);
	net_begin(&net, 0, &request);
	net_pass(&net, 2000);
	net_start(&net, 1);
	ck_assert_int_eq(net_await(&net, 0, &answer), 0);
	ck_assert_uint_eq(state_of(far), DTSS_TASK_HELD);
}
END_TEST

/* Only a request that may have changed something has an unknown outcome. */
START_TEST(a_silent_cell_fails_within_the_limit)
{
	struct dtss_request request = { .type = _i == 0 ? DTSS_REQUEST_GET : DTSS_REQUEST_CANCEL, .u.task = far };
	const uint64_t start = net.ns;

	request.once = _i == 2 ? &once : NULL;
	net_cut(&net, 0, 1, 1);
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), _i == 0 ? DTSS_E_NOT_LEADER : DTSS_E_UNKNOWN);
	assert_names_cell_1("no leader responds");
	ck_assert_uint_le(net.ns - start, DTSS_CELL_WAIT_MS * MS);
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_GET, far, &answer), 0);
}
END_TEST

START_TEST(a_lost_response_is_repeated_only_with_a_key)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .cell = 1 };

	request.cell_flags = DTSS_CELLS_ONE;
	request.once = _i == 1 ? &once : NULL;
	net.cells[1].cut_to[0] = 1;
	net_begin(&net, 0, &request);
	net_settle(&net);
	net_break(&net, 0, 1);
	net.cells[1].cut_to[0] = 0;
	ck_assert_int_eq(net_await(&net, 0, &answer), _i == 1 ? 0 : DTSS_E_UNKNOWN);
	net_pass(&net, 100);
	ck_assert_uint_eq(net_submit(&net, 1, &spec).v, far.v + 2);
}
END_TEST

START_TEST(another_store_at_the_address_is_detected)
{
	net.entries[1].identity[0] ^= 1;
	net_publish(&net);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_CANCEL, far, &answer), DTSS_E_NOT_LEADER);
	assert_names_cell_1("another store responds at its address; run dtss cell add");
	ck_assert_uint_eq(state_of(far), DTSS_TASK_READY);
}
END_TEST

START_TEST(another_store_cannot_use_the_other_cells)
{
	net.entries[2].identity[0] ^= 1;
	net.map.version++;
	net_put_map(&net, (uint32_t)_i); /* Only the receiver knows, or only the sender. */
	net_settle(&net);
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_CANCEL, far, &answer), DTSS_E_STATE);
	ck_assert_ptr_nonnull(strstr(answer.problem.expected, "cell 2 was restored or replaced"));
	ck_assert_uint_eq(state_of(far), DTSS_TASK_READY);
	ck_assert_int_eq(dtss_node_cell_reachable(net.cells[2].node, 2), _i == 1);
	net.entries[2].identity[0] ^= 1;
	net_publish(&net);
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_CANCEL, far, &answer), 0);
	ck_assert_int_eq(dtss_node_cell_reachable(net.cells[2].node, 2), 1);
}
END_TEST

START_TEST(idle_cells_send_only_probes)
{
	const size_t before = (net_pass(&net, 2000), net.cells[0].bytes_sent);

	net_pass(&net, 10000);
	ck_assert_uint_le(net.cells[0].bytes_sent - before, (size_t)2 * 10 * 32);
	ck_assert_ptr_null(cell_peer_problem(net.cells[0].node, 1));
}
END_TEST

START_TEST(a_node_closes_with_requests_under_way)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = far };

	net_begin(&net, 0, &request);
	net_settle(&net);
	net.cells[1].frozen = 1;
	net_begin(&net, 0, &request);
	net_settle(&net);
	net_begin(&net, 0, &request);
	net_kill(&net, 0);
}
END_TEST

Suite *suite_unit_cell_peer(void)
{
	Suite *suite = suite_create("unit/cell_peer");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_task_is_reached_through_every_cell);
	tcase_add_test(tcase, a_dead_cell_is_awaited_once_and_then_fails_at_once);
	tcase_add_test(tcase, a_request_outlasts_a_restart);
	tcase_add_loop_test(tcase, a_silent_cell_fails_within_the_limit, 0, 3);
	tcase_add_loop_test(tcase, a_lost_response_is_repeated_only_with_a_key, 0, 2);
	tcase_add_test(tcase, another_store_at_the_address_is_detected);
	tcase_add_loop_test(tcase, another_store_cannot_use_the_other_cells, 1, 3);
	tcase_add_test(tcase, idle_cells_send_only_probes);
	tcase_add_test(tcase, a_node_closes_with_requests_under_way);
	suite_add_tcase(suite, tcase);
	return suite;
}
