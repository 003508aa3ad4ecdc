/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/cli.h"

/* What the keys of a workflow file do to real tasks, and the commands around a workflow. */

Suite *suite_story_cli_workflow_file(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

/* Saves the text as the file "w", and runs the script. */
static void with_file(const char *text, const char *script)
{
	cluster_write(&c, "w", text);
	cli_shell(&c, &run, script);
}

static void expect(const char *out)
{
	ck_assert_msg(strcmp(run.out, out) == 0, "expected:\n%s\nstdout:\n%s\nstderr:\n%s", out, run.out, run.err);
}

static void expect_error(const char *part)
{
	ck_assert_msg(strstr(run.err, part), "expected \"%s\" in: %s", part, run.err);
}

START_TEST(parameters_reach_scripts_and_values_unsplit)
{
	cluster_open_with_agent(&c);
	with_file(
		"set: {day: , PATH: /nowhere, own: parameter}\n"
		"env:\n  FILE: /data/${{ day }}.csv\n  own: env\n"
		"tasks:\n"
		"  a: |\n    set -e\n    echo \"day $day\" >a\n    echo \"$FILE $own\" >>a\n"
		"  b: [sh, -c, 'echo \"out/$day\" >b; printf \"<%s>\\n\" \"$@\" >>b', sh, '--day=${{ day }}', $PATH]\n"
		"  c: {run: 'true', notify_run: 'echo \"$day\" >c.new; mv c.new c'}\n",
		"dtss submit -f w --wait --set \"day=it's \\$(x) \\${{ own }}\" >/dev/null; "
		"until [ -e c ]; do sleep 0.02; done; cat a b c");
	expect("day it's $(x) ${{ own }}\n/data/it's $(x) ${{ own }}.csv env\n"
	       "out/it's $(x) ${{ own }}\n<--day=it's $(x) ${{ own }}>\n</nowhere>\nit's $(x) ${{ own }}\n");
	ck_assert_str_eq(run.err, "");
}
END_TEST

START_TEST(a_script_runs_with_its_interpreter)
{
	cluster_open_with_agent(&c);
	with_file(
		"shell: bash -euo pipefail\n"
		"tasks:\n"
		"  pipe: |\n    false | true\n    touch continued\n"
		"  lenient: {shell: sh, run: 'false; echo lenient >a'}\n"
		"  bash: |\n    #!/usr/bin/env bash\n    false\n    words=(x bash); echo ${words[1]} >b\n"
		"  awk: |\n    #!/usr/bin/awk -f\n    BEGIN { print \"awk $HOME `x` \\\\\" >\"c\" }\n",
		"dtss submit -f w --wait >/dev/null; dtss ls --state failed --columns name; cat a b c; test ! -e continued");
	expect("pipe\nlenient\nbash\nawk $HOME `x` \\\n");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(finally_runs_although_the_defaults_keep_the_others_from_starting)
{
	static const char *const files[][2] = {
		{ "start_deadline: 1ms\ntasks: {a: {run: x, await: never}}\nfinally: echo ran >ran\n", "" },
		{ "hold: true\nawait: never\ntasks: {a: x}\nfinally: echo ran >ran\n", "dtss cancel $g;" },
	};
	char script[256];

	cluster_open_with_agent(&c);
	for (size_t i = 0; i < LENGTH(files); i++) {
		snprintf(script, sizeof script,
			 "g=$(dtss submit -f w); { %s dtss wait $g; } >/dev/null; cat ran; rm ran", files[i][1]);
		with_file(files[i][0], script);
		expect("ran\n");
	}
}
END_TEST

START_TEST(a_key_matches_only_unchanged_tasks)
{
	static const char file[] = "set: {day: mon}\nenv: {DAY: $day}\ntasks:\n  a: \"#!/bin/bash\\ntrue\"\n"
				   "  b: {run: 'true', after: a}\n";
	char longer[256];

	cluster_open_with_agent(&c);
	snprintf(longer, sizeof longer, "%s  c: echo \"$day\" >c\n", file);
	with_file(longer, "dtss submit -f w --key k --wait; cat c");
	expect("w-k\nmon\n");
	with_file(file,
		  "dtss submit -f w --key k; dtss submit -f w --key k --set day=tue; echo $?; dtss ls --columns name");
	expect("w-k\n1\na\nb\nc\n");
}
END_TEST

/* Each file, the exit status of checking it, and a part of the only message. */
static const struct {
	const char *text;
	int status;
	const char *message;
} messages[] = {
	{ "tasks:\n  a: ! grep -q ERROR log\n", 1, "w:2: YAML reads \"!\" as a tag" },
	{ "tasks:\n  a: [x, !important y]\n", 1, "put a value that starts with ! in quotes" },
	{ "tasks:\n  a: {run: x, on: [w1, w2]}\n", 1, "on: expected one WORKER, not a list of 2" },
	{ "set: {d: 1}\ntasks:\n  a: [env, bash, -eo, pipefail, -c, 'ls ${{ d }}']\n", 1,
	  "w:3: ${{ d }} is not substituted in a shell command; write \"$d\"" },
	{ "set: {d: 1, s: sh}\ntasks:\n  a: [$s, -c, 'ls ${{ d }}']\n", 1, "is not substituted in a shell command" },
	{ "set: {d: 1}\ntasks:\n  a: [x, --d=${{ d }}]\n", 1, "put a value that contains braces in quotes" },
	{ "set: {day: 1}\nqueue: ${{ dya }}\ntasks: {a: x}\n", 1, "w:2: unknown parameter dya (did you mean day?)" },
	{ "set: {c: 1}\ntasks:\n  a: {run: x, rate: {\"api-${{ c }}\": 1/s}}\n", 1,
	  "write rate: \"api-${{ c }}=1/s\"" },
	{ "set: {c: 1}\ntasks:\n  a: {run: x, rate: \"api-${{ c }}=1/s\"}\n", 0, NULL },
	{ "set: {c: 1}\ntasks:\n  a: {run: x, rate: {api-$c: 1/s}}\n", 1, "$c stays literal in \"api-$c\"" },
	{ "set: {HOME: /x}\ntasks:\n  a: rm -r $HOME/out\n", 1, "w:3: parameter HOME is not an environment variable" },
	{ "set: {my-day: 1}\ntasks:\n  a: rm -r out/$my-day\n", 1, "parameter my-day is not an environment variable" },
	{ "set: {day: 1}\ntasks:\n  a: [x, --day=$day]\n", 1, "w:3: $day stays literal" },
	{ "set: {day: 1}\nqueue: $day\nenv:\n  A: /${day}.csv\ntasks: {a: x}\n", 1, "w:2: $day stays literal" },
	{ "tasks:\n  a: \"x\\ny\"\n  b: \"x\\ny\"\n", 0, NULL },
	{ "tasks:\n  a: \"# note\\nx &&\\n y \\\\\\n z\\n\"\n  b: \"set -x -o errexit\\ny\"\n", 0, NULL },
	{ "tasks:\n  a: >\n    #!/bin/bash\n    x\n", 1, "commands on the following lines" },
	{ "tasks:\n  a: {run: [x], shell: bash}\n", 1, "shell has no effect" },
	{ "tasks:\n  a: {command: x}\n", 1, "unknown key \"command\" (did you mean run?)" },
	{ "tasks:\n  a: {run: x, retry: 3}\n", 1, "write \"retries: 3\"" },
	{ "params: {a: 1}\ntasks: {a: x}\n", 1, "under a top-level \"set:\"" },
	{ "on: push\njobs: {a: x}\n", 1, "w:2: unknown key \"jobs\"; define tasks under a top-level \"tasks:\"" },
	{ "tasks:\n  a: {run: x, timeout-minutes: 3}\n", 1, "such as timeout: 10m" },
	{ "x-common: &c {retries: 1}\ntasks: {a: {<<: *c, run: x}}\n", 0, NULL },
	{ "Tasks:\n  a: x\n", 1, "(did you mean tasks?); keys are lowercase" },
	{ "tasks:\r\n  a: |\r\n    #!/bin/sh\r\n    x\r\n", 0, NULL },
	{ "tasks:\n  a: x\n\u00A0\u00A0b: y\n", 1, "w:3: no-break space (U+00A0) in a key" },
	{ "tasks:\n  a:\u00A0x\n", 1, "this line contains a no-break space (U+00A0)" },
	{ "tasks:\n  a: rm\u00A0x\n", 1, "w:2: no-break space (U+00A0) in a shell command" },
	{ "tasks:\n  a: grep \u201Ca b\u201D log\n", 1, "typographic quote (U+201C) in a shell command" },
	{ "queue: \u2018q\u2019\ntasks: {a: x}\n", 1, "w:1: typographic quote (U+2018) in a value" },
	{ "{\u201Ctasks\u201D: {\u201Ca\u201D: \u201Cx\u201D}}", 1, "typographic quote (U+201C) in a key" },
	{ "tasks:\n  a: echo it\u2019s '\u201C10\u00A0km\u201D'\n", 0, NULL },
	{ "{\"tasks\": {\n\"a\": \"x\",\n}}", 1, "w:3: invalid JSON: expected another item after the comma" },
	{ "{\"tasks\": {\n\"a\": {\"run\": \"x\",\n\"timeut\": 1}}}", 1, "w:3: unknown key \"timeut\"" },
};

START_TEST(errors_and_warnings_name_the_cause)
{
	cluster_open(&c, NULL);
	for (size_t i = 0; i < LENGTH(messages); i++) {
		with_file(messages[i].text, "dtss submit --dry-run -f w");
		ck_assert_msg(run.status == messages[i].status &&
				      cli_count(run.err, "\n") == (messages[i].message != NULL),
			      "%s: %s", messages[i].text, run.err);
		if (messages[i].message)
			expect_error(messages[i].message);
	}
}
END_TEST

START_TEST(input_over_a_limit_is_rejected_with_the_limit)
{
	static const char *const cases[][2] = {
		{ "echo \"x-a: &a $big\"; echo tasks:; seq 1000 | sed 's/.*/  t&: *a/'",
		  "more than 16 MiB of text after aliases" },
		{ "echo \"set: {a: $big}\"; echo 'tasks: {t: [x'; seq 1000 | sed 's/.*/ , $a/'; echo ' ]}'",
		  "more than 16 MiB of text after parameters" },
		{ "echo \"env: {A: $big}\"; echo tasks:; seq 100 | sed 's/.*/  t&: x/'",
		  "the tasks take more than 8 MiB" },
		{ "echo 'tasks: {a: x}'; echo env:; seq 2000 | sed 's/.*/  V&: x/'", "more than 1024 items" },
		{ "echo 'tasks: {a: x}'; head -c 17000000 /dev/zero | tr '\\0' '#'", "can be at most 16 MiB" },
	};
	char script[512];

	cluster_open(&c, NULL);
	for (size_t i = 0; i < LENGTH(cases); i++) {
		snprintf(script, sizeof script, "big=$(printf %%0100000d 0); { %s; } >w; dtss graph w", cases[i][0]);
		cli_shell(&c, &run, script);
		ck_assert_int_eq(run.status, 1);
		expect_error(cases[i][1]);
	}
}
END_TEST

START_TEST(a_dry_run_prints_the_tasks_and_submits_nothing)
{
	cluster_open_with_agent(&c);
	with_file("set: {day: }\ncwd: /\nshell: bash -e\ntasks:\n  a: ls \"$day\"\n"
		  "  b: {run: [x, $day], after: [a, any:a], env: {A: \"\\e\"}}\nfinally: y\n",
		  "DTSS_URL=invalid dtss submit --dry-run -f w --set 'day=1 May' | grep -v -e directory: -e umask:");
	expect("a\n  command: bash -e -c 'ls \"$day\"'\n  env: day='1 May'\n  cwd: /\n"
	       "b\n  command: x '1 May'\n  env: day='1 May'\n  env: A=$'\\033'\n  cwd: /\n  after: a\n  after: any:a\n"
	       "finally\n  command: bash -e -c y\n  env: day='1 May'\n  cwd: /\n  after: all other tasks\n");
	with_file("echo a\n", "{ dtss submit --dry-run echo b; dtss submit --dry-run --lines w; "
			      "echo '{\"argv\":[\"c\"]}' | dtss submit --dry-run -f -; } | grep command:; "
			      "dtss submit --dry-run --wait x; echo $?; dtss submit --dry-run --on-each t x; echo $?; "
			      "dtss submit --set a=b x || dtss submit --set a=b --lines w || dtss ls");
	expect("  command: echo b\n  command: /bin/sh -c 'echo a'\n  command: c\n2\n2\n");
	ck_assert_int_eq(cli_count(run.err, "--set only applies to a workflow file"), 2);
}
END_TEST

START_TEST(an_option_does_not_silently_replace_an_earlier_one)
{
	static const char *const conflicts[] = {
		"submit --await a --await b x",
		"submit --notify-run n --notify-on failed --notify-on cancelled x",
		"submit --env A=1 --env A=2 x",
		"submit --in 1h --at 16:30 x",
		"submit --mem 1G --resource memory=5 x",
		"submit -f w -f v",
		"submit -f w --set a=1 --set a=2",
		"ls --limit 1 --limit 2",
		"schedule add --every 1h --except 2027-01-01 --except 2027-01-02 x",
	};
	char script[256];

	cluster_open_with_agent(&c);
	for (size_t i = 0; i < LENGTH(conflicts); i++) {
		snprintf(script, sizeof script, "dtss %s", conflicts[i]);
		cli_shell(&c, &run, script);
		ck_assert_msg(run.status == 2 &&
				      (strstr(run.err, "takes one value") || strstr(run.err, "an earlier option") ||
				       strstr(run.err, "all set the start time")),
			      "%s: %s", script, run.err);
	}
	cli_shell(&c, &run,
		  "dtss submit --hold --queue q --queue q --tag a --tag b --env A=1 --env B=2 --cpus 1 --mem 1G x");
	expect("1\n");
}
END_TEST

START_TEST(the_name_of_a_group_works_in_place_of_an_id)
{
	cluster_open_with_agent(&c);
	with_file(
		"tasks: {a: test -e ok && echo fine}\n",
		"a=$(dtss submit -f w); b=$(dtss submit -f w); dtss wait $a $b; echo $?; touch ok; dtss retry $a; "
		"dtss wait $a $(dtss submit true); echo $?; dtss logs $a | grep -c fine; dtss rm $b; dtss ls --group $b");
	expect("1\n1 task submitted again\n0\n1\n1 task removed\n");
}
END_TEST

START_TEST(a_rehearsal_reaches_no_real_scheduler_and_fails_with_its_baseline)
{
	static const char script[] = "mkdir -p play; cp w play; cd play; "
				     "dtss rehearse -f w --check '! dtss submit true'; echo $?; dtss ls";

	cluster_open_with_agent(&c);
	with_file("tasks: {a: dtss submit true}\n", script);
	expect("1\n");
	expect_error("dtss submit is not available in a rehearsal");
	with_file("tasks: {a: 'dtss submit true || env -u DTSS_REHEARSAL dtss submit true || true'}\n", script);
	expect("3 runs, 0 problems found\n0\n");
	with_file("tasks: {a: exit 3}\n", script);
	expect("1\n");
	expect_error("task a fails even when nothing is killed");
}
END_TEST

Suite *suite_story_cli_workflow_file(void)
{
	Suite *s = suite_create("story/cli_workflow_file");
	TCase *tcase = tcase_create("workflow_file");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, parameters_reach_scripts_and_values_unsplit);
	tcase_add_test(tcase, a_script_runs_with_its_interpreter);
	tcase_add_test(tcase, finally_runs_although_the_defaults_keep_the_others_from_starting);
	tcase_add_test(tcase, a_key_matches_only_unchanged_tasks);
	tcase_add_test(tcase, errors_and_warnings_name_the_cause);
	tcase_add_test(tcase, input_over_a_limit_is_rejected_with_the_limit);
	tcase_add_test(tcase, a_dry_run_prints_the_tasks_and_submits_nothing);
	tcase_add_test(tcase, an_option_does_not_silently_replace_an_earlier_one);
	tcase_add_test(tcase, the_name_of_a_group_works_in_place_of_an_id);
	tcase_add_test(tcase, a_rehearsal_reaches_no_real_scheduler_and_fails_with_its_baseline);
	suite_add_tcase(s, tcase);
	return s;
}
