/* SPDX-License-Identifier: MIT */
/* With --overlap cancel_old, a new run starts only after the runs that it replaces have ended. */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_schedule_replace(void);

#define UNTIL(condition) "until " condition "; do sleep 0.02; done; "
/* The first run needs the file "go" to exit after SIGTERM. Later runs succeed at once. */
#define JOB                                                                                                            \
	"cat >job <<'END'\n"                                                                                           \
	"test -e log && echo start $DTSS_PAYLOAD >>log && exit\n"                                                      \
	"trap '" UNTIL("test -e go") "echo dead >>log; exit 1' TERM\n"                                                 \
				     "echo start $DTSS_PAYLOAD >>log; sleep 60 & wait\nEND\n"
#define THREE_SIGNALS "dtss signal s A; " UNTIL("test -e log") "dtss signal s B; dtss signal s C; "

/* The grace period outlasts the test, so that the first run ends only when the test lets it. */
static void setup(void)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--tags", "web", "--grace", "60", NULL);
	cluster_agent_online(&c, "one");
}

START_TEST(a_task_waits_for_the_process_of_an_earlier_one)
{
	cli_shell(&c, &run, JOB "dtss schedule add s --on-signal s --overlap cancel_old -- sh job; " THREE_SIGNALS);
	json_decref(cluster_until(&c, 2, "cancelled"));
	expect("dtss ls --columns state; touch go; dtss wait 3; cat log",
	       "cancelled\ncancelled\nblocked\nstart A\ndead\nstart C\n");
}
END_TEST

START_TEST(a_workflow_waits_for_the_final_tasks_of_earlier_runs)
{
	cli_shell(&c, &run,
		  JOB "echo '{tasks: {a: [sh, job]}, finally: echo finally $DTSS_PAYLOAD >>log}' >s.yaml; "
		      "dtss schedule add --on-signal s --overlap cancel_old -f s.yaml; " THREE_SIGNALS);
	json_decref(cluster_until(&c, 3, "cancelled"));
	expect("dtss ls --state blocked | wc -l; touch go; dtss wait s@5; cat log",
	       "4\nstart A\ndead\nfinally A\nfinally B\nstart C\nfinally C\n");
}
END_TEST

START_TEST(a_task_for_each_worker_waits_for_the_earlier_one_on_that_worker)
{
	cli_shell(
		&c, &run,
		JOB
		"dtss schedule add s --every 8000h --on-each web --overlap cancel_old -- sh job; dtss schedule fire s; " UNTIL(
			"test -e log") "dtss schedule edit s --every 1s");
	cli_shell(&c, &run, UNTIL("dtss show 2 >/dev/null 2>&1") "dtss schedule pause s");
	expect("dtss ls --state blocked | wc -l; touch go; dtss wait s; cat log", "1\nstart\ndead\nstart\n");
}
END_TEST

Suite *suite_story_cli_schedule_replace(void)
{
	Suite *suite = suite_create("story/cli_schedule_replace");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, cli_teardown);
	tcase_add_test(tcase, a_task_waits_for_the_process_of_an_earlier_one);
	tcase_add_test(tcase, a_workflow_waits_for_the_final_tasks_of_earlier_runs);
	tcase_add_test(tcase, a_task_for_each_worker_waits_for_the_earlier_one_on_that_worker);
	suite_add_tcase(suite, tcase);
	return suite;
}
