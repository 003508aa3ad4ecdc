/* SPDX-License-Identifier: MIT */
#include "dtss/spec/caller.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/caller_env.h"
#include "common/json/json_container.h"
#include "common/os/libc.h"
#include "common/packed.h"
#include "common/place.h"
#include "common/token_secret.h"
#include "dtss/client/again.h"
#include "dtss/client/refusal.h"
#include "dtss/files/files.h"
#include "dtss/spec/shared.h"
#include "dtss/view/view.h"

#define CALLER_WORKER_UMASK ((mode_t)022)

/* Steals the value. */
static int caller_set(struct cli *cli, const char *name, json_t *value)
{
	return json_object_set_new(cli->task, name, value) == 0 ? 0 : out_of_memory();
}

/* The worker has another directory of its own, so a relative path would mean nothing there. */
int caller_absolute(json_t *task, const char *cwd, const char *here)
{
	if (!here) {
		say("--cwd: cannot determine the current directory: %s", strerror(errno));
		return -1;
	}
	while (strncmp(cwd, "./", 2) == 0)
		cwd += 2 + strspn(cwd + 2, "/");
	if (json_object_set_new(task, "cwd",
				!cwd[0] || strcmp(cwd, ".") == 0 ? json_string(here) :
								   json_sprintf("%s/%s", here, cwd)) == 0)
		return 0;
	say("cannot use the directory %s: its path is not valid UTF-8, or memory is short", here);
	return -1;
}

static int caller_here(struct cli *cli, const char *here)
{
	struct place place;
	json_t *name;

	if (!here || place_of(".", &place) < 0)
		return 0; /* The caller cannot use this directory either, so a temporary one lacks nothing. */
	name = json_string(here);
	if (!name)
		return refuse_request(
			cli->task, REFUSE_ALWAYS,
			"the path of the current directory is not valid UTF-8; use --cwd DIR, or --cwd '' for "
			"a temporary directory");
	if (caller_set(cli, "here", name) != 0 ||
	    caller_set(cli, "here_boot", json_integer((json_int_t)place.boot)) != 0)
		return -1;
	return caller_set(cli, "here_host", json_integer((json_int_t)place.host));
}

mode_t caller_strict_umask(const struct cli *cli)
{
	const mode_t mask = umask(077); /* It can be read only by setting it. */

	umask(mask);
	return !cli->no_env && (mask & ~CALLER_WORKER_UMASK) ? mask : CALLER_WORKER_UMASK;
}

int caller_umask(const struct cli *cli, json_t *task)
{
	const mode_t mask = caller_strict_umask(cli);
	const int runs_on_host = !json_task_has_image(task) || task_notifies(task);
	json_t *headers = json_object_get(task, "headers");

	if (mask == CALLER_WORKER_UMASK || !runs_on_host || json_object_get(task, "shared_env"))
		return 0;
	if (!headers && json_object_set_new(task, "headers", headers = json_object()) != 0)
		return out_of_memory();
	if (!json_is_object(headers) || json_object_get(headers, PACKED_UMASK_HEADER))
		return 0; /* The scheduler rejects the former. */
	if (json_object_set_new(headers, PACKED_UMASK_HEADER, json_sprintf("%03o", (unsigned)mask)) != 0)
		return out_of_memory();
	return 0;
}

int caller_place(struct cli *cli)
{
	const char *cwd;
	char *here;
	int rc;

	if (!cli->file && shared_resolve(cli, cli->task, 1) != 0) /* Each task of a file decides for itself. */
		return -1;
	if (caller_umask(cli, cli->task) != 0)
		return -1;
	cwd = json_string_value(json_object_get(cli->task, "cwd"));
	if (cwd && cwd[0] == '\0')
		return json_object_del(cli->task, "cwd"); /* a fresh one, whoever has ours */
	if (cwd && cwd[0] == '/')
		return 0;
	if (cwd && json_task_has_image(cli->task)) {
		say("--cwd: expected an absolute path inside the container, not \"%.64s\"", cwd);
		return -1;
	}
	if (json_task_has_image(cli->task))
		return 0; /* A container has neither our directory nor our environment. */
	if (!cwd && task_has_files(cli->task) && !task_notifies(cli->task))
		return 0;
	here = current_directory();
	rc = cwd ? caller_absolute(cli->task, cwd, here) : caller_here(cli, here);
	free(here);
	return rc;
}

