/* SPDX-License-Identifier: MIT */
#ifndef COMMON_DESCRIPTORS_H
#define COMMON_DESCRIPTORS_H

#include <limits.h>

#define DESCRIPTOR_LAST INT_MAX

/* Closes all file descriptors from first to last inclusive, with any C library and kernel. Safe to call after fork. */
void descriptors_close(int first, int last);

enum descriptor_mode { DESCRIPTOR_BLOCKING, DESCRIPTOR_NONBLOCKING };

/*
 * These are like socket(), accept(), pipe() and dup2(), and return -1 with errno on failure. Each new
 * descriptor is closed on exec. In a portable build that takes a second call, so a program that another thread starts in
 * between inherits the descriptor.
 */
int descriptor_socket(int family, int type, enum descriptor_mode mode);
int descriptor_accept(int listener, enum descriptor_mode mode);
int descriptor_pipe(int ends[2], enum descriptor_mode mode);
int descriptor_dup_onto(int fd, int target); /* The two must differ. */

/* Like fsync() and fdatasync(), but they flush the drive's cache on macOS too. */
int descriptor_sync(int fd);
int descriptor_sync_data(int fd);
/* Starts writing a file's modified pages to the disk, without waiting. It does nothing in a portable build. */
void descriptor_start_sync(int fd);
/* Allocates disk space without changing the file's size. Returns 0, or -1 with errno, which is ENOTSUP in a portable build. */
int descriptor_reserve(int fd, int bytes);

/* Opens a directory for fchdir(). Only a portable build needs permission to read it. Returns -1 with errno on failure. */
int descriptor_directory(const char *path);
/* Creates a file that exists only in memory. Returns -1 with errno on failure, which is ENOTSUP in a portable build. */
int descriptor_memory_file(const char *name);

#endif
