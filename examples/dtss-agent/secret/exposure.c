/* SPDX-License-Identifier: MIT */
#include "dtss-agent/secret/exposure.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/log.h"

#define ACCEPT_THE_RISK "accept the risk with --allow-shared-secrets"
#define FLAT_PREFIX "dtss." /* secret_file.h describes the two forms of a secret's path. */

/* The first two queues of which an account can read a secret. */
struct search {
	const struct account *account;
	char queues[2][NAME_MAX + 1];
	size_t count;
};

int exposure_of_token(const struct accounts *accounts)
{
	for (size_t i = 0; i < accounts->count; i++)
		if (accounts->all[i].uid == geteuid())
			return 1;
	return 0;
}

/* Returns 0 if the path is a regular file that can be opened. */
static int try_reading(void *path)
{
	struct stat st;
	int fd;

	if (stat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return 1;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	return fd < 0 || close(fd) != 0;
}

static int can_read(const struct account *account, const char *dir, const char *name)
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof path, "%s/%s", dir, name) >= (int)sizeof path)
		return 0;
	return account_call(account, try_reading, path) == 0;
}

/* The agent lists the directory with its own rights, because a task can guess a name that it may not list. */
static int can_read_any(const struct account *account, const char *dir, const char *queue)
{
	char path[PATH_MAX];
	const struct dirent *entry;
	DIR *stream;
	int found = 0;

	if (snprintf(path, sizeof path, "%s/%s", dir, queue) >= (int)sizeof path || !(stream = opendir(path)))
		return 0;
	while (!found && (entry = readdir(stream)))
		found = !strchr(entry->d_name, '.') && can_read(account, path, entry->d_name);
	closedir(stream);
	return found;
}

static void add_queue(struct search *search, const char *queue, size_t len)
{
	snprintf(search->queues[search->count], sizeof search->queues[0], "%.*s", (int)len, queue);
	if (search->count == 0 || strcmp(search->queues[0], search->queues[1]) != 0)
		search->count++;
}

static void examine_entry(struct search *search, const char *dir, const char *name)
{
	const char *last_dot = strrchr(name, '.');
	const size_t prefix_len = strlen(FLAT_PREFIX);
	const int is_flat = strncmp(name, FLAT_PREFIX, prefix_len) == 0 && last_dot > name + prefix_len;

	if (is_flat && can_read(search->account, dir, name))
		add_queue(search, name + prefix_len, (size_t)(last_dot - name) - prefix_len);
	else if (name[0] != '.' && can_read_any(search->account, dir, name))
		add_queue(search, name, strlen(name));
}

static void search_directory(struct search *search, const char *dir)
{
	DIR *stream = opendir(dir);
	const struct dirent *entry;

	if (!stream)
		return; /* The agent may be allowed to enter the directory, but not to list it. */
	while (search->count < 2 && (entry = readdir(stream)))
		examine_entry(search, dir, entry->d_name);
	closedir(stream);
}

/* Returns 0 if the directory can be entered. */
static int try_entering(void *dir)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof path, "%s/.", (const char *)dir);
	return stat(path, &st) != 0;
}

/* With the agent's own rights, a task can read everything that the agent can. That is harmless only for a single queue. */
static int check_own_account(const struct search *search, const char *dir)
{
	if (search->count < 2)
		return 0;
	log_line(
		LOG_ERROR,
		"tasks run as the agent's own user %s, so any task could read the secrets of the queues %s and %s in %s; "
		"start the agent as root, and name another user for the tasks with --user, or " ACCEPT_THE_RISK,
		search->account->name, search->queues[0], search->queues[1], dir);
	return 2;
}

/* A file that is added later may be readable too. The mode of a read-only mount, as in Kubernetes, cannot be changed. */
static int check_other_account(const struct search *search, const char *dir)
{
	const int can_enter = account_call(search->account, try_entering, (void *)dir) == 0;

	if (!can_enter || (search->count == 0 && access(dir, W_OK) != 0))
		return 0;
	log_line(LOG_ERROR,
		 "tasks of user %s can enter the secrets directory %s; make root its owner and run chmod 700 on it, "
		 "or " ACCEPT_THE_RISK,
		 search->account->name, dir);
	return 2;
}

int exposure_check_secrets(const struct accounts *accounts, const char *dir)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < accounts->count; i++) {
		struct search search = { .account = &accounts->all[i] };

		search_directory(&search, dir);
		rc = search.account->uid == geteuid() ? check_own_account(&search, dir) :
							check_other_account(&search, dir);
	}
	return rc;
}
