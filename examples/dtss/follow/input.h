/* SPDX-License-Identifier: MIT */
#ifndef DTSS_INPUT_H
#define DTSS_INPUT_H

#include "dtss/client/call.h"

/*
 * Our standard input, on its way to a task. It is read when the scheduler has taken what was read before, so a program that
 * writes to dtss waits as it would for the command itself.
 */
struct input {
	int open;    /* there may be more */
	int ended;   /* nothing follows buf */
	int waiting; /* for the answer to buf */
	char *buf;   /* INPUT_CHUNK_MAX bytes */
	size_t len;
	uint64_t offset;     /* of the first of them */
	uint64_t resume_ms;  /* not before */
	unsigned pause_ms;   /* the last one; 0: the scheduler is there */
	json_int_t existing; /* the task to warn about, or 0 */
	const json_t *task;  /* It may allow that warning. */
	struct call call;
};

/* Looks what standard input is, reads what is there already, and says in cli->task that there is some. A terminal, an empty
 * file and -n are no input. 0, or -1, which was told. */
int input_open(struct cli *cli, struct input *in);
/* For commands that do not forward standard input. It reads nothing, so that a surrounding loop keeps its input.
 * Returns as warn_request() does. */
int input_warn_ignored(const json_t *task);
/* The key named an existing task. Warns once there is input, which is still sent because it may continue the task's. */
void input_for_existing(struct input *in, json_int_t id);
void input_close(struct input *in, CURLM *multi);
/* Abandons the request in flight. The next step sends the same bytes again. */
void input_abandon(struct input *in, CURLM *multi);
/* 1: it should be waited for. */
int input_wanted(const struct input *in);
void input_read(struct input *in); /* Reads one chunk, if none is pending and that does not block. */
/* Reads what is there, and sends it to the task. 0, or -1: no memory, which was told. */
int input_step(const struct cli *cli, struct input *in, CURLM *multi, json_int_t id, uint64_t now_ms);
/* Its request is over. 0; or -1, once: the task cannot have all of it, which was told. */
int input_answered(struct input *in, CURLcode result, uint64_t now_ms);

#endif
