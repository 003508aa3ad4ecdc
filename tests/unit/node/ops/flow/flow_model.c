/* SPDX-License-Identifier: MIT */
/*
 * Runs random workflows with control flow, repairs them at random, and compares the commands that really ran with a reference
 * evaluator. Commands finish in random order, and the scheduler restarts in between. FLOW_SEEDS sets the number of workflows.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/rand.h"
#include "support/schedule/etl.h"

Suite *suite_unit_flow_model(void);

#define TASKS 8
#define DEPS 3
#define ITEMS 4
#define ROUNDS 6
#define RUN "etl@1"

enum outcome { SUCCEEDED, ALLOWED, FAILED, SKIPPED, LEFT_OUT };

struct effects {
	unsigned conditions, commands;
	char items[ITEMS + 1]; /* for each index, the letter that it got */
};

struct items {
	unsigned count;
	char letter; /* Each round lists other items. */
};

static struct task {
	struct task *source;
	struct dtss_after after[DEPS];
	uint8_t when[DEPS];
	char name[2];
	char produced, consumed; /* the rounds of its newest output, and of the oldest part that it still has */
	/* what its commands do in this round */
	int condition_status, fails;
	unsigned failed_checks, failing_indices, item_count;
	/* the reference */
	enum outcome outcome;
	int has_passed, is_marked, is_selected, is_named, has_output;
	int has_followed,
		may_overtake; /* Skipped tasks follow a retry side by side, and "any" accepts the skipped try. */
	struct items result, items;
	unsigned failed_indices;
	struct effects expected;
	/* the scheduler */
	struct effects seen;
	uint64_t id, index_ids[ITEMS];
} tasks[TASKS];
static struct dtss_task_spec specs[TASKS];
static struct rand dice;
static char letter, story[2048];

#define TELL(...) (void)snprintf(story + strlen(story), sizeof story - strlen(story), __VA_ARGS__)

static unsigned roll(size_t sides)
{
	return (unsigned)rand_below(&dice, sides);
}

static struct task *dependency(const struct task *t, size_t i)
{
	return &tasks[t->after[i].task.v - DTSS_TASK_SIBLING];
}

static void make_task(size_t at)
{
	static const uint8_t whens[] = { DTSS_AFTER_OK,   DTSS_AFTER_OK,   DTSS_AFTER_JOIN,
					 DTSS_AFTER_JOIN, DTSS_AFTER_JOIN, DTSS_AFTER_ANY };
	static const char *const argv[] = { "work" };
	struct task *t = &tasks[at];
	struct dtss_task_spec *spec = &specs[at];

	t->name[0] = (char)('a' + at);
	*spec = (struct dtss_task_spec){
		.size = sizeof *spec, .name = t->name, .argv = argv, .argc = 1, .after = t->after, .after_when = t->when
	};
	spec->after_count = at > 0 ? roll(DEPS + 1) : 0;
	spec->allow_failure = roll(5) == 0;
	spec->allow = DTSS_WARNING_BIT(DTSS_WARNING_NEVER_RUNS); /* Random branches may exclude each other. */
	for (size_t i = 0; i < spec->after_count; i++) {
		t->after[i].task.v = DTSS_TASK_SIBLING + roll(at);
		t->when[i] = spec->after_count == 1 && roll(3) == 0 ? DTSS_AFTER_ELSE : whens[roll(sizeof whens)];
	}
	if (spec->after_count > 0 && dependency(t, 0)->source == NULL && roll(3) == 0) {
		t->source = dependency(t, 0);
		t->when[0] = DTSS_AFTER_ITEMS;
		spec->array = DTSS_ITEMS_ARRAY;
		spec->max_active = roll(3);
	} else {
		spec->check_every_ms = roll(5) == 0;
		if (roll(3) == 0)
			*(roll(2) ? &spec->run_if : &spec->run_unless) = "condition";
	}
	TELL(" %s%s", t->name, spec->allow_failure ? "?" : "");
	for (size_t i = 0; i < spec->after_count; i++)
		TELL("<%d%s", t->when[i], dependency(t, i)->name);
}

