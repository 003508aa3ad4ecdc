/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/call.h"
#include "dtss/client/too_old.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

static int list_outboxes(struct cli *cli, struct call *call)
{
	struct table table = { cli, { "FILE", "STATUS" }, .columns = 2 };
	const json_t *outbox;
	size_t i;

	if (call_ask(cli, call, "GET", "/outboxes", NULL) != 0)
		return CLI_FAILED;
	json_array_foreach (json_object_get(call->json, "outboxes"), i, outbox) {
		const char *problem = task_text(outbox, "problem");
		const char *cells[] = { task_text(outbox, "path"), problem[0] ? problem : "ok" };

		table_add(&table, cells);
	}
	table_print(&table);
	return CLI_OK;
}

/* The file and its directory may have been deleted, so the path is resolved only as far as it exists. */
static int resolve_missing(const char *file, char *ret_path, size_t cap)
{
	char head[PATH_MAX], real[PATH_MAX];
	size_t len;

	if ((size_t)snprintf(head, sizeof head, "%s%s", file[0] == '/' ? "/" : "./", file) >= sizeof head)
		return -1;
	len = strlen(head) - strlen(file);
	while (!realpath(head, real)) {
		char *slash = strrchr(head, '/');

		if (!slash || slash == head)
			return -1;
		*slash = '\0';
	}
	file = strlen(head) < len ? file : file + (strlen(head) - len);
	return (size_t)snprintf(ret_path, cap, "%s%s%s", strcmp(real, "/") == 0 ? "" : real,
				file[0] == '/' || file[0] == '\0' ? "" : "/", file) < cap ?
		       0 :
		       -1;
}

static int change_outbox(struct cli *cli, struct call *call, const char *route)
{
	char path[PATH_MAX];

	if (resolve_missing(cli->operands[0], path, sizeof path) != 0) {
		say("%s: cannot determine the absolute path; use the path that dtss outbox --list prints",
		    cli->operands[0]);
		return CLI_FAILED;
	}
	return call_ask(cli, call, "POST", route, path) == 0 ? CLI_OK : CLI_FAILED;
}

static int add_outbox(struct cli *cli, struct call *call)
{
	char path[PATH_MAX];
	const char *sql;

	if (!realpath(cli->operands[0], path)) {
		say("%s: %s", cli->operands[0], strerror(errno));
		return CLI_FAILED;
	}
	if (call_persist(cli, call, "POST", "/outboxes", path) != 0)
		return CLI_FAILED;
	sql = task_text(call->json, cli->outbox.read_only ? "read_only_sql" : "sql");
	if (sql[0] == '\0') {
		say("the response has no SQL for this outbox%s", too_old_hint(cli));
		return CLI_FAILED;
	}
	puts(sql);
	sql = task_text(call->json, "prune_sql");
	if (cli->outbox.read_only && sql[0])
		puts(sql);
	return CLI_OK;
}

int command_outbox(struct cli *cli)
{
	struct call call = { 0 };
	int status;

	if (cli->outbox.list + cli->outbox.remove + cli->outbox.read_only + cli->outbox.accept + cli->outbox.drop > 1)
		return options_refuse("dtss outbox",
				      "give only one of --list, --remove, --read-only, --accept and --drop");
	if (cli->outbox.list && cli->operand_count > 0)
		return options_refuse("dtss outbox", "unexpected argument %s: --list takes no file", cli->operands[0]);
	if (!cli->outbox.list && cli->operand_count == 0)
		return options_refuse("dtss outbox", "missing argument: expected FILE or --list");
	if (cli->outbox.list)
		status = list_outboxes(cli, &call);
	else if (cli->outbox.remove)
		status = change_outbox(cli, &call, "/outboxes/remove");
	else if (cli->outbox.accept)
		status = change_outbox(cli, &call, "/outboxes/accept");
	else if (cli->outbox.drop)
		status = change_outbox(cli, &call, "/outboxes/drop");
	else
		status = add_outbox(cli, &call);
	call_fini(&call);
	return status;
}
