/* SPDX-License-Identifier: MIT */
#include "dtssd/tls/stream.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include "common/limits.h"

#ifdef WITH_GNUTLS
#include <gnutls/gnutls.h>

#define INPUT_MAX 49152

/* Encrypted bytes. It is empty except during read_records(), so libmicrohttpd's own reads get nothing. */
static struct {
	unsigned char bytes[INPUT_MAX];
	size_t at, len;
} input;

static ssize_t pull(gnutls_transport_ptr_t unused, void *buffer, size_t cap)
{
	size_t len = input.len - input.at < cap ? input.len - input.at : cap;

	(void)unused;
	if (len == 0) {
		errno = EAGAIN;
		return -1;
	}
	memcpy(buffer, input.bytes + input.at, len);
	input.at += len;
	return (ssize_t)len;
}

void tls_stream_detach(void *session)
{
	gnutls_transport_set_pull_function(session, pull);
}

const void *tls_stream_take_over(void *session, const void *data, size_t *len)
{
	static unsigned char all[HTTP_CONNECTION_MEMORY + STREAM_RECORD_MAX];
	ssize_t more;

	if (!session)
		return data;
	tls_stream_detach(session);
	if (*len > 0)
		memcpy(all, data, *len);
	more = gnutls_record_recv(session, all + *len, STREAM_RECORD_MAX);
	*len += more > 0 ? (size_t)more : 0;
	return all;
}

/*
 * Decrypts everything that it takes from the socket, because a poller cannot see bytes that wait here. The buffer has room
 * for that, and for the beginning of a record that came earlier.
 */
static ssize_t read_records(gnutls_session_t session, int fd, unsigned char *buffer, size_t cap)
{
	size_t room = cap - STREAM_RECORD_MAX, done = 0;
	ssize_t len = recv(fd, input.bytes, room < INPUT_MAX ? room : INPUT_MAX, MSG_DONTWAIT);
	int open = 1;

	if (len <= 0)
		return len;
	for (input.len = (size_t)len; open && input.at < input.len;) {
		size_t before = input.at;

		len = gnutls_record_recv(session, buffer + done, cap - done);
		done += len > 0 ? (size_t)len : 0;
		open = len > 0 || (len == GNUTLS_E_AGAIN && input.at > before);
	}
	input.at = input.len = 0;
	if (!open && done > 0)
		shutdown(fd, SHUT_RD); /* The caller gets the data now, and the end of file at its next read. */
	errno = EAGAIN;
	return done > 0 || !open ? (ssize_t)done : -1;
}

static ssize_t write_records(gnutls_session_t session, const unsigned char *data, size_t len)
{
	size_t done = 0;
	ssize_t sent = 1;

	while (done < len && (sent = gnutls_record_send(session, data + done, len - done)) > 0)
		done += (size_t)sent;
	errno = sent == GNUTLS_E_AGAIN || sent == GNUTLS_E_INTERRUPTED ? EAGAIN : EPIPE;
	return done > 0 ? (ssize_t)done : -1;
}
#else
const void *tls_stream_take_over(void *session, const void *data, size_t *len)
{
	(void)session;
	(void)len;
	return data;
}
#endif

ssize_t tls_stream_read(void *session, int fd, void *buffer, size_t cap)
{
#ifdef WITH_GNUTLS
	if (session)
		return read_records(session, fd, buffer, cap);
#endif
	(void)session;
	return recv(fd, buffer, cap, MSG_DONTWAIT);
}

ssize_t tls_stream_write(void *session, int fd, const void *data, size_t len)
{
#ifdef WITH_GNUTLS
	if (session)
		return write_records(session, data, len);
#endif
	(void)session;
	return send(fd, data, len, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* If the socket is full, the alert is lost together with the unsent data, and the peer rightly sees a truncation. */
void tls_stream_shutdown(void *session, int fd)
{
#ifdef WITH_GNUTLS
	if (session)
		(void)gnutls_bye(session, GNUTLS_SHUT_WR);
#endif
	(void)session;
	shutdown(fd, SHUT_RDWR);
}
