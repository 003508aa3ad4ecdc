/* SPDX-License-Identifier: MIT */
#ifndef SLURM_SLURM_H
#define SLURM_SLURM_H

#include "common/task_spec.h"
#include "dtss/client/again.h"
#include "dtss/view/view.h"

/*
 * Slurm's commands, as an adapter to the HTTP API; see dtss-slurm(1). A job is a task with the label JOB_LABEL. Its command is
 * this program again, which does on the worker what the scheduler knows nothing about:
 *
 *	sbatch ──► task: dtss-slurm job OPTION... -- SCRIPT ARGUMENT... ──► variables, output files, signal ──► the script
 *
 * Each command is a short process. An error therefore ends it through fail(), and its strings live until it exits.
 */

#define JOB_LABEL SLURM_JOB_LABEL
#define CLUSTER_NAME "dtss"
#define DEFAULT_PARTITION "default"
#define NO_SESSIONS "there are no interactive sessions; use sbatch, or srun without a terminal"
#define MIB INT64_C(1048576)

/* Each returns its exit status. argv[0] is the name of the command. */
int sbatch_main(int argc, char **argv);
int srun_main(int argc, char **argv);
int squeue_main(int argc, char **argv);
int sacct_main(int argc, char **argv);
int scancel_main(int argc, char **argv);
int sinfo_main(int argc, char **argv);
int scontrol_main(int argc, char **argv);
int seff_main(int argc, char **argv);
int job_main(int argc, char **argv);  /* on the worker, for sbatch */
int step_main(int argc, char **argv); /* on the worker, for srun */

extern const char *command_name; /* such as "sbatch" */

/* Prints "COMMAND: error: " and the message. fail() then exits with status 1. */
void complain(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
_Noreturn void fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Prints "COMMAND: warning: " and the message, but only on a terminal, because tools parse both streams of sbatch. */
void caution(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* These return zeroed memory and a formatted string, which the caller must not free. */
void *lasting(size_t size);
char *text_of(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Returns a JSON value that the caller must not release. */
json_t *lasting_json(json_t *value);
/* Returns a new JSON string. It fails if the text is not UTF-8. */
json_t *utf8_string(const char *text);

/* Returns the next item of a comma-separated list and advances *list, or returns NULL. Commas in brackets do not separate. */
char *list_next(const char **list);
/* Returns 1 if a comma-separated list has the item. NULL stands for the list of everything. */
int list_has(const char *list, const char *item);

/* Returns the client, which finds the scheduler and the token as dtss(1) does. */
struct cli *scheduler(void);
/* Returns the response to a GET request, or fails. The caller must not release it. */
json_t *scheduler_get(const char *path);
/* Returns the name of the user with this name or number. NULL selects the caller. */
const char *login_name(const char *user);

#endif
