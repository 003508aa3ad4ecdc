/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "base/check.h"
#include "base/utf8_mark.h"
#include "store/redis/redis.h"

/*
 * The socket is opened here and then given to hiredis. hiredis's own connect tries only the first address of a host, cannot be
 * interrupted, and leaves the socket open in child processes.
 */

void rd_add_bytes(struct rd_args *args, const void *data, size_t len)
{
	DTSS_ASSERT(args->count < RD_ARGS_MAX);
	args->values[args->count] = len > 0 ? data : "";
	args->lens[args->count++] = len;
}

void rd_add_text(struct rd_args *args, const char *text)
{
	rd_add_bytes(args, text, strlen(text));
}

void rd_add_number(struct rd_args *args, uint64_t number)
{
	DTSS_ASSERT(args->count < RD_ARGS_MAX);
	(void)snprintf(args->numbers[args->count], sizeof args->numbers[0], "%" PRIu64, number);
	rd_add_text(args, args->numbers[args->count]);
}

int rd_fail(struct rd_conn *conn, int error, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(conn->problem, DTSS_STORE_PROBLEM_MAX, format, arguments);
	va_end(arguments);
	return error;
}

/* ---- opening and closing ---- */

void rd_hang_up(struct rd_conn *conn)
{
	int fd = conn->fd;

	(void)pthread_mutex_lock(&conn->log->lock);
	conn->fd = -1;
	(void)pthread_mutex_unlock(&conn->log->lock);
	if (conn->context != NULL)
		(void)redisFreeKeepFd(conn->context);
	conn->context = NULL;
	conn->responded = conn->config_hidden = 0;
	if (fd >= 0)
		(void)close(fd);
}

void rd_cancel(struct rd_conn *conn)
{
	if (conn->fd >= 0)
		(void)shutdown(conn->fd, SHUT_RDWR);
}

void rd_set_silence(struct rd_conn *conn, uint64_t silence_ms)
{
	struct timeval limit = { (time_t)(silence_ms / 1000), (suseconds_t)(silence_ms % 1000 * 1000) };

	conn->silence_ms = silence_ms;
	if (conn->fd < 0)
		return;
	(void)setsockopt(conn->fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
	(void)setsockopt(conn->fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

/* Returns an errno. */
static int connect_to(struct rd_conn *conn, const struct sockaddr *address, socklen_t len, uint64_t connect_ms)
{
	uint64_t silence_ms = conn->silence_ms;
	int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0), failure, on = 1;

	if (fd < 0)
		return errno;
	(void)pthread_mutex_lock(&conn->log->lock);
	conn->fd = fd;
	failure = conn->log->interrupted ? ECANCELED : 0;
	(void)pthread_mutex_unlock(&conn->log->lock);
	rd_set_silence(conn, connect_ms < silence_ms ? connect_ms : silence_ms); /* SO_SNDTIMEO also limits connect. */
	if (failure == 0 && connect(fd, address, len) != 0)
		failure = errno == EINPROGRESS || errno == EAGAIN ? ETIMEDOUT : errno;
	rd_set_silence(conn, silence_ms);
	if (failure != 0)
		rd_hang_up(conn);
	else if (address->sa_family != AF_UNIX)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	return failure;
}

/* Returns NULL, or the reason for the failure. */
static const char *open_socket(struct rd_conn *conn, const struct rd_address *address, uint64_t connect_ms)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV }, *found;
	struct sockaddr_un path = { .sun_family = AF_UNIX };
	char port[16];
	int failure;

	if (address->port == 0) {
		memcpy(path.sun_path, address->host, sizeof path.sun_path - 1);
		failure = connect_to(conn, (struct sockaddr *)&path, sizeof path, connect_ms);
		return failure != 0 ? strerror(failure) : NULL;
	}
	(void)snprintf(port, sizeof port, "%d", address->port);
	failure = getaddrinfo(address->host, port, &hints, &found);
	if (failure != 0)
		return gai_strerror(failure);
	for (const struct addrinfo *at = found; at != NULL && conn->fd < 0; at = at->ai_next)
		failure = connect_to(conn, at->ai_addr, at->ai_addrlen, connect_ms);
	freeaddrinfo(found);
	return failure != 0 ? strerror(failure) : NULL;
}

int rd_dial(struct rd_conn *conn, const char *title, const struct rd_address *address, uint64_t connect_ms)
{
	char text[RD_ADDRESS_TEXT_MAX];
	const char *reason = open_socket(conn, address, connect_ms);

	(void)snprintf(conn->peer, sizeof conn->peer, "%s at %s", title, rd_address_text(address, text));
	if (reason != NULL)
		return rd_fail(conn, DTSS_E_AGAIN, "cannot connect to %s: %s", conn->peer, reason);
	conn->context = redisConnectFd(conn->fd);
	if (conn->context == NULL)
		return rd_fail(conn, DTSS_E_NOMEM, "out of memory");
	return conn->log->tls != NULL ? rd_tls_start(conn, address->host) : DTSS_OK;
}

/* ---- commands ---- */

