/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_progress(void);

START_TEST(a_script_reports_its_progress)
{
	cli_shell(&c, &run,
		  "mkfifo go; dtss submit --env PATH=\"$PATH\" --env DIR=\"$PWD\" -- sh -c "
		  "'dtss progress 1 0 && dtss progress 3 4 \"two words\" && read x <$DIR/go' >/dev/null\n"
		  "until dtss show 1 | grep 'progress .*3/4'; do sleep 0.05; done\n"
		  "dtss ls --columns progress | tail -n 1; dtss show --json 1; echo >go; dtss wait 1\n"
		  "dtss show 1 | grep -c '^progress'");
	ck_assert_ptr_nonnull(strstr(run.out, "progress          3/4 (75%) two words\n3/4 (75%) two words\n"));
	ck_assert_ptr_nonnull(strstr(run.out, "\"progress\":{\"done\":3,\"total\":4,\"message\":\"two words\"}"));
	ck_assert_ptr_nonnull(strstr(run.out, "}\n0\n"));
}
END_TEST

START_TEST(mistakes_are_reported)
{
	cli_shell(&c, &run, "dtss progress 5 4; echo $?; dtss progress 50% 100; echo $?; dtss progress 1 2; echo $?");
	ck_assert_str_eq(run.out, "2\n2\n0\n");
	ck_assert_ptr_nonnull(strstr(run.err, "DONE is 5, but must not exceed TOTAL (4)"));
	ck_assert_ptr_nonnull(strstr(run.err, "DONE is \"50%\", but must be an integer"));
	ck_assert_ptr_nonnull(strstr(run.err, "not running inside a task"));
}
END_TEST

Suite *suite_story_cli_progress(void)
{
	Suite *s = suite_create("story_cli_progress");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, cli_setup, cli_teardown);
	tcase_add_test(t, a_script_reports_its_progress);
	tcase_add_test(t, mistakes_are_reported);
	suite_add_tcase(s, t);
	return s;
}
