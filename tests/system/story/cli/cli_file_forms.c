/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/files.h"
#include "support/fixture/script.h"

Suite *suite_story_cli_file_forms(void);

/* Crontabs, command lists, JSON Lines and dtssd.conf as editors, word processors and Windows save them. */

#define BOM "\357\273\277"
#define NBSP "\302\240"
#define ZWSP "\342\200\213"
#define OPEN "\342\200\234"
#define CLOSE "\342\200\235"
#define DASH "\342\200\223"

static char path[128];

enum { CRONTAB, LINES, JSONL };

/* Each command prints the arguments that the scheduler received. */
static const char *const commands[] = {
	[CRONTAB] = "dtss schedule import --prune file >&2 && dtss schedule ls --json | grep -o '\"argv[^]]*'",
	[LINES] = "ids=$(dtss submit --lines file) && dtss show --json $ids | grep -o '\"argv[^]]*'",
	[JSONL] = "ids=$(dtss submit -f file) && dtss show --json $ids | grep -o '\"argv[^]]*'",
};

#define TASK "{\"argv\": [\"/bin/sh\", \"-c\", \"ls -l\"]}"

static const struct {
	int format;
	const char *text;
	const char *error; /* NULL: it gives the command "ls -l" */
} forms[] = {
	{ CRONTAB, BOM "# a\r\n\r\n0\t3\t*\tJAN\tmon\tls -l \r\n", NULL },
	{ CRONTAB, "A=1\r" NBSP "@DAILY ls -l" NBSP "\r", NULL },
	{ CRONTAB, "0" NBSP "3" NBSP "* * * ls -l\n", "file:1: unexpected no-break space (U+00A0)" },
	{ CRONTAB, "0 3 * * 1" DASH "5 ls -l\n", "file:1: unexpected typographic dash (U+2013)" },
	{ CRONTAB, "\nCRON_TZ" ZWSP "=Asia/Tokyo\n", "file:2: unexpected zero-width space (U+200B)" },
	{ CRONTAB, "A=" OPEN "b" CLOSE "\n", "file:1: unexpected typographic quote (U+201C)" },
	{ CRONTAB, "@daily ls" NBSP "-l\n", "file:1: the command contains an unquoted no-break space" },
	{ CRONTAB, "@daily ls caf\351\n", "file:1: invalid UTF-8 or a NUL byte; save the file as UTF-8" },
	{ LINES, BOM "# a\r\n\r\nls -l\r\n", NULL },
	{ LINES, "# joined\r" BOM NBSP "ls -l", NULL },
	{ LINES, "true\nrm " OPEN "a b" CLOSE "\n", "line 2: the command contains an unquoted typographic quote" },
	{ LINES, "ls " DASH "l\n", "line 1: the command contains an unquoted typographic dash" },
	{ LINES, "ls" NBSP "-l\n", "line 1: the command contains an unquoted no-break space" },
	{ LINES, "ls \\\r\n -a \\ \r\n -l\r\n", "line 2: a blank follows the final backslash" },
	{ LINES, "ls -l\r\n\032", "line 2: the command contains an unquoted DOS end-of-file character" },
	{ JSONL, BOM "\t" TASK NBSP "\r\n\r\n", NULL },
	{ JSONL, TASK "\r\n{\"argv\":" NBSP "[\"ls\"]}", "line 2: invalid JSON: unexpected no-break space (U+00A0)" },
	{ JSONL, TASK "\r{" OPEN "argv" CLOSE ": []}", "line 2: invalid JSON: unexpected typographic quote (U+201C)" },
	{ JSONL, "{\"ARGV\": [\"ls\"]}", "ARGV" },
};

static void open_all(void)
{
	cluster_open(&c, NULL);
	cluster_path(&c, "file", path);
}

static void assert_rejected(const char *script, const char *error)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == 1 && strstr(run.err, error), "expected \"%s\", got %d: %s", error, run.status,
		      run.err);
}

