/* SPDX-License-Identifier: MIT */
#ifndef AGENT_MASK_H
#define AGENT_MASK_H

#include "dtss-agent/secret/secrets.h"

#define MASK_TEXT "***"

/*
 * Replaces secrets in a stream that arrives in pieces. Occurrences that overlap or touch become one MASK_TEXT. The mask holds
 * back only those bytes at the end of the stream that are the beginning of a secret. A zeroed mask changes nothing.
 */
struct mask {
	const struct secrets *secrets; /* NULL: there are none */
	uint32_t matched[SECRETS_MAX]; /* the stream ends with this many of the first bytes of each secret */
	char *held;                    /* the bytes that are held back */
	char *held_hidden;             /* for each of them, 1 if it is part of a complete occurrence */
	size_t held_len;
	uint32_t found; /* 1 + the index of a secret that has occurred, other than a token; 0: none */
	char hiding;    /* the last byte that was released was hidden */
};

/* The secrets must not change while the mask is in use. Returns 0 or ENOMEM. */
int mask_init(struct mask *m, const struct secrets *secrets);
void mask_fini(struct mask *m);
/* Returns the maximum length of the output that a piece of STREAM_READ_SIZE bytes can cause. */
size_t mask_output_max(const struct mask *m);
/* Takes up to STREAM_READ_SIZE bytes. Returns the output and sets *len. The output is valid until the next call on any mask. */
const char *mask_feed(struct mask *m, const char *data, size_t *len);
/* Ends the stream, and returns the remaining output in the same way. */
const char *mask_flush(struct mask *m, size_t *ret_len);

#endif
