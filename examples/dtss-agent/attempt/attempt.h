/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ATTEMPT_H
#define AGENT_ATTEMPT_H

#include <signal.h>
#include <dtss.h>
#include "common/limits.h"
#include "dtss-agent/attempt/attempt_background.h"
#include "dtss-agent/attempt/attempt_files.h"
#include "dtss-agent/attempt/heritage.h"
#include "dtss-agent/attempt/input.h"
#include "dtss-agent/attempt/result.h"
#include "dtss-agent/attempt/reuse.h"
#include "dtss-agent/attempt/steps.h"
#include "dtss-agent/attempt/stream.h"
#include "dtss-agent/attempt/warnings.h"
#include "dtss-agent/exec/cgroup.h"
#include "dtss-agent/exec/enforce.h"
#include "dtss-agent/exec/fault.h"
#include "dtss-agent/exec/journal.h"
#include "dtss-agent/exec/kin.h"
#include "dtss-agent/exec/orphan_guard.h"
#include "dtss-agent/exec/spawn.h"
#include "dtss-agent/exec/usage.h"
#include "dtss-agent/machine/capacity.h"
#include "dtss-agent/machine/gpus.h"
#include "dtss-agent/net/addresses.h"

/*
 *	INTENDED ──► STARTING ──► RUNNING ──► CLEARING ──► DELIVERING ──► ENDED ──► (FORGET)
 *	 written      forked       exec'ed     its first    all are gone,   the engine
 *	 down                                  process has  their output    was told
 *	     │            │                    ended: await is not
 *	     └────────────┴── cannot start ──► or kill the others
 */
enum attempt_state {
	ATTEMPT_INTENDED = 1,
	ATTEMPT_STARTING,
	ATTEMPT_RUNNING,
	ATTEMPT_CLEARING,
	ATTEMPT_DELIVERING,
	ATTEMPT_ENDED
};

struct container;
struct containers;

/* A field that matters after the start also needs a line in daemon/reexec/transfer.c. So does a field of the attempt's parts. */
struct attempt {
	struct attempt *next;
	struct kin kin;
	enum attempt_state state;
	int stop;        /* 1: was told to end, 2: is being killed */
	int interrupted; /* 1: that happened before its first process had exited */
	int is_notice;   /* 1: it is a notification, which may run beyond the slots. */
	int is_silent;   /* 1: it is a condition or a sensor's check, and is not known to have stored anything. */
	int pidfd;
	int exec_fd;
	int exec_ready;           /* the last wait found that it has run, or why it has not */
	struct spawn spawn;       /* until it has started */
	struct input input;       /* stdin, if it has some */
	struct stream streams[2]; /* stdout, stderr */
	struct heritage heritage; /* what it gets from the tasks before it */
	struct result result;     /* what it leaves to those after it */
	struct steps steps;       /* what earlier attempts have done */
	struct secrets secrets;   /* the task's secrets and the attempt's token */
	struct gpu_claim gpus;    /* held until the state is past ATTEMPT_CLEARING */

	struct warnings warnings;
	struct background background;
	struct attempt_files files;
	struct reuse reuse; /* not transferred, so the next program creates new directories */

	struct account former; /* the task's user, if the list of users has changed since it started */

	struct container *container; /* NULL: the task runs on the host */
	const char *spool_dir;       /* for the messages of the container */

	uint64_t limits[CGROUP_CONTROLLERS]; /* the memory and CPUs that the task requests; 0: none */
	struct usage usage;
	uint64_t sample_ns; /* when to sample the memory next */
	uint64_t sample_ms; /* the current pause between samples; 0: sampling has not begun */

