/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/kept.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/descriptors.h"
#include "common/log.h"
#include "common/memory.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/kin.h"
#include "dtss-agent/exec/tree.h"
#include "dtss-agent/files/copies.h"

#define KEPT_NAME "/kept"
#define NAME_PATTERN "task-[0-9]*-attempt-[0-9]*-[0-9]?????????"
#define NAME_CAP 80
#define DAY_S 86400
#define STAT_BLOCK_BYTES 512
#define REST_FACTOR 10 /* A cleanup reads all kept files, so the next one waits this many times its duration. */
#define REST_MS_MAX 60000

struct kept_dir {
	char name[NAME_CAP];
	long long kept_s;
	unsigned long long task;
	uint64_t bytes;
};

static struct {
	const char *work_dir;
	uint64_t bytes_max;
	uint64_t due_ns; /* when the next cleanup starts */
	pid_t cleaner;   /* the last process that was started for a cleanup, or 0 */
} kept;

void kept_init(const char *work_dir, uint64_t bytes_max)
{
	kept.work_dir = work_dir;
	kept.bytes_max = bytes_max;
}

int kept_add(const char *dir, uint64_t task, uint32_t attempt, char ret_path[KEPT_PATH_CAP])
{
	char list[KEPT_PATH_CAP], kept_list[KEPT_PATH_CAP + sizeof COPIES_SUFFIX];
	const size_t len = (size_t)snprintf(ret_path, PATH_LEN_MAX + sizeof KEPT_NAME, "%s" KEPT_NAME, kept.work_dir);
	int err;

	if (mkdir(ret_path, 0711) == 0) /* Each task's user must be able to reach its own directory. */
		(void)chmod(ret_path, 0711);
	snprintf(ret_path + len, KEPT_PATH_CAP - len, "/task-%" PRIu64 "-attempt-%" PRIu32 "-%lld", task, attempt,
		 (long long)time(NULL));
	snprintf(list, sizeof list, "%s" COPIES_SUFFIX, dir);
	snprintf(kept_list, sizeof kept_list, "%s" COPIES_SUFFIX, ret_path);
	/* Safe to overwrite: without its list, a directory only keeps more files. It moves first, so that a cleanup finds it. */
	(void)rename(list, kept_list);
	if (rename(dir, ret_path) == 0) { /* Safe to overwrite: rename() replaces only an empty directory. */
		log_about(LOG_INFO, task, NULL, "task %" PRIu64 ": keeping its undeclared files in %s", task, ret_path);
		kept.due_ns = 0;
		return 0;
	}
	err = errno;
	(void)unlink(kept_list); /* Safe to delete: the agent has written it for this directory. */
	log_about(LOG_ERROR, task, NULL, "task %" PRIu64 ": cannot move its undeclared files to %s: %s", task, ret_path,
		  strerror(err));
	return err;
}

/* ---- the cleanup, which runs in the directory WORK/kept ---- */

struct tally {
	struct copies copies;
	uint64_t bytes;
};

/* Safe to delete: the list proves that the file storage has this version of the file, and a directory must be empty. */
static int prune_and_count(void *ctx, const struct walk_entry *entry)
{
	struct tally *t = ctx;
	const int is_directory = S_ISDIR(entry->st.st_mode);
	const int is_spare = is_directory ? t->copies.count > 0 : copies_has(&t->copies, entry);

	if (!is_spare || unlinkat(entry->parent, entry->name, is_directory ? AT_REMOVEDIR : 0) != 0)
		t->bytes += (uint64_t)entry->st.st_blocks * STAT_BLOCK_BYTES;
	return 0;
}

/* Removes the files that have a copy, unless an earlier cleanup has done that. Returns the size of the others. */
static uint64_t prune(const char *name)
{
	char path[NAME_CAP + sizeof COPIES_SUFFIX];
	struct tally t = { .bytes = 0 };
	FILE *list;

	snprintf(path, sizeof path, "%s" COPIES_SUFFIX, name);
	list = fopen(path, "re");
	copies_read(&t.copies, list);
	(void)walk_tree(name, prune_and_count, &t); /* Whatever is unreadable stays until it has expired. */
	copies_fini(&t.copies);
	if (list) {
		(void)fclose(list);
		(void)unlink(path); /* Safe to delete: the agent has written it, and it has been applied. */
	}
	return t.bytes;
}

