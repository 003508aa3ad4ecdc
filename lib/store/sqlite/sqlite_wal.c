/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "store/sqlite/sqlite.h"

/*
 * SQLite writes each page of a commit to the WAL with two system calls, which cost more than all else but the fsync. This
 * shim over the default VFS joins writes that follow each other. It holds them back no longer than until the next other use of
 * the WAL, and with synchronous=FULL every commit ends with a sync before any reader learns of it.
 */
#define WAL_HELD_MAX 126976 /* The unix VFS takes less than 128 KiB in one write. */
#define WAL_HEADER 32

struct wal_file {
	sqlite3_file base;
	sqlite3_file *real; /* behind this struct */
	const struct sqlite_vfs *vfs;
	unsigned char *held;
	sqlite3_int64 offset; /* of what is held */
	int len;
};

static sqlite3_file *wal_real(sqlite3_file *file)
{
	return ((struct wal_file *)file)->real;
}

/* After an error the transaction is rolled back, so what was held is of no use any more. */
static int wal_flush(sqlite3_file *file)
{
	struct wal_file *w = (struct wal_file *)file;
	int len = w->len;

	w->len = 0;
	return len > 0 ? w->real->pMethods->xWrite(w->real, w->held, len, w->offset) : SQLITE_OK;
}

static int wal_write(sqlite3_file *file, const void *data, int len, sqlite3_int64 offset)
{
	struct wal_file *w = (struct wal_file *)file;
	int rc = offset == w->offset + w->len && len <= WAL_HELD_MAX - w->len ? SQLITE_OK : wal_flush(file);

	DTSS_ASSERT(len <= WAL_HELD_MAX); /* A page has 64 KiB at most. */
	if (rc != SQLITE_OK)
		return rc;
	if (w->len == 0)
		w->offset = offset;
	memcpy(w->held + w->len, data, (size_t)len);
	w->len += len;
	return SQLITE_OK;
}

static int wal_read(sqlite3_file *file, void *data, int len, sqlite3_int64 offset)
{
	int rc = wal_flush(file);

	return rc == SQLITE_OK ? wal_real(file)->pMethods->xRead(wal_real(file), data, len, offset) : rc;
}

static int wal_truncate(sqlite3_file *file, sqlite3_int64 size)
{
	int rc = wal_flush(file);

	return rc == SQLITE_OK ? wal_real(file)->pMethods->xTruncate(wal_real(file), size) : rc;
}

/* Only a commit has pages held. The syncs before a checkpoint and after a new header keep the file consistent. */
static int wal_sync(sqlite3_file *file, int flags)
{
	const struct wal_file *w = (struct wal_file *)file;
	int skips = w->vfs->lazy && w->len > WAL_HEADER, rc = wal_flush(file);

	return rc == SQLITE_OK && !skips ? wal_real(file)->pMethods->xSync(wal_real(file), flags) : rc;
}

static int wal_size(sqlite3_file *file, sqlite3_int64 *ret_size)
{
	int rc = wal_flush(file);

	return rc == SQLITE_OK ? wal_real(file)->pMethods->xFileSize(wal_real(file), ret_size) : rc;
}

static int wal_control(sqlite3_file *file, int op, void *arg)
{
	return wal_real(file)->pMethods->xFileControl(wal_real(file), op, arg);
}

static int wal_sector_size(sqlite3_file *file)
{
	return wal_real(file)->pMethods->xSectorSize(wal_real(file));
}

static int wal_device(sqlite3_file *file)
{
	return wal_real(file)->pMethods->xDeviceCharacteristics(wal_real(file));
}

/* What is still held belongs to no commit. */
static int wal_close(sqlite3_file *file)
{
	sqlite3_free(((struct wal_file *)file)->held);
	return wal_real(file)->pMethods->xClose(wal_real(file));
}

/* SQLite locks the database and its shared memory, never the WAL. */
static const sqlite3_io_methods wal_methods = {
	.iVersion = 1,
	.xClose = wal_close,
	.xRead = wal_read,
	.xWrite = wal_write,
	.xTruncate = wal_truncate,
	.xSync = wal_sync,
	.xFileSize = wal_size,
	.xFileControl = wal_control,
	.xSectorSize = wal_sector_size,
	.xDeviceCharacteristics = wal_device,
};

/* A program's VFS may keep its state behind its struct, so its methods must get its own pointer and never ours. */
static sqlite3_vfs *wal_below(sqlite3_vfs *vfs)
{
	return ((struct sqlite_vfs *)vfs)->real;
}

static int wal_delete(sqlite3_vfs *vfs, const char *name, int sync_directory)
{
	return wal_below(vfs)->xDelete(wal_below(vfs), name, sync_directory);
}

