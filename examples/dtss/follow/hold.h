/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FOLLOW_HOLD_H
#define DTSS_FOLLOW_HOLD_H

#include <stdint.h>
#include <stdio.h>

#define HOLD_BYTES_MAX (UINT64_C(1) << 30)

/* The standard output of an attempt that may be repeated. It waits in a temporary file. A zeroed structure holds nothing. */
struct hold {
	int is_on;            /* 1: new output is held. */
	FILE *file;           /* NULL until the first byte */
	uint64_t len;         /* bytes in the file */
	uint64_t passed;      /* bytes of them that have been released */
	uint64_t earlier_len; /* of the longest output of an earlier attempt, which the newer one overwrites */
	int has_lost; /* 1: the output does not begin with that of each earlier attempt. It is final after hold_clear(). */
};

/* Returns 1 if it has taken the bytes. Beyond HOLD_BYTES_MAX or the free space, it returns 0 and clears is_on. */
int hold_add(struct hold *h, const char *bytes, size_t len);
/* Returns 1 if the hold is off, but some of its bytes have not been released yet. They must precede all newer output. */
int hold_is_releasing(const struct hold *h);
/* Writes the next bytes to fd, with one write(). Returns 0, or -1 with errno. */
int hold_release(struct hold *h, int fd);
/* Discards the bytes for the next attempt, whose output is compared with them. */
void hold_restart(struct hold *h);
/* Discards the bytes and removes the file. is_on does not change. */
void hold_clear(struct hold *h);

#endif
