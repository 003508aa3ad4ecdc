/* SPDX-License-Identifier: MIT */
/* The cell in which a task is created. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "core/driver.h"
#include "node/cells/place/plan.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_place(void);

#define SPEC(...) ((struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), __VA_ARGS__ })
#define IN_GROUP(name) .labels = &(struct dtss_pair){ DTSS_LABEL_GROUP, name }, .label_count = 1
#define AFTER(id) .after = &(struct dtss_after){ .task = { id } }, .after_count = 1
#define HOUR_NS INT64_C(3600000000000)

static struct cell_net net;
static struct dtss_answer answer;
static struct dtss_request request; /* the options of the next submit */
static struct cell_previous previous;
static const struct dtss_once once = { .size = sizeof once, .key = "k", .client = "c", .hash = 1 };

static void setup(void)
{
	net_open(&net, 3);
	net_place(&net, "all", "012");
	net_place(&net, "far", "12");
	net_place(&net, "one", "1");
	net_place(&net, "two", "2");
	memset(&request, 0, sizeof request);
}

static void teardown(void)
{
	net_close(&net);
}

static int submit_many(uint32_t entry, const struct dtss_task_spec *specs, size_t count)
{
	request.type = DTSS_REQUEST_SUBMIT;
	request.u.submit.specs = specs;
	request.u.submit.count = count;
	return net_ask(&net, entry, &request, &answer);
}

static int submit(uint32_t entry, struct dtss_task_spec spec)
{
	return submit_many(entry, &spec, 1);
}

static uint64_t id_of(uint32_t entry, struct dtss_task_spec spec)
{
	ck_assert_msg(submit(entry, spec) == 0, "%d: %s", answer.result, answer.problem.expected);
	return answer.u.submit.ids[0].v;
}

static uint32_t cell_of(uint32_t entry, struct dtss_task_spec spec)
{
	return DTSS_TASK_CELL(id_of(entry, spec));
}

static uint64_t created_in(uint32_t cell)
{
	struct dtss_stats stats = { .size = sizeof stats };

	dtss_sched_stats(dtss_node_sched(net.cells[cell].node), &stats);
	return stats.totals[0];
}

/* Returns a name that hashes to that cell of the queue "all". */
static const char *name_for(uint32_t cell)
{
	static const char *const names[] = { "a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l" };
	const struct cell_set all = { { 7 } };
	size_t i = 0;

	while (place_choose(&all, place_hash(names[i])) != cell)
		ck_assert_uint_lt(++i, sizeof names / sizeof names[0]);
	return names[i];
}

static void assert_says(const char *text)
{
	ck_assert_msg(strstr(answer.problem.expected, text) != NULL, "%s", answer.problem.expected);
}

/* Changes net.map so that the queue "one" moves from cell 1 to cell 2. No cell has that version yet. */
static void move_queue(void)
{
	static const uint8_t one = 1, two = 2;
	struct cell_placement *placement = &net.placements[2];

	previous = (struct cell_previous){ { &one, 1 }, .until_ns = net_now(&net).wall_ns + HOUR_NS };
	*placement = (struct cell_placement){ "one", ++net.map.version, { &two, 1 }, &previous, 1 };
}

static void finish(uint64_t id)
{
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_CANCEL, (dtss_task_id){ id }, &answer), 0);
}

/* Stored keys depend on these values. */
START_TEST(the_hash_is_fixed_and_even)
{
	const struct cell_set three = { { 7 } }, four = { { 15 } };
	unsigned counts[4] = { 0 };
	char name[16];

	for (int i = 0; i < 4000; i++) {
		uint32_t before, after;

		(void)snprintf(name, sizeof name, "key-%d", i);
		before = place_choose(&three, place_hash(name));
		after = place_choose(&four, place_hash(name));
		if (after != before && after != 3)
			ck_abort_msg("%s moved between old cells", name);
		counts[after]++;
	}
	(void)snprintf(name, sizeof name, "%u %u %u", counts[0], counts[1], counts[2]);
	ck_assert_str_eq(name, "990 1033 1019");
}
END_TEST

