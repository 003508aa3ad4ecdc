/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/graph.h"

#include <stdio.h>
#include <stdlib.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/tasks/children.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/* The tree of a durable job and its attached descendants, as a graph in which each child has an edge from its parent. */

#define JOB_KEY_CAP sizeof "-9223372036854775808"

struct job_tree {
	json_t *jobs;  /* the latest try of each job; the root comes first */
	json_t *index; /* from the ID of any try to its job's position in jobs */
	int is_cut;
	size_t *places; /* by position in jobs: 1 + the job's position in the graph, or 0 */
	json_t *names;  /* holds the names of the nodes */
	struct graph graph;
};

/* Returns the position of a job, or SIZE_MAX. */
static size_t job_position(const struct job_tree *t, json_int_t id)
{
	char key[JOB_KEY_CAP];

	snprintf(key, sizeof key, "%lld", (long long)id);
	return json_object_get(t->index, key) ? (size_t)task_number(t->index, key) : SIZE_MAX;
}

static void index_try(struct job_tree *t, json_int_t id, size_t position)
{
	char key[JOB_KEY_CAP];

	snprintf(key, sizeof key, "%lld", (long long)id);
	if (id > 0 && json_object_set_new(t->index, key, json_integer((json_int_t)position)) != 0)
		abort();
}

/* A retry replaces the try before it. Returns 1 if the tree is full. */
static int add_job(void *ctx, json_t *task)
{
	struct job_tree *t = ctx;
	size_t position = job_position(t, task_number(task, "retry_of"));

	if (position != SIZE_MAX) {
		(void)json_array_set(t->jobs, position, task);
	} else if (json_array_size(t->jobs) == GRAPH_JOBS_MAX) {
		t->is_cut = 1;
		return 1;
	} else {
		position = json_array_size(t->jobs);
		(void)json_array_append(t->jobs, task);
	}
	index_try(t, task_number(task, "retry_of"), position);
	index_try(t, task_number(task, "id"), position);
	return 0;
}

/* Replaces *task with the one that its member names. Returns 0 if there is none, or if the caller may not read it. */
static int follow_link(const struct cli *cli, json_t **task, const char *member)
{
	struct call call = { .quiet = 1, .advisory = 1 };
	const json_int_t id = task_number(*task, member);
	const int is_found = id > 0 && call_ask_task(cli, &call, id) == 0;

	if (is_found) {
		json_decref(*task);
		*task = json_incref(call.json);
	}
	call_fini(&call);
	return is_found;
}

/* A task remembers only its nearest ancestors, so the root of a very deep tree is the furthest of those. */
static void add_root(const struct cli *cli, struct job_tree *t, json_t *task)
{
	json_t *root = json_incref(task);
	int steps = 1;

	while (steps < DTSS_ANCESTORS_MAX && follow_link(cli, &root, "parent"))
		steps++;
	do
		(void)add_job(t, root);
	while (follow_link(cli, &root, "retried_by"));
	json_decref(root);
}

/* Returns 0, or -1 after printing an error. */
static int add_descendants(const struct cli *cli, struct job_tree *t)
{
	struct cli below = *cli;
	char id[JOB_KEY_CAP];

	snprintf(id, sizeof id, "%lld", (long long)task_number(json_array_get(t->jobs, 0), "id"));
	below.filter_count = 0;
	(void)filter_set(&below, "ancestor", id);
	(void)filter_set(&below, "indices", "no");
	return pages_each(&below, PAGES_OLDEST, add_job, t);
}

/* Siblings often have one name, so the ID comes first. */
static const char *job_name(struct job_tree *t, const json_t *task)
{
	char command[COMMAND_TEXT_MAX];
	const char *name = task_text(task, "name");
	json_t *text;

	task_command(task, command, sizeof command);
	text = json_sprintf("%lld %s", (long long)task_number(task, "id"), name[0] ? name : command);
	(void)json_array_append_new(t->names, text);
	return text ? json_string_value(text) : name;
}

/* Makes a node of the job, after that of its parent. A job whose parent is not in the tree hangs below the root. */
static void place_job(struct job_tree *t, size_t position)
{
	const json_t *task = json_array_get(t->jobs, position);
	size_t parent = job_position(t, task_number(task, "parent"));
	struct graph_node *n;

	if (t->places[position] != 0)
		return;
	if (parent == SIZE_MAX)
		parent = 0;
	if (position != 0)
		place_job(t, parent);
	n = &t->graph.nodes[t->graph.count++];
	t->places[position] = t->graph.count;
	*n = (struct graph_node){ .task = task, .name = job_name(t, task), .state = task_state_text(task) };
	graph_add_words(n, task);
	n->last = 0;
	n->edges = calloc(1, sizeof *n->edges);
	if (!n->edges)
		abort();
	if (position != 0)
		n->edges[n->edge_count++] = (struct graph_edge){ t->places[parent] - 1, "ok" };
}

static void print_jobs(const struct cli *cli, struct job_tree *t)
{
	const size_t count = json_array_size(t->jobs);

	t->places = calloc(count, sizeof *t->places);
	t->graph.nodes = calloc(count, sizeof *t->graph.nodes);
	if (!t->places || !t->graph.nodes)
		abort();
	for (size_t i = 0; i < count; i++)
		place_job(t, i);
	t->graph.name = t->graph.nodes[0].name;
	graph_print(cli, &t->graph);
	(void)fflush(stdout);
	if (t->is_cut)
		say("the tree is cut after %d jobs; dtss ls --ancestor %lld lists all", GRAPH_JOBS_MAX,
		    (long long)task_number(json_array_get(t->jobs, 0), "id"));
	graph_fini(&t->graph);
	free(t->places);
}

int graph_jobs(const struct cli *cli, json_t *task)
{
	struct job_tree t = { .jobs = json_array(), .index = json_object(), .names = json_array() };
	int rc = 0;

	if (children_are_possible(task)) {
		add_root(cli, &t, task);
		rc = add_descendants(cli, &t);
	}
	if (rc == 0 && (json_array_size(t.jobs) > 1 || json_object_get(task, "parent"))) {
		print_jobs(cli, &t);
		rc = 1;
	}
	json_decref(t.jobs);
	json_decref(t.index);
	json_decref(t.names);
	return rc;
}
