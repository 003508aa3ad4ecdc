/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/token_secret.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/output/private.h"
#include "dtss/output/table.h"
#include "dtss/token/owned.h"
#include "dtss/view/view.h"

#define NAMES_TEXT_MAX ((size_t)DTSS_PRINCIPAL_QUEUES_MAX * (DTSS_NAME_LEN_MAX + 1))
#define TOKEN_PATH_CAP (3 * DTSS_OWNER_LEN_MAX + 32)

/* Returns 1 if the scheduler says that its store has no tokens yet. */
static int is_first(const struct cli *cli)
{
	struct call call = { .quiet = 1 };
	int first = call_round(cli, &call, "GET", "/whoami", CALL_JSON, NULL) == 0 && call_succeeded(&call) &&
		    !json_object_get(call.json, "name");

	call_fini(&call);
	return first;
}

/* Returns 0 if the scheduler has no tasks. The key of a removed task can still exist then, but that is rare. */
static int may_have_keys(const struct cli *cli)
{
	struct call call = { .quiet = 1 };
	const int is_empty = call_round(cli, &call, "GET", "/tasks?limit=1", CALL_JSON, NULL) == 0 &&
			     call_succeeded(&call) && json_array_size(json_object_get(call.json, "tasks")) == 0;

	call_fini(&call);
	return !is_empty;
}

/* Revoking or replacing an owner also suspends or revives the tokens that act for it. */
static void report_actors(const struct cli *cli, const char *owner)
{
	struct call call = { .quiet = 1 };
	const json_t *token;
	size_t i;

	if (call_round(cli, &call, "GET", "/tokens", CALL_JSON, NULL) == 0)
		json_array_foreach (json_object_get(call.json, "tokens"), i, token)
			if (strcmp(task_text(token, "owner"), owner) == 0)
				say("the token %s acts for %s, and is %s", task_text(token, "name"), owner,
				    task_text(token, "state"));
	call_fini(&call);
}

static void print_secret(const struct cli *cli, const json_t *token)
{
	if (cli->json)
		print_json(token);
	else
		puts(task_text(token, "token"));
	(void)fflush(stdout); /* The notes follow the token on a terminal. An error is reported at the end. */
	if (cli->terminal)
		say("save this token now; it cannot be shown again");
}

static void print_created(const struct cli *cli, const json_t *token, int first)
{
	print_secret(cli, token);
	if (json_is_true(json_object_get(token, "takes_over")))
		say("the new token takes over the tasks and schedules of an earlier token that was also named %s. "
		    "They keep their Unix user, and a schedule stops running if the new token lacks its queue or user. "
		    "To change the user of a schedule, its owner must run dtss schedule edit SCHEDULE --user USER",
		    task_text(token, "name"));
	if (json_is_true(json_object_get(token, "takes_over")))
		report_actors(cli, task_text(token, "name"));
	if (!first)
		return;
	say("this is the first token, so clients and agents now need a token. On the scheduler's machine, the dtss "
	    "commands of root and of the scheduler's own user are exempt unless dtssd has --token-file; see dtss_security(7)");
	if (may_have_keys(cli))
		say("warning: idempotency keys, singletons and limit keys are separate for each token. A key "
		    "that was used before now is not recognized when an outbox or a client with a new token "
		    "repeats it, so that task runs again");
}

