/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include "store/replicated/replicated.h"
#include "store/sqlite/sqlite_snapshot.h"

/*
 * A snapshot is a copy of the replica's file. One is due when the uncompressed log has grown by a multiple of the replica's size,
 * so its cost per entry is constant.
 * The log is trimmed only up to the previous snapshot, so that a member that is still installing that one can go on.
 */
#define INTERVAL_BYTES_MIN 134217728
#define INTERVAL_SIZES 4
#define COPY_PAGES 1024    /* between two looks at whether the store is closing */
#define CHECK_STEPS 100000 /* likewise, in instructions of SQLite */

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

static int check_file(struct sqlite_snapshot *file, void *ctx)
{
	struct snapshot *snapshot = ctx;
	uint64_t is_intact;
	int error;

	sqlite3_progress_handler(file->db, CHECK_STEPS, is_closing, snapshot->store);
	error = sqlite_snapshot_number(file, "SELECT quick_check = 'ok' FROM pragma_quick_check(1)", &is_intact);
	if (error == DTSS_OK && is_intact)
		error = check_records(file);
	if (error < 0)
		return error;
	error = is_intact ? replica_head_read(file->db, &snapshot->head) : 0;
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

int repl_snapshot_is_due(const struct repl_store *s)
{
	uint64_t interval = s->bytes > INTERVAL_BYTES_MIN / INTERVAL_SIZES ? s->bytes * INTERVAL_SIZES :
									     INTERVAL_BYTES_MIN;
	uint64_t half = repl_bytes_max(s, &s->head) / 2;

	return repl_is_current(s) && (s->leading || s->log->ops->local_copies) &&
	       (s->wants_snapshot || s->head.log_bytes >= (interval < half ? interval : half)) &&
	       s->head.index > s->snapshot_index;
}

/* The source is in a read transaction, so the replica can go on meanwhile. */
static int copy_file(struct sqlite_snapshot *from, void *ctx)
{
	const struct snapshot *snapshot = ctx;
	sqlite3_backup *backup = NULL;
	sqlite3 *to = NULL;
	int error, rc = sqlite3_open_v2(snapshot->path, &to, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);

	if (rc == SQLITE_OK)
		rc = sqlite3_exec(to, "PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF", NULL, NULL, NULL);
	if (rc == SQLITE_OK && (backup = sqlite3_backup_init(to, "main", from->db, "main")) == NULL)
		rc = sqlite3_errcode(to);
	while (rc == SQLITE_OK)
		rc = is_closing(snapshot->store) ? SQLITE_INTERRUPT : sqlite3_backup_step(backup, COPY_PAGES);
	(void)sqlite3_backup_finish(backup);
	error = rc == SQLITE_DONE ? DTSS_OK :
				    sqlite_say(from->message, sqlite_error(to, rc),
					       "cannot copy the replica for a snapshot: %s", sqlite3_errstr(rc));
	(void)sqlite3_close(to);
	return error;
}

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

static void note_stored(struct repl_store *s, const struct replica_head *stored)
{
	struct replica_head *head = &s->replica.head;

	(void)pthread_mutex_lock(&s->replica_lock);
	if (head->snapshot_index < stored->index) {
		head->log_bytes -= stored->log_bytes < head->log_bytes ? stored->log_bytes : head->log_bytes;
		head->snapshot_index = stored->index;
		s->replica.committed = *head; /* The next transaction stores it. */
	}
	(void)pthread_mutex_lock(&s->lock);
	s->snapshot_index = stored->index;
	s->wants_snapshot = 0;
	s->head.log_bytes = head->log_bytes;
	(void)pthread_mutex_unlock(&s->lock);
	(void)pthread_mutex_unlock(&s->replica_lock);
}

int repl_snapshot(struct repl_lane *lane)
{
	struct repl_store *s = lane->store;
	struct snapshot snapshot = { .store = s };
	struct replicated_snapshot put = { 0 };
	struct stat st = { 0 };
	int error;

	(void)pthread_mutex_lock(&s->lock);
	put.term = s->log->ops->local_copies ? 0 : s->term;
	put.trim_index = s->snapshot_index;
	(void)pthread_mutex_unlock(&s->lock);
	replica_name(&s->replica, REPL_UPLOAD, snapshot.path);
	put.fd = create_file(snapshot.path);
	if (put.fd < 0)
		return fail_errno(lane, "create", snapshot.path);
	error = make_copy(lane, &snapshot);
	if (error == DTSS_OK && fstat(put.fd, &st) < 0)
		error = fail_errno(lane, "read", snapshot.path);
	(void)unlink(snapshot.path);
	put.index = snapshot.head.index;
	put.size = (uint64_t)st.st_size;
	if (error == DTSS_OK) /* The replica may have been replaced by an older one meanwhile. */
		error = put.index > put.trim_index ? s->log->ops->put_snapshot(s->log, &lane->call, &put) :
						     DTSS_E_AGAIN;
	if (error == DTSS_OK)
		note_stored(s, &snapshot.head);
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

static int replace(struct repl_lane *lane, const struct snapshot *snapshot)
{
	struct repl_store *s = lane->store;
	struct replica *r = &s->replica;
	int error;

	if (snapshot->head.index > 0 && memcmp(snapshot->head.log_id, r->head.log_id, REPLICATED_ID_LEN) != 0)
		return DTSS_E_AGAIN; /* The log was created anew, which the next status reports. */
	error = replica_replace(r, snapshot->head.index > 0 ? snapshot->path : NULL);
	if (error < 0)
		return repl_fail(lane, error == DTSS_E_VERSION ? error : DTSS_E_AGAIN, "%s", r->problem);
	r->head.snapshot_index = r->head.index;
	r->head.log_bytes = 0;
	r->committed = r->head;
	(void)pthread_mutex_lock(&s->lock);
	s->head = r->head;
	s->rebuild = 0;
	repl_batches_free(&s->recent);
	(void)pthread_mutex_unlock(&s->lock);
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
	(void)unlink(snapshot.path);
	return error;
}
