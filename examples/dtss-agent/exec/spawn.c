/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/spawn.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/caller_env.h"
#include "common/limits.h"
#include "common/packed.h"
#include "common/shared_env.h"
#include "common/shell/checked.h"
#include "common/utf8.h"
#include "dtss-agent/base/limits.h"

#define SPAWN_NAME_MAX 150 /* bytes of a name or path in a sentence */
#define SPAWN_UMASK 022    /* unless the task has its caller's environment */
#define ENV_OURS 6         /* DTSS_* */
#define ENV_LOGIN 8        /* as of a login */

#define IMAGE_ADVICE " (to run a container, put --image before the image's name)"
#define SCRIPT_ADVICE " (a script needs a first line such as #!/bin/sh)"
#define LINE_ADVICE " (no shell is used; run a command line with sh -c)"

/* kin.c finds processes by them. All else a task may say: whoever chooses its program chooses what that loads, too. */
static int env_refused(const char *name)
{
	return strcmp(name, "DTSS_TASK") == 0 || strcmp(name, "DTSS_ATTEMPT") == 0 || strcmp(name, "DTSS_FENCE") == 0;
}

static int env_put(char **envp, size_t *n, const char *name, const char *value)
{
	return asprintf(&envp[*n], "%s=%s", name, value) < 0 ? (envp[*n] = NULL, ENOMEM) : ((*n)++, 0);
}

static int env_put_number(char **envp, size_t *n, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof text, "%llu", (unsigned long long)value);
	return env_put(envp, n, name, text);
}

/* What the task itself says, or else its caller's environment; NULL: neither. */
static const char *env_value(const struct dtss_task_spec *spec, const char *caller, const char *name)
{
	size_t len = strlen(name);

	for (size_t i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, name) == 0)
			return spec->env[i].value;
	for (; caller; caller = caller_env_next(caller))
		if (strncmp(caller, name, len) == 0 && caller[len] == '=')
			return caller + len + 1;
	return NULL;
}

/* Returns shared_env in the format of caller_env_find(), or NULL if memory is short. */
static char *env_of_shared(const struct dtss_task_spec *spec)
{
	size_t size = 1;
	char *text;

	for (size_t i = 0; i < spec->shared_env_count; i++)
		size += strlen(spec->shared_env[i].name) + strlen(spec->shared_env[i].value) + 2;
	text = calloc(size, 1);
	for (size_t i = 0, len = 0; text && i < spec->shared_env_count; i++)
		len += (size_t)sprintf(text + len, "%s=%s", spec->shared_env[i].name, spec->shared_env[i].value) + 1;
	return text;
}

/* The variables that the agent has set so far take precedence. */
static int env_put_caller(struct spawn *spawn, size_t *n, const struct dtss_task_spec *spec, const char *caller)
{
	const size_t ours = *n;
	int err = 0;

	for (; !err && caller; caller = caller_env_next(caller)) {
		char *name = strndup(caller, strcspn(caller, "="));
		size_t i = 0;

		while (i < ours && strncmp(spawn->envp[i], caller, strcspn(caller, "=") + 1) != 0)
			i++;
		if (!name)
			err = ENOMEM;
		else if (i == ours && !env_value(spec, NULL, name))
			err = env_put(spawn->envp, n, name, caller + strlen(name) + 1);
		free(name);
	}
	return err;
}

/* What programs expect, as cron(8) sets it: nothing of the agent's own environment. The task's word goes before it. */
static int env_put_login(struct spawn *spawn, size_t *n, const struct dtss_task_spec *spec, const char *caller,
			 const char *search)
{
	const struct account *account = spawn->account;
	const struct dtss_pair login[ENV_LOGIN] = {
		{ "PATH", search },
		{ "HOME", account->home },
		{ "LOGNAME", account->name },
		{ "USER", account->name },
		{ "SHELL", "/bin/sh" },
		{ "LANG", "C.UTF-8" },
		{ "XDG_STATE_HOME", account->uid == geteuid() ? spawn->state_home : NULL },
		/* The path may be a link that leads to another place on each machine. */
		{ "PWD", spawn->is_shared && spec->cwd && spec->cwd[0] == '/' ? spec->cwd : NULL },
	};
	int err = 0;

	for (size_t i = 0; !err && i < ENV_LOGIN; i++)
		if (login[i].value && !env_value(spec, caller, login[i].name))
			err = env_put(spawn->envp, n, login[i].name, login[i].value);
	return err;
}

