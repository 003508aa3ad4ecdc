/* SPDX-License-Identifier: MIT */
/* The leader is killed, stopped and restarted while clients and agents work. */
#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "support/fixture/ha.h"
#include "support/proxy.h"

Suite *suite_story_cluster_failover(void);

static struct cli_run load;
static struct http_reply reply;

static void open_with_agent(size_t members, const char *config)
{
	ha_open(&h, NULL, members, config);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--slots", "8", "--grace", "1", NULL);
	cluster_agent_online(&h.c, "one");
}

static void close_all(void)
{
	cli_free(&load);
	http_free(&reply);
	ha_teardown();
}

/* Task 1 runs until load_end(). A client submits tasks that record each of their runs. */
static void load_begin(void)
{
	shell("dtss submit -- $PWD/probe touch $PWD/began wait $PWD/stop && : >ids");
	cluster_file_appears(&h.c, "began");
	cli_shell_start(
		&h.c, &load,
		"until [ -e stop ]; do dtss submit -- sh -c \"echo \\$DTSS_TASK >>$PWD/runs\" >>ids || exit; sleep 0.02; done");
}

static void load_progresses(void)
{
	shell("n=$(wc -l <ids); until [ $(wc -l <ids) -ge $((n + 3)) ]; do sleep 0.02; done");
}

static void load_end(void)
{
	shell("touch stop");
	cli_end(&h.c, &load);
	ck_assert_msg(load.status == 0, "a submission failed: %.1000s", load.err);
	shell("dtss wait 1 $(cat ids) && sort ids >a && sort runs >b && diff a b");
	shell("[ $(dtss ls | wc -l) = $(($(wc -l <ids) + 1)) ] && dtss ls --columns tries | sort -u");
	ck_assert_str_eq(run.out, "1\n");
}

START_TEST(a_killed_leader_is_replaced_and_every_task_runs_once)
{
	size_t old, leader;

	open_with_agent(3, NULL);
	old = ha_leader(&h);
	load_begin();
	load_progresses();
	ck_assert_int_eq(ha_stop(&h, old, SIGKILL), 128 + SIGKILL);
	leader = ha_settled(&h);
	load_progresses();
	load_end();
	http_get(&reply, &h.members[3 - old - leader], "/metrics");
	ck_assert_ptr_nonnull(strstr(reply.body, "\ndtss_leader_changes_total 1\n"));
	close_all();
}
END_TEST

/* The lease outlasts the test, so each new leader proves that its predecessor resigned. */
START_TEST(a_rolling_upgrade_interrupts_nothing)
{
	open_with_agent(3, "lead_ms = 600000\n");
	load_begin();
	for (size_t i = 0; i < 3; i++) {
		load_progresses();
		ck_assert_int_eq(ha_stop(&h, i, SIGTERM), 0);
		ha_start(&h, i);
		(void)ha_settled(&h);
	}
	load_progresses();
	load_end();
	/* The responding member's list can be a second older than the leader's. */
	shell("while dtss cluster status | grep -q -e loading -e unreachable; do sleep 0.05; done");
	shell("dtss cluster status | cut -f2 | sort | xargs");
	ck_assert_str_eq(run.out, "leading standby standby\n");
	shell("! grep -e lost -e error: -e 'without a scheduler' member?.log");
	close_all();
}
END_TEST

START_TEST(a_stalled_request_does_not_delay_the_handover)
{
	static const char stalled[] = "POST /api/v2/tasks HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99\r\n"
				      "Expect: 100-continue\r\n\r\n";
	char buf[256];
	size_t old;
	int fd;

	ha_open(&h, NULL, 3, "lead_ms = 600000\nhttp_body_ms = 30000\n");
	old = ha_leader(&h);
	fd = http_raw(&h.members[old], stalled, strlen(stalled));
	ck_assert(http_raw_until(fd, buf, sizeof buf, "100 Continue"));
	uint64_t began_ns = dtss_now().mono_ns;
	ck_assert_int_eq(ha_stop(&h, old, SIGTERM), 0);
	ck_assert_uint_ne(ha_leader(&h), old);
	/* One second is promised. A single scheduler would wait seven; the margin is for a busy machine. */
	ck_assert_uint_lt((dtss_now().mono_ns - began_ns) / 1000000, 4000);
	close(fd);
	close_all();
}
END_TEST

