/* SPDX-License-Identifier: MIT */
#ifndef COMMON_ADMIN_SOCKET_H
#define COMMON_ADMIN_SOCKET_H

#include "common/limits.h"

/*
 * The admin socket is a Unix socket on which dtssd serves root and its own user without a token. It is named after the
 * scheduler's TCP address, so that a client can find it from a URL. Its directory is ADMIN_SOCKET_SERVICE_DIR for the system
 * service, and otherwise the user's state directory. No other user can create a file in either.
 */
#define ADMIN_SOCKET_SERVICE_DIR "/run/dtssd"
#define ADMIN_SOCKET_HOST_CAP 64

/* Writes the path for a numeric host without brackets. Returns 0, or -1 if the path is too long. */
int admin_socket_path(const char *dir, const char *host, const char *port, char ret_path[PATH_LEN_MAX]);
/* Returns 1 if a process listens on that path, and this user may connect. It does not block. */
int admin_socket_is_live(const char *path);
/* Returns 1 and the path if the scheduler at url has a live socket. The URL's host must be numeric or localhost. */
int admin_socket_find(const char *url, char ret_path[PATH_LEN_MAX]);

#endif
