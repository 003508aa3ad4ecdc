/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/script.h"
#include "support/page.h"

Suite *suite_story_cli_workflow(void);

START_TEST(a_workflow_runs_in_order_and_cleans_up)
{
	cluster_open_with_agent(&c);
	cluster_write(&c, "etl.yaml",
		      "set: {day: today, db: }\n"
		      "tasks:\n"
		      "  load: {run: echo load \"$DAY\", after: extract, env: {DAY: $day}}\n"
		      "  extract: [echo, $db, a b]\n"
		      "  alarm: {run: echo alarm, after: notok:load, allow: missed_failure}\n"
		      "finally: echo bye\n");
	yields("dtss submit -f etl.yaml --key 1 --set db='x; $(y)' --set 'day=1 May' && "
	       "dtss wait --group etl-1 && dtss logs $(dtss ls --group etl-1 --columns id | sort -n) && "
	       "dtss graph etl-1 | sed -E 's/ [0-9.]+m?s( |$)/\\1/'",
	       "etl-1\nx; $(y) a b\nload 1 May\nbye\n"
	       "etl-1: 3 succeeded, 1 skipped\n"
	       "extract    succeeded\n  load     succeeded\n    alarm  skipped  after notok:load\n"
	       "finally    succeeded  after all others\n");
	expect("dtss submit -f etl.yaml --key 1 --set db='x; $(y)' --set 'day=1 May'; dtss group ls",
	       "etl-1\netl-1\tended\t4\t3 succeeded, 1 skipped\n");
}
END_TEST

START_TEST(what_failed_is_done_again_and_finally_behind_it)
{
	cluster_open_with_agent(&c);
	cluster_write(&c, "w.yaml", "tasks:\n  a: test -e mended\n  b: {run: echo b, after: a}\nfinally: echo bye\n");
	expect("dtss submit -f w.yaml --key 1; dtss wait --group w-1; touch mended; "
	       "dtss retry --dry-run --group w-1; "
	       "dtss retry --group w-1; dtss wait --group w-1; dtss group ls; dtss ls --retried --columns name",
	       "w-1\n3 tasks would be submitted again\n3 tasks submitted again\nw-1\tended\t3\t3 succeeded\n"
	       "a\nb\nfinally\na\nb\nfinally\n");
	cli_shell(&c, &run, "rm mended; dtss submit -f w.yaml --key 2 --wait; echo $?");
	ck_assert_ptr_nonnull(strstr(run.out, "w-2\n1\n"));
	cluster_write(&c, "slow.yaml", "tasks:\n  a: sleep 100\n  b: {run: echo b, after: a}\nfinally: echo bye\n");
	expect("dtss submit -f slow.yaml --key 1; dtss cancel --yes --group slow-1; "
	       "dtss wait --group slow-1; dtss group ls | tail -1",
	       "slow-1\n2 tasks cancelled\nslow-1\tended\t3\t1 succeeded, 2 cancelled\n");
}
END_TEST