START_TEST(the_last_scheduler_grants_a_polling_agent_its_grace_period)
{
	ha_open(&h, NULL, 1, "lease_ms = 300000\nheartbeat_ms = 60000\norphan_ms = 0\n");
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--poll", "--grace", "1", NULL);
	json_decref(cluster_until(&h.c, cluster_probe(&h.c, NULL, "sleep", "100", NULL), "running"));
	ck_assert_int_eq(ha_stop(&h, 0, SIGTERM), 0);
	cluster_log_has(&h.c, "one", "1 task can keep running without a scheduler");
	ha_start(&h, 0);
	close_all();
}
END_TEST

static int request(const struct dtssd_run *member, const char *target, const char *headers)
{
	char text[256];

	snprintf(text, sizeof text, "GET %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", target, headers);
	return http_raw(member, text, strlen(text));
}

/* Returns 1 if the peer closes the connection without sending that text. */
static int closes_without(int fd, const char *text)
{
	char buf[4096];

	return !http_raw_until(fd, buf, sizeof buf, text) && poll(&(struct pollfd){ fd, POLLRDHUP, 0 }, 1, 0) == 1;
}

START_TEST(a_deposed_leader_disconnects_its_clients)
{
	char buf[4096], name[32];
	int link, stream, result;
	size_t old, leader;

	open_with_agent(3, NULL);
	old = ha_leader(&h);
	shell("dtss submit -- $PWD/probe print hello wait $PWD/stop");
	result = request(&h.members[old], "/api/v2/tasks/1/result?wait_ms=20000", "");
	link = request(&h.members[old], "/api/v2/link", "Connection: Upgrade\r\nUpgrade: dtss\r\n");
	ck_assert(http_raw_until(link, buf, sizeof buf, "Dtss-Epoch: "));
	stream = request(&h.members[old], "/api/v2/tasks/1/log?follow=1", "");
	ck_assert(http_raw_until(stream, buf, sizeof buf, "hello"));
	ha_freeze(&h, old);
	leader = ha_leader(&h);
	ck_assert_int_eq(kill(h.members[old].pid, SIGCONT), 0);

	ck_assert(http_raw_until(result, buf, sizeof buf, "NOT_LEADER"));
	ck_assert_ptr_nonnull(strstr(buf, "HTTP/1.1 503"));
	ck_assert(closes_without(stream, "0\r\n\r\n"));
	ck_assert(closes_without(link, "HTTP"));
	snprintf(name, sizeof name, "member%zu", old);
	cluster_log_has(&h.c, name, "lost the leadership");
	ck_assert_uint_eq(ha_settled(&h), leader);
	shell("touch stop && dtss wait 1 >&2 && dtss ls --columns tries");
	ck_assert_str_eq(run.out, "1\n");
	close(link);
	close(stream);
	close(result);
	close_all();
}
END_TEST

/* ---- one address ---- */

static struct proxy balancer;
static atomic_int balancer_stops;

/* Sends new connections to the member whose /readyz last succeeded. */
static void *check_members(void *ctx)
{
	struct cluster *targets = ctx;

	for (size_t i = 0; !balancer_stops; i = (i + 1) % 3) {
		long status;

		json_decref(cluster_call(&targets[i], "GET", "/readyz", NULL, &status));
		if (status == 200)
			proxy_point(&balancer, targets[i].url);
		poll(NULL, 0, 20);
	}
	return NULL;
}

/* As a client of the first API: it knows no redirect, and repeats whatever fails. */
static json_t *v1_post(const struct cluster *front, const char *path, const char *body)
{
	for (int i = 0;; i++) {
		long status;
		json_t *response = cluster_call(front, "POST", path, body, &status);

		if (status == 200)
			return response;
		ck_assert_msg((status == 0 || status == 503) && i < CLUSTER_WAIT_MS / 20, "%s: status %ld", path,
			      status);
		json_decref(response);
		poll(NULL, 0, 20);
	}
}

static void v1_places(const struct cluster *front)
{
	json_t *placed;

	json_decref(v1_post(front, "/api/v1/heartbeat",
			    "{\"worker_id\":\"v1\",\"address\":\"a:1\",\"resource_tags\":[\"gpu\"],\"max_tasks\":9}"));
	placed = v1_post(front, "/api/v1/schedule", "{\"task_id\":\"t\",\"required_tags\":[\"gpu\"]}");
	ck_assert_str_eq(cluster_text(placed, "worker_id"), "v1");
	json_decref(placed);
}

