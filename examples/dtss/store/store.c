/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <signal.h>
#include <stdio.h>
#include <errno.h>
#include <unistd.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "common/sharing/holder.h"
#include "common/store_address.h"
#include "dtss/store/copy.h"
#include "dtss/store/locate.h"

/* dtss store backup, restore and check. They work on the store's file or on a replica, and need no scheduler. */

#ifdef WITH_SQLITE

#define MESSAGE_MAX 2048
#define WARNINGS_MAX 65536 /* for the names of 200 tokens */

/* Scripts expect one line from backup and check, so the note about files continues it. */
static void print_tasks(const struct dtss_sqlite_summary *summary)
{
	printf(": %llu unfinished and %llu finished tasks; ", (unsigned long long)summary->unfinished,
	       (unsigned long long)summary->finished);
}

int store_hold(const char *path)
{
	char message[MESSAGE_MAX];

	if (holder_take(path, message, sizeof message) != 0) {
		say("%s", message);
		return 0;
	}
	(void)atexit(holder_release); /* A file that stays behind is harmless. */
	return 1;
}

static int store_check(const char *path)
{
	struct dtss_sqlite_summary summary;
	char message[MESSAGE_MAX];

	if (dtss_sqlite_check(path, &summary, message, sizeof message) != 0) {
		say("%s", message);
		return CLI_FAILED;
	}
	printf("%s is intact", path);
	print_tasks(&summary);
	store_print_files_note("checked", NULL);
	return CLI_OK;
}

static int store_backup(const char *name, const char *path, const char *backup)
{
	struct dtss_sqlite_summary summary;
	char message[MESSAGE_MAX];

	if (dtss_sqlite_backup(path, backup, &summary, message, sizeof message) != 0) {
		say("%s", message);
		return CLI_FAILED;
	}
	printf("backed up %s to %s", name, backup);
	print_tasks(&summary);
	store_print_files_note("backed up", strcmp(name, path) == 0 ? path : NULL);
	return CLI_OK;
}

static int store_restore(const struct located *store, const char *backup)
{
	struct dtss_sqlite_summary summary;
	char message[WARNINGS_MAX], *real, *rest;
	int rc;

	if (access(backup, R_OK) != 0) { /* Report this before asking the user to stop the scheduler. */
		say("cannot read the backup %s: %s", backup, strerror(errno));
		return CLI_FAILED;
	}
	rc = dtss_sqlite_restore(store->path, backup, &summary, message, sizeof message);
	if (rc == DTSS_E_BUSY && store->is_own)
		say("%s; run dtss down first", message);
	else if (rc == DTSS_E_BUSY)
		say("%s; stop its scheduler first (one that was started automatically exits %d seconds after its last "
		    "client and task)",
		    message, ALONE_IDLE_MS / 1000);
	else if (rc != 0)
		say("%s", message);
	if (rc != 0)
		return CLI_FAILED;
	for (const char *line = strtok_r(message, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
		output_printf(stderr, "dtss: warning: %s\n", line); /* say() would cut a long list. */
	printf("restored %s from %s", store->path, backup);
	print_tasks(&summary);
	store_print_files_note("restored", store->path);
	printf("new task IDs start at %llu\n", (unsigned long long)summary.next_task);
	real = realpath(store->path, NULL);
	if (summary.kept[0])
		printf("the previous store was kept as %s%s\n", real ? real : store->path, summary.kept);
	free(real);
	return CLI_OK;
}

static int store_replicated(const struct cli *cli, int is_restore, const char *file)
{
	struct copy_store source = { 0 };
	char path[COPY_PATH_MAX];
	int status;

	if (cli->path || cli->url) {
		say("give either --store or %s, not both", cli->path ? "--path" : "--url");
		return CLI_USAGE;
	}
	if (store_is_postgres(cli->store)) {
		(void)refuse_postgres("--store");
		return CLI_USAGE;
	}
	if (!store_has_replica(cli->store)) { /* It may be a mistyped address with a password, so it is not printed. */
		say("invalid --store: expected a redis:// URL or raft:DIR; name a SQLite store with --path FILE");
		return CLI_USAGE;
	}
	if (is_restore)
		return copy_restore(cli->store, file);
	if (copy_parse_store(&source, cli->store, "--store", 0) != 0)
		return CLI_USAGE;
	copy_catch_signals();
	status = source.backend->locate_replica(&source, path) == 0 ? store_backup(source.name, path, file) :
								      CLI_FAILED;
	copy_close_store(&source);
	return status;
}

int command_store(struct cli *cli)
{
	const char *file = cli->operand_count > 0 ? cli->operands[0] : NULL;
	int is_check = (cli->command->flags & COMMAND_CHECKS_STORE) != 0;
	int is_restore = (cli->command->flags & COMMAND_RESTORES_STORE) != 0;
	struct located store;

	if (file && (!file[0] || strcmp(file, "-") == 0)) {
		say("invalid FILE \"%s\": expected the name of a file; standard input and output are not supported",
		    file);
		return CLI_USAGE;
	}
	if (file && store_is_postgres(file)) {
		(void)refuse_postgres("FILE");
		return CLI_USAGE;
	}
	if (file && store_has_replica(file)) {
		(void)refuse_replicated("FILE");
		return CLI_USAGE;
	}
	if (cli->store)
		return store_replicated(cli, is_restore, file);
	if (is_check && file && (cli->path || cli->url)) {
		say("give either FILE or %s, not both", cli->path ? "--path" : "--url");
		return CLI_USAGE;
	}
	if (is_check && file)
		return store_hold(file) ? store_check(file) : CLI_FAILED;
	if (locate_store(cli, is_restore, &store) != 0)
		return CLI_USAGE;
	if (!store_hold(store.path))
		return CLI_FAILED;
	if (is_check)
		return store_check(store.path);
	(void)signal(SIGXFSZ, SIG_IGN); /* A file size limit is then reported, and the temporary file is removed. */
	return is_restore ? store_restore(&store, file) : store_backup(store.path, store.path, file);
}

#else

int command_store(struct cli *cli)
{
	say("dtss %s is not available, because this dtss was built without SQLite", cli->command->name);
	return CLI_FAILED;
}

#endif