/* What is wrong, and what is said of it: no scheduler is needed. */
static const char *const mistakes[][2] = {
	{ "tasks:\n  a: {run: x, after: c}\n  b: {run: x, after: a}\n  c: {run: x, after: b}\n",
	  "w:2: a: after: expected no cycle, found a -> b -> c -> a\n" },
	{ "tasks:\n  a: {run: x, after: a}\n", "w:2: a: after: expected no cycle, found a -> a\n" },
	{ "tasks:\n  a: {run: cp a, b c}\n",
	  "w:2: unknown key \"b c\"; inside {}, put a string that contains a comma in quotes\n" },
	{ "tasks:\n  extract: x\n  b: {run: x, after: extrct}\n",
	  "w:3: after: this file has no task named extrct (did you mean extract?)\n" },
	{ "tasks:\n  a: {run: x, after: finally}\nfinally: y\n",
	  "w:2: a: after: expected no dependency on a final task, found finally, which runs after all other tasks\n" },
	{ "tasks:\n  a:\n    run: x\n    timeut: 5s\n", "w:4: unknown key \"timeut\" (did you mean timeout?)\n" },
	{ "tasks:\n  a: {run: x, retry: {attempts: 3}}\n",
	  "w:2: unknown key \"attempts\" (did you mean attempts_max?)\n" },
	{ "tasks:\n  a:\n\trun: x\n", "w:3: tab in the indentation; YAML requires spaces\n" },
	{ "tasks:\n  a: x\n  a: y\n", "w:3: duplicate key a (first defined on line 2)\n" },
	{ "tasks:\n  a: echo b: c\n",
	  "w:2: unexpected \": \" in a value; put the value in quotes, or check the indentation of this line\n" },
	{ "tasks:\n  a: {run: x, timeout: soon}\n",
	  "w:2: expected a duration such as 90s, 500ms or 2h (at most one year), not \"soon\"\n" },
	{ "tasks:\n  a: {run: x, timeout_ms: 1e3}\n", "w:2: expected an integer, such as 10, not \"1e3\"\n" },
	{ "tasks:\n  a: {after: 12}\n", "w:2: the task has no command; add \"run:\"\n" },
	{ "set: {day: }\ntasks:\n  a: [x, $day]\n", "w:1: this parameter has no default; specify --set day=VALUE\n" },
	{ "set: {day: 1}\ntasks:\n  a: [x, $dya]\n", "w:3: unknown parameter dya (did you mean day?); " },
	{ "set: [day]\ntasks: {a: x}\n", "w:1: set: expected a mapping of parameters" },
	{ "tasks: [x]\n", "w:1: tasks: expected a mapping of task names to commands" },
	{ "tasks:\n  - name: a\n    run: x\n", "w:2: tasks: expected a mapping of task names to commands, not a list" },
	{ "tasks:\n  a:\n    - make all\n    - make test\n", "w:3: a list must be one program and its arguments" },
	{ "tasks:\n  a:\n    - run: x\n",
	  "w:3: expected a program name; remove the \"- \" before keys such as \"run:\"" },
	{ "tasks:\n  a:\n  run: x\n", "w:2: the task has no command; write one after its name" },
	{ "build: make\n", "w:1: missing \"tasks:\"" },
	{ "tasks:\n  a: x\n  b: {run: x, after: failed:a}\n",
	  "w:3: unknown condition \"failed\" (did you mean notok?); use ok, any, notok, except, started, each, join, else or items" },
	{ "tasks:\n  a: x\n  finally: y\n", "w:3: \"finally\" must be at the same level as \"tasks\"" },
	{ "tasks:\n  a: x\nfinaly: y\n", "w:3: unknown key \"finaly\" (did you mean finally?)" },
	{ "tasks:\n  a: x\n  b: {run: y, after: [notok: a]}\n",
	  "w:3: after: expected task names such as load or notok:load" },
	{ "tasks:\n  a: x\n  b: {run: y, array: 1-2, after: each:a}\n",
	  "w:3: b: after: expected an array as the dependency of each:, found a, which is not an array" },
	{ "set: {day: 1}\ntasks:\n  a: day=2; echo $day\n  b: ls --day ${{ day }}\n",
	  "w:4: ${{ day }} is not substituted in a shell command" },
	{ "```yaml\ntasks: {a: x}\n```\n", "w:1: a line that starts with ``` is not valid" },
	{ "tasks:\n  a: x\n  b:\u00A0y\n  c: z\n", "w:3: no-break space (U+00A0) after a colon" },
	{ "tasks:\n  a: \xE9 x\n", "w:2: invalid UTF-8 or a NUL byte; save the file as UTF-8" },
	{ "{\"tasks\": {\"a\": \"\xE9 x\"}}", "w:1: invalid UTF-8 or a NUL byte; save the file as UTF-8" },
	{ "tasks:\n  a: [echo, $DTSS_SLOT]\n", "w:2: DTSS_SLOT is an environment variable, not a parameter" },
	{ "tasks:\n  a: {run: x, retry_delay: 5m}\n", "w:2: unknown key \"retry_delay\"; set the delay" },
	{ "tasks:\n  a: {run: x, backoff: 2}\n", "w:2: unknown key \"backoff\"; set the delay" },
	{ "tasks:\n  a: {run: x, trigger_rule: all_done}\n", "w:2: unknown key \"trigger_rule\"; put the condition" },
	{ "depends_on_past: true\ntasks: {a: x}\n", "w:1: unknown key \"depends_on_past\"; wait for the previous" },
	{ "catchup: false\ntasks: {a: x}\n", "w:1: unknown key \"catchup\"; use dtss schedule add --missed" },
	{ "make\nmake test\n", "w:1: expected \"tasks:\"" },
	{ "tasks:\n  a: x\n---\ntasks:\n  b: y\n",
	  "w:3: a second YAML document starts here; a file must contain only one\n" },
	{ "tasks: &t\n  a: *t\n", "w:2: alias *t is used inside its own anchor\n" },
	{ "after: 1\ntasks:\n  a: x\n",
	  "w:1: after cannot be set for the whole workflow; move it into a task under \"tasks:\"\n" },
	{ "a: &a [x,x,x,x,x,x,x,x,x]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b]\n"
	  "d: &d [*c,*c,*c,*c,*c,*c,*c,*c]\ne: &e [*d,*d,*d,*d,*d,*d,*d,*d]\nf: &f [*e,*e,*e,*e,*e,*e,*e,*e]\n"
	  "g: [*f,*f,*f,*f,*f,*f]\n",
	  "w:7: the file has more than 1000000 YAML nodes" },
};

