/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "store/sqlite/sqlite_snapshot.h"

/* A backup is written under a temporary name, and gets its own when it is complete and synced. */

/* The name is short and does not include the target's, so that no pattern that matches backups matches it. */
int sqlite_copy_create(const struct sqlite_message *target, char ret_path[SQLITE_NAME_MAX])
{
	const char *path = target->path;
	int fd;

	(void)snprintf(ret_path, SQLITE_NAME_MAX, "%.*s/.dtss-XXXXXX", (int)(strrchr(path, '/') - path), path);
	fd = mkostemp(ret_path, O_CLOEXEC);
	if (fd >= 0)
		return fd;
	ret_path[0] = '\0';
	return sqlite_file_say(target, "cannot create a file in this directory");
}

static int backup_create(struct sqlite_copy *copy)
{
	int fd;

	/* Safe to delete: this call made the file with mkostemp(). The source has changed and is read again. */
	if (copy->path[0] != '\0')
		(void)unlink(copy->path);
	fd = sqlite_copy_create(copy->target, copy->path);
	if (fd < 0)
		return fd;
	(void)close(fd); /* Nothing was written to it. */
	return DTSS_OK;
}

static int backup_copy(struct sqlite_snapshot *from, void *ctx)
{
	struct sqlite_copy *copy = ctx;
	int rc, error = sqlite_verify(from);
	uint64_t can_shrink = 0;
	char *sql;

	if (error == DTSS_OK)
		error = sqlite_snapshot_number(from, "PRAGMA auto_vacuum", &can_shrink);
	if (error == DTSS_OK)
		error = backup_create(copy);
	if (error < 0)
		return error;
	copy->newest_ns = from->newest_ns;
	/* The pragma converts the copy. On a source that needs no conversion, it would try to write. */
	sql = sqlite3_mprintf("COMMIT; %s VACUUM INTO %Q", can_shrink ? "" : "PRAGMA auto_vacuum=INCREMENTAL;",
			      copy->path);
	rc = sql != NULL ? sqlite3_exec(from->db, sql, NULL, NULL, NULL) : SQLITE_NOMEM;
	sqlite3_free(sql);
	if (rc == SQLITE_OK)
		return DTSS_OK;
	return sqlite_say(copy->target, sqlite_error(from->db, rc), "cannot copy %s: %s", from->message->path,
			  sqlite3_errmsg(from->db));
}

static int backup_embed(struct sqlite_snapshot *copy, void *source)
{
	return sqlite_outbox_embed(copy, source);
}

int sqlite_copy_make(const struct sqlite_message *source, struct sqlite_copy *copy)
{
	char journal[SQLITE_NAME_MAX + 8];
	struct sqlite_message from = *source;
	int error = sqlite_snapshot_read(source, backup_copy, copy);

	/* Safe to delete: the journal belongs to this call's temporary file. SQLite leaves it after a write error. */
	if (error < 0 && copy->path[0] != '\0' && snprintf(journal, sizeof journal, "%s-journal", copy->path) > 0)
		(void)unlink(journal);
	return error < 0 ? error : sqlite_snapshot_change(copy->target, copy->path, backup_embed, &from);
}

static int backup_seal(struct sqlite_snapshot *copy, void *summary)
{
	int error = sqlite_verify_seal(copy);

	return error < 0 ? error : sqlite_snapshot_summary(copy, summary);
}

static int backup_exists(const struct sqlite_message *target)
{
	return sqlite_say(target, DTSS_E_CONFLICT, "the file already exists; choose another name or remove it first");
}

/* A scheduler deletes or overwrites the files with these names. */
static int backup_check_target(const char *store, const struct sqlite_message *target)
{
	static const char *const suffixes[] = { "-wal",
						"-shm",
						"-journal",
						".new",
						".lock",
						".sock",
						".log",
						".trace",
						".outboxes",
						".outboxes.new",
						".outboxes.db",
						".outboxes.db-wal",
						".outboxes.db-shm",
						".outboxes.db-journal",
						"-wal.stale",
						".format-2" };
	size_t i, len = strlen(store);
	struct stat st;

	if (lstat(target->path, &st) == 0)
		return backup_exists(target);
	for (i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++)
		if (strncmp(target->path, store, len) == 0 && strcmp(target->path + len, suffixes[i]) == 0)
			return sqlite_say(
				target, DTSS_E_INVALID,
				"one of the store's own files uses this name; choose another name for the backup");
	return DTSS_OK;
}

/* Safe to overwrite: rename() replaces only the empty file that this function has created exclusively. */
static int backup_rename(const char *path, const char *target)
{
	const int fd = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error;

	if (fd < 0)
		return -1;
	(void)close(fd);
	if (rename(path, target) == 0)
		return 0;
	error = errno;
	(void)unlink(target);
	errno = error;
	return -1;
}

/* Unlike rename(), link() never replaces a file, but not every file system has it. */
static int backup_place(const struct sqlite_message *target, const char *path)
{
	if (link(path, target->path) == 0)
		(void)unlink(path); /* Safe to delete: the backup now has its final name too. */
	else if (backup_rename(path, target->path) < 0)
		return errno == EEXIST ? backup_exists(target) : sqlite_file_say(target, "cannot create the backup");
	return sqlite_file_sync_directory(target->path) < 0 ? sqlite_file_say(target, "cannot sync the directory") :
							      DTSS_OK;
}

int dtss_sqlite_backup(const char *path, const char *backup, struct dtss_sqlite_summary *ret_summary, char *message,
		       size_t message_cap)
{
	char real_store[SQLITE_FILE_PATH_MAX], real_backup[SQLITE_FILE_PATH_MAX];
	struct sqlite_message source = { message, message_cap, path }, target = { message, message_cap, backup };
	struct sqlite_copy copy = { .target = &target };
	int error = sqlite_file_resolve(&source, path, real_store);

	if (error == DTSS_OK)
		error = sqlite_file_resolve(&target, backup, real_backup);
	if (error < 0)
		return error;
	source.path = real_store;
	target.path = real_backup;
	error = backup_check_target(real_store, &target);
	if (error == DTSS_OK)
		error = sqlite_copy_make(&source, &copy);
	if (error == DTSS_OK)
		error = sqlite_snapshot_change(&target, copy.path, backup_seal, ret_summary);
	if (error == DTSS_OK)
		error = backup_place(&target, copy.path);
	if (error < 0 && copy.path[0] != '\0')
		(void)unlink(copy.path); /* Safe to delete: it is this call's temporary file. */
	return error;
}
