/* SPDX-License-Identifier: MIT */
/* dtssd on a Redis server that works: recovery from Redis alone, the events channel, and the checks at startup. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/ha.h"
#include "support/store/redis_server.h"

Suite *suite_story_redis_store(void);

#define SECRET "hunter2"
#define DURABLE "appendonly yes\nappendfsync always\n"
#define LONG_LEAD "lead_ms = 600000\n"

static struct redis_server server;
static struct http_reply reply;

static void close_all(void)
{
	http_free(&reply);
	ha_teardown();
	redis_close(&server);
}

/* The output exceeds half the size limit, so the new scheduler needs a snapshot and the entries after it. */
START_TEST(an_empty_state_directory_recovers_everything_from_redis)
{
	redis_open(&server, "");
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, LONG_LEAD "store_bytes_max = 4194304\n");
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	shell("dtss submit --name early -- sh -c 'echo out; echo 42 >$DTSS_RESULT' && dtss wait 1 &&"
	      "dtss schedule add nightly --every 24h -- true");
	shell("for i in 1 2 3 4 5; do dtss run -- head -c 500000 /dev/zero >/dev/null || exit; done");
	redis_until(&server, "EXISTS dtss:snapshot", "1");
	shell("dtss submit --name late --hold -- true && dtss ls --columns id,name,state >before");
	cluster_stop_agents(&h.c);
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);

	ha_start(&h, 1);
	ck_assert_uint_eq(ha_leader(&h), 1);
	shell("dtss ls --columns id,name,state | diff before -");
	ck_assert_str_eq(shell("dtss logs 1; dtss result 1; dtss logs 2 | wc -c; dtss schedule ls | grep -c nightly"),
			 "out\n42\n500000\n1\n");
	close_all();
}
END_TEST

/*
 * The results take more than half of maxmemory until their dependent, task 151, has run. The output then needs further
 * snapshots. Any finished task may be pruned at once, so the held task 152 keeps task 151 in the store.
 */
START_TEST(the_store_recovers_after_results_have_exceeded_its_limit)
{
	redis_open(&server, "maxmemory 16mb");
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, LONG_LEAD);
	shell("for i in $(seq 150); do echo '{\"argv\":[\"sh\",\"-c\",\"head -c 60000 /dev/urandom >$DTSS_RESULT\"]}'; done |"
	      " curl -fsS -H 'Content-Type: application/x-ndjson' --data-binary @- \"$DTSS_URL/api/v2/tasks\" >/dev/null &&"
	      "dtss submit --hold $(seq -f --after=%.0f 150) -- true && dtss submit --hold --after=151 -- true");
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--grace", "1", "--slots", "4", NULL);
	shell("dtss wait 50");
	shell("dtss wait 100");
	shell("dtss wait $(seq 150)");
	http_post(&reply, &h.members[0], "/api/v2/tasks", "{\"argv\":[\"true\"]}");
	ck_assert_msg(reply.status == 429 && strstr(reply.body, "with unfinished tasks (2) and the results") &&
			      strstr(reply.body, "raise Redis's maxmemory"),
		      "%ld: %s", reply.status, reply.body);
	shell("dtss release 151 && dtss wait 151");
	for (int i = 0; i < 30; i++) /* A submission is rejected while pruning is behind. */
		shell("until dtss run -- head -c 600000 /dev/urandom >/dev/null; do sleep 0.1; done");
	shell("until dtss submit --hold -- true >last; do sleep 0.1; done");
	cluster_stop_agents(&h.c);
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	ha_start(&h, 1);
	ck_assert_uint_eq(ha_leader(&h), 1);
	shell("dtss wait 151 && test $(cat last) -gt 182 && dtss show $(cat last) && dtss submit -- true");
	close_all();
}
END_TEST

/* Returns the task events of the HTTP API, without the members that the channel leaves out. */
static json_t *stored_events(void)
{
	json_t *events = json_array();

	http_get(&reply, &h.members[0], "/api/v2/events");
	for (char *rest = reply.body, *line; (line = strtok_r(rest, "\n", &rest)) != NULL;) {
		json_t *event = json_loads(line, 0, NULL);

		json_object_del(event, "fence");
		json_object_del(event, "by");
		if (strcmp(cluster_text(event, "type"), "task") == 0)
			json_array_append(events, event);
		json_decref(event);
	}
	return events;
}