START_TEST(an_unkeyed_task_stays_in_the_entry_cell_if_it_can)
{
	unsigned seen = 0;

	for (uint32_t entry = 0; entry < 3; entry++) {
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all")), entry);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all", .key = "dtss-0123456789abcdef0123456789abcdef")),
				  entry);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "one")), 1);
		ck_assert_uint_eq(cell_of(entry, SPEC(.name = "unplaced")), 0);
	}
	for (int i = 0; i < 32; i++)
		seen |= 1U << cell_of(0, SPEC(.queue = "far"));
	ck_assert_uint_eq(seen, 6);
}
END_TEST

START_TEST(a_repeated_request_is_not_diverted)
{
	uint64_t id;

	request.once = &once;
	id = id_of(0, SPEC(.queue = "far"));
	net_kill(&net, DTSS_TASK_CELL(id));
	ck_assert_int_lt(submit(0, SPEC(.queue = "far")), 0);
	net_start(&net, DTSS_TASK_CELL(id));
	net_pass(&net, 3000);
	ck_assert_uint_eq(id_of(0, SPEC(.queue = "far")), id);
	ck_assert_uint_eq(created_in(1) + created_in(2), 1);
}
END_TEST

START_TEST(names_choose_the_same_cell_through_every_entry)
{
	const uint32_t home = (uint32_t)_i;
	const char *name = name_for(home);
	const uint64_t id = id_of(0, SPEC(.queue = "all", .key = name));

	ck_assert_uint_eq(DTSS_TASK_CELL(id), home);
	for (uint32_t entry = 0; entry < 3; entry++) {
		ck_assert_uint_eq(id_of(entry, SPEC(.queue = "all", .key = name)), id);
		ck_assert_uint_eq(answer.u.submit.known[0], 1);
		ck_assert_int_eq(submit(entry, SPEC(.queue = "all", .key = name, .priority = 1)), DTSS_E_CONFLICT);
		ck_assert_uint_eq(answer.u.submit.conflict.v, id);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all", IN_GROUP(name))), home);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all", .after_group = name)), home);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all", .name = name, .singleton = 1)), home);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all", .debounce = name, .debounce_ms = 9)), home);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all", .key = "child", AFTER(id))), home);
		ck_assert_uint_eq(cell_of(entry, SPEC(.queue = "all", .array = "1-3", AFTER(id))), home);
	}
}
END_TEST

START_TEST(a_dependency_across_cells_names_both)
{
	const struct dtss_after both[] = { { .task = { id_of(0, SPEC(.queue = "all")) } },
					   { .task = { id_of(2, SPEC(.queue = "all")) } } };
	const struct dtss_task_spec flow[] = { SPEC(.queue = "one"), SPEC(.queue = "two", AFTER(DTSS_TASK_SIBLING)) };

	ck_assert_int_eq(submit(1, SPEC(.queue = "all", .after = both, .after_count = 2)), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "after");
	assert_says("task 1 is in cell 0 and task 2199023255553 is in cell 2");
	ck_assert_int_eq(submit(1, SPEC(.queue = "far", AFTER(1))), DTSS_E_INVALID);
	assert_says("task 1 is in cell 0 and queue \"far\" is in cells 1,2");
	ck_assert_int_eq(submit(0, SPEC(.queue = "all", .name = name_for(1), .singleton = 1, AFTER(1))),
			 DTSS_E_INVALID);
	assert_says("\" is in cell 1");
	ck_assert_int_eq(submit_many(0, flow, 2), DTSS_E_INVALID);
	ck_assert_uint_eq(answer.problem.index, 1);
	assert_says("queue \"one\" is in cell 1 and queue \"two\" is in cell 2");
	ck_assert_uint_eq(created_in(0) + created_in(1) + created_in(2), 2);
}
END_TEST

