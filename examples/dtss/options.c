/* SPDX-License-Identifier: MIT */
/* The options of all commands. Those that describe an object, such as a task, come from the table of its fields. */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <string.h>
#include <dtss.h>
#include "common/json/json_forecast.h"
#include "common/json/json_share.h"
#include "common/json/json_token.h"
#include "common/task_filters.h"
#include "common/units.h"
#include "dtss/client/filter.h"
#include "dtss/cluster/setup.h"
#include "dtss/install/install.h"
#include "dtss/run/each.h"
#include "dtss/tasks/columns.h"
#include "dtss/tasks/retry_change.h"
#include "dtss/up/up.h"

/* ---- setters ---- */

static const char *set_field(const struct option_arg *arg)
{
	struct cli *cli = arg->ctx;
	json_t *object = NULL;
	const struct json_field *field = command_field(cli, arg->def->name, &object);

	if (cli->command->flags & COMMAND_EDITS && arg->value && !arg->value[0] &&
	    strcmp(arg->def->name, "entrypoint") != 0)
		return schedule_unset(cli, arg->def->name);
	if (object == cli->schedule && strcmp(field->name, "cron") == 0 && json_object_get(object, "cron"))
		return "a schedule can have only one --cron or --every";
	if (object == cli->schedule && strcmp(field->name, "signal") == 0 && json_object_get(object, "signal"))
		return "a schedule can have only one --on-signal or --on-file";
	if ((field->take ? field->take : field->kind->take)(&cli->problem, object, field, arg->value) != 0)
		return cli->problem.sentence;
	return NULL;
}

static const char *set_filter(const struct option_arg *arg)
{
	return filter_set(arg->ctx, arg->def->name, arg->value);
}

static const char *set_yes_filter(const struct option_arg *arg)
{
	return filter_set(arg->ctx, arg->def->name, "yes");
}

static const char *set_parameter(const struct option_arg *arg)
{
	static const struct json_field set = { .name = "set" };
	struct cli *cli = arg->ctx;

	if (cli->command->flags & (COMMAND_EDITS | COMMAND_DEPLOYS) && !arg->value[0])
		cli->defaults = 1;
	else if (kind_pairs.take(&cli->problem, cli->set, &set, arg->value) != 0)
		return cli->problem.sentence;
	return NULL;
}

static const char *set_jsonl(const struct option_arg *arg)
{
	struct cli *cli = arg->ctx;

	cli->json = cli->json_lines = 1;
	return NULL;
}

static const char *set_timeout(const struct option_arg *arg)
{
	int64_t ms;

	if (units_duration_ms(arg->value, DTSS_DURATION_MS_MAX, &ms) != 0)
		return "expected a duration such as 90s, 2h or 01:30:00";
	((struct cli *)arg->ctx)->timeout_ms = (uint64_t)ms;
	return NULL;
}

static const char *set_cell(const struct option_arg *arg)
{
	int64_t cell;

	((struct cli *)arg->ctx)->only_cell = arg->value;
	return option_number(arg->value, 0, DTSS_CELLS_MAX - 1, &cell) == 0 ? NULL :
									      "expected a cell number from 0 to 255";
}

static const char *set_columns(const struct option_arg *arg)
{
	struct cli *cli = arg->ctx;

	return columns_parse(&cli->columns, arg->value, 0, cli->problem.sentence);
}

static const char *set_sort(const struct option_arg *arg)
{
	struct cli *cli = arg->ctx;

	return columns_parse(&cli->sort, arg->value, 1, cli->problem.sentence);
}

static const char *set_dst_gap(const struct option_arg *arg)
{
	if (strcmp(arg->value, "skip") == 0)
		((struct cli *)arg->ctx)->cron.rules |= DTSS_CRON_GAP_SKIP;
	else if (strcmp(arg->value, "run_at_transition") != 0)
		return "expected run_at_transition or skip";
	return NULL;
}

static const char *set_dst_fold(const struct option_arg *arg)
{
	if (strcmp(arg->value, "second") == 0)
		((struct cli *)arg->ctx)->cron.rules |= DTSS_CRON_FOLD_SECOND;
	else if (strcmp(arg->value, "both") == 0)
		((struct cli *)arg->ctx)->cron.rules |= DTSS_CRON_FOLD_BOTH;
	else if (strcmp(arg->value, "first") != 0)
		return "expected first, second or both";
	return NULL;
}

