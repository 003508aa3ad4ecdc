/* SPDX-License-Identifier: MIT */
#ifndef COMMON_INTERPRETER_H
#define COMMON_INTERPRETER_H

#define INTERPRETER_MAX 64
#define INTERPRETER_LOADER "\177" /* stands for the dynamic loader of a binary */

/*
 * execve() also fails with ENOENT if the file exists but its interpreter does not. This function stores the interpreter
 * that the file names, unless name has one already or the file cannot be read. It keeps errno, and is safe after fork().
 */
void interpreter_find(const char *path, char name[INTERPRETER_MAX]);

#endif
