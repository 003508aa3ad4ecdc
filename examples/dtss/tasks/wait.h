/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WAIT_H
#define DTSS_WAIT_H

#include "dtss/base/cli.h"
#include "dtss/base/task_set.h"

/* Waits until all of them have ended, and tells what failed. The set need not be sorted, nor know any state; it is emptied.
 * CLI_OK: all succeeded. */
int wait_for(struct cli *cli, struct task_set *set);
/*
 * Call it when all tasks that were submitted with this one have succeeded. Returns CLI_FAILED after printing why if they are a run
 * that is stale, or that has lost the tasks which failed; otherwise CLI_OK.
 */
int wait_check_run_of(const struct cli *cli, json_int_t id);
/* How many did not succeed, with the command that lists just these. */
void wait_tell_rest(const struct cli *cli, const struct task_set *set, size_t failed);

/* The id of what took the place of a task that ended and did not succeed; 0: nothing did; WAIT_NEXT_SOON: it will come. */
#define WAIT_NEXT_SOON (-1)
json_int_t wait_next(const struct cli *cli, const json_t *task);

/* 1: it was skipped because another succeeded, whose failure it waited for: nothing is wrong with that. Many are skipped
 * because of the same one, which is asked for once. */
struct wait_meant {
	json_int_t culprit;
	int meant;
};
int wait_as_meant(const struct cli *cli, const json_t *task, struct wait_meant *last);

/* Returns the state of a task, or 0. A cancelled task counts as running until its attempt has ended. */
uint32_t wait_state(const json_t *task);

#endif