/* ---- the reference evaluator ---- */

/* Returns SUCCEEDED if the dependencies let the task run. */
static enum outcome decide(const struct task *t)
{
	int is_left_out = 0, joins = 0, joined = 0;

	for (size_t i = 0; i < specs[t - tasks].after_count; i++) {
		const enum outcome outcome = dependency(t, i)->outcome;

		if (t->when[i] == DTSS_AFTER_ANY)
			continue;
		if (outcome == SKIPPED || (outcome == FAILED && t->when[i] != DTSS_AFTER_ELSE))
			return SKIPPED;
		joins += t->when[i] == DTSS_AFTER_JOIN;
		if (t->when[i] == DTSS_AFTER_JOIN)
			joined += outcome != LEFT_OUT;
		else
			is_left_out |= outcome == LEFT_OUT || (outcome == SUCCEEDED && t->when[i] == DTSS_AFTER_ELSE);
	}
	return is_left_out || (joins > 0 && joined == 0) ? LEFT_OUT : SUCCEEDED;
}

static int has_condition(const struct task *t)
{
	return specs[t - tasks].run_if != NULL || specs[t - tasks].run_unless != NULL;
}

static enum outcome failure(const struct task *t)
{
	return specs[t - tasks].allow_failure ? ALLOWED : FAILED;
}

static enum outcome run_indices(struct task *t, unsigned indices)
{
	for (unsigned i = 0; i < ITEMS; i++) {
		if (indices >> i & 1) {
			t->expected.items[i] = t->items.letter;
			t->expected.commands++;
		}
	}
	if (!t->has_output)
		t->consumed = letter;
	if (indices == 0 || indices & ~t->failing_indices) {
		t->produced = letter;
		t->has_output = 1;
	}
	t->failed_indices = (t->failed_indices & ~indices) | (t->failing_indices & indices);
	return t->failed_indices != 0 ? failure(t) : SUCCEEDED;
}

static enum outcome run_task(struct task *t)
{
	const struct dtss_task_spec *spec = &specs[t - tasks];

	t->result = (struct items){ 0, letter };
	if ((!t->has_passed || !has_condition(t)) &&
	    t->when[0] != DTSS_AFTER_ELSE) /* A retry keeps a handled failure. */
		t->consumed = letter;
	if (t->source != NULL) {
		t->has_output = 0;
		t->items = t->source->result;
		t->failed_indices = 0;
		return t->source->is_marked ? failure(t) : run_indices(t, (1U << t->items.count) - 1);
	}
	if (has_condition(t) && !t->has_passed) {
		t->expected.conditions++;
		if (t->condition_status != (spec->run_unless != NULL))
			return t->condition_status > 1 ? failure(t) : LEFT_OUT;
	}
	t->has_passed = 1;
	t->expected.commands = 1 + t->failed_checks;
	t->result.count = t->fails ? 0 : t->item_count;
	if (!t->fails)
		t->produced = letter;
	return t->fails ? failure(t) : SUCCEEDED;
}

static int has_old_items(const struct task *t)
{
	return t->source != NULL && t->outcome <= FAILED && !t->is_marked &&
	       t->items.letter != t->source->result.letter;
}

static int is_stale(const struct task *t)
{
	int stale = has_old_items(t);

	for (size_t i = 0; i < specs[t - tasks].after_count; i++)
		stale |= dependency(t, i)->produced > t->consumed;
	return stale && t->outcome != SKIPPED && !t->is_marked;
}

/* Returns the set of the dependencies whose condition is in the set whens. */
static unsigned parents(size_t at, unsigned whens)
{
	unsigned set = 0;

	for (size_t i = 0; i < specs[at].after_count; i++)
		set |= (whens >> tasks[at].when[i] & 1) << (dependency(&tasks[at], i) - tasks);
	return set;
}

