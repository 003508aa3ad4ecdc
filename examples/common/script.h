/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SCRIPT_H
#define COMMON_SCRIPT_H

/*
 * Returns 1 if a command of the shell script names its program, or the script of a common interpreter, by a relative path that
 * dir lacks.
 */
int script_lacks_program(const char *dir, const char *script);

#endif
