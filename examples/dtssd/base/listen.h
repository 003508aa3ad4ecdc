/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LISTEN_H
#define DTSSD_LISTEN_H

#include <stddef.h>

/* A round can accept this many connections. With TLS, clients would give up in so long a queue. */
#define LISTEN_PLAIN_BACKLOG 4096

/* 1: HOST:PORT, as far as the text tells. */
int listen_is_address(const char *text);

/*
 * A socket that listens at HOST:PORT, and its URL in where. A peer that takes nothing for write_ms is given up.
 * Below zero: minus the exit status, and the reason was told on stderr.
 */
int listen_open(const char *host_port, int tls, unsigned write_ms, char *where, size_t cap);
int listen_is_loopback(int fd);
/* Makes a connection send frames at once and detect a peer that has vanished. A Unix socket needs neither. */
void listen_tune(int fd);

#endif
