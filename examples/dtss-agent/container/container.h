/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_CONTAINER_H
#define AGENT_CONTAINER_CONTAINER_H

#include "dtss-agent/container/containers.h"
#include "dtss-agent/container/control.h"
#include "dtss-agent/container/image_user.h"
#include "dtss-agent/container/pull.h"
#include "dtss-agent/exec/fault.h"

/*
 * The container of one attempt. The engine is needed only to start it, to explain a failure and to remove it:
 *
 *	          ┌─► PULLING ─┐                                          ┌─► EXPLAINING ─┐
 *	NEW ──► FINDING ◄──────┘ ──► CREATING ──► STARTING ──► RUNNING ───┴───────────────┴─► ENDED
 *	 ▲─────────┴────────────────────┴────────────┘ once, after an error from the engine
 */
enum container_state {
	CONTAINER_NEW,
	CONTAINER_FINDING, /* asking for the image */
	CONTAINER_PULLING,
	CONTAINER_CREATING,
	CONTAINER_STARTING,   /* waiting for dtss-init to connect */
	CONTAINER_RUNNING,    /* dtss-init has the task */
	CONTAINER_EXPLAINING, /* asking whether a failed task ran out of memory */
	CONTAINER_ENDED       /* the outcome is known, but processes may remain until container_kill() returns 0 */
};

/* To resolve an image's USER, a first pass reads two files in CONTAINER_CREATING, from a container that never starts. */
enum container_lookup { LOOKUP_NONE, LOOKUP_WANTED, LOOKUP_PASSWD, LOOKUP_GROUP, LOOKUP_DONE };

/* What the attempt provides. Everything is borrowed until the container has ended. */
struct container_task {
	struct spawn
		*spawn; /* the environment, the account and the pipes; the container closes its ends of the pipes */
	const char *place;
	const char *files;                                    /* the directory for uploads and artifacts; NULL: none */
	const char *gpu_ids;                                  /* separated by commas; NULL: none */
	void (*log)(void *ctx, const char *text, size_t len); /* adds to the task's stderr */
	void *ctx;
};

struct container {
	struct containers *all;
	struct dtss_task_spec *spec; /* owned; NULL if it was lost in a re-execution, after the command had started */
	struct container_task task;
	enum container_state state;
	struct kin kin;                /* pid is that of dtss-init */
	struct engine_request request; /* for the image */
	struct pull *pull;
	json_t *image;
	char **argv; /* borrows from image, spec and task.spawn */
	struct volumes volumes;
	enum container_lookup lookup;
	struct image_user user;
	struct inventory_entry *entry; /* has the container's name and the requests about it */
	struct control control;
	uint64_t due_ns;      /* when the current state acts next */
	uint64_t deadline_ns; /* when the current state gives up */
	int pulled;
	int retried;
	int handed_over;                       /* dtss-init has received the task */
	int started;                           /* the command has been executed */
	int stopping;                          /* the agent has asked it to stop */
	int interrupted;                       /* somebody else has */
	int out_of_memory;                     /* according to dtss-init */
	int left_running;                      /* see INIT_LEFT_RUNNING */
	struct usage usage;                    /* likewise */
	char background[BACKGROUND_NAMES_MAX]; /* see INIT_WAITING */
	const char *digest;
	struct dtss_typed_outcome outcome; /* its message is in detail */
	char detail[DTSS_DETAIL_LEN_MAX + 1];
};

/* container.c */

/* Takes over spec, even on failure. Returns NULL if memory is short. */
struct container *container_new(struct containers *all, struct dtss_task_spec *spec, const struct kin *kin);
void container_free(struct container *c);
/* Creates the socket for dtss-init, before the place is given to the task's user. Returns 0 or a positive errno. */
int container_listen(struct container *c, const char *place, const struct account *account);
/* Checks the task against the agent's options. If it is refused, the container has ended. */
void container_begin(struct container *c, const struct container_task *task);
void container_step(struct container *c, uint64_t now_ns, uint64_t *ret_again_ns);
/* Sends SIGTERM to the task's processes, or abandons the start. Returns 0 if the task had already ended by itself. */
int container_stop(struct container *c);
/* Kills the task's processes and has the container removed. Call it again until it returns 0: then no process is left. */
int container_kill(struct container *c);

/* Shared by container.c and container_start.c. */

void container_start_step(struct container *c, uint64_t now_ns, uint64_t *ret_again_ns);
/* Ends the container with this outcome and message. */
void container_end_with(struct container *c, struct dtss_typed_outcome outcome, const char *message);
/* Likewise, for an error of this class that keeps the command from starting. */
void container_fail(struct container *c, enum fault fault, int err, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Closes the container's ends of the task's pipes. */
void container_close_pipes(struct container *c);
/* Sends a request for /containers/NAME/operation. */
void container_request(struct container *c, const char *method, const char *operation);
/* Returns 1 if the finished request was an inspection that shows a container that has stopped. */
int container_has_stopped(const struct container *c, int *ret_status, int *ret_out_of_memory);

#endif
