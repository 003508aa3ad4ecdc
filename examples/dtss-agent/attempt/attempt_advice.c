/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "common/utf8.h"

/* Tells users about files that a task lacked, or that its artifacts lack. */

int attempt_has_own_directory(const struct attempt *a)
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

static const char *masked_path(const struct attempt *a, const char *path)
{
	return secrets_find(&a->secrets, path, strlen(path)) ? MASK_TEXT : path;
}

void attempt_note_loose_link(const struct attempts *all, struct attempt *a, const char *link)
{
	char name[HERE_SHOWN_MAX], text[LOG_LINE_MAX];

	snprintf(text, sizeof text,
		 "warning: the artifact \"%s\" is a link, and its target is not stored; to keep the target, copy it",
		 utf8_cut(name, sizeof name, masked_path(a, link)));
	attempt_note(all, a, text);
}

int attempt_lacks_upload(const struct attempt *a)
{
	/* These are the messages of dash, Python, Perl and BusyBox, and of Ruby. Bash exits with status 127. */
	static const char *const missing[] = { "*sh: 0: cannot open *: No such file", "*[Cc]an't open *No such file*",
					       "ruby*: No such file*" };
	char line[LAST_LINE_LOOK];

	if (a->outcome.cause == DTSS_CAUSE_START_FAILED) /* A longer message has better advice already. */
		return attempt_has_own_directory(a) &&
		       fnmatch("cannot run *: No such file or directory", a->detail, 0) == 0;
	if (a->outcome.cause != DTSS_CAUSE_EXIT || a->outcome.exit_code == 0 || !attempt_has_own_directory(a))
		return 0;
	stream_last_line(&a->streams[a->spawn.one_output ? 0 : 1], line, sizeof line);
	for (size_t i = 0; i < sizeof missing / sizeof missing[0]; i++)
		if (fnmatch(missing[i], line, 0) == 0)
			return 1;
	return a->outcome.exit_code == 127;
}
