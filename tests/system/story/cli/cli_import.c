/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_import(void);

static void import(const char *crontab, const char *options)
{
	char script[1000];

	snprintf(script, sizeof script, "cat >tab <<'END'\n%s\nEND\ndtss schedule import %s tab", crontab, options);
	cli_shell(&c, &run, script);
}

static void assert_has(const char *text, const char *wanted)
{
	ck_assert_msg(strstr(text, wanted), "no \"%s\" in:\n%s%s", wanted, run.out, run.err);
}

START_TEST(a_line_that_would_change_its_meaning_is_reported)
{
	static const struct {
		const char *line, *options, *message;
		int status;
	} lines[] = {
		{ "0 0 3 * * * true", "", "tab:1: \"*\" looks like another time field", 1 },
		{ "0 30 14 * * MON-FRI root true", "--system", "\"MON-FRI\" looks like another time field", 1 },
		{ "0 3 * * * 2027 true", "", "\"2027\" looks like another time field", 1 },
		{ "@every 1h 30m true", "", "\"30m\" looks like another time field", 1 },
		{ "0 0 3 * * Fri true", "", "\"Fri\" looks like a sixth time field", 1 },
		{ "0 3 * * * -x true", "", "only the flags -n, -q and -s", 1 },
		{ "20~10 3 * * * true", "", "invalid random range \"20~10\"", 1 },
		{ "0 3 * * *\troot\ttrue", "", "start with a user name (root)", 1 },
		{ "@daily nobody true", "", "start with a user name (nobody)", 1 },
		{ "@daily deploy-9 /bin/true", "", "no program \"deploy-9\" in the crontab's PATH", 1 },
		{ "@daily /bin/echo hi", "--system", "expected a user name and a command", 1 },
		{ "@daily cd / && true", "--system", "no user \"cd\"", 1 },
		{ "@reboot screen -dm true", "", "screen may start a daemon", 1 },
		{ "@daily cd / && sudo true", "", "sudo may fail, because tasks run with no-new-privileges", 1 },
		{ "RANDOM_DELAY=soon", "", "RANDOM_DELAY must be", 1 },
		{ "cron_tz=Asia/Tokyo", "", "did you mean CRON_TZ?", 0 },
	};
	char options[64];

	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		snprintf(options, sizeof options, "--dry-run %s", lines[i].options);
		import(lines[i].line, options);
		assert_has(run.err, lines[i].message);
		ck_assert_int_eq(run.status, lines[i].status);
	}
	import("@daily sudo true\n@daily true & true", "--dry-run --allow crontab_line");
	ck_assert_int_eq(run.status, 0);
	import("SHELL=/bin/bash\n@daily\tcat\t/etc/hosts &>log\n@daily cd /; true >&2 && echo 'a & sudo'", "--dry-run");
	ck_assert_str_eq(run.err, "dtss: dry run: nothing was changed\n");
}
END_TEST

START_TEST(flags_and_a_final_ampersand_keep_their_meaning)
{
	cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	import("0 0 29 2 * -n -s sh -c 'sleep 0.1; echo complete; exit 3' &", "");
	assert_has(run.err, "the final & is dropped");
	expect("dtss wait $(dtss schedule fire $(dtss schedule ls | cut -f 1)); echo $?; dtss logs 1; "
	       "dtss schedule ls --json | grep -c '\"overlap\":\"skip\"'",
	       "1\ncomplete\n1\n");
}
END_TEST

START_TEST(a_job_that_hangs_and_takes_the_slots_is_reported)
{
	cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "1", "--grace", "1", NULL);
	import("0 0 29 2 * sleep 600", "");
	assert_has(run.err, "a job that hangs");
	prints("dtss schedule ls | cut -f 1 >name; dtss schedule fire $(cat name)", "1\n");
	cluster_tasks(&c, "state=running", 1);
	prints("dtss schedule ls >list; dtss schedule fire $(cat name)", "2\n");
	exits("dtss schedule ls", 0, "still runs the earlier task 1");
	exits("dtss schedule show $(cat name)", 0, "still runs the earlier task 1");
	yields("dtss cancel --all >count", "");
}
END_TEST

START_TEST(extensions_are_imported_and_stay_the_same)
{
	static const char tab[] = "10~20 3 * * * cd / && ./a.sh\n@every 5m b\n0 0 31 2 * c\n~/15 ~ * * * d";

	import(tab, "");
	assert_has(run.out, "1\tadded\ta.sh-");
	assert_has(run.out, "2\tadded\tb-");
	assert_has(run.out, "3\tleft out\tthe line is disabled");
	import(tab, "");
	ck_assert_int_eq(cli_count(run.out, "\tas it was\t"), 3);
}
END_TEST

