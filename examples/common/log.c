/* SPDX-License-Identifier: MIT */
#include "common/log.h"

#include <fcntl.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss.h>
#include "common/limits.h"
#include "common/rfc3339.h"
#include "common/utf8.h"

static struct {
	const char *program;
	enum log_format format;
	enum log_level most;
	const char *path; /* of the file that stderr is; NULL: it is as it was */
} log_settings = { "dtss", LOG_TEXT, LOG_INFO, NULL };

static const char *const level_names[] = { "error", "warning", "info", "debug" };

void log_open(const char *program, enum log_format format, enum log_level most)
{
	log_settings.program = program;
	log_settings.format = format;
	log_settings.most = most;
}

void log_escape(char *out, size_t cap, const char *text)
{
	char *end = out + cap;

	while (*text && end - out > 17) { /* the longest step: four bytes as \xNN, and the NUL */
		uint32_t point = 0;
		size_t len = utf8_decode(text, &point), n = len ? len : 1;

		if (len > 0 && !utf8_unsafe(point)) {
			memcpy(out, text, n);
			out += n;
		} else {
			for (size_t i = 0; i < n; i++)
				out += sprintf(out, "\\x%02x", (unsigned char)text[i]);
		}
		text += n;
	}
	*out = '\0';
}

int log_to(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600), rc;

	if (fd < 0)
		return -1;
	rc = dup2(fd, STDERR_FILENO) < 0 ? -1 : 0;
	close(fd);
	log_settings.path = path;
	return rc;
}

/* Where no second file can be made, the first begins anew: a log is no reason to fill a disk. */
static void bound_file(void)
{
	char old[PATH_LEN_MAX + 8];
	struct stat st;

	if (!log_settings.path || fstat(STDERR_FILENO, &st) != 0 || st.st_size < LOG_FILE_MAX)
		return;
	snprintf(old, sizeof old, "%s.old", log_settings.path);
	/* Safe to overwrite: both files hold only this log, whose documented limit is two files of LOG_FILE_MAX. */
	if (rename(log_settings.path, old) != 0 || log_to(log_settings.path) != 0)
		(void)!ftruncate(STDERR_FILENO, 0);
}

/* One write(2) a line, so that lines of several processes do not mix. */
static void write_line(const char *line, size_t len)
{
	bound_file();
	while (len > 0) {
		ssize_t n = write(STDERR_FILENO, line, len);

		if (n <= 0)
			return; /* nobody reads it: there is no better place to say so */
		line += n;
		len -= (size_t)n;
	}
}

void log_about(enum log_level level, uint64_t task, const char *worker, const char *fmt, ...)
{
	char message[LOG_LINE_MAX], clean[LOG_LINE_MAX], at[RFC3339_LEN], line[LOG_LINE_MAX + 128];
	json_t *object;
	char *json;
	va_list args;
	int len;

	if (level > log_settings.most)
		return;
	va_start(args, fmt);
	vsnprintf(message, sizeof message, fmt, args);
	va_end(args);
	log_escape(clean, sizeof clean, message);
	rfc3339_format(at, dtss_now().wall_ns, 3);
	if (log_settings.format == LOG_TEXT) {
		len = snprintf(line, sizeof line, "%s %s: %s: %s\n", at, log_settings.program, level_names[level],
			       clean);
		write_line(line, (size_t)len < sizeof line ? (size_t)len : sizeof line - 1);
		return;
	}
	object = json_pack("{s:s, s:s, s:s, s:s}", "time", at, "program", log_settings.program, "level",
			   level_names[level], "message", clean);
	if (task)
		(void)json_object_set_new(object, "task", json_integer((json_int_t)task));
	if (worker)
		(void)json_object_set_new(object, "worker", json_string(worker));
	json = object ? json_dumps(object, JSON_COMPACT | JSON_ENSURE_ASCII) : NULL;
	if (json) {
		write_line(json, strlen(json));
		write_line("\n", 1);
	}
	free(json);
	json_decref(object);
}
