/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <dtss.h>
#include "support/cluster.h"
#include "support/proxy.h"

Suite *suite_story_agent_link(void);

#define LINKED "link to the scheduler established"
#define QUICK "lease_ms = 6000\nheartbeat_ms = 200\n"
#define SLOW "lease_ms = 300000\nheartbeat_ms = 60000\n" /* no test waits so long */

enum way { BY_PORT, BY_FILE, BY_POLLS, WAYS };

static pid_t agent_by(struct cluster *c, enum way way)
{
	char file[128];
	pid_t agent;

	snprintf(file, sizeof file, "%s/store.db", c->store);
	agent = cluster_agent(c, CLUSTER_SAME, "one", "--server", way == BY_FILE ? file : c->url, "--grace", "1",
			      way == BY_POLLS ? "--poll" : NULL, NULL);
	cluster_log_has(c, "one", way == BY_POLLS ? "registered with the scheduler at" : LINKED);
	return agent;
}

static uint64_t run_until_go(const struct cluster *c)
{
	char path[128];
	uint64_t id;

	cluster_path(c, "go", path);
	id = cluster_probe(c, NULL, "wait", path, NULL);
	json_decref(cluster_until(c, id, "running"));
	return id;
}

static void go_and_succeed_at_once(const struct cluster *c, uint64_t id)
{
	char path[128];
	json_t *task;

	cluster_path(c, "go", path);
	close(open(path, O_WRONLY | O_CREAT, 0666));
	task = cluster_until(c, id, "succeeded");
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
}

static void linked_again(const struct cluster *c)
{
	for (int i = 0; cluster_log_count(c, "one", LINKED) < 2; i++) {
		ck_assert_msg(i < CLUSTER_WAIT_MS / 10, "the agent is not linked again");
		usleep(10000);
	}
}

START_TEST(work_and_stops_come_without_a_poll)
{
	struct cluster c;
	struct proxy p;
	int polls;

	cluster_open(&c, SLOW);
	proxy_open(&p, c.url);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--server", p.url, NULL);
	cluster_log_has(&c, "one", LINKED);
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "exit", "0", NULL), "succeeded"));
	polls = proxy_polls(&p);
	ck_assert_uint_eq(run_until_go(&c), 2);
	json_decref(cluster_call(&c, "POST", "/api/v2/tasks/2/cancel", "", NULL));
	cluster_no_strays(&c);
	ck_assert_int_gt(polls, 0);
	ck_assert_int_eq(proxy_polls(&p), polls);
	cluster_close(&c);
	proxy_close(&p);
}
END_TEST

START_TEST(it_polls_until_a_proxy_passes_the_link)
{
	struct cluster c;
	struct proxy p;

	cluster_open(&c, QUICK);
	proxy_open(&p, c.url);
	proxy_links(&p, (enum proxy_links)_i);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--server", p.url, NULL);
	go_and_succeed_at_once(&c, run_until_go(&c));
	cluster_log_has(&c, "one", _i == PROXY_STRIPS ? "failed with HTTP 426" : "timed out waiting for a response");
	ck_assert_int_eq(cluster_log_count(&c, "one", LINKED), 0);
	proxy_links(&p, PROXY_PASSES);
	cluster_log_has(&c, "one", LINKED);
	ck_assert_int_eq(cluster_log_count(&c, "one", "no link"), 1);
	ck_assert_int_eq(cluster_log_count(&c, "one", "cannot reach"), 0);
	cluster_close(&c);
	proxy_close(&p);
}
END_TEST

/* A firewall forgets the connection, and tells neither end. */
START_TEST(a_link_that_falls_silent_costs_no_attempt)
{
	struct cluster c;
	struct proxy p;

	cluster_open(&c, QUICK);
	proxy_open(&p, c.url);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--server", p.url, "--grace", "1", NULL);
	cluster_log_has(&c, "one", LINKED);
	proxy_links(&p, PROXY_SWALLOWS);
	go_and_succeed_at_once(&c, run_until_go(&c));
	cluster_close(&c);
	proxy_close(&p);
}
END_TEST

