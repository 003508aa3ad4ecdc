/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_OUTPUT_H
#define DTSS_RUNTIME_OUTPUT_H

#include "runtime/impl.h"

/*
 * The logs and emitted values of running attempts.
 *
 *      hub_write() ──► mask ──► pending ══ swap ══► sending ──► LOG_APPEND, one at a time for each stream
 *               with hub.outputs.lock                   with hub.lock
 *
 * A writer never takes hub.lock, which is held while the node connects. To hold both locks, take hub.lock first.
 */

/* ---- mask.c ---- */

struct hub_mask {
	const char *secret; /* not empty; NULL: the text passes unchanged */
	size_t held;        /* The text so far ends with this many of the secret's first bytes. */
	void (*put)(void *ctx, const char *text, size_t len); /* receives the masked text; len may be 0 */
	void *ctx;
};

void hub_mask_feed(struct hub_mask *mask, const char *text, size_t len);
/* Ends the text, and releases the bytes that were held back. */
void hub_mask_flush(struct hub_mask *mask);

/* ---- write.c ---- */

struct output_buffer {
	char *bytes;
	size_t len, cap;
};

struct output_stream {
	uint32_t number; /* enum dtss_log_stream */

	/* These need hub.outputs.lock. */
	struct output_buffer pending;
	struct hub_mask mask;
	size_t room;       /* how many more bytes it accepts */
	int is_cut;        /* 1: the log has reached its limit */
	int has_open_line; /* 1: the last byte is no newline */
	int error;         /* Once it is set, the stream accepts nothing, so that it has no gap. */
	uint64_t due_ns;   /* when pending is to be sent */
	uint64_t taken_ns; /* when pending was last taken for sending */

	/* These need hub.lock. */
	struct output_buffer sending;
	size_t confirmed;  /* the bytes of sending that are stored */
	uint64_t offset;   /* the bytes of this run that are stored */
	uint64_t retry_ns; /* No append begins before this time. */
	int is_asking;     /* 1: append has begun, and its result has not been applied */
	struct hub_ask append;
};

/* The text of a failure continues stderr, but a scheduler stores it even while it drops logs. */
enum { OUTPUT_STDOUT, OUTPUT_STDERR, OUTPUT_VALUES, OUTPUT_FAILURE, OUTPUT_STREAMS };

/* The streams of one run. It is created by the first write. */
struct hub_output {
	struct hub_output *next;
	uint64_t task, fence;
	struct output_stream streams[OUTPUT_STREAMS];

	/* These need hub.lock. */
	uint32_t attempt;    /* its number; 0: not looked up yet */
	uint32_t history;    /* enum dtss_steps_history */
	int has_ended;       /* 1: it belongs to a struct hub_end, and no writer can find it */
	uint64_t give_up_ns; /* after the end, unless something is stored before; 0: not set */
};

/* token is that of struct hub_config. Returns 0 or DTSS_E_NOMEM. hub_outputs_clear() is needed in both cases. */
int hub_outputs_init(struct hub_outputs *outputs, const char *token);
void hub_outputs_clear(struct hub_outputs *outputs);
/* Adds the text of a failure to stderr, on a line of its own and even if the log is at its limit. Call it without locks. */
void hub_output_failure(struct hub *hub, uint64_t task, uint64_t fence, const char *text, size_t len);
/* With hub.lock: takes the attempt's output away from its writers, and returns it. NULL: it has written nothing. */
struct hub_output *hub_output_detach(struct hub *hub, uint64_t fence);
/* Frees an output that has no append under way, or whose node is closed. NULL is allowed. */
void hub_output_free(struct hub_output *output);

/* ---- read.c ---- */

/* Stores a copy of the page of a DTSS_REQUEST_VALUES in the pointer at ask->out, or NULL without memory. */
void hub_keep_values(struct hub_ask *ask, const struct dtss_answer *answer);

/* ---- flush.c: call these with hub.lock ---- */

/* Sends what is due for the running attempts. Returns when it needs another turn. */
uint64_t hub_turn_outputs(struct hub *hub, struct dtss_time now);
/*
 * Sends the rest of end->output, and frees that once it is stored or given up. Returns 1 if the outcome may be reported.
 * Lowers *again_ns to the time at which it needs another call.
 */
int hub_output_finish(struct hub *hub, struct hub_end *end, struct dtss_time now, uint64_t *again_ns);
/* Frees a detached output, and ignores the responses to its appends. NULL is allowed. */
void hub_output_abandon(struct hub *hub, struct hub_output *output);

#endif
