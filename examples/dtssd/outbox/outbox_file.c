/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/log.h"
#include "common/os/libc.h"

#define SECOND_NS UINT64_C(1000000000)
#define LOCKED_MS 20                     /* One locked file holds up the others no longer than this. */
#define TICK_NS (SECOND_NS / 50)         /* Two changes within this time can get the same timestamp. */
#define COARSE_TICK_NS (2 * SECOND_NS)   /* the same for a file system that stores whole seconds */
#define WAL_RECHECK_NS (2 * SECOND_NS)   /* A WAL that its last user left behind is checkpointed after this time. */
#define ERROR_QUIET_NS SECOND_NS         /* A file is unreadable for a moment while it is being restored. */
#define LOCKED_QUIET_NS (30 * SECOND_NS) /* A lock that is held for less than this is not logged. */

static int is_below(const char *path, const char *directory)
{
	size_t len = strlen(directory);

	return strncmp(path, directory, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/* The systemd unit makes all directories read-only, and hides those of users and the temporary ones. */
static int explain_access(struct problem *p, const char *path, const char *directory, int error)
{
	int home = is_below(directory, "/home") || is_below(directory, "/root") || is_below(directory, "/run/user");
	int hidden = home || is_below(directory, "/tmp") || is_below(directory, "/var/tmp");
	const char *directive = "ReadWritePaths";

	if (error != EROFS && !(hidden && getenv("INVOCATION_ID")))
		return problem_set(p, DTSS_E_INVALID, "cannot access %s on the scheduler's machine: %s", path,
				   strerror(error));
	if (home)
		directive = "ProtectHome=tmpfs and BindPaths";
	else if (hidden)
		directive = "BindPaths";
	return problem_set(
		p, DTSS_E_INVALID,
		"cannot access %s: %s; under systemd, run \"systemctl edit dtssd\", add %s=%s to [Service] and restart dtssd",
		path, strerror(error), directive, directory);
}

int outbox_file_check(const char *path, struct problem *p)
{
	char copy[PATH_MAX];
	const char *directory;

	(void)snprintf(copy, sizeof copy, "%s", path);
	directory = dirname(copy);
	/* Even a reader creates the WAL files next to the database. */
	if (access(path, R_OK | W_OK) != 0 || (access(directory, W_OK) != 0 && errno == EROFS))
		return explain_access(p, path, directory, errno);
	return 0;
}

/* Closing a descriptor drops all of this process's locks on the file, so no connection may be open. */
static int read_wal_index(const char *path, struct outbox_stamp *stamp)
{
	char name[PATH_MAX + 8];
	int fd;

	(void)snprintf(name, sizeof name, "%s-shm", path);
	fd = open(name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return errno == ENOENT ? 0 : -1;
	if (read(fd, stamp->wal_index, sizeof stamp->wal_index) < 0)
		memset(stamp->wal_index, 0, sizeof stamp->wal_index);
	close(fd);
	return 1;
}

int outbox_file_changed(struct outbox_file *file)
{
	struct dtss_time now = dtss_now();
	struct outbox_stamp stamp = { 0 };
	struct stat st = { 0 };
	int wal = stat(file->path, &st) == 0 ? read_wal_index(file->path, &stamp) : -1;

	stamp.device = st.st_dev;
	stamp.inode = st.st_ino;
	stamp.size = (uint64_t)st.st_size;
	stamp.changed_ns = (uint64_t)stat_changed(&st).tv_sec * SECOND_NS + (uint64_t)stat_changed(&st).tv_nsec;
	if (memcmp(&stamp, &file->stamp, sizeof stamp) != 0)
		file->idle_until_ns = 0;
	file->stamp = stamp;
	if (wal < 0 ||
	    (uint64_t)now.wall_ns - stamp.changed_ns < (stat_changed(&st).tv_nsec ? TICK_NS : COARSE_TICK_NS))
		file->trust_ns = 0;
	else
		file->trust_ns = wal ? now.mono_ns + WAL_RECHECK_NS : UINT64_MAX;
	return now.mono_ns >= file->idle_until_ns;
}

void outbox_file_idle(struct outbox_file *file)
{
	file->idle_until_ns = file->trust_ns;
}

/* SQLite's own handler sleeps ever longer, and would miss the short gaps between a busy application's transactions. */
static int wait_for_lock(void *ctx, int tries)
{
	(void)ctx;
	poll(NULL, 0, 1);
	return tries < LOCKED_MS;
}

/* The connection is writable even if it only reads, because the last one to close must checkpoint and remove the WAL. */
int outbox_file_open(struct outbox_file *file)
{
	file->idle_until_ns = 0;
	if (sqlite3_open_v2(file->path, &file->db, SQLITE_OPEN_READWRITE, NULL) != SQLITE_OK)
		return outbox_file_failed(file, file->db);
	sqlite3_busy_handler(file->db, wait_for_lock, NULL);
	return 0;
}

void outbox_file_close(struct outbox_file *file)
{
	sqlite3_close(file->db);
	file->db = NULL;
}

int outbox_file_failed(struct outbox_file *file, struct sqlite3 *db)
{
	uint64_t now_ns = dtss_now().mono_ns;
	uint64_t quiet_ns = sqlite3_errcode(db) == SQLITE_BUSY ? LOCKED_QUIET_NS : ERROR_QUIET_NS;
	struct problem p;

	if (file->failing_since_ns == 0)
		file->failing_since_ns = now_ns;
	if (file->error[0] || now_ns - file->failing_since_ns < quiet_ns)
		return DTSS_E_AGAIN;
	if (db != file->db)
		problem_set(&p, DTSS_E_IO,
			    "cannot use the file next to the store that records which outbox rows were processed: %s",
			    sqlite3_errmsg(db));
	else if (outbox_file_check(file->path, &p) == 0)
		problem_set(&p, DTSS_E_IO, "%s", sqlite3_errmsg(db));
	(void)snprintf(file->error, sizeof file->error, "%s", p.sentence);
	log_line(LOG_WARNING, "outbox %s: %s", file->path, file->error);
	return DTSS_E_AGAIN;
}

void outbox_file_recovered(struct outbox_file *file)
{
	file->failing_since_ns = 0;
	file->error[0] = '\0';
}
