/* SPDX-License-Identifier: MIT */
/* What the C libraries of Linux and macOS do not both offer in the same form. */
#ifndef COMMON_OS_LIBC_H
#define COMMON_OS_LIBC_H

#include <stddef.h>
#include <sys/stat.h>
#include <time.h>

/* LIBRARY_FILE is the name of a system library for dlopen(). */
#ifdef __APPLE__
#define LIBRARY_FILE(name, version) name ".dylib"
extern char **environ;
#else
#define LIBRARY_FILE(name, version) name ".so." version
#endif

/* Returns 1 in a build that leaves out the parts that need Linux; installing a package does not add them. */
int build_is_portable(void);

/* Overwrites a secret with zeros, even if nothing reads it afterwards. */
void erase_secret(void *bytes, size_t len);

/* Returns the part of path that follows its last slash, or all of it. */
const char *path_last_part(const char *path);

/* Returns the current directory, with the symbolic links of $PWD if that names it, or NULL with errno. The caller frees it. */
char *current_directory(void);

/* Returns the name under which this program was started, without its directory. */
const char *program_short_name(void);

/* The times at which a file's content and its inode last changed. */
struct timespec stat_modified(const struct stat *st);
struct timespec stat_changed(const struct stat *st);

#endif
