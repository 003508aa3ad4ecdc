/* SPDX-License-Identifier: MIT */
/* Snoozes, steps, progress and results as arguments survive a failover and a restart of the database. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "suites.h"
#include "support/cli.h"
#include "support/ha.h"
#include "support/outside.h"

Suite *suite_story_cluster_go(void);

static struct ha h;
static struct cli_run run;

/* Returns 0 if Go is not installed. */
static int start_program(void)
{
	const char *ci = getenv("CI");
	char command[512];

	cli_shell(&h.c, &run, "command -v go");
	if (run.status != 0 && (!ci || !ci[0]))
		return 0;
	(void)snprintf(command, sizeof command,
		       "cd $DTSS_SOURCE/examples/go && GOFLAGS= GOPROXY=off GOCACHE=$DTSS_BUILD/go/cache "
		       "go build -o %s/jobs ../../tests/system/story/cluster/jobs.go",
		       h.c.dir);
	outside_ok(command, NULL); /* A compiler can take longer than cli_shell() waits. */
	cli_shell_start(&h.c, &run, "exec ./jobs");
	cli_says(&run, 0, "running\n");
	return 1;
}

static void resume_program(void)
{
	(void)ha_leader(&h);
	cli_shell_aside(&h.c, "touch resume");
	cli_end(&h.c, &run);
	ck_assert_msg(strcmp(run.out, "running\n11 0 true\n") == 0, "%s%s", run.out, run.err);
}

START_TEST(jobs_survive_a_failover)
{
	ha_open(&h, NULL, 3, NULL);
	if (start_program()) {
		(void)ha_stop(&h, ha_settled(&h), SIGKILL);
		resume_program();
	}
	cli_free(&run);
	ha_close(&h);
}
END_TEST

START_TEST(jobs_survive_a_restart_of_the_database)
{
	ha_open_private(&h, 1, NULL);
	if (start_program()) {
		ha_kill_server(&h);
		ha_start_server(&h);
		resume_program();
	}
	cli_free(&run);
	ha_close(&h);
}
END_TEST

Suite *suite_story_cluster_go(void)
{
	Suite *suite = suite_create("story/cluster_go");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	suite_add_tcase(suite, tcase);
	if (!ha_available())
		return suite;
	tcase_add_test(tcase, jobs_survive_a_failover);
	if (!shared_store_is("raft"))
		tcase_add_test(tcase, jobs_survive_a_restart_of_the_database);
	return suite;
}
