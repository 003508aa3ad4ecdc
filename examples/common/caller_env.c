/* SPDX-License-Identifier: MIT */
#include "common/caller_env.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <dtss.h>
#include "common/descriptors.h"
#include "common/files.h"
#include "common/place.h"

#define UMASK_KEY "umask="
#define UMASK_SIZE (1 + sizeof UMASK_KEY "0000")
#define OWNER_KEY "owner="
#define CLEAR_ALWAYS_MAX 200 /* A directory with more files is examined only once in CLEAR_GAP_S. */
#define CLEAR_GAP_S 86400

extern char **environ;

/* ---- where it is ---- */

static int env_dir(char dir[PATH_LEN_MAX + 8])
{
	char state[PATH_LEN_MAX];

	if (statedir_name(state) != 0)
		return -ENOENT;
	snprintf(dir, PATH_LEN_MAX + 8, "%s/env", state);
	return 0;
}

static void env_path(const char *dir, uint64_t number, char path[PATH_LEN_MAX + 48])
{
	snprintf(path, PATH_LEN_MAX + 48, "%s/%llu", dir, (unsigned long long)number);
}

/* FNV-1a, as far as JSON has integers; 0 is none. */
static int env_number(const char *dir, const char *text, size_t len, uint64_t *ret_number)
{
	uint64_t sum = UINT64_C(14695981039346656037), known;
	struct place place;
	int rc = place_of(dir, &place);

	if (rc < 0)
		return rc;
	known = place.host ? place.host : place.boot;
	for (size_t i = 0; i < sizeof known; i++)
		sum = (sum ^ (known >> 8 * i & 0xff)) * UINT64_C(1099511628211);
	for (size_t i = 0; i < len; i++)
		sum = (sum ^ (unsigned char)text[i]) * UINT64_C(1099511628211);
	*ret_number = (sum ^ sum >> 53) % (JSON_INTEGER_MAX - 1) + 1;
	return 0;
}

/* ---- out ---- */

/* What is about this process alone, and not about its user's wishes. */
static int is_own(const char *variable)
{
	static const char *const names[] = { CALLER_ENV_SECRETS "=",
					     "_=",
					     "PWD=",
					     "OLDPWD=",
					     "SHLVL=",
					     "DTSS_TASK=",
					     "DTSS_ATTEMPT=",
					     "DTSS_FENCE=",
					     "DTSS_RESULT=",
					     "DTSS_RESULTS=",
					     "DTSS_STEPS=",
					     "DTSS_FILES=",
					     "DTSS_GROUP_",
					     "DTSS_ITEM=",
					     "DTSS_TASK_STORE=" };

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (strncmp(variable, names[i], strlen(names[i])) == 0)
			return 1;
	return !strchr(variable, '=') || variable[0] == '=';
}

int caller_env_is_secret(const char *variable)
{
	const size_t len = strcspn(variable, "=");

	for (const char *at = getenv(CALLER_ENV_SECRETS); at && *at; at += strcspn(at, ","), at += *at == ',')
		if (strcspn(at, ",") == len && strncmp(at, variable, len) == 0)
			return 1;
	return 0;
}

/* A task that submits further tasks must not write its secrets to disk. With an owner, each attempt gets its own token. */
static int is_secret(const char *variable, const char *owner)
{
	return caller_env_is_secret(variable) ||
	       (owner && strncmp(variable, "DTSS_TOKEN=", strlen("DTSS_TOKEN=")) == 0);
}

