/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "store/replicated/replicated.h"
#include "store/sqlite/sqlite_snapshot.h"

/*
 * A snapshot is a copy of the replica's file without its free pages. One is due when the uncompressed log has grown by a multiple
 * of the replica's size, so its cost per entry is constant.
 * The log is trimmed only up to the previous snapshot, so that a member that is still installing that one can go on.
 */
#define INTERVAL_BYTES_MIN 134217728
#define INTERVAL_SIZES 4
#define INTERVAL_US_MAX UINT64_C(3600000000) /* while a server's log has batches, which may belong to removed tasks */
#define CHECK_STEPS 100000 /* instructions of SQLite between two looks at whether the store is closing */

#define RECORDS_SQL                                                                                                    \
	"SELECT data FROM spec UNION ALL SELECT data FROM task UNION ALL SELECT first FROM task"                       \
	" UNION ALL SELECT data FROM history UNION ALL SELECT first FROM history UNION ALL SELECT data FROM attempt"   \
	" UNION ALL SELECT data FROM named UNION ALL SELECT value FROM meta WHERE key = 'record'"

struct snapshot {
	struct repl_store *store;
	char path[SQLITE_NAME_MAX];
	struct replica_head head;
};

static int is_closing(void *store)
{
	return !repl_pause(store, 0);
}

static int fail_errno(struct repl_lane *lane, const char *action, const char *path)
{
	return repl_fail(lane, DTSS_E_AGAIN, "cannot %s the snapshot %.160s: %s", action, path, strerror(errno));
}

/* ---- checking: a snapshot replaces the log, so damage in it would be permanent ---- */

static int check_records(const struct sqlite_snapshot *file)
{
	uint8_t unpacked[SQLITE_PACKED_ROOM];
	struct dtss_record record;
	sqlite3_stmt *st = NULL;
	int error = DTSS_OK, rc = sqlite3_prepare_v2(file->db, RECORDS_SQL, -1, &st, NULL);

	while (rc == SQLITE_OK && error == DTSS_OK && sqlite3_step(st) == SQLITE_ROW) {
		const uint8_t *row = sqlite3_column_blob(st, 0);
		size_t len = (size_t)sqlite3_column_bytes(st, 0);
		size_t unpacked_len = row != NULL ? sqlite_unpack_record(row, len, unpacked) : 0;

		if (row != NULL)
			error = dtss_record_peek(unpacked_len > 0 ? unpacked : row,
						 unpacked_len > 0 ? unpacked_len : len, &record);
	}
	if (rc == SQLITE_OK)
		rc = sqlite3_finalize(st);
	if (error < 0)
		return sqlite_say(file->message, error, "cannot read a record: %s", dtss_strerror(error));
	return rc == SQLITE_OK ? DTSS_OK : sqlite_snapshot_fail(file, rc);
}

static int check_pages(struct sqlite_snapshot *file, struct repl_store *s)
{
	sqlite3_progress_handler(file->db, CHECK_STEPS, is_closing, s);
	return sqlite_verify_pages(file, "main");
}

static int check_file(struct sqlite_snapshot *file, void *ctx)
{
	struct snapshot *snapshot = ctx;
	int error = check_pages(file, snapshot->store);

	if (error == DTSS_OK)
		error = check_records(file);
	if (error == DTSS_OK)
		error = sqlite_verify_chunks(file);
	if (error < 0)
		return error;
	error = replica_head_read(file->db, &snapshot->head);
	if (error == 0)
		error = DTSS_E_CORRUPT;
	return error < 0 ? sqlite_say(file->message, error, "%s", dtss_strerror(error)) : DTSS_OK;
}

static int check(struct repl_lane *lane, struct snapshot *snapshot)
{
	const struct sqlite_message message = { lane->call.problem, sizeof lane->call.problem, snapshot->path };

	return sqlite_snapshot_read(&message, check_file, snapshot);
}

/* ---- storing ---- */

/* A full server takes no more batches, so its log would never grow enough. A snapshot makes room there. */
static int frees_server(const struct repl_store *s)
{
	if (s->log->ops->local_copies)
		return 0;
	if (s->full_problem[0] != '\0')
		return s->head.written_index > s->full_index;
	return s->head.written_index > s->trim_index && s->head.stamp_us > s->snapshot_us + INTERVAL_US_MAX;
}

