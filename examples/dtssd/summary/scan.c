/* SPDX-License-Identifier: MIT */
#include "dtssd/summary/scan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/os/libc.h"
#include "common/task_spec.h"
#include "common/utf8.h"

#define COMMAND_BYTES 200
#define PAGE_MIN 16
#define PAGE_FIRST 256

static const char *const when_names[] = {
#define WHEN_NAME(name, value, text) [value] = (text),
	DTSS_AFTER_WHEN_MAP(WHEN_NAME)
#undef WHEN_NAME
};

static void scan_free(void *state)
{
	struct scan *scan = state;

	json_reader_fini(&scan->memory);
	free(scan->tasks);
	free(scan);
}

struct scan *scan_new(struct exchange *x)
{
	return exchange_state(x, sizeof(struct scan), scan_free);
}

void *scan_alloc(struct scan *scan, size_t count, size_t size)
{
	return json_reader_alloc(&scan->memory, count, size);
}

/* ---- copies; a lack of memory is noted in scan->memory ---- */

const char *scan_copy(struct scan *scan, const char *text)
{
	char *copy = text && text[0] ? scan_alloc(scan, strlen(text) + 1, 1) : NULL;

	return copy ? memcpy(copy, text, strlen(text) + 1) : NULL;
}

static void copy_edges(struct scan *scan, struct brief *task, const struct dtss_task_spec *spec)
{
	task->after_group = scan_copy(scan, spec->after_group);
	if (spec->after_count == 0)
		return;
	scan->edge_count += spec->after_count;
	task->after_count = spec->after_count;
	task->after = scan_alloc(scan, spec->after_count, sizeof *task->after);
	if (spec->after_when)
		task->after_when = (const char **)scan_alloc(scan, spec->after_count, sizeof(const char *));
	for (size_t i = 0; task->after && i < spec->after_count; i++) {
		task->after[i] = spec->after[i].task.v;
		if (spec->after_when && task->after_when)
			task->after_when[i] = when_names[spec->after_when[i]];
	}
}

static const char *copy_command(struct scan *scan, const struct dtss_task_spec *spec)
{
	const int is_script = spec->argc == 3 && strcmp(path_last_part(spec->argv[0]), "sh") == 0 &&
			      strcmp(spec->argv[1], "-c") == 0;
	char text[2 * COMMAND_BYTES] = "", cut[COMMAND_BYTES];

	for (size_t i = is_script ? 2 : 0, len = 0; i < spec->argc && len < sizeof text; i++)
		len += (size_t)snprintf(text + len, sizeof text - len, "%s%s", len ? " " : "", spec->argv[i]);
	return scan_copy(scan, utf8_cut(cut, sizeof cut, text));
}

static int runs_for_each_item(const struct dtss_task_spec *spec)
{
	return spec->after_when && memchr(spec->after_when, DTSS_AFTER_ITEMS, spec->after_count);
}

static void copy_task(struct scan *scan, const struct json_shown *shown)
{
	const struct dtss_task_view *view = shown->task;
	const char *name = scan_copy(scan, view->spec->name);
	const char *queue = view->spec->queue ? view->spec->queue : "default";
	const char *marked = task_spec_label(view->spec, DTSS_LABEL_MARKED);
	struct brief *task = &scan->tasks[scan->count++];

	*task = (struct brief){
		.id = view->id.v,
		.name = name ? name : "",
		.command = name ? NULL : copy_command(scan, view->spec),
		.queue = scan_copy(scan, queue),
		.group = scan_copy(scan, task_spec_label(view->spec, DTSS_LABEL_GROUP)),
		.slot = scan_copy(scan, task_spec_label(view->spec, "slot")),
		.marked = marked && !marked[0] ? "" : scan_copy(scan, marked),
		.dropped = task_spec_label(view->spec, DTSS_LABEL_DROPPED) != NULL,
		.state = view->state,
		.cause = view->cause,
		.reason = shown->links.reason,
		.warnings = shown->links.warnings,
		.on_failure = view->spec->on_failure,
		.allow_failure = view->spec->allow_failure,
		.check_every_ms = view->spec->check_every_ms,
		.after_run = scan_copy(scan, view->spec->after_run),
		.for_each = runs_for_each_item(view->spec),
		.created_ns = view->created_ns,
		.started_ns = view->started_ns,
		.finished_ns = view->finished_ns,
		.attempts = view->attempt_count,
		.retry_of = view->retry_of.v,
		.retried_by = shown->links.retried_by.v,
		.indices = shown->links.indices,
	};
	scan->latest_count += !task->retried_by && !(task->on_failure && task->state == DTSS_TASK_SKIPPED);
	if (view->attempt_count > 0) {
		const struct dtss_attempt_view *last = &view->attempts[view->attempt_count - 1];

		if (last->ended_ns && last->ended_ns < task->finished_ns) /* Its report may have been delayed. */
			task->finished_ns = last->ended_ns;
		task->outcome = last->outcome;
		task->outcome.detail = scan_copy(scan, dtss_outcome_image(&task->outcome, NULL));
	}
	if (scan->edges)
		copy_edges(scan, task, view->spec);
}

