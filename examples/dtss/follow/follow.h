/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FOLLOW_H
#define DTSS_FOLLOW_H

#include "dtss/base/cli.h"
#include "dtss/follow/hold.h"

struct records;

/* Marks a gap in the output of a running task. */
#define FOLLOW_NOTICE "\n[dtss: %llu bytes are left out here]\n"
#define FOLLOW_NOTICE_MAX 64

/*
 * One stream of one attempt, on its way to a descriptor. Each request begins behind what was taken, so a stream goes on
 * where it was when the scheduler comes back.
 *
 *	curl ──► follow_receive() ──► buf ──► follow_flush() ──► fd
 *	              │                          └──► hold ──────┘
 *	              └── buf is not empty: pause, curl keeps it
 */
struct follow {
	const char *stream;
	int fd;
	struct records *records; /* NULL: The bytes go to fd unchanged. */
	int deaf;                /* nobody reads fd any more */
	int ended;               /* all of the attempt was taken */
	int refused;             /* it never will be */
	int live;                /* the request follows an attempt that may still be running */
	int gap_counted;         /* taken includes left_out */
	uint64_t left_out;       /* bytes that nobody has any more */
	uint64_t retry_after_ms; /* as the last answer said; 0: it did not */
	CURL *easy;              /* NULL: no request is under way */
	char error[CURL_ERROR_SIZE];
	int paused;
	uint64_t taken;   /* bytes of this attempt */
	uint64_t missing; /* bytes of this attempt that were left out */
	struct hold hold;
	size_t at;
	size_t len;
	char buf[FOLLOW_NOTICE_MAX + CURL_MAX_WRITE_SIZE];
};

/* query: the path and all that both streams have in common. 0, or -1, which was told. */
int follow_begin(struct follow *f, const struct cli *cli, CURLM *multi, const char *query);
/* Its request is over. NULL: the stream has ended; or why it must begin again. */
const char *follow_done(struct follow *f, const struct cli *cli, CURLM *multi, CURLcode result);
void follow_end(struct follow *f, CURLM *multi);
/* Returns 1 if bytes are waiting for room in fd. */
int follow_has_output(const struct follow *f);
/* Writes as much as there is room for. 0, or -1, once: nobody reads it. */
int follow_flush(struct follow *f);

#endif