START_TEST(a_group_stays_in_one_cell)
{
	const char *name = name_for(0);
	const struct dtss_task_spec flow[] = { SPEC(.queue = "all", IN_GROUP(name)),
					       SPEC(.queue = "two", IN_GROUP(name)) };
	struct dtss_request close = { .type = DTSS_REQUEST_GROUP, .u.group = { name, 1 } };

	ck_assert_int_eq(submit_many(1, flow, 2), 0);
	ck_assert_uint_eq(created_in(2), 2);
	ck_assert_uint_eq(cell_of(1, flow[0]), 2);
	ck_assert_uint_eq(cell_of(1, SPEC(.queue = "all", .after_group = name)), 2);
	ck_assert_int_eq(submit(0, SPEC(.queue = "one", IN_GROUP(name))), DTSS_E_INVALID);
	assert_says("\" is in cell 2 and queue \"one\" is in cell 1");
	ck_assert_int_eq(submit(0, SPEC(.queue = "one", .after_group = "none")), DTSS_E_NOT_FOUND);

	net_kill(&net, 1);
	ck_assert_int_eq(net_ask(&net, 0, &close, &answer), 0);
	ck_assert(answer.u.groups.groups->closed && answer.u.groups.groups->tasks[0] == 3);
	close.u.group.name = "none";
	ck_assert_int_eq(net_ask(&net, 0, &close, &answer), DTSS_E_NOT_LEADER);
	assert_says("cell 1 is unreachable");
	ck_assert_int_eq(submit(0, SPEC(.queue = "two", .after_group = "none")), DTSS_E_NOT_LEADER);
	ck_assert_uint_eq(cell_of(0, SPEC(.queue = "two", .key = "k", IN_GROUP("new"))), 2);
}
END_TEST

START_TEST(a_task_for_one_worker_goes_to_its_cell)
{
	const char *const tag = DTSS_TAG_ON "host";
	const struct dtss_heartbeat beat = { sizeof beat, "w", .kind = DTSS_WORKER_PLACEMENT, .tags = &tag,
					     .tag_count = 1 };
	struct dtss_request heartbeat = { .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &beat };
	struct dtss_task_spec spec = SPEC(.queue = "all", .key = name_for(0), .tags = &tag, .tag_count = 1);
	uint64_t id;

	ck_assert_int_eq(submit(0, spec), DTSS_E_INVALID);
	assert_says("worker \"host\" is not registered in any cell and queue \"all\" is in cells 0,1,2");
	ck_assert_int_eq(net_ask(&net, 2, &heartbeat, &answer), 0);
	id = id_of(0, spec);
	ck_assert_uint_eq(DTSS_TASK_CELL(id), 2);

	net_pass(&net, 60000); /* The worker moves to cell 1. */
	ck_assert_int_eq(net_ask(&net, 1, &heartbeat, &answer), 0);
	ck_assert_uint_eq(id_of(1, spec), id);
	net.cells[2].frozen = 1;
	ck_assert_int_eq(submit(1, spec), DTSS_E_NOT_LEADER);
	assert_says("cell 2 is unreachable");
	net.cells[2].frozen = 0;
	ck_assert_int_eq(net_ask(&net, 1, &heartbeat, &answer), 0);
	net_pass(&net, 3000);
	spec.key = NULL;
	for (uint32_t entry = 0; entry < 3; entry++)
		ck_assert_uint_eq(cell_of(entry, spec), 1);
}
END_TEST

START_TEST(a_batch_is_split_only_if_it_must_and_can_be_repeated)
{
	const struct dtss_task_spec specs[] = { SPEC(.queue = "one"), SPEC(.queue = "all"), SPEC(.queue = "two"),
						SPEC(.queue = "all", AFTER(DTSS_TASK_SIBLING + 2)) };
	dtss_task_id ids[4];

	ck_assert_int_eq(submit_many(0, specs, 2), 0);
	ck_assert_uint_eq(created_in(1), 2);
	ck_assert_int_eq(submit_many(0, specs, 4), DTSS_E_INVALID);
	assert_says("the batch spans cells 0,1,2");
	request.once = &once;
	ck_assert_int_eq(submit_many(0, specs, 4), 0);
	memcpy(ids, answer.u.submit.ids, sizeof ids);
	ck_assert_int_eq(submit_many(0, specs, 4), 0);
	ck_assert_mem_eq(ids, answer.u.submit.ids, sizeof ids);
	ck_assert_uint_eq(created_in(0) + created_in(1) + created_in(2), 6);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, ids[3], &answer), 0);
	ck_assert_uint_eq(answer.u.task->spec->after[0].task.v, ids[2].v);
}
END_TEST

