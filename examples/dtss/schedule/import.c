/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/import.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/saved.h"
#include "common/zoneinfo.h"
#include "dtss/schedule/crontab.h"
#include "dtss/schedule/schedules.h"
#include "dtss/tasks/view.h"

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
#define CRONTAB_WHEN_MAX 256         /* bytes of an expression that a schedule takes */
#define CRONTAB_PATH "/usr/bin:/bin" /* as cron has it */

static void wrong(struct import *im, size_t line, const char *reason)
{
	fprintf(stderr, "%s:%zu: %s\n", im->file, line, reason);
	im->wrong = 1;
}

/* ---- a line ---- */

static const char *variable(const struct import *im, const char *name, const char *otherwise)
{
	const char *value = json_string_value(json_object_get(im->variables, name));

	return value ? value : otherwise;
}

/* What cron gives a command, and what the lines above say. Of another user the agent there knows the home. */
static json_t *environment(const struct import *im, const struct crontab_line *line)
{
	static const char *const not_theirs[] = { "MAILTO", "MAILFROM", "CRON_TZ", "RANDOM_DELAY" };
	json_t *env = json_pack("{s:s, s:s}", "SHELL", "/bin/sh", "PATH", CRONTAB_PATH);

	if (!line->user) {
		json_object_set_new(env, "HOME", json_string(im->owner ? im->owner->pw_dir : "/"));
		json_object_set_new(env, "LOGNAME", json_string(im->owner ? im->owner->pw_name : ""));
	}
	json_object_update(env, im->variables);
	for (size_t i = 0; i < sizeof not_theirs / sizeof not_theirs[0]; i++)
		json_object_del(env, not_theirs[i]);
	return env;
}

/* Where cron runs it. Users such as nobody have a home that does not exist, and their jobs run all the same. */
static const char *home(const struct import *im, const struct crontab_line *line)
{
	const struct passwd *user = line->user ? getpwnam(line->user) : im->owner;
	int has_home = user && (access(user->pw_dir, F_OK) == 0 || errno != ENOENT);

	return variable(im, "HOME", has_home ? user->pw_dir : "/");
}

/* Through the shell that SHELL names, with what is behind '%' as its input. NULL: one of the texts is no UTF-8. */
static json_t *arguments(const struct import *im, const struct crontab_line *line)
{
	const char *shell = variable(im, "SHELL", "/bin/sh");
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
	words[count++] = line->command;
	for (size_t i = 0; i < count; i++) {
		if (json_array_append_new(argv, json_string(words[i])) != 0) {
			json_decref(argv);
			return NULL;
		}
	}
	return argv;
}

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* Returns the program of a command, as far as it can be typed as an operand without quotes. */
static const char *program_of(const char *command, int *ret_len)
{
	const char *word = command + strspn(command, "({ \t"), *slash = memrchr(word, '/', strcspn(word, " \t;|&<>()"));
	size_t len;

	word = slash ? slash + 1 : word;
	if (strspn(word, NAME_LETTERS) == 0)
		word = "job";
	len = strspn(word, NAME_LETTERS ".-");
	*ret_len = len < 64 ? (int)len : 64;
	return word;
}

/* "backup.sh-3fa2c1": its program, and a number that its host, file, user and command give. */
static void line_name(const struct import *im, const struct crontab_line *line, char *name, size_t cap)
{
	int len;
	const char *program = program_of(line->command, &len);
	unsigned again = 0;

	do {
		const char *const parts[] = { im->source, line->user ? line->user : "", line->command,
					      line->input ? line->input : "" };
		uint64_t hash = UINT64_C(0xcbf29ce484222325) + again++; /* FNV-1a (Fowler, Noll, Vo) */

		for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
			for (const char *at = parts[i]; at == parts[i] || at[-1]; at++)
				hash = (hash ^ (unsigned char)*at) * UINT64_C(0x100000001b3);
		snprintf(name, cap, "%.*s-%06x", len, program, (unsigned)(hash >> 40));
	} while (json_object_get(im->wanted, name)); /* the same command twice */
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
	if (rc == 0 && strlen(line->when) > CRONTAB_WHEN_MAX)
		rc = problem_set(&r.problem, DTSS_E_TOO_BIG, "the cron expression is longer than %d bytes",
				 CRONTAB_WHEN_MAX);
	if (rc != 0)
		wrong(im, line->number, r.problem.sentence);
	json_reader_fini(&r);
}

