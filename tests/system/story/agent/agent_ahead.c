/* SPDX-License-Identifier: MIT */
/* S53: a real agent prefetches short commands. */
#include <check.h>
#include "support/fixture/script.h"

Suite *suite_story_agent_ahead(void);

/* Index 40 blocks the only slot until index 41 has run, so a second agent must get that one. */
#define TASK                                                                                                           \
	"echo $DTSS_ARRAY_INDEX $DTSS_ATTEMPT >>$0/ran; [ $DTSS_ARRAY_INDEX != 40 ] || "                               \
	"until grep -q ^41 $0/ran; do sleep 0.05; done"

START_TEST(tasks_behind_a_long_one_run_once_on_another_agent)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "first", "--slots", "1", _i ? "--poll" : NULL, NULL);
	cluster_agent_online(&c, "first");
	yields("dtss submit --array 1-80 -- sh -c '" TASK "' $PWD; until grep -qs ^40 ran; do sleep 0.05; done", "1\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "second", "--slots", "1", "--prefetch", "0", NULL);
	yields("dtss wait 1 && seq -f '%g 1' 80 >all && sort -n ran | diff all -", "");
	yields("dtss workers | grep -c prefetch || :", "0\n");
}
END_TEST

Suite *suite_story_agent_ahead(void)
{
	Suite *suite = suite_create("story/agent_ahead");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_loop_test(tcase, tasks_behind_a_long_one_run_once_on_another_agent, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
