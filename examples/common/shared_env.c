/* SPDX-License-Identifier: MIT */
#include "common/shared_env.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss.h>
#include "common/caller_env.h"
#include "common/limits.h"
#include "common/os/libc.h"
#include "common/output.h"
#include "common/saved.h"

static int matches_any(const char *const *patterns, const char *variable)
{
	while (*patterns && fnmatch(*patterns, variable, 0) != 0)
		patterns++;
	return *patterns != NULL;
}

/* Our own variables stay behind unless they are listed, so that a new credential cannot travel by mistake. */
static int travels(const char *variable)
{
	static const char *const ours[] = { "DTSS_SHARED=*", "DTSS_SLOT*", "DTSS_PAYLOAD=*", "DTSS_FILE=*", NULL };
	/* clang-format off */
	static const char *const local[] = {
		"DTSS_*", "_=*", "PWD=*", "OLDPWD=*", "SHLVL=*", "HOSTNAME=*", "TMPDIR=*", "XDG_RUNTIME_DIR=*",
		"XDG_SESSION_*", "DBUS_SESSION_*", "DISPLAY=*", "WAYLAND_DISPLAY=*", "XAUTHORITY=*", "TMUX=*", "STY=*",
		"SSH_AUTH_SOCK=*", "SSH_AGENT_PID=*", "SSH_CLIENT=*", "SSH_CONNECTION=*", "SSH_TTY=*", "NOTIFY_SOCKET=*",
		"CUDA_VISIBLE_DEVICES=*", "CUDA_DEVICE_ORDER=*", "NVIDIA_VISIBLE_DEVICES=*", "ROCR_VISIBLE_DEVICES=*",
		"HIP_VISIBLE_DEVICES=*", "GPU_DEVICE_ORDINAL=*", "ZE_AFFINITY_MASK=*", NULL
	};
	/* clang-format on */

	return variable[0] != '=' && strchr(variable, '=') && !caller_env_is_secret(variable) &&
	       (matches_any(ours, variable) || !matches_any(local, variable));
}

json_t *shared_env_capture(void)
{
	const char *const program = program_short_name();
	const mode_t mask = umask(077); /* It can be read only by setting it. */
	json_t *env = json_object();
	int rc = json_object_set_new(env, SHARED_ENV_UMASK, json_sprintf("%03o", (unsigned)mask));
	size_t bytes = 0;

	umask(mask);
	for (char **at = environ; rc == 0 && at && *at; at++) {
		const size_t len = strcspn(*at, "=");
		char *name;

		if (!travels(*at))
			continue;
		if (!saved_is_utf8(*at)) {
			output_printf(stderr, "%s: the task does not get the variable %.*s, which is not valid UTF-8\n",
				      program, (int)len, *at);
			continue;
		}
		name = strndup(*at, len);
		rc = json_object_set_new(env, name, json_string(*at + len + 1));
		bytes += strlen(*at) + 1;
		free(name);
	}
	if (rc == 0 && bytes <= CALLER_ENV_MAX && json_object_size(env) <= DTSS_ENV_MAX)
		return env;
	if (rc != 0)
		fprintf(stderr, "%s: out of memory\n", program);
	else
		fprintf(stderr, "%s: your environment has %zu variables and %zu bytes; the limits are %d and %d\n",
			program, json_object_size(env), bytes, DTSS_ENV_MAX, CALLER_ENV_MAX);
	json_decref(env);
	return NULL;
}