/* Returns 1 if kept_add() could have chosen this name. */
static int parse_name(const char *name, struct kept_dir *ret)
{
	char *end;

	if (fnmatch(NAME_PATTERN, name, 0) != 0 || strlen(name) >= sizeof ret->name)
		return 0;
	memcpy(ret->name, name, strlen(name) + 1);
	ret->task = strtoull(name + strlen("task-"), NULL, 10);
	ret->kept_s = strtoll(strrchr(name, '-') + 1, &end, 10);
	return *end == '\0';
}

static int oldest_first(const void *first, const void *second)
{
	const struct kept_dir *a = first, *b = second;

	if (a->kept_s != b->kept_s)
		return a->kept_s < b->kept_s ? -1 : 1;
	return (a->task > b->task) - (a->task < b->task);
}

static uint64_t size_limit(uint64_t kept_bytes)
{
	struct statvfs disk;

	if (kept.bytes_max > 0)
		return kept.bytes_max;
	if (statvfs(".", &disk) != 0)
		return UINT64_MAX;
	return ((uint64_t)disk.f_bavail * disk.f_frsize + kept_bytes) / 2;
}

/* Safe to delete: the name shows that an agent has kept the directory, and one of the documented limits is exceeded. */
static void enforce_limits(const struct kept_dir *all, size_t count, uint64_t bytes)
{
	const long long expired_s = (long long)time(NULL) - UNSENT_DAYS * (long long)DAY_S;
	const uint64_t bytes_max = size_limit(bytes);

	for (size_t i = 0; i < count; i++) {
		const int is_newest = i + 1 == count;

		if (all[i].kept_s <= expired_s)
			log_line(LOG_INFO, "deleting %s" KEPT_NAME "/%s, which has been kept for %d days",
				 kept.work_dir, all[i].name, UNSENT_DAYS);
		else if (bytes > bytes_max && !is_newest)
			log_line(LOG_WARNING,
				 "deleting %s" KEPT_NAME "/%s early, because the kept files exceed %" PRIu64
				 " bytes; see --kept-size",
				 kept.work_dir, all[i].name, bytes_max);
		else
			break;
		if (tree_remove(all[i].name) != 0)
			log_line(LOG_WARNING, "cannot remove all of %s: %s", all[i].name, strerror(errno));
		bytes -= all[i].bytes;
	}
}

static void clean(void)
{
	DIR *dir = opendir(".");
	struct kept_dir *all = NULL, one;
	size_t count = 0, cap = 0;
	uint64_t bytes = 0;

	for (const struct dirent *entry; dir && (entry = readdir(dir));) {
		if (!parse_name(entry->d_name, &one) || grow_array(&all, &cap, count + 1, sizeof *all) != 0)
			continue;
		one.bytes = prune(one.name);
		bytes += one.bytes;
		all[count++] = one;
	}
	if (dir)
		closedir(dir);
	if (count > 0)
		qsort(all, count, sizeof *all, oldest_first);
	enforce_limits(all, count, bytes);
	free(all);
}

static _Noreturn void run_cleaner(const char *path, pid_t agent)
{
	const uint64_t began_ms = clock_ms();
	uint64_t rest_ms;

	(void)prctl(PR_SET_NAME, KIN_GUARD_NAME);
	descriptors_close(3, DESCRIPTOR_LAST); /* The agent's lock and pipes must not live on in this process. */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != agent || chdir(path) != 0)
		_exit(1);
	clean();
	rest_ms = (clock_ms() - began_ms) * REST_FACTOR;
	(void)poll(NULL, 0, rest_ms < REST_MS_MAX ? (int)rest_ms : REST_MS_MAX);
	_exit(0);
}

static int is_cleaning(void)
{
	siginfo_t info;

	return kept.cleaner > 0 && waitid(P_PID, (id_t)kept.cleaner, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

void kept_step(uint64_t now_ns)
{
	char path[KEPT_PATH_CAP];
	pid_t agent;

	if (now_ns < kept.due_ns || is_cleaning())
		return;
	kept.due_ns = now_ns + UNSENT_LOOK_MS * NS_PER_MS;
	snprintf(path, sizeof path, "%s" KEPT_NAME, kept.work_dir);
	agent = getpid();
	kept.cleaner = access(path, F_OK) == 0 ? fork() : -1;
	if (kept.cleaner == 0)
		run_cleaner(path, agent);
}
