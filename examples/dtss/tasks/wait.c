/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/wait.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/prefetch.h"
#include "dtss/output/live.h"
#include "dtss/output/pace.h"
#include "dtss/output/parting.h"
#include "dtss/output/span.h"
#include "dtss/select/indices.h"
#include "dtss/tasks/warnings.h"
#include "dtss/tasks/why.h"
#include "dtss/view/deadlock.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/*
 * First each task is looked at. Then a few are looked at again and again; of many the events tell, which cost the scheduler
 * nothing for a task that waits. Whatever those cannot tell, a whole look finds from time to time.
 *
 *	look ──► tell what has ended ──all──► over
 *	  ▲                 │
 *	  └── events ◄── pause
 *
 * Each cell has its own events, and a cell that is unreachable does not hold up the tasks of the others.
 */
struct wait_cell {
	uint64_t seq;        /* the last event that was seen */
	uint64_t give_up_ms; /* While the cell is unreachable: when to stop waiting for it. Otherwise 0. */
	int is_skipped;      /* It has been unreachable in this refresh. */
};

struct waiter {
	struct cli *cli;
	struct task_set *set;
	struct call call;
	struct pace pace;
	uint64_t begin_ms;
	uint64_t look_ms; /* when all are to be looked at again */
	int stopping;     /* A cancelled task was still running. No event reports its state again, so it is polled. */
	size_t told;      /* so many of the set, in its order */
	size_t failed;
	size_t allowed;   /* failures that do not count as failed */
	uint64_t next_ms; /* since then what takes the place of the next to be told has been expected; 0: it is not */
	int shown;        /* a line on the terminal */
	int checked;      /* Each task has been checked for a deadlock. */
	int deadlock;     /* The wait could never end, and the error has been printed. */
	int is_unseen;    /* An event has reported the end of a task, so its warnings are not known. */
	struct wait_meant meant;
	struct wait_cell cells[DTSS_CELLS_MAX];
};

static uint32_t state_of(const json_t *task, const char *member)
{
	int state = dtss_task_state_parse(task_text(task, member));

	return state > 0 ? (uint32_t)state : 0;
}

uint32_t wait_state(const json_t *task)
{
	return json_is_true(json_object_get(task, "stopping")) ? DTSS_TASK_RUNNING : state_of(task, "state");
}

/* ---- looks ---- */

static const struct task_set_one *nth(const struct waiter *w, size_t i)
{
	return &w->set->tasks[w->set->by_id[i]];
}

static unsigned cell_of(json_int_t id)
{
	return (unsigned)DTSS_TASK_CELL((uint64_t)id) % DTSS_CELLS_MAX;
}

/* The first task after the i-th that is in another cell. */
static size_t cell_end(const struct waiter *w, size_t i)
{
	return task_set_from(w->set, (json_int_t)((uint64_t)nth(w, i)->id | DTSS_CELL_LAST_ID(0)) + 1);
}

static size_t count_live(const struct waiter *w, size_t i, size_t end)
{
	size_t count = 0;

	for (; i < end; i++)
		count += !task_set_over(nth(w, i)->state);
	return count;
}

/* After a request for that cell during a refresh. Returns 1 if it failed because the cell is unreachable. */
static int cell_failed(struct waiter *w, unsigned number)
{
	struct wait_cell *cell = &w->cells[number];

	cell->is_skipped = w->call.skips_cells && w->call.status >= 500 && cells_response_lacks(number);
	if (!cell->is_skipped) {
		cell->give_up_ms = 0;
		return 0;
	}
	w->look_ms = 0;
	if (cell->give_up_ms)
		return 1;
	cell->give_up_ms = clock_ms() + (w->checked ? WAIT_CELL_MS : 0);
	live_show("");
	if (w->checked)
		say("%s; waiting up to %d s for it", task_text(w->call.json, "error"), WAIT_CELL_MS / 1000);
	return 1;
}

static int is_awaited(const struct waiter *w, json_int_t id)
{
	size_t i = task_set_from(w->set, id);

	return i < w->set->count && nth(w, i)->id == id;
}

static void see_task(struct waiter *w, json_int_t id, json_t *task)
{
	if (task && !w->checked && !w->deadlock && !task_is_final(task) && is_awaited(w, id))
		w->deadlock = deadlock_check(w->cli, id) != 0;
	for (size_t i = task_set_from(w->set, id); i < w->set->count && nth(w, i)->id == id; i++)
		w->set->tasks[w->set->by_id[i]].may_fail = json_is_true(json_object_get(task, "allow_failure"));
	if (is_awaited(w, id))
		warnings_note(w->cli, task);
	w->stopping |= json_is_true(json_object_get(task, "stopping"));
	task_set_see(w->set, id, task ? wait_state(task) : TASK_SET_GONE);
}

