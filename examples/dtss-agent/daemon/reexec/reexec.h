/* SPDX-License-Identifier: MIT */
#ifndef AGENT_REEXEC_H
#define AGENT_REEXEC_H

#include <stdint.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <dtss.h>
#include "common/limits.h"
#include "dtss-agent/base/state.h"
#include "dtss-agent/exec/tool.h"
#include "dtss-agent/machine/gpus.h"

/*
 * SIGUSR2 replaces the agent's program. The process stays, so the tasks remain its children and their pipes remain open:
 *
 *	IDLE ──SIGUSR2──► CHECKING ──────────► WAITING ──────────► save the state, exec
 *	                  the new program      until no attempt
 *	                  tests the options    is starting
 *
 * After any failure before exec, the agent logs the reason and continues with the old program.
 */
#define REEXEC_CHECK_PASSED "ready\n"

/* The command line with which the agent was started. */
struct command_line {
	char path[PATH_LEN_MAX]; /* absolute, with symbolic links unresolved, because an upgrade may redirect one */
	char **argv;             /* a copy, because parsing changes the original */
	int argc;
};

enum reexec_phase { REEXEC_IDLE, REEXEC_CHECKING, REEXEC_WAITING };

enum reexec_reason {
	REEXEC_UPGRADE, /* SIGUSR2 executes the installed program. */
	REEXEC_RELOAD   /* SIGHUP executes the running one again, even if its file has been replaced. */
};

struct reexec {
	enum reexec_reason reason;
	enum reexec_phase phase;
	struct tool check;
	struct stat checked; /* the program's file */
	uint64_t since_ns;   /* of the phase REEXEC_WAITING */
};

struct agent_daemon;

int command_line_copy(struct command_line *line, int argc, char **argv); /* 0, or -1: no memory */
void command_line_free(struct command_line *line);

/* Returns 1 if this is a first argument with which a running agent checks its next program. */
int reexec_is_check_option(const char *argument);
void reexec_request(struct agent_daemon *d, struct dtss_time now, enum reexec_reason reason);
/* Call it when the engine has no more actions. It may not return. Lowers *ret_again_ns to the time of its next step. */
void reexec_step(struct agent_daemon *d, struct dtss_time now, uint64_t *ret_again_ns);
/* Starts the agent afresh, after the state could not be restored. The guard then kills the tasks. Returns only on failure. */
void reexec_afresh(const struct command_line *line);
/* Starts a closed agent again with --name, and with the original limit on open files. Returns only after logging an error. */
void reexec_with_name(const struct command_line *line, char *name, const struct rlimit *files);

/* These save or restore the parts of the daemon; resume.c. Restoring needs them at different times. */
void gpus_transfer(struct gpus *gpus, struct state s);
void command_line_transfer(struct command_line *line, struct state s);
void reexec_save(struct agent_daemon *d, struct state s);
/* These return 0, or an exit status after logging an error. */
int resume_journal(struct agent_daemon *d, const char *path, struct state s);
int resume_engine(struct agent_daemon *d, const struct dtss_agent_config *config, struct state s);
int resume_daemon(struct agent_daemon *d, struct state s);

#endif
