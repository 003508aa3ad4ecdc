/* SPDX-License-Identifier: MIT */
/* Real schedulers on a Redis server that restarts, fails over, splits or is flushed. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/ha.h"
#include "support/proxy.h"
#include "support/store/redis_server.h"

Suite *suite_story_redis_failures(void);

#define DURABLE "appendonly yes\nappendfsync always"
#define SHORT_LEAD "lead_ms = 1000\n"
#define LONG_LEAD "lead_ms = 600000\n"
#define GAP 100000000

static struct redis_server server, replica;

static void close_all(void)
{
	ha_teardown();
	redis_close(&server);
}

static long long submit(const char *name)
{
	char script[128];

	snprintf(script, sizeof script, "dtss submit --hold --name %s -- true", name);
	return strtoll(shell(script), NULL, 10);
}

static const char *names(void)
{
	return shell("dtss ls --columns name | sort | xargs");
}

static void await_replica(void)
{
	redis_say(&server, "INCR marker");
	redis_until(&replica, "EXISTS marker", "1");
}

START_TEST(a_lost_response_to_an_append_stores_the_task_once)
{
	struct proxy proxy;
	struct http_reply reply = { 0 };
	char url[64];

	redis_open(&server, "");
	proxy_open(&proxy, server.url);
	snprintf(url, sizeof url, "redis%.50s", proxy.url + strlen("http"));
	ha_open_on(&h, "redis", redis_lossy(url), 1, LONG_LEAD);
	proxy_cut_after(&proxy, "conspicuous");
	http_post(&reply, &h.members[0], "/api/v2/tasks",
		  "{\"argv\":[\"conspicuous\"],\"name\":\"first\",\"hold\":true}");
	ck_assert_msg(reply.status == 201, "%s", reply.body);
	ck_assert(proxy.cut_after == NULL && proxy.doomed == 0);
	ck_assert_int_eq(submit("second"), 2);
	ck_assert_str_eq(names(), "first second\n");
	ck_assert_int_eq(cluster_log_count(&h.c, "member0", "leading, epoch"), 1);
	http_free(&reply);
	close_all();
	proxy_close(&proxy);
}
END_TEST

START_TEST(a_running_task_survives_a_restart_of_redis)
{
	redis_open(&server, DURABLE);
	ha_open_on(&h, "redis", server.url, 2, SHORT_LEAD);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	shell("dtss submit -- $PWD/probe touch $PWD/began wait $PWD/stop");
	cluster_file_appears(&h.c, "began");
	redis_kill(&server);
	cluster_log_has(&h.c, "member0", "the store is unavailable, retrying: ");
	redis_start(&server, DURABLE);
	ck_assert_int_gt(submit("later"), GAP);
	ck_assert_str_eq(shell("touch stop && dtss wait 1 >&2 && dtss ls --state succeeded --columns tries"), "1\n");
	(void)ha_settled(&h);
	shell("! grep 'data loss' member?.log && [ -z \"$(find . -name '*.ahead')\" ]");
	cluster_log_has(&h.c, "member0", "no missing events were detected");
	close_all();
}
END_TEST

/* Both schedulers have applied a task that the promoted replica lacks. */
START_TEST(a_sentinel_failover_that_loses_the_tail_is_reported)
{
	struct redis_server sentinel;
	struct http_reply reply = { 0 };
	long long lost;
	char url[96];

	redis_open(&server, DURABLE);
	redis_open_replica(&replica, &server);
	redis_open_sentinel(&sentinel, &server, "sentinel failover-timeout main 5000");
	snprintf(url, sizeof url, "redis+sentinel://127.0.0.1:%d/main", sentinel.port);
	ha_open_on(&h, "redis", redis_lossy(url), 2, SHORT_LEAD);
	http_get(&reply, &h.members[0], "/healthz");
	ck_assert_str_eq(http_text(&reply, "durability"), "D1");
	(void)submit("kept");
	await_replica();
	redis_until(&sentinel, "SENTINEL REPLICAS main", "master-link-status\nok");
	redis_say(&server, "ACL SETUSER default -psync -sync");
	redis_say(&server, "CLIENT KILL TYPE replica");
	lost = submit("lost");
	redis_kill(&server);
	redis_say(&sentinel, "SENTINEL SET main down-after-milliseconds 2000");

	cluster_log_has(&h.c, "member0", "error: data loss: ");
	cluster_log_has(&h.c, "member1", "error: data loss: ");
	ck_assert_int_gt(submit("new"), lost + GAP / 2);
	ck_assert_str_eq(names(), "kept new\n");
	shell("dtss cluster status --json | grep -E '\"paused\": ?false'");
	ck_assert_int_eq(ha_stop(&h, ha_settled(&h), SIGTERM), 0);
	ck_assert_str_eq(names(), "kept new\n");
	http_free(&reply);
	redis_close(&sentinel);
	redis_close(&replica);
	close_all();
}
END_TEST

