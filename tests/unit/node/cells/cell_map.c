/* SPDX-License-Identifier: MIT */
/* Changes of the cell map, and their delivery with the tokens. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "codec/request.h"
#include "node/cells/map_change.h"
#include "store/memory/memory.h"
#include "support/cells/cell_net.h"
#include "support/fail_mem.h"

Suite *suite_unit_cell_map(void);

#define KEY_TTL_MS 20000

static struct cell_net net;
static struct dtss_answer answer;
static uint32_t entry, cell_flags; /* of the next requests */
static const struct dtss_principal *principal;
static const uint8_t secret[DTSS_CELL_SECRET_LEN] = { 7 };

static int try_request(struct dtss_request request)
{
	int rc;

	request.size = sizeof request;
	request.cell_flags = cell_flags;
	request.principal = principal;
	rc = dtss_node_request(net.cells[entry].node, net_now(&net), &request);
	return rc < 0 ? rc : net_await(&net, entry, &answer);
}

static int ask(struct dtss_cell_request cells)
{
	cells.size = sizeof cells;
	return try_request((struct dtss_request){ .type = DTSS_REQUEST_CELLS, .u.cells = &cells });
}

static int add(uint32_t cell)
{
	return ask((struct dtss_cell_request){
		.op = DTSS_CELL_ADD, .url = net.urls[cell], .own_url = net.urls[0], .secret = secret });
}

static int drop(uint32_t cell, uint32_t flags)
{
	return ask(
		(struct dtss_cell_request){ .op = DTSS_CELL_REMOVE, .cell = cell, .flags = flags, .secret = secret });
}

static int place(const char *queue, const char *digits)
{
	uint8_t cells[NET_CELLS_MAX];

	for (size_t i = 0; digits[i] != '\0'; i++)
		cells[i] = (uint8_t)(digits[i] - '0');
	return ask((struct dtss_cell_request){
		.op = DTSS_CELL_PLACE, .queue = queue, .cells = cells, .cell_count = strlen(digits) });
}

static int change_token(uint32_t op, const char *name)
{
	const struct dtss_principal who = { .size = sizeof who, .name = name, .role = DTSS_ROLE_WORKER };
	const struct dtss_token token = { .size = sizeof token, .principal = &who, .hash = { (uint8_t)name[0] } };
	const struct dtss_token_request tokens = {
		.size = sizeof tokens, .op = op, .token = &token, .name = name, .key = secret
	};

	return try_request((struct dtss_request){ .type = DTSS_REQUEST_TOKEN, .u.tokens = &tokens });
}

static size_t token_count(uint32_t cell)
{
	struct dtss_tokens tokens = { .size = sizeof tokens };

	ck_assert_int_eq(dtss_node_tokens(net.cells[cell].node, &tokens), 0);
	return tokens.count;
}

static const struct cell_map *map_of(uint32_t cell)
{
	return cell_map(net.cells[cell].node);
}

static void assert_refused(int result, int expected, const char *part)
{
	const char *text = answer.problem.expected != NULL ? answer.problem.expected : "";

	ck_assert_msg(result == expected && strstr(text, part) != NULL, "%d: %s", result, text);
}

static void assert_missing(uint32_t cell)
{
	struct dtss_answer_cells cells = { .size = sizeof cells };

	dtss_node_answer_cells(net.cells[entry].node, &cells);
	ck_assert_uint_eq(cells.missing_count, 1);
	ck_assert_uint_eq(cells.missing[0], cell);
}

static void finish(dtss_task_id id)
{
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_CANCEL, id, &answer), 0);
}

static dtss_task_id submit(const char *queue, const char *key)
{
	return net_submit(
		&net, 0, &(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), .queue = queue, .key = key });
}

static void setup(void)
{
	net.sched.key_ttl_ms = KEY_TTL_MS;
	net_open_unmapped(&net, 4);
	ck_assert_int_eq(add(1), 0);
	ck_assert_int_eq(add(2), 0);
	net_pass(&net, 1000);
}

static void teardown(void)
{
	net_close(&net);
	entry = cell_flags = 0;
	principal = NULL;
}

START_TEST(every_cell_has_the_map_and_accepts_changes)
{
	entry = 2;
	ck_assert_int_eq(add(3), 0);
	ck_assert_uint_eq(answer.u.cells->cell, 3);
	ck_assert_int_eq(place("mail", "31"), 0);
	for (entry = 0; entry < 4; entry++) {
		net_kill(&net, entry);
		net_start(&net, entry);
		net_pass(&net, 1000);
		ck_assert_int_eq(ask((struct dtss_cell_request){ .op = DTSS_CELL_LIST }), 0);
		ck_assert_uint_eq(answer.u.cells->cell_count, 4);
		for (size_t i = 0; i < 4; i++)
			ck_assert_uint_eq(answer.u.cells->cells[i]->version, map_of(0)->version);
		ck_assert_uint_eq(answer.u.cells->queue_count, 1);
		ck_assert_mem_eq(answer.u.cells->queues[0]->cells, "\1\3", 2);
	}
}
END_TEST

