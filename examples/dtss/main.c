/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "common/json/json_container.h"
#include "common/log.h"
#include "dtss/base/interrupt.h"
#include "dtss/base/platform.h"
#include "dtss/client/address.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/pool.h"
#include "dtss/client/prefetch.h"
#include "dtss/client/refusal.h"
#include "dtss/files/files.h"
#include "dtss/help.h"
#include "dtss/run/each.h"
#include "dtss/schedule/schedules.h"
#include "dtss/select/group.h"
#include "dtss/select/indices.h"
#include "dtss/tasks/warnings.h"
#include "dtss/view/flow.h"
#include "dtss/workflow/rehearse.h"

/* The operands are gathered in front of argv, so that options may stand behind them; but not where one is a command. */
static int parse_operands(struct cli *cli, const struct options *o, int argc, char **argv)
{
	int mixed = !strstr(cli->command->operands, "COMMAND"), at = 0, rc;

	cli->operands = argv + 1;
	for (;;) {
		rc = options_parse(o, argc - at, argv + at);
		const char *file = each_misread_file(argv + at, argc - at);

		if (file)
			return -1 - options_refuse(o->program,
						   "--each: the file %s would be read as an option; put ./ before "
						   "file names, as in ./*, and options before --each",
						   file);
		if (rc < 0)
			return rc;
		at += rc;
		if (strcmp(argv[at - 1], "--") == 0 &&
		    cli->operand_count <= 1) /* Otherwise a command has begun already. */
			(void)json_object_set_new(cli->given, "--", json_true());
		if (strcmp(argv[at - 1], "--") == 0 || at == argc)
			break;
		if (cli->command->take_name && cli->command->take_name(cli, argv + at, argc - at))
			continue;
		if (each_take(cli, argv + at - 1))
			continue;
		if (!mixed)
			break;
		cli->operands[cli->operand_count++] = argv[at];
	}
	memmove(cli->operands + cli->operand_count, argv + at, (size_t)(argc - at) * sizeof *argv);
	cli->operand_count += argc - at;
	return 0;
}

/* As options_parse(), and 0 when the command may run. */
static int parse_command(struct cli *cli, int argc, char **argv)
{
	const struct command *command = cli->command;
	struct option_def defs[COMMAND_OPTIONS_MAX];
	const struct options o = {
		.program = cli->program,
		.operands = command->operands,
		.negative_operands = command->run == command_priority || command->run == command_send,
		.summary = command->summary,
		.defs = defs,
		.count = command_options(command, defs),
		.set = option_set_once,
		.ctx = cli,
		.groups = help_groups_for(command),
		.examples = help_examples_for(command),
		.helps = command->helps,
		.advise = command->advise,
	};
	int rc;

	snprintf(cli->program, sizeof cli->program, "dtss %s", command->name);
	rc = parse_operands(cli, &o, argc, argv);
	if (rc != 0)
		return rc;
	if (json_object_get(cli->given, "each") && (!json_object_get(cli->given, "--") || cli->operand_count == 0))
		return -1 -
		       options_refuse(o.program, "--each needs -- before the command, as in --each *.log -- gzip {}");
	if (cli->operand_count < command->operands_min &&
	    !(command->flags & COMMAND_WRAPS && json_task_has_image(cli->task)))
		return -1 - options_refuse(o.program, "missing argument: expected %s", command->operands);
	if (cli->operand_count > command->operands_max)
		return -1 - options_refuse(o.program, "unexpected argument %s", cli->operands[command->operands_max]);
	return 0;
}

/* Of a command with two words, such as "cron next". 1: it is one; 0: none begins so; else as options_parse(). */
static int command_second(struct cli *cli, const char *first, const char *word)
{
	size_t len = strlen(first);
	int known = 0;

	for (size_t i = 0; i < command_count; i++) {
		const char *name = commands[i].name;

		if (strncmp(name, first, len) != 0 || name[len] != ' ')
			continue;
		if (strcmp(name + len + 1, word) == 0) {
			cli->command = &commands[i];
			return 1;
		}
		known = 1;
	}
	if (!known)
		return 0;
	if (strcmp(word, "ls") == 0 && (cli->command = command_find(first)))
		return 1; /* "workers ls" means "workers". */
	if (strcmp(word, "--help") != 0)
		return -1 - help_unknown_subcommand(first, word);
	help_subcommands(first);
	return -1;
}

