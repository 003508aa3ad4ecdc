/* SPDX-License-Identifier: MIT */
#include "store/replicated/replica.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include "codec/wire.h"

#define FIELD(name) offsetof(struct replica_head, name)
#define SWEEP_BYTES 67108864 /* The output of removed tasks counts towards the size limit, so it must go quickly. */

static const size_t head_fields[] = {
	FIELD(index),    FIELD(stamp_us),       FIELD(epoch),       FIELD(leads),
	FIELD(term),     FIELD(timeline),       FIELD(importing),   FIELD(seq),
	FIELD(hash),     FIELD(written_us),     FIELD(event_bytes), FIELD(bytes_max),
	FIELD(fork_seq), FIELD(fork_fence),     FIELD(fork_epoch),  FIELD(lost),
	FIELD(seen_seq), FIELD(snapshot_index), FIELD(log_bytes),   FIELD(written_index),
};
#define HEAD_FIELDS (sizeof head_fields / sizeof head_fields[0])

/* ---- errors ---- */

static int is_damage(int error)
{
	return error == DTSS_E_CORRUPT || error == DTSS_E_NOT_OURS || error == DTSS_E_REPLACED;
}

static int fail_because(struct replica *r, int error, const char *cause)
{
	r->damaged |= is_damage(error) || error == DTSS_E_IO;
	(void)snprintf(r->problem, sizeof r->problem, "cannot use the replica %.160s: %.70s", r->path, cause);
	return error;
}

int replica_fail(struct replica *r, int error)
{
	return fail_because(r, error,
			    error == DTSS_E_UNKNOWN ? "it is locked, or memory is short" : dtss_strerror(error));
}

static int fail_errno(struct replica *r, const char *action, const char *path)
{
	int number = errno;

	(void)snprintf(r->problem, sizeof r->problem, "cannot %s %.160s: %s", action, path, strerror(number));
	return sqlite_file_error(number);
}

/* ---- statements ---- */

static int run(struct replica *r, uint64_t *ret_number, const char *format, va_list args)
{
	char *sql = sqlite3_vmprintf(format, args);
	sqlite3_stmt *st = NULL;
	int rc = SQLITE_NOMEM;

	if (sql != NULL && ret_number == NULL) {
		rc = sqlite3_exec(r->db->writer, sql, NULL, NULL, NULL);
	} else if (sql != NULL && (rc = sqlite3_prepare_v2(r->db->writer, sql, -1, &st, NULL)) == SQLITE_OK) {
		if (sqlite3_step(st) == SQLITE_ROW)
			*ret_number = (uint64_t)sqlite3_column_int64(st, 0);
		rc = sqlite3_finalize(st);
	}
	sqlite3_free(sql);
	return rc;
}

int replica_exec(struct replica *r, const char *format, ...)
{
	va_list args;
	int rc;

	va_start(args, format);
	rc = run(r, NULL, format, args);
	va_end(args);
	return rc;
}

int replica_number(struct replica *r, uint64_t *ret_number, const char *format, ...)
{
	va_list args;
	int rc;

	*ret_number = 0;
	va_start(args, format);
	rc = run(r, ret_number, format, args);
	va_end(args);
	return rc;
}

int replica_set_epoch(struct replica *r, uint64_t epoch)
{
	uint64_t previous = r->db->group.epoch;

	r->db->group.epoch = r->head.epoch = epoch;
	return sqlite_epoch_put(r->db, previous);
}

