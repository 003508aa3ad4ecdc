/* SPDX-License-Identifier: MIT */
#include "dtss/share/share.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_share.h"
#include "common/json/json_policy.h"
#include "dtss/cell/cell.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/queues.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

#define NUMBER_CAP 24
#define OVERRIDDEN_CAP (sizeof "concurrency (unused),rate (unused)")

/* Queues and keys are listed and changed in the same way. */
struct kind {
	const char *plural; /* the route, and the member of a page */
	const char *noun;
	struct table table;
	void (*add)(struct kind *kind, const json_t *element);
	json_t *notes; /* the lines below the table; NULL: none */
};

/* ---- rows ---- */

static const char *number_text(const json_t *object, const char *member, char text[NUMBER_CAP])
{
	text[0] = '\0';
	if (json_object_get(object, member))
		snprintf(text, NUMBER_CAP, "%lld", (long long)task_number(object, member));
	return text;
}

/* A policy is too wide for a column. It follows the table on a terminal, and is a tenth field elsewhere. */
static void add_queue(struct kind *kind, const json_t *queue)
{
	char numbers[6][NUMBER_CAP], policy[512], failing[QUEUE_FAILING_TEXT_MAX];
	const int has_policy = json_policy_text(queue, policy, sizeof policy)[0] != '\0';

	kind->table.columns = has_policy && !kind->table.cli->terminal ? 10 : 9;
	kind->notes = kind->notes ? kind->notes : json_array();
	if (has_policy && kind->table.cli->terminal)
		(void)json_array_append_new(kind->notes,
					    json_sprintf("policy of %s: %s", task_text(queue, "name"), policy));
	if (queue_failing_text(queue, failing))
		(void)json_array_append_new(kind->notes, json_sprintf("failing queue %s", failing));
	table_add(&kind->table,
		  (const char *[]){ task_text(queue, "name"),
				    json_is_true(json_object_get(queue, "paused")) ? "paused" : "active",
				    number_text(queue, "running", numbers[0]), number_text(queue, "ready", numbers[1]),
				    number_text(queue, "waiting", numbers[2]),
				    number_text(queue, "concurrency", numbers[3]), task_text(queue, "rate"),
				    number_text(queue, "max_waiting", numbers[4]),
				    number_text(queue, "weight", numbers[5]), policy });
}

static void append_override(char list[OVERRIDDEN_CAP], const char *name, int is_used)
{
	const size_t len = strlen(list);

	snprintf(list + len, OVERRIDDEN_CAP - len, "%s%s%s", len > 0 ? "," : "", name, is_used ? "" : " (unused)");
}

static void add_limit(struct kind *kind, const json_t *limit)
{
	const int has_concurrency = json_integer_value(json_object_get(limit, "concurrency")) != 0;
	const int has_rate = json_is_string(json_object_get(limit, "rate"));
	char numbers[3][NUMBER_CAP], overridden[OVERRIDDEN_CAP] = "";

	if (json_lists(limit, "overridden", "concurrency"))
		append_override(overridden, "concurrency", has_concurrency);
	if (json_lists(limit, "overridden", "rate"))
		append_override(overridden, "rate", has_rate);
	table_add(&kind->table,
		  (const char *[]){
			  task_text(limit, "key"),
			  json_is_true(json_object_get(limit, "shared")) ? "(shared)" : task_text(limit, "owner"),
			  number_text(limit, "running", numbers[0]), number_text(limit, "waiting", numbers[1]),
			  number_text(limit, "concurrency", numbers[2]), task_text(limit, "rate"), overridden });
}

static struct kind queues_of(const struct cli *cli)
{
	const struct table table = { cli,
				     { "NAME", "STATE", "RUNNING", "READY", "WAITING", "CONCURRENCY", "RATE",
				       "MAX-WAITING", "WEIGHT" },
				     .columns = 9 };

	return (struct kind){ "queues", "queue name", table, add_queue, NULL };
}

static struct kind limits_of(const struct cli *cli)
{
	const struct table table = { cli,
				     { "KEY", "OWNER", "RUNNING", "WAITING", "CONCURRENCY", "RATE", "OVERRIDE" },
				     .columns = 7 };

	return (struct kind){ "limits", "key", table, add_limit, NULL };
}

static void add_page(struct kind *kind, const json_t *page)
{
	const json_t *elements = json_object_get(page, kind->plural);

	for (size_t i = 0; i < json_array_size(elements); i++)
		kind->add(kind, json_array_get(elements, i));
}

