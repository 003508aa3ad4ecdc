/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss.h>

static int cgroup_open(const char *path, const char *file, int flags)
{
	char full[CGROUP_PATH_MAX + 64];

	snprintf(full, sizeof full, "%s/%s", path, file);
	return open(full, flags | O_CLOEXEC);
}

int cgroup_write(const char *path, const char *file, const char *text)
{
	int fd = cgroup_open(path, file, O_WRONLY);
	ssize_t n;

	if (fd < 0)
		return -1;
	n = write(fd, text, strlen(text));
	close(fd);
	return n < 0 ? -1 : 0;
}

long long cgroup_number(const char *path, const char *file, const char *word)
{
	char buf[1024], *at;

	if (!path[0] || cgroup_read(path, file, buf, sizeof buf) < 0)
		return -1;
	at = strstr(buf, word);
	return at ? strtoll(at + strlen(word), NULL, 10) : -1;
}

/* Safe to delete: no attempt has fence 0, so these are the trial groups of agents, and their PID shows that they are dead. */
static void cgroup_remove_trials(const struct cgroup_home *home)
{
	DIR *dir = opendir(home->path);
	char path[CGROUP_PATH_MAX + 256];
	struct dirent *entry;
	unsigned fence;
	int pid;

	while (dir && (entry = readdir(dir))) {
		if (sscanf(entry->d_name, "dtss-%9d-%u", &pid, &fence) != 2 || fence != 0 || kill(pid, 0) == 0 ||
		    errno != ESRCH)
			continue;
		snprintf(path, sizeof path, "%s/%s", home->path, entry->d_name);
		(void)cgroup_remove(path);
	}
	if (dir)
		closedir(dir);
}

int cgroup_locate(struct cgroup_home *home, int version, const char *controller)
{
	char mount[CGROUP_PATH_MAX], own[CGROUP_PATH_MAX], *leaf;

	if (cgroup_mount(version, controller, mount) < 0 || cgroup_own(version, controller, own) < 0)
		return -1;
	leaf = strrchr(own, '/');
	if (leaf && strcmp(leaf, CGROUP_AGENT_LEAF) == 0)
		*leaf = '\0';
	if (snprintf(home->path, sizeof home->path, "%s%s", mount, own) >= CGROUP_PATH_MAX - 64)
		return -1;
	home->version = version;
	cgroup_remove_trials(home);
	return 0;
}

static int cgroup_try(struct cgroup_home *home, int version)
{
	char trial[CGROUP_PATH_MAX];
	int fd;

	if (cgroup_locate(home, version, "freezer") < 0)
		return -1;
	cgroup_name(home, (uint64_t)getpid(), 0, trial);
	if (cgroup_make(trial, &fd) < 0)
		return -1;
	close(fd);
	fd = cgroup_open(trial, version == 2 ? "cgroup.kill" : "freezer.state", O_WRONLY);
	(void)cgroup_remove(trial);
	if (fd < 0)
		return -1;
	close(fd);
	fd = cgroup_open(home->path, "cgroup.procs",
			 O_WRONLY); /* needed to move a process from here into a group below */
	if (fd < 0)
		return -1;
	close(fd);
	return 0;
}

void cgroup_probe(struct cgroup_home *home)
{
	if (getrandom(&home->token, sizeof home->token, GRND_NONBLOCK) != sizeof home->token)
		home->token = dtss_now().mono_ns ^ (uint64_t)getpid() << 40; /* Early in a boot there is no entropy. */
	if (cgroup_try(home, 2) < 0 && cgroup_try(home, 1) < 0)
		*home = (struct cgroup_home){ 0 };
}

void cgroup_name(const struct cgroup_home *home, uint64_t incarnation, uint64_t fence, char path[CGROUP_PATH_MAX])
{
	path[0] = '\0';
	if (home->version)
		snprintf(path, CGROUP_PATH_MAX, "%.*s/dtss-%llu-%llu-%016llx", CGROUP_PATH_MAX - 65, home->path,
			 (unsigned long long)incarnation, (unsigned long long)fence, (unsigned long long)home->token);
}