/* If a whole fleet fell back to polling, a short overload would become a long one. */
START_TEST(the_link_to_a_slow_scheduler_stays_open)
{
	struct cluster c;
	uint64_t id;

	cluster_open(&c, "lease_ms = 300000\nheartbeat_ms = 200\n");
	(void)agent_by(&c, BY_PORT);
	id = run_until_go(&c);
	ck_assert_int_eq(kill(c.scheduler, SIGSTOP), 0);
	cluster_log_has(&c, "one", "the scheduler is slow to respond");
	ck_assert_int_eq(kill(c.scheduler, SIGCONT), 0);
	go_and_succeed_at_once(&c, id);
	ck_assert_int_eq(cluster_log_count(&c, "one", "no link"), 0);
	cluster_close(&c);
}
END_TEST

/* The next heartbeat is further away than the scheduler waits, so the agent has to be called. */
START_TEST(an_orderly_stop_is_told_and_waits_for_no_link)
{
	struct cluster c;
	uint64_t id;

	cluster_open(&c, SLOW "orphan_ms = 0\n");
	(void)agent_by(&c, _i ? BY_POLLS : BY_PORT);
	id = run_until_go(&c);
	cluster_kill(&c, c.scheduler, SIGTERM);
	ck_assert_int_eq(cluster_log_count(&c, "dtssd", "stopped"), 1);
	cluster_log_has(&c, "one", "1 task can keep running without a scheduler");
	cluster_scheduler_start(&c);
	go_and_succeed_at_once(&c, id);
	if (_i)
		ck_assert_int_eq(cluster_log_count(&c, "one", LINKED), 0);
	else
		linked_again(&c);
	cluster_close(&c);
}
END_TEST

START_TEST(a_refusing_port_lets_work_go_on)
{
	struct cluster c;
	uint64_t id;

	cluster_open(&c, SLOW);
	(void)agent_by(&c, _i ? BY_POLLS : BY_PORT);
	id = run_until_go(&c);
	cluster_scheduler_kill(&c);
	cluster_log_has(&c, "one", "1 task can keep running without a scheduler");
	cluster_scheduler_start(&c);
	go_and_succeed_at_once(&c, id);
	cluster_close(&c);
}
END_TEST

START_TEST(the_tasks_of_a_killed_agent_are_free_before_their_lease_ends)
{
	struct cluster c;
	pid_t agent;
	uint64_t id;

	cluster_open(&c, SLOW);
	agent = agent_by(&c, (enum way)_i);
	id = run_until_go(&c);
	cluster_kill(&c, agent, SIGKILL);
	json_decref(cluster_until(&c, id, "ready"));
	ck_assert_int_eq(cluster_strays(&c), 0);
	(void)agent_by(&c, (enum way)_i);
	json_decref(cluster_until(&c, id, "running"));
	cluster_close(&c);
}
END_TEST

Suite *suite_story_agent_link(void)
{
	Suite *suite = suite_create("story/agent_link");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, work_and_stops_come_without_a_poll);
	tcase_add_loop_test(tcase, it_polls_until_a_proxy_passes_the_link, PROXY_STRIPS, PROXY_SWALLOWS + 1);
	tcase_add_test(tcase, a_link_that_falls_silent_costs_no_attempt);
	tcase_add_test(tcase, the_link_to_a_slow_scheduler_stays_open);
	tcase_add_loop_test(tcase, an_orderly_stop_is_told_and_waits_for_no_link, 0, 2);
	tcase_add_loop_test(tcase, a_refusing_port_lets_work_go_on, 0, 2);
	tcase_add_loop_test(tcase, the_tasks_of_a_killed_agent_are_free_before_their_lease_ends, BY_PORT, WAYS);
	suite_add_tcase(suite, tcase);
	return suite;
}