static void add_old(const char *name, const char *command, const char *source)
{
	json_t *schedule = json_pack("{s:s, s:s, s:{s:[sss], s:[s], s:{s:s}}}", "name", name, "cron", "@daily", "task",
				     "argv", "/bin/sh", "-c", command, "tags", DTSS_TAG_ON "web1", "labels", "crontab",
				     source);
	char *body = json_dumps(schedule, 0);
	long status;

	json_decref(cluster_call(&c, "POST", "/api/v2/schedules", body, &status));
	ck_assert_int_lt(status, 300);
	json_decref(schedule);
	free(body);
}

START_TEST(schedules_of_release_0_2_are_recognized)
{
	char *dir = realpath(c.dir, NULL), source[256];

	snprintf(source, sizeof source, "web1:%s/tab", dir);
	free(dir);
	add_old("cd-1c6233", "cd /srv && ./backup", source);
	add_old("job-77ab01", "-n ./report &", source);
	import("@daily cd /srv && ./backup\n@daily -n ./report &", "--on web1");
	expect("dtss schedule ls | cut -f 1; dtss schedule ls --json | grep -c '\"./report\"'",
	       "cd-1c6233\njob-77ab01\n1\n");
}
END_TEST

START_TEST(an_edited_schedule_of_release_0_2_is_recognized_by_its_name)
{
	char *dir = realpath(c.dir, NULL), source[256], parts[300], name[16];
	uint64_t hash = UINT64_C(0xcbf29ce484222325);
	int len;

	snprintf(source, sizeof source, "web1:%s/tab", dir);
	free(dir);
	/* Release 0.2 hashed the source, the user, the command and the input, each with its NUL. */
	len = snprintf(parts, sizeof parts, "%s%c%ccd / && x%c", source, 0, 0, 0);
	for (int i = 0; i <= len; i++)
		hash = (hash ^ (unsigned char)parts[i]) * UINT64_C(0x100000001b3);
	snprintf(name, sizeof name, "cd-%06x", (unsigned)(hash >> 40));
	add_old(name, "edited", source);
	import("@daily cd / && x", "--on web1");
	assert_has(run.out, "1\tchanged\tcd-");
}
END_TEST

START_TEST(identical_lines_get_a_schedule_each)
{
	expect("yes '@daily true' | head -n 50 >tab; dtss schedule import tab | grep -c added; sed -i 1,10d tab; "
	       "dtss schedule import --prune tab | grep -c 'as it was'; dtss schedule ls | wc -l",
	       "50\n40\n40\n");
}
END_TEST

START_TEST(the_local_zone_is_identified_or_requested)
{
	cli_shell(&c, &run,
		  "echo '30 2 * * * true' >tab; cp /usr/share/zoneinfo/Asia/Tokyo zone; export TZ=$PWD/zone; "
		  "dtss schedule import tab; TZ=JST-9 dtss schedule import tab; dtss schedule ls | cut -f 3");
	assert_has(run.out, "02:30, Asia/Tokyo\n");
	assert_has(run.out, "T17:30:00.000Z\n");
	assert_has(run.out, "02:30, JST-9\n");
	cli_shell(&c, &run, "TZ=$PWD/zone TZDIR=/nonexistent dtss schedule import tab");
	assert_has(run.err, "specify --tz ZONE");
	ck_assert_int_eq(run.status, 1);
	cli_shell(&c, &run, "TZ=Nowhere dtss schedule import --tz Europe/Berlin tab");
	assert_has(run.out, "02:30, Europe/Berlin\n");
	expect("export TZ=UTC0; dtss schedule add s --every 1h -- true && dtss submit --at 16:30 -- true", "s\n1\n");
}
END_TEST

START_TEST(a_percent_sign_that_cuts_a_command_is_reported)
{
	cluster_open(&c, NULL);
	import("@yearly date \"+%F\"\n@yearly tar cf $(date +%F).tar .\n@yearly date +%s\n@yearly printf %s a\n"
	       "@yearly echo 90% full\n@yearly curl http://h/a%20b\n@yearly echo ${f%.*}\n"
	       "@yearly cat%one%two\n@yearly date +\\%F\n@yearly true # it's 100% safe",
	       "--dry-run");
	ck_assert_int_eq(cli_count(run.err, "an unescaped % ends the command"), 7);
	assert_has(run.err, "line 7: an unescaped");
	cli_teardown();
}
END_TEST

START_TEST(a_crontab_stays_the_same_when_its_link_is_switched)
{
	cluster_open(&c, NULL);
	expect("mkdir r1 r2; printf '@yearly true\\n0 1 1 1 * ls\\n' >r1/tab; printf '@yearly true\\n0 2 1 1 * id\\n' >r2/tab; "
	       "ln -s r1 current; dtss schedule import r1/tab >&2; dtss schedule import current/tab >&2; "
	       "ln -sfn r2 current; (cd current; dtss schedule import --prune ./tab | cut -f2); "
	       "dtss schedule import --prune r2/../r2/tab | cut -f2; dtss schedule ls | cut -d- -f1",
	       "as it was\nadded\nremoved\nas it was\nas it was\nid\ntrue\n");
	cli_shell(&c, &run, "dtss schedule import r1/tab; dtss schedule import --prune current/tab");
	assert_has(run.err, "/r1/tab are kept, because this import has a different path");
	cli_teardown();
}
END_TEST