START_TEST(redis_cli_shows_each_change_of_a_task)
{
	struct cli_run subscriber = { 0 };
	json_t *expected, *published;
	char text[256];

	redis_open(&server, "");
	snprintf(text, sizeof text, "%s%s", server.url, _i == 0 ? "" : "/2?prefix=jobs");
	if (_i == 2) { /* This scheduler cannot ask whether anybody listens. */
		redis_say(&server, "ACL SETUSER app on >right ~* &* +@all -pubsub");
		snprintf(text, sizeof text, "redis://app:right@127.0.0.1:%d?prefix=jobs", server.port);
	}
	ha_open_on(&h, "redis", redis_lossy(text), 2, LONG_LEAD);
	snprintf(text, sizeof text, "exec redis-cli -s %s %s", server.socket,
		 _i == 0 ? "subscribe dtss:events" : "psubscribe 'jobs:even?s'");
	cli_shell_start(&h.c, &subscriber, text);
	redis_until(&server, _i == 0 ? "PUBSUB CHANNELS" : "PUBSUB NUMPAT", _i == 0 ? ":events" : "1");
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	shell("dtss submit --name " SECRET " --env A=" SECRET " -- echo " SECRET " && dtss wait 1 &&"
	      "dtss submit -- false && ! dtss wait 2");
	cli_says(&subscriber, 0, "\"to\":\"failed\"");
	ck_assert_int_eq(kill(subscriber.pid, SIGKILL), 0);
	cli_end(&h.c, &subscriber);
	ck_assert_ptr_null(strstr(subscriber.out, SECRET));

	published = json_array();
	for (char *rest = subscriber.out, *line; (line = strtok_r(rest, "\n", &rest)) != NULL;)
		if (line[0] == '{')
			ck_assert_int_eq(json_array_append_new(published, json_loads(line, 0, NULL)), 0);
	expected = stored_events();
	ck_assert_uint_ge(json_array_size(expected), 6);
	ck_assert_msg(json_equal(published, expected), "%.1500s\n%.1500s", json_dumps(published, 0),
		      json_dumps(expected, 0));
	json_decref(published);
	json_decref(expected);
	cli_free(&subscriber);
	close_all();
}
END_TEST

static const char *const classes[][2] = {
	{ "", "D0" },
	{ "appendonly yes\nappendfsync always", "D2" },
	{ "appendonly yes\nappendfsync always\nrename-command CONFIG \"\"", "D1" },
};

START_TEST(healthz_reports_the_durability_class)
{
	char url[256];

	redis_open(&server, classes[_i][0]);
	redis_say(&server, "ACL SETUSER app on >" SECRET " ~* &* +@all");
	snprintf(url, sizeof url, "redis+unix://app:" SECRET "@%s", server.socket);
	ha_open_on(&h, "redis", redis_lossy(url), 1, LONG_LEAD);
	http_get(&reply, &h.members[0], "/healthz");
	ck_assert_str_eq(http_text(&reply, "durability"), classes[_i][1]);
	snprintf(url, sizeof url, "! grep -a " SECRET " /proc/%d/cmdline member0.log", (int)h.members[0].pid);
	shell(url);
	close_all();
}
END_TEST

/* The server's settings, the start of the URL, and the message. */
static const char *const mistakes[][3] = {
	{ "maxmemory-policy allkeys-lru", "redis://", "maxmemory-policy allkeys-lru, which could evict" },
	{ "user app on >right ~* &* +@all", "redis://app:" SECRET "@", "rejected the password of user \"app\"" },
	{ "", "redis://:a/" SECRET "@", "write / as %2F" },
	{ "save 3600 1", "redis://",
	  "set appendonly yes, appendfsync always and no-appendfsync-on-rewrite no, also in redis.conf, or add allow_data_loss=yes" },
	{ "appendonly yes", "redis://", "does not sync every write" },
	{ DURABLE "no-appendfsync-on-rewrite yes", "redis://", "does not sync every write" },
	{ DURABLE "rename-command CONFIG \"\"", "redis://", "allow CONFIG GET, or add allow_data_loss=yes" },
};