/* All conditions have the same text, so each "if" is the opposite of each "unless". */
static void select_other_branches(const struct task *t)
{
	const unsigned join = 1U << DTSS_AFTER_JOIN, plain = ~(join | 1U << DTSS_AFTER_ANY);
	unsigned before = 1U << (t - tasks), own = before, others = 0;

	for (size_t at = 0; at < TASKS; at++) {
		before |= before >> (TASKS - 1 - at) & 1 ? parents(TASKS - 1 - at, ~0U) : 0;
		own |= parents(at, plain) & own ? 1U << at : 0;
		others |= parents(at, join) & own ? parents(at, join) : 0;
	}
	for (size_t at = TASKS; at-- > 0;) {
		const int is_opposite = (specs[at].run_if != NULL) != (specs[t - tasks].run_if != NULL);

		if ((before | own) >> at & 1)
			continue;
		others |= others >> at & 1 ? parents(at, plain) : 0;
		if ((others >> at & 1 || is_opposite) && has_condition(&tasks[at]) &&
		    (tasks[at].outcome == LEFT_OUT || (t->is_named && t->outcome == LEFT_OUT))) {
			tasks[at].is_selected = 1;
			tasks[at].has_passed = 0;
		}
	}
}

static void complete_selection(void)
{
	for (int turn = 0; turn < TASKS * TASKS; turn++) {
		struct task *t = &tasks[turn % TASKS];

		for (size_t i = 0; i < specs[t - tasks].after_count; i++) {
			struct task *before = dependency(t, i);

			t->is_selected |= before->is_selected;
			before->is_selected |= t->is_selected && before->source == t->source && has_old_items(before);
			t->has_passed &= !before->is_selected;
		}
		t->has_passed &= !(t->is_selected && (is_stale(t) || t->is_marked));
		if (t->is_selected && has_condition(t) && !t->has_passed)
			select_other_branches(t);
	}
}

/* Evaluates the selected tasks, and the skipped tasks, which follow every repair. */
static void evaluate(int only_failed_indices)
{
	for (struct task *t = tasks; t != tasks + TASKS; t++) {
		int is_downstream = 0;

		for (size_t i = 0; i < specs[t - tasks].after_count; i++)
			is_downstream |= dependency(t, i)->is_selected;
		if (!t->is_selected && t->outcome != SKIPPED)
			continue;
		for (size_t i = 0; !t->is_selected && i < specs[t - tasks].after_count; i++)
			t->may_overtake |= t->when[i] == DTSS_AFTER_ANY && dependency(t, i)->has_followed;
		t->has_followed = !t->is_selected;
		if (only_failed_indices && !is_downstream && t->failed_indices != 0 && !is_stale(t)) {
			t->outcome = run_indices(t, t->failed_indices);
			continue;
		}
		t->consumed = letter;
		t->is_marked = 0;
		t->failed_indices = 0;
		t->outcome = decide(t) == SUCCEEDED ? run_task(t) : decide(t);
	}
}

/* ---- the scheduler ---- */

static int32_t execute(const struct dtss_work *work)
{
	const struct dtss_task_spec *spec = work->spec;
	struct task *t = &tasks[spec->name[0] - 'a'];
	char list[4 * ITEMS];

	if (strcmp(spec->argv[spec->argc - 1], "condition") == 0) {
		t->seen.conditions++;
		return t->condition_status;
	}
	t->seen.commands++;
	for (size_t i = 0; i < spec->env_count; i++) {
		if (strcmp(spec->env[i].name, "DTSS_ITEM") != 0)
			continue;
		ck_assert_str_eq(spec->env[i].value + 1, spec->array);
		t->seen.items[spec->array[0] - '0'] = spec->env[i].value[0];
		t->index_ids[spec->array[0] - '0'] = work->task.v;
		return (int32_t)(t->failing_indices >> (spec->array[0] - '0') & 1);
	}
	if (t->seen.commands <= t->failed_checks)
		return 1;
	for (size_t i = 0; i < ITEMS; i++)
		(void)snprintf(list + 3 * i, 4, "%c%zu\n", letter, i);
	ck_assert_int_eq(dtss_node_result(slots.node, slots.now, work->fence, list, (size_t)3 * t->item_count), 0);
	return t->fails ? 127 : 0;
}

