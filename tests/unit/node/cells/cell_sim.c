/* SPDX-License-Identifier: MIT */
/*
 * A seeded simulation of routed cells. Clients submit and list through random cells, while cells are killed, frozen and cut
 * off, and queues move. Tasks expire unrun, so queues drain. DTSS_CELL_SEEDS sets the number of seeds. The invariants:
 *
 *      C1  An acknowledged task exists.
 *      C2  A key has one task, and every response for the key has its ID.
 *      C3  A rejected submit has created nothing, unless its error says otherwise.
 *      C4  A repeated request creates nothing twice. A generated request key needs the same entry cell and placement.
 *      C5  A list has every acknowledged task, or names the task's cell as missing.
 *      C6  All requests succeed once the faults have ended.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "support/cells/cell_net.h"

Suite *suite_unit_cell_sim(void);

#define CELLS 3
#define QUEUES 2
#define STEPS 900
#define OPS_MAX 320
#define BATCH_MAX 3
#define KEYS_MAX 400
#define TEXT_MAX 16
#define EXPECT(invariant, condition)                                                                                   \
	((condition) ? (void)0 : ck_abort_msg("violation %s seed %u: %s", invariant, sim.seed, #condition))

enum op_state { OP_IDLE, OP_SENT, OP_DONE };

struct op {
	uint32_t type, entry, state;
	int has_once, has_own_once, may_have_created, is_acknowledged;
	uint64_t moves, last_moves; /* sim.moves when it was first sent, and when it last ended */
	size_t count;               /* of tasks */
	uint64_t sent_at;           /* in sim.clock, as is the next */
	uint64_t acknowledged_at;
	uint32_t keys[BATCH_MAX]; /* 0: none */
	uint64_t ids[BATCH_MAX];
	uint32_t found[BATCH_MAX]; /* in the final list */
	char names[BATCH_MAX][TEXT_MAX], key_texts[BATCH_MAX][TEXT_MAX];
	struct dtss_pair group;
	struct dtss_after after;
	struct dtss_task_spec specs[BATCH_MAX];
};

static const char *const queues[QUEUES] = { "a", "b" };
static struct cell_net net;
static struct sim {
	unsigned seed;
	uint64_t random, clock, moves;
	uint32_t newest_key;
	uint64_t key_ids[KEYS_MAX], last_id;
	struct op ops[OPS_MAX];
	size_t op_count;
} sim;
static struct {
	unsigned moves, unknown, partial_batches, partial_lists, known_keys, conflicts;
} seen;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)(hash_word(sim.random++) % below);
}

static int is_running(uint32_t cell)
{
	return net.cells[cell].node != NULL && !net.cells[cell].frozen;
}

/* ---- clients ---- */

static int is_varied(uint32_t key)
{
	return key % 7 == 3 || key % 7 == 5;
}

static void join_group(struct op *op, const char *group)
{
	op->group = (struct dtss_pair){ DTSS_LABEL_GROUP, group };
	op->specs[0].labels = &op->group;
	op->specs[0].label_count = 1;
}

/* A single task may reuse its key with other fields that choose the cell. Both queues share the groups. */
static void vary(struct op *op)
{
	static const char *const names[] = { "x", "y", "z" };
	struct dtss_task_spec *spec = &op->specs[0];
	const uint32_t kind = draw(6);

	if (kind == 0 && sim.last_id != 0) {
		op->after = (struct dtss_after){ .task = { sim.last_id } };
		spec->after = &op->after;
		spec->after_count = 1;
	} else if (kind == 1) {
		join_group(op, names[draw(3)]);
	} else if (kind == 2) {
		spec->singleton = 1;
		spec->name = names[draw(3)];
	}
}

/* In a batch, the key decides the whole specification, so that its reuse is never a conflict. */
static void make_keyed(struct op *op, size_t i, uint32_t key)
{
	struct dtss_task_spec *spec = &op->specs[i];

	op->keys[i] = key;
	(void)snprintf(op->key_texts[i], TEXT_MAX, key % 7 == 1 && key % 4 < 2 ? "k%u/flow" : "k%u", (unsigned)key);
	(void)snprintf(op->names[i], TEXT_MAX, "k%u", (unsigned)key);
	spec->name = op->names[i];
	spec->key = op->key_texts[i];
	spec->queue = queues[key % QUEUES];
	spec->singleton = key % 7 == 0;
	if (key % 7 == 1)
		join_group(op, spec->name);
	if (is_varied(key))
		vary(op);
}

