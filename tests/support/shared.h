/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SHARED_H
#define TESTS_SUPPORT_SHARED_H

#include <sys/types.h>
#include "support/store/store_kit.h"

/* A store's file that real programs share, and whoever serves it. */
extern struct store_kit shared;

void shared_set_up(void); /* a path in a directory of its own, without a store */
void shared_tear_down(void);
struct dtss_node *shared_join(void); /* NULL: it could not, and said why */
pid_t shared_server(void);           /* the process that listens beside the file; 0: nobody does */
void shared_kill_server(void);       /* with SIGKILL, and waits until nobody listens */
void shared_says(const char *command, const char *wanted); /* what the shell says of it, beside the store */
void shared_nap(long ms);

#endif
