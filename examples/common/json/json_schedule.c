/* SPDX-License-Identifier: MIT */
#include "common/json/json_schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/file_pattern.h"
#include "common/json/json_warning.h"
#include "common/os/libc.h"
#include "common/units.h"
#include "common/json/json_zeros.h"

/* Schedules, as struct dtss_schedule has them. */

#define AT(member) JSON_AT(struct dtss_schedule, member)
#define VIEW(member) JSON_AT(struct dtss_schedule_view, member)
#define WORDS(names)                                                                                                   \
	{                                                                                                              \
		names, 0, sizeof(names) / sizeof((names)[0])                                                           \
	}

/* ---- options that say a field in other words ---- */

static int every_take(struct problem *p, json_t *schedule, const struct json_field *field, const char *text)
{
	char expression[80];
	int64_t ms;

	if (strchr(text, ':') && units_duration_ms(text, DTSS_DURATION_MS_MAX, &ms) == 0)
		snprintf(expression, sizeof expression, "@every %llds", (long long)(ms / 1000));
	else
		snprintf(expression, sizeof expression, "@every %.70s", text);
	if (dtss_cron_parse(&(struct dtss_cron){ 0 }, expression, NULL) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a duration such as 90s or 2h");
	return kind_text.take(p, schedule, field, expression);
}

/* A quoted "~/" is meant as the shell would have it. NULL: there is no such directory. */
static const char *file_dir(const char **text, char dir[DTSS_NAME_LEN_MAX + 1])
{
	const char *home = getenv("HOME");
	char *typed;
	int fits;

	if (strncmp(*text, "~/", 2) == 0) {
		*text += 2;
		return home && home[0] == '/' ? home : NULL;
	}
	if ((*text)[0] == '/')
		return "";
	typed = current_directory(); /* Unlike getcwd(), this keeps a symbolic link that a deployment may switch. */
	fits = typed && snprintf(dir, DTSS_NAME_LEN_MAX + 1, "%s", typed) <= DTSS_NAME_LEN_MAX;
	free(typed);
	return fits ? dir : NULL;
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
			rc = problem_set(p, DTSS_E_INVALID,
					 "expected wildcards only in the last component of the path");
		else if (text[0] == '{' && (one[0] == '/' || one[0] == '~'))
			rc = problem_set(p, DTSS_E_INVALID,
					 "put the leading / or ~/ outside the braces, as in '/{in,out}/*.csv'");
		else if (one[0] == '~' && one[1] != '/' && strchr(one, '/'))
			rc = problem_set(
				p, DTSS_E_INVALID,
				"expected ~/ for your own home directory, or an absolute path for another user's");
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
		return problem_set(
			p, DTSS_E_INVALID,
			"the current or home directory is unknown or too long; write the pattern as an absolute path");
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
		return json_expected(r, DTSS_E_INVALID,
				     "a worker name and an absolute path, such as file:web1:/in/*.csv");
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
	if (!text[wrong.at])
		return problem_set(p, DTSS_E_INVALID, "%s", wrong.reason);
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
	{ .name = "cron",
	  .take = every_take,
	  .option = { "every", "DURATION", "run at a fixed interval, e.g. 90s or 2h" } },
	{ .name = "signal",
	  .take = file_take,
	  .option = { "on-file", "PATTERN",
		      "run once per matching file, e.g. '/in/*.csv'; {} in the command stands for the file's path" } },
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
		return json_expected(r, DTSS_E_INVALID, "a task specification (a JSON object)");
	if (!spec)
		return DTSS_E_NOMEM;
	schedule->task = spec;
	return json_read_task(r, value, spec);
}

static void task_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_schedule *schedule = base;

	if (schedule->task_count > 0)
		return;
	text_put_open(t, field->name, '{');
	json_write_defined_task(t, schedule->task);
	text_close(t, '}');
}

static json_t *task_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s+}", "$ref", "#/components/schemas/", json_task.name);
}

static const struct json_kind kind_task = { task_read, task_write, task_describe, NULL };

