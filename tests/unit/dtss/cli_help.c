/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include "dtss/help.h"
#include "support/dtssd.h"

Suite *suite_unit_cli_help(void);

static char output[32768];

/* Runs dtss, stores its stdout and stderr in output, and returns its exit status. */
static int dtss(const char *arguments, const char *more)
{
	char line[PATH_LEN_MAX];
	FILE *f;

	snprintf(line, sizeof line, "'%s' %s %s 2>&1", program_path("dtss"), arguments, more);
	f = popen(line, "r");
	ck_assert_ptr_nonnull(f);
	output[fread(output, 1, sizeof output - 1, f)] = '\0';
	return WEXITSTATUS(pclose(f));
}

/* Returns the heading above the first line of output that starts with the text. */
static const char *heading_of(const char *text)
{
	static char heading[128];
	const char *line;
	char start[64];

	snprintf(start, sizeof start, "\n  %s", text);
	line = strstr(output, start);
	ck_assert_msg(line != NULL, "no line starts with \"%s\"", text);
	while (line > output && strncmp(line, "\n\n", 2) != 0)
		line--;
	snprintf(heading, sizeof heading, "%.*s", (int)strcspn(line + 2, "\n"), line + 2);
	return heading;
}

static int has_option(const struct command *command, const char *word)
{
	struct option_def defs[COMMAND_OPTIONS_MAX];
	size_t count = command_options(command, defs);
	char mark[8];

	snprintf(mark, sizeof mark, "(%.2s)", word);
	for (size_t i = 0; i < count; i++)
		if (word[1] == '-' ? strcmp(defs[i].name, word + 2) == 0 : strstr(defs[i].help, mark) != NULL)
			return 1;
	return 0;
}

/* Checks the dtss call that starts at text, which follows "dtss ", and returns its command. */
static const struct command *check_call(const char *text)
{
	const struct command *command;
	char call[256], name[64], *rest = call, *word;
	const char *before = "";
	int quoted = 0;

	snprintf(call, sizeof call, "%.*s", (int)strcspn(text, "|)\n"), text);
	snprintf(name, sizeof name, "%s", strsep(&rest, " "));
	if (rest && (!command_find(name) || strncmp(text, "workers forget ", 15) == 0))
		snprintf(name + strlen(name), sizeof name - strlen(name), " %s", strsep(&rest, " "));
	command = command_find(name);
	ck_assert_msg(command != NULL, "an example uses the unknown command %s", name);
	for (; (word = strsep(&rest, " ")) && strcmp(word, "--") != 0; before = word) {
		if (strcmp(word, "\"$(dtss") == 0)
			break; /* The rest is another call. */
		for (const char *c = word; *c; c++)
			quoted ^= *c == '\'';
		if (!quoted && word[0] == '-' && word[1] && strcmp(before, "--sort") != 0)
			ck_assert_msg(has_option(command, word), "dtss %s has no option %s", name, word);
	}
	return command;
}

START_TEST(the_overview_lists_each_command_once_under_its_topic)
{
	static const char *const topics[][2] = {
		{ "run ", "Run:" },         { "why ", "Inspect:" },
		{ "retry ", "Control:" },   { "cron next ", "Schedules:" },
		{ "graph ", "Workflows:" }, { "drain ", "Cluster:" },
	};

	ck_assert_int_eq(dtss("help", "--all"), 0);
	for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++)
		ck_assert_str_eq(heading_of(topics[i][0]), topics[i][1]);
	ck_assert_uint_le(command_count, COMMANDS_MAX);
	for (size_t i = 0; i < command_count; i++) {
		const char *line;
		char start[64];

		snprintf(start, sizeof start, "\n  %s  ", commands[i].name);
		line = strstr(output, start);
		ck_assert_msg(line != NULL, "%s is not listed", commands[i].name);
		ck_assert_msg(!strstr(line + 1, start), "%s is listed twice", commands[i].name);
	}
}
END_TEST

START_TEST(the_short_help_and_a_prompt_fit_on_one_screen)
{
	int lines = 0;

	ck_assert_int_eq(dtss("--help", ""), 0);
	ck_assert_ptr_nonnull(strstr(output, "dtss help --all"));
	for (char *rest = output, *line; (line = strsep(&rest, "\n")); lines++)
		ck_assert_msg(strlen(line) <= 80, "too long: %s", line);
	ck_assert_int_le(lines, 24);
}
END_TEST

START_TEST(options_are_grouped_by_purpose)
{
	ck_assert_int_eq(dtss("submit", "--help"), 0);
	ck_assert_str_eq(heading_of("-f, --file FILE "), "Tasks from a file:");
	ck_assert_str_eq(heading_of("--retries "), "Common options:");
	ck_assert_str_eq(heading_of("--url "), "Connection:");
	ck_assert_ptr_null(strstr(output, "Triggers:"));
	ck_assert_int_eq(dtss("help", "schedule add"), 0);
	ck_assert_str_eq(heading_of("--on-file "), "Triggers:");
	for (size_t i = 0; i < command_count; i++) {
		ck_assert_int_eq(dtss(commands[i].name, "--help"), 0);
		ck_assert_msg(strstr(output, "\nOther options:\n  --version "), "dtss %s has an option without a group",
			      commands[i].name);
	}
}
END_TEST