/* Where results are. */
static int env_put_place(struct spawn *spawn, size_t *n, const struct dtss_task_spec *spec)
{
	char path[PATH_LEN_MAX];
	int err;

	if (!spawn->place)
		return 0;
	snprintf(path, sizeof path, "%s/result", spawn->place);
	err = env_put(spawn->envp, n, "DTSS_RESULT", path);
	snprintf(path, sizeof path, "%s/steps", spawn->place);
	if (!err)
		err = env_put(spawn->envp, n, "DTSS_STEPS", path);
	snprintf(path, sizeof path, "%s/results", spawn->place);
	return err || spec->after_count == 0 ? err : env_put(spawn->envp, n, "DTSS_RESULTS", path);
}

static const char *header_value(const struct dtss_task_spec *spec, const char *name)
{
	for (size_t i = 0; i < spec->header_count; i++)
		if (strcasecmp(spec->headers[i].name, name) == 0)
			return spec->headers[i].value;
	return NULL;
}

/* The W3C trace context replaces an inherited one as a whole, but not one that the task's specification sets. */
static int spawn_trace_context(struct spawn *spawn, const struct dtss_task_spec *spec)
{
	const char *parent = header_value(spec, "traceparent"), *state = header_value(spec, "tracestate");
	int err = 0;

	if (!parent || env_value(spec, NULL, "TRACEPARENT"))
		return 0;
	if (!env_value(spec, NULL, "TRACESTATE")) {
		spawn_unset_variable(spawn, "TRACESTATE");
		err = state ? spawn_set_variable(spawn, "TRACESTATE", state) : 0;
	}
	return err ? err : spawn_set_variable(spawn, "TRACEPARENT", parent);
}

/* Thread counts are integers, so the CPUs are rounded up. A value that was inherited describes another task. */
static int spawn_resource(struct spawn *spawn, const struct dtss_task_spec *spec, const char *variable,
			  const char *resource, uint64_t unit)
{
	char text[24];

	if (env_value(spec, NULL, variable))
		return 0;
	spawn_unset_variable(spawn, variable);
	for (size_t i = 0; i < spec->resource_count; i++) {
		if (strcmp(spec->resources[i].name, resource) != 0)
			continue;
		snprintf(text, sizeof text, "%llu",
			 (unsigned long long)((spec->resources[i].amount + unit - 1) / unit));
		return spawn_set_variable(spawn, variable, text);
	}
	return 0;
}

static int spawn_environment(struct spawn *spawn, const struct dtss_agent_start *start,
			     const struct dtss_task_spec *spec, const char *caller, const char *search,
			     char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	char name[SPAWN_NAME_MAX];
	size_t n = 0, count = spec->env_count + ENV_OURS + ENV_LOGIN;
	int err;

	for (const char *at = caller; at; at = caller_env_next(at))
		count++;
	spawn->envp = calloc(count + 1, sizeof *spawn->envp);
	if (!spawn->envp)
		return ENOMEM;
	err = env_put_number(spawn->envp, &n, "DTSS_TASK", start->task.v);
	if (!err)
		err = env_put_number(spawn->envp, &n, "DTSS_FENCE", start->fence);
	if (!err)
		err = env_put_number(spawn->envp, &n, "DTSS_ATTEMPT", start->attempt);
	if (!err)
		err = env_put_place(spawn, &n, spec);
	if (!err && !spec->image) /* A container has the environment of its image. */
		err = env_put_login(spawn, &n, spec, caller, search);
	if (!err)
		err = env_put_caller(spawn, &n, spec, caller);
	for (size_t i = 0; !err && i < spec->env_count; i++) {
		if (env_refused(spec->env[i].name)) {
			snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "env: a task is not allowed to set \"%s\"",
				 utf8_cut(name, sizeof name, spec->env[i].name));
			return EPERM;
		}
		err = env_put(spawn->envp, &n, spec->env[i].name, spec->env[i].value);
	}
	if (!err)
		err = spawn_resource(spawn, spec, "DTSS_CPUS", "cpu", 1000);
	return err ? err : spawn_resource(spawn, spec, "DTSS_MEMORY", "memory", 1);
}

