/* SPDX-License-Identifier: MIT */
/*
 * Programs of the last release keep working: its recorded requests, commands and programs in tests/compat/last give the same
 * results with the current build.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "compat/release/http_replay.h"
#include "support/cli.h"
#include "support/outside.h"

Suite *suite_release_last(void);

/* Returns the directory of the data that the last release wrote, in a static buffer. */
static const char *last_data(void)
{
	static char path[512];
	glob_t releases;

	recorded_releases(&releases);
	(void)snprintf(path, sizeof path, "%s", releases.gl_pathv[releases.gl_pathc - 1]);
	globfree(&releases);
	return path;
}

START_TEST(requests_have_the_same_responses)
{
	const char *data = last_data();

	http_replay(recorded_path("last"), data, _i);
}
END_TEST

/* The exit status and stdout must be the same. An error message must still be printed, but its wording is not compared. */
static void replay_command(struct cluster *c, const json_t *line)
{
	const char *command = recorded_text(line, "command");
	const json_t *json = json_object_get(line, "json");
	struct cli_run done = { 0 };
	json_t *is;

	cli_shell(c, &done, command);
	is = json ? recorded_json_lines(done.out) : json_string(done.out);
	ck_assert_msg(done.status == json_integer_value(json_object_get(line, "status")) &&
			      recorded_same("", json ? json : json_object_get(line, "stdout"), is) &&
			      (done.err[0] || !json_object_get(line, "has_message")),
		      "%s: the exit status is %d, stdout\n%.1200s\nstderr\n%.400s\nbut recorded is\n%.1200s", command,
		      done.status, done.out, done.err, json_dumps(line, JSON_COMPACT));
	json_decref(is);
	cli_free(&done);
}

/* changed.jsonl has today's outcome of the commands that the upgrade notes break on purpose. */
static const json_t *expected_outcome(const json_t *changed, const json_t *line)
{
	for (size_t i = 0; i < json_array_size(changed); i++)
		if (json_equal(json_object_get(json_array_get(changed, i), "command"),
			       json_object_get(line, "command")))
			return json_array_get(changed, i);
	return line;
}

START_TEST(commands_have_the_same_output)
{
	json_t *lines = recorded_load(recorded_path("last"), "cli.jsonl"), *line;
	const int has_changes = access(recorded_path("last/changed.jsonl"), F_OK) == 0;
	json_t *changed = has_changes ? recorded_load(recorded_path("last"), "changed.jsonl") : NULL;
	char command[512], path[4096];
	struct cluster c;
	size_t i;

	ck_assert_int_eq(setenv("LAST", recorded_path("last"), 1), 0);
	ck_assert_int_eq(setenv("DATA", last_data(), 1), 0);
	ck_assert_int_eq(setenv("TZ", "UTC", 1), 0);
	cluster_open(&c, NULL);
	cluster_scheduler_kill(&c);
	(void)snprintf(command, sizeof command,
		       "rm -rf %s/* && cat \"$DATA/store.db\" >%s/store.db && cat \"$DATA/dtssd.conf\" >%s/dtssd.conf",
		       c.store, c.store, c.dir);
	ck_assert_int_eq(system(command), 0);
	cluster_scheduler_start(&c);
	(void)snprintf(path, sizeof path, "%s:/usr/bin:/bin", getenv("DTSS_BUILD"));
	(void)cluster_agent(&c, CLUSTER_SAME, "w", "--tags", "x,steps", "--slots", "2", "--path", path, NULL);
	cluster_agent_online(&c, "w");
	json_array_foreach (lines, i, line)
		replay_command(&c, expected_outcome(changed, line));
	cluster_close(&c);
	json_decref(changed);
	json_decref(lines);
}
END_TEST

/* Each pattern is a test of its own, so that they run side by side. */
static const char *const files[] = { "facts.txt", "proto", "program*.c", "program*.cpp", "program*.go", "program*.py" };

START_TEST(programs_have_the_same_output)
{
	char command[256];

	(void)snprintf(command, sizeof command, "sh \"$DTSS_SOURCE/tests/compat/release/programs.sh\" 'last/%s'",
		       files[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_release_last(void)
{
	Suite *suite = suite_create("release/last");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 300); /* It compiles programs. */
	tcase_add_loop_test(tcase, requests_have_the_same_responses, 0, 2);
	tcase_add_test(tcase, commands_have_the_same_output);
	tcase_add_loop_test(tcase, programs_have_the_same_output, 0, sizeof files / sizeof files[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
