/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LINK_TCP_STATE_H
#define DTSS_LINK_TCP_STATE_H

/* The kernel's view of a wire's connection. A build without sockets has none. */
#ifdef DTSS_WITHOUT_OS
#define link_is_tcp(fd) ((void)(fd), 0)
#define link_tcp_is_stalled(fd) ((void)(fd), 0)
#else
/* Returns 1 if fd is an IP socket, whose packets a network may drop without notice. fd may be -1. */
int link_is_tcp(int fd);
/* Returns 1 if the peer has left several retransmissions in a row unacknowledged. Only Linux reports that. */
int link_tcp_is_stalled(int fd);
#endif

#endif