START_TEST(a_mistake_at_startup_gives_one_error)
{
	char err[2048], url[128], state[128];

	redis_open(&server, mistakes[_i][0]);
	snprintf(url, sizeof url, "%s127.0.0.1:%d", mistakes[_i][1], server.port);
	snprintf(state, sizeof state, "%s/state", server.dir);
	ck_assert_int_ne(
		dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", url, "--state-dir", state, NULL), 0);
	ck_assert_msg(strstr(err, mistakes[_i][2]) && cli_count(err, "error: ") == 1 && !strstr(err, SECRET), "%s",
		      err);
	ck_assert_int_eq(dtssd_fails(err, sizeof err, "--check", "--store", url, NULL), 1);
	ck_assert_msg(strstr(err, mistakes[_i][2]), "%s", err);
	ck_assert_str_eq(redis_say(&server, "DBSIZE"), "0");
	redis_close(&server);
}
END_TEST

START_TEST(a_running_store_can_be_checked_and_backed_up_whatever_its_durability)
{
	char text[512];

	redis_open(&server, "");
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, LONG_LEAD);
	shell("dtss submit --hold -- true");
	ck_assert_int_eq(dtssd_fails(text, sizeof text, "--check", "--store", h.store, NULL), 0);
	ck_assert_str_eq(text, "");
	snprintf(text, sizeof text, "TMPDIR=$PWD dtss store backup --store %s backup.db", server.url);
	ck_assert_ptr_nonnull(strstr(shell(text), "1 unfinished"));
	close_all();
}
END_TEST

START_TEST(a_check_or_a_backup_creates_no_store)
{
	char text[2048], url[128];

	redis_open(&server, DURABLE);
	ha_open_on(&h, "redis", server.url, 1, LONG_LEAD);
	snprintf(url, sizeof url, "%s/1", server.url);
	ck_assert_int_eq(dtssd_fails(text, sizeof text, "--check", "--store", url, NULL), 0);
	ck_assert_str_eq(text, "");
	snprintf(text, sizeof text, "! TMPDIR=$PWD dtss store backup --store %s backup.db 2>&1", url);
	ck_assert_ptr_nonnull(strstr(shell(text), "there is no store at this address"));
	ck_assert_ptr_null(strstr(redis_say(&server, "INFO keyspace"), "db1:"));
	close_all();
}
END_TEST

START_TEST(sentinel_needs_the_parameter)
{
	struct redis_server sentinel;
	char err[2048], url[128];

	redis_open(&server, DURABLE);
	redis_open_sentinel(&sentinel, &server, "");
	snprintf(url, sizeof url, "redis+sentinel://127.0.0.1:%d/main", sentinel.port);
	while (dtssd_fails(err, sizeof err, "--check", "--store", url, NULL) == 0) /* A Sentinel has only 500 ms. */
		ck_assert_msg(strstr(err, "cannot check the store"), "%s", err);
	ck_assert_msg(strstr(err, "a Sentinel failover can lose tasks"), "%s", err);
	redis_close(&sentinel);
	redis_close(&server);
}
END_TEST

Suite *suite_story_redis_store(void)
{
	Suite *suite = suite_create("story/redis_store");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	if (!redis_available())
		return suite;
	tcase_add_test(tcase, an_empty_state_directory_recovers_everything_from_redis);
	tcase_add_test(tcase, the_store_recovers_after_results_have_exceeded_its_limit);
	tcase_add_loop_test(tcase, redis_cli_shows_each_change_of_a_task, 0, 3);
	tcase_add_loop_test(tcase, healthz_reports_the_durability_class, 0, sizeof classes / sizeof classes[0]);
	tcase_add_loop_test(tcase, a_mistake_at_startup_gives_one_error, 0, sizeof mistakes / sizeof mistakes[0]);
	tcase_add_test(tcase, a_running_store_can_be_checked_and_backed_up_whatever_its_durability);
	tcase_add_test(tcase, a_check_or_a_backup_creates_no_store);
	tcase_add_test(tcase, sentinel_needs_the_parameter);
	return suite;
}