static void work_until_finished(void)
{
	struct dtss_work taken[TASKS * ITEMS];
	size_t count = 0;

	for (int turns = 0; etl_get(RUN)->state <= DTSS_RUN_RUNNING; turns++) {
		ck_assert_msg(turns < 1000, "the run does not finish:%s", story);
		if (count == 0 && roll(8) == 0)
			slots_restart();
		slots_pass(0.1);
		while (dtss_node_take(slots.node, slots.now, &taken[count]) == 1)
			count++;
		if (count > 0) {
			struct dtss_work *work = &taken[roll(count)];
			const struct dtss_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = execute(work) };

			ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, work->fence, &outcome), 0);
			*work = taken[--count];
		}
	}
	slots_pass(0.1);
}

static enum outcome outcome_of(const struct dtss_task_view *view)
{
	if (view->state == DTSS_TASK_SKIPPED)
		return view->cause == DTSS_CAUSE_LEFT_OUT ? LEFT_OUT : SKIPPED;
	return view->state == DTSS_TASK_SUCCEEDED ? SUCCEEDED : view->spec->allow_failure ? ALLOWED : FAILED;
}

static void compare(void)
{
	const struct dtss_task_query query = {
		.size = sizeof query, .group = RUN, .limit = 100, .flags = DTSS_FIND_NOT_RETRIED | DTSS_FIND_NO_INDICES
	};
	uint64_t counts[LEFT_OUT + 1] = { 0 };
	const struct dtss_run *run;
	unsigned stale = 0;

	etl_request((struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &query }, NULL, 0);
	ck_assert_uint_eq(slots.answer.u.list.count, TASKS);
	for (size_t i = 0; i < TASKS; i++) {
		const struct dtss_task_view *view = slots.answer.u.list.tasks[i];
		struct task *t = &tasks[view->spec->name[0] - 'a'];

		ck_assert_msg(outcome_of(view) == t->outcome && t->seen.conditions == t->expected.conditions &&
				      t->seen.commands == t->expected.commands &&
				      strcmp(t->seen.items, t->expected.items) == 0,
			      "%s has outcome %d, %u conditions, %u commands, items %s; expected %d, %u, %u, %s:%s",
			      t->name, outcome_of(view), t->seen.conditions, t->seen.commands, t->seen.items,
			      t->outcome, t->expected.conditions, t->expected.commands, t->expected.items, story);
		t->id = view->id.v;
		counts[t->outcome]++;
	}
	run = etl_get(RUN);
	for (size_t i = 0; i < run->stale_count; i++)
		stale |= 1U << (run->stale[i].task[0] - 'a');
	for (size_t i = 0; i < TASKS; i++) {
		if (tasks[i].may_overtake && stale >> i & 1)
			tasks[i].consumed--;
		stale ^= (unsigned)is_stale(&tasks[i]) << i;
	}
	ck_assert_msg(stale == 0, "the staleness of the tasks in the set %#x is wrong (%zu are shown):%s", stale,
		      run->stale_count, story);
	ck_assert_uint_eq(etl_get(RUN)->state, counts[FAILED] > 0 ? DTSS_RUN_FAILED : DTSS_RUN_SUCCEEDED);
	ck_assert_uint_eq(etl_get(RUN)->allowed, counts[ALLOWED]);
	ck_assert_uint_eq(etl_get(RUN)->tasks[0], TASKS);
}

/* ---- the repairs ---- */

static void begin_round(int round)
{
	letter = (char)('A' + round);
	TELL(" | ");
	for (struct task *t = tasks; t != tasks + TASKS; t++) {
		TELL("%d", t->outcome);
		t->condition_status = roll(8) == 0 ? 2 : (int)roll(2);
		t->fails = roll(5) == 0;
		t->failed_checks = specs[t - tasks].check_every_ms ? roll(3) : 0;
		t->failing_indices = roll(2) ? roll(1U << ITEMS) : 0;
		t->item_count = roll(ITEMS + 1);
		t->seen = t->expected = (struct effects){ .items = "----" };
		t->is_selected = round == 0;
		t->is_named = t->has_followed = t->may_overtake = 0;
	}
}

