/* SPDX-License-Identifier: MIT */
/* Every member of a cluster knows the tokens. */
#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/ha.h"
#include "support/nobody.h"
#include "support/raw.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_tokens_cluster(void);

#define REVOCATION_MS 5000
#define NOBODY 65534

static struct http_reply reply;
static struct test_token alice, bob;

static void teardown(void)
{
	cli_free(&run);
	http_free(&reply);
}

static long status_of(const struct dtssd_run *member, const char *path, const struct test_token *token)
{
	http_call(&reply, member, "GET", path, token ? token->header : NULL, NULL, 0);
	return reply.status;
}

static void await_status(const struct dtssd_run *member, const struct test_token *token, long status)
{
	for (uint64_t until_ms = raw_now_ms() + REVOCATION_MS; status_of(member, "/api/v2/cluster", token) != status;) {
		ck_assert_msg(raw_now_ms() < until_ms, "%ld, not %ld: %s", reply.status, status, reply.body);
		poll(NULL, 0, 20);
	}
}

START_TEST(tokens_and_attempt_tokens_survive_a_failover)
{
	size_t old, other;
	char path[128];

	ha_open(&h, NULL, 3, NULL);
	old = ha_leader(&h);
	other = (old + 1) % 3;
	tokens_create(&alice, h.c.url, "alice", "operator", NULL);
	tokens_create(&bob, h.c.url, "bob", "operator", NULL);
	await_status(&h.members[other], &bob, 200);
	tokens_revoke(h.c.url, "bob");
	await_status(&h.members[other], &bob, 401);
	ck_assert_int_eq(status_of(&h.members[other], "/api/v2/stats", &alice), 307);
	cluster_path(&h.c, "alice", path);
	tokens_save(&alice, path);
	shell("umask 077; dtss token create w --role worker >w");
	cluster_path(&h.c, "w", path);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "w", "--token-file", path, NULL);
	shell("dtss --token-file alice submit --cwd $PWD -- sh -c 'touch began; until [ -e go ]; do sleep 0.02; done; "
	      "'$(command -v dtss)' submit --hold -- true'");
	cluster_file_appears(&h.c, "began");
	ck_assert_int_eq(ha_stop(&h, old, SIGKILL), 128 + SIGKILL);
	other = ha_leader(&h);
	ck_assert_int_eq(status_of(&h.members[other], "/api/v2/stats", &alice), 200);
	ck_assert_int_eq(status_of(&h.members[other], "/api/v2/stats", &bob), 401);
	shell("touch go && dtss wait 1 && dtss show --json 2 | grep '\"owner\": *\"alice\"'");
	ha_start(&h, old);
	(void)ha_settled(&h);
	await_status(&h.members[old], &alice, 200);
	await_status(&h.members[old], &bob, 401);
	ha_close(&h);
}
END_TEST

START_TEST(signing_out_ends_the_session_on_every_member)
{
	char body[256], headers[1024];
	size_t leader, other;
	const char *set;

	ha_open(&h, NULL, 3, NULL);
	leader = ha_leader(&h);
	tokens_create(&alice, h.c.url, "alice", "operator", NULL);
	snprintf(body, sizeof body, "{\"token\": \"%s\"}", alice.text);
	http_post(&reply, &h.members[leader], "/api/v2/session", body);
	set = strstr(reply.headers, "Set-Cookie: ") + strlen("Set-");
	snprintf(headers, sizeof headers, "%.*s\r\nDtss-Session-Key: %s", (int)strcspn(set, ";"), set,
		 http_text(&reply, "key"));
	http_call(&reply, &h.members[leader], "POST", "/api/v2/signout", headers, "", 0);
	ck_assert_int_eq(reply.status, 200);
	ck_assert_int_eq(ha_stop(&h, leader, SIGKILL), 128 + SIGKILL);
	other = ha_leader(&h);
	http_call(&reply, &h.members[other], "GET", "/api/v2/stats", headers, NULL, 0);
	ck_assert_int_eq(reply.status, 401);
	ha_close(&h);
}
END_TEST