	struct dtss_typed_outcome outcome;
	uint64_t oom_kills; /* of the whole machine, when it was started */
	char detail[DTSS_DETAIL_LEN_MAX + 1];
	uint64_t look_ns;       /* when to look again whether all are gone */
	uint64_t clearing_ns;   /* since when */
	uint64_t grace_look_ms; /* the current pause between searches for processes in their grace period */
	uint64_t doubt_ns;      /* until then, a shutdown of the agent releases the attempt; 0: the outcome is final */
	uint64_t extended_ns;   /* roughly when the scheduler's side of its extended lease ends; 0: it never had one */
	int is_settling;        /* 1: its command has succeeded, and other processes get a moment to exit. */
	int has_stalled;        /* 1: an outage had delayed one of its steps when it was told to stop. */
	int handles_sigterm;    /* the kin_handling flags that the first process was seen to have */
	char *here;             /* the caller's directory; NULL: it has none, or was given another */
	int here_err;           /* why it does not run there; 0: it does */
	int misses_env;         /* 1: the submitter relies on an environment that the task does not get. */
	char *cwd;              /* where it runs else */
	char *dir;              /* its own directory; NULL: it was given another */
	char log_path[512];
	char input_path[512];
	char heritage_path[512];
	char steps_path[512];
};

/* What all attempts share. */
struct attempts {
	struct attempt *first;
	struct attempt *forgotten; /* nobody asks for them any more, but their directories are still there */
	struct dtss_agent *engine;
	struct post_client *client;
	struct journal *journal;
	struct capacity *capacity;
	const struct gpus *gpus;
	int detects_gpus;     /* 1: nvidia-smi is running, and must not be taken for a process of a task. */
	int checks_program;   /* 1: likewise for the program that the agent is about to execute. */
	uint64_t shutdown_ns; /* when the agent received SIGTERM or SIGINT; 0: it has not */
	const struct guard *guard;
	const struct cgroup_home *cgroups;
	const struct enforcer *enforcer;
	const struct accounts *accounts;
	struct containers *containers;
	int steps_fd;                          /* an epoll: some attempt has something to say of its steps */
	const char *search;                    /* --path */
	const char *state_home;                /* --state-home, or NULL */
	const char *secrets_dir;               /* --secrets-dir, or NULL */
	const struct addresses *addresses;     /* of the scheduler */
	const char *store_file;                /* absolute, if --server is a file; else NULL */
	const char *ca_file;                   /* absolute; NULL: the system's certificates */
	const char *dir;                       /* each gets a directory in it */
	const char *worker;                    /* the name, as it stands in a URL */
	char store[2 * DTSS_IDENTITY_LEN + 1]; /* the store's identity in hexadecimal; "": not known yet */
	uint64_t cache_bytes;                  /* --cache-size */
	uint64_t oom_kills;                    /* of the whole machine */
	uint64_t oom_stale_ns;                 /* when that count must be read again */
	int at_once; /* one does not start, or needs results first: the next step sees to it */
};

/* Adds an attempt in the state ATTEMPT_INTENDED. Returns NULL if memory is short. */
struct attempt *attempt_new(struct attempts *all, const struct kin *kin);
/* Returns the attempt with this fencing token, or NULL. */
struct attempt *attempt_find(const struct attempts *all, uint64_t fence);
/* Everything that can be found wrong before the intent is written. 0, or a positive errno with detail; the cause is set
 * when it is the task's fault. */
int attempt_prepare(struct attempt *a, const struct attempts *all, const struct dtss_agent_start *start);
/* attempt_secrets.c: adds the task's secrets and the attempt's token, which may be NULL, to the prepared environment, and
 * masks them in the output. Returns like attempt_prepare(). */
int attempt_secrets(struct attempt *a, const struct attempts *all, const struct dtss_task_spec *spec,
		    const char *token);
