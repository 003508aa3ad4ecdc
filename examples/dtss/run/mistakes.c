/* SPDX-License-Identifier: MIT */
#include "dtss/run/mistakes.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/json/json_container.h"
#include "common/os/libc.h"
#include "common/rfc3339.h"
#include "common/script.h"
#include "common/text_file.h"
#include "dtss/client/refusal.h"
#include "dtss/files/files.h"
#include "dtss/view/view.h"
#include "dtss/workflow/reader.h"

#define PART_MAX 200
#define PAST_NS INT64_C(60000000000) /* A time without seconds may mean the current minute. */
#define SCRIPT_HEAD_BYTES 8192

/* Options that few other programs have, and the programs that do have them. */
#define OWN_OPTIONS                                                                                                      \
	" queue after after-group after-run on on-each each array max-active retries priority wait upload artifact mem " \
	"notify-run notify-on fair-key singleton start-deadline cron every on-signal on-file "
#define UNITS                                                                                                             \
	" ms s sec secs second seconds m min mins minute minutes h hr hrs hour hours d day days week weeks month months " \
	"k K KB KiB M mb MB MiB g G gb GB GiB T TB TiB "
#define SIMILAR_PROGRAMS                                                                                               \
	" dtss sbatch srun docker docker-compose podman kubectl helm pip pip3 celery git wget systemctl systemd-run "  \
	"flock aws az rclone snakemake playwright artisan "

static int is_listed(const char *list, const char *word, size_t len)
{
	char padded[64];

	return snprintf(padded, sizeof padded, " %.*s ", (int)len, word) < (int)sizeof padded && strstr(list, padded);
}

static const char *extension(const char *path)
{
	return strrchr(path_last_part(path), '.') ? strrchr(path, '.') : "";
}

static int is_file(const char *path, int access_mode)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, access_mode) == 0;
}

int mistakes_in_path(const char *dirs, const char *word)
{
	char path[PATH_LEN_MAX];

	for (size_t len; dirs && *dirs; dirs += len + (dirs[len] == ':')) {
		len = strcspn(dirs, ":");
		snprintf(path, sizeof path, "%.*s/%s", (int)len, dirs, word);
		if (is_file(path, X_OK))
			return 1;
	}
	return 0;
}

/* Refuses with the corrected command line, in which "..." stands for the options that were given. */
static int suggest(const struct cli *cli, uint32_t reason, const char *problem, const char *options, char **words,
		   int count)
{
	const int has_options = json_object_size(cli->given) > (json_object_get(cli->given, "--") != NULL);
	json_t *command = json_pack("{s:[]}", "argv");
	char text[PART_MAX];

	for (int i = 0; i < count; i++)
		(void)json_array_append_new(json_object_get(command, "argv"), json_string(words[i]));
	task_command(command, text, sizeof text);
	json_decref(command);
	return refuse_request(cli->task, reason, "%s; you probably meant: %s%s%s %s", problem, cli->program,
			      has_options || cli->command->flags & COMMAND_EDITS ? " ..." : "", options, text);
}

/* A path with a space may exist only on the worker, so the space must look like the start of an argument. */
static int is_shell_command(const char *word)
{
	char first[PATH_LEN_MAX];

	if (access(word, F_OK) == 0)
		return 0;
	if (strpbrk(word, "|&;<>") || strstr(word, " -") || strstr(word, " /"))
		return 1;
	if (!strchr(word, ' '))
		return 0;
	snprintf(first, sizeof first, "%.*s", (int)strcspn(word, " "), word);
	return !strchr(first, '/') || is_file(first, X_OK);
}

static int is_variable(const char *word)
{
	const size_t len = strspn(word, IDENTIFIER);

	return len > 0 && word[len] == '=' && access(word, F_OK) != 0;
}

/* The first of the words is NAME=VALUE, as it would be in a shell. */
static int suggest_env(const struct cli *cli, char **words, int count)
{
	json_t *options = json_pack("{s:[]}", "argv");
	char problem[PART_MAX], fix[PART_MAX] = " ";
	int at = 0;

	for (; at + 1 < count && is_variable(words[at]); at++) {
		(void)json_array_append_new(json_object_get(options, "argv"), json_string("--env"));
		(void)json_array_append_new(json_object_get(options, "argv"), json_string(words[at]));
	}
	(void)json_array_append_new(json_object_get(options, "argv"), json_string("--"));
	at += at + 1 < count && strcmp(words[at], "--") == 0;
	task_command(options, fix + 1, sizeof fix - 1);
	json_decref(options);
	snprintf(problem, sizeof problem, "\"%.64s\" is run as the program, because no shell reads the command",
		 words[0]);
	return suggest(cli, REFUSE_ALWAYS, problem, fix, words + at, count - at);
}

