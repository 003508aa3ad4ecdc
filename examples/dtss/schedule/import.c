/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/import.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/saved.h"
#include "common/text_file.h"
#include "common/zoneinfo.h"
#include "dtss/output/warn.h"
#include "dtss/run/mistakes.h"
#include "dtss/schedule/schedules.h"
#include "dtss/workflow/reader.h"
#include "dtss/view/schedule.h"

/*
 * dtss schedule import: each line of a crontab is a schedule, and keeps cron's meaning.
 *
 *	crontab ──► lines ──► definitions ─┬─► added, changed, or as it was
 *	           all right?              └─► with --prune: what has gone is removed
 *
 * A schedule is that of a line by the label crontab of its task, which names host and file, and by its command: so a line
 * may move, and its time may change.
 */
#define CRONTAB_BYTES_MAX 1048576
#define CRONTAB_PATH "/usr/bin:/bin" /* cron's default */
#define RANDOM_DELAY_MAX 1440000

static void wrong(struct import *im, size_t line, const char *reason)
{
	output_printf(stderr, "%s:%zu: %s\n", im->file, line, reason);
	im->errors++;
}

/* ---- a line ---- */

const char *import_variable(const struct import *im, const char *name, const char *otherwise)
{
	const char *value = json_string_value(json_object_get(im->variables, name));

	return value ? value : otherwise;
}

/* Returns cron's variables and those of the lines above. For another user, the agent supplies HOME and LOGNAME. */
static json_t *environment(struct import *im, const struct crontab_line *line)
{
	static const char *const for_cron[] = { "MAILTO", "MAILFROM", "CRON_TZ", "RANDOM_DELAY" };

	if (im->env)
		return im->env;
	im->env = json_pack("{s:s, s:s}", "SHELL", "/bin/sh", "PATH", CRONTAB_PATH);
	if (!line->user) {
		json_object_set_new(im->env, "HOME", json_string(im->home));
		json_object_set_new(im->env, "LOGNAME", json_string(im->owner));
	}
	json_object_update(im->env, im->variables);
	for (size_t i = 0; i < sizeof for_cron / sizeof for_cron[0]; i++)
		json_object_del(im->env, for_cron[i]);
	return im->env;
}

/* Returns the job's directory. Users such as nobody have a home that does not exist, and their jobs run anyway. */
static const char *home(const struct import *im, const struct crontab_line *line)
{
	const struct passwd *user = line->user ? getpwnam(line->user) : NULL;
	const char *dir = user ? user->pw_dir : line->user ? "/" : im->home;

	return import_variable(im, "HOME", access(dir, F_OK) == 0 || errno != ENOENT ? dir : "/");
}

/* Through the shell that SHELL names, with what is behind '%' as its input. */
static json_t *arguments(const struct import *im, const struct crontab_line *line, const char *command)
{
	const char *shell = import_variable(im, "SHELL", "/bin/sh");
	const char *words[16] = { NULL };
	size_t count = 0;
	json_t *argv = json_array();

	if (line->input) {
		words[count++] = "/bin/sh";
		words[count++] = "-c";
		words[count++] = "printf '%s\n' \"$1\" | \"$2\" -c \"$3\"";
		words[count++] = "cron";
		words[count++] = line->input;
		words[count++] = shell;
	} else {
		words[count++] = shell;
		words[count++] = "-c";
	}
	words[count++] = command;
	for (size_t i = 0; i < count; i++) {
		if (json_array_append_new(argv, json_string(words[i])) != 0) {
			json_decref(argv);
			return NULL;
		}
	}
	return argv;
}

/* Returns the number in a name such as "backup.sh-3fa2c1". It depends on the host, the file, the user and the command. */
static unsigned name_number(const char *source, const struct crontab_line *line, json_int_t repeat)
{
	uint64_t hash = crontab_hash(CRONTAB_HASH_START + (uint64_t)repeat, source);

	hash = crontab_hash(crontab_hash(hash, line->user ? line->user : ""), line->command);
	return (unsigned)(crontab_hash(hash, line->input ? line->input : "") >> 40);
}

