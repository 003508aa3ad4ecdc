/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/many.h"

#include <stdio.h>
#include <unistd.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/output/live.h"
#include "dtss/select/group.h"
#include "dtss/select/indices.h"
#include "dtss/tasks/children.h"
#include "dtss/tasks/dependents.h"
#include "dtss/tasks/followers.h"
#include "dtss/tasks/rerun_hint.h"
#include "dtss/tasks/retry_change.h"
#include "dtss/tasks/retry_hint.h"
#include "dtss/view/view.h"

/*
 * The scheduler works through the tasks, and answers in between, so that a person sees how far it is and no proxy loses its
 * patience. What it did is not done again, so each of these requests may be repeated.
 */
struct many {
	const struct task_operation *verb;
	json_int_t found;
	json_int_t done;
	json_int_t left;
	json_int_t started;
	json_int_t descendants; /* that a dry run of a cancellation has counted */
	int is_partial;         /* 1: there may be more of them */
	char argument[32];      /* a further query parameter, with its "&" */
	json_int_t meant;       /* how many it will be; 0: nobody wants to see that */
};

const struct task_operation operation_cancel = { "cancel", "cancelled", MANY_FEW, .live = 1 };
const struct task_operation operation_retry = { "retry", "submitted again", INT64_MAX, .retries = 1 };
const struct task_operation operation_hold = { "hold", "held", INT64_MAX, .live = 1, .to = DTSS_TASK_HELD };
const struct task_operation operation_release = { "release", "released", INT64_MAX, .live = 1, .from = DTSS_TASK_HELD };
const struct task_operation operation_promote = { "promote", "promoted", INT64_MAX, .live = 1,
						  .from = DTSS_TASK_DELAYED };
const struct task_operation operation_priority = { "priority", "reprioritized", INT64_MAX, .live = 1 };
const struct task_operation operation_remove = { "remove", "removed", 0, .removes = 1 };

static void add(struct many *m, const json_t *answer)
{
	m->found += task_number(answer, "found");
	m->done += task_number(answer, "done");
	m->left += task_number(answer, "left");
	m->started += json_integer_value(json_object_get(answer, "started"));
	m->descendants += json_integer_value(json_object_get(answer, "descendants"));
	m->is_partial |= json_is_true(json_object_get(answer, "descendants_partial"));
}

static void show(const struct many *m)
{
	char line[SENTENCE_MAX];

	if (!m->meant)
		return;
	snprintf(line, sizeof line, "%s %lld of %lld", m->verb->would, (long long)m->done, (long long)m->meant);
	live_show(line);
}

/* 0, or -1: told. */
static int ask_pass(const struct cli *cli, struct many *m, int dry_run)
{
	char query[CALL_PATH_MAX], path[CALL_PATH_MAX + CURSOR_LEN_MAX + 256], next[CURSOR_LEN_MAX + 1] = "";
	struct call call = { 0 };
	int rc = filter_query(cli, query);

	do {
		snprintf(path, sizeof path, "/tasks/%s?dry_run=%s%s%s%s%s%s", m->verb->route, dry_run ? "yes" : "no",
			 m->argument, cli->all ? "&all=yes" : "", next[0] ? "&after=" : "", next, query);
		if (rc == 0)
			rc = call_ask(cli, &call, "POST", path, NULL);
		if (rc != 0)
			break;
		add(m, call.json);
		show(m);
		snprintf(next, sizeof next, "%s", task_text(call.json, "next"));
	} while (next[0]);
	live_show("");
	if (rc != 0 && !dry_run && again_is_unknown(&call))
		say("some tasks may have been changed anyway; check before you repeat the command");
	call_fini(&call);
	return rc;
}

/* The failed indices of an array are selected by themselves. */
static int select_for_change(void *ids, json_t *task)
{
	if (!json_object_get(task, "indices") || !json_object_get(task, "started_at"))
		(void)json_array_append(ids, json_object_get(task, "id"));
	return json_array_size(ids) > RETRY_CHANGES_MAX;
}