static int spawn_search(struct spawn *spawn, size_t *n, const char *name, const char *search)
{
	for (size_t end = *n + SPAWN_PATHS_MAX; *search && *n < end;) {
		size_t len = strcspn(search, ":");

		if (len > 0 && search[0] == '/' &&
		    asprintf(&spawn->paths[(*n)++], "%.*s/%s", (int)len, search, name) < 0) {
			spawn->paths[*n - 1] = NULL;
			return ENOMEM;
		}
		search += len + (search[len] == ':');
	}
	return 0;
}

/* A name without a slash is looked for where the task's own PATH says, and then --path; never in the current directory. */
static int spawn_paths(struct spawn *spawn, const char *name, const char *own, const char *search)
{
	size_t n = 0;
	int err = 0;

	spawn->paths = calloc(2 * SPAWN_PATHS_MAX + 1, sizeof *spawn->paths);
	if (!spawn->paths)
		return ENOMEM;
	if (strchr(name, '/'))
		return (spawn->paths[0] = strdup(name)) ? 0 : ENOMEM;
	if (own)
		err = spawn_search(spawn, &n, name, own);
	return err ? err : spawn_search(spawn, &n, name, search);
}

/* Sets *ret_mask unless text is NULL. name is that of the variable or header. */
static int umask_parse(mode_t *ret_mask, const char *name, const char *text, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	if (!text)
		return 0;
	if (!text[0] || text[strspn(text, "01234567")] || strtoul(text, NULL, 8) > 0777) {
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "%s: expected an octal number up to 777", name);
		return EINVAL;
	}
	*ret_mask = (mode_t)strtoul(text, NULL, 8);
	return 0;
}

/* The submitter's umask can only make that of a task stricter, unless the task is shared. */
static int spawn_umask(struct spawn *spawn, const struct dtss_task_spec *spec, const char *caller,
		       char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	mode_t submitters = 0;
	int err = 0;

	if (spawn->is_shared)
		return umask_parse(&spawn->umask, SHARED_ENV_UMASK, env_value(spec, caller, SHARED_ENV_UMASK), detail);
	if (!spec->image)
		err = umask_parse(&submitters, PACKED_UMASK_HEADER, header_value(spec, PACKED_UMASK_HEADER), detail);
	spawn->umask |= submitters;
	return err;
}

int spawn_prepare(struct spawn *spawn, const struct dtss_agent_start *start, const struct dtss_task_spec *spec,
		  const char *search, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	char *caller = NULL;
	int err;

	if (spec->argc == 0 && !spec->image) {
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "the task has no command to run");
		return EINVAL;
	}
	spawn->argv = checked_shell_argv(spec);
	if (!spawn->argv)
		return ENOMEM;
	spawn->umask = SPAWN_UMASK;
	spawn->is_shared = spec->shared_env_count > 0;
	spawn->requires_here = !spawn->is_shared && spec->cwd && spec->here && strcmp(spec->cwd, spec->here) == 0;
	if (spawn->is_shared && !(caller = env_of_shared(spec)))
		return ENOMEM;
	if (!caller && !spawn->account->drop && !spec->image)
		caller = caller_env_find(spec->here_env, spec->owner, &spawn->umask, &spawn->foreign_env);
	spawn->has_caller_env = caller != NULL;
	err = spawn_environment(spawn, start, spec, caller, search, detail);
	if (!err)
		err = spawn_umask(spawn, spec, caller, detail);
	if (!err)
		err = spawn_trace_context(spawn, spec);
	if (!err && !spec->image)
		err = spawn_paths(spawn, spec->argv[0], env_value(spec, caller, "PATH"), search);
	free(caller);
	return err;
}

/* A variable may hold a secret. */
static void free_string(char *string)
{
	explicit_bzero(string, strlen(string));
	free(string);
}