START_TEST(one_address_behind_a_load_balancer_is_enough)
{
	struct cluster front, targets[3];
	pthread_t checker;
	size_t old;

	ha_open(&h, NULL, 3, NULL);
	old = ha_leader(&h);
	proxy_open(&balancer, h.c.url);
	front = h.c;
	memcpy(front.url, balancer.url, sizeof front.url);
	for (size_t i = 0; i < 3; i++) {
		targets[i] = h.c;
		memcpy(targets[i].url, h.members[i].url, sizeof front.url);
	}
	ck_assert_int_eq(pthread_create(&checker, NULL, check_members, targets), 0);
	snprintf(h.c.servers, sizeof h.c.servers, "%s", balancer.url);
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--slots", "8", "--grace", "1", NULL);
	load_begin();
	v1_places(&front);
	ck_assert_int_eq(ha_stop(&h, old, SIGKILL), 128 + SIGKILL);
	v1_places(&front);
	load_progresses();
	load_end();
	balancer_stops = 1;
	ck_assert_int_eq(pthread_join(checker, NULL), 0);
	cluster_stop_agents(&h.c);
	proxy_close(&balancer);
	close_all();
}
END_TEST

/* ---- features ---- */

static void begin_features(void)
{
	shell("dtss submit --name early --queue q --label team=a -- sh -c 'echo out; echo err >&2; echo 42 >$DTSS_RESULT'"
	      "&& dtss submit --name bad -- false && dtss wait 1 && ! dtss wait 2");
	shell("dtss submit --name steps --retries 1 -- sh -c \"$(command -v dtss) step first -- sh -c 'echo ran >>$PWD/steps';"
	      "echo before; touch $PWD/began; $PWD/probe wait $PWD/stop; echo after; [ \\$DTSS_ATTEMPT = 2 ]\"");
	shell("dtss submit --name array --array 1-4 --max-active 2 -- $PWD/probe wait $PWD/stop >array"
	      "&& dtss submit --name member --group g -- $PWD/probe wait $PWD/stop && dtss group close g"
	      "&& dtss submit --name last --after-group g --after 1 --key once -- true >last"
	      "&& dtss schedule add tick --every 1s --overlap allow -- sh -c \"echo \\$DTSS_SLOT >>$PWD/ticks\"");
	cluster_file_appears(&h.c, "began");
	cluster_file_appears(&h.c, "ticks");
}

START_TEST(all_features_continue_after_a_failover)
{
	open_with_agent(3, "keep = forever, queue=short 1\n");
	begin_features();
	cli_start(&h.c, &load, "logs", "--follow", "--attempt", "1", "3", NULL);
	cli_says(&load, 0, "before");
	ck_assert_int_eq(ha_stop(&h, ha_leader(&h), SIGKILL), 128 + SIGKILL);
	(void)ha_leader(&h);

	shell("dtss logs 1; dtss logs --stderr 1; dtss result 1");
	ck_assert_str_eq(run.out, "out\nerr\n42\n");
	shell("for filter in '--queue q' '--label team=a' '--state failed --since 1h' '--cause exit --worker one --queue q' '--name bad'; do "
	      "dtss ls $filter --columns id; done | xargs");
	ck_assert_str_eq(run.out, "1 1 2 1 2\n");
	shell("dtss submit --name last --after-group g --after 1 --key once -- true | cmp - last");
	shell("touch stop && dtss wait 3 $(cat array last) >&2 && cat steps"
	      "&& dtss ls --array $(cat array) --state succeeded --columns tries | xargs");
	ck_assert_str_eq(run.out, "ran\n1 1 1 1\n");
	cli_end(&h.c, &load);
	ck_assert_str_eq(load.out, "before\nafter\n");
	shell("n=$(wc -l <ticks); until [ $(wc -l <ticks) -gt $n ]; do sleep 0.05; done; grep -c '^$' ticks; sort ticks | uniq -d");
	ck_assert_str_eq(run.out, "0\n");
	shell("dtss cancel $(for i in 1 2 3; do dtss submit --queue short --hold -- true; done) &&"
	      "until [ $(dtss ls --queue short | wc -l) = 1 ]; do sleep 0.1; done; dtss show 1");
	close_all();
}
END_TEST

Suite *suite_story_cluster_failover(void)
{
	Suite *suite = suite_create("story/cluster_failover");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	suite_add_tcase(suite, tcase);
	if (!ha_available())
		return suite;
	tcase_add_test(tcase, a_killed_leader_is_replaced_and_every_task_runs_once);
	tcase_add_test(tcase, a_rolling_upgrade_interrupts_nothing);
	tcase_add_test(tcase, a_stalled_request_does_not_delay_the_handover);
	tcase_add_test(tcase, the_last_scheduler_grants_a_polling_agent_its_grace_period);
	tcase_add_test(tcase, a_deposed_leader_disconnects_its_clients);
	tcase_add_test(tcase, one_address_behind_a_load_balancer_is_enough);
	tcase_add_test(tcase, all_features_continue_after_a_failover);
	return suite;
}
