/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <limits.h>
#include <string.h>
#include "dtss/cell/cell.h"
#include "dtss/cluster/setup.h"
#include "dtss/help.h"
#include "dtss/run/docker_advice.h"
#include "dtss/schedule/schedules.h"
#include "dtss/share/share.h"
#include "dtss/tasks/many.h"
#include "dtss/workflow/keys.h"

static const char *retry_advice(const char *option)
{
	static const char *const fixed[] = { "--gpus", "--resource", "--priority" };

	for (size_t i = 0; i < LENGTH(fixed); i++)
		if (strcmp(option, fixed[i]) == 0)
			return "a retry keeps this option of the task; to change it, submit the task again";
	return NULL;
}

static int submit_is_offline(const struct cli *cli)
{
	return cli->dry_run;
}

static int graph_is_offline(const struct cli *cli)
{
	return graph_is_file(cli->operands[0]);
}

static const struct option_help schedule_add_helps[] = {
	{ "name", "name the schedule (default: the name of the program)" },
	{ NULL, NULL },
};

static const struct option_help schedule_edit_helps[] = {
	{ "name", "not supported here, because a schedule cannot be renamed" },
	{ NULL, NULL },
};

static const struct option_help retry_helps[] = {
	{ "timeout", "change the time limit per attempt, e.g. to 90s or 2h" },
	{ "retries", "change the number of automatic retries after a failure" },
	{ "cpus", "change the reserved CPUs, e.g. to 2 or 0.5" },
	{ "mem", "change the reserved memory, e.g. to 8G" },
	{ NULL, NULL },
};

static const struct option_help store_helps[] = {
	{ "path", "use the store in FILE (default: $DTSS_PATH, then the store of dtss up)" },
	{ "url", "not needed; the only accepted value is the URL that dtss up prints" },
	{ "token-file", "not used by this command" },
	{ "ca", "not used by this command" },
	{ "client-cert", "not used by this command" },
	{ "client-key", "not used by this command" },
	{ NULL, NULL },
};

