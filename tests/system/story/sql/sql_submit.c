/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "support/ha.h"

Suite *suite_story_sql_submit(void);

/* dtss_sql(7), with real schedulers. Each test has a schema with a name of its own. */

#define TASK "'{\"argv\": [\"true\"]}'"
#define ARGV "\"argv\": [\"true\"]"

static struct ha h;
static PGconn *db;

static PGconn *connect_to_schema(void)
{
	PGconn *conn = postgres_connect(&h.pg);

	postgres_sql(conn, "SET search_path = %s", h.schema);
	return conn;
}

static void begin(const struct postgres *pg, size_t members, const char *config)
{
	ha_open(&h, pg, members, config);
	db = connect_to_schema();
}

static void end(void)
{
	PQfinish(db);
	ha_close(&h);
}

static void await_processed(void)
{
	postgres_until(db, "SELECT NOT EXISTS (SELECT FROM submissions WHERE state = 'waiting')");
}

static void assert_sql(const char *query, const char *expected)
{
	ck_assert_str_eq(postgres_sql(db, "%s", query), expected);
}

/* The view of tasks follows the log with a short delay. */
static void await_tasks(void)
{
	postgres_until(db, "SELECT (SELECT seq FROM checkpoint) >= (SELECT coalesce(max(seq), 0) FROM batch)");
}

/* Every accepted row has a task of its own, and there is no other task. */
static void assert_exactly_once(const char *count)
{
	await_processed();
	await_tasks();
	assert_sql("SELECT count(*) FROM submissions WHERE state = 'accepted'", count);
	assert_sql("SELECT count(DISTINCT task_id) FROM submissions JOIN tasks ON id = task_id", count);
	assert_sql("SELECT count(*) FROM tasks", count);
}

static void assert_fails(PGconn *conn, const char *sql, const char *state, const char *part)
{
	PGresult *result = PQexec(conn, sql);

	ck_assert_msg(PQresultStatus(result) == PGRES_FATAL_ERROR, "%s succeeded", sql);
	ck_assert_msg(strstr(PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY), part), "%s: %s", sql,
		      PQresultErrorMessage(result));
	ck_assert_str_eq(PQresultErrorField(result, PG_DIAG_SQLSTATE), state);
	PQclear(result);
}

static void assert_refused(PGconn *conn, const char *task, const char *state, const char *part)
{
	char sql[512];

	snprintf(sql, sizeof sql, "SELECT %s.submit('%s')", h.schema, task);
	assert_fails(conn, sql, state, part);
}

/* ---- transactions ---- */

/* Each row came just after a read. The quickest one shows the delay without the load of this machine. */
static int a_row_was_quick(void)
{
	return *postgres_sql(db, "SELECT min(processed_at - submitted_at) < '200 ms' FROM outbox WHERE id > 3") == 't';
}

/* The second run goes through PgBouncer in transaction mode, where no notification could arrive. */
START_TEST(a_commit_submits_and_a_rollback_does_not)
{
	struct postgres direct, pooled;
	char count[16];
	PGconn *app;
	int rows = 0;

	postgres_shared(&direct);
	if (_i)
		postgres_pgbouncer(&direct, &pooled);
	ha_open(&h, _i ? &pooled : &direct, 1, NULL);
	app = postgres_connect(&h.pg);
	h.pg = direct;
	db = connect_to_schema();
	postgres_sql(app, "BEGIN; SELECT %s.submit(" TASK "); ROLLBACK", h.schema);
	postgres_sql(app, "BEGIN; SAVEPOINT s; SELECT %s.submit(" TASK "); ROLLBACK TO s; COMMIT", h.schema);
	while (rows < 5 || !a_row_was_quick()) {
		ck_assert_msg(++rows <= 50, "no row was processed within 200 ms");
		postgres_sql(app, "BEGIN; SELECT %s.submit('{\"name\": \"n\", " ARGV "}'); COMMIT", h.schema);
		await_processed();
	}
	snprintf(count, sizeof count, "%d", rows);
	assert_exactly_once(count);
	assert_sql("SELECT count(*) FROM tasks WHERE name = 'n' AND queue = 'default'", count);
	assert_sql("SELECT count(*) FROM pg_proc WHERE pronamespace = current_schema::regnamespace "
		   "AND prosrc ~* 'pg_notify|\\mnotify\\M'",
		   "0");
	PQfinish(app);
}
END_TEST

