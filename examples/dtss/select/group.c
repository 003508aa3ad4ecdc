/* SPDX-License-Identifier: MIT */
#include "dtss/select/group.h"

#include <stdio.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/runs.h"
#include "dtss/output/table.h"
#include "dtss/select/indices.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

int group_path(char path[CALL_PATH_MAX], const char *name, const char *rest)
{
	char *escaped = curl_easy_escape(NULL, name, 0);
	int len = snprintf(path, CALL_PATH_MAX, "/groups/%s%s", escaped ? escaped : "", rest);

	curl_free(escaped);
	if (escaped && name[0] && len < CALL_PATH_MAX)
		return 0;
	say("the group name is empty or too long");
	return -1;
}

void group_counts(const json_t *group, char *buf, size_t cap)
{
	const char *state;
	json_t *count;
	size_t len = 0;

	buf[0] = '\0';
	json_object_foreach (json_object_get(group, "tasks"), state, count)
		if (len < cap && strcmp(state, "all") != 0 && json_integer_value(count) > 0)
			len += (size_t)snprintf(buf + len, cap - len, "%s%lld %s", len ? ", " : "",
						(long long)json_integer_value(count), state);
}

void group_recount(json_t *counts, const json_t *task)
{
	json_t *from = json_object_get(counts, task_is_left_out(task) ? "skipped" : "succeeded");
	const char *to = task_state_text(task);

	if (task_is_left_out(task) ? json_is_true(json_object_get(task, "on_failure")) : !task_is_allowed_failure(task))
		return; /* A skipped failure handler is in no count. */
	(void)json_integer_set(from, json_integer_value(from) - 1);
	(void)json_object_set_new(counts, to, json_integer(json_integer_value(json_object_get(counts, to)) + 1));
}

static void add_group(struct table *t, const json_t *group)
{
	char all[24], counts[TABLE_CELL_MAX];

	snprintf(all, sizeof all, "%lld", (long long)task_number(json_object_get(group, "tasks"), "all"));
	group_counts(group, counts, sizeof counts);
	table_add(t, (const char *[]){ task_text(group, "name"),
				       json_is_true(json_object_get(group, "ended"))  ? "ended" :
				       json_is_true(json_object_get(group, "closed")) ? "closed" :
											"open",
				       all, counts });
}