/* The procedure in dtss_redis(7). Without the pause, the old primary would acknowledge the second task and lose it. */
START_TEST(a_planned_failover_with_paused_writes_loses_nothing)
{
	struct redis_server sentinel;
	char url[96];

	redis_open(&server, DURABLE);
	redis_open_replica(&replica, &server);
	redis_open_sentinel(&sentinel, &server, "");
	snprintf(url, sizeof url, "redis+sentinel://127.0.0.1:%d/main", sentinel.port);
	ha_open_on(&h, "redis", redis_lossy(url), 1, SHORT_LEAD);
	(void)submit("before");
	redis_until(&sentinel, "SENTINEL REPLICAS main", "master-link-status\nok");
	await_replica();
	redis_say(&server, "CLIENT PAUSE 60000 WRITE");
	shell("(dtss submit --hold --name during -- true && touch submitted) >client.log 2>&1 </dev/null &");
	redis_until(&sentinel, "SENTINEL FAILOVER main", "OK");
	cluster_file_appears(&h.c, "submitted");
	ck_assert_str_eq(names(), "before during\n");
	shell("! grep 'data loss' member0.log");
	redis_close(&sentinel);
	redis_close(&replica);
	close_all();
}
END_TEST

/* Redis returns to its RDB file twice: under a running scheduler, and while that is stopped. */
START_TEST(a_replica_that_is_ahead_is_set_aside_and_can_be_restored)
{
	char state[128], text[512];

	redis_open(&server, "");
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, SHORT_LEAD);
	ha_state_dir(&h, 0, state);
	(void)submit("saved");
	redis_say(&server, "SAVE");
	(void)submit("lost");
	redis_kill(&server);
	redis_start(&server, "");
	snprintf(text, sizeof text, "was set aside as %s/replica.db.ahead;", state);
	cluster_log_has(&h.c, "member0", text);
	(void)ha_leader(&h);
	ck_assert_str_eq(names(), "saved\n");
	shell("dtss cluster status --json | grep -E '\"paused\": ?true' && dtss cluster resume");
	snprintf(text, sizeof text, "dtss store restore --path lost.db %s/replica.db.ahead", state);
	ck_assert_ptr_nonnull(strstr(shell(text), "2 unfinished"));

	redis_say(&server, "SAVE");
	(void)submit("x");
	(void)submit("y");
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	redis_kill(&server);
	redis_start(&server, "");
	ha_start(&h, 0);
	(void)ha_leader(&h);
	ck_assert_str_eq(names(), "saved\n");
	shell("dtss cluster status --json | grep -E '\"paused\": ?true' && dtss cluster resume");
	snprintf(text, sizeof text, "dtss store restore --path first.db %s/replica.db.ahead.1", state);
	ck_assert_ptr_nonnull(strstr(shell(text), "2 unfinished"));

	redis_say(&server, "SAVE"); /* The loss of mere registrations must leave the file alone. */
	snprintf(text, sizeof text, "XRANGE dtss:log %lld + COUNT 1",
		 strtoll(redis_say(&server, "HGET dtss:head index"), NULL, 10) + 2);
	redis_until(&server, text, "stamp");
	redis_kill(&server);
	redis_start(&server, "");
	(void)submit("z");
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	snprintf(h.store, sizeof h.store, "%s?allow_data_loss=yes&prefix=new", server.url);
	snprintf(text, sizeof text,
		 "TMPDIR=$PWD dtss store restore --store '%.99s' %s/replica.db.ahead && rm %s/replica.db", h.store,
		 state, state);
	shell(text);
	ha_start(&h, 0);
	ck_assert_str_eq(names(), "saved x y\n");
	close_all();
}
END_TEST

