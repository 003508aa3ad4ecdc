/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SYSTEM_UNIT_H
#define COMMON_SYSTEM_UNIT_H

#include <stddef.h>
#include <sys/types.h>
#include <time.h>
#include "common/problem.h"

/*
 * The systemd services of the Debian package, as the option --install of dtss cluster init and of dtss-agent sets them up. The
 * package's unit and its file in /etc/default are never edited: a drop-in holds all changes, and a purge removes it.
 *
 * name is "dtssd" or "dtss-agent". Unless noted, a function returns 0, or a negative DTSS_E_* with the problem.
 */

#define SYSTEM_UNIT_DROP_IN "/etc/systemd/system/%s.service.d/50-install.conf" /* %s is the name */
#define SYSTEM_UNIT_DEFAULTS "/etc/default/%s"
#define SYSTEM_UNIT_WAIT_S 60 /* how long --install waits for a service to become ready */

/* Checks that the caller is root, that systemd runs, that it has the package's unit, and that no other drop-in replaces the
 * unit's command line. It changes no file. */
int system_unit_check(const char *name, struct problem *p);
/* Checks that no other drop-in sets a different user for the service. */
int system_unit_check_user(const char *name, const char *user, struct problem *p);
/* Returns 1 if the service has a main process, else 0. */
int system_unit_is_running(const char *name);
/* Reads the value of OPTIONS in /etc/default/NAME, without its quotes; "" if it is not set. The caller frees *ret. */
int system_unit_options(const char *name, char **ret, struct problem *p);
/* Returns 1 if the drop-in of an earlier installation exists, else 0. */
int system_unit_is_installed(const char *name);

/* Replaces a file atomically and durably; root owns it. Returns 1, 0 if it had this text already, or the problem. */
int system_file_write(const char *path, const char *text, mode_t mode, struct problem *p);
/* Writes the drop-in in the same way, with a comment before the text. */
int system_unit_write_drop_in(const char *name, const char *text, struct problem *p);

/* One start of a service. */
struct system_unit_start {
	const char *name;
	struct timespec since; /* the real time before the start; 0 if the service was left running */
	pid_t pid;             /* the main process after the start; 0 if it has exited already */
	int was_enabled;       /* 1: the service was enabled before */
};

/* Reloads the units, enables the service and starts it. A service that runs already is restarted only if restart is set. */
int system_unit_start(struct system_unit_start *ret, const char *name, int restart, struct problem *p);
/* Stops and disables the service. */
int system_unit_stop(const char *name, struct problem *p);
/* Returns 1 if the process of this start has exited, even if systemd has started another one since, else 0. */
int system_unit_has_exited(const struct system_unit_start *start);
/* Prints the last lines that the service has logged since this start on stderr, indented. */
void system_unit_print_log(const struct system_unit_start *start);

#endif