static int compare(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* 0, or a negative errno. */
static int env_gather(const char *owner, char **ret_text, size_t *ret_len)
{
	const mode_t mask = umask(077); /* It can be read only by setting it. */
	size_t count = 0, len = UMASK_SIZE + (owner ? sizeof OWNER_KEY + strlen(owner) : 0);
	char **sorted, *text;

	umask(mask);
	while (environ && environ[count])
		len += strlen(environ[count++]) + 1;
	if (len > CALLER_ENV_MAX)
		return -E2BIG;
	sorted = calloc(count + 1, sizeof *sorted);
	text = malloc(len + 1);
	if (!sorted || !text) {
		free(sorted);
		free(text);
		return -ENOMEM;
	}
	for (size_t i = 0; i < count; i++)
		sorted[i] = environ[i];
	qsort(sorted, count, sizeof *sorted, compare);
	len = 0;
	for (size_t i = 0; i < count; i++)
		if (!is_own(sorted[i]) && !is_secret(sorted[i], owner))
			len = (size_t)(stpcpy(text + len, sorted[i]) + 1 - text);
	free(sorted);
	snprintf(text + len, UMASK_SIZE, "%c" UMASK_KEY "%04o", 0, (unsigned)mask & 0777);
	len += UMASK_SIZE;
	if (owner)
		len += (size_t)sprintf(text + len, OWNER_KEY "%s", owner) + 1;
	*ret_text = text;
	*ret_len = len;
	return 0;
}

/*
 * Safe to delete: every submission and every start renews the file's time, and CALLER_ENV_KEEP_S exceeds the period of a yearly
 * schedule. Only a task that waits even longer loses its environment, as dtss-up(1) states.
 */
static void env_clear(const char *dir)
{
	const time_t now = time(NULL);
	char marker[PATH_LEN_MAX + 48];
	struct dirent *entry;
	struct stat st;
	size_t count = 0;
	DIR *all;
	int fd;

	snprintf(marker, sizeof marker, "%s/.cleared", dir);
	if (lstat(marker, &st) == 0 && llabs(now - st.st_mtime) < CLEAR_GAP_S)
		return;
	for (all = opendir(dir); all && (entry = readdir(all)); count++)
		if (fstatat(dirfd(all), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
		    st.st_mtime < now - CALLER_ENV_KEEP_S)
			(void)unlinkat(dirfd(all), entry->d_name, 0);
	if (all)
		closedir(all);
	if (count > CLEAR_ALWAYS_MAX && (fd = open(marker, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)) >= 0) {
		(void)futimens(fd, NULL);
		close(fd);
	}
}

/*
 * Writes the file atomically and durably. Safe to overwrite: its name is derived from its content, and the temporary name has
 * this process's ID.
 */
static int env_write(const char *dir, const char *path, const char *text, size_t len)
{
	char fresh[PATH_LEN_MAX + 48];
	int fd, err = 0;

	snprintf(fresh, sizeof fresh, "%s/%d.new", dir, (int)getpid());
	(void)unlink(fresh);
	fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	if (write(fd, text, len) != (ssize_t)len || descriptor_sync(fd) != 0 || rename(fresh, path) != 0)
		err = errno ? -errno : -ENOSPC;
	if (err)
		(void)unlink(fresh);
	close(fd);
	return err;
}

int caller_env_keep(const char *owner, uint64_t *ret_number)
{
	char dir[PATH_LEN_MAX + 8], path[PATH_LEN_MAX + 48], state[PATH_LEN_MAX], *text = NULL;
	struct problem p;
	uint64_t number;
	size_t len = 0;
	int rc = env_gather(owner, &text, &len);

	if (rc == 0 &&
	    (statedir_open(state, &p) != 0 || env_dir(dir) != 0 || (mkdir(dir, 0700) != 0 && errno != EEXIST)))
		rc = -EACCES;
	if (rc == 0)
		rc = env_number(dir, text, len, &number);
	if (rc == 0) {
		env_path(dir, number, path);
		if (utimensat(AT_FDCWD, path, NULL, AT_SYMLINK_NOFOLLOW) != 0) { /* it is not there yet */
			env_clear(dir);
			rc = env_write(dir, path, text, len);
		}
	}
	if (rc == 0)
		*ret_number = number;
	free(text);
	return rc;
}

/* ---- in ---- */

/* All of a file that belongs to this user alone. */
static char *env_read(const char *path, size_t *ret_len)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char *text = NULL;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_uid == geteuid() && st.st_size <= CALLER_ENV_MAX &&
	    (text = calloc((size_t)st.st_size + 2, 1)) && read(fd, text, (size_t)st.st_size) == st.st_size) {
		*ret_len = (size_t)st.st_size;
		(void)futimens(fd, NULL);
	} else {
		free(text);
		text = NULL;
	}
	close(fd);
	return text;
}

/* Returns the value of an entry after the variables, or NULL. */
static const char *env_attribute(const char *text, size_t len, const char *key)
{
	const char *at = text;

	while (*at)
		at += strlen(at) + 1;
	for (at++; at < text + len; at += strlen(at) + 1)
		if (strncmp(at, key, strlen(key)) == 0)
			return at + strlen(key);
	return NULL;
}

static int env_serves(const char *file_owner, const char *task_owner)
{
	static const char *const administrators[] = { DTSS_TOKEN_RESERVED "token-file", DTSS_TOKEN_RESERVED "root",
						      DTSS_TOKEN_RESERVED "daemon" };

	if (file_owner)
		return task_owner && strcmp(file_owner, task_owner) == 0;
	for (size_t i = 0; task_owner && i < sizeof administrators / sizeof administrators[0]; i++)
		if (strcmp(task_owner, administrators[i]) == 0)
			return 1;
	return !task_owner || !task_owner[0];
}

char *caller_env_find(uint64_t number, const char *owner, mode_t *ret_umask, int *ret_foreign)
{
	char dir[PATH_LEN_MAX + 8], path[PATH_LEN_MAX + 48], *text;
	uint64_t sum = 0;
	size_t len;

	if (number == 0 || env_dir(dir) != 0)
		return NULL;
	env_path(dir, number, path);
	text = env_read(path, &len);
	if (text && env_number(dir, text, len, &sum) == 0 && sum == number) {
		const char *mask = env_attribute(text, len, UMASK_KEY);
		const int serves = env_serves(env_attribute(text, len, OWNER_KEY), owner);

		if (!serves)
			*ret_foreign = 1;
		else if (mask)
			*ret_umask = (mode_t)strtoul(mask, NULL, 8) & 0777;
		if (serves && text[0])
			return text;
	}
	free(text);
	return NULL;
}

const char *caller_env_next(const char *variable)
{
	variable += strlen(variable) + 1;
	return variable[0] ? variable : NULL;
}