START_TEST(rows_commit_out_of_order_and_with_gaps)
{
	PGconn *slow;

	begin(NULL, 1, NULL);
	slow = connect_to_schema();
	postgres_sql(slow, "BEGIN; SELECT submit(" TASK ")");
	postgres_sql(db, "SELECT submit(jsonb_build_object('name', n::text, 'argv', '[\"true\"]'::jsonb)), "
			 "CASE WHEN n < 300 THEN nextval('outbox_id_seq') END FROM generate_series(1, 1500) AS n");
	assert_exactly_once("1500");
	/* The rows were submitted in order, and each got the ID of its own task. */
	assert_sql("SELECT count(*) FROM (SELECT task_id, row_number() OVER (ORDER BY id) AS n FROM outbox) AS o "
		   "JOIN tasks ON id = task_id WHERE name = n::text AND id = n",
		   "1500");
	postgres_sql(slow, "COMMIT");
	assert_exactly_once("1501");
	PQfinish(slow);
}
END_TEST

/* ---- failures ---- */

/* A trigger stalls the commit that marks the row. The leader then dies or freezes, and keys expire at once. */
START_TEST(a_leader_fails_during_the_commit)
{
	PGconn *blocker;
	size_t leader;

	begin(NULL, 2, "key_ttl_ms = 1\nlead_ms = 1000\n");
	blocker = connect_to_schema();
	postgres_sql(db,
		     "CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS "
		     "'BEGIN LOCK %s.gate; RETURN new; END'; CREATE TABLE gate(); "
		     "CREATE TRIGGER stall BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION stall()",
		     h.schema);
	leader = ha_leader(&h);
	postgres_sql(blocker, "BEGIN; LOCK gate");
	postgres_sql(db, "SELECT submit(" TASK ") FROM generate_series(1, 3)");
	postgres_until(db, "SELECT EXISTS (SELECT FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted)");
	await_tasks();
	assert_sql("SELECT count(*) FROM tasks", "0");
	ha_freeze(&h, leader);
	if (_i == 0)
		(void)ha_stop(&h, leader, SIGKILL);
	postgres_sql(blocker, "COMMIT");
	postgres_sql(db, "SELECT submit(" TASK ")");
	assert_exactly_once("4");
	if (_i == 1) {
		ck_assert_int_eq(kill(h.members[leader].pid, SIGCONT), 0);
		ck_assert_int_eq(ha_stop(&h, 1 - leader, SIGTERM), 0);
		postgres_sql(db, "SELECT submit(" TASK ")");
		assert_exactly_once("5");
	}
	PQfinish(blocker);
}
END_TEST

START_TEST(the_database_crashes_with_a_backlog)
{
	struct postgres pg;

	postgres_private(&pg, "");
	begin(&pg, 1, "key_ttl_ms = 1\n");
	postgres_sql(db, "SELECT submit(" TASK ") FROM generate_series(1, 4000)");
	postgres_until(db, "SELECT count(task_id) > 0 FROM outbox");
	PQfinish(db);
	postgres_kill(&pg);
	postgres_start(&pg, "");
	db = connect_to_schema();
	postgres_sql(db, "SELECT submit(" TASK ")");
	assert_exactly_once("4001");
}
END_TEST

/* The replica has the second row, but neither its task nor its mark. It never sees the third row. */
START_TEST(a_lagging_replica_is_promoted)
{
	struct postgres primary, replica;

	postgres_private(&primary, "");
	begin(&primary, 1, "key_ttl_ms = 1\nlead_ms = 1000\n");
	postgres_sql(db, "SELECT submit(" TASK ")");
	await_processed();
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	postgres_sql(db, "SELECT submit(" TASK ")");
	postgres_replica(&replica, &primary);
	postgres_stop(&replica);
	snprintf(h.store, sizeof h.store, "postgres:host=127.0.0.1,127.0.0.1 port=%d,%d user=dtss dbname=dtss",
		 primary.port, replica.port);
	ha_start(&h, 0);
	postgres_sql(db, "SELECT submit(" TASK ")");
	assert_exactly_once("3");
	PQfinish(db);
	postgres_kill(&primary);
	postgres_start(&replica, "");
	postgres_promote(&replica);
	h.pg = replica;
	db = connect_to_schema();
	assert_exactly_once("2");
}
END_TEST

/* ---- bad rows ---- */

