/* SPDX-License-Identifier: MIT */
#ifndef DTSS_INSTALL_H
#define DTSS_INSTALL_H

#include "dtss/base/cli.h"
#include "dtss/home/profile.h"
#include "dtss/install/conf_file.h"

/*
 * dtss cluster init --install runs the scheduler of the profile in /etc/dtss as the Debian package's service. It first makes a
 * plan, which changes nothing and contains every refusal, and then applies it. Unless noted, a function returns 0, or -1 after
 * printing an error.
 */

#define SERVICE_NAME "dtssd"
#define SERVICE_USER "dtss"
#define SERVICE_STATE_DIR "/var/lib/dtssd"
#define SERVICE_PINNED_FILE PROFILE_SYSTEM_DIR "/pinned.conf"
#define SERVICE_ENV_FILE PROFILE_SYSTEM_DIR "/dtssd.env"
#define SERVICE_STORE_MARK PROFILE_SYSTEM_DIR "/store-created" /* Without it, the next start creates a missing store. */
#define SERVICE_DIRS_MAX 3                                     /* for the store, its replica and the files */

/* A scheduler that joins an existing cluster does not get these, because it must not change that cluster's shared settings. */
#define NEW_CLUSTER_RESERVE                                                                                            \
	"# Small tasks may overtake a large one for this long; see dtss_fairness(7).\nreserve_ms = 60000\n"
#define NEW_CLUSTER_LONG_JOB                                                                                           \
	"# An attempt that has run for this long outlives a network outage of up to away_ms.\nlong_job_ms = 60000\n"

struct install {
	/* The caller sets these, and zeroes the rest. */
	const struct profile *profile;
	const char *store, *files; /* the options; NULL: not given */
	const char *new_config;    /* the text with which dtssd.conf is about to be created; NULL: it exists */
	int has_token;             /* 1: admin.token existed before this command */

	/* install_plan_settings() */
	char *additions;         /* the lines to append to dtssd.conf; "": none */
	struct conf_file config; /* dtssd.conf with these lines */
	char *old_listen;        /* the address of a service that has a store, if it changes; else NULL */
	int joins;               /* 1: this is a further scheduler of an existing cluster */
	int has_new_store;       /* 1: the service gets another store, because its present one holds no data */

	/* install_plan_unit() */
	char dirs[SERVICE_DIRS_MAX][PATH_LEN_MAX]; /* in which the service writes, besides its state directory */
	size_t dir_count;
	char *drop_in;
	char *environment; /* the new text of SERVICE_ENV_FILE; NULL: it stays as it is */
};

/* The setters of --store and --files. */
const char *install_set_store(const struct option_arg *arg);
const char *install_set_files(const struct option_arg *arg);

/* Checks for root, systemd and the package. */
int install_check_machine(void);
/* Makes the plan. Call install_free() whatever it returns. */
int install_plan(struct install *in);
/* Applies the plan once the profile's files exist, and waits for the service. url is this scheduler's. */
int install_apply(struct cli *cli, const struct install *in, const char *url);
void install_free(struct install *in);

/* ---- the steps of these functions ---- */

/* Decides which settings the service gets, and refuses any change of its store or its retention. */
int install_plan_settings(struct install *in);
/* Derives the unit's drop-in and environment from those settings. */
int install_plan_unit(struct install *in);
/* Starts the service, waits until it leads or stands by, and records the cluster's members in the profile. A service that is
 * ready already is restarted only if has_changed is set. */
int install_start(struct cli *cli, const struct install *in, const char *url, int has_changed);

#endif
