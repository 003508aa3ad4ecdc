/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/crontab.h"

#include <ctype.h>
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "common/saved.h"
#include "common/text.h"
#include "common/text_file.h"
#include "dtss/schedule/crontab_command.h"
#include "dtss/spec/shell_text.h"

uint64_t crontab_hash(uint64_t hash, const char *text)
{
	return text_hash(hash, text, strlen(text) + 1);
}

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

/* Returns -1 with the problem if the first len bytes have a character that only looks like ASCII. */
static int check_ascii(struct crontab *tab, const char *text, size_t len)
{
	char name[SAVED_NAME_MAX];

	if (!saved_find_lookalike(text, len, name))
		return 0;
	return problem_set(&tab->problem, -1, "unexpected %s; " SAVED_RETYPE, name);
}

/* Returns the end of NAME in "NAME = value", or NULL. Only a quoted name may contain a blank; otherwise it is a job. */
static const char *variable_name_end(const char *text)
{
	const char *end = strchr(text, '=');

	if (!end || end == text)
		return NULL;
	while (end > text && (end[-1] == ' ' || end[-1] == '\t'))
		end--;
	return text[0] != '"' && text[0] != '\'' && strcspn(text, " \t") < (size_t)(end - text) ? NULL : end;
}

int crontab_is_job(const char *text)
{
	for (size_t len; (len = saved_blank(text)) > 0;)
		text += len;
	return text[0] && text[0] != '#' && !variable_name_end(text);
}