START_TEST(shape_errors_are_immediate)
{
	static const char *const bad[][2] = {
		{ "[]", "expected a JSON object" },
		{ "{}", "argv: expected an array of at least one string" },
		{ "{\"argv\": []}", "argv: expected an array of at least one string" },
		{ "{\"argv\": \"true\"}", "argv: expected a JSON array" },
		{ "{\"argv\": [[\"true\"]]}", "argv: expected only strings" },
		{ "{" ARGV ", \"env\": {\"A\": 1}}", "env: expected only strings" },
		{ "{" ARGV ", \"queue\": null}", "queue: expected a JSON string" },
		{ "{" ARGV ", \"retries\": 1}", "retries: unknown field" },
		{ "{" ARGV ", \"retry\": {\"attempts\": 1}}", "retry.attempts: unknown field" },
		{ "{" ARGV ", \"not_before\": \"90 seconds\"}", "RFC 3339" },
		{ "{" ARGV ", \"not_before\": \"+90 s\"}", "a delay such as \"+90s\"" },
		{ "{" ARGV ", \"not_before\": \"2030-01-01T08:00:00\"}", "not_before: expected" },
		{ "{" ARGV ", \"not_before\": \"2030-01-01 08:00:00+00\"}", "not_before: expected" },
		{ "{\"image\": \"\"}", "image: expected 1 to 512 bytes" },
		{ "{\"image\": \"a\", \"pull\": \"often\"}", "pull: expected one of: missing, always, never" },
		{ "{\"image\": \"a\", \"network\": \"web\"}", "network: expected one of: none, bridge, host" },
		{ "{\"image\": \"a\", \"volumes\": [1]}", "volumes: expected only strings" },
		{ "{" ARGV ", \"network\": \"none\"}", "network: expected a task with an image" },
		{ "{" ARGV ", \"concurrency\": {\"db\": 0}}", "concurrency.db: expected an integer" },
		{ "{" ARGV ", \"rate\": {\"api\": \"10 per second\"}}", "rate.api: expected N/PERIOD" },
		{ "{" ARGV ", \"timeout_ms\": 1.5}", "timeout_ms: expected an integer" },
	};

	begin(NULL, 1, NULL);
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		assert_refused(db, bad[i][0], "22023", bad[i][1]);
	assert_fails(db, "SELECT submit(NULL)", "22023", "expected a JSON object");
	assert_fails(db, "SELECT submit('{}', repeat('x', 1048577)::bytea)", "54000", "at most 1048576 bytes");
	assert_fails(db, "SELECT submit('{\"array\": \"1-2\"}', repeat('x', 262144)::bytea)", "54000", "for an array");
	assert_fails(db, "SELECT submit(jsonb_build_object('cwd', repeat('x', 262144)), '')", "54000",
		     "at most 262144 bytes");
	assert_fails(db, "SELECT submit(jsonb_build_object('key', repeat('x', 256)), '')", "22023", "key: expected");
	assert_fails(db, "SELECT submit(jsonb_build_object('tags', ARRAY[repeat('x', 65)]), '')", "22023", "64 bytes");
	assert_sql("SELECT count(*) FROM outbox", "0");
	postgres_sql(db, "SET timezone = 'Asia/Kolkata'; SELECT submit(jsonb_build_object('not_before', start), '') "
			 "FROM jsonb_array_elements(jsonb_build_array(now() + '1 day', '+90', '+1h30m', '+5ms', "
			 "'2030-01-01 08:00:00z')) AS start");
	assert_exactly_once("5");
}
END_TEST

static int is_absent_from_sql(const struct json_field *field)
{
	if (strcmp(field->name, "owner_rights") == 0 || strcmp(field->name, "queue_default") == 0)
		return 1;
	return (field->flags & JSON_CALLED) && strcmp(field->name, "one_output") != 0;
}

static void assert_known(const struct json_shape *shape, const char *before, const char *after)
{
	for (const struct json_field *field = shape->fields; field < shape->fields + shape->count; field++) {
		int internal = is_absent_from_sql(field);
		json_t *schema = field->kind->describe(field);
		const char *type = json_string_value(json_object_get(schema, "type"));
		char task[128], expected[128];

		type = !type ? "object" : strcmp(type, "integer") == 0 ? "number" : type;
		snprintf(task, sizeof task, "%s{\"%s\": null}%s", before, field->name, after);
		snprintf(expected, sizeof expected, "%s: expected a JSON %s", field->name, type);
		assert_refused(db, task, "22023", internal ? "unknown field" : expected);
		if (!internal && strcmp(type, "number") == 0 && field->max > 0) {
			snprintf(task, sizeof task, "%s{%s\"%s\": -1e11}%s", before, before[0] ? "" : ARGV ", ",
				 field->name, after);
			snprintf(expected, sizeof expected, "%s: expected an integer, %lld..%lld,", field->name,
				 (long long)field->min, (long long)field->max);
			assert_refused(db, task, "22023", expected);
		}
		json_decref(schema);
		if (strcmp(field->name, "retry") == 0)
			assert_known(field->of, "{" ARGV ", \"retry\": ", "}");
	}
}

