/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>
#include "common/packed.h"
#include "common/log.h"
#include "common/utf8.h"

/* Tells users about files that a task lacked, or that are deleted with its directory. */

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

void attempt_warn_of_dangling_link(const struct attempts *all, struct attempt *a, const char *link)
{
	char name[HERE_SHOWN_MAX], what[HERE_SHOWN_MAX + 32], text[LOG_LINE_MAX];

	(void)utf8_cut(name, sizeof name, masked_path(a, link));
	snprintf(what, sizeof what, "the dangling link %s", name);
	snprintf(
		text, sizeof text,
		"warning: the artifact \"%s\" is a link whose target does not exist; check where the command writes its output",
		name);
	attempt_warn_of_literal(all, a, what, text);
}

/* Lists as many whole names as fit into the argument of a warning, and counts the other files. */
static void list_leftovers(const struct attempt *a, const struct leftovers *found, size_t count,
			   char text[LOG_LINE_MAX])
{
	char first[DTSS_OUTCOME_ARGUMENT_LEN_MAX + 1];
	const size_t cap = count > 1 ? PACKED_FILES_LEN_MAX + 1 : sizeof first;
	size_t i = 1;

	text[0] = '\0';
	packed_files_add(text, utf8_cut(first, cap, masked_path(a, found->named[0].path)));
	for (; i < count && i < LEFTOVERS_NAMED && packed_files_fit(text, found->named[i].path); i++)
		packed_files_add(text, masked_path(a, found->named[i].path));
	packed_files_end(text, count - i);
}

/* A task with artifacts or a result has said what it wants to keep, so only a file that resembles them is probably a mistake. */
void attempt_report_leftovers(const struct attempts *all, struct attempt *a, const struct leftovers *found)
{
	const int keeps_output = a->files.patterns.len > 0 || a->result.state != RESULT_NONE;
	const size_t count = keeps_output ? found->near_misses : found->count - found->copies;
	const char *pattern = a->files.patterns.bytes;
	char name[HERE_SHOWN_MAX], text[LOG_LINE_MAX];

	for (int i = 1; i < found->unchanged; i++)
		pattern += strlen(pattern) + 1;
	if (found->unchanged)
		warnings_add(&a->warnings, &a->secrets, DTSS_WARNING_UNCHANGED_ARTIFACT, pattern);
	if (count > 0 && attempt_has_succeeded(a)) {
		list_leftovers(a, found, count, text);
		warnings_add(&a->warnings, &a->secrets, DTSS_WARNING_LEFT_FILES, text);
	} else if (found->count > 0 && !(a->warnings.allow & DTSS_WARNING_BIT(DTSS_WARNING_LEFT_FILES))) {
		snprintf(text, sizeof text,
			 "deleting the task's temporary directory, including \"%s\"; to keep files, use --artifact",
			 utf8_cut(name, sizeof name, masked_path(a, found->named[0].path)));
		attempt_note(all, a, text);
	}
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
