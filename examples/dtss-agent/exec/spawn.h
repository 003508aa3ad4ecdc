/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SPAWN_H
#define AGENT_SPAWN_H

#include <stddef.h>
#include <sys/resource.h>
#include <sys/types.h>
#include <dtss.h>
#include "common/interpreter.h"
#include "dtss-agent/exec/account.h"
#include "dtss-agent/exec/cgroup.h"

/* Everything that exec needs, made before fork: after it the C library may not be called. */
struct spawn {
	char **argv;
	char **envp;
	char **paths;           /* what to try, in order: one for a name with a slash */
	const char *here;       /* the caller's directory; NULL: only cwd will do */
	const char *cwd;        /* when the task has no permission to enter that */
	const char *place;      /* where it finds and leaves results; NULL: it has none */
	const char *state_home; /* XDG_STATE_HOME if it runs as the agent's user; NULL: unset */
	const struct account *account;
	const struct rlimit *open_files; /* the task's limit; NULL: the agent's */
	mode_t umask;
	int make_cwd;       /* cwd does not exist yet */
	int foreign_env;    /* here_env names the environment of another owner, so the task does not get it */
	int has_caller_env; /* the task gets the environment that its submitter has saved */
	int requires_here;  /* its cwd is the submitter's directory, because the command has a relative path */
	int is_shared;      /* the task has shared_env, so another worker may have a cwd that this one lacks */
	int one_output;     /* both go where stdout goes */
	int awaits_session; /* after a success, the task lasts until the processes of its session have ended */
	int has_input;      /* else there is nothing to read */
	int in;             /* stdin of the task; -1: /dev/null */
	int out[2];         /* stdout and stderr of the task */
	int memory_limited;
	int cgroup_fds[CGROUP_GROUPS]; /* the directories of its groups; -1: none */
};

/* A process that waits for a byte on go_fd. exec_fd then ends when it runs the task, or brings why it cannot. */
struct spawned {
	pid_t pid;
	int pidfd;
	int go_fd;
	int exec_fd;
};

/* What comes out of exec_fd. */
struct spawn_failure {
	int err;
	int step;                          /* enum spawn_step */
	char interpreter[INTERPRETER_MAX]; /* the missing interpreter of a program that exists; "": none */
};

enum spawn_step {
	SPAWN_CGROUP = 1,
	SPAWN_ACCOUNT = 2,
	SPAWN_CWD = 3,
	SPAWN_FILES = 4,
	SPAWN_EXEC = 5,
	SPAWN_HERE = 6, /* no failure: it goes on, in cwd */
	SPAWN_MAKE_CWD = 7,
	SPAWN_HERE_GONE = 8 /* the caller's directory has vanished since the agent found it */
};

/* From the specification, and the attempt's numbers. 0 or a positive errno, and what is wrong in detail. */
int spawn_prepare(struct spawn *spawn, const struct dtss_agent_start *start, const struct dtss_task_spec *spec,
		  const char *search, char detail[DTSS_DETAIL_LEN_MAX + 1]);
/* Adds a variable to the prepared environment, or replaces it. Returns 0 or ENOMEM. */
int spawn_set_variable(struct spawn *spawn, const char *name, const char *value);
void spawn_unset_variable(struct spawn *spawn, const char *name);
/* Closes in and out, the task's ends of its pipes. */
void spawn_close_pipes(struct spawn *spawn);
void spawn_fini(struct spawn *spawn);
/* 0 or a positive errno. What spawn points to must stay until the process runs the task, or is about to end. */
int spawn_fork(const struct spawn *spawn, struct spawned *ret_spawned);
/*
 * Lets the process run the task. Returns 0 or an errno. A process that has already failed and exited is no error, because exec_fd
 * has the cause. SIGPIPE must be ignored.
 */
int spawn_release(const struct spawned *s);
/* One sentence. */
void spawn_explain(const struct spawn_failure *failure, const struct spawn *spawn,
		   char detail[DTSS_DETAIL_LEN_MAX + 1]);

#endif