START_TEST(the_fields_are_those_of_the_http_api)
{
	begin(NULL, 1, NULL);
	assert_known(&json_task, "", "");
	assert_refused(db, "{" ARGV ", \"artifacts\": [1]}", "22023", "artifacts: expected only strings");
	assert_refused(db, "{" ARGV ", \"artifacts\": [\"a\", \"a/..\"]}", "22023", "relative patterns");
	assert_refused(db, "{" ARGV ", \"artifacts\": [\"..a\"], \"cwd\": \"/\"}", "22023", "cwd: expected none");
	postgres_sql(db,
		     "SELECT submit('{" ARGV ", \"concurrency\": {\"db\": 3}, \"rate\": {\"api\": \"5/1m30s:2\"}}')");
	assert_exactly_once("1");
}
END_TEST

START_TEST(a_task_with_an_image_needs_no_command)
{
	begin(NULL, 1, NULL);
	postgres_sql(db,
		     "SELECT submit('{\"key\": \"k\", \"image\": \"a\", \"pull\": \"never\", \"network\": \"none\", "
		     "\"volumes\": [\"/a:/a\"]}' || more::jsonb) FROM unnest(ARRAY['{}', '{\"argv\": []}', "
		     "'{\"volumes\": [\"/a:/b\"]}', '{\"volumes\": [\"a:/a\"]}']) AS more");
	await_processed();
	assert_sql(
		"SELECT string_agg(coalesce(task_id::text, substring(error FROM '^[a-z]+')), ' ' ORDER BY id) FROM outbox",
		"1 1 key volumes");
}
END_TEST

START_TEST(a_rejected_row_blocks_no_other)
{
	begin(NULL, 1, NULL);
	postgres_sql(db,
		     "SELECT submit(('{" ARGV "' || more || '}')::jsonb) FROM unnest(ARRAY["
		     "', \"key\": \"k\"', ', \"not_before\": \"+999d\"', '', ', \"after\": [999]', "
		     "', \"key\": \"k\", \"name\": \"other\"', ', \"array\": \"x\"', '', ', \"key\": \"k\"']) AS more");
	await_processed();
	assert_sql("SELECT string_agg(coalesce(task_id::text, '-'), ' ' ORDER BY id) FROM outbox", "1 - 2 - - - 3 1");
	assert_sql("SELECT error ~ '^not_before: expected' AND task ? 'not_before' FROM outbox WHERE id = 2", "t");
	assert_sql("SELECT error ~ '^after' FROM outbox WHERE id = 4", "t");
	assert_sql("SELECT error FROM outbox WHERE id = 5",
		   "key: already used for task 1, which has a different specification");
	assert_sql("SELECT count(*) FROM submissions WHERE state = 'rejected'", "4");
	/* A row that creates no task is marked, too. */
	postgres_sql(db, "SELECT submit('{" ARGV ", \"key\": \"k\"}')");
	postgres_until(db, "SELECT task_id = 1 FROM outbox WHERE id = 9");
	await_tasks();
	assert_sql("SELECT count(*) FROM tasks WHERE state <> 'failed'", "3");
	assert_sql("SELECT count(*) FROM tasks WHERE state = 'failed'", "4");
}
END_TEST

