/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/file_pattern.h"

/* Schedules, as struct dtss_schedule has them. */

#define AT(member) JSON_AT(struct dtss_schedule, member)
#define VIEW(member) JSON_AT(struct dtss_schedule_view, member)
#define THERE (JSON_ALWAYS | JSON_REQUIRED)
#define WORDS(names)                                                                                                   \
	{                                                                                                              \
		names, 0, sizeof(names) / sizeof((names)[0])                                                           \
	}

/* ---- options that say a field in other words ---- */

static int every_take(struct problem *p, json_t *schedule, const struct json_field *field, const char *text)
{
	char expression[80];

	snprintf(expression, sizeof expression, "@every %.70s", text);
	if (dtss_cron_parse(&(struct dtss_cron){ 0 }, expression, NULL) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a time such as 90s or 2h");
	return kind_text.take(p, schedule, field, expression);
}

/* A quoted "~/" is meant as the shell would have it. NULL: there is no such directory. */
static const char *file_dir(const char **text, char dir[DTSS_NAME_LEN_MAX + 1])
{
	const char *home = getenv("HOME");

	if (strncmp(*text, "~/", 2) == 0) {
		*text += 2;
		return home && home[0] == '/' ? home : NULL;
	}
	return (*text)[0] == '/' ? "" : getcwd(dir, DTSS_NAME_LEN_MAX + 1);
}

/* Checks the pattern as it was typed: in the directory that is put before it, a bracket is no wildcard. */
static int file_check_typed(struct problem *p, const char *text)
{
	struct file_patterns patterns;
	int rc = file_pattern_expand(&patterns, text, p);

	for (size_t i = 0; rc == 0 && i < patterns.count; i++) {
		const char *one = patterns.all[i];

		if (!one[0])
			rc = problem_set(p, DTSS_E_INVALID, "expected a pattern such as '/in/*.csv'");
		else if (strchr(one + strcspn(one, "["), '/'))
			rc = problem_set(p, DTSS_E_INVALID, "expected wildcards in the last part of the path alone");
		else if (text[0] == '{' && (one[0] == '/' || one[0] == '~'))
			rc = problem_set(p, DTSS_E_INVALID, "expected the leading / or ~/ before the braces");
		else if (one[0] == '~' && one[1] != '/' && strchr(one, '/'))
			rc = problem_set(p, DTSS_E_INVALID, "expected ~/ for your home, or the whole path of another");
	}
	return rc;
}

static int all_directories(const char *pattern)
{
	struct file_patterns patterns;
	struct stat st;

	if (file_pattern_expand(&patterns, pattern, &(struct problem){ 0 }) != 0)
		return 0;
	for (size_t i = 0; i < patterns.count; i++)
		if (stat(patterns.all[i], &st) != 0 || !S_ISDIR(st.st_mode))
			return 0;
	return 1;
}

/* "file:" and the whole path. Who sends that, and with whose rights it looks, depends on the task, and comes in between. */
static int file_take(struct problem *p, json_t *schedule, const struct json_field *field, const char *text)
{
	char signal[4 * DTSS_NAME_LEN_MAX] = DTSS_SIGNAL_FILE, room[DTSS_NAME_LEN_MAX + 1];
	char *path = signal + strlen(signal), *end = path;
	int rc = file_check_typed(p, text);
	const char *dir = file_dir(&text, room);

	if (rc != 0)
		return rc;
	if (!dir || strlen(dir) > DTSS_NAME_LEN_MAX)
		return problem_set(p, DTSS_E_INVALID, "expected a shorter path, that begins with /");
	for (; *dir; *end++ = *dir++)
		if (*dir == '{')
			*end++ = '\\';
	if (end > path && end[-1] != '/')
		*end++ = '/';
	end = stpcpy(end, text);
	if (end[-1] == '/' || all_directories(path))
		end = stpcpy(end, end[-1] == '/' ? "*" : "/*");
	if (end - signal > DTSS_NAME_LEN_MAX)
		return problem_set(p, DTSS_E_INVALID, "expected a shorter path");
	return kind_text.take(p, schedule, field, signal);
}

/* A pattern that no agent would watch is refused now, since nobody would hear of it later. */
static int signal_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	const char *signal = json_string_value(value), *path;
	int rc = kind_text.read(r, value, field, base);
	struct file_patterns patterns;
	struct problem p = { 0 };

	if (rc != 0 || strncmp(signal, DTSS_SIGNAL_FILE, strlen(DTSS_SIGNAL_FILE)) != 0)
		return rc;
	path = strchr(signal, '/');
	if (!path || path[-1] != ':' || path == signal + strlen(DTSS_SIGNAL_FILE))
		return json_expected(r, DTSS_E_INVALID, "a worker and a whole path, such as file:web1:/in/*.csv");
	rc = file_pattern_expand(&patterns, path, &p);
	return rc == 0 ? 0 : problem_set(&r->problem, rc, "%s: %s", field->name, p.sentence);
}