START_TEST(a_cell_that_missed_a_change_is_named_and_catches_up)
{
	net_cut(&net, 0, 2, 1);
	entry = (uint32_t)_i;
	assert_refused(place("mail", "1"), DTSS_E_UNKNOWN, "the change is stored, but not yet in cell 2;");
	assert_missing(2);
	cell_flags = DTSS_CELLS_PARTIAL;
	ck_assert_int_eq(place("mail", "1"), 0);
	ck_assert_uint_eq(answer.u.cells->cells[2]->state, DTSS_CELL_UNREACHABLE);
	assert_missing(2);
	ck_assert_uint_eq(map_of(2)->placement_count, 0);
	net_kill(&net, 0);
	net_start(&net, 0);
	net_cut(&net, 0, 2, 0);
	net_pass(&net, 3000);
	ck_assert_uint_eq(map_of(2)->placement_count, 1);
}
END_TEST

START_TEST(a_revocation_names_the_cells_that_it_has_not_reached)
{
	entry = 1;
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "a"), 0);
	ck_assert_uint_eq(token_count(2), 1);
	ck_assert_int_eq(add(3), 0);
	ck_assert_uint_eq(token_count(3), 1);
	net_cut(&net, 0, 2, 1);
	assert_refused(change_token(DTSS_TOKEN_REVOKE, "a"), DTSS_E_UNKNOWN,
		       "the token is revoked, but not yet in cell 2;");
	assert_missing(2);
	ck_assert_uint_eq(token_count(1) + token_count(3), 0);
	ck_assert_uint_eq(token_count(2), 1);
	assert_refused(change_token(DTSS_TOKEN_REVOKE, "a"), DTSS_E_UNKNOWN, "not yet in cell 2;");
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "b"), 0);
	ck_assert_str_eq(answer.u.tokens.tokens[0]->principal->name, "b");
	assert_missing(2);
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "c"), 0);
	net_cut(&net, 0, 2, 0);
	net_pass(&net, 5000);
	ck_assert_uint_eq(token_count(2), 2);
	ck_assert_int_eq(change_token(DTSS_TOKEN_REVOKE, "a"), DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(an_outage_of_cell_0_blocks_only_changes)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .queue = "mail", .key = "k" };

	ck_assert_int_eq(place("mail", "2"), 0);
	net_kill(&net, 0);
	net_pass(&net, DTSS_CELL_WAIT_MS);
	entry = 1;
	assert_refused(place("other", "1"), DTSS_E_NOT_LEADER, "cell 0 is unreachable");
	assert_refused(change_token(DTSS_TOKEN_CREATE, "a"), DTSS_E_NOT_LEADER, "cell 0 is unreachable");
	ck_assert_int_eq(change_token(DTSS_TOKEN_LIST, "a"), 0);
	ck_assert_uint_eq(DTSS_TASK_CELL(net_submit(&net, 1, &spec).v), 2);
}
END_TEST

START_TEST(only_cell_0_changes_tokens)
{
	entry = 1;
	cell_flags = DTSS_CELLS_HERE;
	assert_refused(change_token(DTSS_TOKEN_CREATE, "a"), DTSS_E_INVALID, "all cells share their tokens");
	cell_flags = 0;
	net.cells[1].node->calls->config.open = NULL; /* as in a program that opens the store itself */
	assert_refused(change_token(DTSS_TOKEN_CREATE, "a"), DTSS_E_STATE, "cell 0");
}
END_TEST

START_TEST(a_queue_moves_only_when_it_is_drained)
{
	const dtss_task_id id = submit("mail", NULL);

	assert_refused(place("mail", "01"), DTSS_E_STATE, "not drained (unfinished tasks in cell 0: 1)");
	ck_assert_int_eq(place("mail", "0"), 0);
	finish(id);
	assert_refused(place("mail", "13"), DTSS_E_INVALID, "there is no cell 3");
	assert_refused(place("mail", "11"), DTSS_E_INVALID, "cell 1 is listed twice");
	assert_refused(place("mail", ""), DTSS_E_INVALID, "at least one cell");
	assert_refused(place("*", "1"), DTSS_E_INVALID, "unlisted queues always live in cell 0");
	net_cut(&net, 0, 2, 1);
	assert_refused(place("mail", "12"), DTSS_E_STATE, "cell 2 is unreachable");
	ck_assert_uint_eq(map_of(0)->placement_count, 0);
}
END_TEST

START_TEST(an_earlier_placement_is_kept_only_while_it_has_keys)
{
	const dtss_task_id id = submit("keyed", "k");

	finish(id);
	finish(submit("plain", NULL));
	ck_assert_int_eq(place("plain", "1"), 0);
	ck_assert_int_eq(place("keyed", "1"), 0);
	ck_assert_uint_eq(cell_map_placement(map_of(2), "plain")->previous_count, 0);
	ck_assert_uint_eq(cell_map_placement(map_of(2), "keyed")->previous_count, 1);
	ck_assert_uint_eq(submit("keyed", "k").v, id.v);
	ck_assert_int_eq(place("keyed", "2"), 0);
	ck_assert_uint_eq(cell_map_placement(map_of(2), "keyed")->previous_count, 1);
	net_pass(&net, KEY_TTL_MS);
	ck_assert_int_eq(place("plain", "0"), 0);
	ck_assert_uint_eq(map_of(2)->placement_count, 1);
	ck_assert_uint_eq(cell_map_placement(map_of(2), "keyed")->previous_count, 0);
}
END_TEST

