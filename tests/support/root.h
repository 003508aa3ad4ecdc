/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_ROOT_H
#define TESTS_SUPPORT_ROOT_H

#include <stdio.h>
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

#endif
