/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_ADMIN_LISTENER_H
#define DTSSD_ADMIN_LISTENER_H

/* The scheduler's end of the admin socket; see common/address/admin_socket.h. Each function accepts NULL for a listener. */
struct admin_listener;

/* Listens on the socket that belongs to this TCP listener. Returns NULL after it has logged the cause of a failure. */
struct admin_listener *admin_listener_open(int tcp_fd);
/* Returns the descriptor to wait on, or -1. */
int admin_listener_fd(const struct admin_listener *l);
/* Accepts the waiting connections, and passes each descriptor on to adopt. */
void admin_listener_accept(const struct admin_listener *l, void (*adopt)(void *ctx, int fd), void *ctx);
/* Removes the socket, and frees the listener. */
void admin_listener_close(struct admin_listener *l);

#endif