static void assert_takes_new_keys(void)
{
	char key[16];

	for (int i = 0; i < 24; i++) {
		(void)snprintf(key, sizeof key, "new%d", i);
		ck_assert_uint_eq(DTSS_TASK_CELL(submit("mail", key).v), 0);
	}
}

START_TEST(a_previous_cell_without_keys_is_not_needed)
{
	dtss_task_id id;

	ck_assert_int_eq(place("mail", "12"), 0);
	finish(id = submit("mail", "k"));
	ck_assert_int_eq(place("mail", "0"), 0);
	net_kill(&net, 3 - DTSS_TASK_CELL(id.v));
	assert_takes_new_keys();
	ck_assert_uint_eq(submit("mail", "k").v, id.v);
}
END_TEST

/* The submit enters at the queue's new cell (0), or is forwarded to it (2). */
START_TEST(an_error_explains_why_a_previous_cell_is_needed)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .queue = "mail", .key = "new" };

	ck_assert_int_eq(place("mail", "1"), 0);
	finish(submit("mail", "k"));
	ck_assert_int_eq(place("mail", "0"), 0);
	net_kill(&net, 1);
	entry = 2 * (uint32_t)_i;
	assert_refused(try_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } }),
		       DTSS_E_NOT_LEADER, "cell 1 is unreachable");
	assert_refused(answer.result, DTSS_E_NOT_LEADER, "from before the queue \"mail\" moved");
	assert_refused(answer.result, DTSS_E_NOT_LEADER, "for up to 1");
}
END_TEST

START_TEST(a_placed_queue_is_listed_before_its_first_task)
{
	static const char *const names[] = { NULL, "a", "b", "c" };
	struct dtss_request request = { .type = DTSS_REQUEST_QUEUES, .u.queues.limit = 1 };

	ck_assert_int_eq(place("a", "12"), 0);
	(void)submit("b", NULL);
	ck_assert_int_eq(place("c", "2"), 0);
	for (size_t i = 0; i < 3; i++) {
		request.u.queues.after = names[i];
		ck_assert_int_eq(try_request(request), 0);
		ck_assert_str_eq(answer.u.queues.queues->name, names[i + 1]);
		ck_assert_uint_eq(answer.u.queues.queues->tasks[DTSS_TASK_NEW], i == 1);
		ck_assert_uint_eq(answer.u.queues.more, i < 2);
	}
	principal = &(struct dtss_principal){
		.size = sizeof *principal, .name = "r", .role = DTSS_ROLE_READER, .queues = &names[3], .queue_count = 1
	};
	request.u.queues.after = NULL;
	ck_assert_int_eq(try_request(request), 0);
	ck_assert_str_eq(answer.u.queues.queues->name, "c");
}
END_TEST

START_TEST(a_previous_cell_is_not_needed_after_its_last_key)
{
	ck_assert_int_eq(place("mail", "1"), 0);
	finish(submit("mail", "k"));
	net_pass(&net, KEY_TTL_MS - 1000);
	ck_assert_int_eq(place("mail", "0"), 0);
	net_pass(&net, 14000);
	net_kill(&net, 1);
	assert_takes_new_keys();
}
END_TEST

START_TEST(a_task_that_races_with_a_move_is_reported)
{
	const struct dtss_cell_request cells = { sizeof cells, DTSS_CELL_PLACE, .queue = "mail",
						 .cells = (const uint8_t *)"\1", .cell_count = 1 };
	struct dtss_request request = { .type = DTSS_REQUEST_CELLS, .u.cells = &cells };
	dtss_task_id id;

	net.cells[1].frozen = 1;
	(void)net_begin(&net, 0, &request);
	id = submit("mail", NULL);
	net.cells[1].frozen = 0;
	assert_refused(net_await(&net, 0, &answer), DTSS_E_STATE,
		       "submitted to it meanwhile (unfinished tasks in cell 0: 1)");
	ck_assert_uint_eq(DTSS_TASK_CELL(submit("mail", NULL).v), 1);
	finish(id);
	ck_assert_int_eq(place("mail", "1"), 0);
	ck_assert_uint_eq(cell_map_placement(map_of(1), "mail")->previous_count, 0);
}
END_TEST

START_TEST(the_number_of_earlier_placements_is_limited)
{
	static const char *const sets[CELL_PREVIOUS_MAX] = { "01", "02", "03", "012", "013", "023", "0123", "0" };

	ck_assert_int_eq(add(3), 0);
	ck_assert_int_eq(place("keyed", "1"), 0);
	finish(submit("keyed", "in 1"));
	ck_assert_int_eq(place("keyed", "0"), 0);
	finish(submit("keyed", "in 0"));
	for (int i = 0; i < CELL_PREVIOUS_MAX - 1; i++)
		ck_assert_int_eq(place("keyed", sets[i]), 0);
	assert_refused(place("keyed", sets[CELL_PREVIOUS_MAX - 1]), DTSS_E_STATE, "the limit; try again in 20 s");
	net_pass(&net, KEY_TTL_MS);
	ck_assert_int_eq(place("keyed", "0"), 0);
}
END_TEST