redisReply *rd_send(struct rd_conn *conn, const struct rd_args *args)
{
	redisContext *context = conn->context;
	redisReply *reply;

	if (context == NULL)
		return NULL; /* An earlier command has failed, and has set the problem. */
	reply = redisCommandArgv(context, args->count, (const char **)args->values, args->lens);
	conn->responded |= reply != NULL;
	if (reply != NULL)
		return reply;
	if (context->err == REDIS_ERR_IO && strcmp(context->errstr, strerror(EAGAIN)) == 0)
		(void)rd_fail(conn, 0, "%s did not respond within %" PRIu64 " ms", conn->peer, conn->silence_ms);
	else if (context->err == REDIS_ERR_PROTOCOL)
		(void)rd_fail(conn, 0, "%s does not use the Redis protocol; check the port", conn->peer);
	else if (!conn->responded)
		(void)rd_fail(conn, 0, "%s closed the connection without a response; it may require %s", conn->peer,
			      conn->log->tls != NULL ? "cert_file and key_file" :
						       "TLS, for which the URL is rediss://");
	else
		(void)rd_fail(conn, 0, "lost the connection to %s: %s", conn->peer, context->errstr);
	rd_hang_up(conn);
	return NULL;
}

redisReply *rd_say(struct rd_conn *conn, const char *word, ...)
{
	struct rd_args args = { 0 };
	va_list words;

	va_start(words, word);
	for (; word != NULL; word = va_arg(words, const char *))
		rd_add_text(&args, word);
	va_end(words);
	return rd_send(conn, &args);
}

int rd_unexpected(struct rd_conn *conn, const char *command, redisReply *reply)
{
	int error = DTSS_E_AGAIN;

	if (reply == NULL)
		return error;
	if (reply->type != REDIS_REPLY_ERROR)
		error = rd_fail(conn, error, "%s sent an unexpected response to %s", conn->peer, command);
	else if (strncmp(reply->str, "NOAUTH", 6) == 0)
		error = rd_fail(conn, DTSS_E_INVALID, "%s requires a password; add %spassword_file=FILE to the URL",
				conn->peer, strncmp(conn->peer, "Sentinel", 8) == 0 ? "sentinel_" : "");
	else if (strncmp(reply->str, "NOPERM", 6) == 0 || strncmp(reply->str, "ERR unknown command", 19) == 0)
		error = rd_fail(conn, DTSS_E_INVALID, "%s does not allow %s, which the store needs; see dtss_redis(7)",
				conn->peer, command);
	else
		error = rd_fail(conn, error, "%s rejected %s: %s", conn->peer, command, reply->str);
	freeReplyObject(reply);
	return error;
}

const redisReply *rd_field(const redisReply *pairs, const char *name)
{
	for (size_t i = 0; pairs != NULL && i + 1 < pairs->elements; i += 2)
		if (pairs->element[i]->str != NULL && strcmp(pairs->element[i]->str, name) == 0)
			return pairs->element[i + 1]->type == REDIS_REPLY_STRING ? pairs->element[i + 1] : NULL;
	return NULL;
}

/* ---- logging in ---- */

/* The file is read for each connection, so that the password can change while the program runs. */
static int read_password(struct rd_conn *conn, const char *path, char text[RD_PASSWORD_LEN_MAX + 2],
			 const char **ret_password)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t len = fd >= 0 ? read(fd, text, RD_PASSWORD_LEN_MAX + 1) : -1;
	int failure = errno;
	char *end;

	if (fd >= 0)
		(void)close(fd);
	if (len < 0)
		return rd_fail(conn, DTSS_E_INVALID, "cannot read the password file %s: %s", path, strerror(failure));
	text[len] = '\0';
	if (len > RD_PASSWORD_LEN_MAX || strlen(text) != (size_t)len)
		return rd_fail(conn, DTSS_E_INVALID, "the password file %s must be UTF-8 text of at most %d bytes",
			       path, RD_PASSWORD_LEN_MAX);
	text += utf8_mark_len(text, (size_t)len);
	end = text + strcspn(text, "\r\n");
	if (end == text || end[strspn(end, "\r\n")] != '\0')
		return rd_fail(conn, DTSS_E_INVALID, "the password file %s must have exactly one line", path);
	*end = '\0';
	*ret_password = text;
	return DTSS_OK;
}

static int authenticate(struct rd_conn *conn, const char *user, const char *password)
{
	redisReply *reply = user != NULL ? rd_say(conn, "AUTH", user, password, NULL) :
					   rd_say(conn, "AUTH", password, NULL);
	int error = DTSS_OK;

	/* The last two errors concern the connection. Any other may quote the password, so its text is not shown. */
	if (reply == NULL || (reply->type == REDIS_REPLY_ERROR && (strncmp(reply->str, "DENIED", 6) == 0 ||
								   strncmp(reply->str, "ERR max number", 14) == 0)))
		return rd_unexpected(conn, "the connection", reply);
	if (reply->type == REDIS_REPLY_ERROR && strstr(reply->str, "without any password configured") != NULL)
		error = rd_fail(conn, DTSS_E_INVALID, "%s has no password; remove the password from the URL",
				conn->peer);
	else if (reply->type == REDIS_REPLY_ERROR)
		error = rd_fail(conn, DTSS_E_INVALID,
				"%s rejected the password of user \"%s\"; check the URL or the password file",
				conn->peer, user != NULL ? user : "default");
	freeReplyObject(reply);
	return error;
}

int rd_login(struct rd_conn *conn, const struct rd_login *login)
{
	char text[RD_PASSWORD_LEN_MAX + 2];
	const char *password = login->password;
	int error = login->password_file != NULL ? read_password(conn, login->password_file, text, &password) : DTSS_OK;

	if (error == DTSS_OK && password != NULL)
		error = authenticate(conn, login->user, password);
	explicit_bzero(text, sizeof text);
	return error;
}