START_TEST(a_partial_batch_is_an_error_that_says_so)
{
	struct dtss_task_spec specs[] = { SPEC(.queue = "one", .key = "a"), SPEC(.queue = "two", .key = "b"),
					  SPEC(.queue = "two", .key = "c") };

	net_kill(&net, 2);
	ck_assert_int_eq(submit_many(0, specs, 3), DTSS_E_UNKNOWN);
	assert_says("only part of the batch was accepted, by cell 1; cell 2 is unreachable");
	net_start(&net, 2);
	net_pass(&net, 3000);
	ck_assert_int_eq(submit_many(0, specs, 3), 0);
	ck_assert_mem_eq(answer.u.submit.known, "\1\0\0", 3);

	specs[2].priority = 1;
	ck_assert_int_eq(submit_many(0, specs, 3), DTSS_E_CONFLICT);
	ck_assert_uint_eq(answer.problem.index, 2);
	specs[0].key = "new";
	ck_assert_int_eq(submit_many(0, specs, 3), DTSS_E_STATE);
	assert_says("by cell 1; cell 2 rejected task [2]: expected an idempotency key");
}
END_TEST

START_TEST(a_key_is_found_after_its_queue_has_moved)
{
	const struct dtss_principal alice = { sizeof alice, "alice", .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_task_spec specs[] = { SPEC(.queue = "one", .key = "new"),
						SPEC(.queue = "one", .key = "old") };
	uint64_t id;

	request.principal = _i ? &alice : NULL;
	id = id_of(0, specs[1]);
	finish(id);
	move_queue();
	net_publish(&net);
	for (uint32_t entry = 0; entry < 3; entry++) {
		ck_assert_int_eq(submit_many(entry, specs, 2), 0);
		ck_assert_uint_eq(answer.u.submit.ids[0].v, DTSS_CELL_FIRST_ID(2));
		ck_assert_uint_eq(answer.u.submit.ids[1].v, id);
	}
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_RETRY, (dtss_task_id){ id }, &answer), DTSS_E_STATE);
	assert_says("cell 1, but queue \"one\" has moved to cell 2");
	ck_assert_uint_eq(dtss_node_answer_reason(net.cells[0].node, &answer), DTSS_REASON_QUEUE_MOVED);

	net_kill(&net, 1);
	ck_assert_int_eq(submit(2, specs[1]), DTSS_E_NOT_LEADER);
	ck_assert_uint_eq(dtss_node_answer_reason(net.cells[2].node, &answer), DTSS_REASON_CELL_UNAVAILABLE);
	assert_says("cell 1 is unreachable");
	ck_assert_int_eq(submit(2, specs[0]), 0);
	ck_assert_int_eq(submit(2, SPEC(.queue = "one")), 0);
	previous.until_ns = net_now(&net).wall_ns;
	net_publish(&net);
	ck_assert_uint_eq(cell_of(2, SPEC(.queue = "one", .key = "later")), 2);
}
END_TEST

START_TEST(a_request_key_is_remembered_after_its_queue_has_moved)
{
	uint64_t id;

	request.once = &once;
	id = id_of(1, SPEC(.queue = "one"));
	move_queue();
	net_publish(&net);
	ck_assert_uint_eq(id_of(1, SPEC(.queue = "one")), id);
}
END_TEST

/* Cell 0 has the old map, so the request goes through cell 1 to cell 2. */
START_TEST(a_request_that_was_sent_twice_has_an_unknown_outcome)
{
	const struct dtss_task_spec spec = SPEC(.queue = "one");

	move_queue();
	net_put_map(&net, 1);
	net_put_map(&net, 2);
	net_settle(&net);
	net.cells[1].cut_to[0] = 1;
	request = (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .once = &once };
	net_begin(&net, 0, &request);
	net_settle(&net);
	ck_assert_uint_eq(created_in(2), 1);
	net_break(&net, 0, 1);
	net_kill(&net, 2);
	net.cells[1].cut_to[0] = 0;
	ck_assert_int_eq(net_await(&net, 0, &answer), DTSS_E_UNKNOWN);
}
END_TEST