/* dtss [OPTION]... COMMAND: as options_parse(), the index of the command. */
static int parse_program(struct cli *cli, int argc, char **argv)
{
	struct option_def defs[COMMAND_OPTIONS_MAX];
	char text[8192];
	struct options o = {
		.program = "dtss",
		.operands = "COMMAND",
		.summary = help_overview(text, sizeof text),
		.defs = defs,
		.count = command_options(NULL, defs),
		.set = option_set_once,
		.ctx = cli,
		.groups = help_groups_for(NULL),
		.examples = help_examples_for(NULL),
		.brief = help_brief(),
	};
	char *help[] = { argv[0], (char *)"--help", NULL };
	int at = options_parse(&o, argc, argv), second = 0;
	const char *next;

	if (at >= argc)
		return -1 - options_refuse("dtss", "no command given");
	if (at > 0 && at + 2 == argc && strcmp(argv[at + 1], "--all") == 0)
		o.brief = NULL;
	if (at > 0 && strcmp(argv[at], "help") == 0 && (at + 1 >= argc || !o.brief))
		return options_parse(&o, 2, help);
	if (at > 0 && strcmp(argv[at], "help") == 0) {
		memmove(argv + at, argv + at + 1, (size_t)(argc - at - 1) * sizeof *argv);
		argv[argc - 1] = help[1];
	}
	if (at < 0)
		return at;
	next = at + 1 < argc ? argv[at + 1] : NULL;
	if (!command_find(argv[at]) || (next && next[0] != '-')) /* "workers" is a command and also has subcommands. */
		second = command_second(cli, argv[at], next ? next : "");
	if (second != 0)
		return second > 0 ? at + 1 : second;
	cli->command = command_find(argv[at]);
	return cli->command ? at : -1 - help_unknown(argv[at]);
}

static int check_option_conflicts(const json_t *task)
{
	static const char *const not_on_failure[][2] = {
		{ "after", "--after" },         { "awaits", "--await" },
		{ "singleton", "--singleton" }, { "start_deadline_ms", "--start-deadline" },
		{ "array", "--array" },         { "run_if", "--if" },
		{ "run_unless", "--unless" },   { "after_run", "--after-run" },
	};
	const json_t *after = json_object_get(task, "after");

	for (size_t i = 0; i < sizeof not_on_failure / sizeof not_on_failure[0]; i++) {
		if (json_object_get(task, "on_failure") && json_object_get(task, not_on_failure[i][0])) {
			say("--on-failure cannot be combined with %s", not_on_failure[i][1]);
			return -1;
		}
	}
	if (task_has_files(task) && json_string_length(json_object_get(task, "cwd")) > 0) {
		say("--cwd cannot be combined with --upload or --artifact, which run the task in a fresh directory");
		return -1;
	}
	if (json_object_get(task, "give_up_ms") && !json_object_get(task, "check_every_ms") &&
	    !json_object_get(task, "after_run")) {
		say("--give-up needs --check-every or --after-run; use --timeout to limit a command");
		return -1;
	}
	for (size_t i = 0; i < json_array_size(after) && !task_is_array(task); i++) {
		const char *text = json_string_value(json_array_get(after, i));

		if (text && strncmp(text, "each:", strlen("each:")) == 0) {
			say("--after each:ID works only for arrays; add --array, or use --after ID");
			return -1;
		}
	}
	return 0;
}

/* The scheduler would refuse these too, but would name its own fields instead of the options. */
static int check_option_pairs(const struct cli *cli)
{
	static const struct {
		const char *field, *needs, *message;
	} pairs[] = {
		{ "max_active", "array", "--max-active applies only to arrays; add --array, such as --array 1-10" },
		{ "max_failed", "array", "--max-failed applies only to arrays; add --array, such as --array 1-10" },
		{ "unique", "key", "--unique needs a key; add --key KEY" },
		{ "notify_on", "notify_run", "--notify-on needs a command to run; add --notify-run" },
		{ "debounce_max_ms", "debounce",
		  "--debounce-max needs a key to debounce; add --debounce KEY=DURATION" },
		{ "entrypoint", "image", "--entrypoint applies only to containers; add --image IMAGE" },
		{ "pull", "image", "--pull applies only to containers; add --image IMAGE" },
		{ "network", "image", "--network applies only to containers; add --image IMAGE" },
		{ "volumes", "image", "--volume applies only to containers; add --image IMAGE" },
		{ "on_failure", "after_group",
		  "--on-failure needs --group NAME and --after-group NAME with the same NAME" },
	};

	if ((cli->file || cli->lines) && json_object_get(cli->task, "unique")) {
		say("--unique applies to a single task; in a file of JSON tasks, give each one \"key\" and \"unique\"");
		return -1;
	}
	if (cli->file || cli->command->flags & COMMAND_EDITS)
		return 0; /* The file or the stored schedule may have the other field. */
	if (check_option_conflicts(cli->task) != 0)
		return -1;
	if (json_object_get(cli->task, "singleton") && !json_object_get(cli->task, "name") &&
	    !cli->command->take_name) {
		say("--singleton needs a task name; add --name NAME");
		return -1;
	}
	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
		if (json_object_get(cli->task, pairs[i].field) && !json_object_get(cli->task, pairs[i].needs) &&
		    !(strcmp(pairs[i].needs, "array") == 0 && task_has_items(cli->task))) {
			const int needs_each = cli->command->flags & COMMAND_WRAPS &&
					       strcmp(pairs[i].needs, "array") == 0;

			say("%s", needs_each ? "--max-active and --max-failed need --each" : pairs[i].message);
			return -1;
		}
	}
	return 0;
}

