/* SPDX-License-Identifier: MIT */
#include "dtss/cli.h"

#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include "dtss/tasks/filter.h"

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

const struct command commands[] = {
	{ "run", "[--] COMMAND [ARGUMENT]...", "Runs a command on a worker, as if it ran here.", 1, INT_MAX,
	  command_run },
	{ "submit", "[--] COMMAND [ARGUMENT]...", "Submits a command, or tasks from a file, and prints their ids.", 0,
	  INT_MAX, command_submit },
	{ "ls", "", "Lists tasks, the newest last; an array is one of them.", 0, 0, command_ls },
	{ "show", "[ID]...", "Prints all that is known of a task.", 0, INT_MAX, command_show },
	{ "logs", "[ID]...", "Prints what tasks wrote.", 0, INT_MAX, command_logs },
	{ "result", "ID", "Prints what a task has left for others.", 1, 1, command_result },
	{ "step", "NAME -- CMD [ARGUMENT]...", "In a task: runs a command unless an earlier attempt has.", 2, INT_MAX,
	  command_step },
	{ "wait", "[ID]...", "Waits until tasks have ended; 0 if all succeeded.", 0, INT_MAX, command_wait },
	{ "why", "[ID]...", "Says why a task does not run, or did not after an event.", 0, INT_MAX, command_why },
	{ "cancel", "[ID]...", "Cancels tasks.", 0, INT_MAX, command_task_verb },
	{ "retry", "[ID]...", "Does tasks again that have ended, and prints the new ids.", 0, INT_MAX,
	  command_task_verb },
	{ "hold", "[ID]...", "Keeps tasks from being given to a worker.", 0, INT_MAX, command_task_verb },
	{ "release", "[ID]...", "Ends a hold.", 0, INT_MAX, command_task_verb },
	{ "rm", "[ID]...", "Removes tasks that have ended, with their output.", 0, INT_MAX, command_task_verb },
	{ "workers", "", "Lists the workers.", 0, 0, command_workers },
	{ "drain", "WORKER...", "Gives workers no new work; what runs there may finish.", 1, INT_MAX,
	  command_worker_verb },
	{ "cordon", "WORKER...", "Keeps new work away from workers.", 1, INT_MAX, command_worker_verb },
	{ "uncordon", "WORKER...", "Ends drain and cordon.", 1, INT_MAX, command_worker_verb },
	{ "stats", "", "Prints the scheduler's numbers.", 0, 0, command_stats },
	{ "cron next", "EXPRESSION", "Prints when it is time by an expression as cron has it.", 1, INT_MAX,
	  command_cron },
	{ "schedule add", "[--] COMMAND [ARGUMENT]...",
	  "Runs a command whenever it is time.\n"
	  "A name may stand first: dtss schedule add NAME --every 5s -- COMMAND",
	  1, INT_MAX, command_schedule_add },
	{ "schedule edit", "NAME [-- CMD [ARGUMENT]...]",
	  "Changes a schedule; what is not said stays as it is.\n"
	  "An empty value, as in --timeout '', takes a setting away.",
	  1, INT_MAX, command_schedule_edit },
	{ "schedule ls", "", "Lists the schedules.", 0, 0, command_schedule_ls },
	{ "schedule show", "NAME...", "Prints all that is known of a schedule.", 1, INT_MAX, command_schedule_show },
	{ "schedule pause", "NAME...", "Skips whatever is due, until dtss schedule resume.", 1, INT_MAX,
	  command_schedule_verb },
	{ "schedule resume", "NAME...", "Ends a pause.", 1, INT_MAX, command_schedule_verb },
	{ "schedule fire", "NAME...", "Runs it now, and prints the id of its task.", 1, INT_MAX,
	  command_schedule_verb },
	{ "schedule rm", "NAME...", "Ends a schedule; its tasks stay.", 1, INT_MAX, command_schedule_verb },
	{ "schedule backfill", "NAME", "Runs it for each time of a span that is over.", 1, 1,
	  command_schedule_backfill },
	{ "schedule import", "FILE",
	  "Makes schedules of the lines of a crontab; - is stdin.\nCron itself still runs these lines until they are taken out of the crontab.",
	  1, 1, command_schedule_import },
	{ "outbox", "FILE",
	  "Takes over tasks that an application submits in transactions of its own.\n"
	  "FILE is its SQLite database; the line that is printed makes the table there.",
	  1, 1, command_outbox },
	{ "signal", "NAME [PAYLOAD]", "Runs the schedules and tasks that wait for this signal.", 1, 2, command_signal },
	{ "graph", "FILE|GROUP|ID", "Draws a workflow: its tasks, whom they wait for, and how they stand.", 1, 1,
	  command_graph },
	{ "rehearse", "", "Runs a workflow here again and again, and kills each of its parts once.", 0, 0,
	  command_rehearse },
	{ "group ls", "", "Lists the groups, and how their tasks stand.", 0, 0, command_group_ls },
	{ "group close", "GROUP...", "Says that no more tasks come: it ends when those in it have.", 1, INT_MAX,
	  command_group_close },
	{ "states", "", "Prints the states of a task and what may follow each.", 0, 0, command_states },
	{ "up", "", "Starts a scheduler and an agent of your own, in the background.", 0, 0, command_up },
	{ "down", "", "Ends them; what waits stays for the next dtss up.", 0, 0, command_down },
};
const size_t command_count = LENGTH(commands);

