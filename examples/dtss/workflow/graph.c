/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/graph.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/utf8.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/runs.h"
#include "dtss/output/span.h"
#include "dtss/select/group.h"
#include "dtss/select/indices.h"
#include "dtss/spec/caller.h"
#include "dtss/spec/fresh_tasks.h"
#include "dtss/spec/jobs.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"
#include "dtss/workflow/workflow.h"

/* A workflow as a picture: from its file, or as the scheduler has it. */

static void nodes_new(struct graph *g, size_t count)
{
	g->nodes = calloc(count + 1, sizeof *g->nodes);
	g->count = count;
	if (!g->nodes)
		abort();
}

void graph_fini(struct graph *g)
{
	for (size_t i = 0; i < g->count; i++)
		free(g->nodes[i].edges);
	free(g->nodes);
}

/* From tasks, each behind those that it waits for. from: which task an element of after names; SIZE_MAX: none of them. */
static void fill(struct graph *g, const json_t *tasks, const json_t *index,
		 size_t (*from)(const json_t *index, const json_t *element))
{
	nodes_new(g, json_array_size(tasks));
	for (size_t i = 0; i < g->count; i++) {
		const json_t *task = json_array_get(tasks, i), *after = json_object_get(task, "after");
		const json_t *whens = json_object_get(task, "after_when");
		struct graph_node *n = &g->nodes[i];

		n->task = task;
		n->name = task_text(task, "name");
		n->state = group_is_unused_handler(task) ? "not needed" : task_state_text(task);
		if (task_substitute(task)[0])
			n->state = strcmp(n->state, "succeeded") == 0 ? "succeeded (marked)" : "dropped";
		n->handler = json_is_true(json_object_get(task, "on_failure"));
		n->edges = calloc(json_array_size(after) + 1, sizeof *n->edges);
		if (!n->edges)
			abort();
		for (size_t e = 0; e < json_array_size(after); e++) {
			const json_t *element = json_array_get(after, e);
			const char *when = json_is_object(element) ? task_text(element, "when") :
								     json_string_value(json_array_get(whens, e));
			size_t at = from(index, element);

			if (at < i)
				n->edges[n->edge_count++] = (struct graph_edge){ at, when ? when : "ok" };
		}
	}
}

/* ---- from a file ---- */

static size_t by_name(const json_t *index, const json_t *element)
{
	const json_t *at = json_object_get(index, workflow_awaited(element));

	return at ? (size_t)json_integer_value(at) : SIZE_MAX;
}

static int graph_file(struct cli *cli, const char *path)
{
	struct workflow w = { 0 };
	struct graph g = { 0 };
	json_t *tasks, *index;
	char *text = NULL;
	size_t len = 0;

	cli->file = path;
	if (caller_place(cli) != 0 || jobs_text(cli, &text, &len) != 0)
		return CLI_FAILED;
	if (workflow_read(cli, path, text, len, &w) != 0 || workflow_preview(&w, NULL) != 0) {
		workflow_fini(&w);
		return CLI_FAILED;
	}
	workflow_print_heading(&w, cli->dot ? "//" : "#");
	tasks = w.ordered;
	index = json_object();
	for (size_t i = 0; i < json_array_size(tasks); i++)
		json_object_set_new(index, task_text(json_array_get(tasks, i), "name"), json_integer((json_int_t)i));
	fill(&g, tasks, index, by_name);
	g.name = w.name;
	for (size_t i = g.count - (size_t)w.has_last; i < g.count; i++)
		g.nodes[i].last = 1;
	graph_print(cli, &g);
	graph_fini(&g);
	json_decref(index);
	workflow_fini(&w);
	return CLI_OK;
}

/* ---- from the scheduler ---- */

static void key_of(json_int_t id, char key[24])
{
	snprintf(key, 24, "%lld", (long long)id);
}

static size_t by_id(const json_t *index, const json_t *element)
{
	const json_t *at;
	char key[24];

	key_of(json_integer_value(element), key);
	at = json_object_get(index, key);
	return at ? (size_t)json_integer_value(at) : SIZE_MAX;
}

