/* SPDX-License-Identifier: MIT */
#ifndef SLURM_LAUNCH_H
#define SLURM_LAUNCH_H

#include "dtss-slurm/request.h"

#include <signal.h>

/* What a batch script and a step have in common on the worker: their files, and the process that watches over them. */

#define PID_VARIABLE RUNNING_PREFIX "PID"         /* of dtss-slurm job, unless the job may not be requeued */
#define STEPS_VARIABLE RUNNING_PREFIX "STEP_FILE" /* a file with one byte for each step that has started */
#define SIGNAL_VARIABLE RUNNING_PREFIX "SIGNAL"   /* "NUMBER@MS": the signal of the steps, and its clock_ms() */
#define MODE_VARIABLE RUNNING_PREFIX "MODE"       /* the --open-mode of the job, which is the default of its steps */
#define TASKS_MAX 512                             /* of a step */
#define NO_INDEX "4294967294"                     /* the value of %a in a job that is no index */

/* The values of the % patterns in a file name. array is NULL unless the job is an index, and step is NULL in the script. */
struct pattern_values {
	const char *id, *array, *index, *name, *user, *node, *step;
	const char *task; /* NULL: 0 */
};
/* Returns the file name for a pattern. */
const char *launch_file_name(const char *pattern, const struct pattern_values *values);
/* Returns the pattern of a batch job's output if it has no --output. */
const char *launch_default_output(int is_array);

/* Redirects the standard streams of this process as --input, --error and --open-mode say, and stdout unless output is NULL. */
void launch_redirect(const char *output);
/* Creates or truncates the files of --output and --error. */
void launch_create_files(void);

/* Sets each of the comma-separated variables, unless the value is NULL or the number is not positive. */
void launch_set(const char *names, const char *value);
void launch_set_number(const char *names, int64_t value);
/* Sets TMPDIR unless it is set: to the submitter's if that is usable or can be created here, and otherwise to /tmp. */
void launch_set_tmpdir(void);

struct launch_timer {
	int signal; /* 0: none */
	uint64_t at_ms;
};
enum { TIMER_WARNING, TIMER_LIMIT, TIMER_KILL, TIMERS };
struct launch {
	char **argv;
	int tasks;
	int is_step; /* Each task of a step has its own process group, which receives the signals to srun. */
	struct launch_timer timers[TIMERS];
	int stops_on_failure; /* 1: a task that fails stops the others. */
	int64_t wait_s;       /* The others are killed this long after a task has ended. 0: never */
	/* Each of these may be NULL. */
	void (*before_task)(int rank);
	void (*after_task)(void); /* It is called as soon as the task has started. */
	void (*on_stop)(void);    /* The worker has sent SIGTERM. */
};
/* Runs the tasks, and returns the worst wait status. It does not return if scontrol requeues the job. */
int launch_run(struct launch *launch);
/* Like fork(), but it does not return an error. */
pid_t launch_fork(void);
/* Blocks the signals that launch_run() handles, and stores the previous mask unless ret_before is NULL. Returns them. */
sigset_t launch_block_signals(sigset_t *ret_before);
/* Asks the job that this process belongs to for a requeue. Returns 0, or -1 if it may not be requeued. */
int launch_requeue(void);

/* Runs a command as a step of this process's job, or as the whole job if is_job is set. Returns the exit status of srun. */
int srun_step(char **command, int is_job);

#endif
