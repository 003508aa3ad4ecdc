/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TASK_WARNINGS_H
#define DTSS_TASK_WARNINGS_H

#include "dtss/base/cli.h"

/* Keeps the warnings of a finished task for warnings_print(), once for each task. For an array, it reads its indices. */
void warnings_note(const struct cli *cli, const json_t *task);
/* Warns on stderr if the --notify-run command of a task has failed and was not retried. */
void warnings_check_notice(const struct cli *cli, const json_t *task);
/* Prints each code that was noted once, with a count, on stderr. */
void warnings_print(void);
/* Writes the codes of a task's or a run's warnings, such as "left_files,no_result", or "". */
void warnings_codes(const json_t *object, char *buf, size_t cap);
/* Prints a line on stdout for each warning of a task or a run: the title, the code and the message. */
void warnings_show(const json_t *object, const char *title);

#endif