static int wal_access(sqlite3_vfs *vfs, const char *name, int flags, int *ret_result)
{
	return wal_below(vfs)->xAccess(wal_below(vfs), name, flags, ret_result);
}

static int wal_full_path(sqlite3_vfs *vfs, const char *name, int cap, char *ret_path)
{
	return wal_below(vfs)->xFullPathname(wal_below(vfs), name, cap, ret_path);
}

static int wal_randomness(sqlite3_vfs *vfs, int len, char *ret_bytes)
{
	return wal_below(vfs)->xRandomness(wal_below(vfs), len, ret_bytes);
}

static int wal_sleep(sqlite3_vfs *vfs, int us)
{
	return wal_below(vfs)->xSleep(wal_below(vfs), us);
}

static int wal_time(sqlite3_vfs *vfs, double *ret_days)
{
	return wal_below(vfs)->xCurrentTime(wal_below(vfs), ret_days);
}

static int wal_last_error(sqlite3_vfs *vfs, int cap, char *ret_text)
{
	return wal_below(vfs)->xGetLastError(wal_below(vfs), cap, ret_text);
}

/* Where overwriting is not powersafe, SQLite pads a commit and writes the rest after the sync: nothing may be held back there. */
static int wal_open_plain(struct sqlite_vfs *vfs, const char *name, sqlite3_file *file, int flags, int *ret_flags)
{
	int rc = vfs->real->xOpen(vfs->real, name, file, flags, ret_flags);

	if (rc == SQLITE_OK && (flags & SQLITE_OPEN_MAIN_DB) != 0)
		vfs->powersafe = (file->pMethods->xDeviceCharacteristics(file) & SQLITE_IOCAP_POWERSAFE_OVERWRITE) != 0;
	return rc;
}

static int wal_open(sqlite3_vfs *vfs, const char *name, sqlite3_file *file, int flags, int *ret_flags)
{
	sqlite3_vfs *real = wal_below(vfs);
	struct wal_file *w = (struct wal_file *)file;
	int rc;

	if ((flags & SQLITE_OPEN_WAL) == 0 || !((struct sqlite_vfs *)vfs)->powersafe)
		return wal_open_plain((struct sqlite_vfs *)vfs, name, file, flags, ret_flags);
	memset(w, 0, (size_t)vfs->szOsFile);
	w->real = (sqlite3_file *)(w + 1);
	w->vfs = (struct sqlite_vfs *)vfs;
	w->held = sqlite3_malloc(WAL_HELD_MAX);
	rc = w->held != NULL ? real->xOpen(real, name, w->real, flags, ret_flags) : SQLITE_NOMEM;
	if (w->real->pMethods != NULL)
		w->base.pMethods = &wal_methods; /* It is closed even when it has failed. */
	else
		sqlite3_free(w->held);
	return rc;
}

/* Each store has one of its own, so that it stands on whatever is the default when the store is opened. */
int sqlite_vfs_register(struct sqlite_vfs *vfs)
{
	int rc = sqlite3_initialize();

	if (rc != SQLITE_OK || vfs->real != NULL)
		return rc;
	vfs->real = sqlite3_vfs_find(NULL);
	if (vfs->real == NULL)
		return SQLITE_CANTOPEN;
	(void)snprintf(vfs->name, sizeof vfs->name, "dtss-%p", (void *)vfs);
	/* The store loads no extension, so it needs no methods for shared libraries. */
	vfs->base = (sqlite3_vfs){
		.iVersion = 1,
		.szOsFile = vfs->real->szOsFile + (int)sizeof(struct wal_file),
		.mxPathname = vfs->real->mxPathname,
		.zName = vfs->name,
		.xOpen = wal_open,
		.xDelete = wal_delete,
		.xAccess = wal_access,
		.xFullPathname = wal_full_path,
		.xRandomness = wal_randomness,
		.xSleep = wal_sleep,
		.xCurrentTime = wal_time,
		.xGetLastError = vfs->real->xGetLastError != NULL ? wal_last_error : NULL,
	};
	return sqlite3_vfs_register(&vfs->base, 0);
}

void sqlite_vfs_unregister(struct sqlite_vfs *vfs)
{
	if (vfs->real != NULL)
		(void)sqlite3_vfs_unregister(&vfs->base); /* It fails only where SQLite cannot be initialized. */
	vfs->real = NULL;
}

/* The write lock is given up, so these bytes must never reach the file: another may have committed there by then. */
void sqlite_wal_forget(sqlite3 *db)
{
	sqlite3_file *file = NULL;

	if (sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &file) == SQLITE_OK && file != NULL &&
	    file->pMethods == &wal_methods)
		((struct wal_file *)file)->len = 0;
}
