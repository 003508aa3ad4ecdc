/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_STREAM_H
#define DTSSD_STREAM_H

#include <stddef.h>
#include <sys/types.h>

/*
 * The bytes of a link or of HTTP/2, on the peer's own socket. session is the connection's gnutls_session_t, or NULL without TLS.
 *
 * libmicrohttpd offers a socket pair for an upgraded TLS connection, but it is not used. Versions 0.9.74 to 0.9.76 forward
 * only 4 bytes per run through it, and it does not pass on the peer's end of file.
 */
#define STREAM_RECORD_MAX 16384 /* clear text in one TLS record */

/* Stops libmicrohttpd from reading the connection. */
void tls_stream_detach(void *session);
/* Does the same after a request. Takes the bytes that it has read after the request, and returns them
 * together with those that GnuTLS holds. The result is valid until the next call. */
const void *tls_stream_take_over(void *session, const void *data, size_t *len);
/* Like recv() and send() without blocking. cap must be at least 2 * STREAM_RECORD_MAX. After EAGAIN or a short write, the
 * next write must begin with the bytes that were not taken. */
ssize_t tls_stream_read(void *session, int fd, void *buffer, size_t cap);
ssize_t tls_stream_write(void *session, int fd, const void *data, size_t len);
/* Sends the TLS alert close_notify without blocking, and shuts the socket down. */
void tls_stream_shutdown(void *session, int fd);

#endif
