/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/crontab.h"

#include <dtss.h>
#include <string.h>
#include "common/saved.h"

static char *skip_blanks(char *at)
{
	return at + strspn(at, " \t");
}

/* Ends the word at its end, and gives what is behind it. */
static char *cut_word(char *at)
{
	at += strcspn(at, " \t");
	if (!*at)
		return at;
	*at = '\0';
	return skip_blanks(at + 1);
}

/* Without the quotes that stand around it. */
static char *unquote(char *text)
{
	size_t len = strlen(text);

	if (len < 2 || (text[0] != '"' && text[0] != '\'') || text[len - 1] != text[0])
		return text;
	text[len - 1] = '\0';
	return text + 1;
}

/* "NAME = value": a name has no blank, unless it is quoted, so what has one before its '=' is a job. */
static int read_variable(char *text, struct crontab_line *line)
{
	char *equals = strchr(text, '='), *end = equals;

	if (!equals || equals == text)
		return 0;
	while (end > text && (end[-1] == ' ' || end[-1] == '\t'))
		end--;
	if (text[0] != '"' && text[0] != '\'' && strcspn(text, " \t") < (size_t)(end - text))
		return 0;
	*end = '\0';
	line->kind = CRONTAB_VARIABLE;
	line->name = unquote(text);
	line->value = unquote(saved_trim(equals + 1));
	return 1;
}

/* What is behind the first '%' is input, in which further ones are line ends; "\%" is a '%'. */
static void read_command(char *text, struct crontab_line *line)
{
	char *out = text;

	line->command = text;
	for (; *text; text++) {
		if (text[0] == '\\' && text[1] == '%') {
			*out++ = *++text;
		} else if (*text == '%' && !line->input) {
			*out++ = '\0';
			line->input = out;
		} else {
			*out++ = *text == '%' ? '\n' : *text;
		}
	}
	*out = '\0';
}

/* One blank between the fields, however they were aligned. */
static char *join_fields(char *text)
{
	char *out;

	text = out = saved_trim(text);
	for (const char *at = text; *at; at++)
		if (*at != ' ' && *at != '\t')
			*out++ = *at;
		else if (at[1] != ' ' && at[1] != '\t')
			*out++ = ' ';
	*out = '\0';
	return text;
}

static void read_job(char *text, int system, struct crontab_line *line)
{
	struct dtss_cron_problem problem;
	struct dtss_cron cron;
	char *at, *user = NULL;

	text += text[0] == '-'; /* some have one in front of what is not to be logged */
	at = text;
	for (int fields = text[0] == '@' ? 1 : 5; fields > 0; fields--) {
		at = skip_blanks(at + strcspn(at, " \t"));
		if (!*at && fields > 1)
			break;
	}
	line->kind = CRONTAB_WRONG;
	line->reason = "expected five time fields and a command";
	if (!*at)
		return;
	at[-1] = '\0';
	line->when = join_fields(text);
	if (system) {
		user = at;
		at = cut_word(at);
		line->reason = "expected a user name and a command after the time fields";
	}
	if (!*at)
		return;
	if (dtss_cron_parse(&cron, line->when, &problem) != 0) {
		line->reason = problem.reason;
		return;
	}
	line->user = user;
	read_command(at, line);
	line->kind = CRONTAB_JOB;
	line->reason = NULL;
}

int crontab_next(struct crontab *tab, struct crontab_line *ret_line)
{
	char *text = saved_line(&tab->rest);

	if (!text)
		return 0;
	*ret_line = (struct crontab_line){ .kind = CRONTAB_NOTHING, .number = ++tab->number };
	text = saved_trim(text);
	if (text[0] && text[0] != '#' && !read_variable(text, ret_line))
		read_job(text, tab->system, ret_line);
	return 1;
}
