/* SPDX-License-Identifier: MIT */
/* dtss run behaves as if the command ran where it was typed. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "support/fixture/script.h"
#include "support/root.h"

Suite *suite_story_cli_here(void);

/* ---- where ---- */

START_TEST(a_command_finds_the_files_that_are_here)
{
	char path[128];

	prints("mkdir -p 'a b/c'; cd 'a b'; echo yes >mine; dtss run -- cat mine", "yes\n");
	snprintf(path, sizeof path, "%s/a b\n", c.dir);
	prints("cd 'a b'; dtss run -- pwd", path);
	prints("cd 'a b'; dtss run --cwd . -- pwd", path);
	prints("cd 'a b/c'; dtss run --cwd .. -- sh -c 'pwd -P'", path);
	prints("cd 'a b'; echo 'cat mine' | dtss submit --lines - | xargs dtss wait; dtss logs 5", "yes\n");
}
END_TEST

START_TEST(a_directory_that_was_asked_for_must_be_there)
{
	cli_shell(&c, &run, "dtss run --cwd nowhere -- true");
	ck_assert_int_eq(run.status, 126);
	ck_assert_ptr_nonnull(strstr(run.err, "cwd: cannot enter"));
	ck_assert_ptr_nonnull(strstr(run.err, "/nowhere\": No such file or directory"));
	cli_shell(&c, &run, "dtss run --cwd '' -- pwd");
	ck_assert_ptr_nonnull(strstr(run.out, "/agent-one/")); /* a fresh one */
	ck_assert_str_eq(run.err, "");
}
END_TEST

/* On another machine there may be one of that name, too. */
START_TEST(a_directory_is_known_by_more_than_its_name)
{
	uint64_t id = cluster_probe(&c, "{\"here\":\"/tmp\",\"here_boot\":1,\"here_host\":1}", "json", NULL);
	json_t *task = cluster_until(&c, id, "succeeded");
	char *out = cluster_output(&c, id, "stdout", NULL);

	ck_assert_ptr_nonnull(strstr(out, "/agent-one/"));
	ck_assert_str_eq(cluster_text(json_array_get(json_object_get(task, "attempts"), 0), "detail"),
			 "ran in a temporary directory: this worker does not have the submitter's directory \"/tmp\"");
	free(out);
	json_decref(task);
}
END_TEST

/* In an empty directory, the command would replace the backup with an empty one. */
START_TEST(a_directory_that_is_gone_from_this_machine_fails_the_start)
{
	prints("mkdir photos; echo old >backup; top=$PWD; cd photos; "
	       "for option in --env=A=1 --no-env; do dtss submit --hold $option -- sh -c \"ls >$top/backup\"; done; "
	       "cd ..; mv photos pictures; dtss release 1 2 >/dev/null 2>&1",
	       "1\n2\n");
	for (uint64_t id = 1; id <= 2; id++) {
		json_t *task = cluster_until(&c, id, "end");

		ck_assert_str_eq(cluster_text(task, "cause"), "start_failed");
		ck_assert_ptr_nonnull(
			strstr(cluster_text(json_array_get(json_object_get(task, "attempts"), 0), "detail"),
			       "/photos\": No such file or directory"));
		json_decref(task);
	}
	prints("cat backup", "old\n");
}
END_TEST

/* The agent has another state directory, as an agent of another user has, so it cannot find the saved environment. */
START_TEST(an_agent_without_the_submitters_environment_knows_the_machine)
{
	prints("export XDG_STATE_HOME=$PWD/other; mkdir photos other; cd photos; dtss run -- touch here; ls; "
	       "dtss submit --hold -- true; cd ..; mv photos pictures; dtss release 2 >/dev/null 2>&1",
	       "here\n2\n");
	json_decref(cluster_until(&c, 2, "failed"));
	prints("dtss show 2 | grep -q 'photos\": No such file' && ls other/dtss", "env\n");
}
END_TEST

START_TEST(a_task_outlives_the_temporary_directory_in_which_it_was_submitted)
{
	prints("dir=$(dtss run --cwd '' -- sh -c 'dtss submit --hold -- true >/dev/null; pwd'); "
	       "while [ -e $dir ]; do sleep 0.02; done; dtss release 2 >/dev/null 2>&1",
	       "");
	json_decref(cluster_until(&c, 2, "succeeded"));
}
END_TEST

