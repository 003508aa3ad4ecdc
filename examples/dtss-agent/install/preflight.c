/* SPDX-License-Identifier: MIT */
#include "dtss-agent/install/preflight.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/log.h"
#include "dtss-agent/install/service_files.h"

#define CGROUP_ROOT "/sys/fs/cgroup"

static int has_controller(const char *list, const char *name)
{
	for (size_t len; *list; list += len + (list[len] != '\0')) {
		len = strcspn(list, " \n");
		if (len == strlen(name) && strncmp(list, name, len) == 0)
			return 1;
	}
	return 0;
}

/* The agent's own check would change the caller's control group. */
static int check_enforce(void)
{
	char controllers[256];

	if (file_head(CGROUP_ROOT "/cgroup.controllers", controllers, sizeof controllers) > 0 &&
	    has_controller(controllers, "memory") && has_controller(controllers, "cpu"))
		return 0;
	if (access(CGROUP_ROOT "/memory", F_OK) != 0 || access(CGROUP_ROOT "/cpu", F_OK) != 0)
		return options_refuse(SERVICE_NAME,
				      "--enforce: " CGROUP_ROOT " lacks the memory or the cpu controller");
	return 0;
}

static void warn_of_missing_engine(const struct container_options *o)
{
	struct engine_sockets sockets = o->sockets;

	if (o->automatic)
		engine_sockets_usual(&sockets, NULL);
	for (size_t i = 0; i < sockets.count; i++)
		if (access(sockets.paths[i], R_OK | W_OK) == 0)
			return;
	if (sockets.count > 0)
		fprintf(stderr,
			SERVICE_NAME ": warning: found no container engine at %s; the worker takes no container "
				     "tasks until there is one\n",
			sockets.paths[0]);
}

static int check_all(struct settings *s, preflight_options_fn *check_options)
{
	char message[PATH_LEN_MAX];
	int rc;

	if ((rc = check_options(s)) != 0)
		return rc;
	warn_of_missing_engine(&s->containers);
	if (s->enforce && (rc = check_enforce()) != 0)
		return rc;
	s->enforce = 0;
	if ((rc = agent_daemon_check(s, NULL)) != 0)
		return rc;
	if (dtss_tls_resolve(&s->tls, message, sizeof message) < 0)
		return options_refuse(SERVICE_NAME, "%s", message);
	if (s->log_file && log_to(s->log_file) != 0)
		return options_refuse(SERVICE_NAME, "--log-file %s: %s", s->log_file, strerror(errno));
	return 0;
}

int preflight_run(struct settings *s, preflight_options_fn *check_options)
{
	const pid_t pid = fork();
	int status;

	if (pid == 0)
		_exit(check_all(s, check_options));
	if (pid < 0 || waitpid(pid, &status, 0) < 0) {
		fprintf(stderr, SERVICE_NAME ": cannot check the options: %s\n", strerror(errno));
		return 1;
	}
	if (status == 0)
		return 0;
	fputs(SERVICE_NAME ": the service could not start with these options; nothing was installed, and no invitation "
			   "was used\n",
	      stderr);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
