/* SPDX-License-Identifier: MIT */
#ifndef AGENT_STREAM_H
#define AGENT_STREAM_H

#include <stddef.h>
#include <stdint.h>
#include <dtss.h>
#include "dtss-agent/net/post.h"
#include "dtss-agent/secret/mask.h"

/*
 * stdout or stderr of an attempt, on its way to the scheduler:
 *
 *	pipe ──► spool (a file without a name, up to head_max) ──► POST .../log, one request under way
 *	    ├──► once that is full: the last tail_max, in a ring ──► at the end, behind a notice of how much is left out
 *	    │                                                  └─► meanwhile: POST .../log?recent=1, for dtss logs
 *	    └──► and while somebody follows: pass ──► POST .../log?pass=1, answered when he has it
 *
 * It makes the process wait for nobody but who follows from the beginning, as a pipe to him would.
 *
 * Of its own accord that is 16 MiB and 64 KiB. A task's output_max is the sum of both: its end is worth as much as its
 * beginning, so the tail has half of it, up to those 64 KiB.
 *
 * Secrets are masked as the pipe is read, so all sizes and limits refer to the masked output.
 *
 * The spool keeps what was sent, so it can be sent again from wherever the scheduler says.
 */
struct stream {
	int fd;    /* our end of the pipe; -1: closed */
	int ready; /* the last wait found something in it */
	int spool; /* -1: none yet */
	struct mask mask;
	uint64_t head_max;
	uint64_t tail_max;
	uint64_t size;   /* of the spool */
	uint64_t beyond; /* bytes that came after it was full */
	char *ring;      /* tail_max bytes; byte n of beyond stands at n % that */
	char *tail;      /* after the end: notice and ring, as they are sent */
	size_t tail_len;
	int apart;  /* the tail is sent apart, because something is left out */
	char *pass; /* what was not passed on yet; NULL: nobody follows */
	size_t pass_len;
	uint64_t passed;  /* bytes behind the spool */
	uint64_t pass_ns; /* when it last went on; 0: not yet */
	int passing;      /* the request under way is one of those */
	uint64_t sent;    /* acknowledged */
	size_t sending;   /* in the request under way */
	struct {
		int sending;        /* the request under way has recent=1 */
		int refused;        /* the scheduler does not know that parameter */
		uint64_t sent;      /* value of beyond at the last request */
		uint64_t next_ns;   /* earliest time of the next request */
		uint64_t repeat_ns; /* when the whole ring is due again */
	} recent;
	struct post post;
	uint64_t retry_ns; /* not before */
	uint64_t moved_ns; /* when something was acknowledged, or the end came */
	uint32_t failures; /* in a row */
	uint32_t full;     /* nothing more goes to the spool */
	uint32_t held;     /* 1: nothing is sent. If it is still set after the end, the output is discarded. */
	uint32_t ended;
	uint32_t over;    /* given up: nobody will take it */
	const char *name; /* "stdout" */
};

#define STREAM_NOTE "dtss-agent: " /* starts a line that the agent adds, which stream_last_line() skips */

void stream_init(struct stream *s, const char *name);
/* Before anything is read: as a specification says it. 0 is the most. */
void stream_limit(struct stream *s, uint64_t output_max);
void stream_fini(struct stream *s, struct post_client *client);
/* 1: what the pipe holds can be taken now. */
int stream_wanted(const struct stream *s);
/* Takes what the pipe holds; all: until it is empty, and closes it. dir is where a spool is made. */
void stream_read(struct stream *s, const char *dir, int all);
/* Adds bytes to the stream without masking them. */
void stream_put(struct stream *s, const char *dir, const char *data, size_t len);
/* Nothing more comes. */
void stream_end(struct stream *s, uint64_t now_ns);
/* Sends what there is to path, and takes note of answers. 1: all is acknowledged, or given up; 0: it goes on at once when
 * the client has news, and at *ret_again_ns. */
int stream_step(struct stream *s, struct post_client *client, const char *path, uint64_t now_ns,
		uint64_t *ret_again_ns);
/* After the end: the last line that says something, as most programs name there what went wrong; "" when there is none.
 * Colours are left out, and what does not fit is cut. Returns 1 if the line overwrites another, as a progress meter does. */
int stream_last_line(const struct stream *s, char *buf, size_t cap);
/* Bytes that nobody took. */
uint64_t stream_lost(const struct stream *s);

#endif