static void name_job(struct import *im, const struct crontab_line *line, const char *program, struct import_job *job)
{
	const char *word = line->command + strspn(line->command, "({ \t");
	char first[CRONTAB_PROGRAM_MAX], key[IMPORT_NAME_MAX];
	json_int_t repeat;
	unsigned number;

	crontab_command_name(word, strcspn(word, " \t;|&<>()"), first);
	snprintf(key, sizeof key, "%s-%06x", first, name_number(im->source, line, 0));
	repeat = json_integer_value(json_object_get(im->repeats, key));
	json_object_set_new(im->repeats, key, json_integer(repeat + 1));
	number = name_number(im->source, line, repeat);
	snprintf(job->old_name, sizeof job->old_name, "%s-%06x", first, name_number(im->resolved, line, repeat));
	json_object_set_new(job->schedule, "name", json_sprintf("%s-%06x", program, number));
}

/* What the scheduler would refuse is found here, before any line has been imported. */
static void check_job(struct import *im, const struct crontab_line *line, const json_t *schedule)
{
	struct dtss_schedule def = { .size = sizeof def };
	struct json_reader r = { 0 };
	struct dtss_problem found;
	int rc = json_read(&r, schedule, &json_schedule, &def);

	if (rc == 0 && (rc = dtss_spec_check(def.task, &found)) != 0)
		problem_of(&r.problem, rc, &found, -1);
	if (rc != 0)
		wrong(im, line->number, r.problem.sentence);
	json_reader_fini(&r);
}

/* Returns the definition without its name, or NULL. */
static json_t *define(struct import *im, const struct crontab_line *line, const char *command, const char *zone)
{
	const char *host = im->cli->on ? im->cli->on : im->host;
	json_int_t delay = strtoll(import_variable(im, "RANDOM_DELAY", "0"), NULL, 10);
	char on[DTSS_TAG_LEN_MAX + 1], boot[DTSS_TAG_LEN_MAX + 8];
	int at_boot = strcmp(line->when, "@reboot") == 0;
	json_t *task, *schedule;

	snprintf(on, sizeof on, DTSS_TAG_ON "%.*s", (int)(sizeof on - sizeof DTSS_TAG_ON), host);
	snprintf(boot, sizeof boot, SCHEDULE_BOOT "%s", on + sizeof DTSS_TAG_ON - 1); /* The agent there sends it. */
	task = json_pack("{s:o, s:O, s:s, s:[s], s:{s:s}}", "argv", arguments(im, line, command), "env",
			 environment(im, line), "cwd", home(im, line), "tags", on, "labels", "crontab", im->source);
	if (task && line->user)
		json_object_set_new(task, "user", json_string(line->user));
	schedule = json_pack("{s:s, s:s, s:s, s:o}", at_boot ? "signal" : "cron", at_boot ? boot : line->when, "missed",
			     "skip", "overlap", "allow", "task", task);
	if (zone[0] && strcmp(zone, "UTC") != 0 && strcmp(zone, "Etc/UTC") != 0)
		json_object_set_new(schedule, "tz", json_string(zone));
	if (delay > 0)
		json_object_set_new(schedule, "splay_ms", json_integer(60000 * delay));
	return schedule;
}

/* The line runs as it did under cron, so the warning gets only "allow" and never refuses it. */
static void warn_of_pipe(const struct import *im, const struct crontab_line *line)
{
	json_t *policy = json_pack("{s:O*}", "allow", json_object_get(im->cli->task, "allow"));

	(void)warn_request(policy, DTSS_WARNING_UNCHECKED_COMMAND, "line %zu: " SCRIPT_UNCHECKED_PIPE, line->number);
	json_decref(policy);
}

static void take_job(struct import *im, const struct crontab_line *line, const char *zone)
{
	int single;
	const char *typed = crontab_command_skip_flags(line->command, &single);
	char *command = strndup(typed, crontab_command_foreground(typed));
	struct import_job job = { .line = line->number, .schedule = command ? define(im, line, command, zone) : NULL };
	struct crontab_command facts;

	if (!job.schedule) {
		wrong(im, line->number,
		      "out of memory, or the path of the file or the home directory is not valid UTF-8");
		free(command);
		return;
	}
	crontab_command_inspect(command, &facts);
	if (facts.starts_dtss) {
		printf("%zu\tleft out\tthe line starts libdtss itself; keep it in the crontab\n", line->number);
		json_decref(job.schedule);
		free(command);
		return;
	}
	if (single)
		json_object_set_new(job.schedule, "overlap", json_string("skip"));
	if (strcmp(command, typed) != 0)
		say("line %zu: the final & is dropped, so that the task has the exit status of the command",
		    line->number);
	im->errors += import_check_line(im, line, command, &facts) != 0;
	im->errors += mistakes_check_programs(im->cli->task, json_object_get(job.schedule, "task"), 1) != 0;
	if (script_has_unchecked_pipe(command))
		warn_of_pipe(im, line);
	name_job(im, line, facts.program, &job);
	check_job(im, line, job.schedule);
	im->jobs[im->count++] = job;
	free(command);
}