/* Leaves it in w->call. 0, or -1: told, and there is no use in going on. */
static int look_at(struct waiter *w, json_int_t id)
{
	int rc;

	rc = call_persist_task(w->cli, &w->call, id);
	if (cell_failed(w, cell_of(id)))
		return 0;
	see_task(w, id, rc == 0 ? w->call.json : NULL);
	return rc == 0 || w->call.status == 404 ? 0 : -1;
}

/* How many would come with a page of the list that begins with this one. */
static size_t near_by(const struct waiter *w, size_t i)
{
	const size_t end = task_set_from(w->set, nth(w, i)->id + LIST_PAGE);

	return count_live(w, i, end < cell_end(w, i) ? end : cell_end(w, i));
}

/* Gives the first that was not looked at, or 0: told. */
static size_t look_at_page(struct waiter *w, size_t i)
{
	char path[96];
	json_t *page, *task;
	size_t first = i, at;
	int rc = 0;

	snprintf(path, sizeof path, "/tasks?limit=%d&after=%lld", LIST_PAGE, (long long)nth(w, i)->id - 1);
	w->call.cell = CALL_CELL(cell_of(nth(w, i)->id));
	w->call.quiet = 1;
	rc = call_persist(w->cli, &w->call, "GET", path, NULL);
	w->call.cell = 0;
	w->call.quiet = 0;
	if (cell_failed(w, cell_of(nth(w, i)->id)))
		return cell_end(w, i);
	if (rc != 0) /* The request for one task reports the error. */
		return w->call.status && look_at(w, nth(w, i)->id) == 0 ? i + 1 : 0;
	page = json_incref(w->call.json);
	json_array_foreach (json_object_get(page, "tasks"), at, task) {
		json_int_t id = task_number(task, "id");

		for (; rc == 0 && i < w->set->count && nth(w, i)->id < id; i++) /* it is not there: that is told */
			rc = task_set_over(nth(w, i)->state) ? 0 : look_at(w, nth(w, i)->id);
		see_task(w, id, task);
		i = task_set_from(w->set, id + 1);
	}
	json_decref(page);
	if (rc == 0 && i == first)
		rc = look_at(w, nth(w, i++)->id);
	return rc == 0 ? i : 0;
}

/* Only the first look is prefetched, because a later one must not see a state from before the events that it follows. */
static void prefetch_looks(const struct waiter *w, size_t i)
{
	for (const size_t end = w->checked ? i : prefetch_batch(i, w->set->count); i < end; i++)
		if (near_by(w, i) < WAIT_PAGE_MIN)
			prefetch_get(NULL, 0, "/tasks/%lld", (long long)nth(w, i)->id);
}

static int look_at_all(struct waiter *w)
{
	size_t i = 0;

	while (i < w->set->count) {
		if (task_set_over(nth(w, i)->state) || w->cells[cell_of(nth(w, i)->id)].is_skipped) {
			i++;
		} else if (near_by(w, i) < WAIT_PAGE_MIN) {
			prefetch_looks(w, i);
			if (look_at(w, nth(w, i++)->id) != 0)
				return -1;
		} else if ((i = look_at_page(w, i)) == 0) {
			return -1;
		}
	}
	return 0;
}

/* ---- events ---- */

/* What happens from here on will be among the events. */
static int events_from_here(struct waiter *w, unsigned cell)
{
	int rc;

	w->call.quiet = 1;
	rc = call_persist(w->cli, &w->call, "GET", "/stats", NULL);
	w->call.quiet = 0;
	if (cell_failed(w, cell) || w->call.status == 404) /* There is no such cell, and so no such task. */
		return 0;
	if (rc != 0 && w->call.status)
		call_tell(w->cli, &w->call);
	w->cells[cell].seq = (uint64_t)task_number(w->call.json, "seq");
	return rc;
}

static void see_event(struct waiter *w, const json_t *event)
{
	uint32_t from = state_of(event, "from"), to = state_of(event, "to");

	w->is_unseen |= task_set_over(to) && is_awaited(w, task_number(event, "task"));
	if (to == DTSS_TASK_CANCELLED && (from == DTSS_TASK_LEASED || from == DTSS_TASK_RUNNING))
		w->stopping = 1;
	else
		task_set_see(w->set, task_number(event, "task"), to);
}

