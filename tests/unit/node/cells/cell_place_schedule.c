/* SPDX-License-Identifier: MIT */
/* Schedules, signals, queue settings and limits with several cells. */
#include <check.h>
#include <string.h>
#include "codec/request.h"
#include "link/hello.h"
#include "node/features.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_place_schedule(void);

static struct cell_net net;
static struct dtss_answer answer;
static struct dtss_request request; /* the options of the next request */
static struct dtss_task_spec tasks[2];
static struct dtss_schedule def;
static const struct dtss_once once = { .size = sizeof once, .key = "k", .client = "c", .hash = 1 };

static void setup(void)
{
	net_open(&net, 3);
	net_place(&net, "far", "12");
	net_place(&net, "one", "1");
	net_place(&net, "two", "2");
	memset(&request, 0, sizeof request);
	tasks[0] = (struct dtss_task_spec){ .size = sizeof *tasks, .name = "a", .queue = "far" };
	tasks[1] = (struct dtss_task_spec){ .size = sizeof *tasks, .name = "b", .queue = "two" };
	def = (struct dtss_schedule){ .size = sizeof def, .name = "nightly", .when = "0 3 * * *", .task = tasks };
}

static void teardown(void)
{
	net_close(&net);
}

static int ask(uint32_t entry, uint32_t what, const char *name)
{
	const struct dtss_schedule_request schedule = { sizeof schedule, what, .name = name,
							.schedule = name == NULL ? &def : NULL };

	request.type = DTSS_REQUEST_SCHEDULE;
	request.u.schedule = &schedule;
	return net_ask(&net, entry, &request, &answer);
}

/* Returns the number of schedules in each cell as a decimal digit. */
static size_t counts(void)
{
	size_t digits = 0;

	for (uint32_t cell = 0; cell < net.count; cell++)
		digits = 10 * digits + (net.cells[cell].node != NULL ? net.cells[cell].node->ops->schedules.count : 0);
	return digits;
}

static void assert_says(const char *text)
{
	ck_assert_msg(strstr(answer.problem.expected, text) != NULL, "%s", answer.problem.expected);
}

static void revive(uint32_t cell)
{
	net_start(&net, cell);
	net_pass(&net, 3000);
}

START_TEST(a_schedule_is_managed_through_every_cell)
{
	const uint32_t entry = (uint32_t)_i;

	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_ADD, NULL), 0);
	ck_assert_uint_eq(counts(), 10);
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_PUT, NULL), 0);
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_FIRE, "nightly"), 0);
	ck_assert_uint_eq(DTSS_TASK_CELL(answer.u.schedules.views->last_task.v), 1);
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_PAUSE, "nightly"), 0);
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_GET, "nightly"), 0);
	ck_assert_uint_eq(answer.u.schedules.views->paused, 1);
	tasks[0].queue = "two";
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_ADD, NULL), DTSS_E_CONFLICT);
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_PUT, NULL), DTSS_E_INVALID);
	assert_says("schedule \"nightly\" is in cell 1 and queue \"two\" is in cell 2");
	request.once = &once;
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_REMOVE, "nightly"), 0);
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_REMOVE, "nightly"), 0);
	ck_assert_int_eq(ask(entry, DTSS_SCHEDULE_GET, "nightly"), DTSS_E_NOT_FOUND);
	ck_assert_uint_eq(counts(), 0);
}
END_TEST

START_TEST(a_workflow_goes_to_the_cell_that_has_all_its_queues)
{
	def.task_count = 2;
	tasks[0].queue = "one";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "task.queue");
	assert_says("queue \"one\" is in cell 1 and queue \"two\" is in cell 2");
	tasks[0].queue = "far";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), 0);
	ck_assert_uint_eq(counts(), 1);
}
END_TEST

START_TEST(a_dead_cell_blocks_only_the_schedules_of_its_queues)
{
	net_kill(&net, 2);
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), DTSS_E_NOT_LEADER);
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_GET, "nightly"), DTSS_E_NOT_LEADER);
	assert_says("cell 2 is unreachable");
	tasks[0].queue = "one";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), 0);
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PAUSE, "nightly"), 0);
}
END_TEST

START_TEST(a_name_belongs_to_one_owner_in_all_cells)
{
	const char *const queue = "two";
	const struct dtss_principal bob = { sizeof bob, "bob", DTSS_ROLE_SUBMITTER, .queues = &queue,
					    .queue_count = 1 };

	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), 0);
	request.principal = &bob;
	tasks[0].queue = NULL;
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_ADD, NULL), DTSS_E_CONFLICT);
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_REMOVE, "nightly"), DTSS_E_NOT_FOUND);
	def.name = "own";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_ADD, NULL), 0);
	ck_assert_uint_eq(counts(), 11);
}
END_TEST

START_TEST(a_trigger_lives_with_its_worker)
{
	const char *const tag = DTSS_TAG_ON "host";
	const struct dtss_heartbeat beat = { sizeof beat, "w", .kind = DTSS_WORKER_PLACEMENT, .tags = &tag,
					     .tag_count = 1 };
	struct dtss_request heartbeat = { .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &beat };

	ck_assert_int_eq(net_ask(&net, 2, &heartbeat, &answer), 0);
	def.when = NULL;
	def.overlap = DTSS_OVERLAP_ALLOW;
	def.signal = _i ? "boot:host" : "file:w:/in/*";
	tasks[0].queue = "one";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), DTSS_E_INVALID);
	assert_says("\" is in cell 2 and queue \"one\" is in cell 1");
	tasks[0].queue = "far";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), 0);
	ck_assert_uint_eq(counts(), 1);
	net_kill(&net, 0);
	ck_assert_int_eq(ask(2, DTSS_SCHEDULE_SIGNAL, "boot:host"), 0);
	ck_assert_uint_eq(answer.u.schedules.count, (size_t)_i);
}
END_TEST

