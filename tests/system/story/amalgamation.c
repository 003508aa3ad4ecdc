/* SPDX-License-Identifier: MIT */
#include "suites.h"
#include "support/files.h"
#include "support/outside.h"

Suite *suite_story_amalgamation(void);

/* The library as two files that somebody copied into a project. */
static void copied(void)
{
	outside_enter();
	outside_ok("cp $DTSS_BUILD/dtss.c $DTSS_BUILD/dtss.h $DTSS_SOURCE/examples/embed/node.c .", "");
	outside_ok("cp $DTSS_BUILD/amalgamation/full.o dtss.o && cp $DTSS_BUILD/amalgamation/portable.o .", "");
}

/* make has compiled the library as strict C99. In the compiler's default dialect, the C library declares more names. */
START_TEST(the_first_program_is_two_files_and_sqlite_and_may_use_any_private_name)
{
	outside_ok("cc -I. -DDTSS_FULL -fsyntax-only dtss.c && cc -I. -DDTSS_FULL node.c dtss.o -lsqlite3", "");
	outside_ok("./a.out", "task 1 is accepted\nhello, world\n");
	outside_ok("sed 's|^\tcfg.store = NULL; .* Durable: \\(.*\\) \\*/$|\t\\1|' node.c >durable.c", "");
	outside_ok("cc -I. -DDTSS_FULL durable.c dtss.o -lsqlite3", "");
	outside_ok("./a.out", "task 1 is accepted\nhello, world\n");
	outside_ok("./a.out", "task 1 is known\n");
	outside_ok("sed -n '/^```c$/,/^```$/{/^```/!p}' $DTSS_SOURCE/README.md >hello.c", "");
	outside_ok("cc -I. hello.c dtss.o -lsqlite3 -ldl -pthread && ./a.out", "hello, world\n");
	outside_names();
	outside_ok("cc -I. -DDTSS_FULL node.c dtss.o names.o -lsqlite3", "");
	outside_ok("./a.out", "task 1 is accepted\nhello, world\n");
}
END_TEST

/* Without the define there is no clock in it, and nothing that needs more than the C library. */
static const char main_cc[] =
	"#include <cstdio>\n"
	"#include \"dtss.h\"\n"
	"int main()\n"
	"{\n"
	"	struct dtss_node_config cfg = dtss_node_config();\n"
	"	struct dtss_task_spec spec = dtss_task_spec();\n"
	"	struct dtss_time now = { 1000000000, 1000000000 };\n"
	"	struct dtss_node *node;\n"
	"	dtss_task_id id;\n"
	"	cfg.size = sizeof cfg;\n"
	"	spec.size = sizeof spec;\n"
	"	spec.name = \"greet\";\n"
	"	if (dtss_node_open(&node, &cfg, now) < 0 || dtss_node_submit(node, now, &spec, &id) < 0)\n"
	"		return 1;\n"
	"	std::printf(\"task %d\\n\", (int)id.v);\n"
	"	dtss_node_close(node);\n"
	"}\n";

START_TEST(a_program_in_cxx_brings_its_own_clock)
{
	write_text("main.cc", main_cc);
	outside_ok("c++ -Wall -Wextra -Werror main.cc portable.o", "");
	outside_ok("./a.out", "task 1\n");
}
END_TEST

Suite *suite_story_amalgamation(void)
{
	Suite *s = suite_create("story_amalgamation");
	TCase *t = tcase_create("two files");

	tcase_set_timeout(t, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(t, copied, outside_leave);
	tcase_add_test(t, the_first_program_is_two_files_and_sqlite_and_may_use_any_private_name);
	tcase_add_test(t, a_program_in_cxx_brings_its_own_clock);
	suite_add_tcase(s, t);
	return s;
}