/* With the reason, and where. */
static int cron_refuse(struct problem *p, const char *text)
{
	struct dtss_cron_problem wrong;
	struct dtss_cron cron;

	if (dtss_cron_parse(&cron, text, &wrong) == 0)
		return 0;
	return problem_set(p, DTSS_E_INVALID, "%s, at \"%.32s\"", wrong.reason, text + wrong.at);
}

static int cron_take(struct problem *p, json_t *schedule, const struct json_field *field, const char *text)
{
	int rc = cron_refuse(p, text);

	return rc == 0 ? kind_text.take(p, schedule, field, text) : rc;
}

static int cron_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	int rc = kind_text.read(r, value, field, base);
	struct problem p = { 0 };

	if (rc == 0 && (rc = cron_refuse(&p, json_string_value(value))) != 0)
		problem_set(&r->problem, rc, "%s: %s", field->name, p.sentence);
	return rc;
}

static const struct json_field asked_fields[] = {
	{ .name = "cron", .take = every_take, .option = { "every", "DURATION", "again and again, such as 90s or 2h" } },
	{ .name = "signal",
	  .take = file_take,
	  .option = { "on-file", "PATTERN", "for each file that comes, such as '/in/*.csv'; {} is its path" } },
};
const struct json_shape json_schedule_asked = { .fields = asked_fields,
						.count = sizeof asked_fields / sizeof asked_fields[0] };

static const char *const missed_names[] = { "run_once", "skip", "run_all" };
static const struct json_words missed = WORDS(missed_names);
static const char *const overlap_names[] = { "skip", "allow", "queue_one", "cancel_old" };
static const struct json_words overlap = WORDS(overlap_names);
static const char *const gap_names[] = { "run_at_transition", "skip" };
static const struct json_words gap = WORDS(gap_names);
static const char *const fold_names[] = { "first", "second", "both" };
static const struct json_words fold = WORDS(fold_names);

/* ---- two words in one set of bits ---- */

struct rules {
	uint32_t gap;
	uint32_t fold;
};

static int rules_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_schedule *schedule = base;
	struct rules rules = { 0 };
	const struct json_field word = { .words = field->words };
	int rc = kind_word.read(r, value, &word, &rules); /* into the first of them */

	if (rc == 0)
		schedule->rules |= field->words == &gap ? rules.gap : rules.gap * DTSS_CRON_FOLD_SECOND;
	return rc;
}

static void rules_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_schedule *schedule = base;
	uint32_t word = field->words == &gap ? schedule->rules & DTSS_CRON_GAP_SKIP :
					       schedule->rules / DTSS_CRON_FOLD_SECOND;

	text_put_string(t, field->name, field->words->names[word]);
}

/* ---- the task ---- */

static int task_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_task_spec *spec = json_reader_alloc(r, 1, sizeof *spec);
	struct dtss_schedule *schedule = base;

	(void)field;
	if (!json_is_object(value))
		return json_expected(r, DTSS_E_INVALID, "a task");
	if (!spec)
		return DTSS_E_NOMEM;
	schedule->task = spec;
	return json_read_task(r, value, spec);
}

static void task_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_schedule *schedule = base;

	text_key(t, field->name);
	json_write(t, &json_task, schedule->task);
}

static json_t *task_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s+}", "$ref", "#/components/schemas/", json_task.name);
}

static const struct json_kind kind_task = { task_read, task_write, task_describe, NULL };