void spawn_unset_variable(struct spawn *spawn, const char *name)
{
	size_t len = strlen(name), n = 0;

	for (char **at = spawn->envp; *at; at++) {
		if (strncmp(*at, name, len) == 0 && (*at)[len] == '=')
			free_string(*at);
		else
			spawn->envp[n++] = *at;
	}
	spawn->envp[n] = NULL;
}

int spawn_set_variable(struct spawn *spawn, const char *name, const char *value)
{
	size_t n = 0;
	char **envp;

	spawn_unset_variable(spawn, name);
	while (spawn->envp[n])
		n++;
	envp = realloc(spawn->envp, (n + 2) * sizeof *envp);
	if (!envp)
		return ENOMEM;
	spawn->envp = envp;
	envp[n + 1] = NULL;
	return env_put(envp, &n, name, value);
}

static void free_strings(char **strings)
{
	for (char **s = strings; s && *s; s++)
		free_string(*s);
	free(strings);
}

void spawn_close_pipes(struct spawn *spawn)
{
	if (spawn->in >= 0)
		close(spawn->in);
	for (int i = 0; i < 2; i++)
		if (spawn->out[i] >= 0)
			close(spawn->out[i]);
	spawn->in = spawn->out[0] = spawn->out[1] = -1;
}

void spawn_fini(struct spawn *spawn)
{
	free_strings(spawn->argv);
	free_strings(spawn->envp);
	free_strings(spawn->paths);
	spawn->argv = spawn->envp = spawn->paths = NULL;
}

/* 1: a whole command line as one word, as one may give it to a shell. */
static int is_line(char *const *argv)
{
	return strchr(argv[0], ' ') && !argv[1];
}

/* Returns 1 if a host task's program looks like NAME:TAG. */
static int is_image(const struct spawn *spawn)
{
	return spawn->paths && strchr(spawn->argv[0], ':') && !strchr("./", spawn->argv[0][0]);
}

static void explain_exec(const struct spawn_failure *failure, const struct spawn *spawn,
			 char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	char name[SPAWN_NAME_MAX], interpreter[INTERPRETER_MAX], why[INTERPRETER_MAX + 36];
	const char *advice = failure->err == ENOEXEC ? SCRIPT_ADVICE :
			     failure->err != ENOENT  ? "" :
			     is_line(spawn->argv)    ? LINE_ADVICE :
			     is_image(spawn)         ? IMAGE_ADVICE :
						       "";

	(void)utf8_cut(name, sizeof name, spawn->argv[0]);
	if (!failure->interpreter[0])
		snprintf(why, sizeof why, "%s%s", strerror(failure->err), advice);
	else if (strchr(failure->interpreter, '\r'))
		snprintf(why, sizeof why, "its #! line ends with CRLF; convert the file to LF line endings");
	else if (strcmp(failure->interpreter, INTERPRETER_LOADER) == 0)
		snprintf(why, sizeof why, "its dynamic loader was not found; it was built for another C library");
	else
		snprintf(why, sizeof why, "its interpreter \"%s\" was not found",
			 utf8_cut(interpreter, sizeof interpreter, failure->interpreter));
	snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "cannot run \"%s\": %.88s", name, why);
}

void spawn_explain(const struct spawn_failure *failure, const struct spawn *spawn, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	const char *why = strerror(failure->err);
	char name[SPAWN_NAME_MAX];

	switch (failure->step) {
	case SPAWN_CGROUP:
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "cannot enter the control group: %s", why);
		break;
	case SPAWN_ACCOUNT:
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "cannot switch to the task's user: %s", why);
		break;
	case SPAWN_CWD:
	case SPAWN_HERE_GONE:
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "cwd: cannot enter \"%s\": %s%s",
			 utf8_cut(name, sizeof name, failure->step == SPAWN_CWD ? spawn->cwd : spawn->here), why,
			 spawn->requires_here && failure->err == EACCES ? "; see --shared, --upload and --anywhere" :
									  "");
		break;
	case SPAWN_MAKE_CWD:
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "cannot create the task's directory: %s", why);
		break;
	case SPAWN_FILES:
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "cannot set up the task's file descriptors: %s", why);
		break;
	default:
		explain_exec(failure, spawn, detail);
	}
}
