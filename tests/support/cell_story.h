/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_CELL_STORY_H
#define TESTS_SUPPORT_CELL_STORY_H

#include "support/outside.h"

/* Stories of several cells are Python functions that use tests/system/story/cells/cells.py. */

/* Adds a test case whose tests each run in an empty directory. */
TCase *cell_story_case(Suite *suite);
/* Runs one function of a script in tests/system/story/cells. */
void cell_story(const char *script, const char *function);

#endif