static int read_variable(struct crontab *tab, char *text, struct crontab_line *line)
{
	size_t name_len = (size_t)(variable_name_end(text) - text);
	char *value = saved_trim(strchr(text, '=') + 1);

	if (check_ascii(tab, text, name_len) != 0 || check_ascii(tab, value, 1) != 0)
		return -1;
	text[name_len] = '\0';
	line->kind = CRONTAB_VARIABLE;
	line->name = unquote(text);
	line->value = unquote(value);
	return 0;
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

/* ---- random ranges ---- */

/* Parses one bound of a random range, a number or a name. Returns -1 if it is invalid. */
static long read_bound(const char **at, size_t field, long otherwise)
{
	const char *names = field == 3 ? "---janfebmaraprmayjunjulaugsepoctnovdec" :
			    field == 4 ? "sunmontuewedthufrisat" :
					 "";
	char *end;
	long value;

	for (size_t i = 0; isalpha((unsigned char)**at) && names[i]; i += 3) {
		if (strncasecmp(*at, names + i, 3) == 0) {
			*at += 3;
			return (long)i / 3;
		}
	}
	if (!isdigit((unsigned char)**at))
		return isalpha((unsigned char)**at) ? -1 : otherwise;
	value = strtol(*at, &end, 10);
	*at = end;
	return value;
}

/* Writes one value of "10~20", or a range with a random offset for "10~20/5". Returns -1 if the range is invalid. */
static int pick(const char *at, size_t field, uint64_t random, char *out, size_t cap)
{
	static const struct {
		long min, max, usual_max;
	} bounds[] = { { 0, 59, 59 }, { 0, 23, 23 }, { 1, 31, 28 }, { 1, 12, 12 }, { 0, 7, 6 } };
	long first = read_bound(&at, field, bounds[field].min), last, step = 0, count;

	if (*at++ != '~')
		return -1;
	last = read_bound(&at, field, *at == '/' && field == 2 ? 31 : bounds[field].usual_max);
	if (*at == '/') {
		at++;
		step = read_bound(&at, 0, -1);
		if (step < 1)
			return -1;
	}
	if (!strchr(", ", *at) || first < bounds[field].min || first > last || last > bounds[field].max)
		return -1;
	count = step > 0 && step <= last - first ? step : last - first + 1;
	first += (long)(random % (uint64_t)count);
	return step > 0 ? snprintf(out, cap, "%ld-%ld/%ld", first, last, step) : snprintf(out, cap, "%ld", first);
}

/* Copies the time fields to tab->when. The choices depend only on the seed, so a second import changes nothing. */
static int expand_ranges(struct crontab *tab, const char *at, uint64_t seed)
{
	size_t field = 0, used = 0;

	while (*at && used < sizeof tab->when) {
		size_t len = strchr(", ", *at) ? 1 : strcspn(at, ", "), room = sizeof tab->when - used;
		int written;

		seed = crontab_hash(seed, "~");
		if (memchr(at, '~', len))
			written = pick(at, field, seed >> 24, tab->when + used, room);
		else
			written = snprintf(tab->when + used, room, "%.*s", (int)len, at);
		if (written < 0)
			return problem_set(
				&tab->problem, -1,
				"invalid random range \"%.*s\": expected LOW~HIGH within the limits of the field",
				len < 32 ? (int)len : 32, at);
		used += (size_t)written;
		field += *at == ' ';
		at += len;
	}
	if (used >= sizeof tab->when)
		return problem_set(&tab->problem, -1, "the cron expression is longer than %d bytes", CRONTAB_WHEN_MAX);
	return 0;
}

/* ---- a job ---- */

/* Returns the text after the time fields. Keywords are converted to lowercase. */
static char *skip_time(char *text)
{
	int fields = 5;

	if (text[0] == '@') {
		for (char *at = text; *at && !isblank((unsigned char)*at); at++)
			*at = (char)tolower((unsigned char)*at);
		fields = strncmp(text, "@every", 6) == 0 && isblank((unsigned char)text[6]) ? 2 : 1;
	}
	for (; fields > 0; fields--)
		text = skip_blanks(text + strcspn(text, " \t"));
	return text;
}

/* Returns 1 if the word cannot be a program or a user, but continues the time, such as "*", "Mon-Fri" or "30m". */
static int is_time_field(const char *when, const char *word, int system)
{
	size_t len = strcspn(word, " \t"), digits = strspn(word, "0123456789");
	char expression[80];

	if (strncmp(when, "@every", 6) == 0)
		return digits > 0 && digits + 1 == len && strchr("smhdw", word[digits]);
	if (system && digits == len && len > 2) /* a user ID */
		return 0;
	if (word[0] != '/' && word[0] != '-' && strspn(word, "0123456789*?,/-") == len)
		return 1;
	snprintf(expression, sizeof expression, "* * * * %.*s", len < 64 ? (int)len : 64, word);
	return strcspn(word, "-,#") < len && dtss_cron_parse(&(struct dtss_cron){ 0 }, expression, NULL) == 0;
}

/* The parser reports a date such as February 30 at the day of the month, although that field is valid by itself. */
static int never_occurs(const char *when, size_t error_at)
{
	char day[CRONTAB_WHEN_MAX + 16];
	int at = 0;

	(void)sscanf(when, "%*s %*s %n", &at);
	snprintf(day, sizeof day, "* * %.*s * *", (int)strcspn(when + at, " "), when + at);
	return when[0] != '@' && at > 0 && (size_t)at == error_at &&
	       dtss_cron_parse(&(struct dtss_cron){ 0 }, day, NULL) == 0;
}

static int read_time(struct crontab *tab, char *text, const char *rest, struct crontab_line *line)
{
	struct dtss_cron_problem problem;
	const char *last;

	if (is_time_field(text, rest, tab->system))
		return problem_set(
			&tab->problem, -1,
			"\"%.*s\" looks like another time field, but a crontab has five fields (no seconds or "
			"year) or one @ keyword; remove the extra field, or use dtss schedule add --cron",
			(int)strcspn(rest, " \t"), rest);
	if (expand_ranges(tab, join_fields(text), crontab_hash(tab->seed, rest)) != 0)
		return -1;
	line->when = tab->when;
	if (dtss_cron_parse(&(struct dtss_cron){ 0 }, line->when, &problem) == 0)
		return 0;
	last = line->when[0] != '@' ? strrchr(line->when, ' ') : NULL;
	if (last && line->when + problem.at > last && line->when[problem.at])
		return problem_set(&tab->problem, -1,
				   "%s, not \"%.32s\"; if this word is part of the command, a time field is missing",
				   problem.reason, last + 1);
	if (!never_occurs(line->when, problem.at))
		return problem_set(&tab->problem, -1, "%s", problem.reason);
	line->kind = CRONTAB_DISABLED;
	return 0;
}

static int read_job(struct crontab *tab, char *text, struct crontab_line *line)
{
	const char *command;
	char *at;
	int single;

	text += text[0] == '-'; /* In cronie, this turns off logging. */
	at = skip_time(text);
	if (check_ascii(tab, text, (size_t)(at - text) + (tab->system ? strcspn(at, " \t") : 0)) != 0)
		return -1;
	if (!*at)
		return problem_set(&tab->problem, -1,
				   "the line ends too early; expected five time fields and a command");
	at[-1] = '\0';
	line->kind = CRONTAB_JOB;
	if (read_time(tab, text, at, line) != 0)
		return -1;
	if (line->kind == CRONTAB_DISABLED)
		return 0;
	if (tab->system) {
		line->user = at;
		at = cut_word(at);
		if (!*at || strchr(line->user, '/'))
			return problem_set(&tab->problem, -1,
					   "expected a user name and a command after the time fields");
	}
	read_command(at, line);
	command = crontab_command_skip_flags(line->command, &single);
	if (command[0] == '-' || !command[0])
		return problem_set(&tab->problem, -1,
				   "expected a command, not \"%.32s\"; only the flags -n, -q and -s may precede it",
				   command);
	return shell_check_characters(command, &tab->problem);
}

int crontab_next(struct crontab *tab, struct crontab_line *ret_line)
{
	char *text = saved_line(&tab->rest);
	int rc;

	if (!text)
		return 0;
	*ret_line = (struct crontab_line){ .kind = CRONTAB_NOTHING, .number = ++tab->number };
	text = saved_trim(text);
	if (!text[0] || text[0] == '#')
		return 1;
	if (!saved_is_utf8(text))
		rc = problem_set(&tab->problem, -1, TEXT_FILE_NOT_UTF8);
	else
		rc = crontab_is_job(text) ? read_job(tab, text, ret_line) : read_variable(tab, text, ret_line);
	if (rc != 0)
		*ret_line = (struct crontab_line){ .kind = CRONTAB_WRONG,
						   .number = tab->number,
						   .reason = tab->problem.sentence };
	return 1;
}
