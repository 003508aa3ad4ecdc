/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_group(void);

START_TEST(a_group_is_counted_waited_for_and_has_a_last_task)
{
	expect("dtss submit --hold --group night -- true && dtss submit --group night -- false && "
	       "dtss submit --group night --after-group any:night -- echo last && dtss wait 2; dtss group ls && dtss why 3",
	       "1\n2\n3\nnight\tclosed\t3\t1 blocked, 1 held, 1 failed\n"
	       "waits for group \"night\", which has 1 unfinished task\n");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	expect("dtss release --group night; dtss wait --group night; dtss logs 3; dtss group ls",
	       "1 task released\nlast\nnight\tended\t3\t2 succeeded, 1 failed\n");
	cli_shell(&c, &run, "dtss submit --group night -- true");
	ck_assert_int_eq(run.status, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "group"));
	expect("dtss submit --hold --group day -- true; dtss submit --group day --after-group any:day -- echo bye; "
	       "dtss cancel --yes --group day; dtss wait 5; dtss logs 5; dtss ls --group day --columns state",
	       "4\n5\n1 task cancelled\nbye\ncancelled\nsucceeded\n");
	expect("dtss retry --group night; dtss wait --group night; dtss group ls",
	       "2 tasks submitted again\nnight\tended\t3\t2 succeeded, 1 failed\n"
	       "day\tended\t2\t1 succeeded, 1 cancelled\n");
}
END_TEST

START_TEST(who_waits_for_a_group_sees_what_its_tasks_add_to_it)
{
	expect("dtss submit --group more -- sh -c 'dtss submit --group more -- sh -c \"dtss submit --group more -- "
	       "echo third\"' && dtss wait --group more && dtss ls --group more --columns id,state",
	       "1\n1\tsucceeded\n2\tsucceeded\n3\tsucceeded\n");
}
END_TEST

START_TEST(a_group_ends_when_it_is_closed)
{
	expect("dtss submit --group g -- true; dtss submit --after-group g -- true; dtss wait --group g; dtss why 2; "
	       "dtss group close g; dtss wait 2 && dtss ls --columns id,state; dtss group close none",
	       "1\n2\nwaits until group \"g\" is closed (see dtss group close)\n1\tsucceeded\n2\tsucceeded\n");
	ck_assert_ptr_nonnull(strstr(run.err, "there is no group none"));
}
END_TEST

Suite *suite_story_cli_group(void)
{
	Suite *s = suite_create("story/cli_group");
	TCase *tcase = tcase_create("group");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_group_is_counted_waited_for_and_has_a_last_task);
	tcase_add_test(tcase, who_waits_for_a_group_sees_what_its_tasks_add_to_it);
	tcase_add_test(tcase, a_group_ends_when_it_is_closed);
	suite_add_tcase(s, tcase);
	return s;
}