static size_t take_events(struct waiter *w, unsigned cell)
{
	char *rest = w->call.text, *line;
	size_t count = 0;

	while ((line = strsep(&rest, "\n")) && line[0]) {
		json_t *event = json_loads(line, 0, NULL);

		w->cells[cell].seq = (uint64_t)task_number(event, "seq");
		if (strcmp(task_text(event, "type"), "task") == 0)
			see_event(w, event);
		json_decref(event);
		count++;
	}
	return count;
}

/* 0, or -1: told. When there are none to be had, the next look is at all. */
static int read_events(struct waiter *w, unsigned cell)
{
	char path[64];
	int rc;

	do {
		snprintf(path, sizeof path, "/events?after=%" PRIu64, w->cells[cell].seq);
		w->call.quiet = 1;
		rc = call_persist_lines(w->cli, &w->call, "GET", path, NULL);
		w->call.quiet = 0;
		if (cell_failed(w, cell))
			return 0;
		if (rc != 0) {
			w->look_ms = 0;
			return w->call.status >= 400 && w->call.status < 500 ? 0 : -1;
		}
	} while (w->call.len > 0 && take_events(w, cell) == DTSS_EVENTS_MAX);
	return 0;
}

/* Calls ask() for each cell that has a live task, and directs its requests to that cell. 0, or -1: told. */
static int each_cell(struct waiter *w, int (*ask)(struct waiter *w, unsigned cell))
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < w->set->count; i = cell_end(w, i)) {
		w->call.cell = CALL_CELL(cell_of(nth(w, i)->id));
		if (count_live(w, i, cell_end(w, i)) > 0)
			rc = ask(w, cell_of(nth(w, i)->id));
	}
	w->call.cell = 0;
	return rc;
}

/* 0, or -1: told. */
static int refresh_tasks(struct waiter *w)
{
	uint64_t begin_ms = clock_ms();

	if (task_set_live(w->set) <= WAIT_FEW)
		return look_at_all(w);
	if (!w->stopping && begin_ms < w->look_ms)
		return each_cell(w, read_events);
	w->stopping = 0;
	w->look_ms = UINT64_MAX;
	if (each_cell(w, events_from_here) != 0 || look_at_all(w) != 0)
		return -1;
	if (w->look_ms != 0) /* Otherwise a cell was unreachable. */
		w->look_ms = clock_ms() + WAIT_LOOK_MS + (clock_ms() - begin_ms) * WAIT_COST;
	return 0;
}

/* The tasks of a cell that stays unreachable count as failed, and main() names the cell. 0, or -1: told. */
static int refresh(struct waiter *w)
{
	int rc;

	w->call.skips_cells = 1;
	rc = refresh_tasks(w);
	w->call.skips_cells = 0;
	for (size_t i = 0; i < w->set->count; i = cell_end(w, i)) {
		struct wait_cell *cell = &w->cells[cell_of(nth(w, i)->id)];
		const size_t end = cell->is_skipped && clock_ms() >= cell->give_up_ms ? cell_end(w, i) : i;

		if (end > i)
			cells_note_missing(cell_of(nth(w, i)->id));
		for (size_t at = i; at < end; at++) {
			/* A finished task cannot be reported without another look at it, unless it has succeeded. */
			if (w->set->by_id[at] >= w->told && (nth(w, at)->state != DTSS_TASK_SUCCEEDED || w->cli->json))
				task_set_see(w->set, nth(w, at)->id, TASK_SET_GONE);
		}
		cell->is_skipped = 0;
	}
	return rc;
}

/* Asks each cell for the tasks that have warnings. */
static void look_for_warnings(struct waiter *w)
{
	struct call call = { .quiet = 1, .advisory = 1, .skips_cells = 1 };
	char path[96];
	json_t *task;
	size_t at;

	for (size_t i = 0; i < w->set->count; i = cell_end(w, i)) {
		call.cell = CALL_CELL(cell_of(nth(w, i)->id));
		for (json_int_t after = nth(w, i)->id - 1; after >= 0 && after < nth(w, cell_end(w, i) - 1)->id;
		     after = task_number(call.json, "next")) {
			snprintf(path, sizeof path, "/tasks?warnings=yes&limit=%d&after=%lld", LIST_PAGE,
				 (long long)after);
			if (call_ask(w->cli, &call, "GET", path, NULL) != 0)
				break;
			json_array_foreach (json_object_get(call.json, "tasks"), at, task)
				if (is_awaited(w, task_number(task, "id")))
					warnings_note(w->cli, task);
		}
	}
	call_fini(&call);
}

/* ---- what is said ---- */

static int is_told(const struct waiter *w)
{
	return w->cli->operand_count > 0 || w->failed <= JOBS_TOLD_MAX;
}

