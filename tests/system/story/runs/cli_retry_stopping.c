/* SPDX-License-Identifier: MIT */
/* S22: a cleanup waits for the process of a cancelled task, even if the retry of that task never runs. */
#include <check.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_retry_stopping(void);

/*
 * The condition of the optional task 1 fails, so task 2 runs. It ignores SIGTERM, and exits only once the file "exit" exists.
 * It is cancelled together with its cleanup, task 3.
 */
static void cancel_a_slow_task(void)
{
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "50", NULL);
	cluster_agent_online(&c, "one");
	yields("echo 'exit 2' >condition; cat >w.yaml <<'END'\n"
	       "tasks:\n"
	       "  check: {if: sh condition, run: 'true', allow_failure: true}\n"
	       "  load:\n"
	       "    after: check\n"
	       "    run: trap '' TERM; echo start >>log; until [ -e exit ]; do sleep 0.02; done; echo dead >>log\n"
	       "  cleanup: {run: echo cleanup >>log, after: any:load}\n"
	       "END\n"
	       "dtss submit -f w.yaml >&2; until [ -s log ]; do sleep 0.02; done; dtss cancel 3 2 >&2",
	       "");
}

/* Each of these prints the ID of a new try of task 2, which is left out, marked or cancelled. */
static const char *const retries[] = {
	"echo 'exit 1' >condition; dtss wait $(dtss retry 1) >&2; dtss retry 2",
	"dtss mark 2 succeeded --reason unused",
	"id=$(dtss retry 2) && dtss cancel $id >&2 && echo $id",
};

START_TEST(a_cleanup_waits_for_the_cancelled_process)
{
	char script[512];

	cancel_a_slow_task();
	(void)snprintf(script, sizeof script,
		       "retry=$(%s) && dtss submit --after any:$retry -- sh -c 'echo cleanup >>log' >cleanup && "
		       "dtss why $(cat cleanup) $retry",
		       retries[_i]);
	expect_output(script, "waits for task 2 to stop");
	yields("touch exit; dtss wait $(cat cleanup) >&2; cat log", "start\ndead\ncleanup\n");
}
END_TEST

Suite *suite_story_cli_retry_stopping(void)
{
	Suite *suite = suite_create("story/cli_retry_stopping");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup_without_agent, cli_teardown);
	tcase_add_loop_test(tcase, a_cleanup_waits_for_the_cancelled_process, 0, sizeof retries / sizeof retries[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
