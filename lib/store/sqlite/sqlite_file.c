/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/sqlite/sqlite.h"

#define SQLITE_FILE_MAGIC "SQLite format 3" /* with its NUL */
#define SQLITE_FILE_ROOM 65536              /* of the WAL at a time */
/* One small task changes a dozen pages, whatever their size. Pages of 1 KiB would slow down backlogs, lists and large payloads. */
#define SQLITE_FILE_PAGE_BYTES 2048

/* Where things stand in the header; numbers are big-endian. See "The SQLite database file format", 1.3. */
enum sqlite_file_offset {
	SQLITE_FILE_PAGE_SIZE = 16,
	SQLITE_FILE_READ_VERSION = 19,
	SQLITE_FILE_CHANGES = 24,
	SQLITE_FILE_PAGES = 28,
	SQLITE_FILE_USER_VERSION = 60,
	SQLITE_FILE_APPLICATION = 68,
	SQLITE_FILE_PAGES_VALID_FOR = 92
};

int sqlite_say(const struct sqlite_message *message, int error, const char *format, ...)
{
	va_list args;
	int used;

	if (message->text == NULL || message->cap == 0)
		return error;
	used = snprintf(message->text, message->cap, "%s: ", message->path);
	if (used < 0 || (size_t)used >= message->cap)
		return error;
	va_start(args, format);
	if (vsnprintf(message->text + used, message->cap - (size_t)used, format, args) < 0)
		message->text[0] = '\0';
	va_end(args);
	return error;
}

int sqlite_file_error(int err)
{
	if (err == ENOSPC || err == EDQUOT || err == EFBIG)
		return DTSS_E_NOSPC;
	return err == ENOMEM ? DTSS_E_NOMEM : DTSS_E_IO;
}

int sqlite_file_say(const struct sqlite_message *message, const char *what)
{
	int err = errno;

	return sqlite_say(message, sqlite_file_error(err), "%s: %s", what, strerror(err));
}

static uint32_t sqlite_file_number(const unsigned char *header, enum sqlite_file_offset at)
{
	const unsigned char *p = header + at;

	return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | (uint32_t)p[3];
}

int sqlite_file_uses_wal(const unsigned char *header)
{
	return header[SQLITE_FILE_READ_VERSION] != 1;
}

/* While a WAL is there, what the file lacks may be in it. */
static int sqlite_file_check_length(const struct sqlite_message *message, const unsigned char *header, off_t size)
{
	uint64_t page = sqlite_file_number(header, SQLITE_FILE_PAGE_SIZE) >> 16;
	uint64_t pages = sqlite_file_number(header, SQLITE_FILE_PAGES);

	if (sqlite_file_uses_wal(header) && sqlite_beside_size(message->path, "-wal") > 0)
		return DTSS_OK;
	if (page == 1)
		page = 65536;
	if (sqlite_file_number(header, SQLITE_FILE_CHANGES) !=
		    sqlite_file_number(header, SQLITE_FILE_PAGES_VALID_FOR) ||
	    (uint64_t)size >= page * pages)
		return DTSS_OK;
	return sqlite_say(message, DTSS_E_CORRUPT, "the store is corrupt: the file has %llu bytes, expected %llu",
			  (unsigned long long)size, (unsigned long long)(page * pages));
}

int sqlite_file_check_header(const struct sqlite_message *message, const unsigned char *header, off_t size)
{
	uint32_t version = sqlite_file_number(header, SQLITE_FILE_USER_VERSION);

	if (size < SQLITE_FILE_HEADER || memcmp(header, SQLITE_FILE_MAGIC, sizeof SQLITE_FILE_MAGIC) != 0)
		return sqlite_say(message, DTSS_E_NOT_OURS, "not a store: the file is not an SQLite database");
	if (sqlite_file_number(header, SQLITE_FILE_APPLICATION) != SQLITE_FILE_ID)
		return sqlite_say(message, DTSS_E_NOT_OURS,
				  "not a store: this SQLite database belongs to another program");
	if (version > SQLITE_FILE_VERSION_MARKED)
		return sqlite_say(message, DTSS_E_VERSION,
				  "the store has format %lu, but this version supports formats up to %d",
				  (unsigned long)version, SQLITE_FILE_VERSION_MARKED);
	if (version == 0 || version == 1) /* 1 was never released */
		return sqlite_say(message, DTSS_E_CORRUPT,
				  "the store is corrupt: its header has no valid format version");
	return sqlite_file_check_length(message, header, size);
}

