/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILE_OWNER_H
#define DTSSD_FILE_OWNER_H

/*
 * If this process is root and the store file belongs to another user, it becomes that user. The socket, the lock and the log
 * then belong to the owner, who can keep using the store and gains no privileges by it. Returns 0, or -1 with errno.
 */
int file_owner_become(const char *file);

#endif
