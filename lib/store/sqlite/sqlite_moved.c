/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "store/sqlite/sqlite.h"
#ifdef STATX_INO
#include <sys/sysmacros.h>
#endif

/*
 * Notices that the store's path no longer names the database that is open.
 *
 * After rm or mv, the path has another inode or none. After cp onto the path, the inode is the same, but the first pages have
 * changed without a checkpoint. Those pages hold the schema and the table meta, which every commit changes. Any process may run
 * a checkpoint, so checkpoints are recognized by the WAL's shared index; see "WAL-mode File Format", section 2.1.
 */
#define MOVED_INDEX_BYTES 32768
#define MOVED_BYTES_MIN 8192
#define MOVED_META_PAGE 3 /* With incremental vacuum, a pointer map comes before it. */

/* Positions of 32-bit words in the index. */
enum moved_word { MOVED_SALT = 8, MOVED_BACKFILLED = 24, MOVED_ATTEMPTED = 32 };

static int moved_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

static int moved_same_time(const struct stat *a, const struct stat *b)
{
	return a->st_size == b->st_size && a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
	       a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* Returns 0 while a checkpoint is writing to the file. */
static int moved_checkpoints(const struct sqlite_watch *w, uint32_t ret_words[3])
{
	ret_words[0] = w->index[MOVED_SALT];
	ret_words[1] = w->index[MOVED_BACKFILLED];
	ret_words[2] = w->index[MOVED_ATTEMPTED];
	return ret_words[1] == ret_words[2];
}

/* Reads through SQLite's descriptor, because closing another one would drop SQLite's locks. */
static int moved_read(const struct sqlite_watch *w, unsigned char *ret_pages)
{
	int rc = w->file->pMethods->xRead(w->file, ret_pages, w->bytes, 0);

	memset(ret_pages + w->bytes, 0, (size_t)(SQLITE_WATCH_BYTES - w->bytes));
	return rc == SQLITE_OK || rc == SQLITE_IOERR_SHORT_READ;
}

/* Returns 1 only if that is certain. In doubt, the file's present contents become the reference. */
static int moved_overwritten(struct sqlite_watch *w, const struct stat *now)
{
	uint32_t before[3], after[3];
	int quiet = moved_checkpoints(w, before);

	if (!quiet || !w->has_pages || !moved_same_time(now, &w->database)) {
		unsigned char pages[SQLITE_WATCH_BYTES];

		quiet = quiet && moved_read(w, pages) && moved_checkpoints(w, after) &&
			memcmp(before, after, sizeof before) == 0;
		if (quiet && w->has_pages && memcmp(before, w->checkpoints, sizeof before) == 0 &&
		    memcmp(pages, w->pages, sizeof pages) != 0)
			return 1;
		if (quiet)
			memcpy(w->pages, pages, sizeof pages);
	} else if (memcmp(before, w->checkpoints, sizeof before) != 0) {
		/* A checkpoint within the resolution of the file's timestamp leaves that unchanged. */
		quiet = moved_read(w, w->pages) && moved_checkpoints(w, after) &&
			memcmp(before, after, sizeof before) == 0;
	}
	w->has_pages = quiet;
	w->database = *now;
	memcpy(w->checkpoints, before, sizeof before);
	return 0;
}

/*
 * Like stat(), but sets only the device and the inode. Since Linux 6.13, a file whose times were read gets a new timestamp at its
 * next write, and syncing the changed inode can take as long as syncing a commit's pages.
 */
static int moved_identify(const char *path, struct stat *ret_st)
{
#ifdef STATX_INO
	struct statx x;

	if (statx(AT_FDCWD, path, 0, STATX_INO, &x) == 0 && (x.stx_mask & STATX_INO) != 0) {
		ret_st->st_dev = makedev(x.stx_dev_major, x.stx_dev_minor);
		ret_st->st_ino = x.stx_ino;
		return 0;
	}
#endif
	return stat(path, ret_st);
}

static int moved_lost_wal(const struct sqlite_store *s)
{
	char path[SQLITE_NAME_MAX];
	struct stat now;

	if (s->watch.file == NULL || s->watch.wal.st_nlink == 0)
		return 0;
	(void)snprintf(path, sizeof path, "%s-wal", s->path);
	return moved_identify(path, &now) < 0 ? errno == ENOENT : !moved_same_file(&now, &s->watch.wal);
}

int sqlite_moved_check(struct sqlite_store *s)
{
	struct sqlite_watch *w = &s->watch;
	struct stat now;

	if (w->moved <= SQLITE_WAL_UNLINKED && w->database.st_nlink > 0) {
		if (stat(s->path, &now) < 0)
			w->moved = errno == ENOENT || errno == ENOTDIR ? SQLITE_UNLINKED : w->moved;
		else if (!moved_same_file(&now, &w->database))
			w->moved = SQLITE_UNLINKED;
		else if (w->index != NULL && moved_overwritten(w, &now))
			w->moved = SQLITE_OVERWRITTEN;
		else if (moved_lost_wal(s))
			w->moved = SQLITE_WAL_UNLINKED;
	}
	if (w->moved == SQLITE_IN_PLACE)
		return DTSS_OK;
	w->is_sound = w->moved != SQLITE_OVERWRITTEN && (w->is_sound || s->failed == DTSS_OK);
	s->failed = DTSS_E_REPLACED;
	return s->failed;
}

/* *ret_st is zeroed if there is no such file. */
static void moved_stat(const struct sqlite_store *s, const char *suffix, char *ret_path, struct stat *ret_st)
{
	if (snprintf(ret_path, SQLITE_NAME_MAX, "%s%s", s->path, suffix) < 0 || stat(ret_path, ret_st) < 0)
		memset(ret_st, 0, sizeof *ret_st);
}

void sqlite_moved_watch(struct sqlite_store *s)
{
	struct sqlite_watch *w = &s->watch;
	char path[SQLITE_NAME_MAX];
	volatile void *index = NULL;

	sqlite_pin(s, 1);
	if (w->database.st_nlink == 0)
		moved_stat(s, "", path, &w->database);
	moved_stat(s, "-wal", path, &w->wal);
	moved_stat(s, "-shm", path, &w->shm);
	if (sqlite3_file_control(s->writer, "main", SQLITE_FCNTL_FILE_POINTER, &w->file) == SQLITE_OK &&
	    w->file->pMethods->xShmMap(w->file, 0, MOVED_INDEX_BYTES, 0, &index) == SQLITE_OK)
		w->index = index;
	w->has_pages = 0;
	w->bytes = s->limit.page_bytes * MOVED_META_PAGE > MOVED_BYTES_MIN ? SQLITE_WATCH_BYTES : MOVED_BYTES_MIN;
	(void)sqlite_moved_check(s); /* The next operation reports it. */
}

/* A file that was only renamed gets the commits that are still in the WAL. Returns 1 if the WAL is no longer needed. */
static int moved_checkpoint(struct sqlite_store *s)
{
	int pages = 0, copied = -1;

	if (!s->watch.is_sound)
		return 0;
	if (!sqlite3_get_autocommit(s->writer))
		(void)sqlite3_exec(s->writer, "ROLLBACK", NULL, NULL, NULL); /* The checkpoint fails if this does. */
	return sqlite3_wal_checkpoint_v2(s->writer, NULL, SQLITE_CHECKPOINT_PASSIVE, &pages, &copied) == SQLITE_OK &&
	       pages == copied;
}

/* SQLite would apply a WAL that stays behind to the next database of that name. */
void sqlite_moved_close(struct sqlite_store *s)
{
	struct sqlite_watch *w = &s->watch;
	char path[SQLITE_NAME_MAX];
	struct stat st;

	if (w->file != NULL && sqlite_moved_check(s) < 0) {
		int is_copied = moved_checkpoint(s);

		/*
		 * Safe to delete: both are the files that this store has opened. The WAL goes only if all its
		 * commits are in the database, and the index has no data of its own.
		 */
		moved_stat(s, "-wal", path, &st);
		if (st.st_nlink > 0 && moved_same_file(&st, &w->wal))
			(void)(is_copied ? unlink(path) : sqlite_beside_set_aside(s->path));
		moved_stat(s, "-shm", path, &st);
		if (st.st_nlink > 0 && moved_same_file(&st, &w->shm))
			(void)unlink(path);
	}
	if (w->file != NULL)
		sqlite_pin(s, 0);
	w->file = NULL;
	w->index = NULL;
}
