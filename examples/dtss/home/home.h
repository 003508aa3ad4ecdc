/* SPDX-License-Identifier: MIT */
#ifndef DTSS_HOME_H
#define DTSS_HOME_H

#include "dtss/home/service.h"

/* The user's own scheduler and agent, as dtss up starts them, and where they are found: in the state directory. */
struct home {
	char dir[PATH_LEN_MAX];
	char token_file[PATH_LEN_MAX + 32];
	char secrets_dir[PATH_LEN_MAX + 32]; /* the default */
	char config[PATH_LEN_MAX + 32];      /* the default; a directory that an earlier release has used lacks it */
	struct service scheduler;
	struct service agent;
	int lock_fd;             /* of home_open() */
	int has_units;           /* 1: systemd starts the services; see units.h */
	int is_unit;             /* 1: this process is the command of a unit */
	char path[PATH_LEN_MAX]; /* where the agent looks for programs: see chosen.h */
	char cluster
		[PATH_LEN_MAX]; /* from chosen_read(): the directory of the cluster's profile; "": a personal scheduler */
	char last_url[URL_LEN_MAX]; /* from chosen_read(): the address of the last dtss up, even after dtss down */
};

/* Looks, and makes nothing. 0, or -1: this user has no state directory. */
int home_find(struct home *h);
/* Where its scheduler serves, or did last. 0, or -1: it has none. */
int home_url(const struct home *h, char url[URL_LEN_MAX]);

/* Makes what is missing, and keeps other calls of dtss up and down away until home_close(). 0, or -1: told. */
int home_open(struct home *h);
void home_close(struct home *h);
/* Takes the lock again after home_close(). Returns 0, or -1 after printing an error. */
int home_lock(struct home *h);

#endif