/* Returns 1 for a word such as 30 or 30m, but not for a program such as 7z. */
static int is_amount(const char *word)
{
	const char *unit = word + strspn(word, "0123456789.");

	return unit > word && (!*unit || is_listed(UNITS, unit, strlen(unit)));
}

static int has_option_value(const struct cli *cli)
{
	const char *option;
	json_t *value;

	json_object_foreach (cli->given, option, value)
		if (json_string_length(value) > 0)
			return 1;
	return 0;
}

static int is_in_task_path(const json_t *task, const char *word)
{
	return mistakes_in_path(task_text(json_object_get(task, "env"), "PATH"), word) ||
	       mistakes_in_path(getenv("PATH"), word);
}

/* In "--timeout 2 h" or "--tag a b -- make", the rest of an option's value is the first word of the command. */
static int check_stray(const struct cli *cli, const char *word, int has_dashes)
{
	const char *option;
	json_t *value;

	if (json_task_has_image(cli->task) || strchr(word, '/') || is_in_task_path(cli->task, word))
		return 0;
	json_object_foreach (is_listed(UNITS, word, strlen(word)) ? cli->given : NULL, option, value) {
		const char *number = task_text(cli->given, option);
		const struct json_field *field = cli->table->field(cli, option, &value);

		if (field && number[0] && !number[strspn(number, "0123456789")] &&
		    is_listed(" DURATION SIZE ", field->option.value, strlen(field->option.value)))
			return refuse_request(
				cli->task, DTSS_WARNING_MISPLACED_ARGUMENT,
				"--%s %s: \"%s\" is run as the program; write the unit without a space, as in 2h, 1d or 8G",
				option, number, word);
	}
	if (!has_option_value(cli) || (!has_dashes && !is_amount(word) && !strchr(word, '=')))
		return 0;
	return refuse_request(
		cli->task, DTSS_WARNING_MISPLACED_ARGUMENT,
		"\"%.64s\" is run as the program; an option takes one word, so quote its value or repeat the option, "
		"and put -- before the command",
		word);
}

/* After the shell has expanded --upload *.dat, the second file is the first word of the command. */
static int check_pattern(const struct cli *cli, char **words, int count, int end)
{
	const char *option = json_object_get(cli->task, "uploads") ? "upload" : "artifact";
	const char *name = path_last_part(words[0]);
	char problem[PART_MAX], fix[PART_MAX];

	if (!json_object_get(cli->given, option) || end == count || access(words[0], F_OK) != 0 ||
	    (name != words[0] && is_file(words[0], X_OK)))
		return check_stray(cli, words[0], end < count);
	snprintf(problem, sizeof problem, "--%s takes one path, so %.64s is run as the program", option, words[0]);
	snprintf(fix, sizeof fix, " --%s '%.*s*%s' --", option, (int)(name - words[0]), words[0], extension(name));
	return suggest(cli, DTSS_WARNING_MISPLACED_ARGUMENT, problem, fix, words + end + 1, count - end - 1);
}

static int is_similar_program(const char *word)
{
	return is_listed(SIMILAR_PROGRAMS, path_last_part(word), strlen(path_last_part(word)));
}

/* A similar program takes the rest of the words, also after a wrapper such as nice or ssh. */
static int check_late_option(const struct cli *cli, char **words, int count, int end)
{
	const char *program = path_last_part(words[0]);
	struct option_def defs[COMMAND_OPTIONS_MAX];
	const size_t def_count = cli->table->options(cli->command, defs);
	char problem[PART_MAX], fix[PART_MAX];

	for (int i = 1; i < end && !is_similar_program(words[i - 1]); i++) {
		const size_t len = strncmp(words[i], "--", 2) == 0 ? strcspn(words[i] + 2, "=") : 0;

		for (size_t k = 0; len > 0 && is_listed(OWN_OPTIONS, words[i] + 2, len) && k < def_count; k++) {
			const int has_value = defs[k].value && !words[i][2 + len] && i + 1 < count;

			if (strlen(defs[k].name) != len || strncmp(defs[k].name, words[i] + 2, len) != 0 ||
			    json_object_get(cli->given, defs[k].name))
				continue;
			snprintf(problem, sizeof problem,
				 "--%s follows the command, so it goes to %.40s (for that, put -- before the command)",
				 defs[k].name, program);
			snprintf(fix, sizeof fix, " %s%s%s%s --", words[i], has_value ? " " : "",
				 has_value ? words[i + 1] : "", i + has_value + 1 < count ? " ..." : "");
			return suggest(cli, DTSS_WARNING_MISPLACED_ARGUMENT, problem, fix, words, i);
		}
	}
	return 0;
}

