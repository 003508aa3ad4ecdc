/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SERVICE_FILES_H
#define AGENT_SERVICE_FILES_H

#include "common/options.h"
#include "dtss-agent/daemon/daemon.h"

/* The two files that --install writes for systemd: the private file with the options, and the unit's drop-in. */

#define SERVICE_NAME "dtss-agent"
#define SERVICE_TASK_USER "dtss-task" /* The package creates this user. The service itself runs as root. */
#define SERVICE_WORK_DIR "/var/lib/dtss-agent"
#define SERVICE_OPTIONS_FILE "/etc/dtss/agent.env"
#define SERVICE_OPTIONS_START "INSTALL_OPTIONS=\"" /* The line with the options starts like this. */
#define SERVICE_ONLINE_FILE "/run/dtss-agent/online"

/* The flags in the agent's table of options. */
enum {
	SERVICE_OPTION_PATH = 1,    /* The value is a path. The service starts in /, so it gets an absolute one. */
	SERVICE_OPTION_OMITTED = 2, /* The option is not copied to the service's command line. */
};

/* One option of the command line. The list is in the order of the table, so that the order of typing changes no file. */
struct service_option {
	struct service_option *next;
	const struct option_def *def;
	char *value; /* NULL if the option takes none */
};

/* Adds a copy of an option to the list. Returns 0, or -1 if memory is short. */
int service_option_add(struct service_option **list, const struct option_arg *arg);
/* Makes the paths in the list absolute, and checks that systemd can pass on every value. Returns 0, or 2 after printing an error. */
int service_options_prepare(struct service_option *list);
void service_options_free(struct service_option *list);

/* Writes both files. s->work_dir must be absolute. Returns 1 if one has changed, 0 if not, or an error with the problem. */
int service_files_write(const struct settings *s, struct problem *p);

#endif
