/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_HA_H
#define TESTS_SUPPORT_HA_H

#include "support/cluster.h"
#include "support/dtssd.h"
#include "support/postgres.h"

#define HA_MEMBERS_MAX 3

/*
 * Real schedulers that share a PostgreSQL store. The functions of cluster.h and cli.h work on the field c: agents and the CLI get
 * all addresses, and cluster_call() goes to the leader that ha_leader() found last. Member i logs to "member<i>.log".
 */
struct ha {
	struct cluster c;
	struct postgres pg;
	char schema[32];
	char store[2 * POSTGRES_CONNINFO_MAX];    /* the value of --store; a test may change it before ha_start() */
	struct dtssd_run members[HA_MEMBERS_MAX]; /* for http_get() and the like; pid is 0 while a member is down */
	size_t count;
};

/*
 * Starts count members and waits until one leads and the others follow. pg NULL: a new schema on the shared server. config has
 * lines of dtssd.conf, or is NULL. Unless it sets lead_ms, the leader lease lasts 2 seconds.
 */
void ha_open(struct ha *h, const struct postgres *pg, size_t count, const char *config);
void ha_close(struct ha *h);

/* Replaces the configuration file of a member, for its next start or SIGHUP. */
void ha_configure(struct ha *h, size_t i, const char *config);
/* Starts a member, on its previous port if it had one, and waits for its "listening on" line. */
void ha_start(struct ha *h, size_t i);
/* Sends the signal and waits for the exit. Returns the exit status, or 128 + the signal. */
int ha_stop(struct ha *h, size_t i, int signal_number);
/* Waits until a member is ready, and returns its index. Members that are stopped by SIGSTOP are skipped. */
size_t ha_leader(struct ha *h);
/* Also waits until the leader lists every other running member as a current standby, and each of them knows the leader. */
size_t ha_settled(struct ha *h);

#endif
