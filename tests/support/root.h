/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_ROOT_H
#define TESTS_SUPPORT_ROOT_H

/* Returns 1 for root. Otherwise it reports that the named tests are skipped. That is no failure even in CI, because
 * make deps cannot provide root. */
int root_available(const char *tests);

#endif
