/* SPDX-License-Identifier: MIT */
/* dtss submit --each and dtss run --each, and how the output and command of a task are found. */
#include <signal.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_items(void);

#define ON_TERMINAL(command)                                                                                           \
	"python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' " command " </dev/null | tr -d '\\r'"

START_TEST(an_item_stays_one_argument)
{
	prints("dtss run --each 'a b' \"it's\" '$(x);*' 'l\nm' 'c\\n\\' '{}' é --max-active 2 -- printf '<%s>' {}",
	       "<a b><it's><$(x);*><l\nm><c\\n\\><{}><é>");
	prints("dtss run --each=a.tar.gz d.x/f .rc d/.rc.1 .. -- printf '%s ' {.}:{}",
	       "a.tar:a.tar.gz d.x/f:d.x/f .rc:.rc d/.rc:d/.rc.1 ..:.. ");
	prints("printf '\\357\\273\\277a\\r\\n\\r\\n \\n-n\\nx\\ry\\n b ' | dtss run --each - -- printf '<%s>'",
	       "<a><-n><x\ry>< b >");
	prints("dtss run --each in/a.tar.gz 'd.x/$(f) *' d/.rc b -- printf '<%s>' out/{/.}:{/} '\"`$x\\' ''",
	       "<out/a.tar:a.tar.gz><\"`$x\\><><out/$(f) *:$(f) *><\"`$x\\><><out/.rc:.rc><\"`$x\\><><out/b:b><\"`$x\\><>");
	prints("dtss run --each d/a.x -- sh -c 'echo \"$@\"' sh {} {.} {/} '${/}'", "d/a.x d/a a.x ${/}\n");
	prints("dtss run --each 'a;b' -- sh -c 'echo \"$1\"'", "a;b\n");
	prints("dtss run --each a -- sh -c 'echo $# $DTSS_ITEM'", "0 a\n");
	prints("dtss run --each a.x -- sh -c 'echo $2' sh {} {.}.y", "a.y\n");
	prints("dtss run --each a.x -- flock lock -c 'echo {}'", "a.x\n");
	prints("dtss run --each 'a b' -- flock lock echo -c ssh {}", "-c ssh a b\n");
	prints("dtss run --each 'a b' -- python3 -c 'import sys; print(sys.argv[2])' -c {}", "a b\n");
	prints("echo c >'a b'; dtss run --each 'a b' -- awk -v f={} '{ print f, $0 }' {}", "a b c\n");
}
END_TEST

START_TEST(the_habits_of_xargs_work_or_name_their_fix)
{
	expect_error("echo af >a; dtss run --each a -- bash -c 'cat \"$0\" | gzip >\"$0.gz\"'",
		     "write $1 for the item");
	expect_error("dtss run --each a -- sh -c 'awk '\\''{ print $1 }'\\'' \"${0}\"'", "write $1 for the item");
	expect_error("dtss run --each a -- sh -c 'find . -name \"$1\" -exec cat {} +'", "write \\{\\}");
	expect_error("dtss run --each - -- cat </dev/null", "--allow no_result");
	prints("dtss run --allow no_result --each - -- cat </dev/null && dtss ls && test ! -e sh.gz", "");
	prints("dtss run --each a -- sh -c 'echo $0 $1'", "sh a\n");
	prints("dtss run --each a -- sh -c 'cat \"$0\"' {}", "af\n");
	prints("dtss run --each a -- sh -c 'for f; do awk '\\''{ print $0 }'\\'' $f; done'", "af\n");
	prints("dtss run --each a -- sh -c 'find . -maxdepth 1 -name \"$1\" -exec cat \\{\\} +'", "af\n");
	prints("dtss run --each a -- grep -E 'a{1}f' {}", "af\n");
	prints("dtss run --allow literal_value --each a -- sed -E 's/a{1}/o/'", "of\n");
}
END_TEST