/* Safe to delete: the only caller erases an unfinished copy, which has nothing that its source lacks. */
int replica_erase(struct replica *r)
{
	struct sqlite_store *db = r->db;

	sqlite_index_forget(db);
	sqlite_tally_forget(db);
	memset(db->known, 0, SQLITE_KNOWN_MAX * sizeof db->known[0]);
	memset(&db->group.events, 0, sizeof db->group.events);
	r->head.seq = r->head.hash = r->head.bytes_max = db->group.seq = 0;
	return replica_exec(r, "DELETE FROM task; DELETE FROM spec; DELETE FROM attempt; DELETE FROM named;"
			       "DELETE FROM history; DELETE FROM span; DELETE FROM tally; DELETE FROM event;"
			       "DELETE FROM log; DELETE FROM gone; DELETE FROM setting;"
			       "DELETE FROM meta WHERE key IN ('record', 'tally', 'kept');"
			       "UPDATE meta SET value = 0 WHERE key = 'seq'");
}

/* ---- the head ---- */

int replica_head_read(sqlite3 *db, struct replica_head *ret_head)
{
	sqlite3_stmt *st = NULL;
	int rc = sqlite3_prepare_v2(db, "SELECT value FROM meta WHERE key = 'replica'", -1, &st, NULL), result = 0;

	memset(ret_head, 0, sizeof *ret_head);
	if (rc == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW) {
		const void *blob = sqlite3_column_blob(st, 0);
		struct wire_in in = wire_part(blob, (size_t)sqlite3_column_bytes(st, 0));
		const uint8_t *ids = wire_take(&in, REPLICATED_ID_LEN + DTSS_IDENTITY_LEN);

		if (ids != NULL) {
			memcpy(ret_head->log_id, ids, REPLICATED_ID_LEN);
			memcpy(ret_head->identity, ids + REPLICATED_ID_LEN, DTSS_IDENTITY_LEN);
		}
		for (size_t i = 0; i < HEAD_FIELDS && in.left > 0; i++)
			*(uint64_t *)(void *)((char *)ret_head + head_fields[i]) = wire_get64(&in);
		if (in.failed)
			result = DTSS_E_CORRUPT;
		else if (in.left > 0)
			result = DTSS_E_VERSION;
		else
			result = 1;
	}
	if (rc == SQLITE_OK)
		rc = sqlite3_finalize(st);
	return rc == SQLITE_OK ? result : sqlite_error(db, rc);
}

static int head_write(struct replica *r)
{
	uint8_t row[REPLICATED_ID_LEN + DTSS_IDENTITY_LEN + 8 * HEAD_FIELDS];
	struct wire_out out = { row, sizeof row, 0 };
	sqlite3_stmt *st = r->db->statements[STATEMENT_NUMBER_PUT];
	int rc = SQLITE_OK;

	wire_put_bytes(&out, r->head.log_id, REPLICATED_ID_LEN);
	wire_put_bytes(&out, r->head.identity, DTSS_IDENTITY_LEN);
	for (size_t i = 0; i < HEAD_FIELDS; i++)
		wire_put64(&out, *(const uint64_t *)(const void *)((const char *)&r->head + head_fields[i]));
	if (memcmp(r->db->identity, r->head.identity, DTSS_IDENTITY_LEN) != 0 ||
	    memcmp(r->committed.identity, r->head.identity, DTSS_IDENTITY_LEN) != 0)
		rc = sqlite_identity_put(r->db, r->head.identity);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_text(st, 1, "replica", -1, SQLITE_STATIC);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob(st, 2, row, sizeof row, SQLITE_TRANSIENT);
	return rc == SQLITE_OK ? sqlite_run(r->db, STATEMENT_NUMBER_PUT) : rc;
}

/* ---- transactions ---- */

static int measure(struct replica *r)
{
	uint64_t pages, unused = 0;
	int rc = replica_number(r, &pages, "PRAGMA page_count");

	if (rc == SQLITE_OK)
		rc = replica_number(r, &unused, "PRAGMA freelist_count");
	if (rc == SQLITE_OK)
		r->bytes = (pages - unused) * r->page_size;
	return rc;
}

int replica_begin(struct replica *r)
{
	int error = sqlite_group_begin(r->db);

	if (error < 0)
		return replica_fail(r, error);
	r->db->sweep_left = SWEEP_BYTES;
	return DTSS_OK;
}

