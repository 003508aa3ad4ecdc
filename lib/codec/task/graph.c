/* SPDX-License-Identifier: MIT */
#include <dtss/graph.h>
#include <string.h>
#include <dtss/warning.h>
#include "base/check.h"
#include "base/hash.h"
#include "base/sentence.h"
#include "codec/cut.h"
#include "codec/spec_flow.h"

/*
 * The rules for tasks that are submitted together. The engine, the definition of a schedule and the reader of workflow files all
 * apply them here. A depth-first search follows each edge once, and places each task after its dependencies:
 *
 *      as submitted         0 after 2      1      2 after 1
 *      order                1, 2, 0                             otherwise as submitted
 *
 * IDs are given in that order, so a task waits only for older ones, and no cycle can arise later (S15).
 */
enum graph_trait {
	GRAPH_OPEN = 1, /* It is on the path of the search. */
	GRAPH_PLACED = 2,
	GRAPH_ARRAY = 4,
	GRAPH_COMMAND = 8,
	GRAPH_CONDITION = 16,
	GRAPH_AWAITS_GROUP = 32,
	GRAPH_OPTIONAL = 64, /* Its failure is allowed. */
	GRAPH_WATCHED = 128  /* A dependent or a notification reacts to its failure. */
};

#define GRAPH_SHORT_NAME_MAX 22
#define GRAPH_SHORT_CYCLE_MAX 5 /* A short description only counts the other tasks of a cycle. */

/* In the advice, "@" stands for the name of the dependency. */
static const struct graph_wording {
	const char *expected, *advice;
} graph_wordings[] = {
	{ "at most 10000 tasks of the same valid size, and known flags", NULL },
	[DTSS_GRAPH_UNKNOWN] = { "an existing task or another task in the same submission", NULL },
	[DTSS_GRAPH_CYCLE] = { "no cycle", "" },
	[DTSS_GRAPH_AFTER_FINAL] = { "no dependency on a final task", ", which runs after all other tasks" },
	[DTSS_GRAPH_EACH_OF_SINGLE] = { "an array as the dependency of each:",
					", which is not an array; write after: @ to wait for that task" },
	[DTSS_GRAPH_ITEMS_OF_ARRAY] = { "no array as the source of items",
					"; give both the same for_each and write after: each:@, "
					"or collect the results in a task between them" },
	[DTSS_GRAPH_ITEMS_WITHOUT_COMMAND] = { "a source of items that has a command", ", which lists no items" },
	[DTSS_GRAPH_STARTED_CONDITION] = { "started: only on a task without a condition",
					   "; it would be met before the command starts, "
					   "so move the condition to a task that @ depends on" },
	[DTSS_GRAPH_EXCEPT_JOINED] = { "no except: in a branch that leads to a join",
				       "; the join would be skipped whenever @ succeeds, so write else:@" },
};

/* The elements have the caller's size. Only name and after, which every release has, may be read without spec_resolve(). */
static const struct dtss_task_spec *graph_task(const struct dtss_task_spec *specs, size_t i)
{
	return (const void *)((const char *)specs + i * specs->size);
}

static size_t graph_edges(const struct dtss_task_spec *spec)
{
	if (spec->after == NULL)
		return 0;
	return spec->after_count < DTSS_AFTER_MAX ? spec->after_count : DTSS_AFTER_MAX;
}

static int graph_refuse(struct dtss_graph_problem *ret, uint32_t rule, size_t task, size_t dependency)
{
	*ret = (struct dtss_graph_problem){ rule, task, dependency, rule ? "after" : "",
					    MESSAGE_OR(graph_wordings[rule].expected, "") };
	return DTSS_E_INVALID;
}

static int graph_order(const struct dtss_task_spec *specs, size_t count, struct dtss_graph_node *nodes,
		       struct dtss_graph_problem *ret)
{
	size_t placed = 0;

