/* SPDX-License-Identifier: MIT */
#ifndef DTSS_EVENT_PRINT_H
#define DTSS_EVENT_PRINT_H

#include "dtss/base/cli.h"

/* Returns 0 for the scheduler's bookkeeping, which dtss events leaves out. */
int event_is_shown(const json_t *event);
/* Prints one line: a sentence or, with --json, the event itself. */
void event_print(const struct cli *cli, const json_t *event);

#endif
