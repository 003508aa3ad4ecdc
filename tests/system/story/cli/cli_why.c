/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_why(void);

START_TEST(a_wait_for_a_group_has_a_name_in_json)
{
	cluster_open(&c, NULL);
	expect_output(
		"dtss submit --group night true; dtss submit --after-group night true; dtss why --json 2 | tr -d ' '",
		"\"why\":\"group\"");
}
END_TEST

START_TEST(a_quarantine_is_explained)
{
	cluster_open(&c, NULL);
	cluster_agent(&c, CLUSTER_SAME, "w", NULL);
	expect_output("echo '{\"argv\":[\"false\"],\"retry\":{\"rules\":[{\"action\":\"quarantine\"}]}}' | "
		      "dtss submit --wait -f -; dtss why 1",
		      "quarantined, because the outcome of its last attempt matched a quarantine rule");
}
END_TEST

Suite *suite_story_cli_why(void)
{
	Suite *s = suite_create("story/cli_why");
	TCase *t = tcase_create("why");

	tcase_add_checked_fixture(t, NULL, cli_teardown);
	tcase_add_test(t, a_wait_for_a_group_has_a_name_in_json);
	tcase_add_test(t, a_quarantine_is_explained);
	suite_add_tcase(s, t);
	return s;
}
