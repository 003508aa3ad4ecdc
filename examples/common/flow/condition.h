/* SPDX-License-Identifier: MIT */
#ifndef COMMON_FLOW_CONDITION_H
#define COMMON_FLOW_CONDITION_H

/* The reason why a condition with status 1 has failed, instead of being false. */
#define CONDITION_ERROR_TEXT                                                                                           \
	"the condition exited with status 1 after writing to standard error; if that is no error, add 2>&1 to it"

/*
 * Returns 1 if the last line of a condition's standard error shows that it has crashed. The line has no surrounding white
 * space, and is "" if there is none. is_redrawn is 1 if it follows a carriage return.
 */
int condition_has_crashed(const char *line, int is_redrawn);

#endif
