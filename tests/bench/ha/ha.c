/* SPDX-License-Identifier: MIT */
#include "bench/ha/ha.h"

#include <libpq-fe.h>
#include <poll.h>
#include "bench/support/run.h"

#define CONNECT_TRIES 3000
#define POLL_MS 10

const struct bench *const bench_list[] = { &bench_failover, &bench_cycle,    &bench_drain, &bench_soak, &bench_views,
					   &bench_stores,   &bench_takeover, &bench_join,  NULL };

void ha_postgres_start(struct peer_server *postgres)
{
	char conninfo[128];

	postgres->peer = &peers_postgres[0];
	if (postgres->peer->start(postgres) != 0) {
		daemon_tell(&postgres->daemon);
		ha_require(0, "PostgreSQL did not start; run make deps");
	}
	ha_conninfo(postgres, conninfo);
	for (int tries = 0; PQping(conninfo) != PQPING_OK; tries++) {
		ha_require(tries < CONNECT_TRIES, "PostgreSQL accepts no connections");
		(void)poll(NULL, 0, POLL_MS);
	}
}

void ha_sql(const struct peer_server *postgres, const char *sql)
{
	char conninfo[128];
	PGresult *result;
	PGconn *db;

	ha_conninfo(postgres, conninfo);
	db = PQconnectdb(conninfo);
	result = PQexec(db, sql);
	ha_require(PQresultStatus(result) == PGRES_COMMAND_OK, PQerrorMessage(db));
	PQclear(result);
	PQfinish(db);
}

/* A statement of a stopped scheduler may still be running, and could deadlock with the DROP. */
void ha_drop_store(const struct peer_server *postgres)
{
	ha_sql(postgres,
	       "SET client_min_messages = error; SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
	       " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid(); DROP SCHEMA dtss CASCADE");
}

double ha_skip_locked(struct peer_server *postgres, unsigned batch, int ms)
{
	double per_s = peer_run(postgres, batch, PEER_LINES_MAX, ms).tasks_per_s;

	ha_require(per_s > 0, "the SKIP LOCKED queue finished no task");
	ha_sql(postgres, "DROP TABLE tasks"); /* Its dead rows would slow down the next round. */
	return per_s;
}