/* attempt_container.c: takes over spec, even on failure. Returns like attempt_prepare(). */
int attempt_container_prepare(struct attempt *a, const struct attempts *all, struct dtss_task_spec *spec);
/* Adds the container's files to the attempt's place, while that is still the agent's. Returns 0 or a positive errno. */
int attempt_container_place(struct attempt *a, const struct attempts *all);
/* Takes the place of fork, once the pipes exist. An earlier call looks up the image's USER, if that is needed. */
void attempt_container_begin(struct attempt *a, struct attempts *all);
/* Follows the container from ATTEMPT_STARTING to ATTEMPT_CLEARING. */
void attempt_container_step(struct attempts *all, struct attempt *a, struct dtss_time now, uint64_t *ret_again_ns);
/* attempt_usage.c: samples the memory of a running attempt when that is due, and lowers *ret_again_ns to the next time. */
void attempt_sample(struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns);
/* Completes the usage and detects an exceeded memory limit. Call it when no process is left, while the groups exist. */
void attempt_measure(struct attempt *a);
/* attempt_shutdown.c: updates handles_sigterm. Call it before the first process is reaped. */
void attempt_note_handler(struct attempt *a, int has_exited);
/* Sets doubt_ns if the outcome, which has just become known, is one that a shutdown could have caused. */
void attempt_doubt_outcome(const struct attempts *all, struct attempt *a, uint64_t now_ns);
/* Returns 1 while an exit status of 0 may still turn out to be the response to a shutdown. */
int attempt_doubts_success(const struct attempt *a);
/* Releases such an attempt if the agent is shutting down. Otherwise it clears doubt_ns, or lowers *ret_again_ns to it. */
void attempt_doubt_step(const struct attempts *all, struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns);
/* Records that the agent has been told to shut down. */
void attempts_shut_down(struct attempts *all, uint64_t now_ns);
/* attempt_lease.c: notes the extended leases that a response lists. */
void attempts_note_terms(struct attempts *all, const struct dtss_message_answer *answer, uint64_t now_ns);
/* Returns 1 if the engine may hold an extended lease, even an expired one. */
int attempts_have_extended_lease(const struct attempts *all);
/* Call it while the scheduler is unreachable. Undelivered output then lasts as long as its attempt's extended lease. */
void attempts_keep_output(struct attempts *all, uint64_t now_ns);
/* Returns 1 if the command has exited with status 0 and was not interrupted. */
int attempt_has_succeeded(const struct attempt *a);
/* Returns 1 if the command runs in a temporary directory or in a container. */
int attempt_has_own_directory(const struct attempt *a);
/* attempt_warn.c: call it once the directory is chosen. */
void attempt_warn_of_environment(struct attempt *a, const struct dtss_task_spec *spec);
/* Notes that the task may not enter the submitter's directory. */
void attempt_warn_of_access(struct attempt *a);
/* Notes that so many processes, which may be 0, are killed after the command's success. */
void attempt_warn_of_kills(struct attempt *a, int count);
/* Warns if daemons are among the processes that are about to be killed. Its warning replaces that of a later call of the above. */
void attempt_warn_of_daemons(const struct attempts *all, struct attempt *a, const struct kin_left *left);
/* Adds the warnings that apply to the final outcome, which then points into the attempt. */
void attempt_warn_of_end(struct attempt *a, struct dtss_typed_outcome *outcome);
/* attempt_end.c: tells the engine how it ended. */
void attempt_deliver(struct attempts *all, struct attempt *a, struct dtss_time now);
/* Appends to the outcome's message. */
void attempt_remark(struct attempt *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The attempt does not start. That is the worker's fault, unless the outcome has already been set with fault_outcome(). */
void attempt_fail(struct attempt *a, int err, const char *detail);
/* Call this after attempt_fail(). If this machine is the cause, it logs that and may reduce the offered slots. */
void attempt_rejected(struct attempts *all, const struct attempt *a, struct dtss_time now);

/* The engine's actions. */
void attempt_start(struct attempts *all, struct dtss_time now, const struct dtss_agent_start *start);
void attempt_stop(struct attempts *all, uint64_t fence, int force);
/* 0: there is none of that fence. */
int attempt_forget(struct attempts *all, uint64_t fence);
/* Removes what the forgotten ones left: a file system may take its time. */
void attempts_bury(struct attempts *all);
/* Starts what was written to the journal. */
void attempts_spawn(struct attempts *all, struct dtss_time now);
/* A child of ours has ended, and is not yet reaped. 1: it was the first process of an attempt. */
int attempts_exited(struct attempts *all, struct dtss_time now, const siginfo_t *info);
/* Output, and what follows from the end of processes. Returns when to call it again without other news. */
uint64_t attempts_step(struct attempts *all, struct dtss_time now);
/* None has, and nobody takes output: each ends with what is known of it. */
void attempts_settle(struct attempts *all, struct dtss_time now);
/* Kills all, for at most wait_ms. The number of attempts of which a process still lives. */
int attempts_kill(struct attempts *all, int wait_ms);
void attempts_fini(struct attempts *all);

#endif