START_TEST(a_new_home_waits_until_the_old_one_has_the_map)
{
	const struct dtss_task_spec spec = SPEC(.queue = "one", .key = "k");
	uint64_t id;

	move_queue();
	net_put_map(&net, 2);
	net_settle(&net);
	ck_assert_int_eq(submit(2, spec), DTSS_E_NOT_LEADER);
	assert_says("cell 1 has not received the current cell map");
	request.u.submit.specs = &spec;
	net_begin(&net, 2, &request);
	net_pass(&net, 100);
	id = id_of(0, spec); /* Cells 0 and 1 still have the old map. */
	ck_assert_uint_eq(DTSS_TASK_CELL(id), 1);
	net_put_map(&net, 1);
	ck_assert_int_eq(net_await(&net, 2, &answer), 0);
	ck_assert_uint_eq(answer.u.submit.ids[0].v, id);
	ck_assert_uint_eq(cell_of(0, SPEC(.queue = "one", .key = "routed on")), 2);
}
END_TEST

START_TEST(a_submit_that_waits_for_the_store_notices_a_new_map)
{
	const uint64_t done = id_of(1, SPEC(.queue = "one"));
	const struct dtss_task_spec specs[] = { SPEC(.queue = "one", .key = "k"), SPEC(.queue = "one", AFTER(done)) };

	finish(done);
	net_pass(&net, 10);
	move_queue();
	net_put_map(&net, 1);
	ck_assert_int_eq(submit_many(1, specs, 2), DTSS_E_NOT_LEADER);
	ck_assert_uint_eq(created_in(1), 1);
}
END_TEST

START_TEST(an_outbox_and_a_selected_cell_obey_the_placement)
{
	struct dtss_once receipt = { sizeof receipt, .key = "1", .client = "outbox", .part = UINT64_MAX };
	uint64_t id;

	request.cell_flags = DTSS_CELLS_ONE;
	request.cell = 2;
	ck_assert_uint_eq(cell_of(0, SPEC(.queue = "all")), 2);
	ck_assert_int_eq(submit(0, SPEC(.queue = "all", .key = name_for(1))), DTSS_E_INVALID);
	assert_says("is in cell 1 and the request is for cell 2");

	request = (struct dtss_request){ .once = &receipt };
	ck_assert_int_eq(submit(1, SPEC(.queue = "two")), DTSS_E_INVALID);
	assert_says("the outbox is for cell 1 and queue \"two\" is in cell 2");
	id = id_of(1, SPEC(.queue = "one"));
	move_queue();
	net_publish(&net);
	ck_assert_uint_eq(id_of(1, SPEC(.queue = "one")), id);
}
END_TEST

START_TEST(a_generated_key_or_group_keeps_an_outbox_row_in_its_cell)
{
	static char key[32], group[32];
	static const struct dtss_once receipt = { sizeof receipt, .key = key, .client = "outbox", .part = UINT64_MAX };

	request.once = &receipt;
	for (unsigned i = 0; i < 12; i++) {
		(void)snprintf(key, sizeof key, "outbox-%02x", i);
		(void)snprintf(group, sizeof group, "add-dtss-%012x", i);
		ck_assert_uint_eq(cell_of(1, SPEC(.queue = "all", .key = key, IN_GROUP(group))), 1);
	}
}
END_TEST

START_TEST(a_generated_group_neither_chooses_nor_asks_a_cell)
{
	const uint64_t start = net_now(&net).mono_ns;
	const char *const first = "add-dtss-0123456789ab";
	const uint32_t far = cell_of(0, SPEC(.queue = "far", IN_GROUP(first)));
	char group[32];

	for (unsigned i = 0; i < 12; i++)
		ck_assert_uint_eq(cell_of(0, SPEC(.queue = "far", IN_GROUP(first))), far);
	net_kill(&net, 2);
	for (unsigned i = 0; i < 12; i++) {
		(void)snprintf(group, sizeof group, "add-dtss-%012x", i);
		ck_assert_uint_eq(cell_of(1, SPEC(.queue = "all", IN_GROUP(group))), 1);
	}
	ck_assert_uint_lt(net_now(&net).mono_ns - start, 1000000000);
}
END_TEST

