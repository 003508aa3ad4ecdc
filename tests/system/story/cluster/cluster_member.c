/* SPDX-License-Identifier: MIT */
/* One member of a cluster: its options, its responses as a standby, its settings, and its database failing. */
#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/described.h"
#include "support/fixture/ha.h"

Suite *suite_story_cluster_member(void);

#define SECRET "swordfish"
#define LONG_LEAD "lead_ms = 600000\n" /* A stall of the machine does not change the leader. */
#define TASK "{\"argv\":[\"true\"],\"hold\":true}"

static struct http_reply reply;

static void close_all(void)
{
	http_free(&reply);
	ha_teardown();
}

static void assert_has(const char *text, const char *wanted)
{
	ck_assert_msg(strstr(text, wanted), "\"%s\" is not in: %.2000s", wanted, text);
}

static void assert_header(const char *name, const char *value, const char *rest)
{
	char line[256];

	snprintf(line, sizeof line, "\r\n%s: %s%s\r\n", name, value, rest);
	assert_has(reply.headers, line);
}

static const struct {
	const char *args[4];
	const char *error;
} mistakes[] = {
	{ { "--store", "postgre://u:" SECRET "@127.0.0.1/app" }, "must start with postgres:" },
	{ { "--strore=postgres://u:" SECRET "@127.0.0.1/app" }, "unknown option --strore (did you mean --store?)" },
	{ { "--store", "postgres:host=127.0.0.1", "password=" SECRET }, "argument 3 is unexpected" },
	{ { "--store", "memory", "--advertise", "http://a:1" },
	  "advertise applies only to a PostgreSQL, Redis or Raft store" },
	{ { "--store", "memory", "--state-dir", "d" }, "state-dir applies only to a Redis or Raft store" },
	{ { "--store", "redis://:" SECRET "@127.0.0.1:1", "--store-schema", "s" },
	  "store-schema applies only to a PostgreSQL store" },
	{ { "--store", "reddis://:" SECRET "@127.0.0.1:1" }, "redis:// or rediss://" },
	{ { "--store", "raft:" }, "expected a directory after raft:" },
	{ { "--store", "memory", "--store-schema", "s" }, "store-schema applies only to a PostgreSQL store" },
	{ { "--advertise", "a:8080" }, "expected http://HOST:PORT" },
	{ { "--advertise", "http://0.0.0.0:8080" }, "expected an address that clients can connect to" },
	{ { "--advertise", "http://u:" SECRET "@a:8080" }, "must not contain a user name or a password" },
};

START_TEST(a_wrong_option_is_rejected_without_its_password)
{
	const char *const *args = mistakes[_i].args;
	char err[1024];

	ck_assert_int_eq(dtssd_fails(err, sizeof err, args[0], args[1], args[2], args[3], NULL), 2);
	assert_has(err, mistakes[_i].error);
	ck_assert_ptr_null(strstr(err, SECRET));
}
END_TEST

START_TEST(a_wrong_password_or_database_gives_one_error)
{
	static const char *const cases[][2] = {
		{ "postgres://postgres:" SECRET "@127.0.0.1:%d/dtss", "rejected the password" },
		{ "postgres:host=127.0.0.1 port=%d user=dtss dbname=absent password=" SECRET,
		  "\"absent\" does not exist" },
		{ "postgresql://dtss:" SECRET "@127.0.0.1:%d/dtss?nonsense=1", "cannot open the store" },
	};
	const char *port = strstr(cases[_i][0], "%d");
	char store[256], err[2048];
	struct postgres pg;

	postgres_shared(&pg);
	snprintf(store, sizeof store, "%.*s%d%s", (int)(port - cases[_i][0]), cases[_i][0], pg.port, port + 2);
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", store, NULL), 1);
	assert_has(err, cases[_i][1]);
	ck_assert_msg(cli_count(err, "error: ") == 1 && !strstr(err, "listening") && !strstr(err, SECRET), "%s", err);
}
END_TEST