START_TEST(a_mistake_is_named_with_its_line)
{
	char expected[256];

	cluster_open(&c, NULL);
	for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
		cluster_write(&c, "w", mistakes[i][0]);
		cli_shell(&c, &run, "dtss graph w");
		snprintf(expected, sizeof expected, "dtss: %s", mistakes[i][1]);
		ck_assert_msg(run.status == 1, "%s", mistakes[i][0]);
		ck_assert_msg(strncmp(run.err, expected, strlen(expected)) == 0, "%s: %s", mistakes[i][0], run.err);
	}
}
END_TEST

/* As people save them, and as programs write them; words stay what they are. */
static const char *const texts[][2] = {
	{ "\xEF\xBB\xBFtasks:\r\n  a: x\r\n  b: {run: y, after: a}\r\n", "a\n  b\n" },
	{ "# comment\n\ntasks:\n  no: x\n  012: {run: x, after: no}\n  1e3: {run: x, after: [no, any:012]}\n",
	  "no\n  012\n    1e3  after no, any:012\n" },
	{ "{\"tasks\":{\"a\":\"x\",\"\\ud83d\\ude00\\/\":{\"argv\":[\"y\"],\"after\":[\"a\"]}}}",
	  "a\n  \U0001F600/\n" },
	{ "{\n\t\"tasks\": {\n\t\t\"a\": \"x\"\n\t}\n}\n", "a\n" },
	{ "base: &b {retries: 1, run: x}\ntasks:\n  a: *b\n", NULL },
	{ "tasks:\n  a: &b {retries: 1, run: x}\n  c: {<<: *b, after: a}\n", "a\n  c\n" },
	{ "tasks:\n  d: {run: x, after: [b, c]}\n  b: {run: x, after: a}\n  c: {run: x, after: a}\n  a: x\nfinally: y\n",
	  "a\n  b\n    d  after b, c\n  c\nfinally  after all others\n" },
};

START_TEST(it_is_read_as_it_is_written)
{
	cluster_open(&c, NULL);
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cluster_write(&c, "w", texts[i][0]);
		cli_shell(&c, &run, "dtss graph w");
		if (texts[i][1])
			ck_assert_msg(strcmp(run.out, texts[i][1]) == 0, "%s: %s%s", texts[i][0], run.out, run.err);
		else
			ck_assert_int_eq(run.status, 1);
	}
	cluster_write(
		&c, "w",
		"name: 'a\"b\\N&amp;'\ntasks: {'x\"y\\G': x, b: {run: x, after: ['notok:x\"y\\G']}}\nfinally: x\n");
	expect("dtss graph --dot w", "digraph \"a\\\"b\\\\N&amp;amp;\" {\n\trankdir=LR;\n"
				     "\tnode [shape=box, style=\"rounded,filled\"];\n"
				     "\tn0 [fillcolor=\"white\", label=\"x\\\"y\\\\G\"];\n"
				     "\tn1 [fillcolor=\"white\", label=\"b\"];\n"
				     "\tn2 [fillcolor=\"white\", label=\"finally\", peripheries=\"2\"];\n"
				     "\tn1 -> n2 [style=dotted];\n\tn0 -> n1 [label=\"notok\", style=dashed];\n}\n");
}
END_TEST