/* Recent keys are likely, so that several cells work on the same key at once. */
static uint32_t draw_key(const struct op *op, size_t i)
{
	uint32_t key;

	sim.newest_key += draw(3) == 0 && sim.newest_key + 8 < KEYS_MAX;
	key = draw(4) == 0 ? 1 + draw(sim.newest_key + 1) : 1 + sim.newest_key + draw(3);
	return key + ((key % 7 == 1 && i > 0) || (is_varied(key) && op->count > 1));
}

static void make_submit(struct op *op)
{
	op->type = DTSS_REQUEST_SUBMIT;
	op->count = draw(3) == 0 ? BATCH_MAX : 1;
	op->has_own_once = (int)draw(2);
	for (size_t i = 0; i < op->count; i++) {
		op->specs[i] = (struct dtss_task_spec){ .size = sizeof op->specs[i], .start_deadline_ms = 2 };
		if (draw(4) > 0) {
			make_keyed(op, i, draw_key(op, i));
			continue;
		}
		(void)snprintf(op->names[i], TEXT_MAX, "%u", (unsigned)((size_t)(op - sim.ops) * BATCH_MAX + i));
		op->specs[i].name = op->names[i];
		op->specs[i].queue = queues[draw(QUEUES)];
		op->has_once = 1;
	}
}

static void send_op(struct op *op)
{
	const struct dtss_task_query all = { .size = sizeof all, .limit = DTSS_LIST_MAX };
	char key[64];
	const struct dtss_once once = { .size = sizeof once, .key = key, .hash = 1 };
	struct dtss_request request = { .size = sizeof request, .token = (uint64_t)(op - sim.ops), .type = op->type };

	(void)snprintf(key, sizeof key, op->has_own_once ? "%u" : "dtss-%032x/1", (unsigned)request.token);
	if (op->type == DTSS_REQUEST_SUBMIT) {
		request.u.submit.specs = op->specs;
		request.u.submit.count = op->count;
		request.once = op->has_once ? &once : NULL;
	} else {
		request.u.find = &all;
		request.cell_flags = draw(2) ? DTSS_CELLS_PARTIAL : 0;
	}
	op->state = OP_SENT;
	op->sent_at = ++sim.clock;
	EXPECT("C6", dtss_node_request(net.cells[op->entry].node, net_now(&net), &request) == 0);
}

static void start_op(uint32_t entry)
{
	struct op *op;

	if (sim.op_count == OPS_MAX)
		return;
	op = &sim.ops[sim.op_count++];
	*op = (struct op){ .type = DTSS_REQUEST_FIND, .entry = entry, .moves = sim.moves };
	if (draw(16) > 0)
		make_submit(op);
	send_op(op);
}

/* A client may also repeat a request that has succeeded, because a response can be lost. */
static void repeat_op(struct op *op)
{
	if (op->state == OP_SENT || op->type != DTSS_REQUEST_SUBMIT || (op->state == OP_DONE && !op->has_own_once))
		return;
	if (!op->has_once || op->has_own_once)
		op->entry = draw(CELLS);
	if (is_running(op->entry))
		send_op(op);
}

static void move_queue(uint32_t entry)
{
	const uint32_t mask = 1 + draw((1U << CELLS) - 1);
	uint8_t cells[CELLS];
	struct dtss_cell_request place = { sizeof place, DTSS_CELL_PLACE, .queue = queues[draw(QUEUES)],
					   .cells = cells };
	const struct dtss_request request = { sizeof request, OPS_MAX, DTSS_REQUEST_CELLS, .u.cells = &place };

	for (uint8_t cell = 0; cell < CELLS; cell++)
		if (mask >> cell & 1)
			cells[place.cell_count++] = cell;
	EXPECT("C6", dtss_node_request(net.cells[entry].node, net_now(&net), &request) == 0);
}

/* ---- responses ---- */

static void submitted(struct op *op, const struct dtss_answer *answer)
{
	const char *text = answer->problem.expected != NULL ? answer->problem.expected : "";

	op->state = answer->result == 0 ? OP_DONE : OP_IDLE;
	op->last_moves = sim.moves;
	op->may_have_created |= answer->result == 0 || answer->result == DTSS_E_UNKNOWN;
	seen.unknown += answer->result == DTSS_E_UNKNOWN;
	seen.partial_batches += strstr(text, "only part of the batch") != NULL;
	if (is_varied(op->keys[0]) && (answer->result == DTSS_E_CONFLICT || strstr(text, "a single cell") != NULL)) {
		seen.conflicts += answer->result == DTSS_E_CONFLICT;
		op->state = OP_DONE;
		return;
	}
	if (answer->result != 0 && answer->result != DTSS_E_UNKNOWN && answer->result != DTSS_E_NOT_LEADER)
		ck_abort_msg("violation C6 seed %u: %s: %s", sim.seed, dtss_errname(answer->result), text);
	if (answer->result != 0)
		return;
	op->is_acknowledged = 1;
	op->acknowledged_at = ++sim.clock;
	for (size_t i = 0; i < op->count; i++) {
		uint64_t *known = &sim.key_ids[op->keys[i]];

		op->ids[i] = answer->u.submit.ids[i].v;
		seen.known_keys += answer->u.submit.known[i];
		EXPECT("C2", op->keys[i] == 0 || *known == 0 || *known == op->ids[i]);
		sim.last_id = *known = op->ids[i];
	}
}