/* 0, or -1: told. */
static int tell(struct waiter *w, const struct task_set_one *one)
{
	char sentence[SENTENCE_MAX], remark[SENTENCE_MAX], end[64];
	const char *words;
	int allowed = one->may_fail && (one->state == DTSS_TASK_FAILED || one->state == DTSS_TASK_EXPIRED ||
					one->state == DTSS_TASK_QUARANTINED);
	int quiet, is_skipped = one->state == DTSS_TASK_SKIPPED;

	if ((is_skipped || allowed) && look_at(w, one->id) != 0)
		return -1;
	if (is_skipped && wait_as_meant(w->cli, w->call.json, &w->meant)) {
		w->set->harmless[DTSS_TASK_SKIPPED] += (size_t)task_is_left_out(w->call.json);
		if (w->cli->json)
			print_json(w->call.json);
		return 0;
	}
	/* Only the finished task shows whether strict has overruled allow_failure. */
	allowed = allowed && (task_number(w->call.json, "id") != one->id || task_is_allowed_failure(w->call.json));
	w->failed += one->state != DTSS_TASK_SUCCEEDED && !allowed;
	w->set->harmless[one->state] += (size_t)allowed;
	quiet = one->state == DTSS_TASK_SUCCEEDED || !is_told(w) || (allowed && ++w->allowed > JOBS_TOLD_MAX);
	if (one->state == TASK_SET_GONE || (!w->cli->json && quiet))
		return 0;
	if (look_at(w, one->id) != 0)
		return -1;
	if (w->cli->json && w->call.json) {
		live_show("");
		print_json(w->call.json);
	}
	if (quiet || one->state == TASK_SET_GONE)
		return 0;
	indices_report_failed(w->cli, w->call.json);
	task_end(w->call.json, end, sizeof end);
	(void)task_status(w->call.json, sentence, sizeof sentence);
	why_add_reason(w->cli, w->call.json, sentence, sizeof sentence);
	task_remark(w->call.json, remark, sizeof remark);
	words = sentence[0] || task_words(w->call.json)[0] ? task_words(w->call.json) : remark;
	say("task %lld: %s%s%s%s", (long long)one->id, sentence[0] ? sentence : end, allowed ? " (allowed)" : "",
	    words[0] ? ": " : "", words);
	if (task_number(json_object_get(w->call.json, "indices"), "skipped") > 0)
		say("array %lld%s%s has skipped indices; dtss why --array %lld --state skipped shows the reason",
		    (long long)one->id, task_text(w->call.json, "name")[0] ? " named " : "",
		    task_text(w->call.json, "name"), (long long)one->id);
	return 0;
}

/* Whoever names a task or a group means what it has come to, so what took its place is waited for. 1: that has not ended, or is not
 * there yet; 0: nothing more comes; -1: told. */
static int goes_on(struct waiter *w, size_t i)
{
	const struct task_set_one *one = &w->set->tasks[i];
	json_int_t next = 1;

	if ((w->cli->operand_count == 0 && !filter_value(w->cli, "group")) || one->state == DTSS_TASK_SUCCEEDED)
		return 0;
	if (one->state == TASK_SET_GONE) /* That has been reported, and another look would report it again. */
		return 0;
	while (next > 0) {
		if (look_at(w, one->id) != 0)
			return -1;
		next = wait_next(w->cli, w->call.json);
		if (next > 0) {
			say("task %lld was retried as task %lld", (long long)one->id, (long long)next);
			task_set_replace(w->set, i, next);
			w->next_ms = 0;
		}
	}
	if (next != WAIT_NEXT_SOON)
		return !task_set_over(one->state);
	w->next_ms = w->next_ms ? w->next_ms : clock_ms();
	return clock_ms() - w->next_ms < WAIT_NEXT_MS;
}

static int tell_ended(struct waiter *w)
{
	int rc = 0;

	while (rc == 0 && w->told < w->set->count && task_set_over(w->set->tasks[w->told].state)) {
		rc = goes_on(w, w->told);
		if (rc == 0)
			rc = tell(w, &w->set->tasks[w->told++]);
	}
	return rc < 0 ? -1 : 0;
}

/* Why the first of those that wait does, when none runs. */
static void explain(struct waiter *w, char *buf, size_t cap)
{
	size_t len = strlen(buf);
	char path[64];

	for (size_t i = w->told; i < w->set->count; i++) {
		if (task_set_over(w->set->tasks[i].state) || w->cells[cell_of(w->set->tasks[i].id)].give_up_ms)
			continue;
		snprintf(path, sizeof path, "/tasks/%lld/explain", (long long)w->set->tasks[i].id);
		if (call_persist(w->cli, &w->call, "GET", path, NULL) == 0)
			snprintf(buf + len, cap - len, ": %s", task_text(w->call.json, "text"));
		return;
	}
}

