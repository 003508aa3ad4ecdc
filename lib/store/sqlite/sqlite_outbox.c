/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "store/sqlite/sqlite_snapshot.h"

/*
 * dtssd keeps two files next to a store: the list of its outboxes, and a ledger of the rows that have become tasks. A backup
 * carries them as the tables outbox_list, outbox_accounts, outbox_entries and outbox_holds, and a restore turns those into
 * files again.
 */
#define OUTBOX_LIST ".outboxes"
#define OUTBOX_LINE_MAX (SQLITE_FILE_PATH_MAX + 2)

static int outbox_run(const struct sqlite_snapshot *copy, char *sql)
{
	int rc = sql != NULL ? sqlite3_exec(copy->db, sql, NULL, NULL, NULL) : SQLITE_NOMEM;

	sqlite3_free(sql);
	return rc == SQLITE_OK ? DTSS_OK : sqlite_snapshot_fail(copy, rc);
}

static int outbox_has_table(const struct sqlite_snapshot *copy, const char *schema, const char *name)
{
	return sqlite3_table_column_metadata(copy->db, schema, name, NULL, NULL, NULL, NULL, NULL, NULL) == SQLITE_OK;
}

/* ---- the list ---- */

/* Root may be reading in another user's directory, so links are not followed. */
static FILE *outbox_list_open(const char *store)
{
	char path[SQLITE_NAME_MAX];
	FILE *list;
	int fd;

	(void)snprintf(path, sizeof path, "%s" OUTBOX_LIST, store);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	list = fd >= 0 ? fdopen(fd, "r") : NULL;
	if (list == NULL && fd >= 0)
		(void)close(fd);
	return list;
}

static int outbox_list_next(FILE *list, char ret_line[OUTBOX_LINE_MAX])
{
	while (fgets(ret_line, OUTBOX_LINE_MAX, list) != NULL) {
		ret_line[strcspn(ret_line, "\r\n")] = '\0';
		if (ret_line[0] != '\0')
			return 1;
	}
	return 0;
}

static int outbox_is_listed(const char *store, const char *outbox)
{
	char line[OUTBOX_LINE_MAX];
	FILE *list = outbox_list_open(store);
	int found = 0;

	if (list == NULL)
		return errno == EACCES;
	while (!found && outbox_list_next(list, line))
		found = strcmp(line, outbox) == 0;
	(void)fclose(list);
	return found;
}

/* Adds the outboxes of a store to those that the copy has, or replaces them. A store without a list changes nothing. */
static int outbox_list_embed(const struct sqlite_snapshot *copy, const struct sqlite_message *store, int replace)
{
	char line[OUTBOX_LINE_MAX];
	FILE *list = outbox_list_open(store->path);
	int error;

	if (list == NULL)
		return errno == ENOENT ? DTSS_OK : sqlite_file_say(store, "cannot read the list of outboxes");
	/* Safe to overwrite: this changes only the temporary copy, and the list file is the original. */
	error = outbox_run(copy, sqlite3_mprintf("CREATE TABLE IF NOT EXISTS outbox_list(path TEXT UNIQUE, store TEXT);"
						 "DELETE FROM outbox_list WHERE %d",
						 replace));
	while (error == DTSS_OK && outbox_list_next(list, line))
		error = outbox_run(copy, sqlite3_mprintf("REPLACE INTO outbox_list VALUES(%Q, %Q)", line, store->path));
	if (error == DTSS_OK && ferror(list))
		error = sqlite_file_say(store, "cannot read the list of outboxes");
	(void)fclose(list);
	return error;
}

