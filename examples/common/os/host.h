/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OS_HOST_H
#define COMMON_OS_HOST_H

#include <stdint.h>
#include <sys/types.h>

/* How the operating system identifies the machine, its current boot, a file, and this program. */

#define HOST_ID_CAP 65

/* Each stores the ID as text, which may end with a newline. Returns its length, or -1 if there is none. */
ssize_t host_machine_id(char ret_id[HOST_ID_CAP]);
ssize_t host_boot_id(char ret_id[HOST_ID_CAP]);

struct host_file {
	uint64_t device_major, device_minor, inode;
	uint64_t birth_s, birth_ns; /* valid if has_birth */
	int has_birth;
};

/* Follows symbolic links. Returns 0, or -1 with errno. */
int host_file_of(const char *path, struct host_file *ret_file);

/* Stores the real path of the running program. Returns 0, or -1 if it is unknown or does not fit into cap bytes. */
int host_program(char *ret_path, size_t cap);

#endif