	for (size_t root = 0; root < count; root++) {
		for (size_t at = root; !(nodes[at].traits & GRAPH_PLACED);) {
			const struct dtss_task_spec *spec = graph_task(specs, at);
			uint64_t id;
			size_t next;

			nodes[at].traits |= GRAPH_OPEN;
			if (nodes[at].edge == graph_edges(spec)) {
				nodes[at].traits ^= GRAPH_OPEN | GRAPH_PLACED;
				nodes[placed++].order = (uint16_t)at;
				at = at == root ? at : nodes[at].from;
				continue;
			}
			id = spec->after[nodes[at].edge++].task.v;
			next = (size_t)(id - DTSS_TASK_SIBLING);
			if (id >= DTSS_TASK_SIBLING && !spec_is_sibling(id, count))
				return graph_refuse(ret, DTSS_GRAPH_UNKNOWN, at, nodes[at].edge - 1U);
			if (id < DTSS_TASK_SIBLING || nodes[next].traits & GRAPH_PLACED)
				continue;
			nodes[next].from = (uint16_t)at; /* In a cycle, these links now form a ring. */
			if (nodes[next].traits & GRAPH_OPEN)
				return graph_refuse(ret, DTSS_GRAPH_CYCLE, next, nodes[next].edge - 1U);
			at = next;
		}
	}
	DTSS_ASSERT(placed == count);
	return 0;
}

/* The labels have not been checked yet. */
static int graph_is_member(const struct dtss_task_spec *spec, const char *group)
{
	for (size_t i = 0; spec->labels != NULL && i < spec->label_count && i < DTSS_LABELS_MAX; i++)
		if (spec->labels[i].name != NULL && strcmp(spec->labels[i].name, DTSS_LABEL_GROUP) == 0)
			return spec->labels[i].value != NULL && strcmp(spec->labels[i].value, group) == 0;
	return 0;
}

/* The dependency has after_group. Returns 1 if it is a final task of the task's group, and the task may not wait for it. */
static int graph_awaits_final(const struct dtss_task_spec *task, const struct dtss_task_spec *theirs, uint32_t flags)
{
	struct dtss_task_spec dependency;

	(void)spec_resolve(&dependency, theirs);
	if (!(flags & DTSS_GRAPH_ONE_GROUP) &&
	    !(graph_is_member(&dependency, dependency.after_group) && graph_is_member(task, dependency.after_group)))
		return 0;
	return flags & DTSS_GRAPH_STRICT || task->after_group == NULL ||
	       strcmp(task->after_group, dependency.after_group) != 0;
}

/* Returns the rule that dependency i of the resolved task at that position breaks, or 0. */
static uint32_t graph_broken_rule(const struct dtss_task_spec *specs, const struct dtss_graph_node *nodes, size_t at,
				  const struct dtss_task_spec *task, size_t i, uint32_t flags)
{
	const size_t next = (size_t)(task->after[i].task.v - DTSS_TASK_SIBLING);
	const uint32_t when = spec_when(task, i);

	if (flags & DTSS_GRAPH_STRICT && when == DTSS_AFTER_EXCEPT && nodes[at].leads_to_join)
		return DTSS_GRAPH_EXCEPT_JOINED;
	if (task->after[i].task.v < DTSS_TASK_SIBLING)
		return 0;
	if (nodes[next].traits & GRAPH_AWAITS_GROUP && graph_awaits_final(task, graph_task(specs, next), flags))
		return DTSS_GRAPH_AFTER_FINAL;
	if (when == DTSS_AFTER_EACH && !(nodes[next].traits & GRAPH_ARRAY))
		return DTSS_GRAPH_EACH_OF_SINGLE;
	if (!(flags & DTSS_GRAPH_STRICT))
		return 0;
	if (when == DTSS_AFTER_ITEMS && nodes[next].traits & GRAPH_ARRAY)
		return DTSS_GRAPH_ITEMS_OF_ARRAY;
	if (when == DTSS_AFTER_ITEMS && !(nodes[next].traits & GRAPH_COMMAND))
		return DTSS_GRAPH_ITEMS_WITHOUT_COMMAND;
	if (when == DTSS_AFTER_STARTED && nodes[next].traits & GRAPH_CONDITION)
		return DTSS_GRAPH_STARTED_CONDITION;
	return 0;
}