int replica_rollback(struct replica *r, int rc)
{
	char text[SQLITE_TEXT_MAX];
	int error;

	(void)snprintf(text, sizeof text, "%s", sqlite3_errmsg(r->db->writer)); /* The rollback clears it. */
	r->head = r->committed;
	error = sqlite_group_fail(r->db, rc);
	return rc == SQLITE_ERROR ? fail_because(r, error, text) : replica_fail(r, error);
}

int replica_commit(struct replica *r)
{
	int error, rc = head_write(r);

	if (rc == SQLITE_OK)
		rc = measure(r);
	if (rc != SQLITE_OK)
		return replica_rollback(r, rc);
	error = sqlite_group_commit(r->db);
	if (error == DTSS_OK)
		r->committed = r->head;
	r->head = r->committed;
	return error < 0 ? replica_fail(r, error) : DTSS_OK;
}

int replica_bind(struct replica *r, const uint8_t log_id[REPLICATED_ID_LEN])
{
	int rc, error = replica_begin(r);

	if (error < 0)
		return error;
	memmove(r->head.log_id, log_id, REPLICATED_ID_LEN);
	memcpy(r->head.identity, r->head.log_id, DTSS_IDENTITY_LEN);
	rc = replica_exec(r, "CREATE TABLE member(holder TEXT PRIMARY KEY, url TEXT, epoch INTEGER, seq INTEGER,"
			     " lag_ms INTEGER, release INTEGER, state INTEGER, seen_us INTEGER) WITHOUT ROWID;"
			     "CREATE TABLE setting(name TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID");
	r->db->vfs.lazy = 0;
	error = rc == SQLITE_OK ? replica_commit(r) : replica_rollback(r, rc);
	r->db->vfs.lazy = 1;
	r->bound |= error == DTSS_OK;
	return error;
}

/* ---- the file ---- */

void replica_name(const struct replica *r, const char *suffix, char ret_path[SQLITE_NAME_MAX])
{
	(void)snprintf(ret_path, SQLITE_NAME_MAX, "%s%s", r->path, suffix);
}

static void close_file(struct replica *r)
{
	if (r->db != NULL)
		r->db->base.ops->close(&r->db->base);
	r->db = NULL;
}

/* A file that was used as a SQLite store, or restored from a backup, no longer matches its head. */
static int load_head(struct replica *r)
{
	const struct sqlite_store *db = r->db;
	struct replica_head head;
	int rc, found = replica_head_read(db->writer, &head);

	if (found < 0)
		return replica_fail(r, found);
	if (!found && db->head.epoch > 0) {
		(void)snprintf(r->problem, sizeof r->problem,
			       "%.160s is a SQLite store and not a replica; move it, or use another state directory",
			       r->path);
		return DTSS_E_CONFLICT;
	}
	r->head = r->committed = head;
	r->bound = found;
	if (found && (head.epoch != db->head.epoch || head.seq != db->head.seq ||
		      memcmp(head.identity, db->identity, DTSS_IDENTITY_LEN) != 0))
		return replica_fail(r, DTSS_E_CORRUPT);
	rc = replica_number(r, &r->page_size, "PRAGMA page_size");
	if (rc == SQLITE_OK)
		rc = measure(r);
	return rc == SQLITE_OK ? DTSS_OK : replica_fail(r, sqlite_error(db->writer, rc));
}

static int open_file(struct replica *r)
{
	struct dtss_store *store;
	int error = dtss_sqlite_open(&store, r->path, r->problem, sizeof r->problem);

	if (error == DTSS_OK) {
		r->db = (struct sqlite_store *)store;
		r->db->vfs.lazy = 1;
		error = load_head(r);
	}
	r->damaged = error < 0;
	return error;
}

