/* SPDX-License-Identifier: MIT */
#include "dtss/help.h"

#include <stdio.h>
#include <string.h>
#include "common/nearest.h"
#include "common/task_filters.h"
#include "dtss/base/platform.h"

#define WORD_MAX 32

/* This text and the next prompt must fit in 24 lines of 80 columns. */
const char *help_brief(void)
{
	static const char with_up[] = "Run commands now, later or on a schedule. Try: dtss up && dtss run -- uname -a\n"
				      "\n"
				      "  up, down       Start or stop your scheduler (up --install: also at boot)\n";
	static const char without_up[] = "Manage the tasks of a store or a scheduler. Try: dtss --path jobs.db ls\n"
					 "The commands up, down and rehearse need Linux.\n"
					 "\n";
	static const char common[] = "  run            Run a command and stream its output\n"
				     "  submit         Queue a command or a workflow (--each: one task per item)\n"
				     "  schedule       Run a command regularly (schedule add, ls, edit, rm)\n"
				     "\n"
				     "  ls, errors     List tasks, or count the failed ones by error\n"
				     "  logs           Print a task's output\n"
				     "  show           Show a task's details\n"
				     "  why            Explain why a task is waiting, or why it failed\n"
				     "  wait           Wait for tasks to finish\n"
				     "  top, ui        Watch the tasks and workers, here or in a browser\n"
				     "\n"
				     "  cancel         Cancel tasks\n"
				     "  retry          Run finished tasks again\n"
				     "  hold, release  Keep waiting tasks from starting, or let them start\n"
				     "  priority       Change the priority of waiting tasks\n"
				     "  rm             Remove finished tasks\n"
				     "\n"
				     "Use \"dtss help COMMAND\" for the examples and options of a command,\n"
				     "and \"dtss help --all\" for all commands and the connection options.\n";
	static char text[sizeof with_up + sizeof without_up + sizeof common];

	snprintf(text, sizeof text, "usage: dtss [OPTION]... COMMAND\n%s%s",
		 platform.is_linux_build ? with_up : without_up, common);
	return text;
}

/* ---- commands by topic ---- */

static const struct {
	const char *title;
	const char *commands; /* in display order; "schedule" stands for all of its subcommands */
} topics[] = {
	{ "Run", "run submit wait step progress outbox" },
	{ "Inspect", "ls errors show logs result artifacts why eta events top ui states" },
	{ "Control", "cancel retry mark hold release promote priority timeout send rm" },
	{ "Limits", "queue limit" },
	{ "Schedules", "schedule apply cron signal" },
	{ "Workflows", "runs rerun graph rehearse group workflow" },
	{ "Cluster", "up down workers drain cordon uncordon stats usage what-if cluster cell" },
	{ "Security", "token audit" },
	{ "Backups", "store" },
};

/* Copies the next word of a list and advances the list. Returns 0 at its end. */
static int next_word(const char **list, char word[WORD_MAX])
{
	size_t len = strcspn(*list, " ");

	snprintf(word, WORD_MAX, "%.*s", (int)len, *list);
	*list += len + strspn(*list + len, " ");
	return len > 0;
}

static int starts_with_word(const char *name, const char *word)
{
	return strcspn(name, " ") == strlen(word) && strncmp(name, word, strlen(word)) == 0;
}

static void list_commands(FILE *out, const char *first)
{
	for (const struct command *c = commands; c < commands + command_count; c++)
		if (starts_with_word(c->name, first))
			fprintf(out, "  %-18s %.*s\n", c->name, (int)strcspn(c->summary, "\n"), c->summary);
}

const char *help_overview(char *text, size_t cap)
{
	static const char purpose[] = "Run commands on the workers of a dtssd scheduler.";
	FILE *out = fmemopen(text, cap, "w");
	char word[WORD_MAX];

	if (!out)
		return purpose;
	fprintf(out, "%s\n", purpose);
	for (size_t i = 0; i < LENGTH(topics); i++) {
		fprintf(out, "\n%s:\n", topics[i].title);
		for (const char *list = topics[i].commands; next_word(&list, word);)
			list_commands(out, word);
	}
	fputs("\nUse \"dtss help COMMAND\" to see the options and examples of a command.", out);
	(void)fclose(out);
	text[cap - 1] = '\0';
	return text;
}

void help_subcommands(const char *first)
{
	printf("usage: dtss %s SUBCOMMAND\n\n", first);
	list_commands(stdout, first);
	printf("\nUse \"dtss help %s SUBCOMMAND\" to see the options and examples of a subcommand.\n", first);
}

/* ---- options by purpose ---- */

#define CONNECTION "url server path token-file ca client-cert client-key"

const struct option_group help_task_groups[] = {
	{ "Common options", "cron every name each max-active at retries timeout cpus mem wait" },
	{ "Triggers", "on-signal on-file" },
	{ "Calendar", "tz begin end except splay dst-gap dst-fold" },
	{ "Catch-up and overlap", "missed missed-max missed-within overlap max-active-runs" },
	{ "Tasks from a file", "file lines set" },
	{ "Identification", "key unique queue group label header owner" },
	{ "Process environment", "shared anywhere cwd env secret no-env user owner-rights no-input output-max" },
	{ "Files", "upload artifact force" },
	{ "Container", "image entrypoint pull network volume" },
	{ "Placement and resources", "on on-each tag prefer-tag avoid-tag gpus resource priority" },
	{ "Limits and fair share", "concurrency rate debounce debounce-max fair-key" },
	{ "Start conditions", "in not-before after after-group on-failure await singleton hold start-deadline" },
	{ "Control flow", "if unless allow-failure check-every after-run give-up" },
	{ "Interruptions", "no-requeue detach" },
	{ "Arrays", "array max-failed" },
	{ "Notification", "notify-run notify-on expect" },
	{ "Warnings", "strict allow" },
	{ "Output", "dry-run json" },
	{ "Connection", CONNECTION },
	{ NULL, NULL },
};

