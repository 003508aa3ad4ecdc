/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_ROOT_H
#define TESTS_SUPPORT_ROOT_H

#include <check.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <unistd.h>

/* Returns 1 for root. Otherwise it reports that the named tests are skipped. That is no failure even in CI, because
 * make deps cannot provide root. */
static inline int root_available(const char *tests)
{
	if (geteuid() == 0)
		return 1;
	printf("skipped: root is needed for %s\n", tests);
	return 0;
}

/* Returns is_granted. If that is 0, it reports that the test is skipped, or fails the test if root runs it in CI. */
static inline int privilege_available(int is_granted, const char *test, const char *privilege)
{
	if (is_granted)
		return 1;
	ck_assert_msg(geteuid() != 0 || getenv("CI") == NULL, "%s needs %s", test, privilege);
	printf("skipped: %s needs %s\n", test, privilege);
	return 0;
}

/* Moves this process into a mount namespace of its own. Returns 0 if that is not permitted. */
static inline int mounts_made_private(void)
{
	return unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

#endif
