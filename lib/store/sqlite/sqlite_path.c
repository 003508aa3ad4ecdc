/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/sqlite/sqlite.h"

/* Where a store is, by all its links, and the files that stand beside it. */

#define SQLITE_LINKS_MAX 40 /* as many as Linux follows */
#define SQLITE_VACATED_MAX 1000

/* Where PATH is to be made: its directory must be there. */
static int sqlite_file_place_of(const char *path, char *ret_path)
{
	char directory[SQLITE_FILE_PATH_MAX], real[SQLITE_FILE_PATH_MAX];
	const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
	int len = slash == NULL ? snprintf(directory, sizeof directory, ".") :
				  snprintf(directory, sizeof directory, "%.*s/", (int)(slash - path), path);

	if (len < 0 || (size_t)len >= sizeof directory || name[0] == '\0') {
		errno = name[0] == '\0' ? EINVAL : ENAMETOOLONG;
		return -1;
	}
	if (realpath(directory, real) == NULL)
		return -1;
	len = snprintf(ret_path, SQLITE_FILE_PATH_MAX, "%s/%s", strcmp(real, "/") == 0 ? "" : real, name);
	errno = ENAMETOOLONG;
	return len < 0 || len >= SQLITE_FILE_PATH_MAX ? -1 : 0;
}

/* A link whose target is not there yet leads to where the store is to be made. 1: path was one, and is now what it says. */
static int sqlite_file_follow(char *path)
{
	char target[SQLITE_FILE_PATH_MAX];
	ssize_t len = readlink(path, target, sizeof target - 1);
	size_t kept;

	if (len < 0)
		return errno == EINVAL || errno == ENOENT ? 0 : -1;
	target[len] = '\0';
	kept = target[0] == '/' ? 0 : (size_t)(strrchr(path, '/') + 1 - path);
	errno = ENAMETOOLONG;
	if (kept + (size_t)len >= SQLITE_FILE_PATH_MAX)
		return -1;
	memcpy(path + kept, target, (size_t)len + 1);
	return 1;
}

static int sqlite_file_resolve_new(const char *path, char *ret_path)
{
	char next[SQLITE_FILE_PATH_MAX];
	int links, rc = sqlite_file_place_of(path, ret_path);

	for (links = 0; rc == 0 && links < SQLITE_LINKS_MAX; links++) {
		rc = sqlite_file_follow(ret_path);
		if (rc <= 0)
			return rc;
		memcpy(next, ret_path, sizeof next);
		rc = sqlite_file_place_of(next, ret_path);
	}
	if (rc == 0)
		errno = ELOOP;
	return -1;
}

int sqlite_file_resolve(const struct sqlite_message *message, const char *path, char *ret_path)
{
	if (realpath(path, ret_path) == NULL && (errno != ENOENT || sqlite_file_resolve_new(path, ret_path) < 0))
		return sqlite_file_say(message, "cannot open the store");
	if (strlen(ret_path) > SQLITE_LENGTH_MAX) {
		struct sqlite_message shortened = { message->text, message->cap, strrchr(ret_path, '/') + 1 };

		return sqlite_say(&shortened, DTSS_E_IO,
				  "the absolute path has %zu bytes, but SQLite supports at most %d", strlen(ret_path),
				  SQLITE_LENGTH_MAX);
	}
	return DTSS_OK;
}

/* ---- the files beside it ---- */

static int sqlite_beside_name(const struct sqlite_message *message, const char *suffix, char *ret_path)
{
	int len = snprintf(ret_path, SQLITE_FILE_PATH_MAX + 8, "%s%s", message->path, suffix);

	return len < 0 || len >= SQLITE_FILE_PATH_MAX + 8 ? -1 : 0;
}

off_t sqlite_beside_size(const char *path, const char *suffix)
{
	char name[SQLITE_NAME_MAX];
	struct stat st;

	return snprintf(name, sizeof name, "%s%s", path, suffix) < 0 || lstat(name, &st) < 0 ? -1 : st.st_size;
}