START_TEST(a_file_gives_the_clean_result_or_names_the_cause)
{
	for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
		write_bytes(path, forms[i].text, strlen(forms[i].text));
		if (forms[i].error) {
			assert_rejected(commands[forms[i].format], forms[i].error);
			continue;
		}
		cli_shell(&c, &run, commands[forms[i].format]);
		ck_assert_msg(strcmp(run.out, "\"argv\":[\"/bin/sh\",\"-c\",\"ls -l\"\n") == 0, "form %zu: %s%s", i,
			      run.out, run.err);
	}
	write_bytes(path, "\377\376l\0s\0\r\0\n\0", 10);
	for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
		assert_rejected(commands[i], "file:1: invalid UTF-8 or a NUL byte; save the file as UTF-8");
	expect("dtss ls | wc -l", "3\n");
}
END_TEST

START_TEST(quoted_typography_and_continued_lines_are_kept)
{
	static const char text[] = "echo '" OPEN "a" NBSP "b" CLOSE "' \\\r\n\\\r\n1" DASH "2 # " OPEN "\r\n";

	write_bytes(path, text, strlen(text));
	expect(commands[LINES], "\"argv\":[\"/bin/sh\",\"-c\",\"echo '" OPEN "a" NBSP "b" CLOSE "' \\\\\\n\\\\\\n1" DASH
				"2 # " OPEN "\"\n");
}
END_TEST

START_TEST(a_configuration_names_the_character)
{
	static const char *const settings[][2] = {
		{ "hosts = a," NBSP "b\n", ":1: hosts: unexpected no-break space (U+00A0)" },
		{ "\r\nkeep = queue=" OPEN "a" CLOSE " 9d\r\n", ":2: keep: unexpected typographic quote (U+201C)" },
		{ "keep = queue=\"a\" 9d\n", ":1: keep: expected a queue name without quotes" },
		{ "lease" ZWSP "_ms = 5000\n", "unexpected zero-width space (U+200B)" },
	};

	for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
		write_bytes(path, settings[i][0], strlen(settings[i][0]));
		assert_rejected(
			"timeout 20 dtssd --config file --listen 127.0.0.1:0 --store memory --trace off; test $? != 2",
			settings[i][1]);
	}
}
END_TEST

START_TEST(input_beyond_a_limit_is_rejected_with_the_limit)
{
	static const char *const inputs[][2] = {
		{ "yes true | head -n 1000001 | dtss submit --lines -",
		  "line 1000001: a file can have at most 1000000" },
		{ "yes '{}' | head -n 1000001 | dtss submit -f -", "line 1000001: a file can have at most 1000000" },
		{ "(echo [; yes '{},' | head -n 10000; echo '{}]') | dtss submit -f -", "at most 10000 tasks" },
		{ "printf '{\"name\": \"%09000000d\"}' 0 | dtss submit -f -", "line 1: too long: the limit is" },
		{ "printf 'echo %09000000d' 0 | dtss submit --lines -", "line 1: too long: the limit is" },
		{ "(echo '{\"a\": 1'; yes '{\"name\": \"x\"}' | head -n 900000) | dtss submit -f -",
		  "line 2: invalid JSON" },
		{ "truncate -s 300M file; dtss submit --lines file", "limit of 268435456 bytes (256 MiB)" },
		{ "yes '# a' | dtss schedule import -", "limit of 1048576 bytes (1 MiB)" },
		{ "yes '@daily x' | head -n 100001 | dtss schedule import -", "the limit is 100000 schedules" },
		{ "seq 1025 | sed 's/.*/V&=1/' | dtss schedule import -", "-:1025: a crontab can set at most 1024" },
	};

	for (size_t i = 0; i < sizeof inputs / sizeof inputs[0]; i++)
		assert_rejected(inputs[i][0], inputs[i][1]);
	expect("dtss ls; dtss schedule ls", "");
}
END_TEST

Suite *suite_story_cli_file_forms(void)
{
	Suite *suite = suite_create("story/cli_file_forms");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, open_all, cli_teardown);
	tcase_add_test(tcase, a_file_gives_the_clean_result_or_names_the_cause);
	tcase_add_test(tcase, quoted_typography_and_continued_lines_are_kept);
	tcase_add_test(tcase, a_configuration_names_the_character);
	tcase_add_test(tcase, input_beyond_a_limit_is_rejected_with_the_limit);
	suite_add_tcase(suite, tcase);
	return suite;
}