/* A retry stands where the first task of its line stood, and with that one's edges, so retries do not change the picture.
 * A rerun may have another definition, so its tasks keep their own edges. */
struct found {
	json_t *tasks, *lasts; /* those that wait for all others are drawn behind them */
	json_t *index;         /* from each id to a place in tasks */
};

static const char *try_of(const json_t *task)
{
	return task_text(json_object_get(task, "labels"), DTSS_LABEL_TRY);
}

static int place(struct found *found, json_t *task)
{
	size_t at = by_id(found->index, json_object_get(task, "retry_of"));
	json_t *old = json_array_get(found->tasks, at);
	char key[24];

	key_of(task_number(task, "id"), key);
	json_object_set_new(found->index, key, json_integer((json_int_t)(old ? at : json_array_size(found->tasks))));
	if (!old)
		return json_array_append(found->tasks, task);
	if (strcmp(try_of(task), try_of(old)) == 0) {
		(void)json_object_set(task, "after", json_object_get(old, "after"));
		(void)json_object_set(task, "after_when", json_object_get(old, "after_when"));
	}
	return json_array_set(found->tasks, at, task);
}

/* places has the new position of each task plus one, or 0 if the task was not visited yet. */
static void visit(const struct found *found, size_t at, size_t *places, json_t *sorted)
{
	json_t *task = json_array_get(found->tasks, at), *element;
	size_t i;

	if (!task || places[at])
		return;
	places[at] = 1;
	json_array_foreach (json_object_get(task, "after"), i, element)
		visit(found, by_id(found->index, element), places, sorted);
	(void)json_array_append(sorted, task);
	places[at] = json_array_size(sorted);
}

/* A rerun with the latest definition can make a task depend on one that stands after it. */
static void sort_by_dependencies(struct found *found)
{
	size_t *places = calloc(json_array_size(found->tasks) + 1, sizeof *places);
	json_t *sorted = json_array(), *at;
	const char *id;

	if (!places)
		abort();
	for (size_t i = 0; i < json_array_size(found->tasks); i++)
		visit(found, i, places, sorted);
	json_object_foreach (found->index, id, at)
		(void)json_integer_set(at, (json_int_t)places[json_integer_value(at)] - 1);
	(void)json_array_clear(found->tasks);
	(void)json_array_extend(found->tasks, sorted);
	json_decref(sorted);
	free(places);
}

static int add(void *ctx, json_t *task)
{
	struct found *found = ctx;
	char command[COMMAND_TEXT_MAX];

	task_command(task, command, sizeof command);
	if (!task_text(task, "name")[0])
		json_object_set_new(task, "name", json_string(command));
	return group_is_last(task) ? json_array_append(found->lasts, task) : place(found, task);
}

void graph_add_words(struct graph_node *n, const json_t *task)
{
	const int failed = strncmp(n->state, "failed", strlen("failed")) == 0;
	const int64_t span_ns = task_runtime_ns(task);
	char end[32], span[24] = "";

	task_end(task, end, sizeof end);
	if (span_ns >= 0)
		span_text(span_ns, span, sizeof span);
	snprintf(n->words, sizeof n->words, "%s%s%s", span, span[0] && failed ? ", " : "", failed ? end : "");
	if (task_is_left_out(task))
		n->words[0] = '\0';
	if (task_is_sensing(task) && task_words(task)[0])
		utf8_cut(n->words, sizeof n->words, task_words(task));
	if (task_is_array(task) && !task_has_bad_items(task))
		indices_far(task, n->words, sizeof n->words);
	n->last = group_is_last(task);
}