/* All dependents of the task have been checked, so its leads_to_join is final. A skip does not pass an any: dependency. */
static int graph_check_edges(const struct dtss_task_spec *specs, size_t at, uint32_t flags,
			     struct dtss_graph_node *nodes, struct dtss_graph_problem *ret)
{
	struct dtss_task_spec task;

	(void)spec_resolve(&task, graph_task(specs, at));
	for (size_t i = 0; i < graph_edges(&task); i++) {
		const size_t next = (size_t)(task.after[i].task.v - DTSS_TASK_SIBLING);
		const uint32_t when = spec_when(&task, i), rule = graph_broken_rule(specs, nodes, at, &task, i, flags);

		if (rule != 0)
			return graph_refuse(ret, rule, at, i);
		if (task.after[i].task.v < DTSS_TASK_SIBLING)
			continue;
		nodes[next].traits |= when == DTSS_AFTER_NOTOK || when == DTSS_AFTER_ELSE ? GRAPH_WATCHED : 0;
		nodes[next].leads_to_join |= when == DTSS_AFTER_JOIN ||
					     (nodes[at].leads_to_join && when != DTSS_AFTER_ANY);
	}
	return 0;
}

static uint8_t graph_traits(const struct dtss_task_spec *spec)
{
	uint8_t traits = 0;

	if (spec_has_text(spec->array))
		traits |= GRAPH_ARRAY;
	if (spec_is_command(spec))
		traits |= GRAPH_COMMAND;
	if (spec_has_condition(spec))
		traits |= GRAPH_CONDITION;
	if (spec->allow_failure)
		traits |= GRAPH_OPTIONAL;
	if (spec_has_text(spec->notify_run))
		traits |= GRAPH_WATCHED;
	if (spec_has_text(spec->after_group))
		traits |= GRAPH_AWAITS_GROUP;
	return traits;
}

int dtss_graph_check(const struct dtss_task_spec *specs, size_t count, uint32_t flags, struct dtss_graph_node *nodes,
		     struct dtss_graph_problem *ret_problem)
{
	struct dtss_task_spec spec;
	int error;

	if (count > DTSS_SUBMIT_MANY_MAX || flags > (DTSS_GRAPH_ONE_GROUP | DTSS_GRAPH_STRICT))
		return graph_refuse(ret_problem, 0, 0, 0);
	for (size_t i = 0; i < count; i++) {
		if (graph_task(specs, i)->size != specs->size || spec_resolve(&spec, graph_task(specs, i)) != 0 ||
		    specs->size < offsetof(struct dtss_task_spec, labels))
			return graph_refuse(ret_problem, 0, i, 0);
		memset(&nodes[i], 0, sizeof *nodes);
		nodes[i].traits = graph_traits(&spec);
	}
	error = graph_order(specs, count, nodes, ret_problem);
	for (size_t n = count; error == 0 && n-- > 0;)
		error = graph_check_edges(specs, nodes[n].order, flags, nodes, ret_problem);
	return error;
}

/* ---- the description ---- */

static void graph_name(struct sentence *out, const struct dtss_task_spec *specs, uint64_t id, int is_short)
{
	const char *name = id >= DTSS_TASK_SIBLING ? graph_task(specs, (size_t)(id - DTSS_TASK_SIBLING))->name : NULL;
	char cut[GRAPH_SHORT_NAME_MAX];

	if (spec_has_text(name)) {
		cut_text(cut, sizeof cut, name);
		sentence_add(out, is_short ? cut : name);
		return;
	}
	sentence_add(out, id >= DTSS_TASK_SIBLING ? "[" : "");
	sentence_number(out, id % DTSS_TASK_SIBLING);
	sentence_add(out, id >= DTSS_TASK_SIBLING ? "]" : "");
}

