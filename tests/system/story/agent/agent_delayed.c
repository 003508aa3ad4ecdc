/* SPDX-License-Identifier: MIT */
/* A task ends while there is no scheduler, so its agent reports that late. */
#include <check.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "support/fixture/cli.h"

Suite *suite_story_agent_delayed(void);

#define GATED "sh -c 'until [ -e go ]; do sleep 0.02; done; echo output; touch ended'"
#define OUTAGE_S 4

static const char *shell(const char *script)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == 0, "%s: status %d: %s", script, run.status, run.err);
	return run.out;
}

static void end_the_task_during_an_outage(void)
{
	cluster_scheduler_kill(&c);
	shell("touch go");
	cluster_file_appears(&c, "ended");
	sleep(OUTAGE_S);
}

/* The agent is stopped while the scheduler starts, so its report cannot arrive before the schedule is due. */
START_TEST(a_run_that_ended_during_an_outage_is_no_overlap)
{
	shell("dtss schedule add s --every 1d --begin 2099-01-01 -- " GATED " && dtss schedule fire s");
	json_decref(cluster_until(&c, 1, "running"));
	shell("dtss schedule edit s --begin $(date -u -d '4 seconds' +%FT%TZ)");
	end_the_task_during_an_outage();
	ck_assert_int_eq(kill(c.agents[0], SIGSTOP), 0);
	cluster_scheduler_start(&c);
	shell("dtss submit --in 100ms -- true");
	json_decref(cluster_until(&c, 2, "ready"));
	ck_assert_int_eq(kill(c.agents[0], SIGCONT), 0);
	json_decref(cluster_until(&c, 1, "succeeded"));
	for (;; usleep(20000)) {
		json_t *schedule = cluster_call(&c, "GET", "/api/v2/schedules/s", NULL, NULL);
		const long long runs = cluster_number(schedule, "runs"), skips = cluster_number(schedule, "skips");

		json_decref(schedule);
		ck_assert_int_eq(skips, 0);
		if (runs == 2)
			break;
	}
}
END_TEST

static double now_s(void)
{
	struct timespec now;

	ck_assert_int_eq(clock_gettime(CLOCK_MONOTONIC, &now), 0);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* The text is a duration of under a minute, such as 32ms or 1.5s. */
static double seconds_of(const char *text)
{
	char *unit;
	const double number = strtod(text, &unit);

	ck_assert_msg(unit != text && (strcmp(unit, "ms\n") == 0 || strcmp(unit, "s\n") == 0), "%s", text);
	return *unit == 'm' ? number / 1000 : number;
}

START_TEST(the_runtime_does_not_include_the_outage)
{
	const double began_s = now_s();
	double limit_s;

	shell("dtss submit -- " GATED);
	json_decref(cluster_until(&c, 1, "running"));
	end_the_task_during_an_outage();
	limit_s = now_s() - began_s - 1; /* The agent may take most of the outage to notice the exit. */
	cluster_scheduler_start(&c);
	json_decref(cluster_until(&c, 1, "succeeded"));
	ck_assert_double_lt(seconds_of(shell("dtss ls --columns runtime")), limit_s);
	ck_assert_double_lt(seconds_of(shell("dtss show 1 | tail -n 1 | cut -f6")), limit_s);
}
END_TEST

Suite *suite_story_agent_delayed(void)
{
	Suite *suite = suite_create("story/agent_delayed");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_run_that_ended_during_an_outage_is_no_overlap);
	tcase_add_test(tcase, the_runtime_does_not_include_the_outage);
	suite_add_tcase(suite, tcase);
	return suite;
}