/* Two schedulers would take rows from each other, so an outbox stays with the store that is using it. */
static int outbox_list_print(const struct sqlite_snapshot *copy, int fd)
{
	sqlite3_stmt *st;
	int error = DTSS_OK,
	    rc = sqlite3_prepare_v2(copy->db, "SELECT path, store FROM outbox_list ORDER BY rowid", -1, &st, NULL);

	if (rc != SQLITE_OK)
		return sqlite_snapshot_fail(copy, rc);
	while (error == DTSS_OK && sqlite3_step(st) == SQLITE_ROW) {
		const char *outbox = (const char *)sqlite3_column_text(st, 0);
		const char *store = (const char *)sqlite3_column_text(st, 1);

		if (outbox == NULL || store == NULL)
			error = sqlite_snapshot_fail(copy, SQLITE_CORRUPT);
		else if (strcmp(store, copy->message->path) != 0 && outbox_is_listed(store, outbox))
			(void)sqlite_say(
				copy->message, DTSS_OK,
				"skipped the outboxes that the store %s still uses, such as %s; to move an outbox, "
				"run dtss outbox --remove on that store, then dtss outbox on this store",
				store, outbox);
		else if (dprintf(fd, "%s\n", outbox) < 0)
			error = sqlite_file_say(copy->message, "cannot write the list of outboxes");
	}
	rc = sqlite3_finalize(st);
	return rc == SQLITE_OK || error < 0 ? error : sqlite_snapshot_fail(copy, rc);
}

/* ---- the ledger ---- */

/* Returns 1 if the store has a ledger with tables. Without a WAL, it is read as immutable if its directory is read-only. */
static int outbox_ledger_attach(struct sqlite_snapshot *copy, const char *store)
{
	char path[SQLITE_NAME_MAX], uri[SQLITE_URI_MAX];
	uint64_t count = 0;
	int error, immutable;

	if (sqlite_beside_size(store, SQLITE_OUTBOX_LEDGER) <= 0)
		return 0;
	(void)snprintf(path, sizeof path, "%.*s/", (int)(strrchr(store, '/') - store), store);
	immutable = sqlite_beside_size(store, SQLITE_OUTBOX_LEDGER "-wal") < 0 && access(path, W_OK) < 0;
	(void)snprintf(path, sizeof path, "%s" SQLITE_OUTBOX_LEDGER, store);
	sqlite_snapshot_uri(path, immutable ? "?immutable=1" : "", uri);
	error = outbox_run(copy, sqlite3_mprintf("ATTACH %Q AS ledger", uri));
	if (error == DTSS_OK)
		error = sqlite_verify_pages(copy, "ledger");
	if (error == DTSS_OK)
		error = sqlite_snapshot_number(copy, "SELECT count(*) FROM ledger.sqlite_master", &count);
	return error < 0 ? error : count > 0;
}

/* The ledger is read after the store. It may name newer tasks, whose rows have to be submitted again. */
static int outbox_ledger_embed(const struct sqlite_snapshot *copy)
{
	/* Safe to overwrite: this changes only the temporary copy, and the ledger is the original. */
	int error =
		outbox_run(copy, sqlite3_mprintf("DROP TABLE IF EXISTS main.outbox_accounts;"
						 "DROP TABLE IF EXISTS main.outbox_holds;"
						 "DROP TABLE IF EXISTS main.outbox_entries;"
						 "CREATE TABLE main.outbox_accounts AS SELECT * FROM ledger.outboxes;"
						 "CREATE TABLE main.outbox_entries AS SELECT * FROM ledger.entries"
						 " WHERE task_id IS NULL OR task_id < %lld",
						 (long long)copy->meta.next_task));

	if (error < 0 || !outbox_has_table(copy, "ledger", "holds")) /* data 0.9: its ledgers hold no rows. */
		return error;
	return outbox_run(copy, sqlite3_mprintf("CREATE TABLE main.outbox_holds AS SELECT * FROM ledger.holds"));
}