/* In the text, "@" stands for the name of the first task, and "^" for that of the other. */
static void graph_expand(struct sentence *out, const struct dtss_task_spec *specs, const char *text, uint64_t first,
			 uint64_t other, int is_short)
{
	for (char one[2] = ""; (one[0] = *text) != '\0'; text++)
		if (one[0] == '@' || one[0] == '^')
			graph_name(out, specs, one[0] == '@' ? first : other, is_short);
		else
			sentence_add(out, one);
}

/* Lists the tasks in the order in which they would run. */
static void graph_cycle(struct sentence *out, const struct dtss_task_spec *specs, const struct dtss_graph_node *nodes,
			size_t first, int is_short)
{
	size_t count = 1, listed, at;

	for (at = nodes[first].from; at != first; at = nodes[at].from)
		count++;
	listed = is_short && count > GRAPH_SHORT_CYCLE_MAX + 1 ? GRAPH_SHORT_CYCLE_MAX : count;
	for (size_t i = 0; i < listed; i++, at = nodes[at].from) {
		graph_name(out, specs, DTSS_TASK_SIBLING + at, is_short);
		sentence_add(out, " -> ");
	}
	if (listed < count) {
		sentence_number(out, count - listed);
		sentence_add(out, " more -> ");
	}
	graph_name(out, specs, DTSS_TASK_SIBLING + first, is_short);
}

void dtss_graph_describe(const struct dtss_task_spec *specs, const struct dtss_graph_node *nodes,
			 const struct dtss_graph_problem *problem, char *buf, size_t cap)
{
	struct sentence out = { buf, 0 };

	DTSS_ASSERT(cap > 0 && problem->rule < sizeof graph_wordings / sizeof graph_wordings[0]);
	for (int is_short = 0; is_short <= 1 && out.left == 0; is_short++) {
		const char *advice = graph_wordings[problem->rule].advice;
		uint64_t id;

		out = (struct sentence){ buf, cap - 1 };
		sentence_add(&out, problem->expected);
		if (advice == NULL)
			return;
		sentence_add(&out, ", found ");
		id = graph_task(specs, problem->task)->after[problem->dependency].task.v;
		if (problem->rule == DTSS_GRAPH_CYCLE)
			graph_cycle(&out, specs, nodes, problem->task, is_short);
		else
			graph_name(&out, specs, id, is_short);
		graph_expand(&out, specs, advice, id, 0, is_short);
	}
}

/* ---- probable mistakes ---- */

/*
 * A fork is a condition that some task has as unless, or a task that a dependent needs to fail. It has two adjacent bits in
 * nodes[].needs, the set of the ways that must be taken for a task to run. A task that needs both ways of a fork never runs.
 */
#define GRAPH_FORKS_MAX 32

struct graph_review {
	const struct dtss_task_spec *specs;
	struct dtss_graph_node
		*nodes; /* from is 1 + the position of an upstream task whose failure nothing reacts to, or 0. */
	dtss_graph_warn_fn *warn;
	void *ctx;
	int result, has_handler;
	uint64_t forks[GRAPH_FORKS_MAX]; /* a task's ID or a condition's hash */
	size_t fork_count;
	size_t at; /* the position of the task */
	struct dtss_task_spec task;
};

/* Returns the bit for the success of a task or for the truth of a condition, or 0 if that is no fork. */
static uint64_t graph_fork(struct graph_review *g, uint64_t key, int adds)
{
	size_t i = 0;

	while (i < g->fork_count && g->forks[i] != key)
		i++;
	if (adds && i == g->fork_count && i < GRAPH_FORKS_MAX)
		g->forks[g->fork_count++] = key;
	return i < g->fork_count ? UINT64_C(1) << 2 * i : 0;
}

static uint64_t graph_hash(uint64_t seed, const char *text)
{
	return text != NULL ? hash_bytes(seed, 0, text, strlen(text)) : 0;
}

