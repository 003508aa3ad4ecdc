/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "suites.h"
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_hello(void);

/* The first program, built as its reader builds it: from an installation, with one command, in an empty directory. */

START_TEST(one_command_builds_it_and_it_says_hello)
{
	outside_ok(
		"cc -Wall -Wextra -Werror $DTSS_SOURCE/examples/embed/hello.c $(pkg-config --cflags --libs libdtss-app)",
		"");
	outside_ok("PATH=/nonexistent ./a.out && test -s jobs.db", "hello, world\n");
}
END_TEST

START_TEST(the_libuv_example_prints_all_results)
{
	outside_ok("cc -Wall -Wextra -Werror $DTSS_SOURCE/examples/embed/libuv.c"
		   " $(pkg-config --cflags --libs libdtss-app libuv)",
		   "");
	outside_ok("./a.out >results && sort results", "2 squared is 4\n3 squared is 9\n4 squared is 16\n");
}
END_TEST

/* The first process is the leader, because it ticks before the others start. */
START_TEST(the_cluster_example_keeps_ticking_without_its_leader)
{
	struct postgres pg;
	char script[1024];

	postgres_database(&pg);
	outside_ok("cc -Wall -Wextra -Werror $DTSS_SOURCE/examples/embed/cluster.c"
		   " $(pkg-config --cflags --libs libdtss-app)",
		   "");
	snprintf(script, sizeof script,
		 "export DTSS_TOKEN=0123456789abcdef;"
		 "member() { exec ./a.out %s 127.0.0.1:0 >$1; };"
		 "member a & a=$!; until test -s a; do kill -0 $a || exit; sleep 0.1; done;"
		 "member b & b=$!; member c & c=$!; kill -9 $a; wait $a 2>/dev/null;"
		 "until test $(cat b c 2>/dev/null | wc -l) -ge 2; do kill -0 $b $c || exit; sleep 0.1; done;"
		 "kill $b $c && wait $b && wait $c && cat b c | sort | uniq -d",
		 pg.url);
	outside_ok(script, "");
}
END_TEST

START_TEST(the_node_example_needs_only_libdtss)
{
	outside_ok("cp $DTSS_SOURCE/examples/embed/node.c .", "");
	outside_ok("cc node.c $(pkg-config --cflags --libs libdtss)", "");
	outside_ok("./a.out", "task 1 is accepted\nhello, world\n");
}
END_TEST

START_TEST(it_needs_no_pkg_config_and_not_even_the_shared_library)
{
	outside_ok("cp $DTSS_SOURCE/examples/embed/node.c .", "");
	outside_ok("cc -Wall -Wextra -Werror node.c -I$DTSS_STAGE/include $DTSS_STAGE/lib/libdtss.a", "");
	outside_ok("LD_LIBRARY_PATH= ./a.out", "task 1 is accepted\nhello, world\n");
}
END_TEST

/* durable.c is node.c with its one line; crash.c kills itself, as kill -9 does, where $1 matches. */
static void make_durable(const char *crash_at)
{
	char command[1024];

	outside_ok("cp $DTSS_SOURCE/examples/embed/node.c .", "");
	outside_ok(
		"sed 's|^\tcfg.store = NULL; .* Durable: \\(.*\\) \\*/$|\t\\1|; s/tries = 30/tries = 20/' node.c >durable.c",
		"");
	outside_ok("diff node.c durable.c | grep -c '^>.*dtss_sqlite_open'", "1\n");
	outside_ok("cc durable.c -o durable $(pkg-config --cflags --libs libdtss) -ldtss-sqlite", "");
	snprintf(command, sizeof command, "sed 's|^\\t*%s|kill(getpid(), 9); &|' durable.c >crash.c", crash_at);
	outside_ok(command, "");
	outside_ok("grep -c 'kill(getpid(), 9)' crash.c", "1\n");
	outside_ok(
		"cc -include signal.h -include unistd.h crash.c -o crash $(pkg-config --cflags --libs libdtss) -ldtss-sqlite",
		"");
}

static void survive(const char *crash_at)
{
	char output[4096];

	make_durable(crash_at);
	ck_assert_int_eq(outside_run(output, "sh -c 'exec ./crash >/dev/null'"), 128 + 9);
	outside_ok("./durable", "task 1 is known\nhello, world\n");
	outside_ok("./durable", "task 1 is known\n"); /* it was finished: nothing is left to do */
}

