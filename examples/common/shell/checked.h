/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SHELL_CHECKED_H
#define COMMON_SHELL_CHECKED_H

#include <dtss/task.h>

/*
 * Returns the arguments to execute for a task, terminated by NULL. These are the task's own, unless it has checked_shell: then
 * they start its script so that it fails at its first failure; see dtss_workflow(5). The array and each string are allocated
 * with malloc(), and the caller owns them. Returns NULL if there is no memory.
 */
char **checked_shell_argv(const struct dtss_task_spec *spec);

#endif