/* ---- the tables ---- */

#define FLAG(member) OPTION_FLAG(struct cli, member)
#define TEXT(member) OPTION_TEXT(struct cli, member)
#define COUNT(member, max) OPTION_UINT(struct cli, member, 1, max), .expected = "expected a positive integer"
/* clang-format off */
#define FILTER(parameter, reader, about, option) FILTER_##option
#define FILTER_OPTION(name, value, help) { name, value, help, .set = set_filter, .flags = COMMAND_SELECTS },
#define FILTER_NO_OPTION
/* clang-format on */

/*
 * A command takes a row if it is named in .commands, with a dot for the space, or if it has one of the .flags.
 * A row with neither is a connection option, which every command and dtss itself take.
 */
static const struct option_def options[] = {
	/* clang-format off */
	TASK_FILTERS(FILTER)
	{ "mine", NULL, "select tasks that you own", FLAG(mine), .flags = COMMAND_SELECTS },
	{ "warnings", NULL, "select tasks that have warnings; see dtss_warnings(7)", .set = set_yes_filter,
	  .commands = "ls show why" },
	TASK_FILTERS_FINISHED(FILTER)
	/* clang-format on */
	{ "since", "TIME", "show entries since TIME: an RFC 3339 time, or an age such as 12h", .set = set_filter,
	  .commands = "audit" },
	{ "actor", "NAME", "show only the actions of the token NAME (without tokens, NAME is the client's address)",
	  .set = set_filter, .commands = "audit" },
	{ "action", "ACTION", "show only this action (such as task.cancel) or category of actions (such as schedule)",
	  .set = set_filter, .commands = "audit" },
	{ "object", "NAME|ID", "show only the entries about this task, schedule, worker, token, queue or key",
	  .set = set_filter, .commands = "audit" },
	{ "by", "KEY,KEY", "group by owner, queue or day, or by several of them (default: owner)", .set = set_filter,
	  .commands = "usage" },
	{ "since", "DAY", "start with DAY: a date such as 2027-01-01, or an age such as 30d (default: the oldest day)",
	  .set = set_filter, .commands = "usage" },
	{ "until", "DAY", "end before DAY (default: include today)", .set = set_filter, .commands = "usage" },
	{ "owner", "NAME", "count only the tasks of the token NAME", .set = set_filter, .commands = "usage" },
	{ "queue", "QUEUE", "count only the tasks in this queue", .set = set_filter, .commands = "usage" },
	{ "owner", "NAME", "list only the schedules that the token NAME owns", .set = set_filter,
	  .commands = "schedule.ls" },
	{ "mine", NULL, "list only the schedules that you own", FLAG(mine), .commands = "schedule.ls" },
	{ "owner", "NAME", "make the token NAME the schedule's owner (admins only)", .set = set_filter,
	  .commands = "schedule.edit" },
	{ "owner", "NAME", "list only the keys that apply to the tasks of the token NAME", .set = set_filter,
	  .commands = "limit.ls" },
	{ "task", "ID", "select the events of this task, or of this array and its indices", .set = set_filter,
	  .commands = "events" },
	{ "group", "GROUP", "select the events of the tasks in this group", .set = set_filter, .commands = "events" },
	{ "queue", "QUEUE", "select the events of the tasks in this queue", .set = set_filter, .commands = "events" },
	{ "schedule", "NAME", "select the events of the tasks of this schedule", .set = set_filter,
	  .commands = "events" },
	{ "worker", "WORKER", "select the events of this worker and its attempts", .set = set_filter,
	  .commands = "events" },
	{ "follow", NULL, "keep printing new events (-f)", FLAG(follow), .commands = "events" },
	{ "tail", "NUMBER", "print the last NUMBER events (default: 20) (-n)", COUNT(tail, DTSS_TASKS_MAX_DEFAULT),
	  .commands = "events" },
	{ "after", "EVENT",
	  "print all events after EVENT, a position that this command has printed; 0 prints all events",
	  .set = set_filter, .commands = "events" },
	{ "json", NULL, "print each event as one line of JSON", FLAG(json), .commands = "events" },
	{ "cell", "NUMBER",
	  "use only this cell, which is one shard of a scaled-out deployment; see dtss_cells(7) "
	  "(default: all cells)",
	  .set = set_cell, .flags = COMMAND_SELECTS,
	  .commands =
		  "stats top workers workers.forget drain cordon uncordon audit usage group.ls queue.ls limit.ls schedule.ls" },
	{ "cell", "NUMBER", "replay the tasks of this cell; required if there are several cells", .set = set_cell,
	  .commands = "what-if" },
	{ "interval", "DURATION", "measure the rates and update the screen every DURATION (default: 2s)",
	  .set = set_filter, .commands = "top" },
	{ "retried", NULL,
	  "include tasks that you have already retried with 'dtss retry' (default: omit them if you filter by state or error)",
	  FLAG(retried), .commands = "ls rm" },
	{ "indices", NULL, "also list each index of an array as a separate task", FLAG(indices), .commands = "ls" },
	{ "all", NULL, "select all tasks that the command applies to", FLAG(all), .flags = COMMAND_CHANGES_TASKS },
	{ "dry-run", NULL, "report what would be affected, but change nothing", FLAG(dry_run),
	  .flags = COMMAND_CHANGES_TASKS },
	{ "yes", NULL, "do not ask for confirmation on a terminal (-y)", FLAG(yes), .commands = "cancel rm" },
	{ "set", "NAME=VALUE",
	  "change an argument of a function job; VALUE is JSON unless the old value is a string (repeatable)",
	  .set = set_parameter, .commands = "retry" },
	{ "set-args", "JSON", "replace all arguments of a function job", .set = retry_set_args,
	  OPTION_AT(struct cli, retry.args), .commands = "retry" },
	{ "steps", "keep|repeat",
	  "keep or repeat the completed steps; required if a job with such steps gets new arguments",
	  .set = retry_set_steps, OPTION_AT(struct cli, retry.steps), .commands = "retry" },
	{ "limit", "NUMBER", "list at most NUMBER tasks (default: 100 on a terminal, otherwise all)",
	  COUNT(limit, DTSS_TASKS_MAX_DEFAULT), .commands = "ls" },
	{ "sort", "COLUMN,COLUMN", "sort by these columns; write -COLUMN for descending order", .set = set_sort,
	  .commands = "ls" },
	{ "columns", "COLUMN,COLUMN", "show these columns, such as id,state,name,runtime", .set = set_columns,
	  .commands = "ls" },
	{ "args", NULL, "print only the arguments of a function job, in full", FLAG(args), .commands = "show" },
	{ "jsonl", NULL, "print each task as one line of JSON", .set = set_jsonl, .commands = "ls" },
	{ "file", "FILE",
	  "read a workflow (see dtss_workflow(5)) or JSON tasks from FILE: one object, an array, or one object per "
	  "line; use - for stdin (-f)",
	  TEXT(file), .commands = "submit" },
	{ "set", "NAME=VALUE", "set a parameter of the workflow (repeatable)", .set = set_parameter,
	  .commands = "submit graph rehearse schedule.add schedule.edit" },
	{ "file", "FILE", "read the workflow from FILE; see dtss_workflow(5) (-f)", TEXT(file),
	  .commands = "rehearse schedule.add schedule.edit" },
	{ "check", "COMMAND",
	  "run this shell command after each run; a nonzero exit status means that the outcome is wrong", TEXT(check),
	  .commands = "rehearse" },
	{ "lines", "FILE", "submit each line of FILE as a shell command; use - for stdin", TEXT(lines),
	  .commands = "submit" },
	{ "dry-run", NULL, "print each task's command, environment and dependencies, but submit nothing", FLAG(dry_run),
	  .commands = "submit" },
	{ "detach", NULL, "inside a task: submit even if that task was cancelled or has timed out", FLAG(detach),
	  .commands = "submit" },
	{ "wait", NULL, "wait for the submitted tasks to finish, like dtss wait", FLAG(wait), .commands = "submit" },
	{ "wait", NULL, "wait for the task to finish first", FLAG(wait), .commands = "result" },
	{ "wait", NULL, "wait until the workers run no more tasks", FLAG(wait), .commands = "drain" },
	{ "timeout", "DURATION", "with --wait, give up after DURATION and exit with 1 (default: no limit)",
	  .set = set_timeout, .commands = "drain" },
	{ "keep", NULL, "record the command's stdout (at most 4 KiB) and print it again when the step is skipped",
	  FLAG(keep), .commands = "step" },
	{ "each", "ITEM...",
	  "run the command for each ITEM, which replaces {} ({.}: without its extension; {/}: without its directory; {/.}: without both); use - for the lines of stdin",
	  .set = each_set, .commands = "run submit" },
	{ "on-each", "TAG", "submit one task for each online worker that has this tag", TEXT(on),
	  .commands = "submit" },
	{ "no-input", NULL, "do not forward standard input to the command (-n)", FLAG(no_input), .commands = "run" },
	{ "anywhere", NULL, "let any worker run it, without your directory if need be (default: $DTSS_ANYWHERE)",
	  FLAG(anywhere), .commands = "run submit schedule.add schedule.edit" },
	{ "no-env", NULL,
	  "do not pass your environment to the task (default: pass it if the task runs on this machine)", FLAG(no_env),
	  .commands = "run submit" },
	{ "follow", NULL, "keep printing new output until the task finishes (-f)", FLAG(follow), .commands = "logs" },
	{ "attempt", "NUMBER", "print the output of this attempt (default: the latest)",
	  COUNT(attempt, DTSS_TASKS_MAX_DEFAULT), .commands = "logs" },
	{ "tail", "NUMBER", "print only the last NUMBER lines", COUNT(tail, DTSS_TASKS_MAX_DEFAULT),
	  .commands = "logs" },
	{ "stderr", NULL,
	  "print only stderr (default: both streams on a terminal or of a function job, otherwise stdout)",
	  FLAG(from_stderr), .commands = "logs" },
	{ "to", "DIR", "download the files into DIR, which is created if necessary", TEXT(to),
	  .commands = "artifacts" },
	{ "force", NULL, "let artifacts replace local files that differ", FLAG(force), .commands = "run artifacts" },
	{ "attempt", "NUMBER", "use the files of this attempt (default: the latest)",
	  COUNT(attempt, DTSS_TASKS_MAX_DEFAULT), .commands = "artifacts" },
	{ "previous", NULL, "inside a task, use the files of its last earlier attempt that has any", FLAG(previous),
	  .commands = "artifacts" },
	{ "json", NULL, "print the files of each task as one line of JSON", FLAG(json), .commands = "artifacts" },
	{ "older-than", "DURATION", "remove unused uploads that were sent more than DURATION ago (default: 1d)",
	  TEXT(older_than), .commands = "store.gc" },
	{ "take-over", NULL, "first claim the files, also from removed cells; the original store must be out of use",
	  FLAG(take_over), .commands = "store.gc" },
	{ "cell", "NUMBER", "clean up the files of this cell (default: the cell that you connect to)", .set = set_cell,
	  .commands = "store.gc" },
	{ "json", NULL, "print each line of stdout and stderr as a JSON record with its task, attempt, stream and time",
	  FLAG(json), .commands = "logs" },
	{ "new", NULL, "with --follow, also follow matching tasks that start later, until you stop the command",
	  FLAG(new_tasks), .commands = "logs" },
	{ "at", "EVENT", "explain the task's state just after EVENT, a position that dtss events has printed", TEXT(at),
	  .commands = "why" },
	{ "number", "NUMBER", "show NUMBER run times (default: 5) (-n)", COUNT(cron.count, INT32_MAX),
	  .commands = "cron.next" },
	{ "tz", "ZONE", "time zone of the expression (default: local)", TEXT(cron.zone), .commands = "cron.next" },
	{ "from", "TIME", "show the run times after TIME (default: now)", TEXT(cron.from), .commands = "cron.next" },
	{ "dst-gap", "RULE",
	  "handle a time that a daylight saving change skips: run_at_transition or skip (default: "
	  "run_at_transition)",
	  .set = set_dst_gap, .commands = "cron.next" },
	{ "dst-fold", "RULE",
	  "handle a time that a daylight saving change repeats: first, second or both (default: first)",
	  .set = set_dst_fold, .commands = "cron.next" },
	{ "from", "TIME", "start, in the schedule's zone, e.g. '2027-01-05 03:00' (required)", TEXT(cron.from),
	  .commands = "schedule.backfill" },
	{ "from", "TIME", "start of the period, in the schedule's zone, e.g. '2027-01-05 03:00'", TEXT(cron.from),
	  .commands = "runs rerun" },
	{ "to", "TIME", "end of the period, exclusive (default: now)", TEXT(cron.to),
	  .commands = "schedule.backfill runs rerun" },
	{ "force", NULL,
	  "also run a time whose run may have been removed, or whose day or hour has a run at another time",
	  FLAG(force), .commands = "schedule.backfill" },
	{ "cancel", NULL, "stop the schedule's backfills instead: cancel their unfinished runs", FLAG(cancel),
	  .commands = "schedule.backfill" },
	{ "set", "NAME=VALUE", "override a parameter of the workflow (repeatable)", .set = set_parameter,
	  .commands = "rerun schedule.fire schedule.backfill" },
	{ "state", "STATE,STATE", "select runs in one of these states: queued, running, succeeded, failed or cancelled",
	  .set = set_filter, .commands = "runs rerun" },
	{ "skipped", NULL, "list the skipped times instead, with the commands that run them", FLAG(skipped),
	  .commands = "runs" },
	{ "limit", "NUMBER", "list only the latest NUMBER runs (default: 100, or all with --from)",
	  COUNT(limit, DTSS_TASKS_MAX_DEFAULT), .commands = "runs" },
	{ "schedule", "NAME", "select the runs of this schedule; requires --from or --stale", .set = set_filter,
	  .commands = "rerun" },
	{ "task", "NAME", "run only this task, or NAME[INDEX], and everything downstream of it", .set = set_filter,
	  .commands = "rerun" },
	{ "stale", NULL, "select only the runs that have stale tasks", FLAG(stale), .commands = "runs" },
	{ "stale", NULL, "like --failed, but only in the runs that have stale tasks", FLAG(stale),
	  .commands = "rerun" },
	{ "upstream", NULL, "with --stale, also repair the stale runs upstream (default)", FLAG(upstream),
	  .commands = "rerun" },
	{ "failed", NULL, "run only the failed, stale and new tasks, and everything downstream", FLAG(failed),
	  .commands = "rerun" },
	{ "latest", NULL, "use the schedule's current definition, with the same scheduled time", FLAG(latest),
	  .commands = "rerun" },
	{ "wait", NULL, "wait for the runs to finish; exit with 0 if all of them succeeded", FLAG(wait),
	  .commands = "rerun" },
	{ "reason", "TEXT", "record why the task was marked", .set = set_filter, .commands = "mark" },
	{ "reason", "TEXT", "record why the workers are out of service; dtss workers shows it", .set = set_filter,
	  .commands = "drain cordon" },
	{ "dry-run", NULL, "print what would be done, but change nothing", FLAG(dry_run),
	  .commands = "schedule.backfill schedule.import rerun apply" },
	{ "key", "KEY", "idempotency key: a signal sent again with the same KEY is ignored", .set = signal_set_key,
	  .commands = "signal" },
	{ "task-key", "KEY", "send to the job with this idempotency key, instead of an ID", TEXT(send.task_key),
	  .commands = "send" },
	{ "queue", "QUEUE", "the queue of the job with that key (default: default)", TEXT(send.queue),
	  .commands = "send" },
	{ "file", "FILE", "read the JSON value from FILE; use - for stdin (-f)", TEXT(file), .commands = "send" },
	{ "key", "KEY", "idempotency key: the job gets only one message with this KEY", .set = signal_set_key,
	  .commands = "send" },
	{ "detach", NULL, "inside a task: send even if that task was cancelled or has timed out", FLAG(detach),
	  .commands = "send" },
	{ "tz", "ZONE", "time zone of the jobs that have no CRON_TZ (default: local)", TEXT(cron.zone),
	  .commands = "schedule.import" },
	{ "read-only", NULL,
	  "keep the scheduler from writing to FILE (recommended). Processed rows then stay in the table. "
	  "Run this command again from time to time: its SQL output also deletes those rows",
	  FLAG(outbox.read_only), .commands = "outbox" },
	{ "list", NULL, "list the registered outboxes and their status", FLAG(outbox.list), .commands = "outbox" },
	{ "remove", NULL, "stop taking tasks from FILE; the file is not changed", FLAG(outbox.remove),
	  .commands = "outbox" },
	{ "accept", NULL, "submit the rows of FILE that are held because another store may have run them",
	  FLAG(outbox.accept), .commands = "outbox" },
	{ "drop", NULL, "discard those rows instead", FLAG(outbox.drop), .commands = "outbox" },
	{ "prune", NULL, "remove the schedules of jobs that are no longer in the file", FLAG(prune),
	  .commands = "schedule.import" },
	{ "project", "NAME", "manage the schedules as part of this project (default: the project named default)",
	  .set = set_filter, .commands = "apply" },
	{ "prune", NULL, "remove the project's schedules that none of the files defines; requires --project",
	  FLAG(prune), .commands = "apply" },
	{ "force", NULL, "take over schedules that are not in the project, and override the safety checks", FLAG(force),
	  .commands = "apply" },
	{ "set", "NAME=VALUE", "set a parameter in every file that declares it (repeatable)", .set = set_parameter,
	  .commands = "apply" },
	{ "source", "NAME", "identify the crontab by NAME instead of its path; use it with stdin", TEXT(source),
	  .commands = "schedule.import" },
	{ "system", NULL, "expect a user name before each command, as in /etc/crontab", FLAG(system),
	  .commands = "schedule.import" },
	{ "on", "WORKER", "run the jobs on this worker or host (default: this machine)", TEXT(on),
	  .commands = "schedule.import" },
	{ "json", NULL, "print each task of the graph as one line of JSON", FLAG(json), .commands = "graph" },
	{ "dot", NULL, "print a graph in the DOT language of Graphviz", FLAG(dot), .commands = "states graph" },
	{ "slots", "NUMBER", "run up to NUMBER tasks at a time (default: the number of CPUs)", .set = up_set,
	  .commands = "up", .flags = UP_AGENT },
	{ "tags", "TAG,TAG", "give the agent tags that tasks can require (default: none)", .set = up_set,
	  .commands = "up", .flags = UP_AGENT },
	{ "resource", "NAME=AMOUNT", "offer a resource such as gpu=2, or cpu=4000 for 4 CPUs (repeatable)",
	  .set = up_set, .commands = "up", .flags = UP_AGENT },
	{ "users", "NAME,NAME", "let tasks run as these users with --user (requires root)", .set = up_set,
	  .commands = "up", .flags = UP_AGENT },
	{ "secrets-dir", "DIR",
	  "read a task's secret NAME from DIR/QUEUE/NAME (default: the folder named secrets in the state directory)",
	  .set = up_set, .commands = "up", .flags = UP_AGENT | UP_PATH },
	{ "container-engine", "URL",
	  "use the Docker or Podman engine at URL; 'none' turns containers off (default: auto, which finds an engine)",
	  .set = up_set, .commands = "up", .flags = UP_AGENT },
	{ "allow-volume", "PATH", "let container tasks mount PATH and everything below it (repeatable)", .set = up_set,
	  .commands = "up", .flags = UP_AGENT | UP_PATH },
	{ "allow-host-network", NULL, "let container tasks use this machine's network", .set = up_set, .commands = "up",
	  .flags = UP_AGENT },
	{ "listen", "HOST:PORT", "listen on this address (default: 127.0.0.1:8080, or the next free port)",
	  .set = up_set, .commands = "up" },
	{ "allow-plaintext", NULL, "allow a non-loopback address without TLS; use it only on a private network",
	  .set = up_set, .commands = "up" },
	{ "config", "FILE", "read the scheduler's settings from FILE; see dtssd.conf(5)", .set = up_set,
	  .commands = "up", .flags = UP_PATH },
	{ "host", "NAME", "a DNS name or IP address at which other machines reach this one (required) (repeatable)",
	  .set = cluster_init_set_host, .commands = "cluster.init" },
	{ "force", NULL, "renew the certificate even if 60 days or more remain", FLAG(force),
	  .commands = "cluster.renew" },
	{ "yes", NULL, "recover the member, instead of only inspecting it (-y)", FLAG(yes),
	  .commands = "cluster.recover" },
	{ "cells", "N,N",
	  "place the queue in these cells (shards, see dtss_cells(7)); the queue must have no unfinished tasks",
	  TEXT(cell.numbers), .commands = "queue.set" },
	{ "cell-token-file", "FILE", "read an admin token of the new cell from FILE", TEXT(cell.token_file),
	  .commands = "cell.add" },
	{ "own-url", "URL",
	  "tell the other cells to reach cell 0, the original scheduler, at URL; allowed only when "
	  "you add the first cell (default: detected)",
	  TEXT(cell.own_url), .commands = "cell.add" },
	{ "force", NULL, "add the cell again after its store was restored from a backup", FLAG(force),
	  .commands = "cell.add" },
	{ "force", NULL,
	  "remove the cell even if it is unreachable or still holds idempotency keys; "
	  "all tasks, schedules and keys in the cell are lost",
	  FLAG(force), .commands = "cell.rm" },
	{ "port", "PORT", "listen on this port (default: 8443)", OPTION_UINT(struct cli, init.port, 1, UINT16_MAX),
	  .expected = "expected a port from 1 to 65535", .commands = "cluster.init" },
	{ "start", NULL, "also start the scheduler in the background; dtss down stops it", FLAG(init.start),
	  .commands = "cluster.init" },
	{ "install", NULL, "also enable and start the Debian package's service, and wait for it; needs root",
	  FLAG(install), .commands = "cluster.init" },
	{ "store", "STORE",
	  "with --install, keep tasks in STORE, such as postgres://USER@HOST/DB, with the password in $PGPASSWORD "
	  "(default: SQLite in /var/lib/dtssd)",
	  .set = install_set_store, OPTION_AT(struct cli, store), .commands = "cluster.init" },
	{ "files", "LOCATION",
	  "with --install, keep uploads and artifacts in a directory or in s3://BUCKET/PREFIX (default: beside a SQLite store)",
	  .set = install_set_files, OPTION_AT(struct cli, init.files), .commands = "cluster.init" },
	{ "store", "STORE", "use the Redis or Raft store at this address: a redis:// URL or raft:DIR", TEXT(store),
	  .commands = "store.backup store.restore" },
	{ "store-schema", "NAME", "the schema of the PostgreSQL store (default: dtss)", TEXT(store_schema),
	  .commands = "store.copy store.reopen" },
	{ "install", NULL, "install and start systemd user units, so that tasks and schedules survive a reboot",
	  FLAG(install), .commands = "up" },
	{ "uninstall", NULL, "stop and remove those units; tasks and schedules are kept", FLAG(uninstall),
	  .commands = "up" },
	{ "defaults", NULL, "discard the options saved by earlier calls of dtss up", FLAG(defaults), .commands = "up" },
	{ "json", NULL, "print the API response as JSON", FLAG(json),
	  .commands =
		  "submit ls errors show wait why cancel retry hold release promote rm workers workers.forget drain cordon uncordon stats cluster.status schedule.add schedule.edit schedule.ls "
		  "schedule.show schedule.pause schedule.resume schedule.fire schedule.rm signal group.ls group.close token.create token.ls token.rotate token.revoke audit "
		  "queue.ls queue.pause queue.resume queue.set limit.ls limit.set eta what-if cell.add cell.ls cell.rm "
		  "runs rerun mark priority timeout send schedule.backfill store.gc usage" },
	{ "url", "URL",
	  "connect to the scheduler at URL, or to the leader among URL,URL,... (default: $DTSS_URL, then your own "
	  "scheduler from 'dtss up' or 'dtss cluster init', then http://127.0.0.1:8080)",
	  TEXT(url) },
	{ "server", "URL", "same as --url", TEXT(url) },
	{ "path", "FILE",
	  "connect to the scheduler of this store file; dtss://HOST:PORT also works (default: $DTSS_PATH)", TEXT(path),
	  .expected = "expected a store file or dtss://HOST:PORT" },
	{ "token-file", "FILE", "read the bearer token from the first line of FILE (default: the token in $DTSS_TOKEN)",
	  TEXT(token_file) },
	{ "ca", "FILE", "trust only the CA certificates in FILE (default: $DTSS_CA, then the system's CAs)",
	  TEXT(tls.ca) },
	{ "client-cert", "FILE", "authenticate with the client certificate in FILE (default: $DTSS_CLIENT_CERT)",
	  TEXT(tls.cert) },
	{ "client-key", "FILE", "read the client certificate's key from FILE (default: $DTSS_CLIENT_KEY)",
	  TEXT(tls.key) },
};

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
	const char *only; /* NULL: all other options */
} described[] = {
	{ "run", &json_task, offsetof(struct cli, task), "array", NULL },
	{ "submit", &json_task, offsetof(struct cli, task), "", NULL },
	{ "token.create", &json_token_create, offsetof(struct cli, task), "", NULL },
	{ "token.rotate", &json_token_rotate, offsetof(struct cli, task), "", NULL },
	{ "cluster.invite", &json_token_invite, offsetof(struct cli, task), "", NULL },
	{ "queue.set", &json_queue_settings, offsetof(struct cli, task), "", NULL },
	{ "limit.set", &json_limit_settings, offsetof(struct cli, task), "", NULL },
	{ "limit.set", &json_limit_asked, offsetof(struct cli, task), "", NULL },
	{ "what-if", &json_what_if, offsetof(struct cli, task), "", NULL },
	{ "apply rerun schedule.backfill", &json_task, offsetof(struct cli, task), "", "strict allow" },
	{ "retry", &json_task, offsetof(struct cli, task), "", "timeout retries" },
	{ "retry", &json_task_asked, offsetof(struct cli, task), "", "cpus mem" },
	{ "rehearse", &json_task, offsetof(struct cli, task), "", "env" },
	{ "schedule.import", &json_task, offsetof(struct cli, task), "", "strict allow" },
	{ "run submit", &json_task_asked, offsetof(struct cli, task), "", NULL },
	{ SCHEDULED, &json_schedule, offsetof(struct cli, schedule), "", NULL },
	{ SCHEDULED, &json_schedule_asked, offsetof(struct cli, schedule), "", NULL },
	{ SCHEDULED, &json_task, offsetof(struct cli, task), "key unique not-before after hold on-failure",
	  NULL }, /* of one alone */
	{ SCHEDULED, &json_task_asked, offsetof(struct cli, task), "at in", NULL },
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
			if (passed && field->option.name && !words_have(d->without, field->option.name) &&
			    (!d->only || words_have(d->only, field->option.name))) {
				*ret_where = d;
				return field;
			}
			passed |= field == last;
		}
	}
	return NULL;
}

int option_is_global(const struct option_def *def)
{
	return !def->commands && !def->flags;
}

size_t command_options(const struct command *command, struct option_def defs[COMMAND_OPTIONS_MAX])
{
	const struct json_field *field = NULL;
	const struct described *where;
	size_t count = 0;

	while ((field = field_option(command, field, &where)))
		defs[count++] = (struct option_def){ field->option.name, field->option.value, field->option.help,
						     .set = set_field, .commands = where->commands };
	for (const struct option_def *def = options; def < options + LENGTH(options); def++)
		if (option_is_global(def) || (command && (def->flags & command->flags ||
							  (def->commands && words_have(def->commands, command->name)))))
			defs[count++] = *def;
	return count;
}

const struct json_field *command_field(const struct cli *cli, const char *option, json_t **ret_object)
{
	const struct json_field *field = NULL;
	const struct described *where;

	while ((field = field_option(cli->command, field, &where)))
		if (strcmp(field->option.name, option) == 0) {
			memcpy(ret_object, (const char *)cli + where->object, sizeof *ret_object);
			break;
		}
	return field;
}