/* Which commands take an option; "*": every one, and dtss itself. Those that describe a task are in the table of its fields. */
static const struct {
	struct option_def def;
	const char *commands;
} options[] = {
	{ { "name", "NAME", "tasks of that name" }, FILTER_COMMANDS },
	{ { "queue", "QUEUE", "tasks of that queue" }, FILTER_COMMANDS },
	{ { "label", "NAME[=VALUE]", "tasks with that label" }, FILTER_COMMANDS },
	{ { "state", "STATE,STATE", "tasks in one of these states" }, FILTER_COMMANDS },
	{ { "cause", "CAUSE,CAUSE", "tasks that are there for one of these reasons" }, FILTER_COMMANDS },
	{ { "worker", "WORKER", "tasks that were given to that worker" }, FILTER_COMMANDS },
	{ { "array", "ID", "the indices of that array" }, FILTER_COMMANDS },
	{ { "group", "GROUP", "tasks of that group" }, FILTER_COMMANDS },
	{ { "since", "TIME", "tasks that ended then or later: a time, or so long ago (12h)" }, FILTER_COMMANDS },
	{ { "until", "TIME", "tasks that ended before, likewise" }, FILTER_COMMANDS },
	{ { "retried", NULL, "also what failed and was retried" }, "ls rm" },
	{ { "indices", NULL, "also each index of an array, as a task of its own" }, "ls" },
	{ { "all", NULL, "all tasks" }, FILTER_VERBS },
	{ { "dry-run", NULL, "only say how many those are" }, FILTER_VERBS },
	{ { "yes", NULL, "do not ask first, as is done on a terminal (-y)" }, "cancel rm" },
	{ { "limit", "NUMBER", "at most so many (on a terminal 100, else all)" }, "ls" },
	{ { "sort", "COLUMN,COLUMN", "by these; -COLUMN: the greatest first" }, "ls" },
	{ { "columns", "COLUMN,COLUMN", "show these" }, "ls" },
	{ { "jsonl", NULL, "print each task as a line of JSON" }, "ls" },
	{ { "file", "FILE",
	    "a workflow, see dtss_workflow(5); or tasks in JSON: one, an array, or one a line; - is stdin (-f)" },
	  "submit" },
	{ { "set", "NAME=VALUE", "a value of the workflow in the file; may be repeated" }, "submit graph rehearse" },
	{ { "file", "FILE", "the workflow, see dtss_workflow(5) (-f)" }, "rehearse" },
	{ { "check", "COMMAND", "for the shell: it fails when what came of it is wrong" }, "rehearse" },
	{ { "lines", "FILE", "a command for the shell in each line; - is stdin" }, "submit" },
	{ { "wait", NULL, "until all have ended, as dtss wait does" }, "submit" },
	{ { "wait", NULL, "until it has ended" }, "result" },
	{ { "keep", NULL, "record what it prints, up to 4 KiB, and print that again" }, "step" },
	{ { "on-each", "TAG", "once on each worker that has this tag, and is there" }, "submit" },
	{ { "no-input", NULL, "it reads nothing (-n)" }, "run" },
	{ { "no-env", NULL, "it has its worker's environment, also where this one could be had" }, "run submit" },
	{ { "follow", NULL, "until it ends, as it is written (-f)" }, "logs" },
	{ { "attempt", "NUMBER", "of that attempt (the last)" }, "logs" },
	{ { "tail", "NUMBER", "only the last lines, so many" }, "logs" },
	{ { "stderr", NULL, "what it wrote to stderr (stdout)" }, "logs" },
	{ { "at", "EVENT", "as it was after the event of that number" }, "why" },
	{ { "number", "NUMBER", "so many times (5) (-n)" }, "cron.next" },
	{ { "tz", "ZONE", "by its clocks (this machine's)" }, "cron.next" },
	{ { "from", "TIME", "after that (now)" }, "cron.next" },
	{ { "dst-gap", "RULE", "what clocks skip: run_at_transition or skip (run_at_transition)" }, "cron.next" },
	{ { "dst-fold", "RULE", "what comes twice: first, second or both (first)" }, "cron.next" },
	{ { "from", "TIME", "the beginning, such as '2027-01-05 03:00'" }, "schedule.backfill" },
	{ { "to", "TIME", "the end, which is not within (now)" }, "schedule.backfill" },
	{ { "dry-run", NULL, "only say what would be done" }, "schedule.backfill schedule.import" },
	{ { "key", "KEY", "sent again with the same key, it does nothing" }, "signal" },
	{ { "prune", NULL, "remove what has gone from the file" }, "schedule.import" },
	{ { "system", NULL, "a column of users stands before the commands, as in /etc/crontab" }, "schedule.import" },
	{ { "on", "WORKER", "they run there (on this machine)" }, "schedule.import" },
	{ { "dot", NULL, "as a drawing for dot(1)" }, "states graph" },
	{ { "slots", "NUMBER", "tasks at a time (the number of CPUs)" }, "up" },
	{ { "tags", "TAG,TAG", "what this machine has; tasks may ask for tags (none)" }, "up" },
	{ { "resource", "NAME=AMOUNT", "what tasks may ask for, such as gpu=2" }, "up" },
	{ { "users", "NAME,NAME", "of root: whom tasks may name with --user" }, "up" },
	{ { "listen", "HOST:PORT", "where the scheduler serves (127.0.0.1:8080, or the next free port)" }, "up" },
	{ { "config", "FILE", "its settings, see dtssd.conf(5)" }, "up" },
	{ { "defaults", NULL, "forget what was said here in earlier calls, which else holds" }, "up" },
	{ { "json", NULL, "print what the API says" },
	  "submit ls show wait why cancel retry hold release rm workers drain cordon uncordon stats schedule.add schedule.edit schedule.ls "
	  "schedule.show schedule.pause schedule.resume schedule.fire schedule.rm signal group.ls group.close" },
	{ { "url", "URL", "the scheduler ($DTSS_URL, or http://127.0.0.1:8080)" }, "*" },
	{ { "path", "FILE", "instead: a store that programs share, or dtss://HOST:PORT ($DTSS_PATH)" }, "*" },
	{ { "token-file", "FILE", "whose first line to show it ($DTSS_TOKEN)" }, "*" },
};