/* Returns 0, or a negative value with the problem. */
static int check_variable(const struct import *im, const struct crontab_line *line, struct problem *p)
{
	static const char *const special[] = { "CRON_TZ", "RANDOM_DELAY", "MAILTO", "SHELL", "PATH", "HOME" };
	const char *name = line->name, *value = line->value;
	struct zoneinfo zone;

	for (size_t i = 0; i < sizeof special / sizeof special[0]; i++)
		if (strcasecmp(name, special[i]) == 0 && strcmp(name, special[i]) != 0)
			say("line %zu: %s is an ordinary variable, because names are case-sensitive; did you mean %s?",
			    line->number, name, special[i]);
	if (strcmp(name, "MAILTO") == 0 && value[0])
		printf("%zu\tleft out\tMAILTO is not supported; use dtss logs to read the output\n", line->number);
	if (strcmp(name, "RANDOM_DELAY") == 0 &&
	    (value[strspn(value, "0123456789")] || strtoll(value, NULL, 10) > RANDOM_DELAY_MAX))
		return problem_set(p, -1, "RANDOM_DELAY must be 0 to %d minutes, not \"%.32s\"", RANDOM_DELAY_MAX,
				   value);
	if (json_object_size(im->variables) >= DTSS_ENV_MAX && !json_object_get(im->variables, name))
		return problem_set(p, -1, "a crontab can set at most %d variables", DTSS_ENV_MAX);
	if (strcmp(name, "CRON_TZ") != 0)
		return 0;
	if (zoneinfo_open(&zone, value, p) != 0)
		return -1;
	zoneinfo_close(&zone);
	return 0;
}

static void take_variable(struct import *im, const struct crontab_line *line)
{
	struct problem p = { 0 };

	if (check_variable(im, line, &p) != 0)
		wrong(im, line->number, p.sentence);
	else if (json_object_set_new(im->variables, line->name, json_string(line->value)) != 0)
		wrong(im, line->number, "out of memory");
	json_decref(im->env);
	im->env = NULL;
}

/* ---- all of it ---- */

static int is_system(const struct cli *cli, const char *path)
{
	return cli->system || strcmp(path, "/etc/crontab") == 0 || strncmp(path, "/etc/cron.d/", 12) == 0;
}

/* Makes room for the jobs. Returns 0, or -1 after printing an error. */
static int reserve_jobs(struct import *im, const char *text)
{
	char *copy = strdup(text), *rest = copy;
	size_t count = 0;

	for (const char *line; (line = saved_line(&rest));)
		count += crontab_is_job(line) != 0;
	if (count > DTSS_SCHEDULES_MAX)
		say("%s has %zu jobs, but the limit is %d schedules", im->file, count, DTSS_SCHEDULES_MAX);
	else if (!copy || !(im->jobs = calloc(count + 1, sizeof *im->jobs)))
		say("out of memory");
	free(copy);
	return im->jobs ? 0 : -1;
}

/* Finds the zone of the jobs that have no CRON_TZ. If there is none, the name is empty and p has the reason. */
static void default_zone(const struct cli *cli, struct zoneinfo *zone, struct problem *p)
{
	if (zoneinfo_open(zone, cli->cron.zone, p) != 0)
		zone->name[0] = '\0';
	else if (!zone->name[0])
		problem_set(p, -1, "cannot determine the name of the local time zone");
	zoneinfo_close(zone);
}

/* Returns 0, or -1 after printing an error. */
static int take_lines(struct import *im, struct crontab *tab)
{
	struct crontab_line line;
	struct problem p = { 0 };
	struct zoneinfo zone;

	default_zone(im->cli, &zone, &p);
	if (!zone.name[0] && im->cli->cron.zone) {
		say("--tz: %s", p.sentence);
		return -1;
	}
	while (im->errors < JOBS_TOLD_MAX && crontab_next(tab, &line)) {
		if (line.kind == CRONTAB_JOB && !zone.name[0] && !import_variable(im, "CRON_TZ", NULL)) {
			say("%s; specify --tz ZONE, or set CRON_TZ in the crontab", p.sentence);
			return -1;
		}
		if (line.kind == CRONTAB_JOB)
			take_job(im, &line, import_variable(im, "CRON_TZ", zone.name));
		else if (line.kind == CRONTAB_VARIABLE)
			take_variable(im, &line);
		else if (line.kind == CRONTAB_DISABLED)
			output_printf(stdout, "%zu\tleft out\tthe line is disabled: the date in \"%s\" never occurs\n",
				      line.number, line.when);
		else if (line.kind == CRONTAB_WRONG)
			wrong(im, line.number, line.reason);
	}
	if (im->errors == JOBS_TOLD_MAX)
		say("stopped after %d errors", JOBS_TOLD_MAX);
	return im->errors > 0 ? -1 : 0;
}