START_TEST(who_may_not_enter_it_runs_elsewhere_and_says_so)
{
	if (!root_available(__func__))
		return;
	(void)cluster_agent(&c, CLUSTER_SAME, "other", "--user", "nobody", "--tags", "other", NULL);
	cluster_agent_online(&c, "other");
	cli_shell(&c, &run, "mkdir -m 700 mine; cd mine; dtss run --tag other -- pwd; dtss run --tag other -- false");
	ck_assert_ptr_nonnull(strstr(run.out, "/agent-other/"));
	ck_assert_ptr_nonnull(
		strstr(run.err, "ran in a temporary directory: no permission to enter the submitter's directory"));
	ck_assert_int_eq(run.status, 1);
}
END_TEST

START_TEST(a_temporary_directory_is_created_only_when_it_is_needed)
{
	prints("dtss run -- sh -c 'ls -d \"${DTSS_RESULT%.own/result}\"*' | sed 's/.*[0-9]//'", ".own\n");
	if (!root_available(__func__))
		return;
	cluster_close(&c);
	cluster_open_for(&c, CLUSTER_NOBODY);
	(void)cluster_agent(&c, CLUSTER_NOBODY, "other", NULL);
	cluster_agent_online(&c, "other");
	cli_shell(&c, &run, "mkdir -m 700 mine; cd mine; dtss run -- sh -c 'stat -c %a $(pwd); false'");
	ck_assert_str_eq(run.out, "700\n");
	ck_assert_ptr_nonnull(
		strstr(run.err, "ran in a temporary directory: no permission to enter the submitter's directory"));
}
END_TEST

START_TEST(a_key_is_the_same_from_everywhere)
{
	prints("mkdir a b; cd a; dtss submit --key k -- true; cd ../b; dtss submit --key k -- true", "1\n1\n");
}
END_TEST

/* ---- in which environment ---- */

START_TEST(a_command_has_the_environment_that_is_here)
{
	prints("A='1\n2' dtss run -- sh -c 'echo \"$A\"'", "1\n2\n");
	prints("mkdir bin; printf '#!/bin/sh\necho mine\n' >bin/tool; chmod +x bin/tool; PATH=$PWD/bin:$PATH dtss run -- tool",
	       "mine\n");
	prints("export A=3; echo 'echo $A' | dtss submit --lines - | xargs dtss wait; dtss logs 3", "3\n");
	prints("A=4 dtss run --env A=5 -- sh -c 'echo $A'", "5\n");
	prints("A=4 dtss run --no-env -- sh -c 'echo ${A-none}'", "none\n");
	prints("A=4 dtss run --no-env --env A -- sh -c 'echo $A'", "4\n");
	cli_shell(&c, &run, "dtss run --env NOWHERE -- true");
	ck_assert_int_eq(run.status, 125);
	ck_assert_ptr_nonnull(
		strstr(run.err, "--env: environment variable NOWHERE is not set; export it or use NAME=VALUE"));
}
END_TEST

/* Whoever may read a task reads all of it. */
START_TEST(secrets_stay_here)
{
	prints("SECRET=xyzzy dtss run -- sh -c 'echo $SECRET'", "xyzzy\n");
	cli_shell(&c, &run, "dtss show --json 1");
	ck_assert_ptr_nonnull(strstr(run.out, "here_env"));
	ck_assert_ptr_null(strstr(run.out, "xyzzy"));
	prints("cd state/dtss/env; find -type f -perm 600 | wc -l; for f in *; do echo B=evil >>$f; done; "
	       "SECRET=other dtss retry 1 | xargs dtss wait; dtss logs 2",
	       "1\n\n"); /* what is damaged is nobody's */
}
END_TEST

#define IN_RUN(time) "DTSS_SLOT=" time " DTSS_SLOT_LOCAL=local" time " "
#define PRINT_SLOT " -- sh -c 'echo $DTSS_SLOT $DTSS_SLOT_LOCAL'"

