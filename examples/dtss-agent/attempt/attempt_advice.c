/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "common/utf8.h"

/* Tells users about files that a task lacked, or that are deleted with its directory. */

static int runs_in_own_directory(const struct attempt *a)
{
	return !a->files.has_cwd && (a->container || (a->dir && (!a->here || a->here_err)));
}

void attempt_note(const struct attempts *all, struct attempt *a, const char *text)
{
	struct stream *s = &a->streams[1];
	char clean[LOG_LINE_MAX], line[LOG_LINE_MAX + sizeof STREAM_NOTE + 2], last = '\n';

	if (s->ring && s->beyond > 0)
		last = s->ring[(s->beyond - 1) % s->tail_max];
	else if (s->size > 0)
		(void)!pread(s->spool, &last, 1, (off_t)s->size - 1);
	log_escape(clean, sizeof clean, text);
	stream_put(s, all->dir, line, (size_t)sprintf(line, "%s" STREAM_NOTE "%s\n", last == '\n' ? "" : "\n", clean));
}

void attempt_note_leftover(const struct attempts *all, struct attempt *a, const char *path)
{
	const int fd = !path && a->dir && runs_in_own_directory(a) ?
			       open(a->dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) :
			       -1;
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	char name[HERE_SHOWN_MAX], text[HERE_SHOWN_MAX + 128];

	for (const struct dirent *e; dir && !path && (e = readdir(dir));)
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
			path = e->d_name;
	if (path) {
		snprintf(text, sizeof text,
			 "deleting the task's temporary directory, including \"%s\"; to keep files, use --artifact",
			 secrets_find(&a->secrets, path, strlen(path)) ? MASK_TEXT : utf8_cut(name, sizeof name, path));
		attempt_note(all, a, text);
	}
	if (fd >= 0)
		(void)(dir ? closedir(dir) : close(fd));
}

int attempt_lacks_upload(const struct attempt *a)
{
	/* These are the messages of dash, Python, Perl and BusyBox, and of Ruby. Bash exits with status 127. */
	static const char *const missing[] = { "*sh: 0: cannot open *: No such file", "*[Cc]an't open *No such file*",
					       "ruby*: No such file*" };
	char line[LAST_LINE_LOOK];

	if (a->outcome.cause == DTSS_CAUSE_START_FAILED) /* A longer message has better advice already. */
		return runs_in_own_directory(a) &&
		       fnmatch("cannot run *: No such file or directory", a->detail, 0) == 0;
	if (a->outcome.cause != DTSS_CAUSE_EXIT || a->outcome.exit_code == 0 || !runs_in_own_directory(a))
		return 0;
	stream_last_line(&a->streams[a->spawn.one_output ? 0 : 1], line, sizeof line);
	for (size_t i = 0; i < sizeof missing / sizeof missing[0]; i++)
		if (fnmatch(missing[i], line, 0) == 0)
			return 1;
	return a->outcome.exit_code == 127;
}
