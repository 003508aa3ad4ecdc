/* SPDX-License-Identifier: MIT */
#ifndef SLURM_JOBS_H
#define SLURM_JOBS_H

#include "dtss-slurm/values.h"

/* Tasks as Slurm's commands see them. */

#define RECENT_S 300        /* squeue and scontrol show a finished job for this long, like Slurm's MinJobAge. */
#define IDS_PER_REQUEST 200 /* They must fit the URL. */

enum job_state {
	CANCELLED,
	COMPLETED,
	COMPLETING,
	DEADLINE,
	FAILED,
	NODE_FAIL,
	OUT_OF_MEMORY,
	PENDING,
	RUNNING,
	TIMEOUT,
	JOB_STATES
};
#define STATE_BIT(state) (1U << (state))
#define ALL_STATES (STATE_BIT(JOB_STATES) - 1)
#define ACTIVE_STATES (STATE_BIT(PENDING) | STATE_BIT(RUNNING) | STATE_BIT(COMPLETING))

enum job_state job_state_of(const json_t *task);
/* Returns "PENDING", or with is_short "PD". */
const char *job_state_name(enum job_state state, int is_short);
/* Returns the set of the states in a list such as "R,pending" or "all". Slurm's other states are valid, and never occur. */
unsigned job_states_read(const char *list);

/* One line of a listing: a task, or some indices of an array that have not started. */
struct job {
	const json_t *task; /* For indices that have no task yet, that of the array. */
	enum job_state state;
	json_int_t raw_id;
	json_int_t array;    /* 0: it is not part of one */
	const char *indices; /* "7", or for several "7-9%2"; NULL without an array */
	int is_group;        /* 1: it stands for several indices, and has the array's ID */
	int is_step;         /* 1: it stands for the batch script, in sacct */
};

struct jobs {
	struct job *at;
	size_t count;
	int is_known; /* 1: a job with one of the IDs has not finished, or did so since the time, whatever its state */
};

/* Each list is comma-separated, and NULL selects everything. */
struct job_query {
	const char *ids; /* such as "12", "12_3" or "12_[3-5]". Without IDs, only tasks with JOB_LABEL are jobs. */
	const char *users, *names, *partitions, *accounts, *qos, *nodes;
	unsigned states;
	int64_t since_s; /* Omit jobs that finished earlier. */
	int expands;     /* 1: no groups */
	int is_brief;    /* 1: the caller needs only the BRIEF_MEMBERS of each task; see find.c */
};

/* Returns the jobs that match, in the order of their IDs. Its cost depends on the finished jobs only since since_s. */
struct jobs jobs_find(const struct job_query *query);
/* Returns the login names that --me or --user select, or NULL. */
const char *jobs_given_users(void);
/* Returns the task ID of "12" or "12_3". It fails if the text has another form, or if 12 is not an array. */
json_int_t job_raw_id(const char *text);
/* Returns the value of an sbatch option that the job was submitted with, "" for a flag, or the fallback. */
const char *job_option(const struct job *job, const char *name, const char *fallback);
/* Returns the latest attempt, or NULL if the job is pending or never started. */
const json_t *job_attempt(const struct job *job);
/* Returns the script's exit status. A failure that has neither a status nor a signal gives 1, so that no tool sees a success. */
int job_exit_code(const struct job *job);
const char *job_user(const struct job *job);
const char *job_partition(const struct job *job);

#endif
