/* SPDX-License-Identifier: MIT */
#ifndef AGENT_STEPS_H
#define AGENT_STEPS_H

#include <stddef.h>
#include <stdint.h>
#include <dtss.h>
#include "dtss-agent/attempt/progress.h"
#include "dtss-agent/attempt/warnings.h"
#include "dtss-agent/base/state.h"
#include "dtss-agent/exec/account.h"
#include "dtss-agent/net/post.h"
#include "dtss-agent/secret/secrets.h"

/*
 * The steps of an attempt: `dtss step` asks here whether one is done, and tells when it is. So a task needs neither the
 * scheduler's address nor its token.
 *
 *	dtss step ──"?resize"──► PLACE/steps ──► book ◄── POST .../steps, once: what earlier attempts have done
 *	     │  ◄─"=VALUE" it is done; "!resize#2" do it; "-SENTENCE" an error
 *	   command
 *	     └─"+VALUE"──► book, longer by one ──► POST .../log ──acknowledged──► "="
 *
 * "|INODE" asks whether a step's pipe is the task's own output, and gets "=" or "!".
 * "-MESSAGE" reports that a skip loses the step's output. It gets "=" if the task allows that, and otherwise fails the attempt.
 * "~ARGUMENTS", each with a NUL, may precede "?", and gets "=".
 * "%DONE TOTAL MESSAGE" reports progress, and gets "=" at once.
 * "^" with a received_hash() gets "=" if the task has received that file, and otherwise "!".
 * "<" with the two bytes of step_previous() gets "=".
 *
 * A name that was used before in this attempt gets the next number, however that step came to its end; one whose command
 * failed keeps its own for the next try. A step is skipped only if it was completed with the same command.
 */
struct steps_client;

struct steps {
	int fd; /* where it listens; -1: nowhere */
	int epoll_fd;
	int ready;  /* the last wait found that somebody has something to say */
	char *path; /* of the socket */
	char *book; /* as dtss_step_encode(), one behind the other */
	size_t len;
	size_t stored; /* so many of it are durable */
	size_t own;    /* so many of it are stored with this attempt */
	int known;     /* the book has what earlier attempts have done */
	int loading;   /* the request under way asks for that */
	size_t sending;
	const char *over;                /* why nothing is recorded any more; NULL: it is */
	uint64_t outputs[2];             /* the inodes of the task's stdout and stderr pipes */
	const struct secrets *secrets;   /* a step whose name or value contains one is refused */
	const struct warnings *warnings; /* for the codes that the task allows */
	const char *dir;                 /* the temporary directory in which the task runs; NULL: it runs elsewhere */
	struct post post;
	uint64_t retry_ns; /* not before */
	uint32_t failures; /* in a row */
	uint64_t stall_ns; /* from when a step counts as delayed by an outage; 0: none waits, and none was delayed */
	uint8_t previous, previous_err;        /* see step_previous() */
	uint64_t previous_ns;                  /* when they were reported */
	char refusal[DTSS_DETAIL_LEN_MAX + 1]; /* why a step could be neither skipped nor run; then the attempt fails */
	struct progress_feed progress;
	struct steps_client *clients;
	struct steps_client *passed; /* what was done, or found to be, in this attempt */
};

void steps_init(struct steps *s);
/* Listens in place, for the account alone. fd is a socket that already does, or -1. Returns 0 or a positive errno. */
int steps_open(struct steps *s, const char *place, const struct account *account, int fd, int epoll_fd);
/* Returns the listening socket, or -1. The caller then owns the socket and its file. */
int steps_detach(struct steps *s);
/* Records that fd is the task's stdout (stream 0) or stderr (stream 1). */
void steps_note_output(struct steps *s, int stream, int fd);
void steps_fini(struct steps *s, struct post_client *client);
/* Saves or restores the steps and their connections; see base/state.h. */
void steps_transfer(struct steps *s, int epoll_fd, struct state state);
/* Marks those to whom somebody has something to say. */
void steps_look(int epoll_fd);
/* path: what is known; log_path: where it is recorded. *ret_again_ns is when to call it again without other news. */
void steps_step(struct steps *s, struct post_client *client, const char *path, const char *log_path, uint64_t now_ns,
		uint64_t *ret_again_ns);

#endif
