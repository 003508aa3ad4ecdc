/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/import.h"

#include <ctype.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/names.h"
#include "dtss/client/refusal.h"
#include "dtss/run/mistakes.h"

#define USER_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
#define USER_LEN_MAX 32
#define REFUSE_LINE(...) refuse_request(im->cli->task, DTSS_WARNING_CRONTAB_LINE, __VA_ARGS__)

static int is_program(const struct import *im, const char *word)
{
	static const char *const builtins[] = { ".",    "cd",    "command", "eval",  "exec", "export", "for",
						"if",   "set",   "source",  "time",  "trap", "ulimit", "umask",
						"case", "unset", "until",   "while", "echo", "test" };

	return names_include(builtins, sizeof builtins / sizeof builtins[0], word) ||
	       mistakes_in_path(import_variable(im, "PATH", "/usr/bin:/bin"), word);
}

/* The user may not exist yet, so a word that is no program counts too if a command seems to follow it. */
static int check_user_column(const struct import *im, const struct crontab_line *line, const char *command)
{
	size_t len = strspn(command, USER_LETTERS), gap = strspn(command + len, " \t");
	const char *next = command + len + gap;
	int has_tab = memchr(command + len, '\t', gap) != NULL, is_user;
	char word[USER_LEN_MAX + 1];

	if (len == 0 || len > USER_LEN_MAX || gap == 0 || strchr("-;&|<>", next[0]))
		return 0;
	snprintf(word, sizeof word, "%.*s", (int)len, command);
	is_user = strcmp(word, "root") == 0 || getpwnam(word);
	if (is_user && (has_tab || strcmp(word, "root") == 0 || !is_program(im, word)))
		return REFUSE_LINE("line %zu: the command seems to start with a user name (%s); "
				   "use --system for a crontab with a user column",
				   line->number, word);
	if (im->cli->on) /* The other host may have the program. */
		return 0;
	if ((has_tab || next[0] == '/' || strncmp(next, "cd ", 3) == 0) && !is_program(im, word))
		return REFUSE_LINE(
			"line %zu: this host has no program \"%s\" in the crontab's PATH; install it or set PATH "
			"(if the crontab has a user column, use --system)",
			line->number, word);
	return 0;
}

/* Returns 1 if the command ends inside quotes, parentheses or braces. */
static int is_cut_off(const char *command)
{
	char quote = 0;
	int depth = 0;

	for (const char *at = command; *at; at++) {
		if (*at == '\\' && quote != '\'' && at[1])
			at++;
		else if (quote)
			quote = (char)(*at == quote ? 0 : quote);
		else if (*at == '#' && (at == command || isblank((unsigned char)at[-1])))
			return 0;
		else if (strchr("'\"`", *at))
			quote = *at;
		else
			depth += (*at == '(' || *at == '{') - (*at == ')' || *at == '}');
	}
	return quote || depth > 0;
}

/* Returns 1 if the first % is probably part of a format, a URL or a percentage, and not meant to start the input. */
static int percent_is_mistake(const char *command, const char *input)
{
	const char *blank = strrchr(command, ' '), *word = blank ? blank + 1 : command;
	const size_t len = strlen(word);

	if (is_cut_off(command) || word[0] == '+' || strstr(word, "://") || (len > 0 && strchr("=/_-", word[len - 1])))
		return 1;
	if (strstr(command, " #"))
		return 0;
	return !input[0] || isblank((unsigned char)input[0]) ||
	       (len == 0 && isalpha((unsigned char)input[0]) && !isalpha((unsigned char)input[1]));
}

int import_check_line(const struct import *im, const struct crontab_line *line, const char *command,
		      const struct crontab_command *facts)
{
	size_t number = line->number, len = strcspn(command, " \t");
	char expression[32];
	int rc = 0;

	snprintf(expression, sizeof expression, "* * * * %.*s", len < 16 ? (int)len : 16, command);
	if (!line->user && command[len] && dtss_cron_parse(&(struct dtss_cron){ 0 }, expression, NULL) == 0)
		rc |= REFUSE_LINE(
			"line %zu: \"%s\" looks like a sixth time field, but a crontab has five, so it runs as the command",
			number, expression + strlen("* * * * "));
	else if (!line->user)
		rc |= check_user_column(im, line, command);
	else if (!im->cli->on && !getpwnam(line->user))
		rc |= REFUSE_LINE(
			"line %zu: this host has no user \"%.64s\"; with --system, a user name precedes each command",
			number, line->user);
	if (line->input && percent_is_mistake(line->command, line->input))
		rc |= REFUSE_LINE(
			"line %zu: an unescaped %% ends the command, even inside quotes, and the rest becomes its input; "
			"write \\%% for a percent sign",
			number);
	if (facts->detaches)
		rc |= REFUSE_LINE(
			"line %zu: %s may start a daemon, which is killed when the task ends; run the program in the foreground",
			number, facts->detaches);
	if (facts->privileged)
		rc |= REFUSE_LINE(
			"line %zu: %s may fail, because tasks run with no-new-privileges (set-user-ID programs gain no "
			"rights); to run the job as another user, import it with --system and a user column",
			number, facts->privileged);
	return rc;
}
