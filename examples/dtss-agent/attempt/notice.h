/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ATTEMPT_NOTICE_H
#define AGENT_ATTEMPT_NOTICE_H

/*
 * A notification with uploads runs in the submitter's directory, as in release 0.4, unless it could not start there. Returns 1
 * if a command of the shell script names its program, or the script of a common interpreter, by a relative path that dir lacks.
 */
int notice_lacks_program(const char *dir, const char *script);

#endif