static int sqlite_file_read_header(const struct sqlite_message *message, unsigned char *header)
{
	int fd = open(message->path, O_RDWR | O_CLOEXEC);
	ssize_t got;

	if (fd < 0)
		return sqlite_file_say(message, "cannot open the store");
	memset(header, 0, SQLITE_FILE_HEADER);
	got = pread(fd, header, SQLITE_FILE_HEADER, 0);
	return close(fd) < 0 || got < 0 ? sqlite_file_say(message, "cannot read the store") : DTSS_OK;
}

int sqlite_file_format(const struct sqlite_message *message)
{
	unsigned char header[SQLITE_FILE_HEADER];
	int error = sqlite_file_read_header(message, header);

	return error < 0 ? error : (int)(sqlite_file_number(header, SQLITE_FILE_USER_VERSION) & INT_MAX);
}

int sqlite_file_check(const struct sqlite_message *message)
{
	unsigned char header[SQLITE_FILE_HEADER];
	struct stat st;
	int error;

	if (stat(message->path, &st) < 0)
		return errno == ENOENT ? 1 : sqlite_file_say(message, "cannot open the store");
	if (!S_ISREG(st.st_mode))
		return sqlite_say(message, DTSS_E_NOT_OURS, "not a store: the path is not a regular file");
	if (st.st_size == 0)
		return 1;
	error = sqlite_file_read_header(message, header);
	return error < 0 ? error : sqlite_file_check_header(message, header, st.st_size);
}

/* A backup is not in WAL mode. If one was copied into place, SQLite would still apply the previous store's WAL to it. */
static int sqlite_file_disown_wal(const struct sqlite_message *message)
{
	unsigned char header[SQLITE_FILE_HEADER];
	int error;

	if (sqlite_beside_size(message->path, "-wal") <= 0)
		return DTSS_OK;
	error = sqlite_file_read_header(message, header);
	if (error < 0 || sqlite_file_uses_wal(header) || sqlite_beside_set_aside(message->path) == 0)
		return error;
	return sqlite_file_say(message, "cannot rename the write-ahead log of an earlier store");
}

/* On macOS, fsync() leaves the data in the drive's cache. Some file systems there support nothing stronger. */
int sqlite_file_sync(int fd)
{
#ifdef F_FULLFSYNC
	int result = fcntl(fd, F_FULLFSYNC);

	if (result == 0 || errno == EIO || errno == ENOSPC)
		return result;
#endif
	return fsync(fd);
}

int sqlite_file_sync_directory(const char *path)
{
	char directory[SQLITE_FILE_PATH_MAX];
	int fd, result;

	if (snprintf(directory, sizeof directory, "%.*s/", (int)(strrchr(path, '/') - path), path) < 0)
		return -1;
	fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	result = sqlite_file_sync(fd);
	return close(fd) < 0 ? -1 : result;
}

/* Without a journal: until it has its name nobody misses it, and a journal would have to be moved together with it. */
static int sqlite_file_fill(const struct sqlite_message *message, int page_bytes, const char *path)
{
	static const char format[] =
		"PRAGMA page_size=%d; PRAGMA auto_vacuum=INCREMENTAL;"
		"PRAGMA journal_mode=OFF; PRAGMA synchronous=FULL; PRAGMA fullfsync=ON; BEGIN; PRAGMA application_id=%d;"
		" PRAGMA user_version=%d; " SQLITE_STORE_SCHEMA
		" INSERT INTO meta VALUES('epoch', 0), ('seq', 0); COMMIT";
	char sql[sizeof format + sizeof SQLITE_STORE_SCHEMA + 32];
	sqlite3 *db = NULL;
	int rc, error = DTSS_OK;

	if (snprintf(sql, sizeof sql, format, page_bytes, SQLITE_FILE_ID, SQLITE_FILE_VERSION) < 0)
		return DTSS_E_IO;
	rc = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
	if (rc == SQLITE_OK)
		rc = sqlite3_exec(db, sql, NULL, NULL, NULL);
	if (rc != SQLITE_OK)
		error = sqlite_say(message, sqlite_error(db, rc), "cannot create the store: %s", sqlite3_errmsg(db));
	rc = sqlite3_close(db);
	DTSS_ASSERT(rc == SQLITE_OK);
	return error;
}

