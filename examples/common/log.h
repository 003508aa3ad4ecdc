/* SPDX-License-Identifier: MIT */
#ifndef COMMON_LOG_H
#define COMMON_LOG_H

#include <stddef.h>
#include <stdint.h>

enum log_level { LOG_ERROR, LOG_WARNING, LOG_INFO, LOG_DEBUG };
enum log_format { LOG_TEXT, LOG_JSON };

/* Lines go to stderr. Whatever a stranger may have written is escaped: one call is one line, always. */
void log_open(const char *program, enum log_format format, enum log_level most);
#define log_line(level, ...) log_about(level, 0, NULL, __VA_ARGS__)
/* In JSON, the line also has the fields "task" and "worker", unless they are 0 or NULL. */
void log_about(enum log_level level, uint64_t task, const char *worker, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* stderr becomes this file, made with mode 0600, and with it what others say there. When it is longer than LOG_FILE_MAX it
 * becomes FILE.old, and a new one begins. The path must stay. 0, or -1 with errno. */
int log_to(const char *path);
/* Text that may come from a stranger, fit for a terminal: controls, marks of direction and broken UTF-8 become \xNN. */
void log_escape(char *out, size_t cap, const char *text);

#endif