START_TEST(a_queue_can_move_back_and_forth_without_limit)
{
	const dtss_task_id id = submit("keyed", "k");

	finish(id);
	for (int i = 0; i < 3 * CELL_PREVIOUS_MAX; i++)
		ck_assert_int_eq(place("keyed", i % 2 ? "02" : "01"), 0);
	ck_assert_int_eq(place("keyed", "1"), 0);
	ck_assert_uint_gt(answer.u.cells->cells[0]->key_ttl_ms, KEY_TTL_MS - 1000);
	ck_assert_uint_eq(answer.u.cells->cells[1]->key_ttl_ms + answer.u.cells->cells[2]->key_ttl_ms, 0);
	ck_assert_uint_eq(submit("keyed", "k").v, id.v);
}
END_TEST

static struct dtss_queue_view queue_in(uint32_t cell)
{
	struct dtss_queue_view view = { .size = sizeof view };

	(void)dtss_sched_queue_get(dtss_node_sched(net.cells[cell].node), "mail", &view);
	return view;
}

START_TEST(settings_follow_their_queue)
{
	const struct dtss_queue_settings settings = { sizeof settings, "mail", 31, 1, 2, 3, 4000, 5, 6, 7, { 0 } };

	ck_assert_int_eq(
		try_request((struct dtss_request){ .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &settings }), 0);
	ck_assert_int_eq(place("mail", "12"), 0);
	for (uint32_t cell = 1; cell <= 2; cell++) {
		const struct dtss_queue_view view = queue_in(cell);

		ck_assert_mem_eq(&view.paused, &settings.paused, 7 * sizeof(uint64_t));
	}
	ck_assert_uint_eq(queue_in(0).paused, 0);
}
END_TEST

START_TEST(a_new_cell_gets_the_key_overrides)
{
	struct dtss_limit_settings settings = { sizeof settings, "db", NULL, 38, 2, 3, 4000, 5, 1 };
	struct dtss_request request = { .type = DTSS_REQUEST_LIMIT_SET, .u.limit_settings = &settings };
	const struct dtss_limit_view *views;
	char owner[] = "aa";
	size_t count;

	ck_assert_int_eq(try_request(request), 0);
	settings =
		(struct dtss_limit_settings){ sizeof settings, "api", owner, DTSS_SHARE_CONCURRENCY, .concurrency = 9 };
	for (int i = 0; i < 300; i++) {
		owner[0] = (char)('a' + i / 26);
		owner[1] = (char)('a' + i % 26);
		ck_assert_int_eq(try_request(request), 0);
	}
	ck_assert_int_eq(add(3), 0);
	ck_assert_int_eq(dtss_sched_limit_list(dtss_node_sched(net.cells[3].node), net_now(&net), NULL, &views, &count),
			 0);
	ck_assert_uint_eq(count, 301);
	ck_assert(strcmp(views[0].owner, "aa") == 0 && views[0].concurrency == 9);
	ck_assert(views[300].shared && views[300].concurrency == 2 && views[300].rate_period_ms == 4000);
}
END_TEST

START_TEST(only_a_drained_cell_is_removed)
{
	dtss_task_id id;

	assert_refused(drop(0, DTSS_CELL_FORCE), DTSS_E_STATE, "cell 0 cannot be removed");
	assert_refused(drop(3, 0), DTSS_E_NOT_FOUND, "there is no cell 3");
	ck_assert_int_eq(place("mail", "2"), 0);
	id = submit("mail", "k");
	assert_refused(drop(2, DTSS_CELL_FORCE), DTSS_E_STATE, "the queue \"mail\" lives in cell 2");
	finish(id);
	ck_assert_int_eq(place("mail", "1"), 0);
	assert_refused(drop(2, 0), DTSS_E_STATE, "may hold task keys of the queue \"mail\" for another");
	net_pass(&net, KEY_TTL_MS);
	entry = 1;
	ck_assert_int_eq(drop(2, 0), 0);
	ck_assert_int_eq(drop(2, 0), 0);
	ck_assert_ptr_null(cell_map_find(map_of(1), 2));
	entry = 2;
	assert_refused(try_request((struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = id }), DTSS_E_STATE,
		       "cell 2 was removed");
	assert_refused(ask((struct dtss_cell_request){ .op = DTSS_CELL_LIST }), DTSS_E_STATE, "cell 2 was removed");
	entry = 0;
	assert_refused(net_ask_task(&net, 0, DTSS_REQUEST_GET, id, &answer), DTSS_E_NOT_FOUND, "cell 2 was removed");
	ck_assert_int_eq(add(2), 0);
	ck_assert_int_eq(net_ask_task(&net, 0, DTSS_REQUEST_GET, id, &answer), 0);
}
END_TEST

static const char *secrets_of(uint32_t cell)
{
	return dtss_node_cell_secret(net.cells[cell].node);
}

