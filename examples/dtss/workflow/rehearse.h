/* SPDX-License-Identifier: MIT */
#ifndef DTSS_REHEARSE_H
#define DTSS_REHEARSE_H

#include <sys/types.h>
#include "dtss/workflow/workflow.h"

/*
 * A workflow is run again and again, each time in a fresh copy of the directory, by a scheduler of its own that lives in this
 * process; and each time one attempt is killed:
 *
 *	rehearse.c       which moments there are, and what became of each
 *	stage.c          one run: scheduler, clock and processes; when nothing runs, the clock goes on to what is due next
 *	stage_spawn.c    a process, as an agent starts it
 *	stage_session.c  its end, and that of its children
 *	stage_steps.c    what dtss step asks in it
 */
struct moment {
	size_t task;      /* index; SIZE_MAX: nobody is killed */
	const char *step; /* NULL: the task itself */
	int late;         /* between its end and its record, else in the middle of it */
	uint64_t wait_ns; /* that middle, from its beginning; 0: before it does anything */
};

/* What happened in the run in which nobody was killed. */
struct seen {
	size_t task;
	char *step; /* NULL: the task itself */
	uint64_t ns;
};

struct recorded {
	struct recorded *next;
	uint64_t id;      /* of the task: each index of an array has steps of its own */
	uint64_t command; /* its hash */
	size_t len;
	char value[DTSS_STEP_VALUE_LEN_MAX];
	char name[];
};

struct client {
	int fd;            /* -1: free */
	uint64_t begin_ns; /* of its command; 0: none runs */
	uint64_t command;  /* its hash */
	char name[DTSS_NAME_LEN_MAX + 1];
};

struct process {
	struct process *next;
	pid_t pid;
	int pid_fd, steps_fd;
	size_t task;
	uint64_t id, fence, begin_ns, kill_ns; /* 0: it is not to be killed */
	int killed;
	int awaits_session;   /* 1: after a success, the attempt lasts until its background processes have ended. */
	int has_told;         /* 1: that wait has been reported. */
	int has_expired;      /* 1: it has reached its limit. */
	uint64_t exit_ns;     /* when the command exited, and was reaped; 0: it is running */
	int status;           /* of the command */
	int is_condition;     /* It is never killed, so that the kill hits the command. */
	int lacks_results;    /* Results of a dependency are missing, so it must not use any. */
	int has_refused_step; /* A step had another command than its record, so the attempt fails. */
	size_t name_count;    /* of the steps that were completed or skipped, with their numbers */
	char **names;
	char place[PATH_LEN_MAX]; /* what an agent has for an attempt */
	struct client clients[STAGE_CLIENTS_MAX];
};

struct stage {
	struct dtss_node *node;
	uint64_t ahead_ns; /* so much the clock has gone on while nothing ran */
	char root[PATH_LEN_MAX];
	const struct moment *moment;
	uint32_t slots; /* attempts at a time */
	int over;       /* the moment has been */
	dtss_task_id *ids;
	const struct dtss_task_spec *specs;
	size_t signalled; /* so many tasks have been looked at for a signal from outside */
	size_t count;
	struct process *processes;
	struct recorded *recorded;
	struct seen *seen;
	size_t seen_count;
	uint32_t *states; /* how each task ended */
	json_t *items;    /* the item of each for_each index that has started, by its task ID */
	json_t *outcome;  /* the variables for the final task that is being started; else NULL */
};

/* DTSS_URL in a rehearsal. No client can connect to it, and none falls back to a default while it is set. */
#define REHEARSAL_URL "rehearsal://no-scheduler"
/* Returns 1 after printing an error if this command runs in a rehearsal and would reach a scheduler that it does not name. */
int rehearsal_forbids(const struct cli *cli, int needs_address);

/* Runs them in root/work. 0, or -1: told. */
int stage_run(struct stage *s, const struct dtss_task_spec *specs, size_t count);
void stage_fini(struct stage *s);
void stage_signals(void); /* from now on, one that asks to end ends the run with -1 */
uint64_t stage_now(void);
/* Its attempt is over, and nobody will know how it ended. */
void stage_kill(struct stage *s, struct process *p);
int stage_signal(struct stage *s, const char *name);   /* 0, or -1: told */
size_t stage_task(const struct stage *s, uint64_t id); /* which one has that id, or has it among those of its indices */
void stage_saw(struct stage *s, size_t task, const char *step, uint64_t ns);

/* stage_spawn.c: NULL: told. */
struct process *stage_spawn(struct stage *s, const struct dtss_work *work, size_t task);
void stage_result(struct stage *s, const struct process *p); /* it has succeeded */
void process_free(struct process *p);

/* stage_session.c */
void process_kill(struct process *p); /* before process_has_ended() has returned 1 */
/* Reaps the command. Returns 1, with p->status set, once the attempt no longer waits for background processes either. */
int process_has_ended(const struct stage *s, struct process *p);
/* Kills the command, unless it has been reaped, and waits for it. */
void process_abort(struct process *p);
/* Afterwards: kills its children and waits for them, so that the next attempt finds their locks and ports free. */
void process_end_session(const struct stage *s, const struct process *p);

/* stage_steps.c */
int steps_serve(struct process *p);
void stage_steps_look(struct stage *s, struct process *p);
int steps_running(const struct process *p); /* 1: the command of a step runs */
void steps_close(struct process *p);

#endif
