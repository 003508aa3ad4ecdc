/* SPDX-License-Identifier: MIT */
#include "common/os/tcp.h"

#include <netinet/in.h>
#include <sys/socket.h>

#ifdef __APPLE__
#include <netinet/tcp.h>

#define CLOSE_WAIT 5 /* TCPS_CLOSE_WAIT */

int tcp_set_write_timeout(int fd, unsigned timeout_ms)
{
	const unsigned seconds = (timeout_ms + 999) / 1000;

	return setsockopt(fd, IPPROTO_TCP, TCP_RXT_CONNDROPTIME, &seconds, sizeof seconds);
}

int tcp_set_probe_delay(int fd, int seconds)
{
	return setsockopt(fd, IPPROTO_TCP, TCP_KEEPALIVE, &seconds, sizeof seconds);
}

int tcp_get_progress(int fd, struct tcp_progress *ret_progress)
{
	struct tcp_connection_info info = { 0 };
	const int rc = getsockopt(fd, IPPROTO_TCP, TCP_CONNECTION_INFO, &info, &(socklen_t){ sizeof info });

	*ret_progress = (struct tcp_progress){ info.tcpi_rxbytes, info.tcpi_state == CLOSE_WAIT };
	return rc;
}

#else
#include <linux/tcp.h>

#define CLOSE_WAIT 8 /* TCP_CLOSE_WAIT, which <linux/tcp.h> leaves out */

int tcp_set_write_timeout(int fd, unsigned timeout_ms)
{
	return setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

int tcp_set_probe_delay(int fd, int seconds)
{
	return setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
}

int tcp_get_progress(int fd, struct tcp_progress *ret_progress)
{
	struct tcp_info info = { 0 };
	const int rc = getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof info });

	*ret_progress = (struct tcp_progress){ info.tcpi_bytes_received, info.tcpi_state == CLOSE_WAIT };
	return rc;
}

#endif
