/* SPDX-License-Identifier: MIT */
#include "support/root.h"

#include <stdio.h>
#include <unistd.h>

int root_available(const char *tests)
{
	if (geteuid() == 0)
		return 1;
	printf("skipped: root is needed for %s\n", tests);
	return 0;
}
