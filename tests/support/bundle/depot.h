/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_DEPOT_H
#define TESTS_SUPPORT_DEPOT_H

#include <stdatomic.h>
#include "common/bundle/bundle.h"

/* An HTTP server on loopback that holds one bundle, and a courier for it. The test runs in a directory with in/ and out/. */
#define DEPOT_DISCONNECT 1

extern struct depot {
	struct courier courier;
	struct manifest manifest; /* the last one that was posted */
	atomic_int blocks_in, blocks_out;
	atomic_int failures; /* This many POST requests get failure_status, which may be DEPOT_DISCONNECT. */
	atomic_uint failure_status;
	atomic_int is_damaged; /* 1: the last block is sent with a wrong byte. */
} depot;

int depot_available(void); /* If not, reports that the tests are skipped. */
void depot_open(void);
void depot_close(void);

int depot_send(const char *patterns, unsigned flags);  /* from in/; spaces separate the patterns */
int depot_receive(const char *subdir, unsigned flags); /* into out/ */
void depot_shell(const char *command);                 /* must succeed */
void depot_assert_error(int result, int expected, const char *part);

#endif
