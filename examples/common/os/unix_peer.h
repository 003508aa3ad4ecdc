/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OS_UNIX_PEER_H
#define COMMON_OS_UNIX_PEER_H

#include <sys/types.h>

/* The process at the other end of a Unix socket. */
struct unix_peer {
	uid_t uid; /* its effective user when it connected or listened */
	pid_t pid; /* 0: unknown, as in another PID namespace */
};

/* Returns 0, or -1 if the kernel does not report the user. The caller must then deny access. */
int unix_peer_of(int fd, struct unix_peer *ret_peer);
/* Returns 1 if the peer is known to have an unnamed socket, else 0. See unix_bind_any(). */
int unix_peer_is_unnamed(int fd);

#endif
