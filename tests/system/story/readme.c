/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "suites.h"
#include "support/cli.h"

Suite *suite_story_readme(void);

static struct cluster c = { .dir = "/tmp/dtss-check-XXXXXX" }; /* a directory alone */
static struct cli_run run;

/* Types what the README shows in a section. What a line answered is in run.out behind it. */
static void read_section(const char *section)
{
	char script[1024];

	snprintf(script, sizeof script, "TMPDIR=$PWD bash %s/examples/demo/session.sh %s '%s' 2>&1",
		 getenv("DTSS_SOURCE"), getenv("DTSS_BUILD"), section);
	cli_shell(&c, &run, script);
	/* The README waits for each of its tasks, so their stored warnings would be printed too. */
	ck_assert_msg(run.status == 0 && !strstr(run.out, "warning"), "%s", run.out);
}

START_TEST(the_quick_start_runs_a_command)
{
	ck_assert_ptr_nonnull(mkdtemp(c.dir));
	read_section("Command line");
	ck_assert_msg(strstr(run.out, "$ dtss up\nscheduler at http://") != NULL, "%s", run.out);
	ck_assert_msg(strstr(run.out, "$ dtss run -- echo hello\nhello\n") != NULL, "%s", run.out);
	ck_assert_msg(cli_count(run.out, "dtss: ") == 0, "%s", run.out);
	cli_free(&run);
	ck_assert_int_eq(remove(c.dir), 0); /* nothing is left there */
}
END_TEST

START_TEST(the_workflow_fails_and_is_repaired)
{
	const char *logs, *fix, *cause;

	ck_assert_ptr_nonnull(mkdtemp(c.dir));
	read_section("Workflows");
	logs = strstr(run.out, "$ dtss logs");
	fix = strstr(run.out, "$ dtss rerun");
	ck_assert_msg(logs != NULL && fix != NULL, "%s", run.out);
	cause = strstr(logs, "three");
	ck_assert_msg(cause != NULL && cause < fix, "the logs do not show the cause: %s", run.out);
	ck_assert_msg(strstr(fix, "cat out/top/top.txt\n100\n99\n98\n") != NULL, "%s", run.out);
	cli_free(&run);
	ck_assert_int_eq(remove(c.dir), 0);
}
END_TEST

Suite *suite_story_readme(void)
{
	Suite *s = suite_create("story/readme");
	TCase *t = tcase_create("readme");

	tcase_set_timeout(t, COMPILE_TIMEOUT_S);
	tcase_add_test(t, the_quick_start_runs_a_command);
	tcase_add_test(t, the_workflow_fails_and_is_repaired);
	suite_add_tcase(s, t);
	return s;
}