START_TEST(with_one_line_it_survives_a_kill_after_submit)
{
	survive("for (tries");
}
END_TEST

START_TEST(with_one_line_it_survives_a_kill_before_finish)
{
	survive("dtss_node_finish");
}
END_TEST

START_TEST(threads_work_and_one_is_stopped)
{
	outside_ok("cc -Wall -Wextra -Werror $DTSS_SOURCE/examples/embed/threads.c -pthread"
		   " $(pkg-config --cflags --libs libdtss)",
		   "");
	outside_ok("timeout 60 ./a.out >said", "");
	outside_ok("grep -c 'task [2-9] is done' said", "8\n");
	outside_ok("tail -n 1 said", "task 1 was stopped\n");
}
END_TEST

START_TEST(cpp_says_hello_too)
{
	outside_ok("cp $DTSS_SOURCE/examples/embed/hello.cpp .", "");
	outside_ok("c++ hello.cpp $(pkg-config --cflags --libs libdtss)", "");
	outside_ok("./a.out", "hello, world\n");
}
END_TEST

/* With every compiler that is here, in an old and in a new dialect. */
START_TEST(cpp_compilers_have_nothing_to_say)
{
	outside_ok("for c in g++ clang++; do for o in '-std=c++11' '-std=c++20'; do ! command -v $c >found || "
		   "$c $o -pedantic -Wall -Wextra -Werror -I$DTSS_STAGE/include -fsyntax-only "
		   "$DTSS_SOURCE/examples/embed/hello.cpp || exit 1; done; done",
		   "");
}
END_TEST

START_TEST(the_program_of_the_cpp_page_does_without_exceptions)
{
	outside_ok(
		"sed -n '/^#include <dtss.hpp>/,/^[.]Ed/{/^[.]Ed/d; s/\\\\e/\\\\/g; p}' $DTSS_SOURCE/man/dtss_cpp.7 >page.cpp",
		"");
	outside_ok("c++ -fno-exceptions -Wall -Wextra -Werror page.cpp $(pkg-config --cflags --libs libdtss)", "");
	outside_ok("PATH=$DTSS_BUILD:$PATH ./a.out", "succeeded\n");
}
END_TEST

START_TEST(the_cpp_readme_and_example_application_work)
{
	outside_ok("sed -n '/^```cpp/,/^```$/{/^```/d; p}' $DTSS_SOURCE/examples/cpp/README.md >example.cpp", "");
	outside_ok("c++ example.cpp $(pkg-config --cflags --libs libdtss) && PATH=$DTSS_BUILD:$PATH ./a.out",
		   "hello, world!\n");
	outside_ok("c++ -Wall -Wextra -Werror $DTSS_SOURCE/examples/cpp/duplicates.cpp "
		   "$(pkg-config --cflags --libs libdtss)",
		   "");
	outside_ok("echo x >a && echo y >b && echo x >c && touch -t 202001010000 a b c && "
		   "PATH=$DTSS_BUILD:$PATH ./a.out a b c",
		   "a c\n");
}
END_TEST

