/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WHY_H
#define DTSS_WHY_H

#include "dtss/base/cli.h"

/* Appends to the sentence from task_status() which task replaced a debounced one, or why the items are invalid. */
void why_add_reason(const struct cli *cli, const json_t *task, char *sentence, size_t cap);

/* If the task is delayed, prints on stderr how to end its wait. task may be NULL. */
void why_suggest_promote(const struct cli *cli, const json_t *task);

#endif
