/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WHY_H
#define DTSS_WHY_H

#include "dtss/cli.h"

/* If another task has replaced this debounced task, appends that task's ID to the sentence from task_status(). */
void why_add_replacement(const struct cli *cli, const json_t *task, char *sentence, size_t cap);

#endif