/* The leader stores a new member list before it tells agents. */
static void poll_until_listed(struct described *described, const char *url)
{
	char body[128];

	for (int number = 1; !strstr(http_text(&reply, "answer.members"), url); number++) {
		ck_assert_int_lt(number, CLUSTER_WAIT_MS / 50);
		snprintf(
			body, sizeof body,
			"{\"name\":\"w\",\"incarnation\":1,\"number\":%d,\"tags\":[\"dtss:2\",\"dtss:3\"],\"members_version\":0}",
			number);
		described_call(described, &reply, &h.members[ha_leader(&h)], "POST",
			       "/api/v2/workers/w/poll?wait_ms=50", body);
	}
}

START_TEST(a_standby_serves_its_health_and_redirects_the_rest)
{
	const struct dtssd_run *standby;
	struct described described;

	ha_open(&h, NULL, 2, LONG_LEAD);
	standby = &h.members[1 - ha_leader(&h)];
	http_call(&reply, standby, "POST", "/api/v2/schedules/a%2Fb/fire?x=%20",
		  "Dtss-Store: 00000000000000000000000000000001", "", 0);
	ck_assert_int_eq(reply.status, 307);
	assert_header("Location", h.c.url, "/api/v2/schedules/a%2Fb/fire?x=%20");
	assert_header("Dtss-Leader", h.c.url, "");
	ck_assert_ptr_null(strstr(reply.headers, "Dtss-Store")); /* It could be outdated after a database failover. */
	ck_assert_str_eq(http_text(&reply, "code"), "NOT_LEADER");
	http_get(&reply, standby, "/api/v1/workers");
	ck_assert_int_eq(reply.status, 307);
	http_call(&reply, standby, "GET", "/api/v2/link", "Upgrade: dtss", NULL, 0);
	ck_assert_int_eq(reply.status, 307);
	http_get(&reply, standby, "/readyz");
	ck_assert_int_eq(reply.status, 503);
	http_get(&reply, standby, "/metrics");
	assert_has(reply.body, "\ndtss_leader 0\n");
	assert_has(reply.body, "\ndtss_cluster_has_leader 1\n");
	do /* A Raft member sees the class of two voters at its next registration. */
		http_get(&reply, standby, "/healthz");
	while (strcmp(http_text(&reply, "durability"), shared_store_is("raft") ? "D3" : "D2") != 0 &&
	       poll(NULL, 0, 20) == 0);
	ck_assert(json_is_false(json_object_get(reply.json, "leader")));
	ck_assert_int_ge(http_int(&reply, "epoch"), 1);

	described_open(&described, &h.members[ha_leader(&h)]);
	poll_until_listed(&described, standby->url);
	described_call(&described, &reply, standby, "GET", "/api/v2/cluster", NULL);
	described_close(&described);
	ck_assert_str_eq(http_text(&reply, "leader_url"), h.c.url);
	ck_assert_str_eq(http_text(&reply, "members.0.url"), standby->url);
	ck_assert_str_eq(http_text(&reply, "members.1.url"), h.c.url);
	ck_assert_str_ne(http_text(&reply, "members.0.holder"), http_text(&reply, "members.1.holder"));
	http_post(&reply, &h.members[ha_leader(&h)], "/api/v2/outboxes", "/nonexistent.db");
	assert_has(reply.body, "a SQLite outbox needs a SQLite store");
	close_all();
}
END_TEST