/* A trigger stalls the commit of the failed task, and the leader dies. By then, the row's dependency exists. */
START_TEST(a_rejected_row_is_reported_once_after_a_failover)
{
	PGconn *blocker;
	size_t leader;

	begin(NULL, 2, "key_ttl_ms = 1\nlead_ms = 1000\n");
	blocker = connect_to_schema();
	postgres_sql(db,
		     "CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS "
		     "'BEGIN LOCK %s.gate; RETURN new; END'; CREATE TABLE gate(); "
		     "CREATE TRIGGER stall BEFORE UPDATE OF processed_at ON outbox FOR EACH ROW WHEN (new.id = 1) "
		     "EXECUTE FUNCTION stall()",
		     h.schema);
	leader = ha_leader(&h);
	postgres_sql(blocker, "BEGIN; LOCK gate");
	postgres_sql(db, "SELECT submit('{\"name\": \"bad\", \"after\": [1]}', 'arguments'), submit(" TASK ")");
	postgres_until(db, "SELECT EXISTS (SELECT FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted)");
	(void)ha_stop(&h, leader, SIGKILL);
	if (_i == 1) /* The commit is lost too. */
		postgres_sql(db, "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE relation = 'gate'::regclass "
				 "AND NOT granted");
	postgres_sql(blocker, "COMMIT");
	postgres_sql(db, "SELECT submit(" TASK ")");
	await_processed();
	await_tasks();
	assert_sql("SELECT string_agg(state, ' ') FROM tasks WHERE name = 'bad'", "failed");
	assert_sql("SELECT task_id IS NULL AND task ? 'after' AND payload = 'arguments' FROM submissions "
		   "WHERE state = 'rejected'",
		   "t");
	PQfinish(blocker);
}
END_TEST

START_TEST(a_deadline_counts_from_the_call)
{
	begin(NULL, 1, NULL);
	postgres_sql(db, "BEGIN; SELECT submit(jsonb_build_object('start_deadline_ms', ms), 'x') "
			 "FROM unnest('{3000000,7200000}'::int[]) AS ms; "
			 "UPDATE outbox SET submitted_at = now() - interval '1 hour'; COMMIT");
	postgres_until(db, "SELECT string_agg(state, ' ' ORDER BY id) = 'expired ready' FROM tasks");
}
END_TEST

START_TEST(rejections_do_not_flood_the_log)
{
	int lines = 0;
	char *log;

	begin(NULL, 1, NULL);
	for (int i = 0; i < 8; i++) {
		postgres_sql(db, "SELECT submit('{" ARGV ", \"after\": [999]}')");
		await_processed();
	}
	log = file_text(h.members[0].err);
	for (const char *at = log; (at = strstr(at, "rejected a task from")); at++)
		lines++;
	ck_assert_msg(lines >= 1 && lines < 8, "%s", log);
	free(log);
}
END_TEST

START_TEST(a_full_queue_blocks_no_other)
{
	long status;

	begin(NULL, 1, "queue_tasks_max = 2\nlead_ms = 600000\n");
	postgres_sql(db, "SELECT submit('{" ARGV ", \"queue\": \"a,\\\"{\"}') FROM generate_series(1, 1200)");
	postgres_sql(db, "SELECT submit(" TASK ")");
	postgres_until(db, "SELECT state = 'accepted' FROM submissions WHERE queue = 'default'");
	assert_sql("SELECT string_agg(id::text, ' ' ORDER BY id) FROM outbox WHERE processed_at IS NOT NULL",
		   "1 2 1201");
	json_decref(cluster_call(&h.c, "POST", "/api/v2/tasks/1/cancel", NULL, &status));
	ck_assert_int_eq(status, 200);
	postgres_until(db, "SELECT task_id = 4 FROM outbox WHERE id = 3");
	assert_sql("SELECT count(*) FROM submissions WHERE state = 'waiting'", "1197");
}
END_TEST

/* A new leader prunes at once. Rows 1 and 101 are old, but have a task; rows 2 and 100 have none any more. */
START_TEST(processed_rows_are_pruned)
{
	begin(NULL, 1, "queue_tasks_max = 3\n");
	postgres_sql(db, "SELECT submit(" TASK "); SELECT setval('outbox_id_seq', 100); "
			 "SELECT submit(" TASK ") FROM generate_series(1, 3)");
	postgres_until(db, "SELECT count(task_id) = 3 FROM outbox");
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	postgres_sql(db, "UPDATE outbox SET processed_at = now() - interval '25 hours' WHERE id = 101; "
			 "UPDATE outbox SET processed_at = now() - interval '23 hours' WHERE id = 102; "
			 "UPDATE outbox SET submitted_at = now() - interval '1 year' WHERE id = 103; "
			 "INSERT INTO outbox (submitter, queue, processed_at, error) "
			 "SELECT current_user::regrole, 'default', now() - days * interval '1 day', 'rejected' "
			 "FROM unnest('{29,31}'::integer[]) AS days; "
			 "INSERT INTO outbox (id, submitter, queue, processed_at, task_id) OVERRIDING SYSTEM VALUE "
			 "SELECT id, current_user::regrole, 'default', now() - hours * interval '1 hour', 0 "
			 "FROM (VALUES (2, 0), (99, 23), (100, 25)) AS removed (id, hours); "
			 "SELECT setval('outbox_id_seq', 1000001); SELECT submit(" TASK ")");
	ha_start(&h, 0);
	postgres_until(db, "SELECT string_agg(id::text, ' ' ORDER BY id) = '1 99 101 102 103 104 1000002' FROM outbox");
}
END_TEST