static const struct json_field schedule_fields[] = {
	{ .name = "name",
	  .kind = &kind_text,
	  AT(name),
	  .min = 1,
	  .flags = JSON_THERE,
	  .about = "Unique name of the schedule" },
	{ .name = "cron",
	  .kind = &kind_text,
	  .read = cron_read,
	  .take = cron_take,
	  AT(when),
	  .min = 1,
	  .about = "Cron expression, see dtss_cron_parse(3); required unless signal is set",
	  .option = { "cron", "EXPRESSION", "run on a cron expression, e.g. '30 2 * * Mon-Fri'" } },
	{ .name = "signal",
	  .kind = &kind_text,
	  .read = signal_read,
	  AT(signal),
	  .about = "Name of a signal that triggers the schedule",
	  .option = { "on-signal", "NAME", "run on each 'dtss signal NAME'; can be combined with --cron or --every" } },
	{ .name = "tz",
	  .kind = &kind_text,
	  AT(zone),
	  .about = "Time zone of the expression, such as Europe/Berlin (default: UTC)",
	  .option = { "tz", "ZONE", "time zone of the expression (default: local)" } },
	{ .name = "except",
	  .kind = &kind_text,
	  AT(except),
	  .about = "Days on which the schedule does not run, such as 2026-12-24 2026-12-31..2027-01-01",
	  .option = { "except", "DAYS", "skip these days, e.g. '2026-12-24 2026-12-31..2027-01-01'" } },
	{ .name = "dst_gap",
	  .kind = &kind_word,
	  .read = rules_read,
	  .write = rules_write,
	  AT(rules),
	  .flags = JSON_ALWAYS,
	  .words = &gap,
	  .about = "How to handle a scheduled time that a daylight saving change skips (default: "
		   "run_at_transition)",
	  .option = { "dst-gap", "RULE",
		      "what to do if a daylight saving change skips the scheduled time: run_at_transition or "
		      "skip (default: run_at_transition)" } },
	{ .name = "dst_fold",
	  .kind = &kind_word,
	  .read = rules_read,
	  .write = rules_write,
	  AT(rules),
	  .flags = JSON_ALWAYS,
	  .words = &fold,
	  .about = "Which occurrence runs when a daylight saving change repeats a scheduled time "
		   "(default: first)",
	  .option = { "dst-fold", "RULE",
		      "which occurrence runs if a daylight saving change repeats the scheduled time: first, "
		      "second or both (default: first)" } },
	{ .name = "missed",
	  .kind = &kind_word,
	  AT(missed),
	  .flags = JSON_ALWAYS,
	  .words = &missed,
	  .about = "Catch-up policy for scheduled times that were missed during downtime (default: run_once)",
	  .option = { "missed", "RULE",
		      "how to handle runs that were missed during downtime: run_once, skip or run_all (default: run_once)" } },
	{ .name = "missed_max",
	  .kind = &kind_number,
	  AT(missed_max),
	  .max = DTSS_MISSED_RUNS_MAX,
	  .about = "Maximum number of catch-up runs with run_all (default: 100)",
	  .option = { "missed-max", "NUMBER",
		      "with --missed run_all, catch up on at most NUMBER runs (default: 100)" } },
	{ .name = "missed_ms",
	  .kind = &kind_ms,
	  AT(missed_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "Missed times older than this are not caught up (default: 0, no limit)",
	  .option = { "missed-within", "DURATION",
		      "catch up only on runs that were due in the last DURATION (default: no limit)" } },
	{ .name = "overlap",
	  .kind = &kind_word,
	  AT(overlap),
	  .flags = JSON_ALWAYS,
	  .words = &overlap,
	  .about = "What to do if the task of an earlier run is unfinished (default: skip, or allow if "
		   "signal is set)",
	  .option = { "overlap", "RULE",
		      "what to do with a new run if the previous run is unfinished:\n"
		      "skip        skip the new run (the default)\n"
		      "allow       run both (the default with --on-signal or --on-file)\n"
		      "queue_one   start the new run when the previous run finishes\n"
		      "cancel_old  cancel the previous run" } },
	{ .name = "max_active_runs",
	  .kind = &kind_number,
	  AT(max_active_runs),
	  .max = DTSS_MISSED_RUNS_MAX,
	  .about =
		  "Maximum number of runs of a workflow that execute at once; 0: as overlap implies (default: the stored value)",
	  .option = { "max-active-runs", "NUMBER",
		      "execute up to NUMBER runs of a workflow at once (default: 1; no limit with --overlap allow)" } },
	{ .name = "splay_ms",
	  .kind = &kind_ms,
	  AT(splay_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "Delay each run by up to this long, to spread the load",
	  .option = { "splay", "DURATION", "delay each run by up to DURATION, to spread the load" } },
	{ .name = "expect_ms",
	  .kind = &kind_ms,
	  AT(expect_ms),
	  .max = DTSS_DURATION_MS_MAX,
	  .about =
		  "The schedule is overdue, and notifies, after this long without a successful run; 0: never (default: the stored value)",
	  .option = { "expect", "DURATION", "warn and notify if no run succeeds for DURATION, e.g. 26h" } },
	{ .name = "begin",
	  .kind = &kind_time,
	  AT(begin_ns),
	  .about = "No run is scheduled before this time",
	  .option = { "begin", "TIME", "do not run before TIME" } },
	{ .name = "end",
	  .kind = &kind_time,
	  AT(end_ns),
	  .about = "No run is scheduled at or after this time",
	  .option = { "end", "TIME", "do not run at or after TIME" } },
	{ .name = "each",
	  .kind = &kind_text,
	  AT(each),
	  .about = "A tag; each run submits one task for every online worker that has this tag",
	  .option = { "on-each", "TAG", "run once on every online worker that has TAG" } },
	{ .name = "renamed_from",
	  .kind = &kind_text,
	  AT(renamed_from),
	  .about = "The former name of a workflow; if only that schedule exists, it is renamed and keeps its runs" },
	{ .name = "dynamic",
	  .kind = &kind_truth,
	  AT(dynamic),
	  .about = "A program has created it at run time, so --prune leaves it alone (default: the stored value)" },
	{ .name = "task",
	  .kind = &kind_task,
	  AT(task),
	  .about = "Specification of the task that each run submits; required unless tasks is set" },
	{ .name = "tasks",
	  .kind = &kind_workflow,
	  AT(task_count),
	  .about = "A workflow of up to 1,000 named tasks, which each run submits as one group. They refer to each "
		   "other by name in after, and to that group by the schedule's name in after_group." },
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

static void last_group_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_schedule_view *view = base;
	char name[DTSS_NAME_LEN_MAX + 24];

	if (view->schedule->task_count == 0 || view->last_task.v == 0)
		return;
	snprintf(name, sizeof name, "%s" DTSS_SCHEDULE_RUN_MARK "%llu", view->schedule->name,
		 (unsigned long long)view->last_task.v);
	text_put_string(t, field->name, name);
}

#define SKIP(member) JSON_AT(struct dtss_skip, member)
#define SKIP_FLAG(flag) .kind = &kind_truth, SKIP(flags), .bit = (flag)

static const struct json_field skip_fields[] = {
	{ .name = "first", .kind = &kind_time, SKIP(first_ns), .flags = JSON_THERE },
	{ .name = "last", .kind = &kind_time, SKIP(last_ns), .flags = JSON_THERE },
	{ .name = "count", .kind = &kind_number, SKIP(count), .flags = JSON_THERE },
	{ .name = "reason", .kind = &kind_word, SKIP(reason), .flags = JSON_THERE, .words = &reasons },
	{ .name = "signal", SKIP_FLAG(DTSS_SKIP_SIGNAL), .about = "These were signals, which arrived at those times" },
	{ .name = "partial", SKIP_FLAG(DTSS_SKIP_PARTIAL), .about = "Only some of the workers skipped them" },
	{ .name = "fillable",
	  SKIP_FLAG(DTSS_SKIP_FILLABLE),
	  .about = "A backfill from first up to and including last runs them" },
};
static const struct json_shape skip_shape = { JSON_SHAPE("SkippedTimes", skip_fields, struct dtss_skip),
					      .tolerant = 1 };

static const struct json_field status_fields[] = {
	{ .name = "skipped_times",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_schedule_status, skips, skip_count),
	  .of = &skip_shape,
	  .about = "The latest 100 records of times that were skipped and have not run since, oldest first" },
	{ .name = "warnings",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_schedule_status, warnings, warning_count),
	  .of = &json_warning },
};
static const struct json_shape status_shape = { JSON_SHAPE("ScheduleStatus", status_fields,
							   struct dtss_schedule_status) };