START_TEST(eviction_that_is_switched_on_later_is_reported)
{
	redis_open(&server, DURABLE);
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, LONG_LEAD);
	(void)submit("first");
	redis_say(&server, "CONFIG SET maxmemory-policy allkeys-lru");
	cluster_log_has(&h.c, "member0", "warning: the store's durability class has dropped to D0");
	shell("dtss cluster status 2>&1 | grep maxmemory-policy");
	redis_say(&server, "CONFIG SET maxmemory-policy noeviction");
	cluster_log_has(&h.c, "member0", "above D0 again");
	shell("! dtss cluster status 2>&1 | grep maxmemory-policy");
	close_all();
}
END_TEST

static const char *const unsafe_changes[][3] = {
	{ "appendfsync everysec", "does not sync every write", "appendfsync always" },
	{ "maxmemory-policy allkeys-lru", "could evict", "maxmemory-policy noeviction" },
};

/* The 503 leaves the outcome open, because the write may still succeed once the server is safe again. */
START_TEST(nothing_is_acknowledged_while_redis_is_unsafe)
{
	struct http_reply reply = { 0 };
	char log_index[32];

	redis_open(&server, DURABLE);
	ha_open_on(&h, "redis", server.url, 1, SHORT_LEAD);
	(void)submit("first");
	redis_say(&server, "CONFIG SET %s", unsafe_changes[_i][0]);
	cluster_log_has(&h.c, "member0", unsafe_changes[_i][1]);
	snprintf(log_index, sizeof log_index, "%.31s", redis_say(&server, "HGET dtss:head index"));
	ck_assert_int_gt(strtoll(log_index, NULL, 10), 0);
	http_post(&reply, &h.members[0], "/api/v2/tasks", "{\"argv\":[\"true\"],\"name\":\"unacknowledged\"}");
	ck_assert_int_eq(reply.status, 503);
	ck_assert_str_eq(redis_say(&server, "HGET dtss:head index"), log_index);
	redis_say(&server, "CONFIG SET %s", unsafe_changes[_i][2]);
	(void)submit("second");
	if (strcmp(names(), "first second\n") != 0) {
		ck_assert_str_eq(run.out, "first second unacknowledged\n");
		ck_assert_msg(strstr(reply.body, "UNKNOWN"), "%s", reply.body);
	}
	http_free(&reply);
	close_all();
}
END_TEST

START_TEST(a_scheduler_that_starts_on_a_redis_replica_logs_it)
{
	redis_open(&server, "");
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, SHORT_LEAD);
	redis_open_replica(&replica, &server);
	snprintf(h.store, sizeof h.store, "%.200s", redis_lossy(replica.url));
	ha_start(&h, 1);
	cluster_log_has(&h.c, "member1", "is a replica; the store needs the primary");
	redis_close(&replica);
	close_all();
}
END_TEST

START_TEST(a_flushed_redis_stops_every_scheduler)
{
	char err[2048];

	redis_open(&server, "");
	ha_open_on(&h, "redis", redis_lossy(server.url), 2, NULL);
	(void)submit("first");
	redis_say(&server, "FLUSHALL");
	for (size_t i = 0; i < 2; i++) {
		ck_assert_int_eq(ha_stop(&h, i, 0), 1);
		cluster_log_has(&h.c, i == 0 ? "member0" : "member1", "flushed");
	}
	ck_assert_int_eq(ha_fails(&h, 0, err, sizeof err), 1);
	ck_assert_msg(strstr(err, "flushed") != NULL, "%s", err);
	ck_assert_str_eq(redis_say(&server, "DBSIZE"), "0");
	close_all();
}
END_TEST