/* ---- pages ---- */

/* Returns 0 to go on, 1 if the scan ends within this page, or DTSS_E_NOMEM. */
static int take_page(struct exchange *x, struct scan *scan, const struct dtss_answer *page)
{
	struct brief *tasks = realloc(scan->tasks, (scan->count + page->u.list.count + 1) * sizeof *tasks);

	if (!tasks)
		return DTSS_E_NOMEM;
	scan->tasks = tasks;
	for (size_t i = 0; i < page->u.list.count; i++) {
		const struct json_shown shown = shown_task(x, page->u.list.tasks[i], i);
		const enum scan_verdict verdict = scan->judge ? scan->judge(scan, &shown) : SCAN_KEEP;

		if (verdict == SCAN_SKIP)
			continue;
		if (verdict == SCAN_STOP || scan->count == scan->tasks_max || scan->edge_count > SCAN_EDGES_MAX)
			return 1;
		copy_task(scan, &shown);
		if (scan->memory.problem.code != 0)
			return DTSS_E_NOMEM;
	}
	return 0;
}

/* A short page has usually ended in the indices of an array, which the node reads and drops. Small pages waste less. */
static uint32_t next_limit(size_t count)
{
	const size_t limit = count * 4;

	if (limit < PAGE_MIN)
		return PAGE_MIN;
	if (limit > DTSS_LIST_MAX)
		return DTSS_LIST_MAX;
	return (uint32_t)limit;
}

int scan_is_over(const struct exchange *x)
{
	const struct scan *scan = x->state;

	return (scan->until_ns && x->server->now.mono_ns >= scan->until_ns) || !x->connection;
}

/*
 * This spares a search of all newer unfinished tasks. A group does not count a failure handler that was skipped, so the page
 * must also have looked beyond the last task.
 */
static int has_expected(const struct scan *scan, uint64_t next)
{
	return scan->expected && scan->latest_count >= scan->expected && next > scan->tasks[scan->count - 1].id;
}

static void ask_page(struct exchange *x);

static void page_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct scan *scan = x->state;
	int rc;

	rc = take_page(x, scan, answer);
	scan->complete = rc == 0 && (answer->u.list.next == 0 || has_expected(scan, answer->u.list.next));
	if (rc < 0) {
		reply_nomem(x);
	} else if (rc > 0 || scan->complete || scan_is_over(x)) {
		scan->finish(x, scan);
	} else {
		scan->query.after = answer->u.list.next;
		scan->query.after_ns = answer->u.list.next_ns;
		scan->query.limit = scan->query.flags & DTSS_FIND_NO_INDICES ? next_limit(answer->u.list.count) :
									       DTSS_LIST_MAX;
		ask_page(x);
	}
}

static void ask_page(struct exchange *x)
{
	struct scan *scan = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_FIND, .u.find = &scan->query };

	if (scan->page_size)
		scan->query.limit = scan->page_size;
	if (scan->in_cell_of) {
		request.cell_flags = DTSS_CELLS_ONE;
		request.cell = DTSS_TASK_CELL(scan->in_cell_of);
	}
	exchange_fetch(x, &request, page_answered);
}

void scan_start(struct exchange *x)
{
	struct scan *scan = x->state;

	scan->query.size = sizeof scan->query;
	scan->query.limit = PAGE_FIRST;
	scan->count = scan->latest_count = 0;
	if (!scan->until_ns)
		scan->until_ns = x->server->now.mono_ns + scan->ms_max * NS_PER_MS;
	ask_page(x);
}

/* ---- retries ---- */

const struct brief *scan_find(const struct scan *scan, uint64_t id)
{
	const int newest = scan->query.order == DTSS_ORDER_NEWEST;
	size_t low = 0, high = scan->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (scan->tasks[middle].id == id)
			return &scan->tasks[middle];
		if ((scan->tasks[middle].id < id) != newest)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

const struct brief *scan_latest(const struct scan *scan, uint64_t id)
{
	const struct brief *task = scan_find(scan, id), *retry;

	while (task && task->retried_by > task->id && (retry = scan_find(scan, task->retried_by)))
		task = retry;
	return task;
}