/* Completion and the release checks take every line that starts with a dash for an option. */
START_TEST(help_is_wrapped_and_only_options_start_with_a_dash)
{
	for (size_t i = 0; i <= command_count; i++) {
		ck_assert_int_eq(dtss("help", i < command_count ? commands[i].name : "--all"), 0);
		for (char *rest = output, *line; (line = strsep(&rest, "\n"));) {
			size_t indent = strspn(line, " ");

			ck_assert_msg(strlen(line) <= OPTIONS_HELP_WIDTH, "too long: %s", line);
			ck_assert_msg(line[indent] != '-' || indent == 2, "looks like an option: %s", line);
		}
	}
}
END_TEST

START_TEST(each_command_starts_its_help_with_an_example_whose_options_exist)
{
	for (size_t i = 0; i < command_count; i++) {
		const char *at;
		int uses = 0;

		ck_assert_int_eq(dtss(commands[i].name, "--help"), 0);
		at = strstr(output, "\n\nExamples:\n");
		ck_assert_msg(at && at == strstr(output, "\n\n"), "dtss %s does not start with examples",
			      commands[i].name);
		for (const struct option_example *e = help_examples_for(&commands[i]); e->text; e++)
			for (at = e->command; (at = strstr(at, "dtss ")); at++)
				uses += check_call(at + strlen("dtss ")) == &commands[i];
		ck_assert_msg(uses > 0, "no example uses dtss %s", commands[i].name);
	}
}
END_TEST

START_TEST(an_unknown_word_gets_a_suggestion)
{
	static const char *const cases[][2] = {
		{ "sumbit", "dtss: unknown command sumbit (did you mean submit?); try dtss --help\n" },
		{ "shedule ls", "unknown command shedule (did you mean schedule?)" },
		{ "crontab", "unknown command crontab (did you mean schedule?)" },
		{ "backfill", "unknown command backfill (did you mean schedule backfill?)" },
		{ "pause", "unknown command pause (did you mean hold?)" },
		{ "pause mail", "for a queue, use dtss queue pause QUEUE" },
		{ "resume mail", "(did you mean release?); for a queue, use dtss queue resume QUEUE" },
		{ "uncor", "unknown command uncor (did you mean uncordon?)" },
		{ "sched", "unknown command sched (did you mean schedule?)" },
		{ "sub", "unknown command sub (did you mean submit?)" },
		{ "help wokers", "unknown command wokers (did you mean workers?)" },
		{ "schedule improt", "unknown command schedule improt (did you mean schedule import?)" },
		{ "schedule back", "unknown command schedule back (did you mean schedule backfill?)" },
		{ "group", "group needs a subcommand: ls, close;" },
		{ "ls --sate x", "dtss ls: unknown option --sate (did you mean --state?); try dtss ls --help\n" },
		{ "ls --hlep", "unknown option --hlep (did you mean --help?)" },
		{ "submit --notify x", "option --notify is ambiguous (it matches --notify-run, --notify-on); try" },
		{ "ls --ar=secret", "dtss ls: option --ar is ambiguous (it matches --arg, --array); try" },
		{ "submit --max 1", "option --max is ambiguous (it matches --max-active, --max-failed" },
		{ "version", "(did you mean --version?)" },
		{ "clean", "(did you mean rm?)" },
		{ "frobnicate", "unknown command frobnicate; try" },
		{ "schedule xyz", "unknown command schedule xyz; try" },
		{ "ls -a", "unknown option -a; try" },
		{ "cancel -a", "(did you mean --all?)" },
		{ "submit -j2", "unknown option -j2 (did you mean --max-active?)" },
		{ "ls --json=1", "--json does not take a value" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		ck_assert_int_eq(dtss(cases[i][0], ""), CLI_USAGE);
		ck_assert_msg(strstr(output, cases[i][1]), "dtss %s printed: %s", cases[i][0], output);
	}
}
END_TEST

Suite *suite_unit_cli_help(void)
{
	Suite *suite = suite_create("unit/cli_help");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, the_overview_lists_each_command_once_under_its_topic);
	tcase_add_test(tcase, the_short_help_and_a_prompt_fit_on_one_screen);
	tcase_add_test(tcase, options_are_grouped_by_purpose);
	tcase_add_test(tcase, help_is_wrapped_and_only_options_start_with_a_dash);
	tcase_add_test(tcase, each_command_starts_its_help_with_an_example_whose_options_exist);
	tcase_add_test(tcase, an_unknown_word_gets_a_suggestion);
	suite_add_tcase(suite, tcase);
	return suite;
}