/* The options have put the role and the limits into cli->task. */
int command_token_create(struct cli *cli)
{
	struct call call = { .once = 1 };
	int first, rc;

	if (!json_object_get(cli->task, "role"))
		return options_refuse("dtss token create",
				      "missing --role: expected admin, operator, submitter, reader or worker");
	if (json_object_set_new(cli->task, "name", json_string(cli->operands[0])) != 0)
		return options_refuse("dtss token create", "NAME: expected printable ASCII characters");
	if (make_stdout_private() != 0)
		return CLI_FAILED;
	first = is_first(cli);
	rc = call_post(cli, &call, "/tokens", cli->task);
	if (rc == 0)
		print_created(cli, call.json, first);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

static void print_tokens(const struct cli *cli, const json_t *tokens)
{
	struct table table = { cli, { "NAME", "ROLE", "STATE", "QUEUES", "RUN-AS", "EXPIRES", "OWNER" }, .columns = 6 };
	char queues[NAMES_TEXT_MAX], users[NAMES_TEXT_MAX], marked[NAMES_TEXT_MAX + sizeof "default:"], when[32];

	for (size_t i = 0; i < json_array_size(tokens); i++)
		if (json_object_get(json_array_get(tokens, i), "owner"))
			table.columns = 7;
	for (size_t i = 0; i < json_array_size(tokens); i++) {
		const json_t *token = json_array_get(tokens, i);
		const char *cells[] = { task_text(token, "name"),
					task_text(token, "role"),
					task_text(token, "state"),
					table_join(queues, sizeof queues, json_object_get(token, "queues")),
					table_join(users, sizeof users, json_object_get(token, "run_as")),
					cli->terminal ? when : task_text(token, "expires"),
					task_text(token, "owner") };

		task_when(token, "expires", when, sizeof when);
		if (json_object_get(token, "user")) { /* It is the first of the list. */
			snprintf(marked, sizeof marked, "default:%s", users);
			cells[4] = marked;
		}
		table_add(&table, cells);
	}
	table_print(&table);
}

int command_token_ls(struct cli *cli)
{
	struct call call = { 0 };
	int rc = call_ask(cli, &call, "GET", "/tokens", NULL);

	if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0)
		print_tokens(cli, json_object_get(call.json, "tokens"));
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

/* Returns 0, or -1 after printing an error. */
static int token_path(const char *name, const char *verb, char path[TOKEN_PATH_CAP])
{
	char *escaped;

	if (name[0] == '\0' || strlen(name) > DTSS_OWNER_LEN_MAX) {
		say("expected a token name of 1 to %d characters", DTSS_OWNER_LEN_MAX);
		return -1;
	}
	if (strncmp(name, TOKEN_PREFIX, strlen(TOKEN_PREFIX)) == 0 && strlen(name) == TOKEN_SECRET_CAP - 1) {
		say("expected the name of a token, not the token itself; dtss token ls lists the names");
		return -1; /* The path of a request can end up in logs. */
	}
	escaped = curl_easy_escape(NULL, name, 0);
	if (!escaped)
		return out_of_memory();
	snprintf(path, TOKEN_PATH_CAP, "/tokens/%s/%s", escaped, verb);
	curl_free(escaped);
	return 0;
}

int command_token_rotate(struct cli *cli)
{
	char path[TOKEN_PATH_CAP];
	struct call call = { .once = 1 };
	int rc = token_path(cli->operands[0], "rotate", path);

	if (rc == 0)
		rc = make_stdout_private();
	if (rc == 0)
		rc = call_post(cli, &call, path, cli->task);
	if (rc == 0)
		print_secret(cli, call.json);
	if (rc == 0 && json_object_get(call.json, "overlap_ends"))
		say("the old token works until %s; give the new one to its clients before then",
		    task_text(call.json, "overlap_ends"));
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

static int revoke_one(const struct cli *cli, const char *name)
{
	char path[TOKEN_PATH_CAP];
	struct call call = { 0 };
	int rc = token_path(name, "revoke", path) == 0 ? call_ask(cli, &call, "POST", path, "") : -1;

	if (rc == 0 && cli->json)
		print_json(call.json);
	if (rc == 0 && cells_missing_text()[0])
		say("the token \"%s\" is revoked, but a cell is unreachable and keeps accepting the token "
		    "until it reconnects to cell 0; see dtss cell ls",
		    name);
	if (rc == 0 && !json_object_get(call.json, "owner") &&
	    (strcmp(task_text(call.json, "role"), "worker") != 0 || json_object_get(call.json, "takes_over")))
		owned_report(cli, name);
	if (rc == 0 && strcmp(task_text(call.json, "role"), "submitter") == 0)
		report_actors(cli, name);
	call_fini(&call);
	return rc;
}

int command_token_revoke(struct cli *cli)
{
	int status = CLI_OK;

	for (int i = 0; i < cli->operand_count; i++)
		if (revoke_one(cli, cli->operands[i]) != 0)
			status = CLI_FAILED;
	return status;
}