START_TEST(the_generated_keys_of_a_file_choose_one_cell)
{
	char key[64];
	uint64_t first = 0;

	for (unsigned i = 0; i < 12; i++) {
		(void)snprintf(key, sizeof key, "dtss-0123456789abcdef0123456789abcdef-%u", i);
		first = i == 0 ? id_of(0, SPEC(.queue = "all", .key = key)) : first;
		ck_assert_uint_eq(id_of(i % 3, SPEC(.queue = "all", .key = key)), first + i);
	}
}
END_TEST

START_TEST(a_known_key_conflicts_with_a_dependency_in_another_cell)
{
	const uint64_t here = id_of(1, SPEC(.queue = "all")), there = id_of(0, SPEC(.queue = "all"));
	const uint64_t id = id_of(1, SPEC(.queue = "all", .key = "k", AFTER(here)));

	ck_assert_int_eq(submit(1, SPEC(.queue = "all", .key = "k", AFTER(there))), DTSS_E_CONFLICT);
	ck_assert_uint_eq(answer.u.submit.conflict.v, id);
}
END_TEST

/* The three specifications lead to the cells 0, 1 and 2. Each pair of them is submitted. */
START_TEST(a_key_conflicts_whichever_fields_choose_the_cell)
{
	const uint64_t parent = id_of(1, SPEC(.queue = "all"));
	const struct dtss_task_spec specs[] = {
		SPEC(.queue = "all", .key = name_for(0)), SPEC(.queue = "all", .key = name_for(0), AFTER(parent)),
		SPEC(.queue = "all", .key = name_for(0), .name = name_for(2), .singleton = 1)
	};
	const uint32_t first = (uint32_t)_i / 3, second = (uint32_t)_i % 3;
	const uint64_t id = id_of(0, specs[first]);
	char text[32];

	ck_assert_uint_eq(DTSS_TASK_CELL(id), first);
	net_kill(&net, first);
	ck_assert_int_lt(submit((first + 1) % 3, specs[second]), 0);
	(void)snprintf(text, sizeof text, "cell %u is unreachable", (unsigned)first);
	assert_says(text);
	net_start(&net, first);
	net_pass(&net, 3000);
	for (uint32_t entry = 0; entry < 3; entry++) {
		ck_assert_int_eq(submit(entry, specs[second]), first == second ? 0 : DTSS_E_CONFLICT);
		ck_assert_uint_eq(first == second ? answer.u.submit.ids[0].v : answer.u.submit.conflict.v, id);
	}
	ck_assert_uint_eq(created_in(0) + created_in(1) + created_in(2), 2);
}
END_TEST

START_TEST(a_key_in_the_group_of_another_queue_is_not_created_twice)
{
	char key[8];
	const struct dtss_task_spec spec = SPEC(.queue = "all", .key = key, IN_GROUP(name_for(0)));

	(void)snprintf(key, sizeof key, _i ? "%s/task" : "%s", name_for(_i ? 0 : 1));
	ck_assert_uint_eq(cell_of(0, SPEC(.queue = "two", IN_GROUP(name_for(0)))), 2);
	ck_assert_uint_eq(cell_of(0, spec), 2);
	net_kill(&net, 2);
	ck_assert_int_eq(submit(0, spec), DTSS_E_NOT_LEADER);
	assert_says("cell 2 is unreachable");
	ck_assert_uint_eq(created_in(0) + created_in(1), 0);
}
END_TEST

START_TEST(plain_keys_and_workflows_need_no_other_cell)
{
	struct dtss_task_spec flow[12];
	const struct dtss_pair group = { DTSS_LABEL_GROUP, name_for(1) };
	char keys[12][16];

	for (size_t i = 0; i < 12; i++) {
		(void)snprintf(keys[i], sizeof keys[i], "%s/%zu", group.value, i);
		flow[i] = SPEC(.queue = "all", .key = keys[i], .labels = &group, .label_count = 1);
	}
	(void)id_of(0, SPEC(.queue = "all", .key = "other", .name = name_for(2), .singleton = 1));
	net_kill(&net, 0);
	net_kill(&net, 2);
	ck_assert_uint_eq(cell_of(1, SPEC(.queue = "all", .key = name_for(1))), 1);
	ck_assert_int_eq(submit_many(1, flow, 12), 0);
}
END_TEST