/* No bulk route takes changes, so this selects the tasks first, and retries them one by one. Returns 0, or -1: told. */
static int retry_each_with_change(const struct cli *cli, struct many *m, int dry_run)
{
	struct cli chosen = filter_for_retry(cli);
	struct call call = { .once = 1 };
	json_t *ids = json_array();
	/* A listing accepts filters that select everything by mistake, so a dry run of the bulk route checks them first. */
	int rc = cli->filter_count > 0 ? ask_pass(cli, &(struct many){ .verb = m->verb }, 1) : 0, refusals = 0;

	if (rc == 0)
		rc = pages_each(&chosen, PAGES_OLDEST, select_for_change, ids);
	m->found = (json_int_t)json_array_size(ids);
	if (m->found > RETRY_CHANGES_MAX) {
		say("a retry with changes takes at most %d tasks; use narrower filters", RETRY_CHANGES_MAX);
		rc = -1;
	}
	for (size_t i = 0; rc == 0 && !dry_run && i < json_array_size(ids); i++) {
		if (retry_with_change(cli, &call, json_integer_value(json_array_get(ids, i))) == 0) {
			m->done++;
		} else if (++refusals == RETRY_REFUSALS_MAX || retry_cannot_continue(&call)) {
			say("stopped; %lld of %lld tasks were retried", (long long)m->done, (long long)m->found);
			rc = -1;
		}
		show(m);
	}
	live_show("");
	call_fini(&call);
	json_decref(ids);
	return refusals > 0 ? -1 : rc;
}

/* A task cannot be removed before its dependents, which may come in a later page, so removal repeats while it gets on. */
static int ask(const struct cli *cli, struct many *m, int dry_run)
{
	json_int_t done = m->done;
	int rc = (retry_has_change(cli) ? retry_each_with_change : ask_pass)(cli, m, dry_run);

	while (rc == 0 && m->verb->removes && m->left > 0 && m->done > done) {
		json_int_t left = m->left;

		done = m->done;
		m->found -= left;
		m->left = 0;
		rc = ask_pass(cli, m, dry_run);
		if (rc != 0 && m->done == done) {
			m->found = m->done + left;
			m->left = left;
		}
	}
	return rc;
}

static int retry_last(const struct cli *cli, struct many *m, json_int_t id)
{
	struct call call = { .once = 1 };
	char path[64];
	int rc;

	m->found++;
	if (cli->dry_run)
		return 0;
	snprintf(path, sizeof path, "/tasks/%lld/retry", (long long)id);
	rc = call_ask(cli, &call, "POST", path, NULL);
	m->done += rc == 0;
	call_fini(&call);
	return rc;
}

static int retry_and_count_followers(const struct cli *cli, struct many *m)
{
	json_t *ids = json_object();
	json_int_t count = -1;

	if (followers_find(cli, ids) == 0 && ask(cli, m, cli->dry_run) == 0)
		count = m->found > 0 ? (json_int_t)json_object_size(ids) : 0;
	if (count > 0 && !cli->dry_run)
		count = followers_await(cli, ids);
	json_decref(ids);
	if (count < 0)
		return -1;
	m->found += count;
	m->done += cli->dry_run ? 0 : count;
	return 0;
}

/* The last tasks of a group run once more behind those that are retried. They are chosen first, so that none runs twice. */
static int ask_group(const struct cli *cli, struct many *m)
{
	json_t *lasts = json_array();
	int retry = m->verb->retries, rc = retry ? group_lasts(cli, lasts) : 0;

	if (rc == 0)
		rc = retry ? retry_and_count_followers(cli, m) : ask(cli, m, cli->dry_run);
	if (rc == 0 && m->found == 0)
		rc = group_check(cli, filter_value(cli, "group"));
	for (size_t i = 0; rc == 0 && (cli->dry_run ? m->found : m->done) > 0 && i < json_array_size(lasts); i++)
		rc = retry_last(cli, m, json_integer_value(json_array_get(lasts, i)));
	json_decref(lasts);
	return rc;
}

static const char *tasks(json_int_t count)
{
	return count == 1 ? "task" : "tasks";
}

