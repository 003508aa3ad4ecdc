/* SPDX-License-Identifier: MIT */
/*
 * A table with SKIP LOCKED. A worker deletes a row and runs its job in one transaction, which needs only one sync.
 * An idle worker waits for a notification. NOTIFY follows the commit, because it would serialize the producers' syncs.
 */
#include <libpq-fe.h>
#include <poll.h>
#include <stdio.h>
#include "bench/steady/queue.h"

static PGresult *execute(PGconn *db, const char *sql)
{
	PGresult *result = PQexec(db, sql);

	if (PQresultStatus(result) != PGRES_COMMAND_OK && PQresultStatus(result) != PGRES_TUPLES_OK)
		driver_fail(PQerrorMessage(db));
	return result;
}

void *queue_connect(const char *address)
{
	PGconn *db = PQconnectdb(address);

	PQclear(execute(db, "PREPARE put(text) AS INSERT INTO jobs(payload) VALUES ($1); "
			    "PREPARE take AS DELETE FROM jobs WHERE id = "
			    "(SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING payload"));
	return db;
}

void queue_submit(void *connection, const struct payload *jobs, size_t count)
{
	static _Thread_local char sql[BATCH_MAX * (PAYLOAD_BYTES + 32)];
	size_t len = (size_t)snprintf(sql, sizeof sql, "BEGIN;");

	for (size_t i = 0; i < count; i++)
		len += (size_t)snprintf(sql + len, sizeof sql - len, "EXECUTE put('%s');", jobs[i].text);
	(void)snprintf(sql + len, sizeof sql - len, "COMMIT; NOTIFY jobs");
	PQclear(execute(connection, sql));
}

void queue_call(void *connection, const struct payload *job)
{
	queue_submit(connection, job, 1);
}

static void *work(void *db)
{
	struct pollfd input = { .fd = PQsocket(db), .events = POLLIN };

	PQclear(execute(db, "LISTEN jobs"));
	for (;;) {
		PGresult *job = execute(db, "BEGIN; EXECUTE take");
		int is_idle = PQntuples(job) == 0;

		if (!is_idle)
			driver_run_job(PQgetvalue(job, 0, 0));
		PQclear(job);
		PQclear(execute(db, "COMMIT"));
		for (PGnotify *notice = PQnotifies(db); notice != NULL; notice = PQnotifies(db)) {
			PQfreemem(notice);
			is_idle = 0;
		}
		if (is_idle && poll(&input, 1, -1) == 1 && PQconsumeInput(db))
			PQfreemem(PQnotifies(db));
	}
	return NULL;
}

void queue_work(const char *address, size_t threads)
{
	driver_run_threads(address, threads, work);
}