START_TEST(a_claim_lasts_as_long_as_its_key)
{
	const struct dtss_task_spec plain = SPEC(.queue = "all", .key = name_for(0));
	uint64_t id;

	teardown();
	net.sched.key_ttl_ms = 2000;
	setup();
	id = id_of(0, SPEC(.queue = "all", .key = name_for(0), .name = name_for(2), .singleton = 1));
	net_pass(&net, 10000);
	ck_assert_int_eq(submit(0, plain), DTSS_E_CONFLICT);
	finish(id);
	net_pass(&net, 10000);
	ck_assert_uint_eq(value_claims(net.cells[0].node->sched), 0);
	net_kill(&net, 2);
	ck_assert_uint_eq(cell_of(0, plain), 0);
}
END_TEST

START_TEST(a_request_key_works_through_every_entry)
{
	const struct dtss_task_spec specs[] = { SPEC(.queue = "all"), SPEC(.queue = _i ? "one" : "all") };
	dtss_task_id ids[2];

	request.once = &once;
	ck_assert_int_eq(submit_many(0, specs, 2), 0);
	memcpy(ids, answer.u.submit.ids, sizeof ids);
	ck_assert_uint_eq(ids[1].v, ids[0].v + 1);
	for (uint32_t round = 0; round < 6; round++) {
		if (round == 3) {
			move_queue();
			net_publish(&net);
		}
		ck_assert_int_eq(submit_many(round % 3, specs, 2), 0);
		ck_assert_mem_eq(answer.u.submit.ids, ids, sizeof ids);
	}
	ck_assert_uint_eq(created_in(0) + created_in(1) + created_in(2), 2);
}
END_TEST

START_TEST(a_generated_request_key_keeps_a_task_in_the_entry_cell)
{
	const struct dtss_once cli = { .size = sizeof cli,
				       .key = "dtss-0123456789abcdef0123456789abcdef/1",
				       .hash = 1 };
	const struct dtss_task_spec spec = SPEC(.queue = "all");
	struct dtss_node *client = net_client(&net, 1, NULL);

	request.once = &cli;
	for (uint32_t entry = 0; entry < 3; entry++)
		ck_assert_uint_eq(cell_of(entry, spec), entry);
	request = (struct dtss_request){ sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	for (int i = 0; i < 12; i++)
		ck_assert_int_eq(dtss_node_request(client, net_now(&net), &request), 0);
	for (int i = 0; i < 12; i++) {
		(void)dtss_node_step(client, net_now(&net));
		net_pass(&net, 1);
	}
	ck_assert_uint_eq(created_in(1), 13);
	dtss_node_close(client);
}
END_TEST

START_TEST(the_callers_rights_and_default_queue_apply)
{
	const char *const queue = "two";
	const struct dtss_principal bob = { sizeof bob, "bob", DTSS_ROLE_SUBMITTER, .queues = &queue,
					    .queue_count = 1 };
	dtss_task_id id;

	request.principal = &bob;
	id.v = id_of(0, SPEC(.name = "job"));
	ck_assert_int_eq(submit(1, SPEC(.queue = "default")), DTSS_E_DENIED);
	ck_assert_int_eq(submit(0, SPEC(.queue = "one")), DTSS_E_DENIED);
	ck_assert_int_eq(submit(0, SPEC(.label_count = 1)), DTSS_E_INVALID);
	ck_assert_int_eq(net_ask_task(&net, 2, DTSS_REQUEST_GET, id, &answer), 0);
	ck_assert_str_eq(answer.u.task->spec->queue, "two");
	ck_assert_str_eq(answer.u.task->spec->owner, "bob");
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_EXPLAIN, id, &answer), 0);
	ck_assert_ptr_nonnull(strstr(answer.u.explanation->text, "; the task is in cell 2, and only the workers"));
}
END_TEST