/* Slurm reads directives only before the first command. Later ones may belong to a script that this one writes. */
static int has_directives(const char *text)
{
	for (const char *line = text; *line == '#'; line += strspn(line, " \t\r\n")) {
		if (strncmp(line, "#SBATCH", strlen("#SBATCH")) == 0 && strspn(line + strlen("#SBATCH"), " \t") > 0)
			return 1;
		line += strcspn(line, "\n");
	}
	return 0;
}

static int check_directives(const struct cli *cli, char **words, int count)
{
	const char *script =
		words[count > 1 && is_listed(" sh bash ", path_last_part(words[0]), strlen(path_last_part(words[0])))];
	FILE *file = is_file(script, R_OK) ? fopen(script, "re") : NULL;
	char head[SCRIPT_HEAD_BYTES] = "";
	const char *start;

	if (!file)
		return 0;
	(void)!fread(head, 1, sizeof head - 1, file);
	(void)fclose(file);
	start = head + byte_order_mark_len(head, sizeof head);
	if (!has_directives(start + strspn(start, "\r\n")))
		return 0;
	return refuse_request(
		cli->task, DTSS_WARNING_IGNORED_DIRECTIVE,
		"the #SBATCH lines of %.80s would be ignored; to apply them, submit it with the sbatch in "
		"PREFIX/lib/dtss/slurm; see dtss-slurm(1)",
		script);
}

/* GNU parallel itself may be the command, also after a wrapper such as nice. */
static int has_parallel_items(char **words, int count)
{
	for (int i = 0; i < count && !strstr(path_last_part(words[i]), "parallel"); i++)
		if (is_listed(" ::: :::: ", words[i], strlen(words[i])))
			return 1;
	return 0;
}

static int is_workflow_file(const char *word)
{
	const char *type = extension(word);

	return is_listed(" .yaml .yml ", type, strlen(type)) && !is_file(word, X_OK);
}

static int matches_files(const char *pattern)
{
	glob_t found = { 0 };
	const int matches = glob(pattern, GLOB_NOSORT, NULL, &found) == 0;

	globfree(&found);
	return matches;
}

/* A shell also passes on an unquoted pattern that matches nothing. That is harmless, unless a schedule repeats the command. */
static int check_unexpanded(const struct cli *cli, char **words, int count)
{
	const json_t *argv = json_object_get(cli->task, "argv");
	const int is_schedule = strncmp(cli->command->name, "schedule ", strlen("schedule ")) == 0;

	for (size_t i = 1; i < (size_t)count; i++) {
		const int is_pattern = habits_is_wildcard(argv, i) && (is_schedule || matches_files(words[i]));

		if ((is_pattern || habits_is_substitution(argv, i)) && access(words[i], F_OK) != 0)
			return refuse_request(cli->task, DTSS_WARNING_LITERAL_VALUE,
					      HABITS_UNEXPANDED
					      "quote the whole command instead, as in: sh -c '%.40s ...'",
					      words[i], words[0]);
	}
	return 0;
}

