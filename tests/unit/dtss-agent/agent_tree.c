/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include "dtss-agent/exec/tree.h"
#include "support/root.h"

Suite *suite_unit_agent_tree(void);

static char dir[64];

static void setup(void)
{
	strcpy(dir, "/tmp/dtss-check-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	ck_assert_int_eq(chdir(dir), 0);
}

static void teardown(void)
{
	ck_assert_int_eq(chdir("/"), 0);
	ck_assert_int_eq(tree_remove(dir), 0);
	ck_assert_int_lt(access(dir, F_OK), 0);
}

static void touch(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	ck_assert_int_ge(fd, 0);
	close(fd);
}

START_TEST(a_tree_goes_and_what_its_links_name_stays)
{
	ck_assert_int_eq(mkdir("keep", 0700), 0);
	touch("keep/file");
	ck_assert_int_eq(mkdir("tree", 0700), 0);
	ck_assert_int_eq(mkdir("tree/sub", 0700), 0);
	touch("tree/sub/.hidden");
	ck_assert_int_eq(symlink("../keep", "tree/link"), 0);
	ck_assert_int_eq(symlink("../../keep/file", "tree/sub/link"), 0);
	ck_assert_int_eq(mkfifo("tree/fifo", 0600), 0);
	ck_assert_int_eq(tree_remove("tree"), 0);
	ck_assert_int_lt(access("tree", F_OK), 0);
	ck_assert_int_eq(access("keep/file", F_OK), 0);
}
END_TEST

START_TEST(a_link_in_its_place_goes_alone)
{
	ck_assert_int_eq(mkdir("keep", 0700), 0);
	touch("keep/file");
	ck_assert_int_eq(symlink("keep", "tree"), 0);
	ck_assert_int_eq(tree_remove("tree"), 0);
	ck_assert_int_eq(access("keep/file", F_OK), 0);
}
END_TEST

START_TEST(closed_directories_are_opened)
{
	ck_assert_int_eq(mkdir("tree", 0700), 0);
	ck_assert_int_eq(mkdir("tree/sub", 0700), 0);
	touch("tree/sub/file");
	ck_assert_int_eq(chmod("tree/sub", 0), 0);
	ck_assert_int_eq(chmod("tree", 0500), 0);
	ck_assert_int_eq(tree_remove("tree"), 0);
	ck_assert_int_lt(access("tree", F_OK), 0);
}
END_TEST

START_TEST(a_tree_of_any_depth_goes_with_few_descriptors)
{
	const struct rlimit few = { 64, 64 };

	ck_assert_int_eq(mkdir("tree", 0700), 0);
	touch("tree/deep-0"); /* These two have names that the removal would choose. */
	ck_assert_int_eq(mkdir("tree/deep-1", 0700), 0);
	ck_assert_int_eq(chdir("tree/deep-1"), 0);
	for (int i = 0; i < 1000; i++) {
		touch("file");
		ck_assert_int_eq(mkdir("level", 0700), 0);
		ck_assert_int_eq(chdir("level"), 0);
	}
	ck_assert_int_eq(chdir(dir), 0);
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &few), 0);
	ck_assert_int_eq(tree_remove("tree"), 0);
	ck_assert_int_lt(access("tree", F_OK), 0);
}
END_TEST

/* A task may leave a bind mount, or a FUSE mount of its user's data. */
START_TEST(a_mounted_file_system_keeps_its_files)
{
	if (!privilege_available(mounts_made_private(), __func__, "a mount namespace"))
		return;
	ck_assert_int_eq(mkdir("keep", 0700), 0);
	touch("keep/file");
	ck_assert_int_eq(mkdir("tree", 0700), 0);
	ck_assert_int_eq(mkdir("tree/mount", 0700), 0);
	touch("tree/other");
	ck_assert_int_eq(mount("keep", "tree/mount", NULL, MS_BIND, NULL), 0);
	ck_assert_int_eq(tree_remove("tree"), -1);
	ck_assert_int_eq(tree_remove("tree/mount"), -1);
	ck_assert_int_eq(access("keep/file", F_OK), 0);
	ck_assert_int_lt(access("tree/other", F_OK), 0);
	ck_assert_int_eq(umount("tree/mount"), 0);
}
END_TEST

START_TEST(nothing_is_fine)
{
	ck_assert_int_eq(tree_remove("nothing"), 0);
}
END_TEST

static int open_files(void)
{
	int count = 0;

	for (int fd = 0; fd < 1024; fd++)
		count += fcntl(fd, F_GETFD) >= 0;
	return count;
}

START_TEST(an_empty_one_is_gone_at_once_and_leaves_no_descriptor)
{
	const int before = open_files();

	for (int i = 0; i < 300; i++) {
		ck_assert_int_eq(mkdir("empty", 0700), 0);
		tree_remove_aside("empty");
	}
	ck_assert_int_lt(access("empty", F_OK), 0);
	for (int ms = 0; ms < 30000 && open_files() > before; ms++)
		usleep(1000);
	ck_assert_int_eq(open_files(), before);
}
END_TEST

Suite *suite_unit_agent_tree(void)
{
	Suite *suite = suite_create("unit/agent_tree");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_tree_goes_and_what_its_links_name_stays);
	tcase_add_test(tcase, a_link_in_its_place_goes_alone);
	tcase_add_test(tcase, closed_directories_are_opened);
	tcase_add_test(tcase, a_tree_of_any_depth_goes_with_few_descriptors);
	tcase_add_test(tcase, a_mounted_file_system_keeps_its_files);
	tcase_add_test(tcase, nothing_is_fine);
	tcase_add_test(tcase, an_empty_one_is_gone_at_once_and_leaves_no_descriptor);
	suite_add_tcase(suite, tcase);
	return suite;
}
