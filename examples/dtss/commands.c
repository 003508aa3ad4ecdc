/* SPDX-License-Identifier: MIT */
#include "dtss/cli.h"

#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include "common/json/json_forecast.h"
#include "common/json/json_share.h"
#include "common/json/json_token.h"
#include "dtss/cell/cell.h"
#include "dtss/cluster/setup.h"
#include "dtss/share/share.h"
#include "dtss/tasks/filter.h"
#include "dtss/workflow/keys.h"

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

const struct command commands[] = {
	{ "run", "[--] COMMAND [ARGUMENT]...",
	  "Run a command on a worker and stream its output.\n"
	  "Standard input is forwarded, and dtss exits with the command's status. Ctrl-C cancels the task.",
	  1, INT_MAX, command_run },
	{ "submit", "[--] COMMAND [ARGUMENT]...",
	  "Submit a command, a workflow or a file of tasks and print the IDs.\n"
	  "For a workflow, the name of its group is printed instead.",
	  0, INT_MAX, command_submit },
	{ "ls", "",
	  "List tasks, newest last.\n"
	  "An array is listed as one task unless you give --indices.",
	  0, 0, command_ls },
	{ "show", "[ID]...",
	  "Show the details and attempts of tasks.\nSelect tasks by ID or with filters. In place "
	  "of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, command_show },
	{ "logs", "[ID]...",
	  "Print the output of tasks.\nSelect tasks by ID or with filters. In place of an ID, a "
	  "schedule's name selects its latest task.",
	  0, INT_MAX, command_logs },
	{ "result", "ID", "Print the result of a task: the data that it wrote to the file $DTSS_RESULT.", 1, 1,
	  command_result },
	{ "step", "NAME -- CMD [ARGUMENT]...",
	  "Mark a step in a task's script, so that a retry does not repeat it.\n"
	  "Run CMD, or skip it if it succeeded in an earlier attempt of the same task.",
	  2, INT_MAX, command_step },
	{ "progress", "DONE TOTAL [MESSAGE]",
	  "Report progress from within a task's script.\n"
	  "dtss ls and dtss show display the progress while the task runs. A TOTAL of 0 means that the total is unknown.",
	  2, 3, command_progress },
	{ "wait", "[ID]...",
	  "Wait for tasks to finish; exit with 0 if all of them succeeded.\nSelect tasks by ID or "
	  "with filters. In place of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, command_wait },
	{ "why", "[ID]...",
	  "Explain why a task is not running, or why it failed.\nSelect tasks by ID or with "
	  "filters. In place of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, command_why },
	{ "eta", "[ID]...",
	  "Estimate when tasks start and finish.\nThe estimate uses the durations of earlier tasks "
	  "with the same name; see dtss_planning(7). Select tasks by ID or with filters. In place "
	  "of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, command_eta },
	{ "cancel", "[ID]...",
	  "Cancel tasks and stop their processes.\n"
	  "Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, command_task_verb },
	{ "retry", "[ID]...",
	  "Retry finished tasks as new tasks.\n"
	  "If a task's failure caused its dependents to be skipped, they are resubmitted too. Filters and --all select failed, expired and "
	  "quarantined tasks, unless you give --state. If you select tasks by ID, the IDs of the new tasks are printed. Otherwise dtss prints only how many tasks it retried.",
	  0, INT_MAX, command_task_verb },
	{ "hold", "[ID]...",
	  "Prevent waiting tasks from starting until you release them.\n"
	  "Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, command_task_verb },
	{ "release", "[ID]...",
	  "Release held tasks so that they can start.\n"
	  "Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, command_task_verb },
	{ "rm", "[ID]...",
	  "Remove finished tasks and their output.\n"
	  "Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, command_task_verb },
	{ "events", "",
	  "Print the latest changes of tasks and workers.\n"
	  "With --follow, dtss prints each event once, also across restarts and failovers of the scheduler.",
	  0, 0, command_events },
	{ "top", "",
	  "Show the queues, the workers and the task rates, updated live.\n"
	  "When stdout is not a terminal, dtss prints one report as plain text and exits.",
	  0, 0, command_top },
	{ "workers", "", "List the workers and their status.", 0, 0, command_workers },
	{ "workers forget", "WORKER...",
	  "Declare workers dead, free their tasks and remove them from the list.\n"
	  "Their attempts count as lost. Make sure that their processes have exited, or a task may run twice at the same time. A worker that is online cannot be forgotten.",
	  1, INT_MAX, command_worker_verb },
	{ "drain", "WORKER...", "Stop assigning tasks to workers and let their running tasks finish.", 1, INT_MAX,
	  command_drain },
	{ "cordon", "WORKER...", "Stop assigning tasks to workers, as drain does, but list them as cordoned.", 1,
	  INT_MAX, command_worker_verb },
	{ "uncordon", "WORKER...", "Let drained or cordoned workers receive tasks again.", 1, INT_MAX,
	  command_worker_verb },
	{ "queue ls", "", "List the queues with their settings and load.", 0, 0, command_queue_ls },
	{ "queue pause", "QUEUE...",
	  "Stop starting the tasks of queues.\n"
	  "Running tasks continue, and the queues still accept new tasks.",
	  1, INT_MAX, command_queue_verb },
	{ "queue resume", "QUEUE...", "Resume paused queues.", 1, INT_MAX, command_queue_verb },
	{ "queue set", "QUEUE",
	  "Change the limits, the weight or the cells of a queue.\n"
	  "The change applies immediately, even to waiting tasks. Settings that you do not specify are kept. The value none removes a setting. See dtss_limits(7).",
	  1, 1, command_queue_set },
	{ "limit ls", "[KEY]",
	  "List the concurrency and rate keys with their limits and load.\n"
	  "A key is listed while an unfinished task names it, or if it has an override.",
	  0, 1, command_limit_ls },
	{ "limit set", "KEY",
	  "Override the limit of a concurrency key or a rate key.\nThe change "
	  "applies immediately, even to waiting tasks. The value none removes an override. See "
	  "dtss_limits(7).",
	  1, 1, command_limit_set },
	{ "stats", "", "Print the scheduler's statistics.", 0, 0, command_stats },
	{ "what-if", "",
	  "Predict waiting times with added workers or changed settings.\n"
	  "The scheduler replays past tasks in a simulation, with and without the changes. It runs no task and changes nothing; see dtss_planning(7).",
	  0, 0, command_what_if },
	{ "cluster status", "",
	  "List the schedulers that share the store, and show the leader.\n"
	  "Any member can respond. The exit status is 1 if there is no leader.",
	  0, 0, command_cluster_status },
	{ "cluster remove", "MEMBER",
	  "Remove a member from a Raft cluster.\n"
	  "MEMBER is an ID or a URL from dtss cluster status. The remaining members must have a majority; see dtss_raft(7).",
	  1, 1, command_cluster_remove },
	{ "cluster recover", "DIR",
	  "Recover a Raft cluster that has lost its majority.\nThe cluster is rebuilt from the "
	  "data of one stopped member. Changes that "
	  "this member lacks are lost. Without --yes, the command only prints the term and index "
	  "of the member's last log entry; see dtss_raft(7).",
	  1, 1, command_cluster_recover },
	{ "cluster init", "",
	  "Set up a scheduler that other machines reach over TLS.\n"
	  "This creates a CA, a server certificate, an admin token and dtssd.conf in $XDG_CONFIG_HOME/dtss or "
	  "~/.config/dtss (/etc/dtss for root). Existing files are kept. Afterwards, your dtss commands connect to this scheduler by default.",
	  0, 0, command_cluster_init },
	{ "cluster invite", "[NAME]",
	  "Print a command that adds a worker; run it on the worker's machine.\n"
	  "The printed command works only once. NAME sets the worker's name.",
	  0, 1, command_cluster_invite },
	{ "cell add", "URL",
	  "Scale out: add the scheduler at URL as another cell (shard).\nStart that dtssd with an "
	  "unused --cell number and an empty store. The cell gets work once you place a queue "
	  "there with dtss queue set --cells. For a cell that was added before, the command "
	  "updates the address. See dtss_cells(7).",
	  1, 1, command_cell_add },
	{ "cell ls", "",
	  "List the cells with their state, load and queues.\n"
	  "The queue * stands for all queues that are not listed. The exit status is 1 if a cell is unreachable.",
	  0, 0, command_cell_ls },
	{ "cell rm", "CELL",
	  "Remove a drained cell, given by its number.\n"
	  "The cell must have no queues, unfinished tasks or schedules. Its finished tasks are no longer listed.",
	  1, 1, command_cell_rm },
	{ "token create", "NAME",
	  "Create a token with a role, and print it.\n"
	  "The token cannot be shown again. Once a token exists, all clients must use tokens. dtss_security(7) lists the exceptions.",
	  1, 1, command_token_create },
	{ "token ls", "", "List the tokens and invitations with their roles and expiry times.", 0, 0,
	  command_token_ls },
	{ "token rotate", "NAME",
	  "Replace a token with a new one that has the same rights, and print it.\n"
	  "The old token stays valid for a while, so that you can update its clients without an outage.",
	  1, 1, command_token_rotate },
	{ "token revoke", "NAME...",
	  "Revoke tokens or invitations, and disconnect their clients.\n"
	  "The tasks and schedules of a revoked token keep running; this command lists them. If you create a token with the same name, it becomes their owner.",
	  1, INT_MAX, command_token_revoke },
	{ "audit", "",
	  "Show who submitted, cancelled, retried, removed or changed what.\n"
	  "The oldest entry comes first. If entries from the requested period have been deleted, dtss prints a warning. See dtss_security(7).",
	  0, 0, command_audit },
	{ "cron next", "EXPRESSION", "Show the next run times of a cron expression.", 1, INT_MAX, command_cron },
	{ "schedule add", "[--] COMMAND [ARGUMENT]...",
	  "Run a command or a workflow on a schedule, or when an event occurs.\n"
	  "You can put the schedule's name first: dtss schedule add NAME --every 5s -- COMMAND\n"
	  "To schedule a workflow, give --file FILE instead of a command.",
	  0, INT_MAX, command_schedule_add },
	{ "schedule edit", "NAME [-- CMD [ARGUMENT]...]",
	  "Change the settings, the command or the workflow of a schedule.\n"
	  "Settings that you do not specify are kept. An empty value, as in --timeout '', restores the default "
	  "that is shown below.",
	  1, INT_MAX, command_schedule_edit },
	{ "schedule ls", "", "List the schedules with their next and last runs.", 0, 0, command_schedule_ls },
	{ "schedule show", "NAME...", "Show the details of schedules.", 1, INT_MAX, command_schedule_show },
	{ "schedule pause", "NAME...", "Pause schedules; runs that become due are skipped.", 1, INT_MAX,
	  command_schedule_verb },
	{ "schedule resume", "NAME...", "Resume paused schedules.", 1, INT_MAX, command_schedule_verb },
	{ "schedule fire", "NAME...", "Run schedules now and print the task IDs or group names.", 1, INT_MAX,
	  command_schedule_verb },
	{ "schedule rm", "NAME...", "Remove schedules; their existing tasks are kept.", 1, INT_MAX,
	  command_schedule_verb },
	{ "schedule backfill", "NAME",
	  "Run a schedule for each scheduled time in a past period.\n"
	  "Times that already have a task are skipped.",
	  1, 1, command_schedule_backfill },
	{ "schedule import", "FILE",
	  "Create a schedule for each job in a crontab.\n"
	  "Use - as FILE to read stdin. Cron keeps running the jobs until you remove them from the crontab.",
	  1, 1, command_schedule_import },
	{ "outbox", "[FILE]",
	  "Register an application's SQLite database as a source of tasks.\n"
	  "This command prints the SQL that creates the outbox table in FILE. From then on, the scheduler turns each "
	  "row that the application commits to that table into a task.",
	  0, 1, command_outbox },
	{ "signal", "NAME [PAYLOAD]", "Send a named signal to the schedules and tasks that wait for it.", 1, 2,
	  command_signal },
	{ "graph", "FILE|GROUP|ID",
	  "Show the dependencies and task states of a workflow.\n"
	  "Give a workflow file, the name of a group, or the ID of a task in a group.",
	  1, 1, command_graph },
	{ "rehearse", "",
	  "Test on this machine whether a workflow survives crashes.\n"
	  "The workflow runs many times, each time in a fresh copy of the current directory. After a normal first "
	  "run, each run kills one task or step and compares the outcome with the first run.",
	  0, 0, command_rehearse },
	{ "workflow schema", "", "Print the JSON Schema of workflow files, for editors.", 0, 0, command_schema },
	{ "group ls", "", "List the groups and count their tasks by state.", 0, 0, command_group_ls },
	{ "group close", "GROUP...",
	  "Declare that all tasks of a group have been submitted.\n"
	  "Tasks that wait for the group start once it is closed and all its tasks have finished. From then on, the group accepts only retries of its own tasks. Workflow groups are closed automatically.",
	  1, INT_MAX, command_group_close },
	{ "states", "", "Print the task states and the transitions between them.", 0, 0, command_states },
	{ "ui", "",
	  "Open the web UI in a browser, signed in, and print its address.\n"
	  "If you use a token, the address contains a sign-in code. The code works once and expires after 5 minutes. With --path FILE, dtss serves the UI until you press Ctrl-C. Set $BROWSER to choose the browser (default: xdg-open).",
	  0, 0, command_ui },
	{ "up", "",
	  "Start your own scheduler and agent in the background.\n"
	  "The options are saved and apply to later calls until you override them. dtss up prints the path of its state directory, DIR. Other HTTP clients, such as curl, need the bearer token in DIR/token.",
	  0, 0, command_up },
	{ "down", "",
	  "Stop the scheduler and agent that dtss up started.\n"
	  "Running tasks get 10 seconds to finish. Unfinished tasks run after the next dtss up.",
	  0, 0, command_down },
	{ "store backup", "FILE",
	  "Copy the store to a new file, even while the scheduler is running.\n"
	  "By default, this copies the store that dtss up uses. Use --path to select another local store, or --store for Redis or Raft. FILE must not exist.",
	  1, 1, command_store },
	{ "store restore", "FILE",
	  "Restore a store from a backup.\n"
	  "Stop the scheduler first. By default, this replaces the store that dtss up uses, and keeps the previous file next to it. Use --path to select another local store. With --store, this fills a new Redis or Raft store; it never replaces an existing one.",
	  1, 1, command_store },
	{ "store check", "[FILE]",
	  "Verify a store or a backup without changing it.\n"
	  "Without FILE, check the file given by --path, or else the store of dtss up.",
	  0, 1, command_store },
	{ "store copy", "SOURCE TARGET",
	  "Copy a stopped scheduler's store to a new store of any kind, and verify it.\nEach store "
	  "is a file name, sqlite:FILE, postgres:CONNINFO, a postgres:// or redis:// URL, or "
	  "raft:DIR. TARGET must be new.",
	  2, 2, command_store_copy },
};
const size_t command_count = LENGTH(commands);

/* Which commands take an option; "*": every one, and dtss itself. Those that describe a task are in the table of its fields. */
static const struct {
	struct option_def def;
	const char *commands;
} options[] = {
	{ { "name", "NAME", "select tasks with this name" }, FILTER_COMMANDS },
	{ { "search", "TEXT", "select tasks whose name contains TEXT, ignoring case" }, FILTER_COMMANDS },
	{ { "key", "KEY", "select tasks that were submitted with this idempotency key" }, FILTER_COMMANDS },
	{ { "queue", "QUEUE", "select tasks in this queue" }, FILTER_COMMANDS },
	{ { "label", "NAME[=VALUE]", "select tasks with this label (repeatable)" }, FILTER_COMMANDS },
	{ { "state", "STATE,STATE", "select tasks in one of these states, such as running,failed" }, FILTER_COMMANDS },
	{ { "cause", "CAUSE,CAUSE", "select tasks by the reason for their state, such as timeout or out_of_memory" },
	  FILTER_COMMANDS },
	{ { "worker", "WORKER", "select tasks that are or were assigned to this worker" }, FILTER_COMMANDS },
	{ { "owner", "NAME", "select tasks that were submitted with the token NAME" }, FILTER_COMMANDS },
	{ { "mine", NULL, "select tasks that you own" }, FILTER_COMMANDS },
	{ { "array", "ID", "select the indices of this array" }, FILTER_COMMANDS },
	{ { "group", "GROUP", "select tasks in this group" }, FILTER_COMMANDS },
	{ { "since", "TIME",
	    "select tasks that finished at or after TIME, which is an RFC 3339 time or an age such as 12h" },
	  FILTER_COMMANDS },
	{ { "until", "TIME", "select tasks that finished before TIME" }, FILTER_COMMANDS },
	{ { "since", "TIME", "show entries since TIME: an RFC 3339 time, or an age such as 12h" }, "audit" },
	{ { "actor", "NAME", "show only the actions of the token NAME (without tokens, NAME is the client's address)" },
	  "audit" },
	{ { "action", "ACTION",
	    "show only this action (such as task.cancel) or category of actions (such as schedule)" },
	  "audit" },
	{ { "object", "NAME|ID", "show only the entries about this task, schedule, worker, token, queue or key" },
	  "audit" },
	{ { "owner", "NAME", "list only the schedules that the token NAME owns" }, "schedule.ls" },
	{ { "mine", NULL, "list only the schedules that you own" }, "schedule.ls" },
	{ { "owner", "NAME", "make the token NAME the schedule's owner (admins only)" }, "schedule.edit" },
	{ { "owner", "NAME", "list only the keys that apply to the tasks of the token NAME" }, "limit.ls" },
	{ { "task", "ID", "select the events of this task, or of this array and its indices" }, "events" },
	{ { "group", "GROUP", "select the events of the tasks in this group" }, "events" },
	{ { "queue", "QUEUE", "select the events of the tasks in this queue" }, "events" },
	{ { "schedule", "NAME", "select the events of the tasks of this schedule" }, "events" },
	{ { "worker", "WORKER", "select the events of this worker and its attempts" }, "events" },
	{ { "follow", NULL, "keep printing new events (-f)" }, "events" },
	{ { "tail", "NUMBER", "print the last NUMBER events (default: 20) (-n)" }, "events" },
	{ { "after", "EVENT",
	    "print all events after EVENT, a position that this command has printed; 0 prints all events" },
	  "events" },
	{ { "json", NULL, "print each event as one line of JSON" }, "events" },
	{ { "cell", "NUMBER",
	    "use only this cell, which is one shard of a scaled-out deployment; see dtss_cells(7) "
	    "(default: all cells)" },
	  FILTER_COMMANDS
	  " stats top workers workers.forget drain cordon uncordon audit group.ls queue.ls limit.ls schedule.ls" },
	{ { "cell", "NUMBER", "replay the tasks of this cell; required if there are several cells" }, "what-if" },
	{ { "interval", "DURATION", "measure the rates and update the screen every DURATION (default: 2s)" }, "top" },
	{ { "retried", NULL,
	    "include tasks that you have already retried with 'dtss retry' (default: omit them if you filter by state)" },
	  "ls rm" },
	{ { "indices", NULL, "also list each index of an array as a separate task" }, "ls" },
	{ { "all", NULL, "select all tasks that the command applies to" }, FILTER_VERBS },
	{ { "dry-run", NULL, "report what would be affected, but change nothing" }, FILTER_VERBS },
	{ { "yes", NULL, "do not ask for confirmation on a terminal (-y)" }, "cancel rm" },
	{ { "limit", "NUMBER", "list at most NUMBER tasks (default: 100 on a terminal, otherwise all)" }, "ls" },
	{ { "sort", "COLUMN,COLUMN", "sort by these columns; write -COLUMN for descending order" }, "ls" },
	{ { "columns", "COLUMN,COLUMN", "show these columns, such as id,state,name,runtime" }, "ls" },
	{ { "jsonl", NULL, "print each task as one line of JSON" }, "ls" },
	{ { "file", "FILE",
	    "read a workflow (see dtss_workflow(5)) or JSON tasks from FILE: one object, an array, or one object per "
	    "line; use - for stdin (-f)" },
	  "submit" },
	{ { "set", "NAME=VALUE", "set a parameter of the workflow (repeatable)" },
	  "submit graph rehearse schedule.add schedule.edit" },
	{ { "file", "FILE", "read the workflow from FILE; see dtss_workflow(5) (-f)" },
	  "rehearse schedule.add schedule.edit" },
	{ { "check", "COMMAND",
	    "run this shell command after each run; a nonzero exit status means that the outcome is wrong" },
	  "rehearse" },
	{ { "lines", "FILE", "submit each line of FILE as a shell command; use - for stdin" }, "submit" },
	{ { "dry-run", NULL, "print each task's command, environment and dependencies, but submit nothing" },
	  "submit" },
	{ { "wait", NULL, "wait for the submitted tasks to finish, like dtss wait" }, "submit" },
	{ { "wait", NULL, "wait for the task to finish first" }, "result" },
	{ { "wait", NULL, "wait until the workers run no more tasks" }, "drain" },
	{ { "timeout", "DURATION", "with --wait, give up after DURATION and exit with 1 (default: no limit)" },
	  "drain" },
	{ { "keep", NULL, "record the command's stdout (at most 4 KiB) and print it again when the step is skipped" },
	  "step" },
	{ { "on-each", "TAG", "submit one task for each online worker that has this tag" }, "submit" },
	{ { "no-input", NULL, "do not forward standard input to the command (-n)" }, "run" },
	{ { "no-env", NULL,
	    "do not pass your environment to the task (default: pass it if the task runs on this machine)" },
	  "run submit" },
	{ { "follow", NULL, "keep printing new output until the task finishes (-f)" }, "logs" },
	{ { "attempt", "NUMBER", "print the output of this attempt (default: the latest)" }, "logs" },
	{ { "tail", "NUMBER", "print only the last NUMBER lines" }, "logs" },
	{ { "stderr", NULL, "print the task's stderr instead of its stdout" }, "logs" },
	{ { "at", "EVENT", "explain the task's state just after EVENT, a position that dtss events has printed" },
	  "why" },
	{ { "number", "NUMBER", "show NUMBER run times (default: 5) (-n)" }, "cron.next" },
	{ { "tz", "ZONE", "time zone of the expression (default: local)" }, "cron.next" },
	{ { "from", "TIME", "show the run times after TIME (default: now)" }, "cron.next" },
	{ { "dst-gap", "RULE",
	    "handle a time that a daylight saving change skips: run_at_transition or skip (default: "
	    "run_at_transition)" },
	  "cron.next" },
	{ { "dst-fold", "RULE",
	    "handle a time that a daylight saving change repeats: first, second or both (default: first)" },
	  "cron.next" },
	{ { "from", "TIME", "start, in the schedule's zone, e.g. '2027-01-05 03:00' (required)" },
	  "schedule.backfill" },
	{ { "to", "TIME", "end of the period, exclusive (default: now)" }, "schedule.backfill" },
	{ { "dry-run", NULL, "print what would be done, but change nothing" }, "schedule.backfill schedule.import" },
	{ { "key", "KEY", "idempotency key: a signal sent again with the same KEY is ignored" }, "signal" },
	{ { "tz", "ZONE", "time zone of the jobs that have no CRON_TZ (default: local)" }, "schedule.import" },
	{ { "read-only", NULL,
	    "keep the scheduler from writing to FILE (recommended). Processed rows then stay in the table. "
	    "Run this command again from time to time: its SQL output also deletes those rows" },
	  "outbox" },
	{ { "list", NULL, "list the registered outboxes and their status" }, "outbox" },
	{ { "remove", NULL, "stop taking tasks from FILE; the file is not changed" }, "outbox" },
	{ { "prune", NULL, "remove the schedules of jobs that are no longer in the file" }, "schedule.import" },
	{ { "source", "NAME", "identify the crontab by NAME instead of its path; use it with stdin" },
	  "schedule.import" },
	{ { "system", NULL, "expect a user name before each command, as in /etc/crontab" }, "schedule.import" },
	{ { "on", "WORKER", "run the jobs on this worker or host (default: this machine)" }, "schedule.import" },
	{ { "dot", NULL, "print a graph in the DOT language of Graphviz" }, "states graph" },
	{ { "slots", "NUMBER", "run up to NUMBER tasks at a time (default: the number of CPUs)" }, "up" },
	{ { "tags", "TAG,TAG", "give the agent tags that tasks can require (default: none)" }, "up" },
	{ { "resource", "NAME=AMOUNT", "offer a resource that tasks can request, such as gpu=2 (repeatable)" }, "up" },
	{ { "users", "NAME,NAME", "let tasks run as these users with --user (requires root)" }, "up" },
	{ { "secrets-dir", "DIR",
	    "read a task's secret NAME from DIR/QUEUE/NAME (default: the folder named secrets in the state directory)" },
	  "up" },
	{ { "container-engine", "URL",
	    "use the Docker or Podman engine at URL; 'none' turns containers off (default: auto, which finds an engine)" },
	  "up" },
	{ { "allow-volume", "PATH", "let container tasks mount PATH and everything below it (repeatable)" }, "up" },
	{ { "allow-host-network", NULL, "let container tasks use this machine's network" }, "up" },
	{ { "listen", "HOST:PORT", "listen on this address (default: 127.0.0.1:8080, or the next free port)" }, "up" },
	{ { "config", "FILE", "read the scheduler's settings from FILE; see dtssd.conf(5)" }, "up" },
	{ { "host", "NAME", "a DNS name or IP address at which other machines reach this one (required) (repeatable)" },
	  "cluster.init" },
	{ { "yes", NULL, "recover the member, instead of only inspecting it (-y)" }, "cluster.recover" },
	{ { "cells", "N,N",
	    "place the queue in these cells (shards, see dtss_cells(7)); the queue must have no unfinished tasks" },
	  "queue.set" },
	{ { "cell-token-file", "FILE", "read an admin token of the new cell from FILE" }, "cell.add" },
	{ { "own-url", "URL",
	    "tell the other cells to reach cell 0, the original scheduler, at URL; allowed only when "
	    "you add the first cell (default: detected)" },
	  "cell.add" },
	{ { "force", NULL, "add the cell again after its store was restored from a backup" }, "cell.add" },
	{ { "force", NULL,
	    "remove the cell even if it is unreachable or still holds idempotency keys; "
	    "all tasks, schedules and keys in the cell are lost" },
	  "cell.rm" },
	{ { "port", "PORT", "listen on this port (default: 8443)" }, "cluster.init" },
	{ { "start", NULL, "also start the scheduler in the background; dtss down stops it" }, "cluster.init" },
	{ { "store", "STORE", "use the Redis or Raft store at this address: a redis:// URL or raft:DIR" },
	  "store.backup store.restore" },
	{ { "store-schema", "NAME", "the schema of the PostgreSQL store (default: dtss)" }, "store.copy" },
	{ { "defaults", NULL, "discard the options saved by earlier calls of dtss up" }, "up" },
	{ { "json", NULL, "print the API response as JSON" },
	  "submit ls show wait why cancel retry hold release rm workers workers.forget drain cordon uncordon stats cluster.status schedule.add schedule.edit schedule.ls "
	  "schedule.show schedule.pause schedule.resume schedule.fire schedule.rm signal group.ls group.close token.create token.ls token.rotate token.revoke audit "
	  "queue.ls queue.pause queue.resume queue.set limit.ls limit.set eta what-if cell.add cell.ls cell.rm" },
	{ { "url", "URL",
	    "connect to the scheduler at URL, or to the leader among URL,URL,... (default: $DTSS_URL, then your own "
	    "scheduler from 'dtss up' or 'dtss cluster init', then http://127.0.0.1:8080)" },
	  "*" },
	{ { "server", "URL", "same as --url" }, "*" },
	{ { "path", "FILE",
	    "connect to the scheduler of this store file; dtss://HOST:PORT also works (default: $DTSS_PATH)" },
	  "*" },
	{ { "token-file", "FILE",
	    "read the bearer token from the first line of FILE (default: the token in $DTSS_TOKEN)" },
	  "*" },
	{ { "ca", "FILE", "trust only the CA certificates in FILE (default: $DTSS_CA, then the system's CAs)" }, "*" },
	{ { "client-cert", "FILE", "authenticate with the client certificate in FILE (default: $DTSS_CLIENT_CERT)" },
	  "*" },
	{ { "client-key", "FILE", "read the client certificate's key from FILE (default: $DTSS_CLIENT_KEY)" }, "*" },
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

int command_is_among(const struct command *command, const char *names)
{
	return words_have(names, command->name);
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
	{ "run", &json_task, offsetof(struct cli, task), "array max-active max-failed", NULL },
	{ "submit", &json_task, offsetof(struct cli, task), "", NULL },
	{ "token.create", &json_token_create, offsetof(struct cli, task), "", NULL },
	{ "token.rotate", &json_token_rotate, offsetof(struct cli, task), "", NULL },
	{ "cluster.invite", &json_token_invite, offsetof(struct cli, task), "", NULL },
	{ "queue.set", &json_queue_settings, offsetof(struct cli, task), "", NULL },
	{ "limit.set", &json_limit_settings, offsetof(struct cli, task), "", NULL },
	{ "limit.set", &json_limit_asked, offsetof(struct cli, task), "", NULL },
	{ "what-if", &json_what_if, offsetof(struct cli, task), "", NULL },
	{ "rehearse", &json_task, offsetof(struct cli, task), "", "env" },
	{ "run submit", &json_task_asked, offsetof(struct cli, task), "", NULL },
	{ SCHEDULED, &json_schedule, offsetof(struct cli, schedule), "", NULL },
	{ SCHEDULED, &json_schedule_asked, offsetof(struct cli, schedule), "", NULL },
	{ SCHEDULED, &json_task, offsetof(struct cli, task), "key not-before after hold on-failure",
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

size_t command_options(const struct command *command, struct option_def defs[COMMAND_OPTIONS_MAX])
{
	const struct json_field *field = NULL;
	const struct described *where;
	size_t count = 0;

	while ((field = field_option(command, field, &where))) {
		defs[count] = field->option;
		if (strcmp(field->option.name, "name") == 0 && command_is_among(command, SCHEDULED))
			defs[count].help = command_is_among(command, "schedule.add") ?
						   "name the schedule (default: the name of the program)" :
						   "not supported here, because a schedule cannot be renamed";
		count++;
	}
	for (size_t i = 0; i < LENGTH(options); i++)
		if (options[i].commands[0] == '*' || (command && words_have(options[i].commands, command->name)))
			defs[count++] = options[i].def;
	for (size_t i = 0; command && command->run == command_store && i < count; i++) {
		if (strcmp(defs[i].name, "path") == 0)
			defs[i].help = "use the store in FILE (default: $DTSS_PATH, then the store of dtss up)";
		else if (strcmp(defs[i].name, "url") == 0)
			defs[i].help = "not needed; the only accepted value is the URL that dtss up prints";
		else if (strcmp(defs[i].name, "token-file") == 0 || strcmp(defs[i].name, "ca") == 0 ||
			 strncmp(defs[i].name, "client-", strlen("client-")) == 0)
			defs[i].help = "not used by this command";
	}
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
