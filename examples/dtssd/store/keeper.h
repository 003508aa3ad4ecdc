/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_KEEPER_H
#define DTSSD_KEEPER_H

#include <dtss.h>

/*
 * A wrapper between the node and its store, for the two retention matters that the node does not handle: whether the store is
 * marked to keep all finished tasks, and an event limit that changes after the node was opened.
 */
struct keeper;

enum keeper_mark {
	KEEPER_UNKNOWN,    /* the store has not responded yet, so nothing may be removed */
	KEEPER_ALL,        /* the store was created by a release that kept everything */
	KEEPER_CONFIGURED, /* the store's owner keeps more than the default */
	KEEPER_UNMARKED
};

/* Replaces *store with the wrapper, which lives until that store is closed. DTSS_E_NOMEM: the store has been closed. */
int keeper_open(struct keeper **ret_keeper, struct dtss_store **store);
/* Never waits. While the mark is unknown, it repeats a failed query about once a second. */
enum keeper_mark keeper_mark(struct keeper *k, struct dtss_time now);
/* Returns the store that the keeper wraps. */
struct dtss_store *keeper_store(const struct keeper *k);
/*
 * Sets or clears KEEPER_CONFIGURED in a SQLite file, unless the mark is KEEPER_ALL, and logs a failure. Other stores have no
 * such mark. No other thread may use the store during the call.
 */
void keeper_save_mark(struct keeper *k, int is_configured);
/* Takes effect when this scheduler next becomes the leader. 0: the store's default. */
void keeper_event_bytes(struct keeper *k, uint64_t bytes);

#endif
