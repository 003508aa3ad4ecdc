/* SPDX-License-Identifier: MIT */
#include "common/cgroup_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/files.h"

long long lower_limit(long long a, long long b)
{
	return a < 0 || (b >= 0 && b < a) ? b : a;
}

int cgroup_read(const char *path, const char *file, char *buf, size_t cap)
{
	char full[2 * CGROUP_PATH_MAX + 64];

	snprintf(full, sizeof full, "%s/%s", path, file);
	return file_head(full, buf, cap) > 0 ? 0 : -1;
}

/* 1: the controller is one of the words between commas; "cpu" is none of "cpuset,cpuacct". */
static int cgroup_lists(const char *words, const char *controller)
{
	size_t len = strlen(controller);

	for (const char *at = words; at; at = strchr(at, ','), at += at != NULL)
		if (strncmp(at, controller, len) == 0 && (at[len] == ',' || at[len] == '\0'))
			return 1;
	return 0;
}

int cgroup_mount(int version, const char *controller, char mount[CGROUP_PATH_MAX])
{
	FILE *f = fopen("/proc/self/mounts", "re");
	char line[CGROUP_PATH_MAX + 256], where[CGROUP_PATH_MAX], type[32], options[256];
	int found = 0;

	while (f && !found && fgets(line, sizeof line, f)) {
		if (sscanf(line, "%*s %511s %31s %255s", where, type, options) != 3)
			continue;
		if (version == 2 ? strcmp(type, "cgroup2") == 0 :
				   strcmp(type, "cgroup") == 0 && cgroup_lists(options, controller)) {
			snprintf(mount, CGROUP_PATH_MAX, "%s", where);
			found = 1;
		}
	}
	if (f)
		(void)fclose(f);
	return found ? 0 : -1;
}

int cgroup_own(int version, const char *controller, char own[CGROUP_PATH_MAX])
{
	FILE *f = fopen("/proc/self/cgroup", "re");
	char line[CGROUP_PATH_MAX + 256];
	int found = 0;

	while (f && !found && fgets(line, sizeof line, f)) {
		char *names = strchr(line, ':'), *path = names ? strchr(names + 1, ':') : NULL;

		if (!path)
			continue;
		*path++ = '\0';
		path[strcspn(path, "\n")] = '\0';
		if (version == 2 ? strncmp(line, "0:", 2) == 0 : cgroup_lists(names + 1, controller)) {
			snprintf(own, CGROUP_PATH_MAX, "%s", strcmp(path, "/") == 0 ? "" : path);
			found = 1;
		}
	}
	if (f)
		(void)fclose(f);
	return found ? 0 : -1;
}

/* The least of what a file says in our group and in those above it. In a container the uppermost is the container's own. */
static long long cgroup_least(int version, const char *controller, cgroup_reader *read)
{
	char mount[CGROUP_PATH_MAX], own[CGROUP_PATH_MAX], path[2 * CGROUP_PATH_MAX];
	long long least = -1;

	if (cgroup_mount(version, controller, mount) < 0 || cgroup_own(version, controller, own) < 0)
		return -1;
	for (;;) {
		char *slash = strrchr(own, '/');

		snprintf(path, sizeof path, "%s%s", mount, own);
		least = lower_limit(least, read(path));
		if (!slash)
			return least;
		*slash = '\0';
	}
}

long long cgroup_limit(const char *controller, cgroup_reader *read_2, cgroup_reader *read_1)
{
	return lower_limit(cgroup_least(2, controller, read_2), cgroup_least(1, controller, read_1));
}

static long long memory_in(const char *path, const char *file)
{
	char text[32]; /* "max" or a number */

	return cgroup_read(path, file, text, sizeof text) < 0 || text[0] == 'm' ? -1 : strtoll(text, NULL, 10);
}

/* Above memory.high, the kernel throttles a group so heavily that the memory is of no use. */
static long long memory_of_2(const char *path)
{
	return lower_limit(memory_in(path, "memory.max"), memory_in(path, "memory.high"));
}

static long long memory_of_1(const char *path)
{
	return memory_in(path, "memory.limit_in_bytes"); /* Without a limit, it is about 2^63. */
}

long long cgroup_memory(void)
{
	return lower_limit((long long)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE),
			   cgroup_limit("memory", memory_of_2, memory_of_1));
}
