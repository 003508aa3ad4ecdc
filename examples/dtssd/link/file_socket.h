/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILE_SOCKET_H
#define DTSSD_FILE_SOCKET_H

#include <sys/stat.h>
#include <sys/types.h>
#include "common/limits.h"

/* FILE.sock, through which the programs of this user reach the store in FILE. */
struct file_socket {
	int fd; /* -1: it does not listen */
	char path[PATH_LEN_MAX + 8];
	struct stat made;
};

/* Replaces what a killed scheduler left there, so the caller must hold the store's lock. 0, or -1 with errno. */
int file_socket_listen(struct file_socket *s, const char *file);
/* Nobody finds it any more; those who have connected can still be accepted. */
void file_socket_unlink(const struct file_socket *s);
void file_socket_close(struct file_socket *s); /* also when listening has failed */
/* The process at the other end of a connection; 0: it is not known. */
pid_t file_socket_peer(int fd);

#endif
