/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/cli.h"
#include "support/proxy.h"

Suite *suite_story_proxy(void);

/* What a proxy says while its scheduler is away for a moment ends nobody. */
static const char *const words[] = { "502 Bad Gateway", "503 Service Unavailable", "504 Gateway Timeout",
				     "408 Request Timeout", "429 Too Many Requests" };

#define WORDS (sizeof words / sizeof words[0])

static void open_both(struct cluster *c, struct proxy *p)
{
	cluster_open(c, NULL);
	proxy_open(p, c->url);
}

static void close_both(struct cluster *c, struct proxy *p)
{
	cluster_close(c);
	proxy_close(p);
}

START_TEST(run_goes_on_until_the_scheduler_is_back)
{
	struct cli_run run = { 0 };
	struct cluster c;
	struct proxy p;
	char go[128];

	open_both(&c, &p);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	for (size_t i = 0; i < WORDS; i++) {
		cluster_path(&c, words[i], go);
		proxy_answer(&p, 2, words[i]);
		cli_start(&c, &run, "--url", p.url, "run", c.probe, "print", "one", "wait", go, "print", "two", "exit",
			  "3", NULL);
		cli_says(&run, 0, "one\n");
		proxy_answer(&p, 3, words[i]);
		proxy_answered(&p, 3);
		close(open(go, O_WRONLY | O_CREAT, 0600));
		cli_end(&c, &run);
		ck_assert_str_eq(run.out, "one\ntwo\n");
		ck_assert_int_eq(run.status, 3);
		ck_assert_ptr_nonnull(strstr(run.err, "); retrying (press Ctrl-C to stop)"));
	}
	cli_free(&run);
	close_both(&c, &p);
}
END_TEST

START_TEST(an_agent_goes_on_from_its_first_poll)
{
	struct cluster c;
	struct proxy p;

	open_both(&c, &p);
	for (size_t i = 0; i < WORDS; i++) {
		char name[16], go[128], *out;
		uint64_t id;
		pid_t agent;

		snprintf(name, sizeof name, "agent%zu", i);
		c.agent_count = 0;
		proxy_answer(&p, 2, words[i]);
		agent = cluster_agent(&c, CLUSTER_SAME, name, "--server", p.url, "--grace", "1", NULL);
		cluster_agent_online(&c, name);
		ck_assert_int_eq(cluster_log_count(&c, name, "retrying until it responds"), 1);
		cluster_path(&c, words[i], go);
		id = cluster_probe(&c, NULL, "print", "on", "wait", go, "write", "100000", NULL);
		json_decref(cluster_until(&c, id, "running"));
		proxy_answer(&p, 4, words[i]); /* polls and output meet it */
		close(open(go, O_WRONLY | O_CREAT, 0600));
		json_decref(cluster_until(&c, id, "succeeded"));
		out = cluster_output(&c, id, "stdout", NULL);
		ck_assert_uint_eq(strlen(out), strlen("on\n") + 100000);
		free(out);
		cluster_kill(&c, agent, SIGTERM);
	}
	close_both(&c, &p);
}
END_TEST

START_TEST(questions_are_asked_again)
{
	static const char *const questions[][4] = {
		{ "ls" }, { "show", "1" }, { "logs", "1" }, { "why", "1" }, { "workers" }, { "stats" },
	};
	struct cli_run run = { 0 };
	struct cluster c;
	struct proxy p;

	open_both(&c, &p);
	cli(&c, &run, "submit", "true", NULL);
	cli(&c, &run, "cancel", "1", NULL);
	for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
		proxy_answer(&p, 1, words[i % WORDS]);
		cli(&c, &run, "--url", p.url, questions[i][0], questions[i][1], NULL);
		ck_assert_int_eq(run.status, 0);
		ck_assert_ptr_nonnull(strstr(run.err, "); retrying (press Ctrl-C to stop)"));
	}
	proxy_answer(&p, 2, words[0]);
	cli(&c, &run, "--url", p.url, "wait", "1", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "cancel"));
	cli_free(&run);
	close_both(&c, &p);
}
END_TEST

/* 502 and 504 may come after the scheduler has done it: one of the first release would do it a second time. */
START_TEST(what_may_have_been_done_is_not_done_twice)
{
	struct cli_run run = { 0 };
	struct cluster c;
	struct proxy p;

	open_both(&c, &p);
	cli(&c, &run, "submit", "true", NULL);
	cli(&c, &run, "cancel", "1", NULL);
	for (size_t i = 0; i < 2 * WORDS; i++) {
		int unsure = i >= WORDS && (i % WORDS == 0 || i % WORDS == 2);

		if (i == WORDS)
			proxy_first(&p);
		proxy_answer(&p, 1, words[i % WORDS]);
		cli(&c, &run, "--url", p.url, "retry", "1", NULL);
		ck_assert_int_eq(run.status, unsure);
		ck_assert_int_eq(run.out_len > 0, !unsure);
		ck_assert_int_eq(strstr(run.err, "the scheduler may have applied the request anyway") != NULL, unsure);
	}
	cli_free(&run);
	close_both(&c, &p);
}
END_TEST

START_TEST(it_comes_again_when_it_is_asked_to)
{
	struct cli_run run = { 0 };
	struct cluster c;
	struct proxy p;

	open_both(&c, &p);
	/* longer than a question may take: that is told at once */
	proxy_answer(&p, 2, "503 Away\r\nRetry-After: 3600");
	cli(&c, &run, "--url", p.url, "ls", NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_int_eq(p.answered, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "is unavailable: the proxy returned HTTP 503"));
	proxy_answer(&p, 2, "503 Away\r\nRetry-After: 1");
	cli(&c, &run, "--url", p.url, "ls", NULL);
	ck_assert_int_eq(run.status, 0);
	ck_assert_uint_ge(p.answered_ns[1] - p.answered_ns[0], UINT64_C(1000000000));
	proxy_answer(&p, 2, "429 Too Many Requests\r\nRetry-After: 1");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--server", p.url, NULL);
	cluster_agent_online(&c, "one");
	ck_assert_uint_ge(p.answered_ns[1] - p.answered_ns[0], UINT64_C(1000000000));
	cli_free(&run);
	close_both(&c, &p);
}
END_TEST

Suite *suite_story_proxy(void)
{
	Suite *suite = suite_create("story/proxy");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, run_goes_on_until_the_scheduler_is_back);
	tcase_add_test(tcase, an_agent_goes_on_from_its_first_poll);
	tcase_add_test(tcase, questions_are_asked_again);
	tcase_add_test(tcase, what_may_have_been_done_is_not_done_twice);
	tcase_add_test(tcase, it_comes_again_when_it_is_asked_to);
	suite_add_tcase(suite, tcase);
	return suite;
}