/* dtssd's outbox_ledger.c defines these tables, and adds their index. */
static int outbox_ledger_write(const struct sqlite_snapshot *copy, const char *path)
{
	int error = outbox_run(
		copy,
		sqlite3_mprintf(
			"ATTACH %Q AS restored;"
			"CREATE TABLE restored.outboxes(number INTEGER PRIMARY KEY, path TEXT NOT NULL UNIQUE, "
			"position INTEGER NOT NULL DEFAULT 0, forgotten_id INTEGER NOT NULL DEFAULT 0, "
			"forgotten_created REAL NOT NULL DEFAULT 0);"
			"CREATE TABLE restored.entries(ref TEXT NOT NULL, id INTEGER NOT NULL, outbox INTEGER NOT NULL, "
			"created REAL NOT NULL, task_id INTEGER, error TEXT, task TEXT, payload BLOB, UNIQUE(ref, id));"
			"INSERT INTO restored.outboxes SELECT * FROM main.outbox_accounts;"
			"INSERT INTO restored.entries SELECT * FROM main.outbox_entries;"
			"DROP TABLE main.outbox_accounts; DROP TABLE main.outbox_entries",
			path));

	if (error < 0 || !outbox_has_table(copy, "main", "outbox_holds"))
		return error;
	return outbox_run(
		copy,
		sqlite3_mprintf(
			"CREATE TABLE restored.holds(outbox INTEGER PRIMARY KEY, "
			"held_before REAL NOT NULL, decision INTEGER NOT NULL DEFAULT 0);"
			"INSERT INTO restored.holds SELECT * FROM main.outbox_holds; DROP TABLE main.outbox_holds"));
}

/* ---- both ---- */

int sqlite_outbox_embed(const struct sqlite_snapshot *copy, const struct sqlite_message *source)
{
	char path[SQLITE_NAME_MAX];
	struct sqlite_message ledger = { source->text, source->cap, path };
	struct sqlite_snapshot reader = *copy;
	int result = outbox_list_embed(copy, source, 1);

	(void)snprintf(path, sizeof path, "%s" SQLITE_OUTBOX_LEDGER, source->path);
	reader.message = &ledger;
	if (result == DTSS_OK)
		result = outbox_ledger_attach(&reader, source->path);
	return result == 1 ? outbox_ledger_embed(copy) : result;
}

static int outbox_list_extract(const struct sqlite_snapshot *copy, struct sqlite_outbox_files *files)
{
	int error, fd = sqlite_copy_create(copy->message, files->list);

	if (fd < 0)
		return fd;
	error = outbox_list_print(copy, fd);
	sqlite_beside_give(fd, copy->message->path, 1);
	if (error == DTSS_OK && sqlite_file_sync(fd) < 0)
		error = sqlite_file_say(copy->message, "cannot write the list of outboxes");
	(void)close(fd);
	/* Safe to delete: this changes only the temporary copy, and the backup keeps its list. */
	return error < 0 ? error : outbox_run(copy, sqlite3_mprintf("DROP TABLE main.outbox_list"));
}

int sqlite_outbox_extract(const struct sqlite_snapshot *copy, struct sqlite_outbox_files *files)
{
	const struct sqlite_message *store = copy->message;
	struct sqlite_message quiet = { NULL, 0, store->path };
	struct sqlite_snapshot reader = *copy;
	int error = outbox_list_embed(copy, store, 0);

	/* A copy that was made by other means has no ledger. The store's own is the best substitute, unless it is damaged. */
	reader.message = &quiet;
	if (error == DTSS_OK && !outbox_has_table(copy, "main", "outbox_entries") &&
	    outbox_ledger_attach(&reader, store->path) == 1)
		error = outbox_ledger_embed(copy);
	if (error == DTSS_OK && outbox_has_table(copy, "main", "outbox_list"))
		error = outbox_list_extract(copy, files);
	if (error < 0 || !outbox_has_table(copy, "main", "outbox_entries"))
		return error;
	files->ledger_fd = sqlite_copy_create(store, files->ledger);
	return files->ledger_fd < 0 ? files->ledger_fd : outbox_ledger_write(copy, files->ledger);
}

static int outbox_rename(const char *from, const char *store, const char *suffix)
{
	char to[SQLITE_NAME_MAX];

	(void)snprintf(to, sizeof to, "%s%s", store, suffix);
	return from[0] == '\0' ? 0 : rename(from, to);
}

/* Safe to overwrite: the restore has kept the old ledger under another name, and the new list includes the old one. */
int sqlite_outbox_place(const char *store, const struct sqlite_outbox_files *files)
{
	if (files->ledger_fd >= 0)
		sqlite_beside_give(files->ledger_fd, store, 1);
	if (outbox_rename(files->ledger, store, SQLITE_OUTBOX_LEDGER) < 0 ||
	    outbox_rename(files->list, store, OUTBOX_LIST) < 0)
		return -1;
	return sqlite_file_sync_directory(store);
}
