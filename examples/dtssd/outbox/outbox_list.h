/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_LIST_H
#define DTSSD_OUTBOX_LIST_H

#include "common/problem.h"

#define OUTBOX_FILES_MAX 256

/* The registered outboxes of a store. The file FILE.outboxes holds them as one path per line. */
struct outbox_list {
	char *paths[OUTBOX_FILES_MAX];
	size_t count;
};

/* These return 0, or an error with p filled in. A missing file is an empty list. Clear the list even after an error. */
int outbox_list_read(struct outbox_list *ret_list, const char *file, struct problem *p);
/* A change is on disk when the function returns. */
int outbox_list_add(const char *file, const char *path, struct problem *p);
int outbox_list_remove(const char *file, const char *path, struct problem *p);

/* Returns the position of path, or list->count. */
size_t outbox_list_find(const struct outbox_list *list, const char *path);
void outbox_list_clear(struct outbox_list *list);

#endif
