/* SPDX-License-Identifier: MIT */
/* Mistakes in the configuration of a cluster, and what the operator is told. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/ha.h"

Suite *suite_story_cluster_mistakes(void);

static void assert_has(const char *text, const char *wanted)
{
	ck_assert_msg(strstr(text, wanted), "\"%s\" is not in: %.2000s", wanted, text);
}

static const struct {
	const char *config, *warning;
} timings[] = {
	{ "lead_ms = 5000\nlease_ms = 10000\n", "lease_ms is only 10000; set it to at least 28000" },
	{ "lead_ms = 30000\n", "lease_ms is only 30000; set it to at least 78000" },
	{ "lead_ms = 5000\n", NULL },
	{ "lead_ms = 5000\nlease_ms = 20000\nheartbeat_ms = 1000\n", NULL },
};

START_TEST(a_lease_that_is_too_short_for_a_failover_is_reported)
{
	ha_open(&h, NULL, 1, timings[_i].config);
	cli(&h.c, &run, "cluster", "status", NULL);
	ck_assert_int_eq(run.status, 0);
	if (timings[_i].warning) {
		assert_has(run.err, timings[_i].warning);
		cluster_log_has(&h.c, "member0", timings[_i].warning);
	} else {
		ck_assert_str_eq(run.err, "");
	}
}
END_TEST

/* Member i reads the file "token<i>". */
static void set_token(size_t i, const char *name)
{
	char text[256];

	snprintf(text, sizeof text, "umask 077; echo %s-0123456789abcdef >token%zu", name, i);
	cli_shell(&h.c, &run, text);
	ck_assert_int_eq(run.status, 0);
	snprintf(text, sizeof text, "token-file = %s/token%zu\n", h.c.dir, i);
	ha_configure(&h, i, text);
}

static void with_standby_first(const char *command, size_t token)
{
	char script[512];

	snprintf(script, sizeof script, "export DTSS_URL=%s,%s DTSS_TOKEN=$(cat token%zu); %s", h.members[1].url,
		 h.members[0].url, token, command);
	cli_shell(&h.c, &run, script);
}

static void assert_rejected_by(size_t member, const char *rest)
{
	char text[256];

	snprintf(text, sizeof text, "scheduler at %s rejected the token; %s", h.members[member].url, rest);
	assert_has(run.err, text);
}

START_TEST(different_tokens_are_reported_and_a_rotation_works)
{
	char err[2048];

	ha_open(&h, NULL, 0, NULL);
	set_token(0, "old");
	ha_start(&h, 0);
	set_token(1, "new");
	/* A Raft member needs the token even to join. */
	ck_assert_int_eq(ha_fails(&h, 1, err, sizeof err), shared_store_is("raft") ? 1 : 2);
	assert_has(err, shared_store_is("raft") ? "joining needs an admin's token" : "have different tokens");

	set_token(1, "old");
	ha_start(&h, 1);
	set_token(1, "new");
	ck_assert_int_eq(kill(h.members[1].pid, SIGHUP), 0);
	cluster_log_has(&h.c, "member1", "have different tokens");
	with_standby_first("dtss cluster status", 1);
	assert_has(run.err, "have different tokens");
	with_standby_first("dtss ls", 1);
	assert_rejected_by(0, "it is wrong");
	with_standby_first("dtss submit --hold true", 0);
	ck_assert_msg(run.status == 0, "%s", run.err);
	assert_rejected_by(1, "trying the next address");
	with_standby_first("dtss run true & until dtss cancel 2 2>/dev/null; do kill -0 $! || exit 9; done; wait", 0);
	ck_assert_msg(run.status == 0, "%s", run.err);

	set_token(0, "new");
	ck_assert_int_eq(kill(h.members[0].pid, SIGHUP), 0);
	cluster_log_has(&h.c, "member0", "the token has changed");
	ck_assert_int_eq(kill(h.members[1].pid, SIGHUP), 0);
	cluster_log_has(&h.c, "member1", "no member rejects this scheduler's token any more");
}
END_TEST

START_TEST(a_new_standby_is_listed_with_its_position_and_a_plausible_lag)
{
	ha_open(&h, NULL, 1, NULL);
	cli(&h.c, &run, "submit", "--hold", "true", NULL);
	cli_shell(
		&h.c, &run,
		"(until dtss cluster status | tee -a seen | grep -q standby; do :; done; touch done) >/dev/null 2>&1 &");
	ha_start(&h, 1);
	cluster_file_appears(&h.c, "done");
	cli_shell(&h.c, &run, "awk '($2 == \"standby\" && $3 == 0) || $4 + 0 > 60' seen");
	ck_assert_str_eq(run.out, "");
}
END_TEST

