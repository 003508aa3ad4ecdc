/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/stage_flow.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/files.h"
#include "common/flow/condition.h"
#include "common/flow/withheld.h"
#include "dtss/workflow/rehearse.h"

#define ERRORS_FILE "%s/errors"

int stage_separate_errors(const struct process *p)
{
	char path[PATH_LEN_MAX + 16];
	int fd;

	snprintf(path, sizeof path, ERRORS_FILE, p->place);
	fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	return fd < 0 || dup2(fd, STDERR_FILENO) < 0 ? -1 : 0;
}

static void append_to_log(const struct stage *s, const char *text, size_t len)
{
	char path[PATH_LEN_MAX + 16];
	FILE *log;

	snprintf(path, sizeof path, "%s/log", s->root);
	log = fopen(path, "a");
	if (!log)
		return;
	(void)fwrite(text, 1, len, log);
	(void)fclose(log);
}

/* The text has room for a NUL after its len bytes, and is changed. */
static int ends_with_crash(char *text, size_t len)
{
	size_t start;

	while (len > 0 && isspace((unsigned char)text[len - 1]))
		len--;
	text[len] = '\0';
	start = len;
	while (start > 0 && text[start - 1] != '\n' && text[start - 1] != '\r')
		start--;
	return condition_has_crashed(text + start + strspn(text + start, " \t"), start > 0 && text[start - 1] == '\r');
}

/* Returns 1 if the condition's standard error ends like that of a crash. */
static int take_errors(const struct stage *s, const struct process *p)
{
	char path[PATH_LEN_MAX + 16], *text = NULL;
	struct problem ignored = { 0 };
	size_t len = 0;
	int has_crashed;

	snprintf(path, sizeof path, ERRORS_FILE, p->place);
	if (file_read(path, DTSS_LOG_STREAM_MAX, &text, &len, &ignored) != 0)
		return 1;
	append_to_log(s, text, len);
	has_crashed = ends_with_crash(text, len);
	free(text);
	return has_crashed;
}

int stage_check_flow(const struct stage *s, const struct process *p, int status)
{
	const struct dtss_task_spec *spec = &s->specs[p->task];
	const int has_errors = p->is_condition && take_errors(s, p);

	if (!WIFEXITED(status) || p->killed)
		return 0;
	if (p->lacks_results && withheld_was_used(p->place)) {
		say("task %s used $DTSS_RESULTS, but results of an array are missing; see dtss_results(7)", spec->name);
		return -1;
	}
	if (has_errors && WEXITSTATUS(status) == 1 && !(spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_CONDITION_ERROR))) {
		say("task %s: " CONDITION_ERROR_TEXT, spec->name);
		return -1;
	}
	return 0;
}