static void print(const struct cli *cli, const struct many *m)
{
	json_t *sum;

	if (!cli->json) {
		printf("%lld %s %s%s\n", (long long)(cli->dry_run ? m->found : m->done),
		       tasks(cli->dry_run ? m->found : m->done), cli->dry_run ? "would be " : "", m->verb->would);
		children_print_cancelled(m->descendants, m->is_partial);
		return;
	}
	sum = json_pack("{s:I s:I s:I}", "found", m->found, "done", m->done, "left", m->left);
	if (m->started > 0)
		json_object_set_new(sum, "started", json_integer(m->started));
	if (m->descendants > 0)
		json_object_set_new(sum, "descendants", json_integer(m->descendants));
	if (m->is_partial)
		json_object_set_new(sum, "descendants_partial", json_true());
	print_json(sum);
	json_decref(sum);
}

/* Who cannot answer, such as a script, is not asked. */
static int is_meant(const struct cli *cli, const struct many *m)
{
	const json_int_t total = m->found + m->descendants;
	char answer[16] = "", what[SENTENCE_MAX];
	const int len = snprintf(what, sizeof what, "%lld %s", (long long)m->found, tasks(m->found));

	if (m->descendants > 0)
		snprintf(what + len, sizeof what - (size_t)len, " and %s%lld unfinished %s",
			 m->is_partial ? "at least " : "", (long long)m->descendants,
			 m->descendants == 1 ? "descendant" : "descendants");
	if (total <= m->verb->few || cli->yes || !isatty(STDIN_FILENO)) {
		if (total > MANY_FEW)
			say("%s will be %s", what, m->verb->would);
		return 1;
	}
	fprintf(stderr, "dtss: %s will be %s. Continue? [y/N] ", what, m->verb->would);
	if (fgets(answer, sizeof answer, stdin) && (answer[0] == 'y' || answer[0] == 'Y'))
		return 1;
	say("aborted; no task was changed");
	return 0;
}

int many_indices(struct cli *cli, json_int_t array)
{
	struct many m = { .verb = cli->command->task_operation };
	char id[24];
	int rc;

	snprintf(id, sizeof id, "%lld", (long long)array);
	(void)filter_set(cli, "array", id);
	rc = ask(cli, &m, 0);
	(void)filter_drop(cli, "array");
	return rc;
}

static int run(struct cli *cli, struct many m)
{
	struct many before = m;
	json_t *parents;
	int rc;

	if (m.verb->live && (filter_value(cli, "since") || filter_value(cli, "until"))) {
		say("--since and --until select finished tasks, which cannot be %s", m.verb->would);
		return CLI_USAGE;
	}
	if (!m.verb->live)
		filter_retried(cli);
	if (!cli->dry_run && live_is_on()) { /* who sits there can still stop it */
		if (ask(cli, &before, 1) != 0)
			return CLI_FAILED;
		if (!is_meant(cli, &before))
			return CLI_FAILED;
		m.meant = before.found;
	}
	parents = m.verb->retries && !cli->dry_run ? dependents_find_parents(cli) : NULL;
	rc = filter_value(cli, "group") ? ask_group(cli, &m) : ask(cli, &m, cli->dry_run);
	if (rc == 0 && m.found == 0 && filter_value(cli, "array"))
		rc = indices_check(cli);
	if (rc == 0 || m.done > 0)
		print(cli, &m);
	if (rc == 0 && m.found == 0 && m.verb->retries)
		retry_hint(cli);
	if (rc == 0 && m.done > 0 && m.verb->retries && filter_value(cli, "group"))
		rerun_hint_group(cli, filter_value(cli, "group"));
	if (parents && m.done > 0)
		dependents_report(cli, parents);
	json_decref(parents);
	if (m.started > 0)
		say("%lld %s had already started", (long long)m.started, tasks(m.started));
	if (m.left > 0 && m.verb->removes)
		say("%lld %s still in use and not removed; dtss rm ID shows the reason", (long long)m.left,
		    m.left == 1 ? "task is" : "tasks are");
	else if (m.left > 0)
		say("%lld %s changed state or may have started on a worker, and %s left alone", (long long)m.left,
		    tasks(m.left), m.left == 1 ? "was" : "were");
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

int many_run(struct cli *cli)
{
	return run(cli, (struct many){ .verb = cli->command->task_operation });
}

int many_set_priority(struct cli *cli, int64_t priority)
{
	struct many m = { .verb = &operation_priority };

	snprintf(m.argument, sizeof m.argument, "&priority=%lld", (long long)priority);
	return run(cli, m);
}