static void print_table(struct kind *kind)
{
	table_print(&kind->table);
	(void)fflush(stdout); /* The table comes before notes and warnings; main() reports write errors. */
	for (size_t i = 0; i < json_array_size(kind->notes); i++)
		say("%s", json_string_value(json_array_get(kind->notes, i)));
	json_decref(kind->notes);
}

static int has_tasks(const json_t *queue_or_key)
{
	return task_number(queue_or_key, "waiting") > 0 || task_number(queue_or_key, "running") > 0;
}

/* ---- requests ---- */

/* Appends the prefix and the escaped name. Returns 0, or -1 after printing an error. */
static int path_add(char path[CALL_PATH_MAX], const char *prefix, const char *name, const char *noun)
{
	const size_t len = strlen(path);
	char *escaped;

	if (!name[0] || strlen(name) > DTSS_NAME_LEN_MAX) {
		say("expected a %s of 1 to %d bytes", noun, DTSS_NAME_LEN_MAX);
		return -1;
	}
	escaped = curl_easy_escape(NULL, name, 0);
	if (!escaped)
		return out_of_memory();
	snprintf(path + len, CALL_PATH_MAX - len, "%s%s", prefix, escaped);
	curl_free(escaped);
	return 0;
}

/* path ends with its first query parameters. */
static int list(const struct cli *cli, struct kind kind, char path[CALL_PATH_MAX])
{
	const size_t len = strlen(path);
	json_t *warnings = json_array();
	struct call call = { 0 };
	int rc, has_warnings = 0;

	while ((rc = call_ask(cli, &call, "GET", path, NULL)) == 0) {
		const char *next = task_text(call.json, "next"), *owner = task_text(call.json, "next_owner");

		if (cli->json)
			print_json(call.json);
		else
			add_page(&kind, call.json);
		has_warnings |= json_object_get(call.json, "warnings") != NULL;
		(void)json_array_extend(warnings, json_object_get(call.json, "warnings"));
		if (!next[0])
			break;
		path[len] = '\0';
		rc = path_add(path, "&after=", next, kind.noun);
		if (rc == 0 && owner[0])
			rc = path_add(path, "&after_owner=", owner, "token name");
		if (rc != 0)
			break;
	}
	print_table(&kind);
	for (size_t i = 0; i < json_array_size(warnings); i++)
		if (json_is_string(json_array_get(warnings, i)))
			say("%s", json_string_value(json_array_get(warnings, i)));
	json_decref(warnings);
	call_fini(&call);
	return rc == 0 && !has_warnings ? CLI_OK : CLI_FAILED;
}

/* A repeated change has no further effect, so the request may be sent again after a lost connection. */
static int change(const struct cli *cli, const struct kind *kind, const char *name, const char *verb, struct call *call)
{
	char path[CALL_PATH_MAX], *body = strcmp(verb, "set") == 0 ? json_dumps(cli->task, JSON_COMPACT) : strdup("");
	int rc = -1;

	snprintf(path, sizeof path, "/%s", kind->plural);
	call->skips_cells = 1;
	if (!body)
		say("out of memory");
	else if (path_add(path, "/", name, kind->noun) == 0 && path_add(path, "/", verb, "verb") == 0)
		rc = call_persist(cli, call, "POST", path, body);
	if (rc != 0 && call->status && cells_response_is_partial())
		call_tell(cli, call);
	if (rc == 0 && cli->json)
		print_json(call->json);
	free(body);
	return rc;
}

/* ---- dtss queue ---- */

int command_queue_ls(struct cli *cli)
{
	char path[CALL_PATH_MAX] = "/queues?limit=1000";

	return list(cli, queues_of(cli), path);
}

static void report_queue(const struct cli *cli, struct kind *kind, const json_t *queue)
{
	if (!has_tasks(queue) && cli->command->run != command_queue_set) /* Settings usually precede the first task. */
		say("note: queue \"%s\" has no unfinished tasks; check the name if you expected some",
		    task_text(queue, "name"));
	if (cli->terminal && !cli->json)
		add_queue(kind, queue);
}

static int change_queues(struct cli *cli, const char *verb)
{
	struct kind kind = queues_of(cli);
	int status = CLI_OK;

	for (int i = 0; i < cli->operand_count; i++) {
		struct call call = { 0 };

		if (change(cli, &kind, cli->operands[i], verb, &call) != 0)
			status = CLI_FAILED;
		else
			report_queue(cli, &kind, call.json);
		call_fini(&call);
	}
	if (kind.table.count > 0)
		print_table(&kind);
	return status;
}

int command_queue_verb(struct cli *cli)
{
	return change_queues(cli, cli->command->operation);
}

