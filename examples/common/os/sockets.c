/* SPDX-License-Identifier: MIT */
#include "common/os/sockets.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include "common/os/tcp.h"

#ifndef DTSS_PORTABLE
int socket_peer_has_closed(int fd)
{
	return poll(&(struct pollfd){ .fd = fd, .events = POLLRDHUP }, 1, 0) == 1;
}
#else
int socket_peer_has_closed(int fd)
{
	struct pollfd input = { .fd = fd, .events = POLLIN };
	struct tcp_progress progress;
	ssize_t len;
	char byte;

	if (poll(&input, 1, 0) != 1)
		return 0;
	if (input.revents & (POLLHUP | POLLERR | POLLNVAL))
		return 1;
	len = recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
	if (len > 0) /* Unread bytes, such as the last alert of TLS, hide the end of the stream. */
		return tcp_get_progress(fd, &progress) == 0 && progress.is_peer_closed;
	return len == 0 || errno != EAGAIN;
}
#endif