int cgroup_make(char path[CGROUP_PATH_MAX], int *ret_fd)
{
	int fd = -1;

	if (!path[0])
		return -1;
	if (mkdir(path, 0755) == 0) {
		fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (fd < 0)
			(void)cgroup_remove(path);
	}
	if (fd < 0) {
		path[0] = '\0';
		return -1;
	}
	*ret_fd = fd;
	return 0;
}

void cgroup_close(int fds[CGROUP_GROUPS])
{
	for (int i = 0; i < CGROUP_GROUPS; i++) {
		if (fds[i] >= 0)
			close(fds[i]);
		fds[i] = -1;
	}
}

int cgroup_enter(int fd)
{
	int procs = openat(fd, "cgroup.procs", O_WRONLY | O_CLOEXEC), err = 0;

	if (procs < 0)
		return errno;
	if (write(procs, "0", 1) != 1)
		err = errno;
	close(procs);
	return err;
}

int cgroup_kill(const char *path)
{
	return path[0] ? cgroup_write(path, "cgroup.kill", "1") : -1;
}

int cgroup_empty(const char *path)
{
	return path[0] && cgroup_number(path, "cgroup.events", "populated ") == 0;
}

void cgroup_freeze(const char *path, int frozen)
{
	if (path[0])
		(void)cgroup_write(path, "freezer.state",
				   frozen ? "FROZEN" : "THAWED"); /* version 2 has no such file */
}

static DIR *cgroup_list(int parent, const char *name)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);

	if (fd >= 0 && !dir)
		close(fd);
	return dir;
}

/* Returns the name of the next nested group, or NULL after the last one. */
static const char *cgroup_next(DIR *dir)
{
	const struct dirent *entry;

	while ((entry = readdir(dir)))
		if (entry->d_type == DT_DIR && strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			return entry->d_name;
	return NULL;
}

static void cgroup_collect(int parent, const char *name, int depth, pid_t **pids, size_t *count)
{
	DIR *dir = depth <= CGROUP_DEPTH_MAX ? cgroup_list(parent, name) : NULL;
	int fd = dir ? openat(dirfd(dir), "cgroup.procs", O_RDONLY | O_CLOEXEC) : -1;
	FILE *f = fd < 0 ? NULL : fdopen(fd, "r");
	long pid;

	while (f && fscanf(f, "%ld", &pid) == 1) {
		pid_t *more = *count % 64 == 0 ? realloc(*pids, (*count + 64) * sizeof **pids) : *pids;

		if (!more)
			break;
		*pids = more;
		more[(*count)++] = (pid_t)pid;
	}
	if (f)
		fclose(f);
	else if (fd >= 0)
		close(fd);
	while (dir && (name = cgroup_next(dir)))
		cgroup_collect(dirfd(dir), name, depth + 1, pids, count);
	if (dir)
		closedir(dir);
}

size_t cgroup_pids(const char *path, pid_t **ret_pids)
{
	size_t count = 0;

	*ret_pids = NULL;
	cgroup_collect(AT_FDCWD, path, 0, ret_pids, &count);
	return count;
}

/*
 * Returns 0 if the group is gone, EBUSY if a process is still in it, or another errno if waiting will not help.
 * Safe to delete: the kernel removes only groups without processes.
 */
static int cgroup_prune(int parent, const char *name, int depth)
{
	const char *nested;
	int err = 0;
	DIR *dir;

	if (unlinkat(parent, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
		return 0;
	if (errno != EBUSY)
		return errno;
	dir = depth <= CGROUP_DEPTH_MAX ? cgroup_list(parent, name) : NULL;
	if (!dir)
		return ENOTEMPTY;
	while ((nested = cgroup_next(dir))) {
		int result = cgroup_prune(dirfd(dir), nested, depth + 1);

		if (result != 0 && err != EBUSY)
			err = result;
	}
	closedir(dir);
	if (err == 0 && unlinkat(parent, name, AT_REMOVEDIR) < 0)
		err = errno;
	return err;
}

/* A process that is dead, and a zombie already, may take a moment until it is out of its group. */
int cgroup_remove(const char *path)
{
	return path[0] && cgroup_prune(AT_FDCWD, path, 0) == EBUSY ? -1 : 0;
}
