/* SPDX-License-Identifier: MIT */
#ifndef DTSS_UP_UNITS_H
#define DTSS_UP_UNITS_H

#include "dtss/home/home.h"

/*
 * The systemd user units of dtss up --install, one for each service. A unit runs dtss up with UNIT_VARIABLE set to the program
 * to start, so the options stay in up.options. Unless noted, a function returns 0, or -1 after printing an error.
 */
#define UNIT_VARIABLE "DTSS_UP_UNIT"

/* Returns 1 if the user's service manager responds, else 0. */
int units_available(void);
/* Returns 1 if both units exist and are for this state directory, even if they were edited, else 0. */
int units_installed(const struct home *h);
/* Returns 1 if systemd runs the service, else 0. */
int unit_is_active(const struct service *s);
/* Runs a systemctl operation on the unit of s, or on both if s is NULL. A unit that starts needs the directory's lock. */
int units_control(const char *operation, const struct service *s);

#define UNIT_BYTES_MAX ((size_t)8 * PATH_LEN_MAX)

/* The unit files as they were before an installation: the agent's and the scheduler's. "": there was none. */
struct units_backup {
	char texts[2][UNIT_BYTES_MAX];
};

void units_back_up(const struct home *h, struct units_backup *ret);
/* Undoes units_install(), however far that got. It stops the units that it removes, and prints any error. */
void units_restore(const struct home *h, const struct units_backup *backup);

/* These two change nothing if a unit was edited, was written by the user, or is for another state directory. */
int units_install(const struct home *h); /* Writes and enables the units. */
int units_remove(const struct home *h);  /* Stops, disables and deletes them. */

/* Prints where the units are, and whether they start at boot or at login. */
void units_explain(void);
/* Prints the crontab line that replaces the units on a machine without systemd. */
void units_print_crontab(const struct home *h);

#endif
