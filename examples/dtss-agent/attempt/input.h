/* SPDX-License-Identifier: MIT */
#ifndef AGENT_INPUT_H
#define AGENT_INPUT_H

#include <stddef.h>
#include <stdint.h>
#include "dtss-agent/net/post.h"

/*
 * What an attempt reads, on its way from the scheduler:
 *
 *	POST .../input, one request under way ──► pipe ──► the process
 *
 * It begins with the first byte each time. Its end closes the pipe; so does a process that reads no more.
 *
 * A request for more than the first response tells the submitter to consume its own input. It is therefore made only after the
 * process has read from the pipe.
 */
struct input {
	int fd;           /* our end of the pipe; -1: closed, or there is none */
	int full;         /* the pipe: more goes when there is room */
	int over;         /* nobody knows the attempt any more: no more is asked for, and it is no end either */
	size_t written;   /* of the last answer */
	uint64_t taken;   /* bytes of all answers before it */
	int is_read;      /* 1: the process has read a byte. */
	int is_known;     /* 1: the scheduler has responded to a request that implies this. */
	uint64_t look_ms; /* the current pause between two checks of is_read */
	struct post post;
	uint64_t retry_ns; /* not before */
	uint32_t failures; /* in a row */
};

void input_init(struct input *in);
void input_fini(struct input *in, struct post_client *client);
/* Call it when no process is left. It closes the pipe, and makes one attempt to report a read that is not known yet. */
void input_end(struct input *in, struct post_client *client, const char *path);
/* Returns 1 while that report is in flight. */
int input_is_reporting(const struct input *in);
/* Passes on what came to path's task, and asks for more; *ret_again_ns is when to call it again without other news. */
void input_pump(struct input *in, struct post_client *client, const char *path, uint64_t now_ns,
		uint64_t *ret_again_ns);

#endif
