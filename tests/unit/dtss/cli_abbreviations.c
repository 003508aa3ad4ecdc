/* SPDX-License-Identifier: MIT */
/* An abbreviated option that a recorded release accepted must still mean the same option. */
#include <check.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/base/cli.h"

Suite *suite_unit_cli_abbreviations(void);

#define RECORDED_MAX 4096
#define RELEASE_FIRST 6 /* Options record their release only since then. */

static struct {
	char command[32], option[32];
} recorded[RECORDED_MAX];
static size_t recorded_count;
static const char *parsed;

/* Returns 6 for a text that starts with "0.6.0". */
static long release_of(const char *version)
{
	ck_assert_msg(strncmp(version, "0.", strlen("0.")) == 0, "expected a version: %s", version);
	return strtol(version + strlen("0."), NULL, 10);
}

/*
 * Reads the options of a release, which are those that it or an earlier release added.
 * The lines have the form "0.2.0 dtss schedule add --cron VALUE". Those of short options are skipped.
 */
static void read_facts(const char *path, long release)
{
	FILE *file = fopen(path, "r");
	char line[512];

	ck_assert_ptr_nonnull(file);
	for (recorded_count = 0; fgets(line, sizeof line, file);) {
		const char *fact = line + strcspn(line, " "), *dashes = strstr(fact, " --"), *command;

		if (release_of(line) > release || strncmp(fact, " dtss ", strlen(" dtss ")) != 0)
			continue;
		if (!dashes || strstr(fact, " is --"))
			continue;
		command = fact + strlen(" dtss ");
		ck_assert_uint_lt(recorded_count, RECORDED_MAX);
		snprintf(recorded[recorded_count].command, sizeof recorded[0].command, "%.*s",
			 dashes > command ? (int)(dashes - command) : 0, command);
		ck_assert_int_eq(sscanf(dashes, " --%31s", recorded[recorded_count].option), 1);
		recorded_count++;
	}
	ck_assert_int_eq(fclose(file), 0);
}

/* Returns 1 if the first len letters of a recorded option selected it in that release. */
static int was_accepted(size_t which, size_t len)
{
	for (size_t i = 0; recorded[which].option[len] && i < recorded_count; i++)
		if (i != which && strcmp(recorded[i].command, recorded[which].command) == 0 &&
		    strncmp(recorded[i].option, recorded[which].option, len) == 0)
			return 0;
	return 1;
}

static const char *note_option(const struct option_arg *arg)
{
	parsed = arg->def->name;
	return NULL;
}

/* Returns the name of the option that the word selects today, or "". */
static const char *meaning(const char *command, const char *word)
{
	static struct cli cli;
	struct option_def defs[COMMAND_OPTIONS_MAX];
	const struct options o = {
		"dtss",      "",         "", defs, command_options(command_find(command), defs), .set = note_option,
		.ctx = &cli, .brief = ""
	};
	char *argv[] = { (char *)"dtss", (char *)word, (char *)"x", NULL }; /* x is a value or an operand. */

	parsed = "";
	return options_parse(&o, 3, argv) == -1 ? "help" : parsed;
}

static size_t check_release(const char *path, long release)
{
	size_t count = 0;

	read_facts(path, release);
	for (size_t i = 0; i < recorded_count; i++) {
		const char *command = recorded[i].command, *option = recorded[i].option;

		/* --version would print, and takes the same path as --help. */
		for (size_t len = 1; len <= strlen(option) && strcmp(option, "version") != 0; len++) {
			char word[40];

			if (!was_accepted(i, len))
				continue;
			snprintf(word, sizeof word, "--%.*s", (int)len, option);
			ck_assert_msg(strcmp(meaning(command, word), option) == 0,
				      "in 0.%ld, dtss %s %s meant --%s; set .release in the row of the new option",
				      release, command, word, option);
			count++;
		}
	}
	return count;
}

START_TEST(released_abbreviations_keep_their_meaning)
{
	const char *source = getenv("DTSS_SOURCE");
	char pattern[4096], path[4096];
	size_t count = 0;
	glob_t found;

	snprintf(path, sizeof path, "%s/tests/compat/release/facts.txt", source ? source : ".");
	snprintf(pattern, sizeof pattern, "%s/tests/compat/release/0.*", source ? source : ".");
	ck_assert_int_eq(glob(pattern, 0, NULL, &found), 0);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const long release = release_of(strrchr(found.gl_pathv[i], '/') + 1);

		if (release >= RELEASE_FIRST)
			count += check_release(path, release);
	}
	globfree(&found);
	ck_assert_uint_gt(count, 5000);
}
END_TEST

START_TEST(a_new_option_has_the_abbreviations_that_are_left)
{
	ck_assert_str_eq(meaning("ls", "--ar=1"), "array");
	ck_assert_str_eq(meaning("ls", "--arg=1"), "arg");
	ck_assert_str_eq(meaning("ls", "--e"), "error");
	ck_assert_str_eq(meaning("retry", "--m"), "mine");
	ck_assert_str_eq(meaning("retry", "--me"), "mem");
	ck_assert_str_eq(meaning("retry", "--set"), "set");
	ck_assert_str_eq(meaning("retry", "--set-"), "set-args");
}
END_TEST

Suite *suite_unit_cli_abbreviations(void)
{
	Suite *suite = suite_create("unit/cli_abbreviations");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, released_abbreviations_keep_their_meaning);
	tcase_add_test(tcase, a_new_option_has_the_abbreviations_that_are_left);
	suite_add_tcase(suite, tcase);
	return suite;
}
