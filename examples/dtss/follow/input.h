/* SPDX-License-Identifier: MIT */
#ifndef DTSS_INPUT_H
#define DTSS_INPUT_H

#include "dtss/client/call.h"

/*
 * Our standard input, on its way to a task. It is read when the scheduler has taken what was read before, so a program that
 * writes to dtss waits as it would for the command itself.
 *
 * The first chunk is only a copy. It is consumed, and more is sent, once the scheduler reports that the command has read from it.
 * A command that does not read therefore leaves the input to the caller.
 */
struct input {
	int open;    /* there may be more */
	int ended;   /* nothing follows buf */
	int waiting; /* for the answer to buf */
	char *buf;   /* INPUT_CHUNK_MAX bytes */
	size_t len;
	uint64_t offset;    /* of the first of them */
	uint64_t resume_ms; /* not before */
	unsigned pause_ms;  /* the last one; 0: the scheduler is there */
	size_t peeked;      /* bytes of the first chunk that have not been consumed */
	int is_existing;    /* 1: the key named an existing task. */
	int is_callers;     /* see input_belongs_to_caller() */
	char *first;        /* a copy of the first chunk; NULL: there was none yet */
	size_t first_len;
	int first_is_all;
	struct call call;
};

/* Looks what standard input is, reads what is there already, and says in cli->task that there is some. A terminal, an empty
 * file and -n are no input. 0, or -1, which was told. */
int input_open(struct cli *cli, struct input *in);
/*
 * Call it when the task has finished and no request is in flight. It consumes the first chunk if the command has read from it.
 * Returns 0, or -1 after printing an error if the key named a task that has other input.
 */
int input_finish(const struct cli *cli, struct input *in, json_int_t id);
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