/* A filter that no group names comes last among the filters. */
#define FILTER(parameter, reader, about, option) FILTER_##option
#define FILTER_OPTION(name, value, help) " " name
#define FILTER_NO_OPTION

static const struct option_group filter_groups[] = {
	{ "Common options", "follow tail stderr all state name since limit" },
	{ "Filters (a task must match all that you give)",
	  "search key queue label group owner mine worker array cause warnings until" TASK_FILTERS(FILTER)
		  TASK_FILTERS_FINISHED(FILTER) },
	{ "Selection", "retried indices cell" },
	{ "Changes (default: as in the original task)", "set set-args steps timeout retries cpus mem" },
	{ "Confirmation", "dry-run yes" },
	{ "Output", "new attempt at args sort columns json jsonl" },
	{ "Connection", CONNECTION },
	{ NULL, NULL },
};

const struct option_group help_event_groups[] = {
	{ "Filters (an event must match all that you give)", "task group queue schedule worker" },
	{ "Selection", "cell" },
	{ "Output", "follow tail after json interval" },
	{ "Connection", CONNECTION },
	{ NULL, NULL },
};

const struct option_group help_rerun_groups[] = {
	{ "Runs of a period", "schedule from to state stale upstream" },
	{ "Tasks (default: all)", "task failed" },
	{ "Definition", "latest set" },
	{ "Warnings", "strict allow" },
	{ "Output", "dry-run wait json" },
	{ "Connection", CONNECTION },
	{ NULL, NULL },
};

/* These commands accept the connection options like all others, but do not talk to a scheduler that they name. */
static const struct option_group local_groups[] = {
	{ "Common options", "slots install uninstall" },
	{ "Agent", "tags resource users secrets-dir container-engine allow-volume allow-host-network" },
	{ "Scheduler", "listen allow-plaintext config store files" },
	{ "Options",
	  "defaults file set env check keep dot number tz from dst-gap dst-fold store-schema host port start yes force" },
	{ "Connection (not used by this command)", CONNECTION },
	{ NULL, NULL },
};

const struct option_group help_send_groups[] = {
	{ "Recipient", "task-key queue" },
	{ "Message", "file key detach" },
	{ "Output", "json" },
	{ "Connection", CONNECTION },
	{ NULL, NULL },
};

const struct option_group help_store_groups[] = {
	{ "Store", "store " CONNECTION },
	{ NULL, NULL },
};

static const struct option_group plain_groups[] = {
	{ "Options",
	  "concurrency rate max-waiting weight fair-by default-cpus max-cpus default-mem max-mem default-gpus max-gpus default-timeout max-timeout default-priority max-priority default-retries cell cells cell-token-file own-url force shared private role queue user run-as expires overlap by since until add-workers like without policy actor action object owner mine from to attempt previous older-than take-over state stale skipped limit reason cancel on tz system project prune source read-only list remove accept drop dry-run key set wait timeout dot json" },
	{ "Warnings", "strict allow" },
	{ "Connection", CONNECTION },
	{ NULL, NULL },
};

const struct option_group *help_groups_for(const struct command *command)
{
	if (!command)
		return plain_groups;
	if (command->groups)
		return command->groups;
	if (command->flags & COMMAND_SELECTS)
		return filter_groups;
	return command->flags & COMMAND_LOCAL ? local_groups : plain_groups;
}

/* ---- suggestions ---- */

static int refuse(const char *prefix, const char *word, const struct nearest *near)
{
	if (near->best)
		return options_refuse("dtss", "unknown command %s%s (did you mean %s%s?)", prefix, word, prefix,
				      near->best);
	return options_refuse("dtss", "unknown command %s%s", prefix, word);
}

int help_unknown(const char *word)
{
	struct nearest near = { word, NULL, 0 };
	char firsts[COMMANDS_MAX][WORD_MAX];

	for (size_t i = 0; i < command_count && i < COMMANDS_MAX; i++) {
		const char *name = commands[i].name;

		(void)next_word(&name, firsts[i]);
		nearest_try_typed(&near, firsts[i]);
	}
	nearest_try_typed(&near, "--version");
	nearest_try_typed(&near, "help");
	/* "dtss backfill" means "dtss schedule backfill", unless the word is a synonym of another command. */
	for (size_t i = 0; i < command_count && !(near.best && near.distance == 0); i++) {
		const char *space = strchr(commands[i].name, ' ');

		if (space && strcmp(space + 1, word) == 0)
			near = (struct nearest){ word, commands[i].name, 0 };
	}
	if (strcmp(word, "pause") == 0 || strcmp(word, "resume") == 0)
		return options_refuse("dtss",
				      "unknown command %s (did you mean %s?); for a queue, use dtss queue %s QUEUE",
				      word, near.best, word);
	return refuse("", word, &near);
}

int help_unknown_subcommand(const char *first, const char *word)
{
	struct nearest near = { word, NULL, 0 };
	char prefix[WORD_MAX], known[SENTENCE_MAX] = "";
	size_t len = (size_t)snprintf(prefix, sizeof prefix, "%s ", first);

	for (const struct command *c = commands; c < commands + command_count; c++) {
		if (strncmp(c->name, prefix, len) != 0)
			continue;
		snprintf(known + strlen(known), sizeof known - strlen(known), "%s%s", known[0] ? ", " : "",
			 c->name + len);
		nearest_try_typed(&near, c->name + len);
	}
	if (!word[0] || word[0] == '-')
		return options_refuse("dtss", "%s needs a subcommand: %s", first, known);
	return refuse(prefix, word, &near);
}