uint64_t repl_snapshot_interval(const struct repl_store *s)
{
	uint64_t interval = s->bytes > INTERVAL_BYTES_MIN / INTERVAL_SIZES ? s->bytes * INTERVAL_SIZES :
									     INTERVAL_BYTES_MIN;
	uint64_t half = repl_bytes_max(s, &s->head) / 2;

	return interval < half ? interval : half;
}

int repl_snapshot_is_due(const struct repl_store *s)
{
	const int may_store = s->leading || s->log->ops->local_copies;

	if (!repl_is_current(s) || !may_store || s->head.index <= s->snapshot_index)
		return 0;
	return s->wants_snapshot || s->head.log_bytes >= repl_snapshot_interval(s) || frees_server(s);
}

/*
 * The source is in a read transaction, so the replica can go on meanwhile. Its pages are checked first, because a rebuilt copy of
 * a damaged tree could lack rows and still be well-formed.
 */
static int copy_file(struct sqlite_snapshot *from, void *ctx)
{
	const struct snapshot *snapshot = ctx;
	int rc, error = check_pages(from, snapshot->store);
	char *sql;

	if (error < 0)
		return error;
	/* Safe to overwrite: it is the temporary file that create_file() has made for this snapshot. */
	if (truncate(snapshot->path, 0) < 0) /* This function may be called twice. */
		return sqlite_file_say(from->message, "cannot copy the replica for a snapshot");
	sql = sqlite3_mprintf("COMMIT; PRAGMA synchronous=OFF; VACUUM INTO %Q", snapshot->path);
	rc = sql != NULL ? sqlite3_exec(from->db, sql, NULL, NULL, NULL) : SQLITE_NOMEM;
	sqlite3_free(sql);
	if (rc == SQLITE_OK)
		return DTSS_OK;
	return sqlite_say(from->message, sqlite_error(from->db, rc), "cannot copy the replica for a snapshot: %s",
			  rc == SQLITE_NOMEM ? sqlite3_errstr(rc) : sqlite3_errmsg(from->db));
}

/*
 * Safe to delete: the state directory is locked, and both temporary names hold only copies of the replica or the
 * log.
 */