static void *failing_alloc(void *ctx, size_t size)
{
	unsigned *countdown = ctx;

	return *countdown != 0 && --*countdown == 0 ? NULL : malloc(size);
}

START_TEST(a_split_batch_survives_the_failure_of_each_allocation)
{
	const struct dtss_task_spec specs[] = { SPEC(.queue = "one", .key = "k", IN_GROUP("g")),
						SPEC(.name = "here", IN_GROUP("h")),
						SPEC(.queue = "one", AFTER(DTSS_TASK_SIBLING)) };
	unsigned countdown = 0;
	struct dtss_mem mem = *dtss_mem_libc();

	mem.alloc = failing_alloc;
	mem.ctx = &countdown;
	for (unsigned at = 2, left = 0; left == 0; at++) {
		net_close(&net);
		net.mem = &mem;
		setup();
		request = (struct dtss_request){ sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, 3 },
						 .once = &once };
		countdown = at;
		if (dtss_node_request(net.cells[0].node, net_now(&net), &request) == 0)
			(void)net_await(&net, 0, &answer);
		left = countdown;
		countdown = 0;
		net_pass(&net, 1500);
		ck_assert_int_eq(submit_many(0, specs, 3), 0);
		ck_assert_uint_eq(created_in(0) + created_in(1), 3);
	}
	net_close(&net);
}
END_TEST

Suite *suite_unit_cell_place(void)
{
	Suite *suite = suite_create("unit/cell_place");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, the_hash_is_fixed_and_even);
	tcase_add_test(tcase, an_unkeyed_task_stays_in_the_entry_cell_if_it_can);
	tcase_add_test(tcase, a_repeated_request_is_not_diverted);
	tcase_add_loop_test(tcase, names_choose_the_same_cell_through_every_entry, 0, 3);
	tcase_add_test(tcase, a_dependency_across_cells_names_both);
	tcase_add_test(tcase, a_group_stays_in_one_cell);
	tcase_add_test(tcase, a_task_for_one_worker_goes_to_its_cell);
	tcase_add_test(tcase, a_batch_is_split_only_if_it_must_and_can_be_repeated);
	tcase_add_test(tcase, a_partial_batch_is_an_error_that_says_so);
	tcase_add_loop_test(tcase, a_key_is_found_after_its_queue_has_moved, 0, 2);
	tcase_add_test(tcase, a_request_key_is_remembered_after_its_queue_has_moved);
	tcase_add_test(tcase, a_request_that_was_sent_twice_has_an_unknown_outcome);
	tcase_add_test(tcase, a_new_home_waits_until_the_old_one_has_the_map);
	tcase_add_test(tcase, a_submit_that_waits_for_the_store_notices_a_new_map);
	tcase_add_test(tcase, an_outbox_and_a_selected_cell_obey_the_placement);
	tcase_add_test(tcase, a_generated_key_or_group_keeps_an_outbox_row_in_its_cell);
	tcase_add_test(tcase, a_generated_group_neither_chooses_nor_asks_a_cell);
	tcase_add_test(tcase, the_generated_keys_of_a_file_choose_one_cell);
	tcase_add_test(tcase, a_known_key_conflicts_with_a_dependency_in_another_cell);
	tcase_add_loop_test(tcase, a_key_conflicts_whichever_fields_choose_the_cell, 0, 9);
	tcase_add_loop_test(tcase, a_key_in_the_group_of_another_queue_is_not_created_twice, 0, 2);
	tcase_add_test(tcase, plain_keys_and_workflows_need_no_other_cell);
	tcase_add_test(tcase, a_claim_lasts_as_long_as_its_key);
	tcase_add_loop_test(tcase, a_request_key_works_through_every_entry, 0, 2);
	tcase_add_test(tcase, a_generated_request_key_keeps_a_task_in_the_entry_cell);
	tcase_add_test(tcase, the_callers_rights_and_default_queue_apply);
	tcase_add_test(tcase, a_split_batch_survives_the_failure_of_each_allocation);
	suite_add_tcase(suite, tcase);
	return suite;
}