static const struct dtss_task_view *listed(const struct dtss_answer *answer, uint64_t id)
{
	size_t low = 0, high = answer->u.list.count;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (answer->u.list.tasks[middle]->id.v == id)
			return answer->u.list.tasks[middle];
		if (answer->u.list.tasks[middle]->id.v < id)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

static void check_list(const char *invariant, uint64_t sent_at, const struct dtss_answer *answer,
		       const struct dtss_answer_cells *cells)
{
	for (const struct op *op = sim.ops; op < sim.ops + sim.op_count; op++) {
		for (size_t i = 0; op->is_acknowledged && op->acknowledged_at < sent_at && i < op->count; i++) {
			const struct dtss_task_view *task = listed(answer, op->ids[i]);
			const int is_missing =
				cells->missing_count > 0 &&
				memchr(cells->missing, (int)DTSS_TASK_CELL(op->ids[i]), cells->missing_count);
			const int is_later = answer->u.list.next != 0 && op->ids[i] > answer->u.list.next;

			EXPECT(invariant, task != NULL ? strcmp(task->spec->name, op->specs[i].name) == 0 :
							 is_missing || is_later);
		}
	}
}

static void take_responses(uint32_t cell)
{
	struct dtss_answer_cells cells = { .size = sizeof cells };
	struct dtss_answer answer;

	while (dtss_node_answer(net.cells[cell].node, &answer) == 1) {
		struct op *op = &sim.ops[answer.token % OPS_MAX];

		if (answer.type == DTSS_REQUEST_SUBMIT) {
			submitted(op, &answer);
		} else if (answer.type == DTSS_REQUEST_FIND) {
			op->state = OP_DONE;
			dtss_node_answer_cells(net.cells[cell].node, &cells);
			seen.partial_lists += answer.result == 0 && cells.missing_count > 0;
			if (answer.result == 0)
				check_list("C5", op->sent_at, &answer, &cells);
		}
	}
}

/* ---- faults and time ---- */

static void kill_cell(uint32_t cell)
{
	net_kill(&net, cell);
	for (struct op *op = sim.ops; op < sim.ops + sim.op_count; op++) {
		if (op->state == OP_SENT && op->entry == cell) {
			op->state = op->type == DTSS_REQUEST_SUBMIT ? OP_IDLE : OP_DONE;
			op->may_have_created = 1;
			op->last_moves = UINT64_MAX; /* Its parts may still be under way. */
		}
	}
}

static void heal(uint32_t cell)
{
	memset(net.cells[cell].cut_to, 0, sizeof net.cells[cell].cut_to);
	net.cells[cell].frozen = 0;
	if (net.cells[cell].node == NULL)
		net_start(&net, cell);
}

static void fault(uint32_t cell)
{
	const uint32_t other = (cell + 1 + draw(CELLS - 1)) % CELLS, kind = draw(6);

	if (kind == 0)
		kill_cell(cell);
	else if (kind == 1)
		net.cells[cell].frozen = 1;
	else if (kind == 2)
		net_break(&net, cell, other);
	else if (kind == 3)
		net_cut(&net, cell, other, 1);
	else
		net.cells[cell].cut_to[other] = 1;
}

/* Each cell that gets another map counts as a move. */
static void note_moves(void)
{
	static uint64_t versions[CELLS];

	for (uint32_t cell = 0; cell < CELLS; cell++) {
		const struct cell_map *map = net.cells[cell].node != NULL ? cell_map(net.cells[cell].node) : NULL;

		if (map != NULL && map->version != versions[cell]) {
			seen.moves += cell == 0;
			sim.moves++;
			versions[cell] = map->version;
		}
	}
}

static void step(uint32_t cell)
{
	if (!is_running(cell))
		return;
	(void)dtss_node_step(net.cells[cell].node, net_now(&net));
	take_responses(cell);
	note_moves();
}

static void pass_time(uint64_t ms, uint64_t stride_ms)
{
	for (uint64_t passed = 0; passed < ms; passed += stride_ms) {
		net.ns += stride_ms * UINT64_C(1000000);
		for (uint32_t i = 0; i < 3 * CELLS; i++)
			step(i % CELLS);
	}
}

/* A move has several round trips, and the interesting faults fall between them. */
static void act(void)
{
	const uint32_t cell = draw(CELLS), what = draw(100);

	if (what < 52)
		step(cell);
	else if (what < 70 && is_running(cell))
		start_op(cell);
	else if (what < 78 && sim.op_count > 0)
		repeat_op(&sim.ops[sim.op_count - 1 - draw(sim.op_count < 8 ? (uint32_t)sim.op_count : 8)]);
	else if (what < 86)
		heal(cell);
	else if (what < 89)
		fault(cell);
	else if (what < 94)
		pass_time(3, 3);
	else if (what < 96)
		pass_time(draw(7000), 500);
	if (what < 96 || !is_running(cell))
		return;
	pass_time(9, 3);
	move_queue(cell);
	for (uint32_t i = draw(16); i > 0; i--)
		step(draw(CELLS));
	if (draw(2))
		fault(draw(CELLS));
}

/* ---- the end ---- */

static void finish_ops(void)
{
	for (uint32_t cell = 0; cell < CELLS; cell++)
		heal(cell);
	pass_time(20000, 250);
	for (struct op *op = sim.ops; op < sim.ops + sim.op_count; op++) {
		EXPECT("C6", op->state != OP_SENT);
		if (op->state == OP_IDLE && draw(2)) { /* The other half stays rejected. */
			repeat_op(op);
			pass_time(3, 1);
			EXPECT("C6", op->state == OP_DONE);
		}
	}
}

static void check_store(void)
{
	const struct dtss_task_query all = { .size = sizeof all, .limit = DTSS_LIST_MAX };
	const struct dtss_answer_cells none = { .size = sizeof none };
	struct dtss_request request = { .type = DTSS_REQUEST_FIND, .u.find = &all };
	uint8_t keys[KEYS_MAX] = { 0 };
	struct dtss_answer answer;

	EXPECT("C6", net_ask(&net, draw(CELLS), &request, &answer) == 0 && answer.u.list.next == 0);
	check_list("C1", UINT64_MAX, &answer, &none);
	for (size_t i = 0; i < answer.u.list.count; i++) {
		const struct dtss_task_spec *spec = answer.u.list.tasks[i]->spec;
		const int has_key = spec->key != NULL && spec->key[0] == 'k';
		const unsigned long number = strtoul(has_key ? spec->key + 1 : spec->name, NULL, 10);
		struct op *op = &sim.ops[number / BATCH_MAX];

		if (has_key) {
			EXPECT("C2", keys[number]++ == 0);
			continue;
		}
		EXPECT("C3", op->may_have_created);
		EXPECT("C4",
		       op->found[number % BATCH_MAX]++ == 0 || (!op->has_own_once && op->moves != op->last_moves));
	}
}

static void simulate(unsigned seed)
{
	memset(&sim, 0, sizeof sim);
	sim.seed = seed;
	sim.random = (uint64_t)seed << 32;
	net_open(&net, CELLS);
	net_place(&net, "a", "012");
	net_place(&net, "b", "12");
	for (int i = 0; i < STEPS; i++)
		act();
	finish_ops();
	check_store();
	net_close(&net);
}

START_TEST(the_invariants_hold_under_faults)
{
	const char *text = getenv("DTSS_CELL_SEEDS");
	const unsigned seeds = text != NULL ? (unsigned)strtoul(text, NULL, 10) : 100;

	for (unsigned seed = 1; seed <= seeds; seed++)
		simulate(seed);
	ck_assert_msg(
		seen.moves > 2 * seeds && seen.unknown > seeds && seen.partial_batches > seeds / 4 &&
			seen.partial_lists > seeds / 10 && seen.known_keys > seeds && seen.conflicts > seeds,
		"too few cases: %u maps, %u unknown, %u partial batches, %u partial lists, %u known keys, %u conflicts",
		seen.moves, seen.unknown, seen.partial_batches, seen.partial_lists, seen.known_keys, seen.conflicts);
}
END_TEST

Suite *suite_unit_cell_sim(void)
{
	Suite *suite = suite_create("unit/cell_sim");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, getenv("DTSS_CELL_SEEDS") != NULL ? 0 : 300);
	tcase_add_test(tcase, the_invariants_hold_under_faults);
	suite_add_tcase(suite, tcase);
	return suite;
}
