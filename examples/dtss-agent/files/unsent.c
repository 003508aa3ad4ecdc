/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/unsent.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "common/files.h"
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/tree.h"

#define MARK ".unsent"
#define UNSENT_PATH_CAP (PATH_LEN_MAX + 512)
#define DAY_S 86400

/* A short symbolic link needs no block, so this also works on a full disk. */
void unsent_mark(const char *dir, uint64_t task, uint32_t attempt)
{
	char path[UNSENT_PATH_CAP], text[48];

	snprintf(path, sizeof path, "%s" MARK, dir);
	snprintf(text, sizeof text, "%" PRIu64 " %" PRIu32, task, attempt);
	(void)!symlink(text, path);
}

void unsent_unmark(const char *dir)
{
	char path[UNSENT_PATH_CAP];

	snprintf(path, sizeof path, "%s" MARK, dir);
	(void)unlink(path); /* Safe to delete: the agent has written it, and the attempt has ended. */
}

int unsent_keep(const char *dir, uint64_t task, uint32_t attempt)
{
	const char *agent = memrchr(dir, '/', (size_t)(strrchr(dir, '/') - dir));
	char path[UNSENT_PATH_CAP];

	if (rmdir(dir) == 0 || errno == ENOENT) /* Safe to delete: rmdir() removes only an empty directory. */
		return 0;
	snprintf(path, sizeof path, "%.*s/unsent-task-%" PRIu64 "-attempt-%" PRIu32 "-%lld", (int)(agent - dir), dir,
		 task, attempt, (long long)time(NULL));
	if (rename(dir, path) < 0) { /* Safe to overwrite: rename() replaces only an empty directory. */
		log_about(LOG_ERROR, task, NULL,
			  "task %" PRIu64 ": its unsent artifacts are lost: cannot move them to %s: %s", task, path,
			  strerror(errno));
		return 0;
	}
	log_about(LOG_WARNING, task, NULL,
		  "task %" PRIu64 ": its artifacts were not stored; keeping its files in %s for %d days", task, path,
		  UNSENT_DAYS);
	return 1;
}

void unsent_recover(const char *agent_dir)
{
	DIR *all = opendir(agent_dir);

	for (const struct dirent *e; all && (e = readdir(all));) {
		const int len = (int)strspn(e->d_name, "0123456789");
		char dir[UNSENT_PATH_CAP], text[48] = "", *attempt;
		uint64_t task;

		if (len == 0 || strcmp(e->d_name + len, MARK) != 0 ||
		    readlinkat(dirfd(all), e->d_name, text, sizeof text - 1) < 0)
			continue;
		snprintf(dir, sizeof dir, "%s/%.*s", agent_dir, len, e->d_name);
		task = strtoull(text, &attempt, 10);
		(void)unsent_keep(dir, task, (uint32_t)strtoul(attempt, NULL, 10));
	}
	if (all)
		closedir(all);
}

void unsent_expire(const char *work_dir)
{
	DIR *all = opendir(work_dir);

	for (const struct dirent *e; all && (e = readdir(all));) {
		char path[UNSENT_PATH_CAP], *end;

		if (fnmatch("unsent-task-[0-9]*-attempt-[0-9]*-[0-9]?????????", e->d_name, 0) != 0 ||
		    strtoll(strrchr(e->d_name, '-') + 1, &end, 10) > time(NULL) - UNSENT_DAYS * (long long)DAY_S ||
		    *end)
			continue;
		snprintf(path, sizeof path, "%s/%s", work_dir, e->d_name);
		log_line(LOG_INFO, "deleting %s, which has been kept for %d days", path, UNSENT_DAYS);
		/* Safe to delete: the name shows that an agent has kept it, and that the announced time has passed. */
		tree_remove_aside(path);
	}
	if (all)
		closedir(all);
}