/* The same text is another condition in another environment, directory or image, or on other workers. */
static uint64_t graph_condition(const struct dtss_task_spec *task)
{
	uint64_t key = graph_hash(0, spec_has_text(task->run_if) ? task->run_if : task->run_unless);

	if (task->env_count > DTSS_ENV_MAX || task->tag_count > DTSS_TASK_TAGS_MAX)
		return key; /* The task will be rejected, and its arrays need not be that long. */
	for (size_t i = 0; task->env != NULL && i < task->env_count; i++)
		key += graph_hash(1, task->env[i].value);
	for (size_t i = 0; task->tags != NULL && i < task->tag_count; i++)
		key += graph_hash(2, task->tags[i]);
	return key + graph_hash(3, task->cwd) + graph_hash(4, task->image);
}

static int graph_is_contradictory(uint64_t needs)
{
	return (needs & needs >> 1 & UINT64_C(0x5555555555555555)) != 0;
}

static void graph_say(struct graph_review *g, uint32_t reason, const char *text, uint64_t first, uint64_t other)
{
	const int is_named = spec_has_text(g->task.name) || g->at > 0;
	char message[DTSS_WARNING_LEN_MAX + 1];
	struct sentence out = { message, 0 };

	for (int is_short = 0; is_short <= 1 && out.left == 0; is_short++) {
		out = (struct sentence){ message, DTSS_WARNING_LEN_MAX };
		graph_expand(&out, g->specs, is_named ? "@" : "the task", DTSS_TASK_SIBLING + g->at, 0, is_short);
		graph_expand(&out, g->specs, text, first, other, is_short);
	}
	if (g->result == 0)
		g->result = g->warn(g->ctx, g->at, reason, message);
}

/* Reports what only files reject. A source without a command may be a handler, which has a result, unless it only waits. */
static void graph_review_rules(struct graph_review *g, size_t i, uint32_t flags)
{
	const uint64_t id = g->task.after[i].task.v;
	const uint32_t rule = graph_broken_rule(g->specs, g->nodes, g->at, &g->task, i, flags | DTSS_GRAPH_STRICT);
	char text[DTSS_WARNING_LEN_MAX + 1];
	struct sentence out = { text, DTSS_WARNING_LEN_MAX };
	struct dtss_task_spec source;

	if (spec_when(&g->task, i) == DTSS_AFTER_NOTOK && g->nodes[g->at].leads_to_join)
		graph_say(g, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
			  " leads to a join, which would be skipped whenever @ succeeds; write else:@", id, 0);
	if (rule == 0 || (rule == DTSS_GRAPH_ITEMS_WITHOUT_COMMAND &&
			  spec_resolve(&source, graph_task(g->specs, (size_t)(id - DTSS_TASK_SIBLING))) == 0 &&
			  (source.payload_len > 0 || !spec_has_text(source.after_run))))
		return;
	sentence_add(&out, ": expected ");
	sentence_add(&out, graph_wordings[rule].expected);
	sentence_add(&out, ", found @");
	sentence_add(&out, graph_wordings[rule].advice);
	graph_say(g, DTSS_WARNING_DOUBTFUL_DEPENDENCY, text, id, 0);
}

/* Sets needs and from of the task. Its dependencies have theirs already. */
static void graph_review_branches(struct graph_review *g)
{
	struct dtss_graph_node *node = &g->nodes[g->at];
	uint64_t joined = UINT64_MAX, way;

	for (size_t i = 0; i < graph_edges(&g->task); i++) {
		const uint64_t id = g->task.after[i].task.v, before = node->needs;
		const uint32_t when = spec_when(&g->task, i);
		const struct dtss_graph_node *parent;

		if (id < DTSS_TASK_SIBLING || when == DTSS_AFTER_ANY) {
			joined = when == DTSS_AFTER_JOIN ? 0 : joined;
			continue;
		}
		parent = &g->nodes[id - DTSS_TASK_SIBLING];
		way = parent->needs;
		if (spec_when_is_failure(when))
			way |= graph_fork(g, id, 0) << 1;
		else if (!(parent->traits & GRAPH_OPTIONAL) && when != DTSS_AFTER_STARTED && when != DTSS_AFTER_EACH)
			way |= graph_fork(g, id, 0);
		joined &= when == DTSS_AFTER_JOIN ? way : joined;
		node->needs |= when == DTSS_AFTER_JOIN ? 0 : way;
		if (graph_is_contradictory(node->needs) && !graph_is_contradictory(before) &&
		    !graph_is_contradictory(way))
			graph_say(g, DTSS_WARNING_NEVER_RUNS,
				  " can never run, because @ and another of its dependencies are on "
				  "branches that exclude each other; to run it after either branch, use join",
				  id, 0);
		if (node->from == 0)
			node->from = parent->traits & (GRAPH_WATCHED | GRAPH_OPTIONAL) ?
					     parent->from :
					     (uint16_t)(id - DTSS_TASK_SIBLING + 1);
	}
	node->needs |= joined != UINT64_MAX ? joined : 0;
	way = spec_has_condition(&g->task) ? graph_fork(g, graph_condition(&g->task), 0) : 0;
	if (!(node->needs & way * 3)) /* Otherwise a task upstream may have changed what the condition tests. */
		node->needs |= way << !spec_has_text(g->task.run_if);
}

