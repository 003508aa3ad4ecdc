/* SPDX-License-Identifier: MIT */
/* S53: a real agent prefetches short commands. */
#include <check.h>
#include <string.h>
#include "support/cli.h"

Suite *suite_story_agent_ahead(void);

/* Index 40 blocks the only slot until index 41 has run, so a second agent must get that one. */
#define TASK                                                                                                           \
	"echo $DTSS_ARRAY_INDEX $DTSS_ATTEMPT >>$0/ran; [ $DTSS_ARRAY_INDEX != 40 ] || "                               \
	"until grep -q ^41 $0/ran; do sleep 0.05; done"

static struct cluster c;

static void expect(const char *script, const char *out)
{
	struct cli_run run = { 0 };

	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == 0 && strcmp(run.out, out) == 0, "%s: status %d, output \"%s\", errors \"%s\"",
		      script, run.status, run.out, run.err);
	cli_free(&run);
}

START_TEST(tasks_behind_a_long_one_run_once_on_another_agent)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "first", "--slots", "1", _i ? "--poll" : NULL, NULL);
	cluster_agent_online(&c, "first");
	expect("dtss submit --array 1-80 -- sh -c '" TASK "' $PWD; until grep -qs ^40 ran; do sleep 0.05; done", "1\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "second", "--slots", "1", "--prefetch", "0", NULL);
	expect("dtss wait 1 && seq -f '%g 1' 80 >all && sort -n ran | diff all -", "");
	expect("dtss workers | grep -c prefetch || :", "0\n");
	cluster_close(&c);
}
END_TEST

Suite *suite_story_agent_ahead(void)
{
	Suite *suite = suite_create("story/agent_ahead");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, tasks_behind_a_long_one_run_once_on_another_agent, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
