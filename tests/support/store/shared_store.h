/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SHARED_STORE_H
#define TESTS_SUPPORT_SHARED_STORE_H

#include <dtss.h>

/* The shared stores by name: "postgres", "redis" and "raft". DTSS_TEST_STORE selects one. */

#define SHARED_STORE_REDIS_SETTINGS "appendonly yes\nappendfsync always\n"

const char *shared_store_selected(void); /* DTSS_TEST_STORE, or "postgres" */
int shared_store_is(const char *name);   /* 1 if it is the selected one */
/* Whether to add tests that need the store to a suite. With CI set or the store selected, a missing one fails them instead. */
int shared_store_available(const char *name);
/* Likewise, but 0 if DTSS_TEST_STORE selects another. */
int shared_store_is_tested(const char *name);

/* Opens a redis:// URL, or raft:DIR as a cluster of one. */
int shared_store_open(struct dtss_store **ret_store, const char *address, const char *state_dir, char *message,
		      size_t message_cap);

#endif
