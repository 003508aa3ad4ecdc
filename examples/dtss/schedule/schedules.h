/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SCHEDULES_H
#define DTSS_SCHEDULES_H

#include "dtss/client/call.h"

/* Narrows a range that begins with a scheduled time to the first part that one backfill can run. to_ns is exclusive. */
void schedule_backfill_clip(const struct cli *cli, const json_t *schedule, int64_t *from_ns, int64_t *to_ns);
/* Of every schedule there is. take gives 0, or -1 to end it. 0, or -1. */
int schedules_each(struct cli *cli, int (*take)(void *ctx, const json_t *schedule), void *ctx);
/* Makes it, or puts it in place of that of its name. 0, or -1: told. */
int schedule_put(struct cli *cli, struct call *call, json_t *schedule, int is_new);
/* The members that a client may send, of what the API shows. NULL: out of memory. */
json_t *schedule_definition(const json_t *view);
/* The scheduler keeps some omitted members, so this sets them to 0 if only stored has them. Returns 0, or -1 after an error message. */
int schedule_state_removed(json_t *definition, const json_t *stored);
/* Takes the first word of "schedule add NAME --every 5s -- COMMAND". 1: it did; 0: the words are the command. */
int schedule_take_name(struct cli *cli, char **words, int count);
/* Gives cli's task the current directory, which it must then use on this machine. 0, or -1 after an error message. */
int schedule_place(struct cli *cli);
/* Returns 1 if schedule_bind() would bind a new definition to this machine. */
int schedule_lacks_watcher(const json_t *schedule);
/* Binds a schedule for files, or for @reboot, to the machine of its task. 0, or -1: told. */
int schedule_bind(json_t *schedule);
/* Gives all warnings about a stored schedule. Before that, it only refuses one with a strict task. Returns 0 or -1. */
int schedule_warn(const struct cli *cli, const json_t *schedule, int is_stored);
/* Reads --begin and --end again, in the zone of the complete definition. Returns 0, or -1 after printing an error. */
int schedule_take_times(const struct cli *cli, json_t *definition);
/* Prints what the scheduler has answered to a put. */
void schedule_told(const struct cli *cli, const json_t *schedule);

/* schedule_workflow.c */
/* Rejects the options that do not fit the presence or absence of a workflow. CLI_OK or CLI_USAGE. */
int schedule_check_options(const struct cli *cli, int has_workflow, int has_command);
/* Sets the definition's tasks from --file, and its name if it has none. 0, or -1 after an error message. */
int schedule_take_workflow(struct cli *cli, json_t *definition);
/* The same for a file that has been read. */
struct workflow;
int schedule_define(const struct cli *cli, const struct workflow *w, json_t *definition);
/* Copies the stored source and parameters into a definition, if the scheduler has them. */
void schedule_keep_source(const struct cli *cli, json_t *definition);
/* Adds the description, the project and the commit of its workflow to the view of a schedule. */
void schedule_add_origin(const struct cli *cli, json_t *view);
/* Makes the body of a request to fire a schedule, or NULL without --set. 0, or -1 after an error message. */
int schedule_overrides(const struct cli *cli, const char *name, char **ret_body);
/* Returns the number of the schedule's queued runs, or 0 if the scheduler cannot tell. */
size_t schedule_count_queued(const struct cli *cli, const char *name);
/* If the tasks differ between two stored definitions, prints how to move the queued and active runs to the new one. */
void schedule_note_queued(const struct cli *cli, const json_t *before, const json_t *after);
/* Replaces each operand that names a workflow schedule by the group of its most recent run. */
void schedule_select_last_run(struct cli *cli);
/* Prints a line with the group of the most recent run, or with the ID of its task. */
void schedule_print_run(const json_t *schedule);
/* Writes the command of a schedule, or a summary of its workflow. */
void schedule_command_text(const json_t *schedule, char *buf, size_t cap);
/* Without a run record: writes the outcome of a workflow's run, such as "failed", or "" if the scheduler no longer knows the group. */
void schedule_run_outcome(const struct cli *cli, const char *group, char *buf, size_t cap);

#endif