static void retry_or_mark(struct task *t)
{
	const unsigned index = roll(ITEMS);

	if (t->failed_indices >> index & 1) {
		TELL(" retry %s[%u]", t->name, index);
		etl_retry(t->index_ids[index], NULL, 0);
		t->outcome = run_indices(t, 1U << index);
	} else if (t->outcome != SUCCEEDED && roll(3) == 0) {
		TELL(" mark %s", t->name);
		etl_retry(t->id, "by hand", 0);
		t->outcome = SUCCEEDED;
		t->is_marked = 1;
		t->produced = letter;
		t->result = (struct items){ 0, letter };
		t->failed_indices = 0;
	} else {
		TELL(" retry %s", t->name);
		if (t->outcome != FAILED) { /* Its dependents have run, so the retry must not take their reason away. */
			t->condition_status = specs[t - tasks].run_unless != NULL;
			t->fails = 0;
			t->failing_indices = 0;
		}
		t->is_marked = 0;
		etl_retry(t->id, NULL, 0);
		t->outcome = t->failed_indices != 0 ? run_indices(t, t->failed_indices) : run_task(t);
	}
}

static void repair(void)
{
	const unsigned kind = roll(6);
	struct task *t = &tasks[roll(TASKS)];

	for (int tries = 0; kind > 2 && tries < TASKS && t->outcome != FAILED; tries++)
		t = &tasks[roll(TASKS)];
	if (kind == 0) {
		int result = DTSS_E_STATE;

		TELL(" rerun --failed");
		for (t = tasks; t != tasks + TASKS; t++) {
			t->is_selected = t->outcome == FAILED || t->outcome == ALLOWED || is_stale(t);
			result = t->is_selected ? 0 : result;
		}
		etl_rerun(RUN, DTSS_RERUN_FAILED, NULL, result);
	} else if (kind == 1 && decide(t) == SUCCEEDED) {
		TELL(" rerun --task %s", t->name);
		t->is_selected = t->is_named = 1;
		etl_rerun(RUN, 0, t->name, 0);
	} else if (t->outcome <= FAILED) {
		retry_or_mark(t);
	} else {
		TELL(" rerun");
		if (t->outcome == LEFT_OUT)
			etl_retry(t->id, NULL, DTSS_E_STATE);
		for (t = tasks; t != tasks + TASKS; t++) {
			t->is_selected = 1;
			t->has_passed = 0;
		}
		etl_rerun(RUN, 0, NULL, 0);
	}
	complete_selection();
	evaluate(kind == 0);
}

START_TEST(the_commands_that_run_are_those_of_the_reference)
{
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "etl", .when = "@daily", .task = specs, .task_count = TASKS
	};

	memset(tasks, 0, sizeof tasks);
	story[0] = '\0';
	dice.state = (uint64_t)_i;
	for (size_t i = 0; i < TASKS; i++)
		make_task(i);
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, 0);
	etl_backfill(1, NULL, 0);
	for (int round = 0; round < ROUNDS; round++) {
		begin_round(round);
		if (round == 0)
			evaluate(0);
		else
			repair();
		work_until_finished();
		compare();
	}
}
END_TEST

Suite *suite_unit_flow_model(void)
{
	const char *seeds = getenv("FLOW_SEEDS");
	Suite *suite = suite_create("unit/flow_model");
	TCase *tcase = tcase_create("model");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, slots_setup, slots_teardown);
	tcase_add_loop_test(tcase, the_commands_that_run_are_those_of_the_reference, 0,
			    seeds != NULL ? (int)strtol(seeds, NULL, 10) : 60);
	suite_add_tcase(suite, tcase);
	return suite;
}
