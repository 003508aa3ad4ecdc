/* SPDX-License-Identifier: MIT */
#ifndef DTSS_DEPENDENTS_H
#define DTSS_DEPENDENTS_H

#include "dtss/base/cli.h"

/*
 * A dependent with the condition "any" has run in spite of a failure, and a retry does not repeat it. These functions serve
 * a hint about it, so they print no errors, and give up after DEPENDENTS_MS_MAX. parents is an object whose names are IDs.
 */

/* Adds a task that is retried, and its array, unless there are DEPENDENTS_PARENTS_MAX already. Returns 1 if it is full. */
int dependents_add_parent(json_t *parents, json_int_t id, const json_t *task);
/* Call this before a bulk retry. Returns the tasks that it will select, for the caller to release. */
json_t *dependents_find_parents(const struct cli *cli);
/* Call this after the retry. Prints the command that repeats such dependents, if there are any. */
void dependents_report(const struct cli *cli, json_t *parents);

#endif