START_TEST(sql_rows_have_the_rights_of_a_submitter)
{
	PGconn *db;

	ha_open_on(&h, "postgres", NULL, 1, NULL);
	tokens_create(&alice, h.c.url, "dtss:outbox", "submitter", "\"queues\": [\"default\"]");
	db = postgres_connect(&h.pg);
	postgres_sql(db, "SET search_path = %s", h.schema);
	postgres_sql(db, "SELECT submit('{\"argv\": [\"true\"], \"user\": \"root\"}'), "
			 "submit('{\"argv\": [\"true\"], \"queue\": \"other\"}'), submit('{\"argv\": [\"true\"]}')");
	postgres_until(db, "SELECT NOT EXISTS (SELECT FROM submissions WHERE state = 'waiting')");
	ck_assert_str_eq(postgres_sql(db, "SELECT string_agg(state, ' ' ORDER BY state) FROM submissions"),
			 "accepted rejected rejected");
	ck_assert_int_eq(status_of(&h.members[0], "/api/v2/tasks/1", &alice), 200);
	ck_assert_str_eq(http_text(&reply, "owner"), "dtss:outbox");
	PQfinish(db);
	ha_close(&h);
}
END_TEST

START_TEST(tokens_are_copied_with_the_store)
{
	struct dtssd_run sqlite;
	char source[128];

	dtssd_start(&sqlite, NULL);
	tokens_create(&alice, sqlite.url, "alice", "operator", NULL);
	tokens_create(&bob, sqlite.url, "bob", "operator", NULL);
	tokens_revoke(sqlite.url, "bob");
	ck_assert_int_eq(dtssd_stop(&sqlite, SIGTERM), 0);
	snprintf(source, sizeof source, "%s/s.db", sqlite.dir);
	ha_open_on(&h, "postgres", NULL, 0, NULL);
	cli(&h.c, &run, "store", "copy", "--store-schema", h.schema, source, h.store, NULL);
	ck_assert_msg(run.status == 0, "%s", run.err);
	ha_start(&h, 0);
	(void)ha_leader(&h);
	ck_assert_int_eq(status_of(&h.members[0], "/api/v2/stats", &alice), 200);
	ck_assert_int_eq(status_of(&h.members[0], "/api/v2/stats", &bob), 401);
	ha_close(&h);
	dtssd_clean(&sqlite);
}
END_TEST

/* The database refuses connections, so dtssd cannot know whether there are tokens. */
START_TEST(a_member_that_has_not_loaded_its_store_serves_only_admins)
{
	char url[NOBODY_URL_MAX], store[128];
	struct dtssd_run member;
	int port = nobody_open(url);

	snprintf(store, sizeof store, "postgres:host=127.0.0.1 port=%s", strrchr(url, ':') + 1);
	dtssd_start(&member, "--store", store, "--open-loopback", NULL);
	ck_assert_int_eq(status_of(&member, "/metrics", NULL), 200);               /* on the admin socket */
	http_call(&reply, &member, "GET", "/metrics", "Cookie: proxy=1", NULL, 0); /* This header selects TCP. */
	ck_assert_int_eq(reply.status, 503);
	if (geteuid() == 0) {
		ck_assert_int_eq(seteuid(NOBODY), 0);
		ck_assert_int_eq(status_of(&member, "/metrics", NULL), 503);
		ck_assert_int_eq(status_of(&member, "/healthz", NULL), 200);
		ck_assert_int_eq(seteuid(0), 0);
	}
	dtssd_clean(&member);
	close(port);
}
END_TEST

Suite *suite_story_tokens_cluster(void)
{
	Suite *suite = suite_create("story/tokens_cluster");
	TCase *tc = tcase_create("all");

	suite_add_tcase(suite, tc);
	if (!tls_available() || !postgres_available() || !ha_available())
		return suite;
	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_test(tc, tokens_and_attempt_tokens_survive_a_failover);
	tcase_add_test(tc, signing_out_ends_the_session_on_every_member);
	tcase_add_test(tc, sql_rows_have_the_rights_of_a_submitter);
	tcase_add_test(tc, tokens_are_copied_with_the_store);
	tcase_add_test(tc, a_member_that_has_not_loaded_its_store_serves_only_admins);
	return suite;
}