/* Returns 0, or -1 after printing an error. */
static int read_lines(struct import *im, int system)
{
	struct crontab tab = { .system = system,
			       .seed = crontab_hash(CRONTAB_HASH_START, im->cli->on ? im->cli->on : im->host) };
	struct problem p = { 0 };
	char *text = NULL;
	size_t len;
	int rc;

	if (text_file_read(strcmp(im->file, "-") == 0 ? NULL : im->file, CRONTAB_BYTES_MAX, &text, &len, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	/* A failed generator must not remove every schedule. Without --source, older releases allow empty input. */
	if (strspn(text, " \t\r\n") == len && im->cli->prune && im->cli->source) {
		say("the crontab %s is empty, so nothing was removed; to remove all its schedules, import a file that "
		    "contains only a comment",
		    im->cli->source);
		free(text);
		return -1;
	}
	tab.rest = text;
	rc = reserve_jobs(im, text) == 0 ? take_lines(im, &tab) : -1;
	free(text);
	if (rc != 0)
		say("nothing was imported");
	return rc;
}

/* Returns the value of the label crontab, or NULL. The path of standard input is empty. A name replaces the path. */
static char *source_of(const struct import *im, const char *path, const char *name)
{
	const char *file = path[0] && !name ? path : im->owner[0] ? im->owner : "-";
	const char *host = im->cli->on ? im->cli->on : im->host;
	char *source;

	return asprintf(&source, "%s:%s%s%s", host, file, name ? ":" : "", name ? name : "") < 0 ? NULL : source;
}

int command_schedule_import(struct cli *cli)
{
	struct import im = { .cli = cli, .file = cli->operands[0] };
	const struct passwd *owner = getpwuid(getuid());
	struct stat st;
	int from_stdin = strcmp(im.file, "-") == 0 || (stat(im.file, &st) == 0 && !S_ISREG(st.st_mode)), rc = -1;
	char path[PATH_MAX] = "", typed[PATH_MAX] = "";

	if (cli->on && (!cli->on[0] || strlen(cli->on) > DTSS_TAG_LEN_MAX - strlen(DTSS_TAG_ON)))
		return options_refuse("dtss schedule import", "--on: expected a worker or host name of 1 to 56 bytes");
	if (cli->source && (!cli->source[0] || strlen(cli->source) > IMPORT_SOURCE_MAX ||
			    cli->source[strspn(cli->source, IMPORT_SOURCE_CHARACTERS)]))
		return options_refuse("dtss schedule import",
				      "--source %s: expected 1 to %d letters, digits, dots, hyphens or underscores",
				      cli->source, IMPORT_SOURCE_MAX);
	snprintf(im.owner, sizeof im.owner, "%s", owner ? owner->pw_name : "");
	snprintf(im.home, sizeof im.home, "%s", owner ? owner->pw_dir : "/");
	im.variables = json_object();
	im.repeats = json_object();
	if (gethostname(im.host, sizeof im.host - 1) < 0)
		snprintf(im.host, sizeof im.host, "localhost");
	if (!from_stdin && (!realpath(im.file, path) || import_typed_path(im.file, typed) != 0))
		say("%s: %s", im.file, strerror(errno));
	else if (!(im.source = source_of(&im, typed, cli->source)) ||
		 !(im.resolved = source_of(&im, path, cli->source)) || !(im.unnamed = source_of(&im, "", NULL)))
		say("out of memory");
	else if (read_lines(&im, is_system(cli, path) || is_system(cli, typed)) == 0)
		rc = import_apply(&im);
	for (size_t i = 0; i < im.count; i++)
		json_decref(im.jobs[i].schedule);
	free(im.jobs);
	free(im.source);
	free(im.resolved);
	free(im.unnamed);
	json_decref(im.variables);
	json_decref(im.env);
	json_decref(im.repeats);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
