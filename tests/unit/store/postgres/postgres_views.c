/* SPDX-License-Identifier: MIT */
/* The grants and queries of dtss_postgres(7), run as the page prints them. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/page.h"
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_views(void);

#define NEW_YEAR_NS INT64_C(1767225600000000000) /* 2026-01-01 00:00 UTC */
#define SECOND_NS INT64_C(1000000000)

static struct store_kit k;

/* The next literal block of the page. */
static const char *next_block(char **page)
{
	static const char start[] = ".Bd -literal -offset indent\n";
	char *block = strstr(*page, start), *end = block != NULL ? strstr(block, "\n.Ed") : NULL;

	ck_assert_ptr_nonnull(end);
	*end = '\0';
	*page = end + 1;
	return block + strlen(start);
}

static void expect_rows(PGconn *db, const char *query, const char *start)
{
	const char *rows =
		postgres_sql(db, "SELECT string_agg(q::text, ' ') FROM (%.*s) q", (int)strcspn(query, ";"), query);

	ck_assert_msg(strncmp(rows, start, strlen(start)) == 0, "%s: %s", query, rows);
}

static void add_task(uint64_t id, const char *name, uint32_t state, uint32_t attempts, int64_t finished_ns)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_TASK, .flags = finished_ns != 0 ? DTSS_RECORD_DONE : 0 };

	body.u.task = (struct dtss_task_record){ .id = id,
						 .state = state,
						 .cause = DTSS_CAUSE_TIMEOUT,
						 .done = finished_ns != 0,
						 .attempt_count = attempts,
						 .created_ns = NEW_YEAR_NS,
						 .started_ns = NEW_YEAR_NS + SECOND_NS,
						 .finished_ns = finished_ns };
	kit_add(&k, &body);
	kit_spec(&k, id, "mail", name, NULL);
}

static void add_attempt(uint32_t n, uint32_t state, const char *worker)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_ATTEMPT, .u.attempt.id = 1 };

	body.u.attempt.view = (struct dtss_attempt_view){ .attempt = n, .state = state, .fence = n, .worker = worker };
	body.u.attempt.view.granted_ns = NEW_YEAR_NS + 2 * SECOND_NS;
	body.u.attempt.view.started_ns = NEW_YEAR_NS + 3 * SECOND_NS;
	kit_add(&k, &body);
}

static void fill(void)
{
	struct dtss_member member = { .holder = "a", .url = "http://a", .state = DTSS_NODE_LEADING };
	struct dtss_record_body worker = { .kind = DTSS_RECORD_WORKER };
	const struct dtss_cluster *cluster;

	ck_assert_int_eq(pgkit_lead(&k, "a", 60000, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_member(&k, &member, NULL, 0, &cluster), DTSS_OK);
	add_task(1, "send", DTSS_TASK_RUNNING, 2, 0);
	add_attempt(1, DTSS_ATTEMPT_ENDED, "w1");
	add_attempt(2, DTSS_ATTEMPT_RUNNING, "w2");
	add_task(2, "bounce", DTSS_TASK_FAILED, 0, dtss_now().wall_ns);
	add_task(3, "long ago", DTSS_TASK_FAILED, 0, SECOND_NS);
	kit_worker(&k, "w1", 1, 0);
	worker.u.worker.view = (struct dtss_worker_view){ .name = "w2",
							  .number = 2,
							  .kind = DTSS_WORKER_AGENT,
							  .status = DTSS_WORKER_ONLINE,
							  .cordoned = 1,
							  .max_tasks = 300 };
	kit_add(&k, &worker);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

static void expect_denied(PGconn *db, const char *sql)
{
	PGresult *result = PQexec(db, sql);

	ck_assert_pstr_eq(PQresultErrorField(result, PG_DIAG_SQLSTATE), "42501");
	PQclear(result);
}

START_TEST(the_manual_s_grants_and_queries_work)
{
	char *page = page_read("man/dtss_postgres.7"), *rest = page;
	struct postgres pg;
	PGconn *db;

	postgres_database(&pg);
	db = postgres_admin(&pg);
	postgres_sql(db, "%s", next_block(&rest));
	snprintf(pg.conninfo, sizeof pg.conninfo, "host=127.0.0.1 port=%d dbname=%s user=scheduler password=x", pg.port,
		 pg.database);
	postgres_sql(db, "ALTER ROLE scheduler PASSWORD 'x'");
	pgkit_open(&k, &pg, NULL);
	fill();
	postgres_sql(db, "%s SET ROLE operator; SET timezone = UTC", next_block(&rest));
	postgres_until(db, "SELECT count(*) = 3 FROM dtss.tasks");
	expect_rows(db, next_block(&rest), "(mail,running,1,");
	expect_rows(db, next_block(&rest), "(1,send,w2,");
	expect_rows(db, next_block(&rest), "(1,send,running,2,timeout)");
	expect_rows(db, next_block(&rest), "(mail,bounce,timeout,1)");
	expect_rows(db, next_block(&rest), "(w2,t,f,t)");
	postgres_sql(db, "SET ROLE scheduler; SELECT dtss.submit('{}', '') FROM generate_series(1, 3); "
			 "UPDATE dtss.outbox SET processed_at = now(), error = 'bad' WHERE id = 1; SET ROLE operator");
	expect_rows(db, next_block(&rest), "(waiting,default,scheduler,,2,");
	expect_rows(db, "SELECT error FROM dtss.submission_states WHERE state = 'rejected'", "(bad)");
	expect_rows(db, "SELECT * FROM dtss.tasks WHERE id = 1",
		    "(1,mail,send,running,timeout,f,2,,\"2026-01-01 00:00:00+00\",\"2026-01-01 00:00:01+00\",)");
	expect_rows(db, "SELECT * FROM dtss.attempts WHERE attempt = 1",
		    "(1,1,ended,w1,1,\"2026-01-01 00:00:02+00\",\"2026-01-01 00:00:03+00\",,f)");
	expect_rows(db, "SELECT * FROM dtss.workers ORDER BY name", "(w1,t,f,f,4) (w2,t,f,t,300)");
	expect_rows(db, "SELECT * FROM dtss.schedulers", "(a,http://a,t,");
	expect_denied(db, "SELECT * FROM dtss.task");
	expect_denied(db, "SELECT dtss.read_task(1)");
	expect_denied(db, "SELECT dtss.resign(1)");
	kit_close(&k);
	PQfinish(db);
	free(page);
}
END_TEST

Suite *suite_unit_postgres_views(void)
{
	Suite *s = suite_create("unit/postgres_views");
	TCase *tc = tcase_create("views");

	suite_add_tcase(s, tc);
	if (postgres_available())
		tcase_add_test(tc, the_manual_s_grants_and_queries_work);
	return s;
}
