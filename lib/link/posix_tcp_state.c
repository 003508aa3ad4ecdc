/* SPDX-License-Identifier: MIT */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include "link/tcp_state.h"

#define TCP_STALL_RETRANSMITS 3 /* A lossy line rarely loses this many in a row. They take 1.4 s or more. */

int link_is_tcp(int fd)
{
	struct sockaddr_storage own = { 0 };
	socklen_t len = sizeof own;

	return fd >= 0 && getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
	       (own.ss_family == AF_INET || own.ss_family == AF_INET6);
}

int link_tcp_is_stalled(int fd)
{
#ifdef __linux__
	struct tcp_info info;
	socklen_t len = sizeof info;

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	       info.tcpi_retransmits >= TCP_STALL_RETRANSMITS;
#else
	(void)fd;
	return 0;
#endif
}
