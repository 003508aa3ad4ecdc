/* SPDX-License-Identifier: MIT */
#include "common/shell/checked.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/shell/parse.h"

/*
 * "set -eo pipefail" alone is wrong for a reader that stops early: in "if seq 1000000 | grep -q 1", seq dies of SIGPIPE, and
 * the shell takes the else branch. So each writer of a pipe runs in a subshell that corrects its status. If the writer has
 * failed, the subshell asks the kernel whether the pipe still has a reader:
 *
 *	reader   writer's status   result
 *	there    any               The writer has failed.
 *	gone     141 (SIGPIPE)     It counts as 0.
 *	gone     another           It may have failed, or have reported EPIPE as curl and Python do. The script ends with a
 *	                           message, even in a condition. After "set +e" and before "|| true", it counts as 0.
 *
 * A condition that ends in a successful grep is treated like the last row, because a failed writer would silently hide the match.
 *
 * The added text has no newline, so the line numbers in error messages stay correct.
 */

#define ARGUMENT_BYTES_MAX 131071 /* Linux does not execute a longer argument. */

/* Calls a function without a trace under "set -x". The function writes its messages to descriptor 9. */
#define CALL(function) "{ " function "; } 9>&2 2>/dev/null"
/* Likewise, for a function that returns the previous status, which must not trigger "set -e". */
#define CALL_BETWEEN(function) "{ " function " && :; } 2>/dev/null; "

/* clang-format off */

/*
 * Starts the script in $1 with bash if there is one, with the brace expansion and the echo of /bin/sh. The option --posix
 * keeps bash from reading startup files.
 */
static const char launcher[] =
	"dtss_bash=/bin/bash; "
	"[ -x $dtss_bash ] || dtss_bash=$(command -v bash) || exec \"$0\" -c \"$1\"; "
	"set -- -c \"$1\" \"$0\"; "
	"[ \"${BASH_VERSION-}\" ] || set -- +B \"$@\"; "
	"case $(echo '\\t') in ?) set -- -O xpg_echo \"$@\";; esac; "
	"exec \"$dtss_bash\" --posix \"$@\"";

static const char options[] =
	"if [ \"${BASH_VERSION-}\" ]; then "
		"set +o posix; "
		"shopt -s expand_aliases inherit_errexit 2>/dev/null; "
	"fi; "
	"dtss_lacks_pipefail= dtss_switches=; "
	"command set -o pipefail 2>/dev/null || dtss_lacks_pipefail=1; "
	/* "set -e" would cut the output of a substitution short, and nothing would notice its status. */
	"dtss_untested() { dtss_status=$?; set +e; return \"$dtss_status\"; }; ";

