/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_POSTGRES_H
#define TESTS_SUPPORT_POSTGRES_H

#include <libpq-fe.h>

#define POSTGRES_CONNINFO_MAX 160

/* A database on a server of examples/demo/postgres.sh. Its owner is the role dtss, which is not a superuser. */
struct postgres {
	char dir[96]; /* the server's; it holds the server's Unix socket */
	int port;
	char database[32];
	char conninfo[POSTGRES_CONNINFO_MAX]; /* "host=127.0.0.1 port=N user=dtss dbname=NAME" */
	char url[POSTGRES_CONNINFO_MAX];      /* "postgres://dtss@127.0.0.1:N/NAME" */
};

void postgres_describe(struct postgres *pg); /* sets conninfo and url from port and database */

/* Whether to add tests that need a server to a suite. Without a server this prints a note; with CI set it is always 1. */
int postgres_available(void);

/* The server that all tests of a run share. It starts on first use and is removed when the run ends. */
void postgres_shared(struct postgres *pg);   /* the database dtss; use a schema of your own, from postgres_name() */
void postgres_database(struct postgres *pg); /* a new, empty database */
void postgres_name(char name[32]);           /* a name for a schema or role that no other test uses */

/* A server that a test may stop. It is removed when the calling process exits. settings: "NAME=VALUE ..." or "". */
void postgres_private(struct postgres *pg, const char *settings);
void postgres_replica(struct postgres *pg, const struct postgres *primary); /* a running streaming replica */
void postgres_start(struct postgres *pg, const char *settings);             /* again, on the same port */
void postgres_stop(const struct postgres *pg);
void postgres_kill(const struct postgres *pg);
void postgres_promote(const struct postgres *pg);
/* Dumps a schema of the database dtss, then drops it and restores the dump. */
void postgres_dump_and_restore(const struct postgres *pg, const char *schema);
/* Restores a dump as the role dtss. The path is relative to the source tree. */
void postgres_restore(const struct postgres *pg, const char *path);
/* The same database through PgBouncer in transaction mode. Each server has one PgBouncer, which stops with it. */
void postgres_pgbouncer(const struct postgres *pg, struct postgres *ret_pooled);

/* Connections must succeed; close them with PQfinish(). */
PGconn *postgres_connect(const struct postgres *pg);
PGconn *postgres_admin(const struct postgres *pg); /* as the superuser */
/* Runs SQL, which must succeed. Returns the first value, or "" if there is none; it is valid until the next call. */
const char *postgres_sql(PGconn *conn, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Repeats a query until its first value is true; fails the test after 30 seconds. */
void postgres_until(PGconn *conn, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