START_TEST(mistakes_submit_nothing)
{
	static const char *const cases[][2] = {
		{ "dtss submit --each a b echo", "needs -- before the command" },
		{ "dtss submit --each a --name x b -- echo", "needs -- before the command" },
		{ "dtss submit --each -- echo", "at least one item" },
		{ "dtss submit --each a -x.log -- echo", "unknown option" },
		{ "touch ./-n; dtss run --each a -n -- echo", "the file -n would be read as an option" },
		{ "touch ./--hold; dtss submit --each a b --hold -- echo", "the file --hold" },
		{ "dtss submit --each a --each b -- echo", "only once" },
		{ "dtss submit --each a - -- echo", "must be the only item" },
		{ "dtss submit --each a '' -- echo", "item 2, \"\", is empty" },
		{ "echo | dtss submit --each - -- echo", "has no items" },
		{ "printf 'a\\n\\377' | dtss submit --each - -- echo", "stdin:2: invalid UTF-8" },
		{ "printf 'abcde\\0f' | dtss submit --each - -- echo", "NUL" },
		{ "seq 10001 | dtss submit --each - -- echo", "first 10000 items fit" },
		{ "seq -f %099g 2501 | dtss submit --each - -- echo", "first 2500 items fit" },
		{ "printf %032769d 1 | dtss submit --each - -- echo", "32768 bytes" },
		{ "printf %032768d 1 | dtss submit --each - -- echo {}{}{}{} {}{}{}{}", "with the item inserted" },
		{ "dtss submit --each a -- sh -c 'echo {}'", "as code" },
		{ "dtss run --each a -- nice /bin/bash -eo pipefail -c 'echo {.}'", "as code" },
		{ "dtss run --each a -- sh -c", "as code" },
		{ "dtss run --each a '$(b)' -- flock -w 5 lock -c 'echo {}'", "item 2: expected no space" },
		{ "dtss run --each 'a\"' -- nice -n 5 flock lock python3.11 -uc 'f=\"{}\"'", "as code" },
		{ "dtss submit --dry-run --each 'a b' -- timeout 1m ssh host gzip", "as code" },
		{ "dtss run --each 'a;' -- awk -v x=1 'BEGIN { print {} }'", "as code" },
		{ "dtss submit --image i --entrypoint python3 --each 'a;' -- -c '{}'", "as code" },
		{ "curl -s $DTSS_URL/api/v2/tasks -H 'Content-Type: application/json' "
		  "-d '{\"argv\":[\"sh\",\"-c\",\"echo {}\"],\"items\":\"a\",\"array\":\"0\"}' >&2; false",
		  "as code" },
		{ "dtss submit --each a -- sh -c 'echo {/}'", "as code" },
		{ "dtss submit --each 'a b' -- ssh host gzip {/.}", "as code" },
		{ "dtss submit --each a -- sqlite3 db 'select {/}'", "part of code" },
		{ "dtss submit --image i --each a -- echo {/}", "--image" },
		{ "dtss submit --each a -- echo {//}", "only the placeholders" },
		{ "dtss submit --each a --name {} -- echo", "not in --name" },
		{ "dtss submit --each a --array 1 -- echo", "cannot be combined" },
		{ "dtss submit --each a --env DTSS_ITEM=b -- echo", "reserved" },
		{ "dtss run --max-active 1 -- echo", "need --each" },
		{ "echo '{\"argv\":[\"a\"],\"items\":\"a\",\"array\":\"0-1\"}' | dtss submit -f -", "for each index" },
		{ "echo '{\"argv\":[\"a\"],\"items\":\"a\"}' | dtss submit -f -", "an array" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		expect_error(cases[i][0], cases[i][1]);
	prints("seq -f %024g 10000 | dtss submit --hold --each - -- echo", "1\n");
}
END_TEST

START_TEST(retries_keep_their_items_after_a_restart)
{
	prints("echo A >a; dtss submit --hold --each a b c -- cat", "1\n");
	crash_and_restart();
	expect_output("dtss show 1", "\nitems             3\n");
	exits("dtss release 1; dtss wait 1", 1, "task 1[1] (b): exit 1: cat: b: No such file");
	prints("dtss ls --array 1 --state failed --columns name,item", "cat b\tb\ncat c\tc\n");
	exits("echo B >b; dtss retry '1[1]'; dtss wait '1[1]'; dtss wait 1", 1, "[2] (c): exit 1");
	ck_assert_ptr_null(strstr(run.err, "(b)"));
	yields("echo C >c; id=$(dtss retry $(dtss ls --state failed --columns id)); dtss wait $id && dtss logs --array $id",
	       "C\n");
}
END_TEST

START_TEST(run_prints_whole_outputs_in_order)
{
	exits("mkfifo f; dtss run --each a b -- sh -c 'echo $1; case $1 in a) cat f;; b) : >f; echo no >&2; exit 3;; esac; echo $1'",
	      3, "no\ndtss: task 1[1] (b): exit 3");
	ck_assert_str_eq(run.out, "a\na\nb\n");
	exits("dtss run --each a b c --max-active 1 --max-failed 1 -- false", 1, "0 of 3 indices succeeded");
	prints("dtss run --each x --retries 1 -- sh -c 'echo $DTSS_ATTEMPT; test $DTSS_ATTEMPT = 2' 2>err && "
	       "sed '/waiting: retry backoff/d' err",
	       "2\n");
	expect_output(ON_TERMINAL("dtss run --each a --in 1s -- echo"), "-]   0%  0 of 1 ended");
}
END_TEST

START_TEST(run_fails_if_its_output_is_incomplete)
{
	exits("dtss run --output-max 1K --each 9999 1 -- seq", 125, "standard output is incomplete");
	ck_assert_ptr_nonnull(strstr(run.out, "\n9999\n1\n"));
	exits("dtss run --output-max 1K --each 9999 -- sh -c 'seq $1 >&2'", 0, "output truncated");
}
END_TEST

START_TEST(a_signal_cancels_the_array)
{
	cli_start(&c, &run, "run", "--each", "0", "600", "--", "sh", "-c", "sleep $1; echo done", NULL);
	cli_says(&run, 0, "done");
	ck_assert_int_eq(kill(run.pid, SIGINT), 0);
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 128 + SIGINT);
	expect("dtss wait 1; dtss ls --columns state", "cancelled\n");
}
END_TEST

START_TEST(run_finds_a_retried_batch_by_its_key)
{
	exits("touch a; dtss run --key k --cwd \"$PWD\" --each a b -- ls", 2, "(b)");
	exits("touch b; dtss wait $(dtss retry 1) && dtss run --key k --cwd \"$PWD\" --each a b -- ls", 125,
	      "was retried as task");
}
END_TEST

START_TEST(logs_show_stderr_or_point_to_it)
{
	expect("dtss submit --wait -- sh -c 'echo full >&2'; dtss submit --wait -- sh -c 'echo a; echo b >&2; exit 1'",
	       "1\n2\n");
	exits("dtss logs 1", 0, "task 1 wrote to stderr; add --stderr");
	ck_assert_str_eq(run.out, "");
	exits("dtss logs 2", 0, "add --stderr");
	ck_assert_str_eq(run.out, "a\n");
	exits("dtss logs -f 2", 0, "add --stderr");
	prints(ON_TERMINAL("dtss logs 2"), "a\nb\n");
	prints(ON_TERMINAL("dtss logs -f 1"), "full\n");
	prints(ON_TERMINAL("dtss logs -f --tail 1 2"), "a\nb\n");
	prints(ON_TERMINAL("dtss logs --stderr 2"), "b\n");
}
END_TEST

START_TEST(a_listed_command_can_be_searched)
{
	prints("for o in --wait --hold --name=n; do dtss submit $o -- echo \"it's Here\"; done", "1\n2\n3\n");
	prints("dtss ls --columns id --search \"$(dtss ls --columns name | head -n 1)\"", "1\n2\n");
	prints("dtss ls --columns id --search \"o it's here\"; dtss ls --search \"'\"; dtss ls --search there",
	       "1\n2\n");
}
END_TEST

Suite *suite_story_cli_items(void)
{
	Suite *s = suite_create("story/cli_items");
	TCase *t = tcase_create("cli_items");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, cli_setup_short_grace, cli_teardown);
	tcase_add_test(t, an_item_stays_one_argument);
	tcase_add_test(t, the_habits_of_xargs_work_or_name_their_fix);
	tcase_add_test(t, mistakes_submit_nothing);
	tcase_add_test(t, retries_keep_their_items_after_a_restart);
	tcase_add_test(t, run_prints_whole_outputs_in_order);
	tcase_add_test(t, run_fails_if_its_output_is_incomplete);
	tcase_add_test(t, a_signal_cancels_the_array);
	tcase_add_test(t, run_finds_a_retried_batch_by_its_key);
	tcase_add_test(t, logs_show_stderr_or_point_to_it);
	tcase_add_test(t, a_listed_command_can_be_searched);
	suite_add_tcase(s, t);
	return s;
}
