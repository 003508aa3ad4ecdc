/* SPDX-License-Identifier: MIT */
/* The TCP options whose names differ between Linux and macOS. Each function returns 0, or -1 with errno. */
#ifndef COMMON_OS_TCP_H
#define COMMON_OS_TCP_H

#include <stdint.h>

struct tcp_progress {
	uint64_t received;  /* bytes since the connection began */
	int is_peer_closed; /* The peer sends nothing more, but this side is still open. */
};

/* Drops the connection when sent data stays unacknowledged for this long. */
int tcp_set_write_timeout(int fd, unsigned timeout_ms);
/* Sets the idle time before the first keep-alive probe. */
int tcp_set_probe_delay(int fd, int seconds);
int tcp_get_progress(int fd, struct tcp_progress *ret_progress);

#endif
