/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "support/cli.h"
#include "support/cluster.h"
#include "support/dtssd.h"
#include "support/files.h"

Suite *suite_story_reload(void);

static struct dtssd_run run;
static struct http_reply reply;
static char path[128];

/* Sends SIGHUP, and waits for what it says about it. */
static void hang_up(const char *wanted)
{
	const struct timespec pause = { 0, 10000000 };

	ck_assert_int_eq(kill(run.pid, SIGHUP), 0);
	for (int i = 0, found = 0; !found; i++) {
		char *text = file_text(run.err);

		found = strstr(text, wanted) != NULL;
		ck_assert_msg(found || i < CLUSTER_WAIT_MS / 10, "it does not say %s, but %s", wanted, text);
		free(text);
		nanosleep(&pause, NULL);
	}
}

static void host_gets(const char *host, long status)
{
	http_call(&reply, &run, "GET", "/api/v2/tasks/1", host, NULL, 0);
	ck_assert_int_eq(reply.status, status);
}

START_TEST(a_hangup_reads_the_settings_again)
{
	dtssd_start(&run, NULL);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	snprintf(path, sizeof path, "%s/conf", run.dir);
	write_text(path, "hosts = one.example\n");
	dtssd_again(&run, "--config", path, "--store", "memory", NULL);
	http_post(&reply, &run, "/api/v2/tasks", "{\"argv\":[\"true\"]}");
	host_gets("Host: one.example", 200);
	write_text(path, "hosts = two.example\nlease_ms = 60000\n");
	hang_up("SIGHUP: reloaded the settings, 2 changed");
	hang_up("lease_ms has changed; restart dtssd to apply it");
	host_gets("Host: one.example", 421);
	host_gets("Host: two.example", 200); /* and the task is still there */
	write_text(path, "hosts = one.example\nlease = 60000\n");
	hang_up("SIGHUP: reload failed, keeping the current settings: ");
	hang_up("/conf:2: unknown key lease");
	host_gets("Host: two.example", 200);
	http_free(&reply);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	dtssd_clean(&run);
}
END_TEST

START_TEST(a_hangup_does_not_end_an_agent)
{
	struct cluster c;
	pid_t agent;

	cluster_open(&c, NULL);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	cluster_agent_online(&c, "one");
	ck_assert_int_eq(kill(agent, SIGHUP), 0);
	cluster_log_has(&c, "one", "SIGHUP: no token file to reload");
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "exit", "0", NULL), "succeeded"));
	cluster_close(&c);
}
END_TEST

START_TEST(a_hangup_during_the_start_is_deferred)
{
	struct cli_run shell = { 0 };
	struct cluster c;

	cluster_open(&c, NULL);
	/* Each program receives the signal while it waits for its token. */
	cli_shell(&c, &shell,
		  "umask 077; for program in 'dtssd --store memory --listen 127.0.0.1:0' "
		  "\"dtss-agent --allow-root --work-dir $PWD/early --server $DTSS_URL\"; do "
		  "rm -f token; mkfifo token; $program --token-file token >early.log 2>&1 & "
		  "{ kill -HUP $!; rm token; echo 0123456789abcdef0123456789abcdef | tee token; } >token; "
		  "until grep -q 'SIGHUP: reloaded' early.log; do kill -0 $! || exit; sleep 0.01; done; "
		  "kill $!; wait; done");
	ck_assert_msg(shell.status == 0, "%s", shell.err);
	cli_free(&shell);
	cluster_close(&c);
}
END_TEST

/* While a task runs: whoever changes a token wants to lose no work. */
START_TEST(a_token_is_changed_without_an_end)
{
	struct cluster c;
	char conf[160];
	pid_t agent;

	cluster_open(&c, NULL);
	cluster_scheduler_kill(&c);
	cluster_path(&c, "token", path);
	write_text(path, "0123456789abcdef0123456789abcdef\n");
	snprintf(conf, sizeof conf, "token-file = %s\n", path);
	cluster_path(&c, "dtssd.conf", path);
	write_text(path, conf);
	cluster_scheduler_start(&c);
	cluster_path(&c, "token", path);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--token-file", path, NULL);
	cluster_log_has(&c, "one", "link to the scheduler established");
	write_text(path, "fedcba9876543210fedcba9876543210\n");
	ck_assert_int_eq(kill(c.scheduler, SIGHUP), 0);
	cluster_log_has(&c, "one", "rejected this agent");
	cluster_log_has(&c, "one", "reconnected to the scheduler");
	ck_assert_int_eq(kill(agent, SIGHUP), 0);
	cluster_log_has(&c, "one", "SIGHUP: reloaded the token");
	cluster_close(&c);
}
END_TEST

Suite *suite_story_reload(void)
{
	Suite *suite = suite_create("story/reload");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, a_hangup_reads_the_settings_again);
	tcase_add_test(tcase, a_hangup_does_not_end_an_agent);
	tcase_add_test(tcase, a_hangup_during_the_start_is_deferred);
	tcase_add_test(tcase, a_token_is_changed_without_an_end);
	suite_add_tcase(suite, tcase);
	return suite;
}
