/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <dtss.h>
#include "common/files.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/text.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/cgroup.h"

#define JOURNAL_CONTAINER "container" /* in place of the control group, whose path is absolute */

static const struct timespec journal_pause = { 0, 5000000 };

/* FNV-1a: it is torn writes that are looked for, not forgery. */
static uint64_t journal_sum(const char *text)
{
	return text_hash(TEXT_HASH, text, strlen(text));
}

static int journal_write(int fd, off_t *end, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
static int journal_write(int fd, off_t *end, const char *fmt, ...)
{
	char text[JOURNAL_LINE_MAX], line[JOURNAL_LINE_MAX + 32];
	va_list args;
	ssize_t n;
	int len;

	va_start(args, fmt);
	vsnprintf(text, sizeof text, fmt, args);
	va_end(args);
	len = snprintf(line, sizeof line, "%016" PRIx64 " %s\n", journal_sum(text), text);
	n = pwrite(fd, line, (size_t)len, *end);
	if (n == len) {
		*end += len;
		return 0;
	}
	if (n < 0)
		return -errno;
	/* The disk is full. Safe to delete: only the torn line follows *end, and it would spoil the next one. */
	return ftruncate(fd, *end) < 0 ? -errno : -ENOSPC;
}

/* A disk that has no room for it will have none for the lines either, and they say so. */
static void journal_make_room(int fd, off_t end)
{
	static const char zeros[4096];
	ssize_t n = 1;

	for (off_t at = end; at < JOURNAL_ROOM && n > 0; at += n)
		n = pwrite(fd, zeros, sizeof zeros, at);
}

static struct kin *journal_find(struct journal *j, uint64_t fence)
{
	for (size_t i = 0; i < j->count; i++)
		if (j->live[i].fence == fence)
			return &j->live[i];
	return NULL;
}

static int journal_add(struct journal *j, const struct kin *kin)
{
	if (grow_array(&j->live, &j->cap, j->count + 1, sizeof *j->live) != 0)
		return -ENOMEM;
	j->live[j->count++] = *kin;
	return 0;
}

static void journal_drop(struct journal *j, uint64_t fence)
{
	struct kin *kin = journal_find(j, fence);

	if (kin)
		*kin = j->live[--j->count];
	j->gone++;
}

static void journal_add_ended(struct journal *j, uint64_t incarnation)
{
	if (j->ended_count == JOURNAL_ENDED_MAX)
		memmove(j->ended, j->ended + 1, --j->ended_count * sizeof *j->ended);
	j->ended[j->ended_count++] = incarnation;
}

/* A place is BOOT-ID:DEVICE:INODE. Devices are numbered anew at each boot. */
static int journal_is_earlier_boot(const struct journal *j, const char *place)
{
	const char *inode = strrchr(place, ':'), *own_inode = strrchr(j->place, ':');

	return inode && own_inode && strcmp(inode, own_inode) == 0 && strncmp(place, j->boot, strlen(j->boot)) != 0;
}

static int journal_line(struct journal *j, char *line)
{
	struct kin kin = { 0 }, *known;
	uint64_t sum, fence, start, ended;
	char boot[40], place[sizeof j->place] = "";
	unsigned controller;
	int pid;

	if (line[0] == '\0')
		return 0; /* room */
	line[strcspn(line, "\n")] = '\0';
	if (strlen(line) < 18 || sscanf(line, "%16" SCNx64 " ", &sum) != 1 || sum != journal_sum(line + 17))
		return j->damaged++, 0;
	line += 17;
	if (sscanf(line, "incarnation %" SCNu64 " %95s %" SCNu64, &j->incarnation, place, &j->unanswered) >= 1) {
		j->is_own = strcmp(place, j->place) == 0;
		j->has_rebooted = journal_is_earlier_boot(j, place);
		return 0;
	}
	if (sscanf(line, "intent %" SCNu64 " %" SCNu32 " %" SCNu64 " %39s %511s", &kin.task, &kin.attempt, &kin.fence,
		   boot, kin.cgroup) == 5) {
		kin.container = strcmp(kin.cgroup, JOURNAL_CONTAINER) == 0;
		if (kin.container || strcmp(kin.cgroup, "-") == 0)
			kin.cgroup[0] = '\0';
		return strcmp(boot, j->boot) == 0 ? journal_add(j, &kin) : 0;
	}
	if (sscanf(line, "pid %" SCNu64 " %d %" SCNu64, &fence, &pid, &start) == 3 &&
	    (known = journal_find(j, fence))) {
		known->pid = pid;
		known->start = start;
	} else if (sscanf(line, "limit %" SCNu64 " %u %511s", &fence, &controller, kin.cgroup) == 3 &&
		   controller < CGROUP_CONTROLLERS && (known = journal_find(j, fence))) {
		memcpy(known->limited[controller], kin.cgroup, sizeof kin.cgroup);
	} else if (sscanf(line, "gone %" SCNu64, &fence) == 1) {
		journal_drop(j, fence);
	} else if (sscanf(line, "ended %" SCNu64, &ended) == 1) {
		journal_add_ended(j, ended);
	} else if (sscanf(line, "stopping %" SCNu64, &ended) == 1) {
		j->stopping = ended;
	}
	return 0;
}

/* Zeros are room only at the end of the file. Elsewhere, they have replaced lines. */
static int journal_has_hole(const char *line, size_t len)
{
	for (size_t i = strlen(line); i < len; i++)
		if (line[i] != '\0')
			return 1;
	return 0;
}

int journal_read(struct journal *j)
{
	FILE *f = fopen(j->path, "re");
	char *line = NULL;
	size_t cap = 0;
	ssize_t len;
	int rc = 0, is_empty = 1;

	j->count = j->gone = j->damaged = j->ended_count = 0;
	if (!f)
		return errno == ENOENT ? 0 : -errno;
	while (rc == 0 && (len = getline(&line, &cap, f)) > 0) {
		is_empty &= line[0] == '\0';
		if (journal_has_hole(line, (size_t)len))
			j->damaged++;
		else
			rc = journal_line(j, line);
	}
	if (rc == 0 && !feof(f))
		rc = -EIO;
	/* A cloned disk looks like a reboot, but the agent that wrote it may still run elsewhere, unless it was stopping. */
	j->is_own |= j->has_rebooted && j->stopping == j->incarnation;
	if (!j->is_own)
		j->ended_count = 0;
	j->damaged += is_empty && j->damaged == 0; /* The file is created with its first line. */
	free(line);
	fclose(f);
	return rc;
}

static int journal_boot_id(char boot[40])
{
	FILE *f = fopen("/proc/sys/kernel/random/boot_id", "re");
	int rc = f && fscanf(f, "%39s", boot) == 1 ? 0 : -ENOENT;

	if (f)
		fclose(f);
	return rc;
}

static int journal_locate(struct journal *j)
{
	struct stat st;
	int rc = journal_boot_id(j->boot);

	if (rc < 0)
		return rc;
	if (fstat(j->lock_fd, &st) < 0)
		return -errno;
	snprintf(j->place, sizeof j->place, "%s:%llu:%llu", j->boot, (unsigned long long)st.st_dev,
		 (unsigned long long)st.st_ino);
	return 0;
}

/* Returns 1 if the journal was written during this boot, but under another lock file. Release 0.3 records no place. */
static int journal_is_copy(const struct journal *j)
{
	FILE *f = j->incarnation != 0 ? fopen(j->path, "re") : NULL;
	char place[sizeof j->place];
	int is_copy = f && fscanf(f, "%*s incarnation %*s %95s", place) == 1 &&
		      strncmp(place, j->boot, strlen(j->boot)) == 0 && strcmp(place, j->place) != 0;

	if (f)
		fclose(f);
	return is_copy;
}

static int journal_lock(struct journal *j, const char *lock, int wait_ms)
{
	j->lock_fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (j->lock_fd < 0)
		return -errno;
	for (int waited = 0; flock(j->lock_fd, LOCK_EX | LOCK_NB) < 0; waited += 5) {
		if (errno != EWOULDBLOCK && errno != EINTR)
			return -errno;
		if (waited >= wait_ms)
			return -EBUSY;
		(void)nanosleep(&journal_pause, NULL);
	}
	return 0;
}

/* Notes that the incarnation in the file has ended, and that a new one begins. */
static void journal_succeed(struct journal *j)
{
	if (!j->is_own || j->damaged > 0) { /* A damaged line may hide a process. */
		j->unanswered = 1;
		return;
	}
	if (j->unanswered > JOURNAL_UNANSWERED_MAX + 1 && j->ended_count > 0)
		j->ended_count--; /* Its predecessor was provisional, and so holds no lease. */
	journal_add_ended(j, j->incarnation);
	j->unanswered++;
}

int journal_is_provisional(const struct journal *j)
{
	return j->unanswered > JOURNAL_UNANSWERED_MAX;
}

int journal_open(struct journal *j, const char *path, int wait_ms)
{
	char lock[PATH_LEN_MAX + 8];
	int rc, had_lock;

	*j = (struct journal){ .lock_fd = -1, .fd = -1 };
	snprintf(j->path, sizeof j->path, "%s", path);
	snprintf(lock, sizeof lock, "%s.lock", j->path);
	had_lock = access(lock, F_OK) == 0; /* A deleted lock file changes the place too, but does not make a copy. */
	rc = journal_lock(j, lock, wait_ms);
	if (rc == 0)
		rc = journal_locate(j);
	if (rc == 0)
		rc = journal_read(j);
	if (rc == 0 && j->count > 0 && had_lock && journal_is_copy(j)) {
		log_line(LOG_WARNING, "%s is a copy of another agent's journal; leaving that agent's tasks alone",
			 path);
		j->count = 0;
	}
	journal_succeed(j);
	if (rc < 0)
		journal_close(j);
	return rc;
}

int journal_resume(struct journal *j, const char *path, int lock_fd, uint64_t incarnation)
{
	int rc;

	*j = (struct journal){ .lock_fd = lock_fd, .fd = -1 };
	snprintf(j->path, sizeof j->path, "%s", path);
	rc = journal_locate(j);
	if (rc == 0)
		rc = journal_read(j);
	j->incarnation = incarnation;
	if (!j->is_own)
		j->unanswered = 1; /* Release 0.3 records no place, so journal_answered() must. */
	return rc;
}

void journal_close(struct journal *j)
{
	if (j->fd >= 0)
		close(j->fd);
	if (j->lock_fd >= 0)
		close(j->lock_fd);
	free(j->live);
	*j = (struct journal){ .lock_fd = -1, .fd = -1 };
}

static int journal_put(const struct journal *j, int fd, off_t *end, const struct kin *kin)
{
	const char *none = kin->container ? JOURNAL_CONTAINER : "-";
	int rc = journal_write(fd, end, "intent %" PRIu64 " %" PRIu32 " %" PRIu64 " %s %s", kin->task, kin->attempt,
			       kin->fence, j->boot, kin->cgroup[0] ? kin->cgroup : none);

	for (int i = 0; rc == 0 && i < CGROUP_CONTROLLERS; i++)
		if (kin->limited[i][0])
			rc = journal_write(fd, end, "limit %" PRIu64 " %d %s", kin->fence, i, kin->limited[i]);
	if (rc == 0 && kin->pid)
		rc = journal_write(fd, end, "pid %" PRIu64 " %d %" PRIu64, kin->fence, (int)kin->pid, kin->start);
	return rc;
}

/* The name is made durable too: else a power cut could bring the old file back. */
static int journal_replace(const struct journal *j, const char *from)
{
	char dir[PATH_LEN_MAX];

	/* Safe to overwrite: we hold the lock, and the new file is synced and lists every live attempt. */
	if (rename(from, j->path) < 0)
		return -errno;
	snprintf(dir, sizeof dir, "%s", j->path);
	return file_sync(dirname(dir)) < 0 ? -errno : 0;
}

int journal_begin(struct journal *j, uint64_t incarnation)
{
	char path[PATH_LEN_MAX + 8];
	off_t end = 0;
	int fd, rc;

	snprintf(path, sizeof path, "%s.new", j->path);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;
	rc = journal_write(fd, &end, "incarnation %" PRIu64 " %s %" PRIu64, incarnation, j->place, j->unanswered);
	for (size_t i = 0; rc == 0 && i < j->ended_count; i++)
		rc = journal_write(fd, &end, "ended %" PRIu64, j->ended[i]);
	for (size_t i = 0; rc == 0 && i < j->count; i++)
		rc = journal_put(j, fd, &end, &j->live[i]);
	if (rc == 0 && j->stopping == incarnation)
		rc = journal_write(fd, &end, "stopping %" PRIu64, incarnation);
	journal_make_room(fd, end);
	if (rc == 0 && fsync(fd) < 0)
		rc = -errno;
	if (rc == 0)
		rc = journal_replace(j, path);
	if (rc < 0) {
		close(fd);
		return rc;
	}
	if (j->fd >= 0)
		close(j->fd);
	j->fd = fd;
	j->end = end;
	j->gone = 0;
	j->incarnation = incarnation;
	return 0;
}

int journal_answered(struct journal *j)
{
	int rc = 0;

	if (j->unanswered > 0)
		rc = journal_write(j->fd, &j->end, "incarnation %" PRIu64 " %s 0", j->incarnation, j->place);
	if (rc == 0)
		j->unanswered = 0;
	return rc;
}

int journal_intent(struct journal *j, const struct kin *kin)
{
	int rc = j->gone > JOURNAL_GONE_MAX ? journal_begin(j, j->incarnation) : 0;

	if (rc == 0)
		rc = journal_add(j, kin);
	if (rc < 0)
		return rc;
	rc = journal_put(j, j->fd, &j->end, kin);
	if (rc < 0)
		journal_drop(j, kin->fence);
	return rc;
}

int journal_pid(struct journal *j, uint64_t fence, pid_t pid, uint64_t start)
{
	struct kin *kin = journal_find(j, fence);

	if (!kin)
		return -ENOENT;
	kin->pid = pid;
	kin->start = start;
	return journal_write(j->fd, &j->end, "pid %" PRIu64 " %d %" PRIu64, fence, (int)pid, start);
}

int journal_gone(struct journal *j, uint64_t fence)
{
	journal_drop(j, fence);
	return journal_write(j->fd, &j->end, "gone %" PRIu64, fence);
}

int journal_stopping(struct journal *j)
{
	j->stopping = j->incarnation;
	return journal_write(j->fd, &j->end, "stopping %" PRIu64, j->stopping);
}

/*
 * Safe to kill: the caller holds the lock, so the agent that wrote the journal has exited, and its leases are no longer renewed.
 * Entries of an earlier boot and of a copied journal have been dropped.
 */
int journal_exterminate(struct journal *j, int wait_ms)
{
	const uint64_t begin_ns = dtss_now().mono_ns;

	for (int waited = 0;; waited += 5) {
		uint64_t elapsed_ms = waited >= wait_ms ? KILL_UNSURE_MS : (dtss_now().mono_ns - begin_ns) / 1000000;

		for (size_t i = 0; i < j->count;) {
			if (kin_kill(&j->live[i], KIN_ORPHANED, elapsed_ms) != 0 ||
			    kin_remove_groups(&j->live[i]) < 0) {
				i++;
				continue;
			}
			j->live[i] = j->live[--j->count];
		}
		if (j->count == 0 || waited >= wait_ms)
			return (int)j->count;
		(void)nanosleep(&journal_pause, NULL);
	}
}
