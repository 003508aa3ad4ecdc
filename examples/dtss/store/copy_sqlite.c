/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#ifdef WITH_SQLITE

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A target is built in a temporary directory next to it, and gets its name when it is complete. */

#define NAME_CAP (PATH_LEN_MAX + 64)
#define LOCKED_MS 5000
#define MOVED_FORMAT 6 /* compat 0.9: it does not know the mark "moved", but it refuses this format. */

struct draft {
	char parent[NAME_CAP];
	char dir[NAME_CAP];
	char path[NAME_CAP];
};

static int join(char ret_path[NAME_CAP], const char *path, const char *suffix)
{
	int len = snprintf(ret_path, NAME_CAP, "%s%s", path, suffix);

	return len < 0 || len >= NAME_CAP ? -1 : 0;
}

static int exists(const char *path, const char *suffix)
{
	char name[NAME_CAP];
	struct stat st;

	return join(name, path, suffix) == 0 && lstat(name, &st) == 0;
}

static int fail(const struct copy_store *s, const char *action)
{
	say("%s: cannot %s: %s", s->name, action, strerror(errno));
	return -1;
}

static int set_name(struct copy_store *s)
{
	if (!s->address[0] || strlen(s->address) >= PATH_LEN_MAX) {
		say("invalid store path \"%.80s\": expected 1 to %d bytes", s->address, PATH_LEN_MAX - 1);
		return -1;
	}
	(void)snprintf(s->name, sizeof s->name, "%s", s->address);
	return 0;
}

/* *ret_db must be closed in any case. */
static int connect_file(const char *path, sqlite3 **ret_db)
{
	const int rc = sqlite3_open_v2(path, ret_db, SQLITE_OPEN_READWRITE, NULL);

	return rc == SQLITE_OK ? sqlite3_busy_timeout(*ret_db, LOCKED_MS) : rc;
}

/* Returns the format that the store had before it was marked as moved, or 0 if it has no mark. */
static int format_before_move(sqlite3 *db)
{
	sqlite3_stmt *select = NULL;
	int format = 0;

	if (sqlite3_prepare_v2(db, "SELECT value FROM meta WHERE key = 'moved'", -1, &select, NULL) == SQLITE_OK &&
	    sqlite3_step(select) == SQLITE_ROW)
		format = sqlite3_column_int(select, 0);
	(void)sqlite3_finalize(select);
	return format;
}

int copy_file_is_moved(const char *path)
{
	sqlite3 *db;
	const int is_moved = connect_file(path, &db) == SQLITE_OK && format_before_move(db) != 0;

	(void)sqlite3_close(db);
	return is_moved;
}

/* Safe to delete: the row is only the mark, and the operator has asked for its removal. */
static int write_mark(sqlite3 *db, int is_moved)
{
	static const char add[] = "INSERT OR IGNORE INTO meta SELECT 'moved', user_version FROM pragma_user_version";
	const int format = is_moved ? MOVED_FORMAT : format_before_move(db);
	char pragma[32];
	const int rc = sqlite3_exec(db, is_moved ? add : "DELETE FROM meta WHERE key = 'moved'", NULL, NULL, NULL);

	if (rc != SQLITE_OK || format == 0)
		return rc;
	(void)snprintf(pragma, sizeof pragma, "PRAGMA user_version = %d", format);
	return sqlite3_exec(db, pragma, NULL, NULL, NULL);
}

int copy_file_set_moved(const char *path, int is_moved)
{
	sqlite3 *db;
	int rc = connect_file(path, &db);

	if (rc == SQLITE_OK)
		rc = sqlite3_exec(db, "PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; BEGIN IMMEDIATE", NULL, NULL,
				  NULL);
	if (rc == SQLITE_OK)
		rc = write_mark(db, is_moved);
	if (rc == SQLITE_OK)
		rc = sqlite3_exec(db, "COMMIT", NULL, NULL, NULL);
	if (rc != SQLITE_OK)
		say("%s: cannot change the store: %s", path, sqlite3_errmsg(db));
	(void)sqlite3_close(db);
	return rc == SQLITE_OK ? 0 : -1;
}

static int mark_moved(struct copy_store *source)
{
	return copy_file_set_moved(source->address, 1);
}

static int reopen(struct copy_store *s)
{
	return set_name(s) == 0 && store_hold(s->address) ? copy_file_set_moved(s->address, 0) : -1;
}

static int open_file(struct copy_store *s, const char *path)
{
	char message[COPY_MESSAGE_MAX];
	int rc = dtss_sqlite_open(&s->store, path, message, sizeof message);

	if (rc == DTSS_E_STATE && !copy_file_is_moved(path)) { /* It is a backup, which is restored on the way. */
		s->backend = &copy_backup;
		return s->backend->open_source(s);
	}
	if (rc != 0)
		say("%s%s", message, rc == DTSS_E_BUSY ? "; stop its scheduler first" : "");
	return rc != 0 ? -1 : 0;
}

