/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_STAND_IN_H
#define TESTS_SUPPORT_STAND_IN_H

/* A fixture for code that runs other programs. It changes into an empty directory, which is also all of PATH and HOME. */
void stand_in_enter(void);
void stand_in_leave(void);

void stand_in_file(const char *name, const char *text);
/* Writes a shell script. */
void stand_in_program(const char *name, const char *script);
/* Asserts that standard error has received this text, or nothing at all if the text is empty. */
void stand_in_logged(const char *text);

#endif
