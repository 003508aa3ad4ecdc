/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILE_WATCH_H
#define DTSSD_FILE_WATCH_H

#include <dtss.h>

/* A scheduler whose store file was removed or replaced exits, so that the next client starts one for the new file. */
struct file_watch {
	struct dtss_store *store;
	const char *file;
	int replaced;
};

/* Returns w->replaced, and logs when it becomes 1. A client that has just connected must not be served before this call. */
int file_watch_check(struct file_watch *w, int has_new_client);

#endif