/* Safe to overwrite: both new names are unused, and the caller holds the lock that covers them. */
int sqlite_beside_vacate(const char *name)
{
	char to[SQLITE_NAME_MAX], wal[SQLITE_NAME_MAX], to_wal[SQLITE_NAME_MAX];
	int number;

	if (sqlite_beside_size(name, "") < 0)
		return 0;
	for (number = 1; number <= SQLITE_VACATED_MAX; number++) {
		if (snprintf(to, sizeof to, "%s.%d", name, number) < 0 ||
		    snprintf(wal, sizeof wal, "%s-wal", name) < 0 ||
		    snprintf(to_wal, sizeof to_wal, "%s.%d-wal", name, number) < 0)
			return -1;
		if (sqlite_beside_size(to, "") < 0 && sqlite_beside_size(to_wal, "") < 0)
			return rename(name, to) < 0 || (rename(wal, to_wal) < 0 && errno != ENOENT) ? -1 : 0;
	}
	errno = EEXIST;
	return -1;
}

/* After a failed fsync, Linux marks the unwritten pages as clean and keeps them. SQLite holds no lock on the WAL itself. */
void sqlite_beside_uncache(const char *path)
{
	char wal[SQLITE_NAME_MAX];
	const int fd = snprintf(wal, sizeof wal, "%s-wal", path) < 0 ? -1 :
								       open(wal, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0)
		return;
#ifdef POSIX_FADV_DONTNEED
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
#endif
	(void)close(fd);
}

int sqlite_beside_set_aside(const char *path)
{
	char wal[SQLITE_NAME_MAX], stale[SQLITE_NAME_MAX];

	if (snprintf(wal, sizeof wal, "%s-wal", path) < 0 || snprintf(stale, sizeof stale, "%s-wal.stale", path) < 0)
		return -1;
	/* Safe to overwrite: an earlier log of that name has just been renamed. */
	return sqlite_beside_vacate(stale) < 0 || rename(wal, stale) < 0 ? -1 : sqlite_file_sync_directory(path);
}

void sqlite_beside_give(int fd, const char *path, int or_directory)
{
	char directory[SQLITE_NAME_MAX];
	struct stat own, owner;

	if (geteuid() != 0 || fstat(fd, &own) < 0 || own.st_uid != 0 || own.st_nlink != 1 ||
	    snprintf(directory, sizeof directory, "%.*s/", (int)(strrchr(path, '/') - path), path) < 0)
		return;
	if ((stat(path, &owner) == 0 || (or_directory && stat(directory, &owner) == 0)) && owner.st_uid != 0)
		(void)!fchown(fd, owner.st_uid, owner.st_gid); /* Some file systems have no owners. */
}

/* SQLite takes what it finds as PATH-wal for the newest part of PATH, whichever store has written it. */
int sqlite_beside_check_new(const struct sqlite_message *message)
{
	if (sqlite_beside_size(message->path, "-wal") <= 0)
		return DTSS_OK;
	return sqlite_say(message, DTSS_E_CORRUPT,
			  "the store is missing, but its write-ahead log %s-wal exists; restore the store "
			  "file, or remove the log to start with an empty store",
			  message->path);
}

/* Tasks can hold secrets, and a copy that was put back may be readable for everybody. Who may not change it leaves it. */
void sqlite_beside_protect(const struct sqlite_message *message)
{
	static const char *const suffixes[] = { "", "-wal", "-shm" };
	char path[SQLITE_FILE_PATH_MAX + 8];
	struct stat st;
	size_t i;

	for (i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++)
		if (sqlite_beside_name(message, suffixes[i], path) == 0 && lstat(path, &st) == 0 &&
		    S_ISREG(st.st_mode) && (st.st_mode & 0777) != 0600)
			(void)chmod(path, 0600);
}
