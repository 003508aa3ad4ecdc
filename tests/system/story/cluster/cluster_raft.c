/* SPDX-License-Identifier: MIT */
/* What --store raft: does with and without libraft. tests/backends/raft has the other tests of that store. */
#include <check.h>
#include <string.h>
#include "support/dtssd.h"

Suite *suite_story_cluster_raft(void);

START_TEST(an_unusable_raft_store_is_explained)
{
	char err[4096];

	ck_assert_int_eq(
		dtssd_fails(err, sizeof err, "--listen", "127.0.0.1:0", "--store", "raft:/dev/null/raft", NULL), 1);
#ifdef WITH_RAFT
	ck_assert_msg(strstr(err, "cannot create /dev/null/raft: Not a directory"), "%s", err);
#else
	ck_assert_msg(strstr(err, "needs libraft 0.22") && strstr(err, "make deps-raft"), "%s", err);
#endif
}
END_TEST

Suite *suite_story_cluster_raft(void)
{
	Suite *suite = suite_create("story/cluster_raft");
	TCase *tc = tcase_create("raft");

	tcase_set_timeout(tc, 60);
	tcase_add_test(tc, an_unusable_raft_store_is_explained);
	suite_add_tcase(suite, tc);
	return suite;
}