int mistakes_check(const struct cli *cli, char **words, int count)
{
	/* In a container, the words may be the arguments of an entrypoint. */
	const int is_program = !json_task_has_image(cli->task);
	int64_t start_ns;
	int end = 0;

	if (json_object_get(cli->given, "at") && rfc3339_parse(task_text(cli->task, "not_before"), &start_ns) == 0 &&
	    start_ns < dtss_now().wall_ns - PAST_NS &&
	    refuse_request(cli->task, DTSS_WARNING_LITERAL_VALUE,
			   "--at %s is in the past, so the task would start now; correct the time, or omit --at",
			   task_text(cli->given, "at")) != 0)
		return -1;
	if (is_program && words[0][0] == '-')
		return refuse_request(cli->task, REFUSE_ALWAYS,
				      "\"%.64s\" is taken as the name of a program; put options before --", words[0]);
	if (is_program && count > 1 && is_variable(words[0]))
		return suggest_env(cli, words, count);
	if (is_program && is_shell_command(words[0]) && json_object_get(cli->given, "each"))
		return refuse_request(
			cli->task, DTSS_WARNING_SHELL_SYNTAX,
			"no shell reads the command, so all of it is taken as the name of a program; "
			"use a shell and write \"$1\" for the item, as in: bash -eo pipefail -c 'sort \"$1\" | uniq'");
	if (is_program && is_shell_command(words[0]))
		return suggest(cli, DTSS_WARNING_SHELL_SYNTAX,
			       "no shell reads the command, so all of it is taken as "
			       "the name of a program",
			       strpbrk(words[0], "|;") ? " -- bash -eo pipefail -c" : " -- sh -c", words, 1);
	if (is_program && is_workflow_file(words[0]) && count == 1)
		return refuse_request(cli->task, DTSS_WARNING_MISPLACED_ARGUMENT,
				      "%.64s is run as a program, not as a workflow; you probably meant: %s%s -f %s",
				      words[0],
				      cli->command->flags & COMMAND_WRAPS ? "dtss submit --wait" : cli->program,
				      strchr(cli->command->name, ' ') ? " ..." : "", words[0]);
	if (has_parallel_items(words, count) &&
	    refuse_request(cli->task, DTSS_WARNING_MISPLACED_ARGUMENT,
			   "::: is passed to the command as an ordinary argument; to run a command for each item, "
			   "use dtss %s --each ITEM... -- COMMAND",
			   cli->command->flags & COMMAND_WRAPS ? "run" : "submit") != 0)
		return -1;
	while (end < count && strcmp(words[end], "--") != 0)
		end++;
	if (!json_object_get(cli->given, "--") &&
	    (check_pattern(cli, words, count, end) != 0 || check_late_option(cli, words, count, end) != 0))
		return -1;
	return check_unexpanded(cli, words, count) != 0 ? -1 : check_directives(cli, words, count);
}

/* Returns the directory in which the task runs, or NULL if this machine cannot see it. */
static const char *visible_directory(const json_t *task)
{
	const json_t *cwd = json_object_get(task, "cwd"), *tag;
	const char *dir = task_text(task, cwd ? "cwd" : "here");
	char on[sizeof DTSS_TAG_ON + DTSS_NAME_LEN_MAX] = DTSS_TAG_ON;
	size_t i;

	(void)gethostname(on + strlen(on), DTSS_NAME_LEN_MAX);
	json_array_foreach (cwd ? json_object_get(task, "tags") : NULL, i, tag)
		if (strncmp(json_string_value(tag), on, strlen(DTSS_TAG_ON)) == 0 &&
		    strcmp(json_string_value(tag), on) != 0)
			return NULL;
	return json_task_has_image(task) || json_object_get(task, "uploads") || access(dir, X_OK) != 0 ? NULL : dir;
}

static int refuse_missing(const json_t *policy, const char *subject, const char *command, const char *dir)
{
	return refuse_request(policy, DTSS_WARNING_MISPLACED_ARGUMENT,
			      "%s \"%.80s\" will run in %.180s, where its program does not exist; "
			      "correct the name, or use an absolute path",
			      subject, command, dir);
}

/* Only the first command counts, because it may create the programs of the others. */
static int check_script(const json_t *policy, const char *subject, const char *script, const char *dir)
{
	char first[PATH_LEN_MAX];

	snprintf(first, sizeof first, "%.*s", (int)strcspn(script, ";&|(\n"), script);
	return script_lacks_program(dir, first) ? refuse_missing(policy, subject, first, dir) : 0;
}

int mistakes_check_programs(const json_t *policy, const json_t *task, int checks_command)
{
	const json_t *argv = json_object_get(task, "argv");
	const char *dir = visible_directory(task), *program = json_string_value(json_array_get(argv, 0));
	const size_t count = json_array_size(argv);
	char path[PATH_LEN_MAX];

	if (dir && check_script(policy, "the notification", task_text(task, "notify_run"), dir) != 0)
		return -1;
	if (!dir || !checks_command || !program || task_has_files(task))
		return 0;
	if (is_listed(" sh bash ", path_last_part(program), strlen(path_last_part(program))) &&
	    json_lists(task, "argv", "-c") &&
	    (count == 3 || json_object_get(json_object_get(task, "labels"), "crontab")))
		return check_script(policy, "the command", json_string_value(json_array_get(argv, count - 1)), dir);
	if (program[0] != '/' && strchr(program, '/') && !is_shell_command(program) &&
	    snprintf(path, sizeof path, "%s/%s", dir, program) < (int)sizeof path && access(path, F_OK) != 0 &&
	    errno == ENOENT)
		return refuse_missing(policy, "the command", program, dir);
	return 0;
}