static void take_job(struct import *im, const struct crontab_line *line, const char *zone)
{
	char name[128], on[DTSS_TAG_LEN_MAX + 1], boot[DTSS_TAG_LEN_MAX + 8];
	json_t *task, *schedule;
	int at_boot;

	snprintf(on, sizeof on, DTSS_TAG_ON "%.*s", (int)(sizeof on - sizeof DTSS_TAG_ON),
		 im->cli->on ? im->cli->on : im->host);
	line_name(im, line, name, sizeof name);
	if (!line->user && strncmp(line->command, "root ", 5) == 0)
		say("line %zu: the command seems to start with a user name; "
		    "use --system for a crontab with a user column",
		    line->number);
	task = json_pack("{s:o, s:o, s:s, s:[s], s:{s:s}}", "argv", arguments(im, line), "env", environment(im, line),
			 "cwd", home(im, line), "tags", on, "labels", "crontab", im->source);
	if (task && line->user)
		json_object_set_new(task, "user", json_string(line->user));
	snprintf(boot, sizeof boot, SCHEDULE_BOOT "%s", on + sizeof DTSS_TAG_ON - 1); /* the agent there sends it */
	at_boot = strcmp(line->when, "@reboot") == 0;
	schedule = json_pack("{s:s, s:s, s:s, s:s, s:o}", "name", name, at_boot ? "signal" : "cron",
			     at_boot ? boot : line->when, "missed", "skip", "overlap", "allow", "task", task);
	if (!schedule) {
		wrong(im, line->number, "invalid UTF-8");
		return;
	}
	if (zone[0] && strcmp(zone, "UTC") != 0 && strcmp(zone, "Etc/UTC") != 0)
		json_object_set_new(schedule, "tz", json_string(zone));
	if (atoi(variable(im, "RANDOM_DELAY", "0")) > 0)
		json_object_set_new(schedule, "splay_ms",
				    json_integer((json_int_t)60000 * atoi(variable(im, "RANDOM_DELAY", "0"))));
	check_job(im, line, schedule);
	json_object_set_new(im->wanted, name, schedule);
	json_object_set_new(im->numbers, name, json_integer((json_int_t)line->number));
}

static void take_line(struct import *im, const struct crontab_line *line, const char *local_zone)
{
	struct problem p = { 0 };
	struct zoneinfo zone;

	if (line->kind == CRONTAB_WRONG) {
		wrong(im, line->number, line->reason);
	} else if (line->kind == CRONTAB_JOB) {
		take_job(im, line, variable(im, "CRON_TZ", local_zone));
	} else if (line->kind == CRONTAB_VARIABLE) {
		if (json_object_set_new(im->variables, line->name, json_string(line->value)) != 0)
			wrong(im, line->number, "invalid UTF-8");
		if (strcmp(line->name, "MAILTO") == 0 && line->value[0])
			printf("%zu\tleft out\tMAILTO is not supported; use dtss logs to read the output\n",
			       line->number);
		if (strcmp(line->name, "CRON_TZ") == 0 && zoneinfo_open(&zone, line->value, &p) != 0)
			wrong(im, line->number, p.sentence);
		else if (strcmp(line->name, "CRON_TZ") == 0)
			zoneinfo_close(&zone);
	}
}

/* ---- all of it ---- */

static int is_system(const struct cli *cli, const char *path)
{
	return cli->system || strcmp(path, "/etc/crontab") == 0 || strncmp(path, "/etc/cron.d/", 12) == 0;
}

/* 0, or told. */
static int read_lines(struct import *im, const char *path)
{
	struct crontab tab = { .system = is_system(im->cli, path) };
	struct crontab_line line;
	struct problem p = { 0 };
	struct zoneinfo zone;
	char *text = NULL;
	size_t len;

	if (saved_read(strcmp(im->file, "-") == 0 ? "/dev/stdin" : im->file, CRONTAB_BYTES_MAX, &text, &len, &p) != 0 ||
	    zoneinfo_open(&zone, NULL, &p) != 0) {
		say("%s", p.sentence);
		free(text);
		return -1;
	}
	tab.rest = text;
	while (crontab_next(&tab, &line))
		take_line(im, &line, zone.name);
	zoneinfo_close(&zone);
	free(text);
	if (im->wrong)
		say("nothing was imported");
	return im->wrong ? -1 : 0;
}

int command_schedule_import(struct cli *cli)
{
	struct import im = { .cli = cli, .file = cli->operands[0], .owner = getpwuid(getuid()) };
	struct stat st;
	int from_stdin = strcmp(im.file, "-") == 0 || (stat(im.file, &st) == 0 && !S_ISREG(st.st_mode)), rc = -1;
	char path[PATH_MAX] = "";

	if (cli->on && (!cli->on[0] || strlen(cli->on) > DTSS_TAG_LEN_MAX - strlen(DTSS_TAG_ON)))
		return options_refuse("dtss schedule import", "--on: expected a worker or host name of 1 to 56 bytes");
	im.variables = json_object();
	im.wanted = json_object();
	im.numbers = json_object();
	im.there = json_object();
	im.elsewhere = json_object();
	if (gethostname(im.host, sizeof im.host - 1) < 0)
		snprintf(im.host, sizeof im.host, "localhost");
	if (!from_stdin && !realpath(im.file, path))
		say("%s: %s", im.file, strerror(errno));
	else if (asprintf(&im.source, "%s:%s", cli->on ? cli->on : im.host,
			  from_stdin ? (im.owner ? im.owner->pw_name : "-") : path) < 0)
		im.source = NULL;
	else if (read_lines(&im, path) == 0)
		rc = import_apply(&im);
	free(im.source);
	json_decref(im.variables);
	json_decref(im.wanted);
	json_decref(im.numbers);
	json_decref(im.there);
	json_decref(im.elsewhere);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