int command_group_ls(struct cli *cli)
{
	struct table t = { cli, { "NAME", "STATE", "TASKS", "BY STATE" }, .columns = 4 };
	char path[CALL_PATH_MAX] = "/groups", after[CALL_PATH_MAX];
	struct call call = { 0 };
	int rc;

	while ((rc = call_ask(cli, &call, "GET", path, NULL)) == 0) {
		const char *next = task_text(call.json, "next");
		json_t *group;
		size_t i;

		if (cli->json)
			print_json(call.json);
		json_array_foreach (cli->json ? NULL : json_object_get(call.json, "groups"), i, group)
			add_group(&t, group);
		if (!next[0])
			break;
		rc = group_path(after, next, "");
		snprintf(path, sizeof path, "/groups?after=%.*s", CALL_PATH_MAX - 32, after + strlen("/groups/"));
		if (rc != 0)
			break;
	}
	table_print(&t);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

int command_group_close(struct cli *cli)
{
	int status = CLI_OK;

	for (int i = 0; i < cli->operand_count; i++) {
		char path[CALL_PATH_MAX];
		struct call call = { 0 };

		if (group_path(path, cli->operands[i], "/close") != 0 ||
		    call_persist(cli, &call, "POST", path, NULL) != 0)
			status = CLI_FAILED;
		else if (cli->json)
			print_json(call.json);
		call_fini(&call);
	}
	return status;
}

int group_lives(struct cli *cli, const char *name)
{
	char path[CALL_PATH_MAX];
	struct call call = { .quiet = 1 };
	json_int_t live = 0;

	if (group_path(path, name, "") == 0 && call_persist(cli, &call, "GET", path, NULL) == 0)
		for (uint32_t state = DTSS_TASK_BLOCKED; state < DTSS_TASK_SUCCEEDED; state++)
			live += task_number(json_object_get(call.json, "tasks"), dtss_task_state_name(state));
	call_fini(&call);
	return live > 0;
}

static int note_one(void *ctx, json_t *task)
{
	*(int *)ctx = task != NULL;
	return 1;
}

/* The scheduler forgets old groups before their tasks, and may remove the tasks of a group that it still knows. */
int group_check(const struct cli *cli, const char *name)
{
	char path[CALL_PATH_MAX];
	struct call call = { .quiet = 1 };
	struct cli asks = *cli;
	int known;

	if (runs_tell_removed(cli, name))
		return -1;
	known = group_path(path, name, "") == 0 && call_ask(cli, &call, "GET", path, NULL) == 0;
	call_fini(&call);
	asks.filter_count = 0;
	if (!known && !filter_set(&asks, "group", name) && pages_each(&asks, PAGES_OLDEST, note_one, &known) == 0 &&
	    !known)
		say("group %s does not exist; use dtss group ls to list the groups", name);
	return known ? 0 : -1;
}

struct stored {
	const struct cli *cli;
	int with_indices;
	json_int_t missing;
	int lacks_indices;
};

static int count_stored(void *ctx, json_t *task)
{
	struct stored *s = ctx;

	s->missing -= !group_is_unused_handler(task); /* The group does not count those. */
	if (s->with_indices && task_is_array(task))
		s->lacks_indices |= indices_warn_removed(s->cli, task_number(task, "id"));
	return 0;
}

/* The counts are read first, so a task that joins meanwhile is not reported as missing. */
int group_warn_removed(const struct cli *cli, int with_indices)
{
	const char *name = filter_value(cli, "group");
	struct cli members = group_members(cli);
	struct call call = { .quiet = 1 };
	char path[CALL_PATH_MAX];
	const int rc = group_path(path, name, "") == 0 ? call_ask(cli, &call, "GET", path, NULL) : -1;
	const json_int_t all = rc == 0 ? task_number(json_object_get(call.json, "tasks"), "all") : 0;
	struct stored s = { &members, with_indices, all, 0 };

	members.only_cell = NULL;
	call_fini(&call);
	if (pages_each(&members, PAGES_OLDEST, count_stored, &s) != 0 || s.missing <= 0)
		return s.lacks_indices;
	say("warning: the output is incomplete, because %lld of the %lld tasks of group %s were removed",
	    (long long)s.missing, (long long)all, name);
	return 1;
}

/* ---- last tasks ---- */

int group_is_last(const json_t *task)
{
	const char *awaited = task_text(task, "after_group");

	return awaited[0] && strcmp(awaited, task_text(json_object_get(task, "labels"), DTSS_LABEL_GROUP)) == 0;
}

int group_is_unused_handler(const json_t *task)
{
	return json_is_true(json_object_get(task, "on_failure")) && strcmp(task_text(task, "state"), "skipped") == 0;
}

struct lasts {
	json_t *ids;
	json_t *unused; /* those of them that are unused failure handlers */
	int ordinary;   /* A task that is not final is chosen. */
};

static void drop_id(json_t *ids, const json_t *id)
{
	for (size_t i = json_array_size(ids); i > 0; i--)
		if (json_equal(json_array_get(ids, i - 1), id))
			(void)json_array_remove(ids, i - 1);
}

/* Handlers come first, so that the other final tasks wait for them. */
static int add_last(void *ctx, json_t *task)
{
	struct lasts *lasts = ctx;
	json_t *id = json_object_get(task, "id");

	if (!group_is_last(task) || !task_is_final(task) || strcmp(task_substitute(task), "dropped") == 0)
		return 0;
	if (group_is_unused_handler(task) && json_array_append(lasts->unused, id) != 0)
		return -1;
	return json_array_insert(lasts->ids, json_object_get(task, "on_failure") ? 0 : json_array_size(lasts->ids), id);
}

static int drop_last(void *ctx, json_t *task)
{
	struct lasts *lasts = ctx;

	lasts->ordinary |= !group_is_last(task);
	drop_id(lasts->ids, json_object_get(task, "id"));
	return 0;
}

struct cli group_members(const struct cli *cli)
{
	struct cli all = *cli;

	all.filter_count = 0;
	(void)filter_set(&all, "group", filter_value(cli, "group"));
	(void)filter_set(&all, "retried", "no");
	(void)filter_set(&all, "indices", "no");
	return all;
}

int group_lasts(const struct cli *cli, json_t *ids)
{
	struct cli all = group_members(cli), chosen = *cli;
	struct lasts lasts = { ids, json_array(), 0 };
	int rc = pages_each(&all, PAGES_OLDEST, add_last, &lasts);

	(void)filter_set(&chosen, "state", FILTER_RETRY_STATES);
	(void)filter_set(&chosen, "indices", "no");
	(void)filter_set(&chosen, "retried", "no");
	if (rc == 0 && json_array_size(ids) > 0)
		rc = pages_each(&chosen, PAGES_OLDEST, drop_last, &lasts);
	for (size_t i = 0; !lasts.ordinary && i < json_array_size(lasts.unused); i++)
		drop_id(ids, json_array_get(lasts.unused, i)); /* A failure of finally is no reason to run them. */
	json_decref(lasts.unused);
	return rc == 0 ? 0 : -1;
}