#define PAUSED_AND_EDITED                                                                                              \
	"dtss schedule ls --json | grep 'overlap.:.skip.*paused.:true' | grep -o 'echo [a-z0-9 ]*' | sort"

START_TEST(a_job_keeps_its_pause_and_settings_when_its_command_is_edited)
{
	cluster_open(&c, NULL);
	import("@yearly echo purge v1\n@yearly echo report v1", "");
	cli_shell(&c, &run,
		  "n=$(dtss schedule ls | grep purge | cut -f1); dtss schedule pause $n; "
		  "dtss schedule edit $n --overlap skip");
	import("@yearly echo new\n@yearly echo report v2\n@yearly echo purge v2", "--prune");
	ck_assert_int_eq(cli_count(run.out, "\tchanged\t"), 2);
	assert_has(run.out, "1\tadded\t");
	expect(PAUSED_AND_EDITED, "echo purge v2\n");
	import("0 0 2 1 * echo purge v3", "");
	ck_assert_int_eq(run.status, 1);
	expect(PAUSED_AND_EDITED, "echo purge v2\n");
	import("@yearly id", "--prune");
	assert_has(run.err, "was paused, but the added schedules are not");
	cli_teardown();
}
END_TEST

START_TEST(crontabs_from_standard_input_can_have_names)
{
	static const char warning[] = "name each crontab with --source";

	cli_shell(&c, &run, "echo '@daily backup' | dtss schedule import --tz UTC --prune -");
	ck_assert_ptr_null(strstr(run.err, warning));
	cli_shell(&c, &run, "echo '@hourly report' | dtss schedule import --tz UTC --prune --dry-run -");
	assert_has(run.out, "removed\tbackup");
	assert_has(run.err, warning);

	/* The name takes over the existing job, with its pause. */
	cli_shell(&c, &run,
		  "dtss schedule pause $(dtss schedule ls | cut -f 1) >&2; "
		  "echo '@daily backup' | dtss schedule import --tz UTC --prune --source one -");
	assert_has(run.out, "changed\tbackup");
	cli_shell(&c, &run,
		  "echo '@hourly report' | dtss schedule import --tz UTC --prune --source two -; "
		  "echo '@weekly clean' | dtss schedule import --tz UTC --prune -; dtss schedule ls");
	ck_assert_ptr_null(strstr(run.out, "removed"));
	ck_assert_ptr_null(strstr(run.err, warning));
	assert_has(run.out, "paused");
	cli_shell(&c, &run, "false | dtss schedule import --tz UTC --prune --source two -");
	ck_assert_int_eq(run.status, 1);
	assert_has(run.err, "the crontab two is empty, so nothing was removed");
	cli_shell(&c, &run, "echo | dtss schedule import --tz UTC --prune --source two -");
	assert_has(run.err, "the crontab two is empty, so nothing was removed");
	cli_shell(&c, &run, "echo '# none' | dtss schedule import --tz UTC --prune --source two -");
	ck_assert_int_eq(cli_count(run.out, "removed"), 1);
	assert_has(run.out, "removed\treport");
	ck_assert_ptr_null(strstr(run.err, warning));

	cli_shell(&c, &run, ": | dtss schedule import --source a/b -");
	ck_assert_int_eq(run.status, 2);
	assert_has(run.err, "--source a/b: expected 1 to 64 letters");
}
END_TEST

Suite *suite_story_cli_import(void)
{
	Suite *suite = suite_create("story/cli_import");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, cli_setup_without_agent, cli_teardown);
	tcase_add_test(tcase, a_line_that_would_change_its_meaning_is_reported);
	tcase_add_test(tcase, flags_and_a_final_ampersand_keep_their_meaning);
	tcase_add_test(tcase, a_job_that_hangs_and_takes_the_slots_is_reported);
	tcase_add_test(tcase, extensions_are_imported_and_stay_the_same);
	tcase_add_test(tcase, schedules_of_release_0_2_are_recognized);
	tcase_add_test(tcase, an_edited_schedule_of_release_0_2_is_recognized_by_its_name);
	tcase_add_test(tcase, identical_lines_get_a_schedule_each);
	tcase_add_test(tcase, the_local_zone_is_identified_or_requested);
	tcase_add_test(tcase, a_percent_sign_that_cuts_a_command_is_reported);
	tcase_add_test(tcase, a_crontab_stays_the_same_when_its_link_is_switched);
	tcase_add_test(tcase, a_job_keeps_its_pause_and_settings_when_its_command_is_edited);
	tcase_add_test(tcase, crontabs_from_standard_input_can_have_names);
	suite_add_tcase(suite, tcase);
	return suite;
}