static const struct json_field status_within[] = { { .kind = &kind_members, AT(status), .of = &status_shape } };
static const struct json_shape schedule_status = { JSON_SHAPE("ScheduleStatus", status_within, struct dtss_schedule) };

/* The member is present even if it is 0, so that a client can tell that this release keeps records. */
static void unlisted_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_schedule_view *view = base;

	if (view->skips > 0)
		text_put_number(t, field->name, view->schedule->status ? view->schedule->status->unlisted : 0);
}

static const struct json_field view_fields[] = {
	{ .kind = &kind_members, VIEW(schedule), .flags = JSON_REQUIRED, .of = &json_schedule },
	{ .name = "paused", .kind = &kind_truth, VIEW(paused), .flags = JSON_THERE },
	{ .name = "created", .kind = &kind_time, VIEW(created_ns), .about = "When the schedule was created" },
	{ .name = "next", .kind = &kind_time, VIEW(next_ns), .about = "Next scheduled time" },
	{ .name = "last", .kind = &kind_time, VIEW(last_ns), .about = "Most recent scheduled time that ran" },
	{ .name = "last_task", .kind = &kind_number, VIEW(last_task) },
	{ .name = "last_group",
	  .kind = &kind_text,
	  .write = last_group_write,
	  .about = "Group of the most recent run, if the schedule has a workflow" },
	{ .name = "runs", .kind = &kind_number, VIEW(runs), .flags = JSON_THERE },
	{ .name = "skips", .kind = &kind_number, VIEW(skips), .flags = JSON_THERE },
	{ .name = "skipped",
	  .kind = &kind_time,
	  VIEW(skipped_ns),
	  .about = "Most recent scheduled time that was skipped" },
	{ .name = "skipped_for",
	  .kind = &kind_word,
	  .write = reason_write,
	  VIEW(skipped_for),
	  .words = &reasons,
	  .about = "Why that scheduled time was skipped" },
	{ .name = "skips_unlisted",
	  .kind = &kind_number,
	  .write = unlisted_write,
	  VIEW(skips),
	  .about = "Number of skips whose records were dropped, or which an earlier release made" },
	{ .kind = &kind_members, VIEW(schedule), .of = &schedule_status },
};
const struct json_shape json_schedule_view = { JSON_SHAPE("ScheduleView", view_fields, struct dtss_schedule_view),
					       .tolerant = 1 };