static const char pipe_functions[] =
	/* A pipe without a reader polls as ready. A shell whose read lacks -t can only go by the status. */
	"dtss_is_closed() { "
		"[ -p /dev/fd/1 ] || return; "
		"read -r -t 0 dtss_line <&1 || [ \"$? $dtss_status\" = '2 141' ]; "
	"}; "
	"dtss_has_pipefail() { case $(set +o) in *'-o pipefail'*) ;; *) return 1;; esac; }; "
	"dtss_has_errexit() { case $- in *e*) ;; *) return 1;; esac; }; "
	"dtss_explain() { "
		"echo 'dtss: a command in a pipe failed, perhaps only because its reader stopped early (SIGPIPE); "
		"to ignore its status, write { COMMAND || true; } | READER, or else write its output to a file' >&9; "
	"}; "
	"dtss_abort() { "
		"dtss_explain; "
		"[ \"${BASHPID-}\" = $$ ] || kill -s PIPE $$; "
		"exit 141; "
	"}; "
	/* Ends the subshell of a writer that has failed. */
	"dtss_fail() { "
		"if [ \"$dtss_lacks_pipefail\" ] && [ \"$dtss_reader\" != ignored ] && dtss_has_errexit; then "
			"echo \"dtss: a command in a pipe failed with status $dtss_status; "
			"this shell lacks pipefail, so the script ends here\" >&9; "
			"kill $$; "
		"fi; "
		"exit \"$dtss_status\"; "
	"}; "
	/* Runs before a writer. */
	"dtss_writer() { "
		"dtss_status=$? dtss_reader=$1; "
		"trap '" CALL("dtss_stopped") "' EXIT; "
		"[ -z \"${BASH_VERSION-}\" ] || trap - ERR; "
		"return \"$dtss_status\"; "
	"}; "
	/* Runs after a writer whose status has triggered "set -e". */
	"dtss_stopped() { "
		"dtss_status=$?; "
		"dtss_is_closed || dtss_fail; "
		"[ \"$dtss_status\" != 141 ] || exit 0; "
		"if [ \"$dtss_reader\" != none ] && dtss_has_pipefail; then dtss_explain; fi; "
		"dtss_fail; "
	"}; "
	/* Runs after any other writer. The status 141 tells dtss_piped that the result is in doubt. */
	"dtss_written() { "
		"dtss_status=$?; "
		"trap - EXIT; "
		"[ \"$dtss_status\" != 0 ] || exit 0; "
		"if dtss_is_closed; then "
			"[ \"$dtss_status\" != 141 ] || exit 0; "
			"[ \"$dtss_reader\" != none ] || dtss_fail; "
			"[ \"$dtss_reader\" != ignored ] && dtss_has_errexit || exit 0; "
		"else "
			"[ \"$dtss_reader\" = grep ] && dtss_has_errexit || dtss_fail; "
		"fi; "
		"if dtss_has_pipefail; then exit 141; fi; "
		"exit \"$dtss_status\"; "
	"}; "
	/* Runs after a pipe, unless its status has triggered "set -e". */
	"dtss_piped() { "
		"dtss_status=$?; "
		"[ -z \"$dtss_switches\" ] || set +o pipefail; "
		"if [ \"$dtss_status\" = 141 ] && dtss_has_errexit && ! dtss_is_closed; then dtss_abort; fi; "
		"return \"$dtss_status\"; "
	"}; "
	/*
	 * Runs before a writer that has several commands. If one of them dies of SIGPIPE, the others must still run, so a trap
	 * takes over the job of "set -e". Only bash allows that, so the writer fails in other shells.
	 */
	"dtss_list() { "
		"dtss_status=$?; "
		"if [ \"${BASH_VERSION-}\" ]; then "
			"set -E; "
			"trap '" CALL("dtss_resume") "' ERR; "
		"else "
			"trap '[ $? != 141 ] || exit 1' EXIT; "
		"fi; "
		"return \"$dtss_status\"; "
	"}; "
	"dtss_resume() { "
		"dtss_status=$?; "
		"if [ \"$dtss_status\" = 141 ] && dtss_is_closed; then "
			"if dtss_has_errexit; then dtss_has_resumed=1; set +e; fi; "
		"elif [ \"${dtss_has_resumed-}\" ]; then "
			"exit \"$dtss_status\"; "
		"fi; "
	"}; ";

/*
 * Nothing corrects the writers of a pipe that the parser cannot see, such as one in a sourced file. In bash, a trap before each
 * command ends the script after a SIGPIPE. Other shells lack that trap, so they get pipefail only during the visible pipes.
 */
static const char guard[] =
	"dtss_guard() { "
		"case $BASH_COMMAND in true | :) return 0;; esac; "
		"for dtss_last; do :; done; "
		"case $dtss_last in 0 | 141) ;; *) return 0;; esac; "
		"if dtss_has_pipefail && ! dtss_is_closed; then trap - DEBUG RETURN ERR; dtss_abort; fi; "
	"}; "
	"dtss_pipe() { dtss_status=$?; [ -z \"$dtss_switches\" ] || set -o pipefail; return \"$dtss_status\"; }; "
	"dtss_keep() { return $?; }; "
	"dtss_after_eval=; "
	"if [ \"${BASH_VERSION-}\" ]; then "
		"set -T; "
		/* These commands only let that trap run at the end of an eval, a function or a file, and before "set -e". */
		"printf -v dtss_after_eval '\\ndtss_keep'; "
		"trap dtss_last= RETURN ERR; "
		"trap '" CALL("case ${PIPESTATUS[*]} in *141*) dtss_guard \"${PIPESTATUS[@]}\";; esac") "' DEBUG; "
	"elif [ -z \"$dtss_lacks_pipefail\" ]; then "
		"dtss_switches=1; "
		"set +o pipefail; "
	"fi; ";

/* clang-format on */

/* The start or the end of a part. */
struct boundary {
	size_t offset;
	const struct shell_part *part;
	int is_start;
};

/* At one offset, ends come before starts. Inner parts are listed first, so they end first and start last. */
static int compare_boundaries(const void *left, const void *right)
{
	const struct boundary *a = left, *b = right;
	const int order = (a->part > b->part) - (a->part < b->part);

	if (a->offset != b->offset)
		return a->offset < b->offset ? -1 : 1;
	if (a->is_start != b->is_start)
		return a->is_start - b->is_start;
	return a->is_start ? -order : order;
}

static const char *const reader_names[] = {
	[SHELL_READER_OTHER] = "other",
	[SHELL_READER_GREP] = "grep",
	[SHELL_READER_NONE] = "none",
	[SHELL_READER_IGNORED] = "ignored",
};

