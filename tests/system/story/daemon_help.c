/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/options.h"
#include "support/dtssd.h"

/* The help of dtssd and dtss-agent: every option is in a group, and the examples work. */

Suite *suite_story_daemon_help(void);

#define TEXT_MAX 16384
#define EXAMPLES "\nExamples:\n"

static const struct {
	const char *program;
	const char *first_group;
} daemons[] = { { "dtssd", "\nNetwork and access:\n  --listen " }, { "dtss-agent", "\nConnection:\n  --server " } };

static void output_of(const char *command, char text[TEXT_MAX])
{
	FILE *f = popen(command, "r");

	ck_assert_ptr_nonnull(f);
	text[fread(text, 1, TEXT_MAX - 1, f)] = '\0';
	ck_assert_msg(pclose(f) == 0, "%s: %s", command, text);
}

static void help_of(const char *program, char text[TEXT_MAX])
{
	char command[1024];

	snprintf(command, sizeof command, "'%s' --help", program_path(program));
	output_of(command, text);
}

START_TEST(every_option_is_in_a_group)
{
	char help[TEXT_MAX], *rest = help, *line;

	help_of(daemons[_i].program, help);
	ck_assert_ptr_nonnull(strstr(help, daemons[_i].first_group));
	ck_assert_ptr_nonnull(strstr(help, "\nOther options:\n  --version "));
	while ((line = strsep(&rest, "\n")))
		ck_assert_msg(strlen(line) <= OPTIONS_HELP_WIDTH, "line too long: %s", line);
}
END_TEST

/*
 * Runs one example in dir until the daemon prints its first sign of success, then stops it. The last occurrence of an option
 * wins, so the options in more keep the daemon on loopback and inside dir.
 */
static void example_starts(const char *dir, const char *program, const char *example, const char *more,
			   const char *success)
{
	char command[TEXT_MAX], text[TEXT_MAX];

	snprintf(command, sizeof command,
		 "cd '%s' && : >log && { '%s' %s %s >log 2>&1 & } && "
		 "while kill -0 $! && ! grep -q '%s' log; do sleep 0.02; done; kill $!; wait $!; cat log",
		 dir, program_path(program), example, more, success);
	output_of(command, text);
	ck_assert_msg(strstr(text, success) != NULL, "%s %s: %s", program, example, text);
}

/* Runs the examples of a program in order, and returns how many of them start the program. */
static int examples_run(const char *dir, const char *program, const char *more, const char *success)
{
	char help[TEXT_MAX], command[TEXT_MAX], text[TEXT_MAX], *rest, *line;
	size_t len = strlen(program);
	int count = 0;

	help_of(program, help);
	rest = strstr(help, EXAMPLES);
	ck_assert_ptr_nonnull(rest);
	*strstr(rest, "\n\n") = '\0';
	while ((line = strsep(&rest, "\n"))) {
		line += strspn(line, " ");
		if (strncmp(line, program, len) == 0 && line[len] == ' ') {
			example_starts(dir, program, line + len, more, success);
			count++;
		} else if (line[0] == '(') {
			snprintf(command, sizeof command, "cd '%s' && %s", dir, line);
			output_of(command, text);
		}
	}
	return count;
}

/* The agent's example uses the token file that the scheduler's example creates. */
START_TEST(the_examples_work)
{
	struct dtssd_run run;
	char more[256];

	dtssd_start(&run, NULL);
	ck_assert_int_eq(examples_run(run.dir, "dtssd", "--listen 127.0.0.1:0", "listening on"), 2);
	snprintf(more, sizeof more, "--server %s --work-dir work --allow-root", run.url);
	ck_assert_int_eq(examples_run(run.dir, "dtss-agent", more, "registered with the scheduler"), 2);
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	dtssd_clean(&run);
}
END_TEST

Suite *suite_story_daemon_help(void)
{
	Suite *suite = suite_create("story/daemon_help");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, every_option_is_in_a_group, 0, sizeof daemons / sizeof daemons[0]);
	tcase_add_test(tcase, the_examples_work);
	suite_add_tcase(suite, tcase);
	return suite;
}