/* With _i, cell 3 is cut off from cell 0 during the removal. */
START_TEST(a_removal_replaces_the_secret_without_an_interruption)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .queue = "far" };
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	char old[CELL_SECRET_CAP];

	ck_assert_int_eq(add(3), 0);
	ck_assert_int_eq(place("far", "3"), 0);
	memcpy(old, secrets_of(0), sizeof old);
	net.cells[3].cut_to[1] = !_i; /* The response to this submit is under way during the change. */
	net_cut(&net, 0, 3, _i);
	(void)net_begin(&net, 1, &request);
	ck_assert_int_eq(drop(2, 0), _i ? DTSS_E_UNKNOWN : 0);
	ck_assert_int_eq(strstr(secrets_of(0), old) != NULL, _i);
	net.cells[3].cut_to[1] = 0;
	ck_assert_int_eq(net_await(&net, 1, &answer), 0);
	for (int ms = 0; ms < 12000; ms += 500) {
		net_cut(&net, 0, 3, _i && ms < 2000);
		net_break(&net, 1, 3);
		net_break(&net, 3, 1);
		net_pass(&net, 500);
		ck_assert_ptr_null(cell_peer_problem(net.cells[1].node, 3));
		ck_assert_ptr_null(cell_peer_problem(net.cells[3].node, 1));
	}
	ck_assert_uint_eq(strlen(secrets_of(0)), strlen(old));
	ck_assert_str_ne(secrets_of(0), old);
	ck_assert_str_eq(secrets_of(1), secrets_of(0));
	ck_assert_str_eq(secrets_of(3), secrets_of(0));
	ck_assert_str_eq(secrets_of(2), old);
}
END_TEST

START_TEST(a_cell_with_unfinished_tasks_is_not_removed)
{
	const struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_node *node = net.cells[2].node;
	dtss_task_id id;
	uint8_t known;

	/* A task can be left behind by a submission that races with a change of its queue. */
	ck_assert_int_eq(node_engine_submit(node, net_now(&net), &spec, NULL, 1, &id, &known), 0);
	assert_refused(drop(2, DTSS_CELL_FORCE), DTSS_E_STATE,
		       "cell 2 is not drained (unfinished tasks: 1, schedules: 0)");
}
END_TEST

START_TEST(a_lost_cell_is_removed_by_force)
{
	const struct dtss_task_spec spec = { .size = sizeof spec };
	const struct dtss_task_spec orphan = { .size = sizeof orphan, .name = "job", .queue = "only" };
	const struct dtss_queue_settings resume = { .size = sizeof resume,
						    .queue = "only",
						    .fields = DTSS_SHARE_PAUSED };

	ck_assert_int_eq(place("both", "12"), 0);
	ck_assert_int_eq(place("only", "2"), 0);
	net_kill(&net, 2);
	assert_refused(drop(2, 0), DTSS_E_STATE, "add --force");
	ck_assert_int_eq(drop(2, DTSS_CELL_FORCE), 0);
	ck_assert_uint_eq(DTSS_TASK_CELL(submit("both", "k").v), 1);
	ck_assert_int_eq(try_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &orphan, 1 } }),
			 DTSS_E_INVALID);
	ck_assert_int_eq(
		try_request((struct dtss_request){ .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &resume }), 0);
	ck_assert_uint_eq(DTSS_TASK_CELL(submit("only", "k").v), 0);
	net_start(&net, 2);
	entry = 2;
	assert_refused(try_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } }),
		       DTSS_E_STATE, "cell 2 was removed");
	entry = 0;
	net_kill(&net, 2);
	forgetful_fini(&net.cells[2].store);
	memset(&net.cells[2].store, 0, sizeof net.cells[2].store);
	net_start(&net, 2);
	assert_refused(add(2), DTSS_E_STATE, "a removed cell had that number");
}
END_TEST

START_TEST(a_lost_cell_that_returns_stops_working)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job", .queue = "only" };
	const struct dtss_schedule schedule = {
		.size = sizeof schedule, .name = "s", .when = "* * * * *", .task = &spec
	};
	const struct dtss_schedule_request set = { .size = sizeof set,
						   .what = DTSS_SCHEDULE_ADD,
						   .schedule = &schedule };
	struct dtss_stats before = { .size = sizeof before }, after = before;

	ck_assert_int_eq(place("only", "2"), 0);
	ck_assert_int_eq(try_request((struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &set }), 0);
	net.cells[2].frozen = 1;
	ck_assert_int_eq(drop(2, DTSS_CELL_FORCE), 0);
	net.cells[2].frozen = 0;
	net_pass(&net, 3000);
	entry = 2;
	assert_refused(try_request((struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } }),
		       DTSS_E_STATE, "cell 2 was removed");
	dtss_sched_stats(net.cells[2].node->sched, &before);
	net_pass(&net, 130000);
	dtss_sched_stats(net.cells[2].node->sched, &after);
	ck_assert_uint_eq(after.seq, before.seq);
	entry = 0;
	assert_refused(add(2), DTSS_E_STATE, "it was removed with unfinished tasks or schedules");
}
END_TEST

/* ---- a restore of cell 0 that keeps its identity ---- */

static struct {
	uint8_t bytes[2048];
	size_t len;
} backup;

static void back_up(void)
{
	const struct cell_copy *copy = net.cells[0].node->map->installed;

	ck_assert_uint_le(backup.len = copy->len, sizeof backup.bytes);
	memcpy(backup.bytes, copy->bytes, copy->len);
}