static void write_boundary(FILE *out, const struct boundary *boundary, int needs_guard)
{
	const struct shell_part *part = boundary->part;

	switch (part->kind) {
	case SHELL_PIPE:
		if (boundary->is_start)
			fputs(needs_guard ? " { " CALL_BETWEEN("dtss_pipe") : " { ", out);
		else
			fputs("; " CALL("dtss_piped") "; }", out);
		break;
	case SHELL_WRITER:
	case SHELL_LIST_WRITER:
		if (boundary->is_start)
			fprintf(out, " ( " CALL_BETWEEN("dtss_writer %s") "( %s", reader_names[part->reader],
				part->kind == SHELL_LIST_WRITER ? CALL_BETWEEN("dtss_list") : "");
		else
			fputs(" ); " CALL("dtss_written") " )", out);
		break;
	case SHELL_EVAL:
		fputs(boundary->is_start ? "" : " \"$dtss_after_eval\"", out);
		break;
	case SHELL_UNTESTED:
		fputs(boundary->is_start ? " " CALL_BETWEEN("dtss_untested") : "", out);
		break;
	case SHELL_TESTED:
		break;
	}
}

/* Returns the script with its additions, or NULL if there is no memory. */
static char *rewrite(const char *script, const struct shell_parts *parts)
{
	/* dtss_piped would replace this variable, so the guard does its job. */
	const int reads_statuses = strstr(script, "PIPESTATUS") != NULL;
	const int needs_guard = parts->has_hidden_code || reads_statuses;
	struct boundary *boundaries = calloc(2 * parts->count + 1, sizeof *boundaries);
	size_t len = 0, done = 0;
	char *text = NULL;
	FILE *out = boundaries ? open_memstream(&text, &len) : NULL;
	int is_complete;

	if (!out) {
		free(boundaries);
		return NULL;
	}
	for (size_t i = 0; i < parts->count; i++) {
		boundaries[2 * i] = (struct boundary){ parts->items[i].start, &parts->items[i], 1 };
		boundaries[2 * i + 1] = (struct boundary){ parts->items[i].end, &parts->items[i], 0 };
	}
	qsort(boundaries, 2 * parts->count, sizeof *boundaries, compare_boundaries);
	fputs(options, out);
	fputs(needs_guard || strchr(script, '|') ? pipe_functions : "", out);
	fputs(needs_guard ? guard : "", out);
	fputs(strstr(script, "GROUPS=") ? "unset GROUPS; " : "", out); /* bash would ignore the assignment. */
	fputs("set -e; ", out);
	for (size_t i = 0; i < 2 * parts->count; i++) {
		(void)fwrite(script + done, 1, boundaries[i].offset - done, out);
		done = boundaries[i].offset;
		if (boundaries[i].part->kind != SHELL_PIPE || !reads_statuses)
			write_boundary(out, &boundaries[i], needs_guard);
	}
	fputs(script + done, out);
	free(boundaries);
	is_complete = !ferror(out);
	if (fclose(out) == 0 && is_complete)
		return text;
	free(text);
	return NULL;
}

/* Another shell that gets the script's functions would lack those that the additions call. */
static int exports_functions(const char *script)
{
	return strstr(script, "export -f") || strstr(script, "declare -f") || strstr(script, "typeset -f");
}

/* A script that cannot be rewritten runs under the guard alone. Returns NULL if there is no memory. */
static char *checked_script(const char *script)
{
	struct shell_parts parts;
	const int err = shell_parse(script, &parts);
	const int is_rewritten = err == 0 && !exports_functions(script);
	char *text = is_rewritten ? rewrite(script, &parts) : NULL;

	free(parts.items);
	if (err == ENOMEM || (is_rewritten && (!text || strlen(text) <= ARGUMENT_BYTES_MAX)))
		return text;
	free(text);
	return rewrite(script, &(struct shell_parts){ .has_hidden_code = 1 });
}

static char **copy_words(const char *const *words, size_t count)
{
	char **argv = calloc(count + 1, sizeof *argv);

	for (size_t i = 0; argv && i < count; i++) {
		argv[i] = strdup(words[i]);
		if (argv[i])
			continue;
		while (i > 0)
			free(argv[--i]);
		free(argv);
		return NULL;
	}
	return argv;
}

char **checked_shell_argv(const struct dtss_task_spec *spec)
{
	char **argv, *text;

	if (!spec->checked_shell)
		return copy_words(spec->argv, spec->argc);
	text = checked_script(spec->argv[2]);
	if (!text)
		return NULL;
	argv = copy_words((const char *const[]){ spec->argv[0], "-c", launcher, spec->argv[0], text }, 5);
	free(text);
	return argv;
}
