/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FILES_TRANSFER_H
#define DTSS_FILES_TRANSFER_H

#include "common/bundle/bundle.h"
#include "dtss/client/call.h"

/* Moves bundles to and from the current leader, with a progress bar. A signal takes effect after the cleanup. */
struct transfer {
	struct courier courier;
	const struct cli *cli;
	const char *action; /* such as "uploading" */
	uint64_t show_ms;   /* when the bar is drawn next */
	struct call block;  /* the prefetched first block of the bundle that is being received */
	int has_warned;
	int is_restore; /* 1: it writes a checkpoint into the task's directory. */
};

/* Release it with courier_fini(). */
void transfer_init(struct transfer *t, const struct cli *cli);
/* For --previous, which must not fail because of an outage: repeats requests for up to DTSS_OUTAGE_MS_MAX. */
void transfer_outlast_outages(struct transfer *t);
/* Returns 0 if the scheduler can store files, or -1 after printing the reason. */
int transfer_check(const struct cli *cli);
/* Returns as bundle_send() does. */
int transfer_send(struct transfer *t, const struct bundle_source *source, const char *path, char ret_id[BUNDLE_ID_CAP]);
/* Queues the requests that transfer_receive() makes for a bundle of so many bytes. */
void transfer_prefetch(const char *path, uint64_t bytes);
/* Returns as bundle_receive() does. Nothing is written if an artifact matches none of the patterns, which are a JSON array. */
int transfer_receive(struct transfer *t, const char *path, const json_t *patterns, const char *dir, const char *subdir);

#endif
