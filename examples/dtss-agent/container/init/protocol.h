/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_INIT_PROTOCOL_H
#define AGENT_CONTAINER_INIT_PROTOCOL_H

#include <stdint.h>
#include "common/interpreter.h"
#include "common/os/background.h"
#include "dtss-agent/base/container_paths.h"
#include "dtss-agent/exec/usage.h"

/*
 * dtss-init is process 1 of every task container. It connects to the agent, which sends it the task's pipes, command and
 * environment. The engine therefore sees no secret and no output, and a running task does not depend on the engine.
 *
 *	agent                                       dtss-init
 *	  ◄──────────────── connects ───────────────────
 *	  ── INIT_RUN with INIT_FDS descriptors ───────►
 *	  ◄──────── INIT_STARTED, or a failure ─────────
 *	  ── INIT_TERMINATE ───────────────────────────►  sends SIGTERM to all processes, and waits for all
 *	  ◄──────────────── INIT_EXITED ────────────────  then exits, and the kernel kills the remaining processes
 *
 * dtss-init also exits when the connection closes, so no task outlives its agent. After SIGUSR2 the agent can be newer than a
 * running dtss-init, so a change to this protocol needs a new STATE_FORMAT.
 */

#define INIT_SETTLE_MS 500 /* after a success, for background processes to exit; it also applies on the host */

/* A message from the agent is one byte. INIT_RUN_SESSION is an INIT_RUN that also waits for background processes. */
enum init_request { INIT_RUN = 'R', INIT_RUN_SESSION = 'S', INIT_TERMINATE = 'T' };

/* The descriptors are stdin, stdout, stderr and an anonymous file of records. */
enum { INIT_FD_RECORDS = 3, INIT_FDS = 4 };

/* A record is one of these bytes, a text and a NUL. */
enum init_record {
	INIT_ARGUMENT = 'A',
	INIT_VARIABLE = 'E',  /* NAME=VALUE, which overrides the image's */
	INIT_USER = 'U',      /* the value of USER and LOGNAME, unless the image sets them */
	INIT_HOME = 'H',      /* a directory to create and use as HOME, unless the engine's HOME is writable */
	INIT_DIRECTORY = 'D', /* the working directory, if it is not the image's */
	INIT_VOLUME = 'V'     /* "DEVICE INODE TARGET": the file that must be mounted at TARGET */
};

enum init_event {
	INIT_STARTED = 1,
	INIT_NO_SETUP,      /* value: an errno */
	INIT_NO_VOLUME,     /* value: the index of the volume */
	INIT_NO_DIRECTORY,  /* value: an errno */
	INIT_NO_EXEC,       /* value: an errno */
	INIT_INTERRUPTED,   /* SIGTERM has come from outside the container, as it does when the engine shuts down */
	INIT_OUT_OF_MEMORY, /* the kernel has killed a process of this container for lack of memory */
	INIT_EXITED,        /* value: the status from waitpid() */
	INIT_USAGE,         /* usage: the figures so far; it comes with each sample, and before INIT_EXITED */
	INIT_LEFT_RUNNING,  /* value: the number of background processes that are killed after a success */
	INIT_WAITING        /* names: the background processes for which it waits; it comes when they change */
};

/* A message from dtss-init. */
struct init_report {
	int32_t event; /* enum init_event */
	int32_t value;
	struct usage usage;
	union {
		char interpreter[INTERPRETER_MAX]; /* for INIT_NO_EXEC, as in struct spawn_failure */
		char names[BACKGROUND_NAMES_MAX];
	};
};
_Static_assert(BACKGROUND_NAMES_MAX <= INTERPRETER_MAX, "a report must keep its size");

#endif
