/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <dtss.h>
#include "support/fixture/script.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_cli_owner(void);

#define ALICE "dtss --token-file alice "
#define BOB "dtss --token-file bob "

static void create_token(const char *name, const char *role)
{
	struct test_token token;
	char path[sizeof c.dir + 16];

	tokens_create(&token, c.url, name, role, NULL);
	(void)snprintf(path, sizeof path, "%s/%s", c.dir, name);
	tokens_save(&token, path);
}

START_TEST(tasks_are_selected_by_owner)
{
	expect("dtss submit --hold true", "1\n");
	create_token("alice", "operator");
	create_token("bob", "submitter");
	expect(ALICE "submit --hold --key k true; " BOB "submit --hold --key k true; " BOB "submit --hold --key k true",
	       "2\n3\n3\n");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	expect(ALICE "ls --columns id,owner", "1\t-\n2\talice\n3\tbob\n");
	expect(ALICE "ls --mine --columns id; " ALICE "ls --owner bob --columns id", "2\n3\n");
	expect(ALICE "ls --owner bo; " BOB "ls --owner alice; " BOB "ls --mine --columns id", "3\n");
	expect(ALICE "show 3 | grep ^owner", "owner             bob\n");
	expect(ALICE "cancel --mine >/dev/null; " ALICE "ls --columns state", "held\ncancelled\nheld\n");
}
END_TEST

START_TEST(schedules_show_their_owner)
{
	expect("dtss schedule add plain --cron @yearly -- true >/dev/null; dtss schedule ls | awk -F'\t' '{ print NF }'",
	       "8\n");
	create_token("bob", "submitter");
	expect(BOB "schedule add yearly --cron @yearly -- true >/dev/null; dtss schedule ls | cut -f1,9",
	       "plain\t-\nyearly\tbob\n");
	expect("dtss schedule show yearly | grep ^owner", "owner             bob\n");
	expect(BOB "schedule fire yearly; dtss ls --columns owner", "1\nbob\n");
}
END_TEST

START_TEST(mine_selects_nothing_without_tokens)
{
	expect("dtss submit --hold true; dtss cancel --mine; echo $?; dtss ls --columns state", "1\n1\nheld\n");
	ck_assert_ptr_nonnull(strstr(run.err, "--mine: the scheduler uses no tokens"));
	expect("dtss ls --mine --owner bob; echo $?", "2\n");
	ck_assert_ptr_nonnull(strstr(run.err, "--mine cannot be combined with --owner"));
}
END_TEST

START_TEST(workers_show_their_queues)
{
	char queue[DTSS_NAME_LEN_MAX + 1] = "", script[1024], listed[512];

	expect("dtss workers | awk -F'\t' '{ print NF }'", "7\n");
	memset(queue, 'q', DTSS_NAME_LEN_MAX);
	(void)cluster_agent(&c, CLUSTER_SAME, "zed", "--tags", "z", "--queues", queue, NULL);
	(void)snprintf(script, sizeof script, "dtss run --tag z --queue %s echo ran", queue);
	expect(script, "ran\n");
	(void)snprintf(listed, sizeof listed, "-\t(all)\nz\t%s\n", queue);
	expect("dtss workers | cut -f5,9", listed);
	expect("dtss submit --tag z true; dtss why 2 | grep -o 'no matching worker serves queue \"default\"'",
	       "2\nno matching worker serves queue \"default\"\n");
}
END_TEST

Suite *suite_story_cli_owner(void)
{
	Suite *s = suite_create("story/cli_owner");
	TCase *tc = tcase_create("cli_owner");

	tcase_add_checked_fixture(tc, cli_setup, cli_teardown);
	tcase_set_timeout(tc, 120);
	if (tls_available()) {
		tcase_add_test(tc, tasks_are_selected_by_owner);
		tcase_add_test(tc, schedules_show_their_owner);
	}
	tcase_add_test(tc, mine_selects_nothing_without_tokens);
	tcase_add_test(tc, workers_show_their_queues);
	suite_add_tcase(s, tc);
	return s;
}