START_TEST(a_schedule_for_each_worker_needs_a_single_cell)
{
	def.each = "linux";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), DTSS_E_INVALID);
	assert_says("this queue is in cells 1,2");
	tasks[0].queue = "one";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), 0);
}
END_TEST

START_TEST(a_partial_signal_is_an_error_and_safe_to_repeat)
{
	def.signal = tasks[1].awaits = "go";
	def.overlap = DTSS_OVERLAP_ALLOW;
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_PUT, NULL), 0);
	(void)net_submit(&net, 0, &tasks[1]);
	net_kill(&net, 2);
	request.once = &once;
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_SIGNAL, "go"), DTSS_E_UNKNOWN);
	assert_says("the signal was delivered in cells 0,1, but not confirmed by cell 2");
	revive(2);
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_SIGNAL, "go"), 0);
	ck_assert(answer.u.schedules.count == 1 && answer.u.schedules.more == 1);
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_GET, "nightly"), 0);
	ck_assert_uint_eq(answer.u.schedules.views->runs, 1);
}
END_TEST

START_TEST(settings_reach_every_cell_of_a_queue)
{
	const struct dtss_queue_settings pause = { sizeof pause, "far", DTSS_SHARE_PAUSED, .paused = 1 };
	struct dtss_queue_view view = { .size = sizeof view };

	(void)net_submit(&net, 1, tasks);
	(void)net_submit(&net, 2, tasks);
	request = (struct dtss_request){ .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &pause };
	net_kill(&net, 2);
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), DTSS_E_UNKNOWN);
	assert_says("the queue was changed in cell 1, but not confirmed by cell 2");
	revive(2);
	net_kill(&net, 0);
	ck_assert_int_eq(net_ask(&net, 1, &request, &answer), 0);
	ck_assert(answer.u.queue->paused && answer.u.queue->waiting == 2);
	ck_assert_int_eq(dtss_sched_queue_get(net.cells[2].node->sched, "far", &view), 0);
	ck_assert_uint_eq(view.paused, 1);
}
END_TEST

START_TEST(a_key_override_reaches_every_cell)
{
	const struct dtss_limit_settings limit = { sizeof limit, "db", .fields = DTSS_SHARE_CONCURRENCY,
						   .concurrency = 7 };
	const struct dtss_resource key = { "db", 1 };
	dtss_task_id ids[2];

	tasks[0].concurrency = &key;
	tasks[0].concurrency_count = 1;
	ids[0] = net_submit(&net, 1, tasks);
	ids[1] = net_submit(&net, 2, tasks);
	request = (struct dtss_request){ .type = DTSS_REQUEST_LIMIT_SET, .u.limit_settings = &limit };
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), 0);
	ck_assert_uint_eq(answer.u.limits.count, 1);
	ck_assert_uint_eq(answer.u.limits.views[0]->concurrency, 7);
	ck_assert_uint_eq(answer.u.limits.views[0]->waiting, 2);
	net_kill(&net, 1);
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), DTSS_E_UNKNOWN);
	assert_says("the limit was changed in cells 0,2, but not confirmed by cell 1");

	request = (struct dtss_request){ .type = DTSS_REQUEST_WAIT_CHECK, .u.wait_check = { ids[0], ids[1], 1 } };
	ck_assert_int_eq(net_ask(&net, 0, &request, &answer), 0);
	ck_assert_ptr_null(answer.u.wait_check.conflict);
}
END_TEST

START_TEST(a_name_in_two_cells_is_paused_and_removed_in_both)
{
	tasks[0].queue = "two";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_ADD, NULL), 0);
	net_kill(&net, 2);
	tasks[0].queue = "one";
	ck_assert_int_eq(ask(0, DTSS_SCHEDULE_ADD, NULL), 0);
	revive(2);
	ck_assert_int_eq(ask((uint32_t)_i, DTSS_SCHEDULE_PUT, NULL), DTSS_E_INVALID);
	assert_says("several cells");
	ck_assert_int_eq(ask((uint32_t)_i, DTSS_SCHEDULE_PAUSE, "nightly"), 0);
	for (uint32_t cell = 1; cell <= 2; cell++)
		ck_assert(net.cells[cell].node->ops->schedules.names[0]->slots.paused);
	ck_assert_int_eq(ask((uint32_t)_i, DTSS_SCHEDULE_REMOVE, "nightly"), 0);
	ck_assert_uint_eq(counts(), 0);
}
END_TEST

Suite *suite_unit_cell_place_schedule(void)
{
	Suite *suite = suite_create("unit/cell_place_schedule");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, a_schedule_is_managed_through_every_cell, 0, 3);
	tcase_add_test(tcase, a_workflow_goes_to_the_cell_that_has_all_its_queues);
	tcase_add_test(tcase, a_dead_cell_blocks_only_the_schedules_of_its_queues);
	tcase_add_test(tcase, a_name_belongs_to_one_owner_in_all_cells);
	tcase_add_loop_test(tcase, a_trigger_lives_with_its_worker, 0, 2);
	tcase_add_test(tcase, a_schedule_for_each_worker_needs_a_single_cell);
	tcase_add_test(tcase, a_partial_signal_is_an_error_and_safe_to_repeat);
	tcase_add_test(tcase, settings_reach_every_cell_of_a_queue);
	tcase_add_test(tcase, a_key_override_reaches_every_cell);
	tcase_add_loop_test(tcase, a_name_in_two_cells_is_paused_and_removed_in_both, 0, 3);
	suite_add_tcase(suite, tcase);
	return suite;
}