/* The epoch jumps, as it does in a shared store. */
static void restore(void)
{
	struct cell_map map;
	struct keep k;

	for (uint32_t cell = 1; cell < net.count; cell++)
		net_cut(&net, 0, cell, 1);
	keep_init(&k, dtss_mem_libc());
	ck_assert_int_eq(cell_copy_decode(backup.bytes, backup.len, &k, &map), 0);
	ck_assert_int_eq(cell_copy_store(net.cells[0].node, net_now(&net), backup.bytes, backup.len, &map), 0);
	keep_fini(&k);
	net_settle(&net);
	net_kill(&net, 0);
	((struct memory_store *)net.cells[0].store.store)->epoch += UINT64_C(1) << 30;
	for (uint32_t cell = 1; cell < net.count; cell++) {
		net_break(&net, cell, 0);
		net_cut(&net, 0, cell, 0);
	}
	net_start(&net, 0);
	net_settle(&net);
}

/* Each token's name is one letter. */
static void assert_tokens(uint32_t cell, const char *expected)
{
	struct dtss_tokens tokens = { .size = sizeof tokens };
	char names[16] = "";

	ck_assert_int_eq(dtss_node_tokens(net.cells[cell].node, &tokens), 0);
	for (size_t i = 0; i < tokens.count; i++)
		names[i] = tokens.tokens[i]->principal->name[0];
	ck_assert_str_eq(names, expected);
}

/* Only cell 1 gets the changes that the backup lacks, and it is down afterwards. */
static void lose_changes(void)
{
	cell_flags = DTSS_CELLS_PARTIAL;
	for (const char *name = "a\0b\0c\0"; *name != '\0'; name += 2)
		ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, name), 0);
	back_up();
	net_kill(&net, 2);
	ck_assert_int_eq(change_token(DTSS_TOKEN_REVOKE, "a"), 0);
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "d"), 0);
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "e"), 0);
	ck_assert_int_eq(place("mail", "1"), 0);
	net_kill(&net, 1);
	restore();
	net_start(&net, 2);
}

/* With _i, cell 0 restarts (1) or is restored again (2) before cell 1 is back. */
START_TEST(revocations_before_and_after_a_restore_both_last)
{
	lose_changes();
	ck_assert_int_eq(change_token(DTSS_TOKEN_REVOKE, "b"), 0);
	assert_missing(1);
	assert_tokens(2, "ac");
	assert_refused(change_token(DTSS_TOKEN_REVOKE, "d"), DTSS_E_STATE, "it is revoked when cell 0 reaches");
	if (_i == 1) {
		net_kill(&net, 0);
		net_start(&net, 0);
	} else if (_i == 2) {
		restore();
	}
	assert_refused(change_token(DTSS_TOKEN_CREATE, "f"), DTSS_E_STATE, "cell 1 may have changes");
	assert_refused(place("other", "2"), DTSS_E_STATE, "cell 1 may have changes");
	assert_refused(add(3), DTSS_E_STATE, "cell 1 may have changes");
	assert_refused(drop(2, DTSS_CELL_FORCE), DTSS_E_STATE, "cell 1 may have changes");
	net_start(&net, 1);
	net_pass(&net, 3000);
	for (uint32_t cell = 0; cell < 3; cell++) {
		assert_tokens(cell, "ce");
		ck_assert_uint_eq(map_of(cell)->placement_count, 1);
	}
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "b"), 0);
	assert_tokens(1, "bce");
}
END_TEST

START_TEST(the_revocation_of_an_unknown_name_after_a_restore_is_audited)
{
	const struct dtss_principal admin = { .size = sizeof admin, .name = "ann", .role = DTSS_ROLE_ADMIN };
	const struct dtss_audit_query query = { .size = sizeof query, .limit = 9, .action = "token.revoke" };

	lose_changes();
	ck_assert_int_eq(dtss_node_audit(net.cells[0].node, NULL), 0);
	principal = &admin;
	ck_assert_int_eq(change_token(DTSS_TOKEN_REVOKE, "d"), DTSS_E_STATE);
	cell_flags = DTSS_CELLS_HERE;
	ck_assert_int_eq(try_request((struct dtss_request){ .type = DTSS_REQUEST_AUDIT, .u.audit = &query }), 0);
	ck_assert_uint_eq(answer.u.audit->count, 1);
	ck_assert_str_eq(answer.u.audit->entries[0].object, "d");
	ck_assert_str_eq(answer.u.audit->entries[0].actor, "ann");
}
END_TEST

START_TEST(a_removal_after_a_restore_lasts)
{
	char old[CELL_SECRET_CAP];

	memcpy(old, secrets_of(0), sizeof old);
	lose_changes();
	net_kill(&net, 2);
	restore();
	ck_assert_int_eq(drop(2, DTSS_CELL_FORCE), 0);
	net_start(&net, 1);
	net_pass(&net, 10000);
	assert_tokens(0, "bcde");
	ck_assert(cell_map_removed(map_of(1), 2));
	ck_assert_ptr_null(strstr(secrets_of(1), old));
}
END_TEST

START_TEST(removing_a_lost_cell_ends_the_wait_after_a_restore)
{
	lose_changes();
	ck_assert_int_eq(drop(1, DTSS_CELL_FORCE), 0);
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "f"), 0);
}
END_TEST

START_TEST(a_change_right_after_a_restore_waits_for_the_cells)
{
	back_up();
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "a"), 0);
	ck_assert_int_eq(place("mail", "1"), 0);
	(void)submit("mail", NULL);
	net.cells[1].frozen = net.cells[2].frozen = 1;
	restore();
	net.cells[1].frozen = net.cells[2].frozen = 0;
	if (_i == 0)
		assert_refused(place("mail", "2"), DTSS_E_STATE, "unfinished tasks in cell 1");
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "b"), 0);
	assert_tokens(2, "ab");
}
END_TEST