/* The rows of an existing task fill more than a page, and the sweep must get past them. */
START_TEST(pruning_passes_the_rows_that_it_keeps)
{
	begin(NULL, 1, NULL);
	postgres_sql(db, "SELECT submit(" TASK ")");
	await_processed();
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	postgres_sql(db, "INSERT INTO outbox (submitter, queue, processed_at, task_id) "
			 "SELECT current_user::regrole, 'default', now() - interval '2 days', (n <= 4500)::int "
			 "FROM generate_series(1, 5000) AS n");
	ha_start(&h, 0);
	postgres_until(db, "SELECT count(*) = 4501 AND min(task_id) = 1 FROM outbox");
}
END_TEST

/* ---- roles ---- */

/* A session of a new role without any rights. */
static PGconn *connect_as_new_role(char role[32])
{
	PGconn *conn = postgres_admin(&h.pg);

	postgres_name(role);
	postgres_sql(conn, "CREATE ROLE %s; CREATE SCHEMA own_%s AUTHORIZATION %s; SET SESSION AUTHORIZATION %s", role,
		     role, role, role);
	postgres_sql(conn, "SET search_path = own_%s, %s, pg_catalog", role, h.schema);
	return conn;
}

START_TEST(a_role_needs_a_grant_and_a_queue)
{
	char role[32], task[256];
	PGconn *app, *admin;

	begin(NULL, 1, NULL);
	app = connect_as_new_role(role);
	postgres_sql(db, "GRANT USAGE ON SCHEMA %s TO %s; SELECT submit(" TASK ")", h.schema, role);
	assert_refused(app, "{" ARGV "}", "42501", "permission denied for function submit");
	postgres_sql(db, "SELECT allow_submit('%s', 'mail')", role);
	ck_assert_str_eq(postgres_sql(db,
				      "SELECT string_agg(proname, ' ' ORDER BY proname) FROM pg_proc "
				      "WHERE pronamespace = current_schema::regnamespace "
				      "AND proname ~ 'submit|outbox|identity' "
				      "AND has_function_privilege('%s', oid, 'EXECUTE')",
				      role),
			 "store_identity submit");
	assert_refused(app, "{" ARGV "}", "42501", "may not submit to queue \"default\"");
	assert_refused(app, "{" ARGV ", \"queue\": \"\"}", "42501", "may not submit to queue \"default\"");
	assert_refused(app, "{" ARGV ", \"queue\": \"mail\", \"queue\": \"x\"}", "42501", "queue \"x\"");
	assert_fails(app, "INSERT INTO outbox (submitter, queue) VALUES (0, 'x')", "42501", "permission denied");
	assert_fails(app, "INSERT INTO submit_queues VALUES (0, '*')", "42501", "permission denied");
	postgres_sql(app, "SELECT submit('{" ARGV ", \"queue\": \"x\", \"queue\": \"mail\"}')");
	assert_exactly_once("2");
	assert_sql("SELECT queue FROM tasks WHERE id = 2", "mail");
	ck_assert_str_eq(postgres_sql(app, "SELECT string_agg(task_id::text, ' ') FROM submissions"), "2");
	snprintf(task, sizeof task, "{" ARGV ", \"queue\": \"mail\", \"after_refs\": [\"%s\"]}",
		 postgres_sql(db, "SELECT ref FROM submissions WHERE task_id = 1"));
	assert_refused(app, task, "22023", "is not a submission of role");
	postgres_sql(app, "BEGIN; SELECT submit('{" ARGV ", \"queue\": \"mail\"}' || "
			  "jsonb_build_object('after_refs', ARRAY[ref])) FROM submissions; ROLLBACK");

	admin = postgres_admin(&h.pg); /* SET ROLE decides, although the login role may do everything. */
	postgres_sql(admin, "SET ROLE %s", role);
	assert_refused(admin, "{" ARGV "}", "42501", "may not submit to queue");
	postgres_sql(db, "SELECT allow_submit('%s', '*')", role);
	postgres_sql(app, "SELECT submit('{" ARGV ", \"after\": [1], \"user\": \"nobody\"}')");
	assert_exactly_once("3");
	PQfinish(admin);
	PQfinish(app);
}
END_TEST