/* All scenarios share one test, so that the program is compiled once. Only the last three can find dtssd. */
START_TEST(cpp_runs_the_scheduler_in_its_process)
{
	struct postgres pg;

	outside_ok("c++ -std=c++11 -Wall -Wextra -Werror $DTSS_SOURCE/tests/system/story/wrapper_app.cpp "
		   "$(pkg-config --cflags --libs libdtss-app)",
		   "");
	outside_ok("DTSSD=$DTSS_BUILD/dtssd ./a.out limit && rm s.db",
		   "store_full\nstore_full\nstore_full\nstore_full\n");
	unsetenv("DTSSD");
	outside_ok("{ PATH= ./a.out crash; echo $?; } 2>killed", "137\n");
	outside_ok("PATH= ./a.out resume",
		   "hello, world!\n"
		   "store_open: use the dtss::node that has it open, or destroy that node first\n"
		   "DTSS_E_FORKED\n");
	outside_ok("PATH= ./a.out hold ./a.out",
		   "to use a file from several processes, open it as shared:PATH in all of them\n");
	outside_ok("PATH= ./a.out mistakes && ! ls -d *:* 2>/dev/null",
		   "DTSS_E_INVALID DTSS_E_INVALID DTSS_E_INVALID DTSS_E_INVALID DTSS_E_INVALID DTSS_E_INVALID \n1\n"
		   "task 1 has already finished, so it cannot be cancelled\ntask_succeeded\n"
		   "name: an argument exceeds its limit: expected at most 255 bytes\n");
	outside_ok("PATH= ./a.out submitter", "submits_itself 1\nsubmitter_cancelled\n2 4\n");
	outside_ok("PATH= ./a.out settings", "DTSS_E_FULL\n2\n");
	outside_ok("PATH= ./a.out outage 2>log; grep -c 'store failed' log",
		   "hello!! 0\nhello!! 0\nstep 0\nDTSS_E_IO\n1\n");
	outside_ok(
		"PATH= ./a.out errors",
		"a postgres: location needs options from dtss::in_process() and the library libdtss-app\n"
		"options.store needs options from dtss::in_process() and the library libdtss-app\n"
		"options.listen applies only to a postgres: location or a custom shared store; set listen in dtssd.conf(5)\n"
		"options.listen applies only to a postgres: location or a custom shared store\n");
	if (postgres_available()) {
		postgres_database(&pg);
		setenv("CONNINFO", pg.conninfo, 1);
		outside_ok("PATH= ./a.out cluster \"$CONNINFO\"", "ran on the second member\n");
	}
	outside_ok("PATH=$DTSS_BUILD ./a.out declining", "failed failed done\n");
	outside_ok("PATH=$DTSS_BUILD ./a.out deadlock", "detected\ndetected\n");
	outside_ok("PATH=$DTSS_BUILD ./a.out nested", "detected\n");
}
END_TEST

START_TEST(python_says_hello_too)
{
	outside_ok("python3 $DTSS_SOURCE/examples/python/hello.py", "hello, world\n");
}
END_TEST

START_TEST(a_program_may_use_any_name_that_the_library_uses_inside)
{
	outside_names();
	outside_ok("cp $DTSS_SOURCE/examples/embed/node.c $DTSS_SOURCE/examples/embed/sim.c .", "");
	outside_ok("sed 's|^\tcfg.store = NULL; .* Durable: \\(.*\\) \\*/$|\t\\1|' node.c >durable.c", "");
	outside_ok(
		"cc durable.c names.o -I$DTSS_STAGE/include $DTSS_STAGE/lib/libdtss-sqlite.a $DTSS_STAGE/lib/libdtss.a "
		"-lsqlite3",
		"");
	outside_ok("LD_LIBRARY_PATH= ./a.out", "task 1 is accepted\nhello, world\n");
	outside_ok("cc sim.c names.o -I$DTSS_STAGE/include $DTSS_STAGE/lib/libdtss-sim.a $DTSS_STAGE/lib/libdtss.a",
		   "");
	outside_ok("LD_LIBRARY_PATH= ./a.out good", "");
}
END_TEST

Suite *suite_story_hello(void)
{
	Suite *s = suite_create("story_hello");
	TCase *t = tcase_create("hello");

	tcase_set_timeout(t, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_add_test(t, one_command_builds_it_and_it_says_hello);
	tcase_add_test(t, the_libuv_example_prints_all_results);
	if (postgres_available())
		tcase_add_test(t, the_cluster_example_keeps_ticking_without_its_leader);
	tcase_add_test(t, the_node_example_needs_only_libdtss);
	tcase_add_test(t, it_needs_no_pkg_config_and_not_even_the_shared_library);
	tcase_add_test(t, with_one_line_it_survives_a_kill_after_submit);
	tcase_add_test(t, with_one_line_it_survives_a_kill_before_finish);
	tcase_add_test(t, a_program_may_use_any_name_that_the_library_uses_inside);
	tcase_add_test(t, threads_work_and_one_is_stopped);
	tcase_add_test(t, cpp_says_hello_too);
	tcase_add_test(t, cpp_compilers_have_nothing_to_say);
	tcase_add_test(t, the_program_of_the_cpp_page_does_without_exceptions);
	tcase_add_test(t, the_cpp_readme_and_example_application_work);
	tcase_add_test(t, cpp_runs_the_scheduler_in_its_process);
	tcase_add_test(t, python_says_hello_too);
	suite_add_tcase(s, t);
	return s;
}
