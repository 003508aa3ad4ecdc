/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/logs_new.h"

#include <stdio.h>
#include <stdlib.h>
#include "common/rfc3339.h"
#include "common/units.h"
#include "dtss/base/task_set.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/follow/merge.h"
#include "dtss/view/view.h"

/*
 * A task that has started since the last search is running or has finished since then, or else it will run again. So each search
 * lists those two sets, whatever the size of the backlog and the history. A period starts at the latest finish
 * time that the scheduler had reported before the previous search, so neither a slow search nor an outage can skip a task.
 */
#define NEW_SEARCH_MS 500                   /* at least, between two searches */
#define NEW_OVERLAP_NS INT64_C(10000000000) /* of their periods, because the clocks of schedulers differ */

struct search {
	const struct cli *cli;
	struct task_set found;
	size_t started;     /* so many of them have been handed out */
	json_t *seen;       /* by ID: the task's finish time, or 0 */
	int64_t since_ns;   /* the start of the next period */
	int64_t latest_ns;  /* the latest finish time so far */
	uint64_t latest_ms; /* when it was reported */
	uint64_t next_ms;
	uint64_t give_up_ms; /* unless a search succeeds before then */
};

static int note_task(void *ctx, json_t *task)
{
	const int64_t finished_ns = task_time(task, "finished_at");
	struct search *s = ctx;
	char key[24];

	if (finished_ns > s->latest_ns) {
		s->latest_ns = finished_ns;
		s->latest_ms = clock_ms();
	}
	if (json_array_size(json_object_get(task, "attempts")) == 0)
		return 0;
	snprintf(key, sizeof key, "%lld", (long long)task_number(task, "id"));
	if (!json_object_get(s->seen, key))
		task_set_add(&s->found, task_number(task, "id"), 0);
	if (json_object_set_new(s->seen, key, json_integer(finished_ns)) != 0)
		abort();
	return 0;
}

static int list_with(struct search *s, const char *filter, const char *value)
{
	struct cli narrowed = *s->cli;

	(void)filter_drop(&narrowed, "since");
	(void)filter_set(&narrowed, filter, value);
	return pages_each(&narrowed, PAGES_OLDEST, note_task, s);
}

static void advance(struct search *s, int64_t since_ns)
{
	const char *key;
	json_t *finished;
	void *next;

	s->since_ns = since_ns;
	json_object_foreach_safe (s->seen, next, key, finished)
		if (json_integer_value(finished) && json_integer_value(finished) < since_ns - NEW_OVERLAP_NS)
			(void)json_object_del(s->seen, key);
}

/* Returns 0, or -1 after printing an error. */
static int search_tasks(struct search *s)
{
	const uint64_t begin_ms = clock_ms();
	const int is_idle = begin_ms - s->latest_ms >
			    NEW_OVERLAP_NS / 1000000; /* Then all clocks have passed that time. */
	const int64_t next_since_ns = s->latest_ns - (is_idle ? 0 : NEW_OVERLAP_NS);
	char since[RFC3339_LEN];
	uint64_t took_ms;

	task_set_fini(&s->found);
	s->found = (struct task_set){ 0 };
	s->started = 0;
	cells_forget();
	rfc3339_format(since, s->since_ns, 9);
	if (list_with(s, "since", since) != 0 ||
	    (!filter_value(s->cli, "state") && list_with(s, "state", "leased,running") != 0)) {
		s->next_ms = clock_ms() + BACKOFF_MS_MAX;
		return -1;
	}
	if (next_since_ns > s->since_ns && !cells_missing_text()[0])
		advance(s, next_since_ns);
	took_ms = clock_ms() - begin_ms; /* This can include an outage. */
	s->next_ms = clock_ms() + (took_ms < BACKOFF_MS_MAX ? took_ms : BACKOFF_MS_MAX) + NEW_SEARCH_MS;
	s->give_up_ms = clock_ms() + AWAY_MS_MAX;
	return 0;
}

static json_int_t next_task(void *ctx)
{
	struct search *s = ctx;

	if (s->started == s->found.count && clock_ms() >= s->next_ms && search_tasks(s) != 0 &&
	    clock_ms() >= s->give_up_ms)
		return MERGE_END;
	return s->started < s->found.count ? s->found.tasks[s->started++].id : MERGE_LATER;
}

static const char *check_options(const struct cli *cli, int64_t *ret_since_ns)
{
	const char *since = filter_value(cli, "since");
	int64_t ms;

	if (!cli->follow)
		return "--new requires --follow";
	if (cli->operand_count > 0)
		return "--new cannot be combined with task IDs; use filters such as --queue";
	if (cli->tail || cli->attempt || filter_value(cli, "until"))
		return "--new cannot be combined with --tail, --attempt or --until; to skip old tasks, use --since";
	if (filter_value(cli, "state") &&
	    !filter_states(cli, " succeeded failed cancelled skipped expired quarantined "))
		return "with --new, --state accepts only final states such as failed, because a short task would be missed in any other";
	if (since && units_time_ms(since, DTSS_DURATION_MS_MAX, &ms) == 0)
		*ret_since_ns = dtss_now().wall_ns - ms * 1000000;
	else if (since && rfc3339_parse(since, ret_since_ns) != 0)
		return "--since: expected a time such as 2026-01-31T08:00:00Z, or an age such as 12h or 7d";
	return NULL;
}

int logs_follow_new(struct cli *cli, int (*follow)(struct cli *cli, json_int_t id))
{
	struct search s = { .cli = cli, .since_ns = 1 };
	const char *problem = check_options(cli, &s.since_ns);

	if (problem)
		return options_refuse(cli->program, "%s", problem);
	s.seen = json_object();
	if (search_tasks(&s) == 0)
		(void)merge_from(cli, follow, next_task, &s);
	task_set_fini(&s.found);
	json_decref(s.seen);
	return CLI_FAILED;
}