int sqlite_file_new(const struct sqlite_message *message, int page_bytes, char *ret_path)
{
	int fd, error;

	if (snprintf(ret_path, SQLITE_FILE_PATH_MAX + 8, "%s.new", message->path) < 0)
		return DTSS_E_IO;
	/* Safe to delete: the name is reserved for this purpose and we hold the lock, so a crash has left the file. */
	if (unlink(ret_path) < 0 && errno != ENOENT)
		return sqlite_file_say(message, "cannot create the store");
	fd = open(ret_path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || close(fd) < 0)
		return sqlite_file_say(message, "cannot create the store");
	error = sqlite_file_fill(message, page_bytes != 0 ? page_bytes : SQLITE_FILE_PAGE_BYTES, ret_path);
	if (error < 0)
		(void)unlink(ret_path); /* Safe to delete: this call has created it. */
	return error;
}

/*
 * Safe to overwrite: under the lock, the caller has found the store missing or empty, or has given it a second name.
 * Safe to delete: path is the temporary file of sqlite_file_new().
 */
int sqlite_file_place(const struct sqlite_message *message, const char *path)
{
	int error = DTSS_OK;

	if (rename(path, message->path) < 0 || sqlite_file_sync_directory(message->path) < 0) {
		error = sqlite_file_say(message, "cannot create the store");
		(void)unlink(path);
	}
	return error;
}

int sqlite_file_create(const struct sqlite_message *message, int page_bytes)
{
	char path[SQLITE_FILE_PATH_MAX + 8];
	int error = sqlite_file_new(message, page_bytes, path);

	return error == DTSS_OK ? sqlite_file_place(message, path) : error;
}

static int sqlite_file_rewrite(sqlite3_file *wal, unsigned char *room)
{
	sqlite3_int64 size, at;
	int rc = wal->pMethods->xFileSize(wal, &size);

	for (at = 0; rc == SQLITE_OK && at < size; at += SQLITE_FILE_ROOM) {
		int len = size - at < SQLITE_FILE_ROOM ? (int)(size - at) : SQLITE_FILE_ROOM;

		rc = wal->pMethods->xRead(wal, room, len, at);
		if (rc == SQLITE_OK)
			rc = wal->pMethods->xWrite(wal, room, len, at);
	}
	return rc == SQLITE_OK && size > 0 ? wal->pMethods->xSync(wal, SQLITE_SYNC_FULL) : rc;
}

/*
 * What an fsync could not write, the kernel takes for written: it can still be read, and no later fsync brings it to the
 * disk. So a WAL that somebody left is written once more as it stands, and synced, before anything may follow in it.
 */
int sqlite_file_settle(const struct sqlite_message *message)
{
	sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
	char path[SQLITE_FILE_PATH_MAX + 8];
	unsigned char *room;
	sqlite3_file *wal;
	int rc = sqlite_file_disown_wal(message), there = 0;

	if (rc < 0)
		return rc;
	if (snprintf(path, sizeof path, "%s-wal", message->path) < 0)
		return DTSS_E_IO;
	rc = vfs->xAccess(vfs, path, SQLITE_ACCESS_EXISTS, &there);
	if (rc == SQLITE_OK && !there)
		return DTSS_OK;
	room = malloc(SQLITE_FILE_ROOM + (size_t)vfs->szOsFile);
	if (room == NULL)
		return sqlite_say(message, DTSS_E_NOMEM, "cannot open the store: out of memory");
	wal = (sqlite3_file *)(void *)(room + SQLITE_FILE_ROOM);
	memset(wal, 0, (size_t)vfs->szOsFile);
	if (rc == SQLITE_OK)
		rc = vfs->xOpen(vfs, path, wal, SQLITE_OPEN_READWRITE | SQLITE_OPEN_WAL, NULL);
	if (rc == SQLITE_OK)
		rc = sqlite_file_rewrite(wal, room);
	if (wal->pMethods != NULL)
		(void)wal->pMethods->xClose(wal); /* it is synced */
	free(room);
	if (rc == SQLITE_OK)
		return DTSS_OK;
	return sqlite_say(message, rc == SQLITE_FULL ? DTSS_E_NOSPC : DTSS_E_IO,
			  "cannot write the store's write-ahead log: %s", sqlite3_errstr(rc));
}
