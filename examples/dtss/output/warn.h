/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WARN_H
#define DTSS_WARN_H

#include "dtss/base/cli.h"

/*
 * Prints a warning about a mistake that only the command line can see, unless task has its code in "allow". task is a task's
 * JSON, or any object with the members "strict" and "allow", or NULL. A repetition of the same message is not printed.
 * Returns 0, or -1 if task is strict; the message was then printed as an error, and the command must not go on.
 */
int warn_request(const json_t *task, uint32_t reason, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Declares that it is too late to refuse the request: from now on, warn_request() only prints. */
void warn_accepted(void);
/* Prints the warnings about the submission in a response's text, which is JSON or NDJSON and ends with a NUL. */
void warn_response(const char *text, size_t len);
/* As warn_request(), after a place such as "etl.yaml:7: ". The same message in a later response is not printed again. */
int warn_at(const json_t *task, uint32_t reason, const char *place, const char *message);

#endif