START_TEST(a_restarted_leader_does_not_redirect_to_itself)
{
	ha_open(&h, NULL, 1, LONG_LEAD);
	ha_stop(&h, 0, SIGKILL);
	ha_start(&h, 0);
	http_post(&reply, &h.members[0], "/api/v2/tasks", TASK);
	ck_assert_int_eq(reply.status, 503);
	assert_header("Dtss-Leader", "none", "");
	cli(&h.c, &run, "cluster", "status", NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_int_eq(cli_count(run.out, "\n"), 1);
	assert_has(run.out, "\tstandby\t");
	assert_has(run.err, "there is no leader");
	close_all();
}
END_TEST

START_TEST(two_members_cannot_advertise_one_url)
{
	char config[128], err[2048];

	ha_open(&h, NULL, 1, LONG_LEAD);
	snprintf(config, sizeof config, "advertise = %s\n", h.c.url);
	ha_configure(&h, 1, config);
	if (shared_store_is("raft")) { /* It is not even admitted. */
		ck_assert_int_eq(ha_fails(&h, 1, err, sizeof err), 1);
		assert_has(err, "which is this member's own URL");
	} else {
		ck_assert_int_eq(ha_fails(&h, 1, err, sizeof err), 2);
		assert_has(err, "give each scheduler its own --advertise URL");
	}
	ck_assert_uint_eq(ha_leader(&h), 0);
	close_all();
}
END_TEST

START_TEST(a_member_that_was_stalled_keeps_its_url)
{
	char config[128];
	PGconn *conn;
	pid_t later;

	ha_open(&h, NULL, 1, LONG_LEAD);
	ha_freeze(&h, 0);
	conn = postgres_connect(&h.pg);
	postgres_until(conn, "SELECT max(seen) < clock_timestamp() - interval '5.5 s' FROM %s.member", h.schema);
	snprintf(config, sizeof config, "advertise = %s\n", h.c.url);
	ha_configure(&h, 1, config);
	ha_start(&h, 1);
	postgres_until(conn, "SELECT count(*) = 2 FROM %s.member", h.schema);
	PQfinish(conn);
	ck_assert_int_eq(kill(h.members[0].pid, SIGCONT), 0);
	later = h.members[1].pid;
	h.members[1].pid = 0;
	ck_assert_int_eq(cluster_wait(&h.c, later), 2);
	cluster_log_has(&h.c, "member1", "give each scheduler its own --advertise URL");
	ck_assert_uint_eq(ha_leader(&h), 0);
	close_all();
}
END_TEST

static int submit(void)
{
	http_post(&reply, &h.members[ha_leader(&h)], "/api/v2/tasks", TASK);
	return (int)reply.status;
}

START_TEST(limits_are_shared_through_the_store)
{
	char err[2048];

	ha_open(&h, NULL, 0, LONG_LEAD);
	ha_configure(&h, 0, LONG_LEAD "tasks_max = 1\nlease_ms = 10000\n");
	ha_start(&h, 0);
	ck_assert_int_eq(submit(), 201);
	ha_start(&h, 1);
	ha_start(&h, 2);
	(void)ha_settled(&h);
	cluster_log_has(&h.c, "member1", "cluster setting: tasks_max = 1");
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	ck_assert_int_eq(submit(), 429);
	assert_has(reply.body, "the setting tasks_max allows 1");

	ha_configure(&h, 0, "heartbeat_ms = 3000\n");
	ck_assert_int_eq(ha_fails(&h, 0, err, sizeof err), 2);
	assert_has(err, "the cluster's settings: heartbeat_ms: expected at most 2000");

	ha_configure(&h, 0, LONG_LEAD "tasks_max = 1\nlease_ms = 10000\n");
	ha_start(&h, 0);
	ha_configure(&h, 0, LONG_LEAD "tasks_max = default\n");
	ck_assert_int_eq(kill(h.members[0].pid, SIGHUP), 0);
	cluster_log_has(&h.c, "member0", "lease_ms is no longer set here, but the cluster keeps its value");
	cluster_log_has(&h.c, "member1", "cluster setting: tasks_max = default");
	cluster_log_has(&h.c, "member2", "cluster setting: tasks_max = default");
	cli(&h.c, &run, "submit", "--", "true", NULL);
	ck_assert_msg(run.status == 0, "%s", run.err);
	cli(&h.c, &run, "cluster", "status", "--json", NULL);
	assert_has(run.out, "\"settings\":{\"lease_ms\":\"10000\"}");
	close_all();
}
END_TEST

START_TEST(an_absent_database_is_retried_and_its_password_stays_hidden)
{
	struct postgres pg;
	char script[256];

	postgres_private(&pg, "");
	postgres_kill(&pg);
	ha_open(&h, &pg, 0, NULL);
	snprintf(h.store, sizeof h.store, "postgres:%s password=" SECRET, pg.conninfo);
	ha_start(&h, 0);
	cluster_log_has(&h.c, "member0", "the store is unavailable, retrying: ");
	http_get(&reply, &h.members[0], "/readyz");
	ck_assert_int_eq(reply.status, 503);
	ck_assert_str_eq(http_text(&reply, "error"), "the store is unavailable");
	http_get(&reply, &h.members[0], "/healthz");
	ck_assert_int_eq(reply.status, 200);
	http_post(&reply, &h.members[0], "/api/v2/tasks", TASK);
	assert_header("Dtss-Leader", "none", "");
	cli(&h.c, &run, "cluster", "status", NULL);
	ck_assert_int_eq(run.status, 1);
	assert_has(run.err, "cannot use its store: ");
	ck_assert(!strstr(run.err, SECRET) && !strstr(reply.body, SECRET));

	postgres_start(&pg, "");
	ck_assert_int_eq(submit(), 201);
	cluster_log_has(&h.c, "member0", "the store is available again");
	ck_assert_int_eq(kill(h.members[0].pid, SIGHUP), 0);
	cluster_log_has(&h.c, "member0", "reloaded the settings, 0 changed");
	snprintf(script, sizeof script, "cat /proc/%d/cmdline member0.log | tr '\\0' ' '", (int)h.members[0].pid);
	cli_shell(&h.c, &run, script);
	assert_has(run.out, "--store postgres:xxx");
	ck_assert_ptr_null(strstr(run.out, SECRET));
	postgres_kill(&pg);
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	close_all();
}
END_TEST

START_TEST(the_promotion_of_a_lagging_replica_is_reported)
{
	struct postgres primary, replica;
	json_int_t lost_id;

	postgres_private(&primary, "");
	postgres_replica(&replica, &primary);
	ha_open(&h, &primary, 0, NULL);
	snprintf(h.store, sizeof h.store,
		 "postgres:host=127.0.0.1,127.0.0.1 port=%d,%d user=dtss dbname=dtss target_session_attrs=read-write",
		 primary.port, replica.port);
	ha_start(&h, 0);
	ck_assert_int_eq(submit(), 201);
	PGconn *conn = postgres_connect(&primary), *copy = postgres_connect(&replica);
	char lsn[32];
	snprintf(lsn, sizeof lsn, "%s", postgres_sql(conn, "SELECT pg_current_wal_flush_lsn()"));
	postgres_until(copy, "SELECT pg_last_wal_replay_lsn() >= '%s'", lsn);
	PQfinish(conn);
	PQfinish(copy);
	postgres_stop(&replica);
	ck_assert_int_eq(submit(), 201);
	lost_id = http_int(&reply, "id");
	postgres_kill(&primary);
	postgres_start(&replica, "");
	postgres_promote(&replica);

	cluster_log_has(&h.c, "member0", "error: data loss: ");
	ck_assert_int_eq(submit(), 201);
	ck_assert_int_gt(http_int(&reply, "id"), lost_id);
	cli(&h.c, &run, "cluster", "status", NULL);
	assert_has(run.err, "the last failover or restore of the store lost at least");
	close_all();
}
END_TEST

Suite *suite_story_cluster_member(void)
{
	Suite *suite = suite_create("story/cluster_member");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	tcase_add_loop_test(tcase, a_wrong_option_is_rejected_without_its_password, 0,
			    sizeof mistakes / sizeof mistakes[0]);
	if (!ha_available())
		return suite;
	tcase_add_test(tcase, a_standby_serves_its_health_and_redirects_the_rest);
	tcase_add_test(tcase, a_restarted_leader_does_not_redirect_to_itself);
	tcase_add_test(tcase, two_members_cannot_advertise_one_url);
	tcase_add_test(tcase, limits_are_shared_through_the_store);
	if (!shared_store_is("postgres")) /* The remaining tests work on the database itself. */
		return suite;
	tcase_add_loop_test(tcase, a_wrong_password_or_database_gives_one_error, 0, 3);
	tcase_add_test(tcase, a_member_that_was_stalled_keeps_its_url);
	tcase_add_test(tcase, an_absent_database_is_retried_and_its_password_stays_hidden);
	tcase_add_test(tcase, the_promotion_of_a_lagging_replica_is_reported);
	return suite;
}