/* The file is closed. Its write-ahead log remains only if another process is reading it, and must then move with it. */
static int set_aside(struct replica *r)
{
	char kept[SQLITE_NAME_MAX], kept_wal[SQLITE_NAME_MAX], name[SQLITE_NAME_MAX];
	int fd = open(r->path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? DTSS_OK : fail_errno(r, "set aside", r->path);
	(void)fsync(fd); /* Commits were not synced. The file is worth keeping even if this fails. */
	(void)close(fd);
	replica_name(r, REPLICA_AHEAD, kept);
	replica_name(r, REPLICA_AHEAD "-wal", kept_wal);
	replica_name(r, REPLICA_AHEAD "-shm", name);
	if (sqlite_beside_vacate(kept) < 0)
		return fail_errno(r, "rename", kept);
	/* Safe to delete, and to overwrite: the name is free now, so an index or a log beside it belongs to no database. */
	(void)unlink(name);
	(void)unlink(kept_wal);
	if (rename(r->path, kept) < 0)
		return fail_errno(r, "set the replica aside as", kept);
	replica_name(r, "-wal", name);
	(void)rename(name, kept_wal);
	return DTSS_OK;
}

int replica_replace(struct replica *r, const char *path)
{
	static const char *const suffixes[] = { "-wal", "-shm", "-wal.stale" };
	const struct replica_head old = r->committed;
	const int was_bound = r->bound;
	char name[SQLITE_NAME_MAX];
	int error;

	r->damaged = 1;
	close_file(r);
	if (r->is_ahead && (error = set_aside(r)) < 0)
		return error;
	r->is_ahead = 0;
	/*
	 * Safe to delete: the replica is derived from the log, which the caller has just found intact, and a replica
	 * that is known to have more than the log has been set aside.
	 */
	for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
		replica_name(r, suffixes[i], name);
		if (unlink(name) < 0 && errno != ENOENT)
			return fail_errno(r, "remove", name);
	}
	if (path != NULL ? rename(path, r->path) < 0 : unlink(r->path) < 0 && errno != ENOENT)
		return fail_errno(r, "replace", r->path);
	if (fsync(r->dir_fd) < 0)
		return fail_errno(r, "sync the directory of", r->path);
	error = open_file(r);
	if (error == DTSS_OK && was_bound && !r->bound)
		error = replica_bind(r, old.log_id);
	if (error < 0) {
		r->head = r->committed = old;
		r->bound = was_bound;
		r->damaged = 1;
	}
	return error;
}

static int lock_directory(struct replica *r, const char *state_dir)
{
	char real[SQLITE_FILE_PATH_MAX];

	if (mkdir(state_dir, 0700) < 0 && errno != EEXIST)
		return fail_errno(r, "create the state directory", state_dir);
	r->dir_fd = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (r->dir_fd < 0 || realpath(state_dir, real) == NULL)
		return fail_errno(r, "open the state directory", state_dir);
	if (snprintf(r->path, sizeof r->path, "%s/" REPLICA_FILE, real) >= (int)sizeof r->path) {
		errno = ENAMETOOLONG;
		return fail_errno(r, "open the state directory", state_dir);
	}
	if (flock(r->dir_fd, LOCK_EX | LOCK_NB) == 0)
		return DTSS_OK;
	if (errno != EWOULDBLOCK)
		return fail_errno(r, "lock the state directory", real);
	(void)snprintf(r->problem, sizeof r->problem,
		       "the state directory %.140s is in use; give each scheduler its own --state-dir", real);
	return DTSS_E_BUSY;
}

int replica_open(struct replica *r, const char *state_dir)
{
	int error = lock_directory(r, state_dir);

	if (error == DTSS_OK) /* If the file was removed, its write-ahead log must go too. */
		error = access(r->path, F_OK) == 0 ? open_file(r) : replica_replace(r, NULL);
	return r->damaged && is_damage(error) ? DTSS_OK : error;
}

void replica_close(struct replica *r)
{
	close_file(r);
	if (r->dir_fd >= 0)
		(void)close(r->dir_fd);
	r->dir_fd = -1;
}