/* Of one array its indices are told. */
static const struct task_set *shown_set(const struct waiter *w, struct task_set *indices)
{
	return w->set->count == 1 && indices_seen(w->call.json, indices) ? indices : w->set;
}

/* An array counts its created indices, and some of those wait. With more than a page of running ones, that count stands. */
static void count_running_indices(const struct waiter *w, struct task_set *indices)
{
	size_t *counts = indices->counts, running;
	struct call call = { .quiet = 1 };
	char path[96];

	snprintf(path, sizeof path, "/tasks?array=%lld&state=running&limit=%d", (long long)w->set->tasks[0].id,
		 DTSS_LIST_MAX);
	if (call_ask(w->cli, &call, "GET", path, NULL) == 0 && !task_text(call.json, "next")[0] &&
	    (running = json_array_size(json_object_get(call.json, "tasks"))) < counts[DTSS_TASK_RUNNING]) {
		counts[DTSS_TASK_LEASED] = counts[DTSS_TASK_RUNNING] - running;
		counts[DTSS_TASK_RUNNING] = running;
	}
	call_fini(&call);
}

static void show(struct waiter *w, uint64_t now)
{
	struct task_set indices = { 0 };
	const struct task_set *set = shown_set(w, &indices);
	size_t running = set->counts[DTSS_TASK_LEASED] + set->counts[DTSS_TASK_RUNNING];
	char line[SENTENCE_MAX];

	pace_note(&w->pace, now, set->count - task_set_live(set));
	if (!live_is_on())
		return;
	if (indices.counts[DTSS_TASK_RUNNING] > 0)
		count_running_indices(w, &indices);
	pace_line(&w->pace, now, set, line, sizeof line);
	if (running == 0 && now - w->begin_ms > EXPLAIN_AGAIN_MS)
		explain(w, line, sizeof line);
	live_show(line);
	w->shown = 1;
}

/* What it has come to, for who has watched it. */
static void show_end(struct waiter *w)
{
	char line[SENTENCE_MAX], span[32];
	struct task_set indices = { 0 };

	live_show("");
	if (!w->shown || w->told < w->set->count)
		return;
	span_text((int64_t)(clock_ms() - w->begin_ms) * 1000000, span, sizeof span);
	pace_line(&w->pace, 0, shown_set(w, &indices), line, sizeof line);
	fprintf(stderr, "%s (waited %s)\n", line, span);
}

/* The longer it takes, the less often; and looks at many tasks are never most of the scheduler's work. */
static void pause_after(const struct waiter *w, uint64_t asked_ms)
{
	uint64_t now = clock_ms(), pause_ms = (now - w->begin_ms) / WAIT_COST;
	struct task_set indices = { 0 };

	pause_ms = pace_pause(&w->pace, now, shown_set(w, &indices), pause_ms);
	pause_ms = pause_ms < WAIT_MS_MIN ? WAIT_MS_MIN : pause_ms > WAIT_MS_MAX ? WAIT_MS_MAX : pause_ms;
	if (w->stopping && pause_ms < (now - asked_ms) * WAIT_COST)
		pause_ms = (now - asked_ms) * WAIT_COST;
	usleep((useconds_t)pause_ms * 1000);
}

int wait_for(struct cli *cli, struct task_set *set)
{
	struct waiter w = { .cli = cli, .set = set, .begin_ms = clock_ms() };
	int rc;

	if (set->count == 1)
		parting_words("stopped waiting; this does not cancel task %lld", (long long)set->tasks[0].id);
	else
		parting_words("stopped waiting; this does not cancel the unfinished tasks");
	task_set_sort(set);
	fflush(stdout); /* ids of what was submitted, which others may want at once */
	for (;;) {
		uint64_t asked_ms = clock_ms();

		rc = refresh(&w) != 0 || w.deadlock ? -1 : 0;
		w.checked = 1;
		prefetch_forget();
		if (rc == 0)
			rc = tell_ended(&w);
		if (rc != 0 || w.told == set->count)
			break;
		fflush(stdout); /* A pipe gets each finished task at once. */
		show(&w, asked_ms);
		pause_after(&w, asked_ms);
	}
	show_end(&w);
	if (rc == 0 && w.is_unseen)
		look_for_warnings(&w);
	if (!is_told(&w))
		wait_tell_rest(cli, set, w.failed);
	call_fini(&w.call);
	task_set_fini(set);
	return rc == 0 && w.failed == 0 ? CLI_OK : CLI_FAILED;
}
