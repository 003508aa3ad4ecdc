/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_mistakes(void);

/* Ordinary mistakes are reported in the user's terms. */
static const struct {
	const char *script, *message;
} mistakes[] = {
	{ "dtss submit --max-active 2 true", "--max-active applies only to arrays; add --array" },
	{ "dtss submit --on-failure true", "--on-failure needs --group NAME and --after-group NAME" },
	{ "dtss submit --env =x true", "--env: expected NAME or NAME=VALUE" },
	{ "dtss submit --at 16:30 --in 2h true", "--at, --in and --not-before all set the start time" },
	{ "echo '* * * * echo hi' | dtss schedule import --dry-run --tz UTC -",
	  "not \"echo\"; if this word is part of the command, a time field is missing" },
	{ "printf 'tasks:\\n  a: [ -f x ] && echo y\\n' >w.yaml; dtss graph w.yaml",
	  "starts with [ as a list; put the whole command in quotes" },
	{ "printf 'tasks:\\n  a: [ -f x ] || echo y\\n' >w.yaml; dtss graph w.yaml", "starts with [ as a list" },
	{ "printf 'tasks:\\n  a: [ -f x ]\\n' >w.yaml; dtss graph w.yaml", "starts with [ as a list" },
	{ "dtss submit --after each:1 true", "--after each:ID works only for arrays" },
	{ "dtss submit --group g --after-group g --on-failure --array 1-3 true", "cannot be combined with --array" },
	{ "dtss submit --retry 3 true", "did you mean --retries?" },
	{ "dtss cron next \"$(printf '0 3 * *\\302\\240*')\"", "the expression contains a no-break space" },
	{ "printf 'tasks:\\n  a: \"echo\\n\\n' >w.yaml; dtss graph w.yaml",
	  "w.yaml:2: a quote that opens on this line is never closed" },
	{ "printf 'tasks:\\n  a:\\n    run: x\\n   after: b\\n' >w.yaml; dtss graph w.yaml",
	  "w.yaml:4: invalid YAML; indent this line like" },
	{ "echo 'orphan = 1' >d.conf; dtssd --listen 127.0.0.1:0 --store memory --config d.conf",
	  "; see dtssd.conf(5)\n" },
};

START_TEST(the_error_names_the_fix)
{
	cli_shell(&c, &run, mistakes[_i].script);
	ck_assert_msg(strstr(run.err, mistakes[_i].message) != NULL, "%s", run.err);
	ck_assert_int_ne(run.status, 0);
}
END_TEST

START_TEST(an_interval_can_be_written_as_a_clock_time)
{
	cli_shell(&c, &run, "dtss schedule add x --every 01:30:00 --json -- true");
	ck_assert_msg(strstr(run.out, "@every 5400s") != NULL, "%s%s", run.out, run.err);
}
END_TEST

Suite *suite_story_cli_mistakes(void)
{
	Suite *s = suite_create("story/cli_mistakes");
	TCase *t = tcase_create("mistakes");

	tcase_add_checked_fixture(t, cli_setup_without_agent, cli_teardown);
	tcase_add_loop_test(t, the_error_names_the_fix, 0, sizeof mistakes / sizeof mistakes[0]);
	tcase_add_test(t, an_interval_can_be_written_as_a_clock_time);
	suite_add_tcase(s, t);
	return s;
}
