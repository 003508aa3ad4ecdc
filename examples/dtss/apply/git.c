/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/os/libc.h"

/* Asks git, if it is installed, for the commit of a file. */
#define GIT_SILENCE_MS 30000
#define OUTPUT_SIZE 4096 /* The headers and the first changed file are enough. */
#define HEADER "# branch.oid "
#define DIRTY "-dirty"

/* In a git hook, the variables name the hook's repository instead of the file's. Returns the process ID, or -1. */
static pid_t spawn_status(const char *directory, const char *name, int out)
{
	const char *const argv[] = { "env",
				     "-uGIT_DIR",
				     "-uGIT_WORK_TREE",
				     "-uGIT_INDEX_FILE",
				     "LC_ALL=C",
				     "git",
				     "-C",
				     directory,
				     "--no-optional-locks",
				     "--literal-pathspecs",
				     "status",
				     "--porcelain=v2",
				     "--branch",
				     "--ignored",
				     "-unormal",
				     "--",
				     name,
				     NULL };
	posix_spawn_file_actions_t actions;
	pid_t pid = -1;

	if (posix_spawn_file_actions_init(&actions) != 0)
		return -1;
	if (posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO) != 0 ||
	    posix_spawn_file_actions_adddup2(&actions, out, STDERR_FILENO) != 0 ||
	    posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)argv, environ) != 0)
		pid = -1;
	(void)posix_spawn_file_actions_destroy(&actions);
	return pid;
}

static void read_status(const char *directory, const char *name, char text[OUTPUT_SIZE])
{
	ssize_t got = 1;
	size_t len = 0;
	int ends[2];
	pid_t pid;

	text[0] = '\0';
	if (descriptor_pipe(ends, DESCRIPTOR_BLOCKING) != 0)
		return;
	pid = spawn_status(directory, name, ends[1]);
	close(ends[1]);
	while (got > 0 && len < OUTPUT_SIZE - 1) {
		struct pollfd ready = { .fd = ends[0], .events = POLLIN };

		got = poll(&ready, 1, GIT_SILENCE_MS) > 0 ? read(ends[0], text + len, OUTPUT_SIZE - 1 - len) : -1;
		len += got > 0 ? (size_t)got : 0;
	}
	text[len] = '\0';
	if (got < 0)
		snprintf(text, OUTPUT_SIZE, "fatal: no response within %d seconds", GIT_SILENCE_MS / 1000);
	close(ends[0]);
	if (pid > 0 && kill(pid, SIGKILL) == 0) /* Safe to kill: it is our child, and not reaped yet. */
		(void)waitpid(pid, NULL, 0);
}

/* Returns "" if there is no commit. */
static json_t *ask_commit(const char *directory, const char *name)
{
	char text[OUTPUT_SIZE];
	const char *id, *error;
	int is_dirty = 0;

	read_status(directory, name, text);
	id = strstr(text, HEADER);
	error = id ? NULL : strstr(text, "fatal: ");
	if (error && !strstr(error, "not a git repository"))
		say("warning: no commit is recorded for %s, because git failed: %.*s", directory,
		    (int)strcspn(error, "\n"), error);
	if (!id || id[strlen(HEADER)] == '(') /* "(initial)" */
		return json_string("");
	id += strlen(HEADER);
	for (const char *end = id; (end = strchr(end, '\n')) && end[1]; end++)
		is_dirty |= end[1] != '#';
	return json_sprintf("%.*s%s", (int)strspn(id, "0123456789abcdef"), id, is_dirty ? DIRTY : "");
}

/* The wildcards of git differ, so a pattern stands for the directory before its first wildcard. */
static json_t *ask_with_uploads(const char *directory, const char *name, const json_t *tasks)
{
	json_t *commit = ask_commit(directory, name), *asked = json_object(), *task, *pattern;
	char path[PATH_LEN_MAX];
	size_t i, k;

	json_array_foreach (tasks, i, task)
		json_array_foreach (json_object_get(task, "uploads"), k, pattern) {
			snprintf(path, sizeof path, "./%s", json_string_value(pattern));
			while (strpbrk(path, "*?["))
				*strrchr(path, '/') = '\0';
			if (!commit || strstr(json_string_value(commit), DIRTY) || json_object_get(asked, path))
				continue;
			(void)json_object_set_new(asked, path, json_true());
			json_decref(commit);
			commit = ask_commit(directory, path);
		}
	json_decref(asked);
	return commit;
}

/* One process serves all files of a directory, unless something in it has changed. */
json_t *apply_commit(struct deployment *d, const char *path, const json_t *tasks)
{
	char *resolved = realpath(path, NULL), *slash = resolved ? strrchr(resolved, '/') : NULL;
	const char *directory = slash == resolved ? "/" : resolved;
	json_t *commit = NULL;

	if (slash) {
		*slash = '\0';
		if (!json_object_get(d->commits, directory))
			(void)json_object_set_new_nocheck(d->commits, directory, ask_commit(directory, "."));
		commit = json_object_get(d->commits, directory);
		commit = commit && strstr(json_string_value(commit), DIRTY) ?
				 ask_with_uploads(directory, slash + 1, tasks) :
				 json_incref(commit);
	}
	free(resolved);
	if (json_string_length(commit) > 0)
		return commit;
	json_decref(commit);
	return NULL;
}
