/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_KEY_H
#define DTSS_CLIENT_KEY_H

#include "dtss/base/cli.h"

/* Makes up a key that nobody else has. 0, or -1. */
int task_new_key(char key[TASK_KEY_LEN]);

enum key_state {
	KEY_UNUSED,     /* No task has it, or the scheduler cannot be asked. */
	KEY_REMEMBERED, /* A submission with it finds its task. */
	KEY_EXPIRED     /* A stored task has it, but a submission with it creates another. */
};

/* Asks the scheduler about an idempotency key, without printing anything. *ret_id is the newest task that has the key, or 0. */
enum key_state key_look_up(const struct cli *cli, const char *key, long long *ret_id);

#endif