int command_queue_set(struct cli *cli)
{
	const int has_settings = json_share_fields(cli->task) != 0;
	char path[CALL_PATH_MAX] = "/queues";
	int status = CLI_OK;

	if (!has_settings && !cli->cell.numbers)
		return options_refuse(
			"dtss queue set",
			"nothing to change: specify --concurrency, --rate, --max-waiting, --weight, --cells, --fair-by, a default or a cap");
	if (cli->cell.numbers &&
	    (path_add(path, "/", cli->operands[0], "queue name") != 0 || path_add(path, "/", "cells", "verb") != 0))
		return CLI_FAILED;
	if (cli->cell.numbers)
		status = cell_place_queue(cli, path, !has_settings);
	if (status != CLI_OK && has_settings)
		say("the queue's limits and weight were not changed");
	return status == CLI_OK && has_settings ? change_queues(cli, "set") : status;
}

/* ---- dtss limit ---- */

int command_limit_ls(struct cli *cli)
{
	const char *owner = filter_value(cli, "owner");
	char path[CALL_PATH_MAX] = "/limits?limit=1000";

	if ((cli->operand_count > 0 && path_add(path, "&key=", cli->operands[0], "key") != 0) ||
	    (owner && path_add(path, "&owner=", owner, "token name") != 0))
		return CLI_FAILED;
	return list(cli, limits_of(cli), path);
}

/* Returns 1 if the page has a key with tasks and with the given member, or if the page is incomplete. */
static int is_in_use(const json_t *page, const char *member)
{
	const json_t *limit;
	size_t i;

	json_array_foreach (json_object_get(page, "limits"), i, limit)
		if (has_tasks(limit) && json_object_get(limit, member))
			return 1;
	return task_text(page, "next")[0] != '\0';
}

/* before lists the keys before the change, because afterwards an override looks like a limit that tasks have. */
static void note_unused(const struct cli *cli, const json_t *before)
{
	const char *key = cli->operands[0], *owner = task_text(cli->task, "owner"),
		   *rate = task_text(cli->task, "rate");
	const int sets_concurrency = json_is_integer(json_object_get(cli->task, "concurrency"));
	const int sets_rate = rate[0] && strcmp(rate, "none") != 0;
	const char *use;

	if (!sets_concurrency && !sets_rate && !json_is_true(json_object_get(cli->task, "shared")))
		return;
	if (!is_in_use(before, "key"))
		use = "";
	else if (sets_concurrency && !is_in_use(before, "concurrency"))
		use = " with --concurrency";
	else if (sets_rate && !is_in_use(before, "rate"))
		use = " with --rate";
	else
		return;
	say("note: no unfinished task%s%s uses the key \"%s\"%s; the setting will apply to future "
	    "tasks with that key%s",
	    owner[0] ? " of " : "", owner, key, use, strchr(key, '*') ? " (* is not a wildcard)" : "");
}

static int fetch_key(const struct cli *cli, struct call *call)
{
	const char *owner = task_text(cli->task, "owner");
	char path[CALL_PATH_MAX] = "/limits?limit=1000";

	if (path_add(path, "&key=", cli->operands[0], "key") != 0 ||
	    (owner[0] && path_add(path, "&owner=", owner, "token name") != 0))
		return -1;
	call->advisory = 1;
	call->quiet = 1; /* If this request fails, the change reports the cause. */
	(void)call_ask(cli, call, "GET", path, NULL);
	return 0;
}

int command_limit_set(struct cli *cli)
{
	struct kind kind = limits_of(cli);
	struct call call = { 0 }, before = { 0 };
	int rc;

	if (json_share_fields(cli->task) == 0)
		return options_refuse("dtss limit set",
				      "nothing to change: specify --concurrency, --rate, --shared or --private");
	if (json_object_get(cli->given, "shared") && json_object_get(cli->given, "private"))
		return options_refuse("dtss limit set", "--shared cannot be combined with --private");
	if (json_object_get(cli->task, "shared") && json_object_get(cli->task, "owner"))
		return options_refuse("dtss limit set", "--shared and --private apply to all owners; remove --owner");
	rc = fetch_key(cli, &before) != 0 ? -1 : change(cli, &kind, cli->operands[0], "set", &call);
	if (rc == 0 && call_succeeded(&before))
		note_unused(cli, before.json);
	call_fini(&before);
	if (rc == 0 && cli->terminal && !cli->json)
		add_page(&kind, call.json);
	if (kind.table.count > 0)
		table_print(&kind.table);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