/* Whom to ask, and how to show it. 0, or told. */
static int prepare(struct cli *cli)
{
	const char *color = getenv("NO_COLOR"), *term = getenv("TERM");
	const struct command *command = cli->command;
	const int online = !(command->flags & COMMAND_LOCAL) && !(command->is_offline && command->is_offline(cli));

	if (rehearsal_forbids(cli, online) || (online && address_find(cli) != 0))
		return -1;
	if (online) {
		schedule_select_last_run(cli);
		refusal_init(cli);
	}
	cli->terminal = isatty(STDOUT_FILENO);
	cli->colour = cli->terminal && !(color && color[0]) && !(term && strcmp(term, "dumb") == 0);
	return 0;
}

/* What was printed must have arrived. */
static int finish(struct cli *cli, int status)
{
	const char *missing = cells_missing_text();
	int lost = ferror(stdout) || fflush(stdout) != 0;

	warnings_print();
	if (lost)
		say("cannot write to standard output");
	if (missing[0])
		say("%s", missing);
	json_decref(cli->task);
	json_decref(cli->schedule);
	json_decref(cli->unset);
	json_decref(cli->set);
	json_decref(cli->given);
	for (size_t i = 0; i < sizeof cli->headers / sizeof cli->headers[0]; i++)
		curl_slist_free_all(cli->headers[i]);
	prefetch_forget();
	pool_close();
	near_close(&cli->near);
	curl_global_cleanup();
	interrupt_finish();
	return (lost || missing[0]) && status == CLI_OK ? CLI_FAILED : status;
}

static int run_command(struct cli *cli)
{
	int status = filter_mine(cli);

	if (status != CLI_OK)
		return status;
	return indices_filter(cli) == 0 ? group_run_command(cli) : CLI_FAILED;
}

static int refused_status(const struct cli *cli)
{
	return cli->command->flags & COMMAND_WRAPS ? CLI_NOT_RUN : CLI_FAILED;
}

/* Returns 1 after printing an error if the command, or one of its options, needs Linux and this is a portable build. */
static int platform_refuses(const struct cli *cli)
{
	const char *option = cli->install ? " --install" : " --start";
	const int whole_command = (cli->command->flags & COMMAND_NEEDS_LINUX) != 0;

	if (platform.is_linux_build || !(whole_command || cli->install || cli->init.start))
		return 0;
	say("dtss %s%s needs Linux, and is not part of this portable build", cli->command->name,
	    whole_command ? "" : option);
	return 1;
}

int main(int argc, char **argv)
{
	static const struct command_table table = { command_find, command_options, command_field };
	struct cli cli = { .table = &table,
			   .task = json_object(),
			   .schedule = json_object(),
			   .set = json_object(),
			   .given = json_object() };
	int status, at, rc, each = 0;

	if (!cli.task || !cli.schedule || !cli.set || !cli.given || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
		say("out of memory");
		return CLI_FAILED;
	}
	interrupt_init();
	log_open("dtss", LOG_TEXT, LOG_WARNING);
	rc = at = parse_program(&cli, argc, argv);
	if (at > 0)
		rc = parse_command(&cli, argc - at, argv + at);
	if (rc >= 0 && (platform_refuses(&cli) || (each = each_read(&cli)) < 0))
		return finish(&cli, refused_status(&cli));
	if (each == EACH_NOTHING)
		return finish(&cli, CLI_OK);
	if (rc >= 0 && check_option_pairs(&cli) != 0)
		return finish(&cli, refused_status(&cli));
	if (rc >= 0 && prepare(&cli) == 0)
		return finish(&cli, run_command(&cli));
	status = rc < 0 ? options_status(rc) : CLI_USAGE;
	if (status == CLI_USAGE && cli.command && cli.command->flags & COMMAND_WRAPS)
		status = CLI_NOT_RUN; /* 2 would look like the command's own */
	return finish(&cli, status);
}