int caller_output(struct cli *cli)
{
	struct stat out, err;

	if (fstat(STDOUT_FILENO, &out) < 0 || fstat(STDERR_FILENO, &err) < 0 || out.st_dev != err.st_dev ||
	    out.st_ino != err.st_ino)
		return 0;
	return caller_set(cli, "one_output", json_true());
}

/* Other clients are unrestricted or built-in administrators, so they need not ask for their name. */
static int may_have_name(const struct cli *cli)
{
	return cli->tls.cert || strncmp(cli->token.text, TOKEN_PREFIX, strlen(TOKEN_PREFIX)) == 0 ||
	       strncmp(cli->token.text, TOKEN_ATTEMPT_PREFIX, strlen(TOKEN_ATTEMPT_PREFIX)) == 0;
}

/* Finds the name that will own the tasks, or "". Returns 0, or -1 after printing an error. */
static int caller_owner(const struct cli *cli, char owner[DTSS_OWNER_LEN_MAX + 1])
{
	struct call call = { 0 };
	const int rc = may_have_name(cli) ? call_persist(cli, &call, "GET", "/whoami", NULL) : 0;

	snprintf(owner, DTSS_OWNER_LEN_MAX + 1, "%s", task_text(call.json, "name"));
	call_fini(&call);
	return rc;
}

int caller_machine(struct cli *cli)
{
	if (!json_object_get(cli->task, "here"))
		return 0;
	return caller_set(cli, "here_env", json_integer((json_int_t)place_machine()));
}

/* An agent of another user cannot read the saved environment, so it needs the fingerprint too. */
static int caller_saved_env(struct cli *cli, uint64_t number)
{
	const uint64_t host = (uint64_t)json_integer_value(json_object_get(cli->task, "here_host"));

	if (json_object_get(cli->task, "here") &&
	    caller_set(cli, "here_host", json_integer((json_int_t)packed_host(place_machine(), host))) != 0)
		return -1;
	return caller_set(cli, "here_env", json_integer((json_int_t)number));
}

static int caller_has_own_env(const struct cli *cli)
{
	return json_task_has_image(cli->task) || json_object_get(cli->task, "shared_env");
}

int caller_slot(struct cli *cli)
{
	static const char *const names[] = { "DTSS_SLOT", "DTSS_SLOT_LOCAL" };
	/* The task's own variables count for its key, and after_run would match the time in them. */
	const int must_stay_saved = json_object_get(cli->task, "key") || json_object_get(cli->task, "after_run");

	if (cli->no_env || must_stay_saved || caller_has_own_env(cli))
		return 0;
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		json_t *env = json_object_get(cli->task, "env");

		if (!getenv(names[i]) || json_object_size(env) >= DTSS_ENV_MAX / 2)
			continue;
		if (!env && caller_set(cli, "env", env = json_object()) != 0)
			return -1;
		if (json_object_get(env, names[i]) ||
		    json_object_set_new(env, names[i], json_string(getenv(names[i]))) == 0)
			unsetenv(names[i]);
	}
	return 0;
}

int caller_env(struct cli *cli)
{
	char owner[DTSS_OWNER_LEN_MAX + 1];
	uint64_t number;
	int rc;

	if (caller_has_own_env(cli))
		return 0;
	if (cli->no_env)
		return json_object_get(cli->task, "here") ? caller_saved_env(cli, place_machine()) : 0;
	if (caller_owner(cli, owner) != 0)
		return -1;
	rc = caller_env_keep(owner[0] ? owner : NULL, &number);
	if (rc == -E2BIG)
		say("your environment is larger than %d bytes; the command will use the worker's environment instead",
		    CALLER_ENV_MAX);
	return rc == 0 ? caller_saved_env(cli, number) : caller_machine(cli);
}
