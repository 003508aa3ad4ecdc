/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SOCKETS_H
#define COMMON_SOCKETS_H

/* Returns 1 if the peer sends no more or the connection has failed, even while bytes are unread. It does not wait. */
int socket_peer_has_closed(int fd);

#endif