START_TEST(a_restart_of_cell_0_causes_no_wait)
{
	net_kill(&net, 1);
	net_kill(&net, 0);
	net_start(&net, 0);
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "a"), 0);
	assert_tokens(2, "a");
}
END_TEST

/* The backup has the identity that cell 1 had before its own restore, so cell 0 cannot connect to cell 1. */
START_TEST(a_cell_that_the_backup_rejects_delivers_its_copy)
{
	struct cell_map map;
	const void *bytes;
	struct keep k;

	keep_init(&k, dtss_mem_libc());
	ck_assert_int_eq(cell_map_newest(net.cells[0].node, &k, &map), 0);
	((struct cell_entry *)map.cells)[1].identity[0] ^= 1;
	ck_assert_int_eq(cell_copy_encode(net.cells[0].node->sched, &map, &k, &bytes, &backup.len), 0);
	memcpy(backup.bytes, bytes, backup.len);
	keep_fini(&k);
	net_kill(&net, 2);
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "a"), 0);
	restore();
	net_pass(&net, 5000);
	ck_assert_ptr_null(cell_peer_problem(net.cells[0].node, 1));
	assert_tokens(0, "a");
}
END_TEST

static void report_urls(uint32_t cell, const char *urls)
{
	const struct dtss_request report = map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_SYNC, .url = urls });

	ck_assert_ptr_nonnull(cell_ask(net.cells[cell].node, net_now(&net), NULL, 0, &report,
				       CELL_ASK_LOCAL | CELL_ASK_SYSTEM, NULL));
	net_pass(&net, 100);
}

START_TEST(a_new_scheduler_interrupts_no_request)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .queue = "far" };
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	uint64_t version;
	char url[32];

	ck_assert_int_eq(place("far", "1"), 0);
	net.cells[2].cut_to[1] = 1;
	(void)net_begin(&net, 2, &request);
	report_urls(1, "http://standby:1");
	ck_assert_str_eq(map_of(2)->cells[1].url, "http://cell:1,http://standby:1");
	net.cells[2].cut_to[1] = 0;
	ck_assert_int_eq(net_await(&net, 2, &answer), 0);
	version = map_of(0)->version;
	report_urls(1, "http://standby:1,https://other-scheme:1");
	ck_assert_uint_eq(map_of(0)->version, version);
	for (int i = 2; i <= DTSS_MEMBERS_MAX; i++) {
		(void)snprintf(url, sizeof url, "http://standby%d:1", i);
		report_urls(1, url);
	}
	ck_assert_str_eq(map_of(2)->cells[1].url, "http://cell:1,http://standby32:1");
}
END_TEST

START_TEST(one_change_runs_at_a_time)
{
	const struct dtss_cell_request cells = { sizeof cells, DTSS_CELL_REMOVE, .cell = 2, .secret = secret };
	struct dtss_request request = { .type = DTSS_REQUEST_CELLS, .u.cells = &cells };

	net.cells[2].frozen = 1;
	(void)net_begin(&net, 0, &request);
	assert_refused(place("mail", "2"), DTSS_E_BUSY, "another change");
	net.cells[2].frozen = 0;
	ck_assert_int_eq(net_await(&net, 0, &answer), 0);
	assert_refused(place("mail", "2"), DTSS_E_INVALID, "there is no cell 2");
}
END_TEST

START_TEST(each_operation_needs_its_role)
{
	struct dtss_principal who = { .size = sizeof who, .name = "x", .role = DTSS_ROLE_OPERATOR };

	principal = &who;
	entry = 1;
	ck_assert_int_eq(place("mail", "1"), 0);
	ck_assert_int_eq(add(3), DTSS_E_DENIED);
	ck_assert_int_eq(drop(2, 0), DTSS_E_DENIED);
	ck_assert_int_eq(ask((struct dtss_cell_request){ .op = DTSS_CELL_SYNC }), DTSS_E_DENIED);
	ck_assert_int_eq(ask((struct dtss_cell_request){ .op = DTSS_CELL_JOIN }), DTSS_E_DENIED);
	who.role = DTSS_ROLE_READER;
	ck_assert_int_eq(place("mail", "2"), DTSS_E_DENIED);
	ck_assert_int_eq(ask((struct dtss_cell_request){ .op = DTSS_CELL_LIST }), 0);
	who.role = DTSS_ROLE_SUBMITTER;
	ck_assert_int_eq(ask((struct dtss_cell_request){ .op = DTSS_CELL_LIST }), DTSS_E_DENIED);
}
END_TEST

