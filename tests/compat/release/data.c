/* SPDX-License-Identifier: MIT */
/*
 * Stored data opens for ever: the current programs read the single files that each release has left in tests/compat/data, and
 * run the work that waits in them. story/old_stores does the same for each kind of store and of file storage.
 */
#include <check.h>
#include <stdio.h>
#include "compat/release/http_replay.h"
#include "support/outside.h"

Suite *suite_release_data(void);

START_TEST(the_store_of_each_release_is_whole)
{
	glob_t releases;

	recorded_releases(&releases);
	for (size_t i = 0; i < releases.gl_pathc; i++)
		http_replay(releases.gl_pathv[i], releases.gl_pathv[i], 1);
	globfree(&releases);
}
END_TEST

/* Runs a script with each file of this name that a release has recorded. */
static void check_each(const char *script, const char *name)
{
	char command[512];

	(void)snprintf(command, sizeof command,
		       "cd \"$DTSS_SOURCE/tests/compat\" && for file in \"$PWD\"/data/*/%s; do "
		       "PYTHONPATH=$PYTHONPATH:$PWD/mixed python3 -B release/%s \"$file\" || exit; done",
		       name, script);
	outside_ok(command, "");
}

START_TEST(an_agent_runs_the_waiting_tasks_of_each_release)
{
	check_each("waiting.py", "store.db");
}
END_TEST

START_TEST(the_outbox_of_each_release_is_emptied)
{
	check_each("outbox.py", "outbox.sql");
}
END_TEST

START_TEST(a_marked_store_keeps_its_old_tasks_after_a_crash)
{
	check_each("marked.py check", "marked.tar.xz");
}
END_TEST

static void check_output(const char *name)
{
	char command[256];

	(void)snprintf(command, sizeof command, "sh \"$DTSS_SOURCE/tests/compat/release/programs.sh\" 'data/*/%s'",
		       name);
	outside_ok(command, "");
}

static const char *const queued[] = { "queued.py", "queued.go", "queued.cpp" };

START_TEST(the_queued_jobs_of_each_release_run)
{
	check_output(queued[_i]);
}
END_TEST

START_TEST(the_trace_of_each_release_replays)
{
	check_output("scheduler.trace");
}
END_TEST

Suite *suite_release_data(void)
{
	Suite *suite = suite_create("release/data");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 300); /* It compiles programs. */
	tcase_add_test(tcase, the_store_of_each_release_is_whole);
	tcase_add_test(tcase, an_agent_runs_the_waiting_tasks_of_each_release);
	tcase_add_test(tcase, the_outbox_of_each_release_is_emptied);
	tcase_add_test(tcase, a_marked_store_keeps_its_old_tasks_after_a_crash);
	tcase_add_loop_test(tcase, the_queued_jobs_of_each_release_run, 0, sizeof queued / sizeof queued[0]);
	tcase_add_test(tcase, the_trace_of_each_release_replays);
	suite_add_tcase(suite, tcase);
	return suite;
}