START_TEST(every_example_of_the_page_is_one)
{
	char *page = page_read("man/dtss_workflow.5"), *at = page;
	int count = 0;

	cluster_open(&c, NULL);
	while ((at = strstr(at, ".Bd -literal -offset indent\n"))) {
		char *end = strstr(at, ".Ed");

		at += strlen(".Bd -literal -offset indent\n");
		*end = '\0';
		if (strstr(at, "tasks:")) {
			cluster_write(&c, "w", at);
			cli_shell(&c, &run, "dtss graph --set db=x w");
			if (strstr(run.err, "has no parameter db"))
				cli_shell(&c, &run, "dtss graph w");
			ck_assert_msg(run.status == 0, "%s: %s", at, run.err);
			count++;
		}
		at = end + 1;
	}
	ck_assert_int_eq(count, 8);
	free(page);
}
END_TEST

START_TEST(what_does_not_exist_is_named)
{
	cluster_open_with_agent(&c);
	expect("for verb in cancel retry; do dtss $verb --group nihgt; echo $?; done; dtss submit --after 9999 true",
	       "1\n1\n");
	ck_assert_str_eq(run.err, "dtss: group nihgt does not exist; use dtss group ls to list the groups\n"
				  "dtss: group nihgt does not exist; use dtss group ls to list the groups\n"
				  "dtss: --after: expected IDs of existing tasks, but there is no task 9999\n");
	cli_shell(&c, &run, "dtss cancel --array $(dtss submit true)");
	ck_assert_str_eq(run.err, "dtss: task 1 is not an array\n");
	ck_assert_int_eq(run.status, 1);
}
END_TEST

START_TEST(a_long_chain_written_backwards_takes_linear_time)
{
	cluster_open(&c, NULL);
	expect("(echo tasks:; seq 9999 | awk '{ print \"  t\" $1 \": {run: x, after: t\" $1 + 1 \"}\" }'; "
	       "echo '  t10000: x') >w; ulimit -t 4; dtss graph w | sed -n '1p;$='",
	       "t10000\n10000\n");
}
END_TEST

START_TEST(what_the_scheduler_refuses_is_named_with_file_and_line)
{
	cluster_open_with_agent(&c);
	expect("printf 'tasks:\\n  a: x\\n  b: {run: x, after: 999}\\n' >w; dtss submit -f w; echo $?; dtss ls", "1\n");
	ck_assert_str_eq(run.err, "dtss: w:3: b: after: expected IDs of existing tasks, but there is no task 999\n");
}
END_TEST

START_TEST(a_retry_counts_the_skipped_tasks_that_follow_it)
{
	cluster_open_with_agent(&c);
	cluster_write(&c, "w.yaml",
		      "tasks:\n  a: test -e ok\n  b: {run: test -e ok, after: any:a}\n  c: {run: echo, after: a}\n"
		      "  d: {run: echo, after: c}\n  both: {run: echo, after: [a, b]}\n");
	expect("dtss submit -f w.yaml --key 1 --wait; touch ok; dtss retry --group w-1 --name a; "
	       "dtss retry --group w-1 --json; dtss wait --group w-1; dtss group ls",
	       "w-1\n3 tasks submitted again\n{\"found\":2,\"done\":2,\"left\":0}\n"
	       "w-1\tended\t5\t5 succeeded\n");
}
END_TEST

Suite *suite_story_cli_workflow(void)
{
	Suite *s = suite_create("story/cli_workflow");
	TCase *tcase = tcase_create("workflow");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, a_workflow_runs_in_order_and_cleans_up);
	tcase_add_test(tcase, what_failed_is_done_again_and_finally_behind_it);
	tcase_add_test(tcase, a_mistake_is_named_with_its_line);
	tcase_add_test(tcase, it_is_read_as_it_is_written);
	tcase_add_test(tcase, every_example_of_the_page_is_one);
	tcase_add_test(tcase, what_does_not_exist_is_named);
	tcase_add_test(tcase, a_long_chain_written_backwards_takes_linear_time);
	tcase_add_test(tcase, what_the_scheduler_refuses_is_named_with_file_and_line);
	tcase_add_test(tcase, a_retry_counts_the_skipped_tasks_that_follow_it);
	suite_add_tcase(s, tcase);
	return s;
}
