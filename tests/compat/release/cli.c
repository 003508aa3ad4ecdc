/* SPDX-License-Identifier: MIT */
/*
 * Replays the shell commands that record.py recorded for each release, with the current dtss, dtssd and dtss-agent on
 * the store that the release wrote. The exit status and stdout must be the same. An error message must still be printed,
 * but its wording is not compared.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include "compat/release/recorded.h"
#include "support/cli.h"

Suite *suite_release_cli(void);

static void replay(struct cluster *c, const json_t *line)
{
	const char *command = recorded_text(line, "command");
	const json_t *json = json_object_get(line, "json");
	struct cli_run run = { 0 };
	json_t *is;

	cli_shell(c, &run, command);
	is = json ? recorded_json_lines(run.out) : json_string(run.out);
	ck_assert_msg(run.status == json_integer_value(json_object_get(line, "status")) &&
			      recorded_same("", json ? json : json_object_get(line, "stdout"), is) &&
			      (run.err[0] || !json_object_get(line, "has_message")),
		      "%s: the exit status is %d, stdout\n%.1200s\nstderr\n%.400s\nbut recorded is\n%.1200s", command,
		      run.status, run.out, run.err, json_dumps(line, JSON_COMPACT));
	json_decref(is);
	cli_free(&run);
}

static void check_commands(const char *release)
{
	json_t *lines = recorded_load(release, "cli.jsonl"), *line;
	char command[512], path[4096];
	struct cluster c;
	size_t i;

	ck_assert_int_eq(setenv("RELEASE", release, 1), 0);
	ck_assert_int_eq(setenv("TZ", "UTC", 1), 0);
	cluster_open(&c, NULL);
	cluster_scheduler_kill(&c);
	(void)snprintf(
		command, sizeof command,
		"rm -rf %s/* && cat \"$RELEASE/store.db\" >%s/store.db && cat \"$RELEASE/dtssd.conf\" >%s/dtssd.conf",
		c.store, c.store, c.dir);
	ck_assert_int_eq(system(command), 0);
	cluster_scheduler_start(&c);
	(void)snprintf(path, sizeof path, "%s:/usr/bin:/bin", getenv("DTSS_BUILD"));
	(void)cluster_agent(&c, CLUSTER_SAME, "w", "--tags", "x,steps", "--slots", "2", "--path", path, NULL);
	cluster_agent_online(&c, "w");
	json_array_foreach (lines, i, line)
		replay(&c, line);
	cluster_close(&c);
	json_decref(lines);
}

START_TEST(commands_of_each_release_have_the_same_output)
{
	recorded_each("cli.jsonl", check_commands);
}
END_TEST

Suite *suite_release_cli(void)
{
	Suite *suite = suite_create("release/cli");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, commands_of_each_release_have_the_same_output);
	suite_add_tcase(suite, tcase);
	return suite;
}
