/* SPDX-License-Identifier: MIT */
/* An attempt takes over the result directory and step socket of a finished attempt only if they are clean. */
#include <check.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "common/unix_path.h"
#include "dtss-agent/attempt/attempt.h"
#include "dtss-agent/exec/tree.h"

Suite *suite_unit_agent_reuse(void);

static char dir[64];
static struct account accounts[2];
static struct attempt earlier, next;
static struct attempts all;

static void setup(void)
{
	strcpy(dir, "/tmp/dtss-check-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	ck_assert_int_eq(chdir(dir), 0);
	all = (struct attempts){ .first = &earlier, .steps_fd = epoll_create1(EPOLL_CLOEXEC) };
	earlier = next = (struct attempt){ .kin.cgroup = "group", .spawn.account = accounts, .reuse.socket = -1 };
	earlier.heritage.place = "1";
	next.heritage.place = "2";
	ck_assert_int_eq(heritage_make(&earlier.heritage), 0);
	ck_assert_int_eq(steps_open(&earlier.steps, "1", accounts, -1, all.steps_fd), 0);
	reuse_note(&earlier);
	ck_assert(earlier.reuse.is_possible);
	earlier.reuse.socket = steps_detach(&earlier.steps);
	earlier.state = ATTEMPT_ENDED;
}

static void teardown(void)
{
	reuse_fini(&earlier);
	close(all.steps_fd);
	ck_assert_int_eq(chdir("/"), 0);
	ck_assert_int_eq(tree_remove(dir), 0);
}

static int connects(const char *path)
{
	const int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0), rc = unix_connect(fd, path);

	close(fd);
	return rc == 0;
}

static void is_refused(void)
{
	ck_assert_int_eq(reuse_take(&next, &all), -1);
	ck_assert(earlier.heritage.made && !next.heritage.made);
	ck_assert_int_eq(access("2", F_OK), -1);
}

START_TEST(a_clean_directory_is_taken_once_and_loses_its_old_name)
{
	const int fd = reuse_take(&next, &all);

	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(reuse_take(&next, &all), -1);
	ck_assert(!earlier.heritage.made && next.heritage.made);
	reuse_fini(&earlier);
	ck_assert_int_eq(access("1", F_OK), -1);
	ck_assert(connects("2/steps"));
	close(fd);
}
END_TEST

static const char *const changes[] = { ": >1/result",
				       ": >1/.hidden",
				       "mkdir 1/results",
				       "chmod 755 1",
				       "chmod 666 1/steps",
				       "rm 1/steps",
				       "rm 1/steps; : >1/steps",
				       "ln 1/steps kept",
				       "mv 1 kept; ln -s kept 1",
				       "rm -r 1" };

START_TEST(a_changed_directory_is_refused)
{
	ck_assert_int_eq(system(changes[_i]), 0);
	is_refused();
}
END_TEST

START_TEST(an_extended_attribute_is_a_change)
{
	if (setxattr("1", "user.note", "x", 1, 0) == 0) /* Some file systems have none. */
		is_refused();
}
END_TEST

START_TEST(a_pending_connection_is_a_change)
{
	ck_assert(connects("1/steps"));
	is_refused();
}
END_TEST

START_TEST(reuse_needs_a_finished_attempt_the_same_user_and_a_control_group)
{
	if (_i == 0)
		earlier.state = ATTEMPT_DELIVERING;
	else if (_i == 1)
		next.spawn.account = &accounts[1];
	else
		next.kin.cgroup[0] = '\0';
	is_refused();
}
END_TEST

Suite *suite_unit_agent_reuse(void)
{
	Suite *suite = suite_create("unit/agent_reuse");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_clean_directory_is_taken_once_and_loses_its_old_name);
	tcase_add_loop_test(tcase, a_changed_directory_is_refused, 0, sizeof changes / sizeof changes[0]);
	tcase_add_test(tcase, an_extended_attribute_is_a_change);
	tcase_add_test(tcase, a_pending_connection_is_a_change);
	tcase_add_loop_test(tcase, reuse_needs_a_finished_attempt_the_same_user_and_a_control_group, 0, 3);
	suite_add_tcase(suite, tcase);
	return suite;
}