START_TEST(a_full_redis_rejects_new_tasks_until_there_is_room)
{
	struct http_reply reply = { 0 };

	redis_open(&server, "maxmemory 32mb");
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, LONG_LEAD);
	(void)submit("first");
	redis_say(&server, "SETRANGE other 40000000 x");
	http_post(&reply, &h.members[0], "/api/v2/tasks", "{\"argv\":[\"true\"],\"name\":\"rejected\"}");
	ck_assert_msg(reply.status == 503 && strstr(reply.body, "has reached maxmemory"), "%ld: %s", reply.status,
		      reply.body);
	ck_assert_str_eq(http_text(&reply, "code"), "AGAIN");
	cluster_log_has(&h.c, "member0", "has reached maxmemory");
	http_get(&reply, &h.members[0], "/readyz");
	ck_assert_int_eq(reply.status, 503);
	redis_say(&server, "CONFIG RESETSTAT");
	redis_until(&server, "INFO errorstats", "errorstat_"); /* The leader has tried again. */
	shell("dtss cluster status 2>&1 | grep 'has reached maxmemory'");
	ck_assert_int_eq(cluster_log_count(&h.c, "member0", "available again"), 0);
	redis_say(&server, "DEL other");
	(void)ha_leader(&h);
	cluster_log_has(&h.c, "member0", "the store is available again");

	redis_say(&server, "SETRANGE other 40000000 x");
	shell("(dtss submit --hold --name second -- true && touch submitted) >client.log 2>&1 </dev/null &");
	cluster_log_has(&h.c, "client", "has reached maxmemory");
	redis_say(&server, "DEL other");
	cluster_file_appears(&h.c, "submitted");
	ck_assert_str_eq(names(), "first second\n");
	http_free(&reply);
	close_all();
}
END_TEST

/* dtss_redis(7) warns of this. A leader stops when its server is demoted. */
START_TEST(two_primaries_can_have_two_leaders)
{
	struct http_reply reply = { 0 };

	redis_open(&server, "");
	redis_open_replica(&replica, &server);
	ha_open_on(&h, "redis", redis_lossy(server.url), 1, SHORT_LEAD);
	await_replica();
	redis_say(&replica, "REPLICAOF NO ONE");
	snprintf(h.store, sizeof h.store, "%.200s", redis_lossy(replica.url));
	ha_start(&h, 1);
	cluster_log_has(&h.c, "member1", "leading, epoch");
	for (size_t i = 0; i < 2; i++) {
		do
			http_post(&reply, &h.members[i], "/api/v2/tasks", "{\"argv\":[\"true\"]}");
		while (reply.status != 201);
		ck_assert_int_eq(http_int(&reply, "id") > GAP, i == 1);
	}
	redis_say(&server, "REPLICAOF 127.0.0.1 %d", replica.port);
	cluster_log_has(&h.c, "member0", "the store is unavailable, retrying: ");
	http_post(&reply, &h.members[0], "/api/v2/tasks", "{\"argv\":[\"true\"]}");
	ck_assert_int_eq(reply.status, 503);
	http_free(&reply);
	redis_close(&replica);
	close_all();
}
END_TEST

Suite *suite_story_redis_failures(void)
{
	Suite *suite = suite_create("story/redis_failures");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	if (!redis_available())
		return suite;
	tcase_add_test(tcase, a_lost_response_to_an_append_stores_the_task_once);
	tcase_add_test(tcase, a_running_task_survives_a_restart_of_redis);
	tcase_add_test(tcase, a_sentinel_failover_that_loses_the_tail_is_reported);
	tcase_add_test(tcase, a_planned_failover_with_paused_writes_loses_nothing);
	tcase_add_test(tcase, a_replica_that_is_ahead_is_set_aside_and_can_be_restored);
	tcase_add_test(tcase, eviction_that_is_switched_on_later_is_reported);
	tcase_add_loop_test(tcase, nothing_is_acknowledged_while_redis_is_unsafe, 0, 2);
	tcase_add_test(tcase, a_scheduler_that_starts_on_a_redis_replica_logs_it);
	tcase_add_test(tcase, a_flushed_redis_stops_every_scheduler);
	tcase_add_test(tcase, a_full_redis_rejects_new_tasks_until_there_is_room);
	tcase_add_test(tcase, two_primaries_can_have_two_leaders);
	return suite;
}
