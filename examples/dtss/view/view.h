/* SPDX-License-Identifier: MIT */
#ifndef DTSS_VIEW_H
#define DTSS_VIEW_H

#include "dtss/base/member.h"
#include "dtss/client/call.h"

/* Tasks as the API shows them. */

/* A shell's status for a task that has ended; and a sentence on it when it is not the command's own, else "". */
int task_status(const json_t *task, char *sentence, size_t cap);
/* Returns the enum dtss_reason of a task, an attempt or an event. */
uint32_t task_reason(const json_t *object);
/* Returns "marked" or "dropped" if the scheduler finished the task that way without running it, and otherwise "". */
const char *task_substitute(const json_t *task);
/* Returns 1 if the task has no command, so that a function of an application runs it. */
int task_is_function(const json_t *task);
/* Returns the error of a function job whose last attempt raised an exception, and otherwise "". */
const char *task_exception(const json_t *task);
/* "exit 7", "signal 9", "lost", or "" for what has not ended. object is a task or an attempt. */
void task_end(const json_t *object, char *buf, size_t cap);
/* The cause of a task, an attempt or an event, as it is shown to people. */
const char *task_cause(const json_t *object);
/* Such as "3/10 (30%) resizing"; "" if the task has no progress. */
void task_progress(const json_t *task, char *buf, size_t cap);
/* The last line that a command wrote to stderr before it failed, or "". */
const char *task_words(const json_t *task);
/* What else the agent says of the end of its last attempt, or why the task was marked or dropped; or "". */
void task_remark(const json_t *task, char *buf, size_t cap);
/* Its arguments, as a shell would take them. */
void task_command(const json_t *task, char *buf, size_t cap);
/* From one time to another, in ns; no second: now. -1: there is no first. */
int64_t task_span_ns(const json_t *object, const char *from, const char *to);
/* The same as a text; "" when there is no first. */
void task_span(const json_t *object, const char *from, const char *to, char *buf, size_t cap);
/* Returns the time from a task's first start to the end of its last attempt, or to now. -1: it has not started. */
int64_t task_runtime_ns(const json_t *task);
/* A time as people here say it: "14:05:33", "Thu 23:10", "Dec  9 23:10" or "2025-12-09"; "" when there is none. */
void task_when(const json_t *object, const char *member, char *buf, size_t cap);

/* Says why a task waits, if that is worth a word: not what is on its way to a worker. 1: it was. */
int tell_waiting(const json_t *explanation);
/* Says why a task starts again, after this attempt. 1: for want of its worker, so that it may have to wait for another. */
int tell_again(json_int_t id, const json_t *attempt);

int worker_serves(const json_t *worker, const char *queue); /* "" is the queue "default". */

#endif
