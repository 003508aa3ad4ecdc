/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SAVED_PARAMETERS_H
#define DTSS_SAVED_PARAMETERS_H

#include "dtss/workflow/workflow.h"

/*
 * A schedule stores only the tasks that result from a workflow file. So that "schedule edit -f" can apply the earlier --set
 * values again, the first task has them in an environment variable, as a JSON object.
 * All functions return 0, or -1 after printing an error.
 */

/* Makes the values in a schedule's definition available to workflow_read(), unless --set '' discards them. */
int saved_parameters_load(struct cli *cli, const json_t *definition);
/* Stores the values that were loaded or given in the workflow's tasks. */
int saved_parameters_store(const struct cli *cli, const struct workflow *w);
/* Refuses to replace a saved value with the file's default, unless --set '' asks for that. stored may be NULL. */
int saved_parameters_compare(const struct cli *cli, const json_t *stored, const json_t *wanted);

#endif
