/* SPDX-License-Identifier: MIT */
/* Runs stores.py and files.py for each kind of store and of file storage that a release has recorded. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/outside.h"
#include "support/store/shared_store.h"

Suite *suite_release_stores(void);

static const char *const kinds[] = { "sqlite", "postgres", "redis", "raft" };

START_TEST(stores_of_each_release_open_whole_and_continue)
{
	char command[512];

	(void)snprintf(
		command, sizeof command,
		"cd \"$DTSS_SOURCE/tests/compat/release\" && for file in ../data/${DTSS_TEST_RELEASE:-*}/%s.tar.xz; do "
		"PYTHONPATH=\"$PYTHONPATH:../mixed\" "
		"python3 -B stores.py check \"$DTSS_BUILD\" \"${file%%/*}\" %s || exit; done",
		kinds[_i], kinds[_i]);
	outside_ok(command, "");
}
END_TEST

START_TEST(files_of_each_release_are_read_and_kept)
{
	const char *kind = _i == 0 ? "directory" : "s3";
	char command[512];

	(void)snprintf(
		command, sizeof command,
		"cd \"$DTSS_SOURCE/tests/compat/release\" && for file in ../data/${DTSS_TEST_RELEASE:-*}/files-%s.tar.xz; do "
		"PYTHONPATH=\"$PYTHONPATH:../mixed\" "
		"python3 -B files.py check \"$DTSS_BUILD\" \"${file%%/*}\" %s || exit; done",
		kind, kind);
	outside_ok(command, "");
}
END_TEST

/* In CI, a missing S3 server is a failure. */
static int s3_is_tested(void)
{
	if (getenv("CI") || system("command -v weed >/dev/null") == 0)
		return 1;
	puts("skipped: the recorded file storage on S3 needs SeaweedFS; run make deps-files");
	return 0;
}

Suite *suite_release_stores(void)
{
	Suite *suite = suite_create("release/stores");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 300);
	for (int i = 0; i < (int)(sizeof kinds / sizeof kinds[0]); i++)
		if (i == 0 || shared_store_is_tested(kinds[i]))
			tcase_add_loop_test(tcase, stores_of_each_release_open_whole_and_continue, i, i + 1);
	tcase_add_loop_test(tcase, files_of_each_release_are_read_and_kept, 0, 1 + s3_is_tested());
	suite_add_tcase(suite, tcase);
	return suite;
}
