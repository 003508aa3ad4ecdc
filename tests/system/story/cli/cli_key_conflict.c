/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

/* Idempotency keys of delayed tasks, and what a conflict reports. */

Suite *suite_story_cli_key_conflict(void);

START_TEST(a_delayed_task_is_returned_when_it_is_submitted_again)
{
	expect("for i in 1h 60m; do dtss submit --key k --in $i -- true; done; dtss ls --columns state",
	       "1\n1\ndelayed\n");
	cluster_write(&c, "w", "in: 1h\ntasks: {a: 'true', b: {run: 'true', after: a, in: 2h}}\n");
	expect("for i in 1 2; do dtss submit -f w --key k; done; dtss ls --columns id | wc -l", "w-k\nw-k\n3\n");
	cluster_write(&c, "w", "{\"key\": \"j\", \"argv\": [\"true\"], \"not_before\": \"+90s\"}\n");
	expect("for i in 1 2; do dtss submit -f w; done", "4\n4\n");
}
END_TEST

START_TEST(a_conflict_names_the_task_and_the_field)
{
	expect("dtss submit --key k --in 1h --env A=1 --tag y --tag x -- true", "1\n");
	expect_error("dtss submit --key k --in 2h --env A=1 --tag x --tag y -- true",
		     "task 1, which has a different specification (not_before differs)");
	expect_error("dtss submit --key k --in 1h --env A=1 --tag x --tag y -- false", "(argv differs)");
	expect_error("dtss submit --key k --in 1h --env A=2 --tag x --tag y -- true", "(env.A differs)");
	expect_error("dtss submit --key k --in 1h --env A=1 --tag x --tag y --retries 1 -- true",
		     "(retry.attempts_max differs)");
	cluster_write(&c, "w", "{\"argv\": [\"true\"]}\n{\"key\": \"k\", \"argv\": [\"other\"]}\n");
	expect_error("dtss submit -f w", "task 1, which has a different specification (argv differs)");
}
END_TEST

START_TEST(a_conflict_in_a_workflow_names_the_field)
{
	cluster_write(&c, "w", "tasks: {a: 'true', b: 'true', c: {run: 'true', after: a}}\n");
	expect("dtss submit -f w --key k --wait", "w-k\n");
	cluster_write(&c, "w", "tasks: {a: 'true', b: 'true', c: {run: 'true', after: a, timeout: 1m}}\n");
	expect_error("dtss submit -f w --key k", "task 3, which has a different specification (timeout_ms differs)");
	cluster_write(&c, "w", "tasks: {a: 'true', b: 'true', c: {run: 'true', after: b}}\n");
	expect_error("dtss submit -f w --key k", "(after differs)");
}
END_TEST

Suite *suite_story_cli_key_conflict(void)
{
	Suite *s = suite_create("story/cli_key_conflict");
	TCase *tcase = tcase_create("cli_key_conflict");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_delayed_task_is_returned_when_it_is_submitted_again);
	tcase_add_test(tcase, a_conflict_names_the_task_and_the_field);
	tcase_add_test(tcase, a_conflict_in_a_workflow_names_the_field);
	suite_add_tcase(s, tcase);
	return s;
}