/* A trigger adds ten minutes to the time in the leader's registrations. */
START_TEST(a_wrong_clock_is_reported_and_its_member_stops_leading)
{
	struct http_reply reply = { 0 };
	char warning[128];
	size_t fast;
	PGconn *db;

	ha_open(&h, NULL, 3, NULL);
	fast = ha_leader(&h);
	db = postgres_connect(&h.pg);
	postgres_sql(db,
		     "SET search_path = %s; CREATE FUNCTION fast() RETURNS trigger LANGUAGE plpgsql AS"
		     " 'BEGIN NEW.state := NEW.state + (600::bigint << 32); RETURN NEW; END';"
		     "CREATE TRIGGER fast BEFORE UPDATE ON member FOR EACH ROW WHEN (NEW.url = '%s')"
		     " EXECUTE FUNCTION fast()",
		     h.schema, h.members[fast].url);
	PQfinish(db);
	snprintf(warning, sizeof warning, "the clock of %s is ", h.members[fast].url);
	cluster_log_has(&h.c, "member0", warning);
	cli_shell(&h.c, &run,
		  "until dtss cluster status 2>&1 | grep -E ' is (599|600) s ahead of most other'; do sleep 0.1; done; "
		  "until dtss cluster status --json | grep -E 'clock_skew_ms\": ?(599|600)000'; do sleep 0.1; done");
	assert_has(run.out, warning);
	http_get(&reply, &h.members[fast], "/metrics");
	ck_assert(strtol(strstr(reply.body, "\ndtss_clock_skew_seconds ") + 25, NULL, 10) > 590);
	http_free(&reply);
	snprintf(warning, sizeof warning, "member%zu", fast);
	cluster_log_has(&h.c, warning, "lost the leadership");
	ck_assert_uint_ne(ha_leader(&h), fast);
}
END_TEST

/* With a synchronous replica that does not exist, reads work and writes hang. */
static void require_replica(const char *name)
{
	PGconn *db = postgres_admin(&h.pg);

	postgres_sql(db, "ALTER SYSTEM SET synchronous_standby_names = '%s'", name);
	postgres_sql(db, "SELECT pg_reload_conf()");
	PQfinish(db);
}

START_TEST(an_outage_is_logged_once_and_makes_the_other_members_unknown)
{
	char name[32];
	size_t leader, standby;
	int before;

	ha_open_private(&h, 2, "lead_ms = 1000\n");
	leader = ha_settled(&h);
	standby = 1 - leader;
	snprintf(name, sizeof name, "member%zu", standby);
	snprintf(h.c.servers, sizeof h.c.servers, "%s", h.members[standby].url);
	if (_i)
		require_replica("absent");
	else
		ha_kill_server(&h);
	if (h.members[leader].pid != 0)
		ck_assert_int_eq(ha_stop(&h, leader, SIGKILL), 128 + SIGKILL);
	cluster_log_has(&h.c, name, "the store is unavailable");
	before = cluster_log_count(&h.c, name, "available again");
	cli(&h.c, &run, "cluster", "status", NULL);
	if (!shared_store_is("raft")) /* There the table shows the state of the connection instead. */
		assert_has(run.out, "\tunknown\t");
	cli_shell(
		&h.c, &run,
		"until dtss cluster status --json | grep -Eq 'age_ms\": ?([4-9][0-9]{3}|[0-9]{5,})'; do sleep 0.1; done; "
		"dtss cluster status --json");
	assert_has(run.out, "\"unknown\"");
	ck_assert_ptr_null(strstr(run.out, "\"leading\""));
	ck_assert_int_eq(cluster_log_count(&h.c, name, "available again"), before);
	if (_i)
		require_replica("");
	else
		ha_start_server(&h);
	(void)ha_settled(&h);
	cluster_log_has(&h.c, name, "available again");
}
END_TEST

Suite *suite_story_cluster_mistakes(void)
{
	Suite *suite = suite_create("story/cluster_mistakes");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	if (!ha_available())
		return suite;
	tcase_add_checked_fixture(tcase, NULL, ha_teardown);
	tcase_add_loop_test(tcase, a_lease_that_is_too_short_for_a_failover_is_reported, 0,
			    sizeof timings / sizeof timings[0]);
	tcase_add_test(tcase, different_tokens_are_reported_and_a_rotation_works);
	tcase_add_loop_test(tcase, an_outage_is_logged_once_and_makes_the_other_members_unknown, 0,
			    1 + shared_store_is("postgres"));
	if (shared_store_is("postgres"))
		tcase_add_test(tcase, a_wrong_clock_is_reported_and_its_member_stops_leading);
	tcase_add_test(tcase, a_new_standby_is_listed_with_its_position_and_a_plausible_lag);
	return suite;
}