static const struct json_field schedule_fields[] = {
	{ .name = "name", .kind = &kind_text, AT(name), .min = 1, .flags = THERE, .about = "its own" },
	{ .name = "cron",
	  .kind = &kind_text,
	  .read = cron_read,
	  .take = cron_take,
	  AT(when),
	  .min = 1,
	  .about = "when it is time, as dtss_cron_parse(3) reads it; or there is a signal",
	  .option = { "cron", "EXPRESSION", "when it is time, such as '30 2 * * Mon-Fri'" } },
	{ .name = "signal",
	  .kind = &kind_text,
	  .read = signal_read,
	  AT(signal),
	  .about = "it runs whenever that comes",
	  .option = { "on-signal", "NAME", "whenever dtss signal NAME comes" } },
	{ .name = "tz",
	  .kind = &kind_text,
	  AT(zone),
	  .about = "whose clocks count, such as Europe/Berlin; else UTC",
	  .option = { "tz", "ZONE", "by its clocks (this machine's)" } },
	{ .name = "except",
	  .kind = &kind_text,
	  AT(except),
	  .about = "days on which it does not run: 2026-12-24 2026-12-31..2027-01-01",
	  .option = { "except", "DAYS", "not on these, such as '2026-12-24 2026-12-31..2027-01-01'" } },
	{ .name = "dst_gap",
	  .kind = &kind_word,
	  .read = rules_read,
	  .write = rules_write,
	  AT(rules),
	  .flags = JSON_ALWAYS,
	  .words = &gap,
	  .about = "what clocks skip",
	  .option = { "dst-gap", "RULE", "what clocks skip: run_at_transition or skip (run_at_transition)" } },
	{ .name = "dst_fold",
	  .kind = &kind_word,
	  .read = rules_read,
	  .write = rules_write,
	  AT(rules),
	  .flags = JSON_ALWAYS,
	  .words = &fold,
	  .about = "what comes twice",
	  .option = { "dst-fold", "RULE", "what comes twice: first, second or both (first)" } },
	{ .name = "missed",
	  .kind = &kind_word,
	  AT(missed),
	  .flags = JSON_ALWAYS,
	  .words = &missed,
	  .about = "slots that came while nobody could run them",
	  .option = { "missed", "RULE", "what nobody could run in time: run_once, skip or run_all (run_once)" } },
	{ .name = "missed_max",
	  .kind = &kind_number,
	  AT(missed_max),
	  .max = DTSS_MISSED_RUNS_MAX,
	  .about = "of run_all: so many; 100",
	  .option = { "missed-max", "NUMBER", "of run_all: at most so many (100)" } },
	{ .name = "missed_ms",
	  .kind = &kind_ms,
	  AT(missed_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "older ones are left out; 0: none",
	  .option = { "missed-within", "DURATION", "nothing older" } },
	{ .name = "overlap",
	  .kind = &kind_word,
	  AT(overlap),
	  .flags = JSON_ALWAYS,
	  .words = &overlap,
	  .about = "while an earlier task lives; skip, but allow with a signal",
	  .option = { "overlap", "RULE", "while an earlier one runs: skip, allow, queue_one or cancel_old (skip)" } },
	{ .name = "splay_ms",
	  .kind = &kind_ms,
	  AT(splay_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "each slot runs up to so much later",
	  .option = { "splay", "DURATION", "each time up to so much later, so that not all run at once" } },
	{ .name = "begin",
	  .kind = &kind_time,
	  AT(begin_ns),
	  .about = "no slot before",
	  .option = { "begin", "TIME", "not before" } },
	{ .name = "end",
	  .kind = &kind_time,
	  AT(end_ns),
	  .about = "no slot from then on",
	  .option = { "end", "TIME", "not from then on" } },
	{ .name = "each",
	  .kind = &kind_text,
	  AT(each),
	  .about = "a task for each worker that has this tag and is online then",
	  .option = { "on-each", "TAG", "once on each worker that has this tag, and is there" } },
	{ .name = "task", .kind = &kind_task, AT(task), .flags = THERE, .about = "what it submits" },
};
const struct json_shape json_schedule = { JSON_SHAPE("Schedule", schedule_fields, struct dtss_schedule) };

#define REASON(name, value, text) [value] = text,
static const char *const reason_names[] = { DTSS_SLOT_MAP(REASON) };
static const struct json_words reasons = WORDS(reason_names);

static void reason_write(struct text *t, const struct json_field *field, const void *base)
{
	if (((const struct dtss_schedule_view *)base)->skips)
		kind_word.write(t, field, base);
}

static const struct json_field view_fields[] = {
	{ .kind = &kind_members, VIEW(schedule), .of = &json_schedule },
	{ .name = "paused", .kind = &kind_truth, VIEW(paused), .flags = THERE },
	{ .name = "created", .kind = &kind_time, VIEW(created_ns), .about = "when it was put first" },
	{ .name = "next", .kind = &kind_time, VIEW(next_ns), .about = "the next slot" },
	{ .name = "last", .kind = &kind_time, VIEW(last_ns), .about = "the last that ran" },
	{ .name = "last_task", .kind = &kind_number, VIEW(last_task) },
	{ .name = "runs", .kind = &kind_number, VIEW(runs), .flags = THERE },
	{ .name = "skips", .kind = &kind_number, VIEW(skips), .flags = THERE },
	{ .name = "skipped", .kind = &kind_time, VIEW(skipped_ns), .about = "the last slot that was skipped" },
	{ .name = "skipped_for",
	  .kind = &kind_word,
	  .write = reason_write,
	  VIEW(skipped_for),
	  .words = &reasons,
	  .about = "why" },
};
const struct json_shape json_schedule_view = { JSON_SHAPE("ScheduleView", view_fields, struct dtss_schedule_view),
					       .tolerant = 1 };