/* Gives each stale task the member "stale", with the scheduler's reason, and adds their number to counts. */
static int note_stale(const struct cli *cli, const char *name, const struct found *found, char *counts, size_t cap)
{
	struct call call = { .quiet = 1 };
	char path[CALL_PATH_MAX];
	json_t *stale;
	size_t i;
	int rc = runs_path(path, name, "");

	if (rc == 0 && call_ask(cli, &call, "GET", path, NULL) != 0 && call.status != 404 && call.status != 403 &&
	    !runs_are_unavailable(&call))
		rc = call_tell_quiet(cli, &call);
	json_array_foreach (json_object_get(call.json, "stale_tasks"), i, stale)
		(void)json_object_set(json_array_get(found->tasks, by_id(found->index, json_object_get(stale, "id"))),
				      "stale", json_object_get(stale, "message"));
	if (i > 0)
		snprintf(counts + strlen(counts), cap - strlen(counts), " (%zu stale)", i);
	call_fini(&call);
	return rc;
}

static int graph_group(struct cli *cli, const char *name)
{
	char path[CALL_PATH_MAX], counts[256];
	struct call call = { .quiet = 1 };
	struct graph g = { .name = name };
	struct found found = { json_array(), json_array(), json_object() };
	json_t *tasks = found.tasks, *index = found.index;
	int rc = group_path(path, name, "");

	if (rc == 0)
		rc = call_ask(cli, &call, "GET", path, NULL);
	if (call.status && runs_tell_removed(cli, name)) {
		rc = -1;
	} else if (rc != 0 && call.status) {
		call_tell(cli, &call);
		if (call.status == 404)
			say("no file with that name exists either");
	}
	if (rc == 0 && (filter_set(cli, "group", name) || filter_set(cli, "indices", "no")))
		rc = -1;
	if (rc == 0)
		rc = pages_each(cli, PAGES_OLDEST, add, &found);
	for (size_t i = 0; i < json_array_size(found.lasts); i++)
		(void)place(&found, json_array_get(found.lasts, i));
	json_decref(found.lasts);
	if (rc == 0) {
		sort_by_dependencies(&found);
		fill(&g, tasks, index, by_id);
		for (size_t i = 0; i < g.count; i++) {
			graph_add_words(&g.nodes[i], json_array_get(tasks, i));
			group_recount(json_object_get(call.json, "tasks"), g.nodes[i].task);
		}
		group_counts(call.json, counts, sizeof counts);
		rc = note_stale(cli, name, &found, counts, sizeof counts);
		if (!cli->dot && !cli->json)
			output_printf(stdout, "%s: %s\n", name, counts);
		graph_print(cli, &g);
		graph_fini(&g);
	}
	json_decref(index);
	json_decref(tasks);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

/* Draws the tree of jobs to which a task belongs, or else its group. */
static int graph_task(struct cli *cli, const char *text)
{
	json_int_t id = operand_id(cli, text);
	struct call call = { 0 };
	char group[DTSS_LABEL_VALUE_LEN_MAX + 1] = "";
	int rc;

	if (id == 0 || call_ask_task(cli, &call, id) != 0) {
		call_fini(&call);
		return CLI_FAILED;
	}
	snprintf(group, sizeof group, "%s", task_text(json_object_get(call.json, "labels"), DTSS_LABEL_GROUP));
	rc = graph_jobs(cli, call.json);
	call_fini(&call);
	if (rc != 0)
		return rc > 0 ? CLI_OK : CLI_FAILED;
	if (group[0])
		return graph_group(cli, group);
	say("task %lld is not in a group, and has no parent or children", (long long)id);
	return CLI_FAILED;
}

int graph_is_file(const char *operand)
{
	return strcmp(operand, "-") == 0 || access(operand, F_OK) == 0;
}

int command_graph(struct cli *cli)
{
	const char *what = cli->operands[0];

	if (cli->dot && cli->json)
		return options_refuse("dtss graph", "specify either --dot or --json, not both");
	if (graph_is_file(what))
		return graph_file(cli, what);
	if (json_object_size(cli->set) > 0)
		return options_refuse("dtss graph", "--set requires a workflow file, but there is no file %s", what);
	if (strspn(what, "0123456789[]") == strlen(what))
		return graph_task(cli, what);
	return graph_group(cli, what);
}
