/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/cli.h"

Suite *suite_story_cli_wait_cancelled(void);

/* What follows a cancelled task waits until its process has exited. */
static struct cluster c;
static struct cli_run run;

/* Task 1 needs half a second to exit after SIGTERM. */
static void run_beside_slow_exit(const char *options, const char *then)
{
	char log[128], script[1024];

	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "20", NULL);
	cluster_agent_online(&c, "one");
	cluster_path(&c, "order", log);
	(void)snprintf(script, sizeof script,
		       "log=%s; dtss submit --queue q %s -- sh -c "
		       "'trap \"sleep 0.5; echo dead >>$0; exit 1\" TERM; sleep 60 & echo start >>$0; wait' $log >&2; "
		       "until [ -s $log ]; do sleep 0.02; done; %s; cat $log",
		       log, options, then);
	cli_shell(&c, &run, script);
	ck_assert_str_eq(run.out, "start\ndead\nnext\n");
	cli_free(&run);
	cluster_close(&c);
}

static const char *const waits[] = {
	"dtss cancel 1 >&2; dtss wait 1; echo next >>$log",
	"dtss cancel 1 >&2; dtss wait --queue q; echo next >>$log",
	/* With this many tasks, wait reads pages and events. */
	"yes true | head -n 99 | dtss submit --queue q --hold --lines - >&2; "
	"{ dtss wait --queue q; echo next >>$log; } & dtss cancel $(seq 100) >&2; wait",
};

START_TEST(wait_returns_after_the_process_has_exited)
{
	run_beside_slow_exit("", waits[_i]);
}
END_TEST

START_TEST(a_notification_starts_after_the_process_has_exited)
{
	run_beside_slow_exit("--notify-run \"echo next >>$log\"", "dtss cancel 1 >&2; dtss wait 2");
}
END_TEST

Suite *suite_story_cli_wait_cancelled(void)
{
	Suite *suite = suite_create("story/cli_wait_cancelled");
	TCase *tests = tcase_create("all");

	tcase_set_timeout(tests, 60);
	tcase_add_loop_test(tests, wait_returns_after_the_process_has_exited, 0, sizeof waits / sizeof waits[0]);
	tcase_add_test(tests, a_notification_starts_after_the_process_has_exited);
	suite_add_tcase(suite, tests);
	return suite;
}
