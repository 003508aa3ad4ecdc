/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_ARGUMENTS_H
#define DTSS_CODEC_ARGUMENTS_H

#include <dtss/task.h>

/*
 * Returns 1 if the task has this argument, which is VALUE or NAME=VALUE. The arguments of a command are its words. Those of a
 * function are the strings, numbers and literals in its JSON payload, at any depth; NAME is a member of the outermost object.
 * The payload may be any bytes.
 */
int arguments_include(const struct dtss_task_spec *spec, const char *wanted);

#endif