static int open_source(struct copy_store *source)
{
	int had_old_format = exists(source->address, ".format-2");
	struct stat st;

	if (set_name(source) != 0)
		return -1;
	if (stat(source->address, &st) != 0)
		return fail(source, "open the store");
	if (st.st_size == 0) {
		say("%s: not a store: the file is empty", source->name);
		return -1;
	}
	if (!store_hold(source->address) || open_file(source, source->address) != 0)
		return -1;
	if (!had_old_format && exists(source->address, ".format-2"))
		say("%s was upgraded from release 0.1; the original is %s.format-2", /* data 0.1 */
		    source->name, source->name);
	return 0;
}

static int check_submissions(struct copy_store *source)
{
	char list[NAME_CAP], outbox[NAME_CAP] = "", *real = realpath(source->address, NULL);
	FILE *file = real && join(list, real, ".outboxes") == 0 ? fopen(list, "re") : NULL;
	int error = errno;

	free(real);
	errno = error;
	if (!file)
		return error == ENOENT ? 0 : fail(source, "read the list of outboxes");
	while (!outbox[0] && fgets(outbox, sizeof outbox, file))
		outbox[strcspn(outbox, "\r\n")] = '\0';
	(void)fclose(file);
	if (outbox[0])
		say("%s: this store takes tasks from the outbox %s, but the copy would not; start the "
		    "scheduler, wait until it has processed the outbox's rows, and run dtss outbox --remove "
		    "for each file in dtss outbox --list",
		    source->name, outbox);
	return outbox[0] ? -1 : 0;
}

static int refuse_existing(const struct copy_store *target, const char *suffix)
{
	say("%s%s: the file already exists; %s", target->name, suffix, target->backend->not_empty_hint);
	return -1;
}

static int open_target(struct copy_store *target)
{
	/* SQLite would apply the journal of an earlier database to the new one. */
	static const char *const suffixes[] = { "", "-wal", "-journal" };
	const char *slash = strrchr(target->address, '/');
	struct draft *draft;

	if (set_name(target) != 0)
		return -1;
	for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++)
		if (exists(target->address, suffixes[i]))
			return refuse_existing(target, suffixes[i]);
	draft = calloc(1, sizeof *draft);
	if (!draft)
		return fail(target, "create the store");
	(void)snprintf(draft->parent, sizeof draft->parent, "%.*s/", slash ? (int)(slash - target->address) : 1,
		       slash ? target->address : ".");
	if (join(draft->dir, draft->parent, ".dtss-XXXXXX") != 0 || !mkdtemp(draft->dir) ||
	    join(draft->path, draft->dir, "/copy") != 0) {
		(void)fail(target, "create the store");
		free(draft);
		return -1;
	}
	target->state = draft;
	return open_file(target, draft->path);
}

static int publish(struct copy_store *target)
{
	const struct draft *draft = target->state;
	struct stat parent;

	if (exists(draft->path, "-wal")) {
		say("%s: cannot move the write-ahead log into the file; check the free disk space", target->name);
		return -1;
	}
	if (file_sync(draft->path) != 0)
		return fail(target, "write the file");
	/* Like a restore by root, a copy gives the file to the owner of the directory. */
	if (geteuid() == 0 && stat(draft->parent, &parent) == 0 &&
	    lchown(draft->path, parent.st_uid, parent.st_gid) != 0)
		return fail(target, "change the owner of the file");
	/* Unlike rename(), link() never replaces a file, but not every file system has it. */
	if (link(draft->path, target->address) != 0) {
		const int fd = open(target->address, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

		if (fd < 0)
			return errno == EEXIST ? refuse_existing(target, "") : fail(target, "create the store");
		(void)close(fd);
		/* Safe to overwrite: the target is the empty file that was just created exclusively. */
		if (rename(draft->path, target->address) != 0)
			return fail(target, "create the store");
	}
	return file_sync(draft->parent) != 0 ? fail(target, "sync the directory") : 0;
}

/* Safe to delete: open_target() has made this directory with mkdtemp(). A finished copy has its own name by now. */
static void clean_up(struct copy_store *s)
{
	static const char *const suffixes[] = { "", "-wal", "-shm", ".lock", ".new" };
	struct draft *draft = s->state;
	char path[NAME_CAP];

	if (!draft)
		return;
	for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++)
		if (join(path, draft->path, suffixes[i]) == 0)
			(void)unlink(path);
	(void)rmdir(draft->dir);
	free(draft);
}

const struct copy_backend copy_sqlite = { .open_source = open_source,
					  .open_target = open_target,
					  .check_submissions = check_submissions,
					  .mark_moved = mark_moved,
					  .reopen = reopen,
					  .publish = publish,
					  .clean_up = clean_up,
					  .not_empty_hint = "choose another name or remove it first" };

#else

const struct copy_backend copy_sqlite = { .package = "libsqlite3-dev" };

#endif