const struct command *command_find(const char *name)
{
	for (size_t i = 0; i < command_count; i++)
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
	return NULL;
}

/* 1: one of the words is the name, in which a dot stands for a blank. */
static int words_have(const char *words, const char *command)
{
	char name[32];
	size_t len = (size_t)snprintf(name, sizeof name, "%s", command);

	if (strchr(name, ' '))
		*strchr(name, ' ') = '.';

	for (const char *at = words; (at = strstr(at, name)); at += len)
		if ((at == words || at[-1] == ' ') && (at[len] == '\0' || at[len] == ' '))
			return 1;
	return 0;
}

/* Whose options are those of an object that it describes. */
#define SCHEDULED "schedule.add schedule.edit"
static const struct described {
	const char *commands;
	const struct json_shape *shape;
	size_t object; /* in struct cli */
	const char *without;
} described[] = {
	{ "run", &json_task, offsetof(struct cli, task), "array max-active max-failed" },
	{ "submit", &json_task, offsetof(struct cli, task), "" },
	{ "run submit", &json_task_asked, offsetof(struct cli, task), "" },
	{ SCHEDULED, &json_schedule, offsetof(struct cli, schedule), "" },
	{ SCHEDULED, &json_schedule_asked, offsetof(struct cli, schedule), "" },
	{ SCHEDULED, &json_task, offsetof(struct cli, task), "key not-before after hold" }, /* of one alone */
	{ SCHEDULED, &json_task_asked, offsetof(struct cli, task), "at in" },
};

/* The option of such an object after that of last, or the first; NULL: there is none. */
static const struct json_field *field_option(const struct command *command, const struct json_field *last,
					     const struct described **ret_where)
{
	int passed = !last;

	for (const struct described *d = described; command && d < described + LENGTH(described); d++) {
		if (!words_have(d->commands, command->name))
			continue;
		for (const struct json_field *field = d->shape->fields; field < d->shape->fields + d->shape->count;
		     field++) {
			if (passed && field->option.name && !words_have(d->without, field->option.name)) {
				*ret_where = d;
				return field;
			}
			passed |= field == last;
		}
	}
	return NULL;
}

size_t command_options(const struct command *command, struct option_def defs[COMMAND_OPTIONS_MAX])
{
	const struct json_field *field = NULL;
	const struct described *where;
	size_t count = 0;

	while ((field = field_option(command, field, &where)))
		defs[count++] = field->option;
	for (size_t i = 0; i < LENGTH(options); i++)
		if (options[i].commands[0] == '*' || (command && words_have(options[i].commands, command->name)))
			defs[count++] = options[i].def;
	return count;
}

const struct json_field *command_field(struct cli *cli, const char *option, json_t **ret_object)
{
	const struct json_field *field = NULL;
	const struct described *where;

	while ((field = field_option(cli->command, field, &where)))
		if (strcmp(field->option.name, option) == 0) {
			memcpy(ret_object, (char *)cli + where->object, sizeof *ret_object);
			break;
		}
	return field;
}