START_TEST(a_damaged_copy_is_rejected)
{
	const struct cell_copy *copy;
	uint8_t bytes[1024];
	struct cell_map map;
	struct keep k;

	finish(submit("mail", "k"));
	ck_assert_int_eq(place("mail", "12"), 0);
	ck_assert_int_eq(change_token(DTSS_TOKEN_CREATE, "a"), 0);
	copy = net.cells[0].node->map->installed;
	ck_assert_uint_le(copy->len, sizeof bytes);
	keep_init(&k, dtss_mem_libc());
	ck_assert_int_eq(cell_copy_decode(copy->bytes, copy->len, &k, &map), 0);
	for (size_t len = WIRE_HEADER; len < copy->len; len++) {
		memcpy(bytes, copy->bytes, len);
		wire_store32(bytes + 8, (uint32_t)len);
		wire_seal(bytes, len);
		ck_assert_int_lt(cell_copy_decode(bytes, len, &k, &map), 0);
	}
	for (size_t len = WIRE_HEADER; len < cell_map_encode(&copy->map, bytes, sizeof bytes); len++) {
		wire_store32(bytes + 8, (uint32_t)len);
		wire_seal(bytes, len);
		ck_assert_int_lt(cell_map_decode(bytes, len, &k, &map), 0);
	}
	keep_fini(&k);
}
END_TEST

/* Whichever allocation fails, the change can be repeated, and nothing leaks. */
START_TEST(changes_survive_a_lack_of_memory)
{
	struct fail_mem f;

	for (size_t n = 1, used = 1; n <= used; n++) {
		fail_mem_init(&f, 0);
		net.mem = &f.mem;
		net_open_unmapped(&net, 2);
		f.count = 0;
		f.fail_at = n;
		for (int step = 0; step < 5; step++) {
			for (int tries = 0;; tries++) {
				const int rc = step == 0 ? add(1) :
					       step == 1 ? change_token(DTSS_TOKEN_CREATE, "a") :
					       step < 4  ? place("mail", step == 2 ? "1" : "0") :
							   drop(1, DTSS_CELL_FORCE);

				if (rc == 0 || (step == 1 && rc == DTSS_E_CONFLICT))
					break;
				ck_assert_msg(tries == 0, "allocation %zu, step %d: %s", n, step, dtss_strerror(rc));
				net_pass(&net, 2000);
			}
		}
		used = f.count;
		f.fail_at = 0;
		ck_assert_uint_eq(map_of(0)->cell_count, 1);
		ck_assert_uint_eq(token_count(1), 1);
		net_close(&net);
		ck_assert_uint_eq(f.blocks, 0);
	}
}
END_TEST

Suite *suite_unit_cell_map(void)
{
	Suite *s = suite_create("unit/cell_map");
	TCase *tc = tcase_create("cell_map"), *memory = tcase_create("memory");

	tcase_set_timeout(tc, 60);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, every_cell_has_the_map_and_accepts_changes);
	tcase_add_loop_test(tc, a_cell_that_missed_a_change_is_named_and_catches_up, 0, 2);
	tcase_add_test(tc, a_revocation_names_the_cells_that_it_has_not_reached);
	tcase_add_test(tc, an_outage_of_cell_0_blocks_only_changes);
	tcase_add_test(tc, only_cell_0_changes_tokens);
	tcase_add_test(tc, a_queue_moves_only_when_it_is_drained);
	tcase_add_test(tc, an_earlier_placement_is_kept_only_while_it_has_keys);
	tcase_add_test(tc, a_previous_cell_without_keys_is_not_needed);
	tcase_add_loop_test(tc, an_error_explains_why_a_previous_cell_is_needed, 0, 2);
	tcase_add_test(tc, a_placed_queue_is_listed_before_its_first_task);
	tcase_add_test(tc, a_previous_cell_is_not_needed_after_its_last_key);
	tcase_add_test(tc, a_task_that_races_with_a_move_is_reported);
	tcase_add_test(tc, the_number_of_earlier_placements_is_limited);
	tcase_add_test(tc, a_queue_can_move_back_and_forth_without_limit);
	tcase_add_test(tc, settings_follow_their_queue);
	tcase_add_test(tc, a_new_cell_gets_the_key_overrides);
	tcase_add_test(tc, only_a_drained_cell_is_removed);
	tcase_add_loop_test(tc, a_removal_replaces_the_secret_without_an_interruption, 0, 2);
	tcase_add_test(tc, a_cell_with_unfinished_tasks_is_not_removed);
	tcase_add_test(tc, a_lost_cell_is_removed_by_force);
	tcase_add_test(tc, a_lost_cell_that_returns_stops_working);
	tcase_add_loop_test(tc, revocations_before_and_after_a_restore_both_last, 0, 3);
	tcase_add_test(tc, the_revocation_of_an_unknown_name_after_a_restore_is_audited);
	tcase_add_test(tc, a_removal_after_a_restore_lasts);
	tcase_add_test(tc, removing_a_lost_cell_ends_the_wait_after_a_restore);
	tcase_add_loop_test(tc, a_change_right_after_a_restore_waits_for_the_cells, 0, 2);
	tcase_add_test(tc, a_restart_of_cell_0_causes_no_wait);
	tcase_add_test(tc, a_cell_that_the_backup_rejects_delivers_its_copy);
	tcase_add_test(tc, a_new_scheduler_interrupts_no_request);
	tcase_add_test(tc, one_change_runs_at_a_time);
	tcase_add_test(tc, each_operation_needs_its_role);
	tcase_add_test(tc, a_damaged_copy_is_rejected);
	suite_add_tcase(s, tc);
	tcase_set_timeout(memory, 120);
	tcase_add_test(memory, changes_survive_a_lack_of_memory);
	suite_add_tcase(s, memory);
	return s;
}