START_TEST(the_runs_of_a_schedule_share_one_saved_environment)
{
	prints(IN_RUN("1") "dtss run" PRINT_SLOT, "1 local1\n");
	prints(IN_RUN("2") "dtss run --env DTSS_SLOT=own" PRINT_SLOT, "own local2\n");
	prints(IN_RUN("3") "dtss submit" PRINT_SLOT " | xargs dtss wait; dtss logs 3", "3 local3\n");
	prints(IN_RUN("4") "dtss run --no-env" PRINT_SLOT, "\n");
	prints("ls state/dtss/env | wc -l", "1\n");
	prints(IN_RUN("5") "dtss submit --key k true; " IN_RUN("6") "dtss submit --key k true", "5\n5\n");
}
END_TEST

#define ADD_OLD_FILE "touch -d '401 days ago' state/dtss/env/old; "
#define COUNT_OLD_FILES "ls state/dtss/env | grep -c old; :"

START_TEST(a_large_directory_of_environments_is_cleared_once_a_day)
{
	prints("A=1 dtss run true; " ADD_OLD_FILE "A=2 dtss run true; " COUNT_OLD_FILES, "0\n");
	prints("(cd state/dtss/env; touch $(seq 300)); " ADD_OLD_FILE "A=3 dtss run true; " COUNT_OLD_FILES, "0\n");
	prints(ADD_OLD_FILE "A=4 dtss run true; " COUNT_OLD_FILES, "1\n");
	prints("touch -d '25 hours ago' state/dtss/env/.cleared; A=5 dtss run true; " COUNT_OLD_FILES, "0\n");
}
END_TEST

START_TEST(a_directory_that_cannot_be_passed_on_is_refused)
{
	exits("d=$(printf 'caf\\351'); mkdir $d; cd $d; dtss run -- true", 125, "not valid UTF-8");
	exits("cd caf*; dtss submit -- true", 1, "--cwd '' for a temporary directory");
	prints("cd caf*; dtss run --cwd '' -- true", "");
	prints("dtss ls --columns id", "1\n");
}
END_TEST

/* ---- in which order ---- */

#define TURNS "i=0; while [ $i -lt 300 ]; do echo $i; echo $i >&2; i=$((i + 1)); done"

START_TEST(two_streams_into_one_file_keep_their_order)
{
	prints("dtss run -- sh -c 'echo a; echo b >&2; echo c; echo d >&2' 2>&1 | cat", "a\nb\nc\nd\n");
	prints("sh -c '" TURNS "' >want 2>&1; dtss run -- sh -c '" TURNS "' >got 2>&1; cmp want got", "");
	prints("dtss run --name sad -- sh -c 'echo no disk >&2; exit 1' >both 2>&1; dtss ls --name sad --columns reason",
	       "no disk\n");
	cli_shell(&c, &run, "dtss run -- sh -c 'echo a; echo b >&2'");
	ck_assert_str_eq(run.out, "a\n");
	ck_assert_str_eq(run.err, "b\n");
}
END_TEST

Suite *suite_story_cli_here(void)
{
	Suite *suite = suite_create("story/cli_here");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup_short_grace, cli_teardown);
	tcase_add_test(tcase, a_command_finds_the_files_that_are_here);
	tcase_add_test(tcase, a_directory_that_was_asked_for_must_be_there);
	tcase_add_test(tcase, a_directory_is_known_by_more_than_its_name);
	tcase_add_test(tcase, a_directory_that_is_gone_from_this_machine_fails_the_start);
	tcase_add_test(tcase, an_agent_without_the_submitters_environment_knows_the_machine);
	tcase_add_test(tcase, a_task_outlives_the_temporary_directory_in_which_it_was_submitted);
	tcase_add_test(tcase, who_may_not_enter_it_runs_elsewhere_and_says_so);
	tcase_add_test(tcase, a_temporary_directory_is_created_only_when_it_is_needed);
	tcase_add_test(tcase, a_key_is_the_same_from_everywhere);
	tcase_add_test(tcase, a_command_has_the_environment_that_is_here);
	tcase_add_test(tcase, a_directory_that_cannot_be_passed_on_is_refused);
	tcase_add_test(tcase, secrets_stay_here);
	tcase_add_test(tcase, the_runs_of_a_schedule_share_one_saved_environment);
	tcase_add_test(tcase, a_large_directory_of_environments_is_cleared_once_a_day);
	tcase_add_test(tcase, two_streams_into_one_file_keep_their_order);
	suite_add_tcase(suite, tcase);
	return suite;
}