const struct command commands[] = {
	{ "run", "[--] COMMAND [ARGUMENT]...",
	  "Run a command on a worker and stream its output.\n"
	  "Standard input is forwarded, and dtss exits with the command's status. Ctrl-C cancels the task.",
	  1, INT_MAX, .run = command_run, .flags = COMMAND_ADDS_WORK | COMMAND_WRAPS, .groups = help_task_groups,
	  .advise = docker_advice },
	{ "submit", "[--] COMMAND [ARGUMENT]...",
	  "Submit a command, a workflow or a file of tasks and print the IDs.\n"
	  "For a workflow, the name of its group is printed instead.",
	  0, INT_MAX, .run = command_submit, .flags = COMMAND_ADDS_WORK | COMMAND_RUNS_WORKFLOW,
	  .groups = help_task_groups, .advise = docker_advice, .is_offline = submit_is_offline },
	{ "ls", "",
	  "List tasks, newest last.\n"
	  "An array is listed as one task unless you give --indices.",
	  0, 0, .run = command_ls, .flags = COMMAND_SELECTS },
	{ "errors", "",
	  "Count the failed tasks by name and error.\n"
	  "Tasks in backoff count too, and retried tasks do not. Values that differ within a group are masked. Other commands select a group with --fingerprint.",
	  0, 0, .run = command_errors, .flags = COMMAND_SELECTS },
	{ "show", "[ID]...",
	  "Show the details and attempts of tasks.\nSelect tasks by ID or with filters. In place "
	  "of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, .run = command_show, .flags = COMMAND_SELECTS | COMMAND_LAST_RUN },
	{ "logs", "[ID]...",
	  "Print the output of tasks.\nSelect tasks by ID or with filters. In place of an ID, a "
	  "schedule's name selects its latest task.",
	  0, INT_MAX, .run = command_logs, .flags = COMMAND_SELECTS | COMMAND_LAST_RUN },
	{ "result", "ID", "Print the result of a task: the data that it wrote to the file $DTSS_RESULT.", 1, 1,
	  .run = command_result },
	{ "artifacts", "[ID|RUN]",
	  "List or download the files that a task or a workflow run has produced.\n"
	  "Each task of a run and each index of an array has its own subdirectory. A schedule's name selects its latest run.",
	  0, 1, .run = command_artifacts, .flags = COMMAND_LAST_RUN | COMMAND_TAKES_RUN },
	{ "step", "NAME -- CMD [ARGUMENT]...",
	  "Mark a step in a task's script, so that a retry does not repeat it.\n"
	  "Run CMD, or skip it if it succeeded in an earlier attempt of the same task.",
	  2, INT_MAX, .run = command_step, .flags = COMMAND_LOCAL },
	{ "progress", "DONE TOTAL [MESSAGE]",
	  "Report progress from within a task's script.\n"
	  "dtss ls and dtss show display the progress while the task runs. A TOTAL of 0 means that the total is unknown.",
	  2, 3, .run = command_progress },
	{ "wait", "[ID]...",
	  "Wait for tasks to finish; exit with 0 if all of them succeeded.\nSelect tasks by ID or "
	  "with filters. In place of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, .run = command_wait, .flags = COMMAND_SELECTS | COMMAND_LAST_RUN },
	{ "why", "[ID]...",
	  "Explain why a task is not running, or why it failed.\nSelect tasks by ID or with "
	  "filters. In place of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, .run = command_why, .flags = COMMAND_SELECTS | COMMAND_LAST_RUN | COMMAND_EXPLAINS },
	{ "eta", "[ID]...",
	  "Estimate when tasks start and finish.\nThe estimate uses the durations of earlier tasks "
	  "with the same name; see dtss_planning(7). Select tasks by ID or with filters. In place "
	  "of an ID, a schedule's name selects its latest task.",
	  0, INT_MAX, .run = command_eta, .flags = COMMAND_SELECTS | COMMAND_SERIAL },
	{ "cancel", "[ID]...",
	  "Cancel tasks and stop their processes.\n"
	  "Select tasks by ID, with filters or with --all. The attached descendants of a job are cancelled too, even if it has finished.",
	  0, INT_MAX, .run = command_task_verb, .flags = COMMAND_SELECTS | COMMAND_CHANGES_TASKS,
	  .task_operation = &operation_cancel },
	{ "retry", "[ID]...",
	  "Retry finished tasks as new tasks.\n"
	  "If a task's failure caused its dependents to be skipped, they are resubmitted too. Filters and --all select failed, expired and "
	  "quarantined tasks, unless you give --state. If you select tasks by ID, the IDs of the new tasks are printed. Otherwise dtss prints only how many tasks it retried.",
	  0, INT_MAX, .run = command_task_verb, .flags = COMMAND_SELECTS | COMMAND_CHANGES_TASKS, .helps = retry_helps,
	  .advise = retry_advice, .task_operation = &operation_retry },
	{ "mark", "ID succeeded",
	  "Mark a task as succeeded without running it.\n"
	  "The task must be waiting, or have finished without success. It gets a succeeded replacement, whose ID is printed, and its dependents run.",
	  2, 2, .run = command_mark, .flags = COMMAND_NEEDS_ID },
	{ "hold", "[ID]...",
	  "Prevent waiting tasks from starting until you release them.\n"
	  "Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, .run = command_task_verb, .flags = COMMAND_SELECTS | COMMAND_CHANGES_TASKS,
	  .task_operation = &operation_hold },
	{ "release", "[ID]...",
	  "Release held tasks so that they can start.\n"
	  "Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, .run = command_task_verb, .flags = COMMAND_SELECTS | COMMAND_CHANGES_TASKS,
	  .task_operation = &operation_release },
	{ "promote", "[ID]...",
	  "End the delay or backoff of waiting tasks.\n"
	  "They keep their IDs and remaining retries. Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, .run = command_task_verb, .flags = COMMAND_SELECTS | COMMAND_CHANGES_TASKS,
	  .task_operation = &operation_promote },
	{ "priority", "[ID]... N",
	  "Change the priority of waiting tasks.\n"
	  "A higher N runs first, and N may be negative. For an array, all unfinished indices change. "
	  "Select tasks by ID, with filters or with --all.",
	  1, INT_MAX, .run = command_priority,
	  .flags = COMMAND_SELECTS | COMMAND_CHANGES_TASKS | COMMAND_SETS_PRIORITY },
	{ "timeout", "ID DURATION",
	  "Change the time limit of a waiting or running task.\n"
	  "DURATION, such as 90m or 3d, counts from the start of each attempt. For an array, all unfinished indices change.",
	  2, 2, .run = command_timeout, .flags = COMMAND_NEEDS_ID },
	{ "send", "ID|REF NAME [JSON]",
	  "Send a message to a job.\n"
	  "The job receives it under NAME, now or whenever it asks for it. The default value is null. "
	  "With --task-key, omit the ID.",
	  1, 3, .run = command_send, .flags = COMMAND_NEEDS_ID, .groups = help_send_groups },
	{ "rm", "[ID]...",
	  "Remove finished tasks and their output.\n"
	  "Select tasks by ID, with filters or with --all.",
	  0, INT_MAX, .run = command_task_verb, .flags = COMMAND_SELECTS | COMMAND_CHANGES_TASKS,
	  .task_operation = &operation_remove },
	{ "events", "",
	  "Print the latest changes of tasks and workers.\n"
	  "With --follow, dtss prints each event once, also across restarts and failovers of the scheduler.",
	  0, 0, .run = command_events, .groups = help_event_groups,
	  .after_restore = "Earlier event numbers are no longer valid; run the command again" },
	{ "top", "",
	  "Show the queues, the workers and the task rates, updated live.\n"
	  "When stdout is not a terminal, dtss prints one report as plain text and exits.",
	  0, 0, .run = command_top, .groups = help_event_groups, .after_restore = "Run the command again" },
	{ "workers", "", "List the workers and their status.", 0, 0, .run = command_workers },
	{ "workers forget", "WORKER...",
	  "Declare workers dead, free their tasks and remove them from the list.\n"
	  "Their attempts count as lost. Make sure that their processes have exited, or a task may run twice at the same time: a worker that is only cut off keeps running its long jobs. A worker that is online cannot be forgotten.",
	  1, INT_MAX, .run = command_worker_verb, .operation = "forget" },
	{ "drain", "WORKER...", "Stop assigning tasks to workers and let their running tasks finish.", 1, INT_MAX,
	  .run = command_drain, .operation = "drain" },
	{ "cordon", "WORKER...", "Stop assigning tasks to workers, as drain does, but list them as cordoned.", 1,
	  INT_MAX, .run = command_worker_verb, .operation = "cordon" },
	{ "uncordon", "WORKER...", "Let drained, cordoned or paused workers receive tasks again.", 1, INT_MAX,
	  .run = command_worker_verb, .operation = "uncordon" },
	{ "queue ls", "", "List the queues with their settings and load.", 0, 0, .run = command_queue_ls },
	{ "queue pause", "QUEUE...",
	  "Stop starting the tasks of queues.\n"
	  "Running tasks continue, and the queues still accept new tasks.",
	  1, INT_MAX, .run = command_queue_verb, .operation = "pause" },
	{ "queue resume", "QUEUE...", "Resume paused queues.", 1, INT_MAX, .run = command_queue_verb,
	  .operation = "resume" },
	{ "queue set", "QUEUE",
	  "Change the limits, defaults, caps, fair share or cells of a queue.\n"
	  "Defaults and caps apply to new tasks; other changes also apply to waiting tasks. Settings that you do not specify are kept. The value none removes a setting. See dtss_limits(7).",
	  1, 1, .run = command_queue_set },
	{ "limit ls", "[KEY]",
	  "List the concurrency and rate keys with their limits and load.\n"
	  "A key is listed while an unfinished task names it, or if it has an override.",
	  0, 1, .run = command_limit_ls },
	{ "limit set", "KEY",
	  "Override the limit of a concurrency key or a rate key.\nThe change "
	  "applies immediately, even to waiting tasks. The value none removes an override. See "
	  "dtss_limits(7).",
	  1, 1, .run = command_limit_set },
	{ "stats", "", "Print the scheduler's statistics.", 0, 0, .run = command_stats },
	{ "what-if", "",
	  "Predict waiting times with added workers or changed settings.\n"
	  "The scheduler replays past tasks in a simulation, with and without the changes. It runs no task and changes nothing; see dtss_planning(7).",
	  0, 0, .run = command_what_if },
	{ "cluster status", "",
	  "List the schedulers that share the store, and show the leader.\n"
	  "Any member can respond. The exit status is 1 if there is no leader.",
	  0, 0, .run = command_cluster_status },
	{ "cluster resume", "",
	  "Resume a scheduler that was started with --paused.\n"
	  "It then starts tasks, runs schedules, and removes old tasks and unused files.",
	  0, 0, .run = command_cluster_resume },
	{ "cluster remove", "MEMBER",
	  "Remove a member from a Raft cluster.\n"
	  "MEMBER is an ID or a URL from dtss cluster status. The remaining members must have a majority; see dtss_raft(7).",
	  1, 1, .run = command_cluster_remove },
	{ "cluster recover", "DIR",
	  "Recover a Raft cluster that has lost its majority.\nThe cluster is rebuilt from the "
	  "data of one stopped member. Changes that "
	  "this member lacks are lost. Without --yes, the command only prints the term and index "
	  "of the member's last log entry; see dtss_raft(7).",
	  1, 1, .run = command_cluster_recover, .flags = COMMAND_LOCAL },
	{ "cluster init", "",
	  "Set up a scheduler that other machines reach over TLS.\n"
	  "This creates a CA, a server certificate, an admin token and dtssd.conf in $XDG_CONFIG_HOME/dtss or "
	  "~/.config/dtss (/etc/dtss for root). Existing files are kept. Afterwards, your dtss commands connect to this scheduler by default.",
	  0, 0, .run = command_cluster_init, .flags = COMMAND_LOCAL },
	{ "cluster renew", "",
	  "Renew the server certificate if it expires within 60 days.\n"
	  "This needs ca.key from dtss cluster init. dtssd loads the new certificate within a minute.",
	  0, 0, .run = command_cluster_renew, .flags = COMMAND_LOCAL },
	{ "cluster invite", "[NAME]",
	  "Print a command that adds a worker; run it on the worker's machine.\n"
	  "The printed command works only once. NAME sets the worker's name.",
	  0, 1, .run = command_cluster_invite },
	{ "cell add", "URL",
	  "Scale out: add the scheduler at URL as another cell (shard).\nStart that dtssd with an "
	  "unused --cell number and an empty store. The cell gets work once you place a queue "
	  "there with dtss queue set --cells. For a cell that was added before, the command "
	  "updates the address. See dtss_cells(7).",
	  1, 1, .run = command_cell_add },
	{ "cell ls", "",
	  "List the cells with their state, load and queues.\n"
	  "The queue * stands for all queues that are not listed. The exit status is 1 if a cell is unreachable.",
	  0, 0, .run = command_cell_ls },
	{ "cell rm", "CELL",
	  "Remove a drained cell, given by its number.\n"
	  "The cell must have no queues, unfinished tasks or schedules. Its finished tasks are no longer listed.",
	  1, 1, .run = command_cell_rm },
	{ "token create", "NAME",
	  "Create a token with a role, and print it.\n"
	  "The token cannot be shown again. Once a token exists, all clients must use tokens. dtss_security(7) lists the exceptions.",
	  1, 1, .run = command_token_create },
	{ "token ls", "", "List the tokens and invitations with their roles and expiry times.", 0, 0,
	  .run = command_token_ls },
	{ "token rotate", "NAME",
	  "Replace a token with a new one that has the same rights, and print it.\n"
	  "The old token stays valid for a while, so that you can update its clients without an outage.",
	  1, 1, .run = command_token_rotate },
	{ "token revoke", "NAME...",
	  "Revoke tokens or invitations, and disconnect their clients.\n"
	  "The tasks and schedules of a revoked token keep running; this command lists them. If you create a token with the same name, it becomes their owner.",
	  1, INT_MAX, .run = command_token_revoke },
	{ "usage", "",
	  "Report the CPU, memory and GPU hours of each owner, queue or day.\n"
	  "Every attempt and array index counts, even if its task has been removed. Days are in UTC.",
	  0, 0, .run = command_usage },
	{ "audit", "",
	  "Show who submitted, cancelled, retried, removed or changed what.\n"
	  "The oldest entry comes first. If entries from the requested period have been deleted, dtss prints a warning. See dtss_security(7).",
	  0, 0, .run = command_audit },
	{ "cron next", "EXPRESSION", "Show the next run times of a cron expression.", 1, INT_MAX, .run = command_cron,
	  .flags = COMMAND_LOCAL },
	{ "schedule add", "[--] COMMAND [ARGUMENT]...",
	  "Run a command or a workflow on a schedule, or when an event occurs.\n"
	  "You can put the schedule's name first: dtss schedule add NAME --every 5s -- COMMAND\n"
	  "To schedule a workflow, give --file FILE instead of a command.",
	  0, INT_MAX, .run = command_schedule_add, .flags = COMMAND_ADDS_WORK, .groups = help_task_groups,
	  .advise = docker_advice, .helps = schedule_add_helps, .take_name = schedule_take_name },
	{ "schedule edit", "NAME [-- CMD [ARGUMENT]...]",
	  "Change the settings, the command or the workflow of a schedule.\n"
	  "Settings that you do not specify are kept. An empty value, as in --timeout '', restores the default "
	  "that is shown below.\n"
	  "A new command runs in your current directory, unless the schedule has --cwd.",
	  1, INT_MAX, .run = command_schedule_edit, .flags = COMMAND_EDITS, .groups = help_task_groups,
	  .advise = docker_advice, .helps = schedule_edit_helps },
	{ "schedule ls", "", "List the schedules with their next and last runs.", 0, 0, .run = command_schedule_ls },
	{ "schedule show", "NAME...", "Show the details of schedules.", 1, INT_MAX, .run = command_schedule_show },
	{ "schedule pause", "NAME...", "Pause schedules; runs that become due are skipped.", 1, INT_MAX,
	  .run = command_schedule_verb, .operation = "pause" },
	{ "schedule resume", "NAME...", "Resume paused schedules.", 1, INT_MAX, .run = command_schedule_verb,
	  .operation = "resume" },
	{ "schedule fire", "NAME...", "Run schedules now and print the task IDs or group names.", 1, INT_MAX,
	  .run = command_schedule_fire },
	{ "schedule rm", "NAME...", "Remove schedules; their existing tasks are kept.", 1, INT_MAX,
	  .run = command_schedule_verb, .operation = "remove" },
	{ "schedule backfill", "NAME",
	  "Run a schedule for each scheduled time in a past period.\n"
	  "Times that already have a run are skipped, unless it was cancelled; use dtss rerun to repeat them.",
	  1, 1, .run = command_schedule_backfill },
	{ "schedule import", "FILE",
	  "Create a schedule for each job in a crontab.\n"
	  "Use - as FILE to read stdin. Cron keeps running the jobs until you remove them from the crontab.",
	  1, 1, .run = command_schedule_import, .flags = COMMAND_ADDS_WORK },
	{ "apply", "PATH...",
	  "Make the schedules match workflow files.\n"
	  "A directory is searched recursively. All files are checked before anything is changed.",
	  1, INT_MAX, .run = command_apply, .flags = COMMAND_ADDS_WORK | COMMAND_DEPLOYS },
	{ "outbox", "[FILE]",
	  "Register an application's SQLite database as a source of tasks.\n"
	  "This command prints the SQL that creates the outbox table in FILE. From then on, the scheduler turns each "
	  "row that the application commits to that table into a task.",
	  0, 1, .run = command_outbox, .flags = COMMAND_ADDS_WORK },
	{ "signal", "NAME [PAYLOAD]", "Send a named signal to the schedules and tasks that wait for it.", 1, 2,
	  .run = command_signal, .is_offline = signal_is_offline },
	{ "runs", "[SCHEDULE|RUN]",
	  "List workflow runs, latest last, or show one run.\n"
	  "Times are in the schedule's zone. Without a schedule, they are in the local zone. See dtss_runs(7).",
	  0, 1, .run = command_runs },
	{ "rerun", "[RUN]",
	  "Run a finished workflow run again, or all runs of a period.\n"
	  "Use --failed to repair a run. Either all selected tasks run or none does. The names of the runs are printed. See dtss_runs(7).",
	  0, 1, .run = command_rerun, .groups = help_rerun_groups },
	{ "graph", "FILE|GROUP|ID",
	  "Show the dependencies and task states of a workflow.\n"
	  "Give a workflow file, the name of a group, or the ID of a task in a group. The ID of a durable job, or of one of its descendants, shows their tree.",
	  1, 1, .run = command_graph, .flags = COMMAND_LAST_RUN, .is_offline = graph_is_offline },
	{ "rehearse", "",
	  "Test on this machine whether a workflow survives crashes.\n"
	  "The workflow runs many times, each time in a fresh copy of the current directory. After a normal first "
	  "run, each run kills one task or step and compares the outcome with the first run.",
	  0, 0, .run = command_rehearse, .flags = COMMAND_NEEDS_LINUX | COMMAND_LOCAL | COMMAND_RUNS_WORKFLOW },
	{ "workflow schema", "", "Print the JSON Schema of workflow files, for editors.", 0, 0, .run = command_schema,
	  .flags = COMMAND_LOCAL },
	{ "group ls", "", "List the groups and count their tasks by state.", 0, 0, .run = command_group_ls },
	{ "group close", "GROUP...",
	  "Declare that all tasks of a group have been submitted.\n"
	  "Tasks that wait for the group start once it is closed and all its tasks have finished. From then on, the group accepts only retries of its own tasks. Workflow groups are closed automatically.",
	  1, INT_MAX, .run = command_group_close },
	{ "states", "", "Print the task states and the transitions between them.", 0, 0, .run = command_states,
	  .flags = COMMAND_LOCAL },
	{ "ui", "",
	  "Open the web UI in a browser, signed in, and print its address.\n"
	  "If you use a token, the address contains a sign-in code. The code works once and expires after 5 minutes. With --path FILE, dtss serves the UI until you press Ctrl-C. Set $BROWSER to choose the browser (default: xdg-open).",
	  0, 0, .run = command_ui },
	{ "up", "",
	  "Start your own scheduler and agent in the background.\n"
	  "The options are saved and apply to later calls until you override them. dtss up prints the path of its state directory, DIR. Other HTTP clients, such as curl, need the bearer token in DIR/token.",
	  0, 0, .run = command_up, .flags = COMMAND_NEEDS_LINUX | COMMAND_LOCAL | COMMAND_NO_REHEARSAL },
	{ "down", "",
	  "Stop the scheduler and agent that dtss up started.\n"
	  "Running tasks get 10 seconds to finish. Unfinished tasks run after the next dtss up.",
	  0, 0, .run = command_down, .flags = COMMAND_NEEDS_LINUX | COMMAND_LOCAL | COMMAND_NO_REHEARSAL },
	{ "store backup", "FILE",
	  "Copy the store to a new file, even while the scheduler is running.\n"
	  "By default, this copies the store that dtss up uses. Use --path to select another local store, or --store for Redis or Raft. FILE must not exist.",
	  1, 1, .run = command_store, .flags = COMMAND_LOCAL, .groups = help_store_groups, .helps = store_helps },
	{ "store restore", "FILE",
	  "Restore a store from a backup.\n"
	  "Stop the scheduler first. By default, this replaces the store that dtss up uses, and keeps the previous file next to it. Use --path to select another local store. With --store, this fills a new Redis or Raft store; it never replaces an existing one.",
	  1, 1, .run = command_store, .flags = COMMAND_LOCAL | COMMAND_RESTORES_STORE, .groups = help_store_groups,
	  .helps = store_helps },
	{ "store check", "[FILE]",
	  "Verify a store or a backup without changing it.\n"
	  "Without FILE, check the file given by --path, or else the store of dtss up.",
	  0, 1, .run = command_store, .flags = COMMAND_LOCAL | COMMAND_CHECKS_STORE, .groups = help_store_groups,
	  .helps = store_helps },
	{ "store copy", "SOURCE TARGET",
	  "Copy a stopped scheduler's store to a new store of any kind, and verify it.\nEach store "
	  "is a file name, sqlite:FILE, postgres:CONNINFO, a postgres:// or redis:// URL, or "
	  "raft:DIR. TARGET must be new. Schedulers refuse SOURCE afterwards.",
	  2, 2, .run = command_store_copy, .flags = COMMAND_LOCAL },
	{ "store reopen", "STORE",
	  "Let schedulers use the source of dtss store copy again.\n"
	  "Stop using the copy first, or unfinished tasks and schedules run twice.",
	  1, 1, .run = command_store_reopen, .flags = COMMAND_LOCAL },
	{ "store gc", "",
	  "Remove the uploads and artifacts that no task or schedule refers to.\n"
	  "The scheduler must be running. It also does this every hour; see dtss_files(7).",
	  0, 0, .run = command_store_gc },
};
const size_t command_count = LENGTH(commands);

const struct command *command_find(const char *name)
{
	for (size_t i = 0; i < command_count; i++)
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
	return NULL;
}