static int create_file(const char *path)
{
	(void)unlink(path);
	return open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

static int make_copy(struct repl_lane *lane, struct snapshot *snapshot)
{
	struct repl_store *s = lane->store;
	const struct sqlite_message source = { lane->call.problem, sizeof lane->call.problem, s->replica.path };
	int error;

	(void)pthread_mutex_lock(&s->file_lock);
	error = sqlite_snapshot_read(&source, copy_file, snapshot);
	if (error == DTSS_OK)
		error = check(lane, snapshot);
	if (error == DTSS_E_CORRUPT || error == DTSS_E_NOT_OURS) {
		(void)pthread_mutex_lock(&s->replica_lock);
		error = repl_replica_failed(lane, replica_fail(&s->replica, DTSS_E_CORRUPT));
		(void)pthread_mutex_unlock(&s->replica_lock);
	} else if (error < 0) {
		error = DTSS_E_AGAIN;
	}
	(void)pthread_mutex_unlock(&s->file_lock);
	return error;
}

static void note_stored(struct repl_store *s, const struct replica_head *stored, const struct replicated_snapshot *put,
			int was_full)
{
	struct replica_head *head = &s->replica.head;

	(void)pthread_mutex_lock(&s->replica_lock);
	if (head->snapshot_index < stored->index) {
		head->log_bytes -= stored->log_bytes < head->log_bytes ? stored->log_bytes : head->log_bytes;
		head->snapshot_index = stored->index;
		s->replica.committed = *head; /* The next transaction stores it. */
	}
	(void)pthread_mutex_lock(&s->base.lock);
	s->trim_index = put->trim_index;
	s->full_index = was_full ? stored->index : s->full_index;
	s->snapshot_index = stored->index;
	s->wants_snapshot = 0;
	s->snapshot_us = stored->stamp_us;
	s->head.log_bytes = head->log_bytes;
	(void)pthread_mutex_unlock(&s->base.lock);
	(void)pthread_mutex_unlock(&s->replica_lock);
}

int repl_snapshot(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	struct snapshot snapshot = { .store = s };
	struct replicated_snapshot put = { 0 };
	struct stat st = { 0 };
	int error, was_full;

	(void)pthread_mutex_lock(&s->base.lock);
	was_full = s->full_problem[0] != '\0';
	put.term = s->log->ops->local_copies ? 0 : s->term;
	put.trim_index = s->snapshot_index;
	(void)pthread_mutex_unlock(&s->base.lock);
	replica_name(&s->replica, REPL_UPLOAD, snapshot.path);
	put.fd = create_file(snapshot.path);
	if (put.fd < 0)
		return fail_errno(lane, "create", snapshot.path);
	error = make_copy(lane, &snapshot);
	if (error == DTSS_OK && fstat(put.fd, &st) < 0)
		error = fail_errno(lane, "read", snapshot.path);
	(void)unlink(snapshot.path); /* Safe to delete: it is our temporary file, and put.fd keeps it readable. */
	put.index = snapshot.head.index;
	put.size = (uint64_t)st.st_size;
	if (error == DTSS_OK) /* The replica may have been replaced by an older one meanwhile. */
		error = put.index > put.trim_index ? s->log->ops->put_snapshot(s->log, &lane->call, &put) :
						     DTSS_E_AGAIN;
	if (error == DTSS_OK)
		note_stored(s, &snapshot.head, &put, was_full);
	(void)close(put.fd);
	return error;
}

/* ---- installing ---- */

/* Leaves snapshot->head zero if the log has no snapshot. */
static int download(struct repl_lane *lane, struct snapshot *snapshot)
{
	struct repl_store *s = lane->store;
	struct stat st = { 0 };
	int error, fd = create_file(snapshot->path);

	if (fd < 0)
		return fail_errno(lane, "create", snapshot->path);
	error = s->log->ops->get_snapshot(s->log, &lane->call, fd);
	if (error == DTSS_OK && (fsync(fd) < 0 || fstat(fd, &st) < 0))
		error = fail_errno(lane, "write", snapshot->path);
	(void)close(fd);
	if (error < 0 || st.st_size == 0)
		return error;
	error = check(lane, snapshot);
	if (error == DTSS_E_CORRUPT || error == DTSS_E_NOT_OURS)
		return repl_fail(lane, DTSS_E_CORRUPT,
				 "the snapshot in %s is corrupt; run dtss store restore with the replica of another "
				 "scheduler, or with a backup",
				 s->log->ops->title);
	return error < 0 && error != DTSS_E_VERSION ? DTSS_E_AGAIN : error;
}

static void warn_of_damage(const struct repl_store *s)
{
	char message[SQLITE_NAME_MAX + 128];

	if (s->log->warn == NULL)
		return;
	(void)snprintf(message, sizeof message,
		       "the replica %s was damaged; rebuilding it from the log; check the disk", s->replica.path);
	s->log->warn(s->log->warn_ctx, message);
}

static int replace(struct repl_lane *lane, const struct snapshot *snapshot)
{
	struct repl_store *s = lane->store;
	struct replica *r = &s->replica;
	const int was_damaged = r->damaged;
	int error;

	if (snapshot->head.index > 0 && memcmp(snapshot->head.log_id, r->head.log_id, REPLICATED_ID_LEN) != 0)
		return DTSS_E_AGAIN; /* The log was created anew, which the next status reports. */
	error = replica_replace(r, snapshot->head.index > 0 ? snapshot->path : NULL);
	if (error < 0)
		return repl_fail(lane, error == DTSS_E_VERSION ? error : DTSS_E_AGAIN, "%s", r->problem);
	if (was_damaged)
		warn_of_damage(s);
	r->head.snapshot_index = r->head.index;
	r->head.log_bytes = 0;
	r->committed = r->head;
	(void)pthread_mutex_lock(&s->base.lock);
	s->head = r->head;
	s->rebuild = 0;
	repl_batches_free(&s->recent);
	(void)pthread_mutex_unlock(&s->base.lock);
	repl_publish(s, NULL, 0);
	return DTSS_OK;
}

int repl_snapshot_install(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	struct snapshot snapshot = { .store = s };
	int error;

	replica_name(&s->replica, REPL_DOWNLOAD, snapshot.path);
	error = download(lane, &snapshot);
	if (error == DTSS_OK) {
		(void)pthread_mutex_lock(&s->file_lock);
		(void)pthread_mutex_lock(&s->replica_lock);
		error = replace(lane, &snapshot);
		(void)pthread_mutex_unlock(&s->replica_lock);
		(void)pthread_mutex_unlock(&s->file_lock);
	}
	(void)unlink(snapshot.path); /* Safe to delete: it is our download, and the log still has the snapshot. */
	return error;
}
