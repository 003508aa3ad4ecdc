/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_HA_H
#define TESTS_SUPPORT_HA_H

#include "support/cluster.h"
#include "support/dtssd.h"
#include "support/postgres.h"
#include "support/store/redis_server.h"
#include "support/store/shared_store.h"

#define HA_MEMBERS_MAX 3
#define HA_ADDRESS_MAX ((size_t)2 * POSTGRES_CONNINFO_MAX)

/*
 * Real schedulers that share a store. The functions of cluster.h and cli.h work on the field c: agents and the CLI get all
 * addresses, and cluster_call() goes to the leader that ha_leader() found last. Member i logs to "member<i>.log".
 */
struct ha {
	struct cluster c;
	const char *kind; /* "postgres", "redis" or "raft" */
	struct postgres pg;
	char schema[32];
	struct redis_server redis;  /* unless the test has named a server; its port is 0 then */
	char store[HA_ADDRESS_MAX]; /* the value of --store, but for Raft; a test may change it before ha_start() */
	struct dtssd_run members[HA_MEMBERS_MAX]; /* for http_get() and the like; pid is 0 while a member is down */
	size_t count;
	size_t server; /* the Raft member that ha_kill_server() kills */
};

/* Whether to add tests that use ha_open() without a server of their own to a suite. */
int ha_available(void);

/*
 * Starts count members and waits until one leads and the others follow. config has lines of dtssd.conf, or is NULL. Unless it
 * sets lead_ms, the leader lease lasts 2 seconds. pg NULL: a new store of the kind that DTSS_TEST_STORE selects. A test of a
 * failover needs three members, so that Raft keeps its majority.
 */
void ha_open(struct ha *h, const struct postgres *pg, size_t count, const char *config);
/* Likewise for a kind of store. address: that of a Redis store, or NULL for a new store. */
void ha_open_on(struct ha *h, const char *kind, const char *address, size_t count, const char *config);
/*
 * Likewise for the selected kind, on a server that the next two functions may use. Raft has no server, so they kill and start
 * the first leader instead; the test must have left no majority without it.
 */
void ha_open_private(struct ha *h, size_t count, const char *config);
void ha_kill_server(struct ha *h);
void ha_start_server(struct ha *h);
void ha_close(struct ha *h);

void ha_address(const struct ha *h, size_t i, char address[HA_ADDRESS_MAX]); /* the value of a member's --store */
void ha_state_dir(const struct ha *h, size_t i, char path[128]);             /* where its replica.db is */
/* Starts a member that must exit by itself. Returns the exit status, and its log in err. */
int ha_fails(struct ha *h, size_t i, char *err, size_t cap);
/* Replaces the configuration file of a member, for its next start or SIGHUP. */
void ha_configure(struct ha *h, size_t i, const char *config);
/* Starts a member, on its previous port if it had one, and waits for its "listening on" line. */
void ha_start(struct ha *h, size_t i);
/* Sends the signal and waits for the exit. Returns the exit status, or 128 + the signal. */
int ha_stop(struct ha *h, size_t i, int signal_number);
/* Sends SIGSTOP and waits until it has taken effect. Before that, ha_leader() would send the member a request and hang. */
void ha_freeze(struct ha *h, size_t i);
/* Waits until a member is ready, and returns its index. Frozen members are skipped. */
size_t ha_leader(struct ha *h);
/* Also waits until the leader lists every other running member as a current standby, and each of them knows the leader. */
size_t ha_settled(struct ha *h);
/* Waits until the leader has seen the member register after this call. A restarted leader tells agents about it only then. */
void ha_await_registration(struct ha *h, size_t i);

#endif
