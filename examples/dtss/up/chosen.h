/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CHOSEN_H
#define DTSS_CHOSEN_H

#include "dtss/home/home.h"

struct cli;

/*
 * What the user has chosen for dtss up, so that it still holds after a crash or a reboot.
 *
 *	DIR/up.options   option NUL value NUL ...; --path is where the agent looks for programs, and --cluster is
 *	                 the directory of dtss cluster init, once that has taken over the scheduler
 */

/* Adds to cli->up what earlier calls chose and this one does not say. 0, or -1: told. *ret_text holds it, to be freed.
 * It needs cli->table. */
int chosen_read(struct cli *cli, struct home *h, char **ret_text);
/* Returns 1 if dtss up has ever succeeded in this state directory, else 0. */
int chosen_exist(const struct home *h);
/* Saves the options and the PATH. Returns 0, or -1 after printing an error. */
int chosen_write(const struct cli *cli, const struct home *h);
/* What earlier calls chose, as a shell would take it. */
void chosen_text(const struct cli *cli, char *buf, size_t cap);
/* Puts the caller's PATH in place of that of before; but cron's, which lacks most of it, does not change anything. */
void chosen_path(char path[PATH_LEN_MAX]);

#endif
