/* SPDX-License-Identifier: MIT */
/* Runs stores.py for each kind of store that a release has recorded. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/outside.h"
#include "support/store/shared_store.h"

Suite *suite_release_stores(void);

static const char *const kinds[] = { "sqlite", "postgres", "redis", "raft" };

START_TEST(stores_of_each_release_open_whole_and_continue)
{
	char command[512];

	(void)snprintf(command, sizeof command,
		       "cd \"$DTSS_SOURCE/tests/release\" && for file in */%s.tar.xz; do "
		       "python3 -B stores.py check \"$DTSS_BUILD\" \"${file%%/*}\" %s || exit; done",
		       kinds[_i], kinds[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_release_stores(void)
{
	Suite *suite = suite_create("release/stores");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 300);
	for (int i = 0; i < (int)(sizeof kinds / sizeof kinds[0]); i++)
		if (i == 0 || shared_store_is_tested(kinds[i]))
			tcase_add_loop_test(tcase, stores_of_each_release_open_whole_and_continue, i, i + 1);
	suite_add_tcase(suite, tcase);
	return suite;
}
