/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILE_OWNER_H
#define DTSSD_FILE_OWNER_H

#include <sys/types.h>

/*
 * If this process is root and the store file belongs to another user, it becomes that user. The socket, the lock and the log
 * then belong to the owner, who can keep using the store and gains no privileges by it. Returns 0, or -1 with errno.
 */
int file_owner_become(const char *file);

/*
 * A scheduler that was started explicitly stays root, because its configuration may need that. After file_owner_adopt(), the
 * files that a thread creates between the other two calls belong to the store's owner. The owner gains nothing by the socket,
 * since it can already write to the store and its directory. Otherwise these functions do nothing. The last preserves errno.
 * A portable build cannot act for another user. There, file_owner_become() and file_owner_adopt() log that and return -1.
 */
int file_owner_adopt(const char *file);
void file_owner_enter(void);
void file_owner_leave(void);
uid_t file_owner_adopted(void); /* the owner for whom root serves the store, or 0 */

#endif