/* Returns 1 if a task runs only after the other one has failed. */
static int graph_is_fallback(struct graph_review *g, uint64_t task, uint64_t other)
{
	return task >= DTSS_TASK_SIBLING && g->nodes[task - DTSS_TASK_SIBLING].needs & graph_fork(g, other, 0) << 1;
}

/* An else: dependency, or one on the upstream task, shows that only these failures are meant. */
static void graph_review_failures(struct graph_review *g)
{
	uint64_t first = 0;

	for (size_t i = 0; i < graph_edges(&g->task) && !g->nodes[g->at].leads_to_join; i++) {
		const uint64_t id = g->task.after[i].task.v;

		if (spec_when(&g->task, i) != DTSS_AFTER_NOTOK || id == first)
			continue;
		if (first != 0 && (graph_is_fallback(g, id, first) || graph_is_fallback(g, first, id)))
			continue;
		if (first != 0) {
			graph_say(g, DTSS_WARNING_MISSED_FAILURE,
				  " runs only if both @ and ^ fail; use on_failure to react to "
				  "any failure, or else: in place of notok: to require all",
				  first, id);
			return;
		}
		first = id;
	}
	if (first >= DTSS_TASK_SIBLING && g->task.after_count == 1 && !g->has_handler && g->nodes[g->at].from != 0)
		graph_say(g, DTSS_WARNING_MISSED_FAILURE,
			  " does not run if ^ fails, because @ is then skipped; use on_failure to react to "
			  "any failure, or else:@ for only this one",
			  first, DTSS_TASK_SIBLING + g->nodes[g->at].from - 1);
}

int dtss_graph_warn(const struct dtss_task_spec *specs, size_t count, uint32_t flags, struct dtss_graph_node *nodes,
		    dtss_graph_warn_fn *warn, void *ctx)
{
	struct graph_review g = { .specs = specs, .nodes = nodes, .warn = warn, .ctx = ctx };
	struct dtss_graph_problem problem;

	if (dtss_graph_check(specs, count, flags, nodes, &problem) != 0)
		return 0;
	for (size_t at = 0; at < count; at++) {
		(void)spec_resolve(&g.task, graph_task(specs, at));
		nodes[at].from = 0;
		g.has_handler |= g.task.on_failure != 0;
		if (spec_has_text(g.task.run_unless))
			(void)graph_fork(&g, graph_condition(&g.task), 1);
		for (size_t i = 0; i < graph_edges(&g.task); i++)
			if (spec_when_is_failure(spec_when(&g.task, i)))
				(void)graph_fork(&g, g.task.after[i].task.v, 1);
	}
	for (size_t n = 0; n < count && g.result == 0; n++) {
		g.at = nodes[n].order;
		(void)spec_resolve(&g.task, graph_task(specs, g.at));
		for (size_t i = 0; i < graph_edges(&g.task); i++)
			graph_review_rules(&g, i, flags);
		graph_review_branches(&g);
		graph_review_failures(&g);
	}
	return g.result;
}