START_TEST(a_role_stays_in_its_queues)
{
	static const char *const refused[][2] = {
		{ "\"after\": [1]", "depend on 1" },
		{ "\"after\": [2, \"any:1\"]", "depend on" },
		{ "\"after\": [{\"task\": 1}]", "depend on" },
		{ "\"after\": [3]", "depend on 3" },
		{ "\"after_group\": \"billing\"", "the group" },
		{ "\"labels\": {\"group\": \"mail/x/y\"}", "the group" },
		{ "\"labels\": {\"schedule\": \"nightly\"}", "the label" },
		{ "\"labels\": {\"dtss:array\": \"1\"}", "the label" },
		{ "\"user\": \"root\"", "set user" },
		{ "\"after_run\": \"fx\"", "set after_run" },
		{ "\"tags\": [\"dtss:user:root\"]", "the tag" },
	};
	char role[32], task[256];
	PGconn *app;

	begin(NULL, 1, NULL);
	app = connect_as_new_role(role);
	postgres_sql(db, "SELECT allow_submit('%s', 'mail'), submit(" TASK ")", role);
	postgres_sql(app, "SELECT submit('{" ARGV ", \"queue\": \"mail\"}')");
	assert_exactly_once("2");
	/* The caller's own objects have the names that submit() uses, and come first in its search_path. */
	postgres_sql(app, "CREATE TEMP TABLE submit_queues AS SELECT current_user::regrole AS role, '*' AS queue; "
			  "CREATE FUNCTION pg_has_role(name, name, text) RETURNS bool LANGUAGE sql AS 'SELECT true'");
	assert_refused(app, "{" ARGV "}", "42501", "may not submit to queue");
	for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
		snprintf(task, sizeof task, "{" ARGV ", \"queue\": \"mail\", %s}", refused[i][0]);
		assert_refused(app, task, "42501", refused[i][1]);
	}
	postgres_sql(app, "SELECT submit('{" ARGV ", \"queue\": \"mail\", \"after\": [\"any:2\"], "
			  "\"labels\": {\"group\": \"mail/june\", \"a\": \"b\"}, \"tags\": [\"smtp\"]}')");
	await_processed(); /* Task 3 may not be in the view of tasks yet. */
	postgres_sql(app, "SELECT submit('{" ARGV ", \"queue\": \"mail\", \"after\": [3]}')");
	assert_exactly_once("4");
	PQfinish(app);
}
END_TEST

Suite *suite_story_sql_submit(void)
{
	Suite *s = suite_create("story_sql_submit");
	TCase *t = tcase_create("sql");

	tcase_add_checked_fixture(t, NULL, end);
	tcase_set_timeout(t, 120);
	if (postgres_available()) {
		tcase_add_loop_test(t, a_commit_submits_and_a_rollback_does_not, 0, 2);
		tcase_add_test(t, rows_commit_out_of_order_and_with_gaps);
		tcase_add_loop_test(t, a_leader_fails_during_the_commit, 0, 2);
		tcase_add_test(t, the_database_crashes_with_a_backlog);
		tcase_add_test(t, a_lagging_replica_is_promoted);
		tcase_add_test(t, shape_errors_are_immediate);
		tcase_add_test(t, the_fields_are_those_of_the_http_api);
		tcase_add_test(t, a_task_with_an_image_needs_no_command);
		tcase_add_test(t, a_rejected_row_blocks_no_other);
		tcase_add_loop_test(t, a_rejected_row_is_reported_once_after_a_failover, 0, 2);
		tcase_add_test(t, a_deadline_counts_from_the_call);
		tcase_add_test(t, rejections_do_not_flood_the_log);
		tcase_add_test(t, a_full_queue_blocks_no_other);
		tcase_add_test(t, processed_rows_are_pruned);
		tcase_add_test(t, pruning_passes_the_rows_that_it_keeps);
		tcase_add_test(t, a_role_needs_a_grant_and_a_queue);
		tcase_add_test(t, a_role_stays_in_its_queues);
	}
	suite_add_tcase(s, t);
	return s;
}
