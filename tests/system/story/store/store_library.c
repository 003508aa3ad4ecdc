/* SPDX-License-Identifier: MIT */
/* make check-sqlite sets DTSS_TEST_SQLITE to the version of SQLite that it has put first on the library path. */
#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/dtssd.h"

Suite *suite_story_store_library(void);

/* Copies the path of the SQLite library that a process has mapped. */
static void mapped_sqlite(pid_t pid, char ret_path[512])
{
	char name[64], line[512];
	FILE *maps;

	snprintf(name, sizeof name, "/proc/%d/maps", (int)pid);
	ck_assert_ptr_nonnull(maps = fopen(name, "re"));
	do
		ck_assert_msg(fgets(line, sizeof line, maps), "process %d has not loaded SQLite", (int)pid);
	while (!strstr(line, "/libsqlite3."));
	snprintf(ret_path, 512, "%s", strchr(line, '/'));
	(void)fclose(maps);
}

START_TEST(the_tests_and_the_daemon_use_the_selected_sqlite)
{
	const char *selected = getenv("DTSS_TEST_SQLITE");
	char ours[512], theirs[512];
	struct dtssd_run run;

	if (selected)
		ck_assert_str_eq(sqlite3_libversion(), selected);
	dtssd_start(&run, NULL);
	mapped_sqlite(getpid(), ours);
	mapped_sqlite(run.pid, theirs);
	ck_assert_str_eq(theirs, ours);
	dtssd_clean(&run);
}
END_TEST

Suite *suite_story_store_library(void)
{
	Suite *suite = suite_create("story/store_library");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, the_tests_and_the_daemon_use_the_selected_sqlite);
	suite_add_tcase(suite, tcase);
	return suite;
}
