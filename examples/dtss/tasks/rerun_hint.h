/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RERUN_HINT_H
#define DTSS_RERUN_HINT_H

#include "dtss/base/cli.h"

/* These print the dtss rerun command if a retry or a mark leaves the dependents in a run without a new result. */

void rerun_hint_group(const struct cli *cli, const char *group);
/* tasks is an array of the replacements that the retries or marks have returned. */
void rerun_hint_tasks(const struct cli *cli, const json_t *tasks);

#endif
