/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "runtime/app/host/host.h"

/* The port of a cluster member, its address and its token. */

#define LISTEN_HOST_MAX 240 /* so that the URL fits DTSS_MEMBER_URL_MAX */
#define LISTEN_PORT_MAX 65535
#define LISTEN_PAUSE_MS 100 /* after the process has run out of descriptors */
#define LISTEN_ACCEPTS_MAX 64

struct listen_address {
	char host[LISTEN_HOST_MAX + 1];
	char port[sizeof "65535"];
};

static int listen_parse(const char *text, const char *option, unsigned long port_min, struct listen_address *ret)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:";
	const int brackets = text[0] == '[';
	const char *host = text + brackets, *end = host + strcspn(host, brackets ? "]" : ":");
	const char *colon = end + (brackets && *end != '\0'), *port = colon + (*colon != '\0');
	const size_t host_len = (size_t)(end - host), digits = strspn(port, "0123456789");
	const unsigned long number = strtoul(port, NULL, 10);

	if (*colon != ':' || host_len == 0 || host_len > LISTEN_HOST_MAX || strspn(host, allowed) < host_len ||
	    digits == 0 || digits >= sizeof ret->port || port[digits] != '\0' || number < port_min ||
	    number > LISTEN_PORT_MAX)
		return app_fail(DTSS_E_INVALID, "options.%s is \"%s\"; expected HOST:PORT, such as 10.0.0.5:7000",
				option, text);
	(void)snprintf(ret->host, sizeof ret->host, "%.*s", (int)host_len, host);
	(void)snprintf(ret->port, sizeof ret->port, "%s", port);
	return 0;
}

static void listen_url(char url[DTSS_MEMBER_URL_MAX + 1], const struct listen_address *address)
{
	const int brackets = strchr(address->host, ':') != NULL;

	(void)snprintf(url, DTSS_MEMBER_URL_MAX + 1, "http://%s%s%s:%s", brackets ? "[" : "", address->host,
		       brackets ? "]" : "", address->port);
}

/* A token that was read from a file may end with a line break. */
static int listen_token(struct host *host, const char *given)
{
	const char *token = given != NULL ? given : getenv("DTSS_TOKEN");
	size_t len = token != NULL ? strlen(token) : 0, printable = 0;

	while (len > 0 && strchr(" \t\r\n", token[len - 1]) != NULL)
		len--;
	if (len == 0)
		return app_fail(DTSS_E_INVALID, "a cluster needs a token; set options.token or DTSS_TOKEN to the same "
						"secret in every process");
	while (printable < len && token[printable] > ' ' && token[printable] <= '~')
		printable++;
	if (len < HOST_TOKEN_MIN || len > HOST_TOKEN_MAX || printable < len)
		return app_fail(DTSS_E_INVALID, "%s must have %d to %d printable ASCII characters and no spaces",
				given != NULL ? "options.token" : "DTSS_TOKEN", HOST_TOKEN_MIN, HOST_TOKEN_MAX);
	memcpy(host->token, token, len);
	return 0;
}

/* Replaces the address with the numeric one that the socket has. */
static int listen_bind(struct host *host, const char *text, struct listen_address *address)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };
	struct sockaddr_storage bound;
	socklen_t len = sizeof bound;
	struct addrinfo *found;
	int error = getaddrinfo(address->host, address->port, &hints, &found), fd;

	if (error != 0)
		return app_fail(DTSS_E_IO, "options.listen: cannot resolve %s: %s", address->host, gai_strerror(error));
	host->listener = fd = host_socket(socket(found->ai_family, SOCK_STREAM, 0));
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)) < 0 ||
	    bind(fd, found->ai_addr, found->ai_addrlen) < 0 || listen(fd, SOMAXCONN) < 0 ||
	    getsockname(fd, (struct sockaddr *)&bound, &len) < 0)
		error = errno;
	freeaddrinfo(found);
	if (error != 0)
		return app_fail(DTSS_E_IO, "options.listen: cannot listen on %s: %s", text, strerror(error));
	(void)getnameinfo((struct sockaddr *)&bound, len, address->host, sizeof address->host, address->port,
			  sizeof address->port,
			  NI_NUMERICHOST | NI_NUMERICSERV); /* It cannot fail for an IP address. */
	return 0;
}

static int listen_is_wildcard(const struct listen_address *address)
{
	return strcmp(address->host, "0.0.0.0") == 0 || strcmp(address->host, "::") == 0;
}

/* The address must be numeric. */
static int listen_is_loopback(const struct listen_address *address)
{
	return strncmp(address->host, "127.", strlen("127.")) == 0 || strcmp(address->host, "::1") == 0;
}

static int listen_allows_plaintext(void)
{
	const char *value = getenv("DTSS_ALLOW_PLAINTEXT");

	return value != NULL && strcmp(value, "1") == 0;
}

int host_listen(struct host *host, const struct dtss_app_options *options)
{
	struct listen_address advertised = { "", "" }, own;
	int rc;

	if (options->listen == NULL)
		return app_fail(DTSS_E_INVALID, "a member of a cluster needs options.listen, the HOST:PORT on which it "
						"serves the others while it is the leader");
	if ((rc = listen_parse(options->listen, "listen", 0, &advertised)) < 0 ||
	    (rc = listen_token(host, options->token)) < 0)
		return rc;
	own = advertised;
	if ((rc = listen_bind(host, options->listen, &own)) < 0)
		return rc;
	if (!listen_is_loopback(&own) && !listen_allows_plaintext())
		return app_fail(
			DTSS_E_INVALID,
			"options.listen: %s is not a loopback address, and members send the token and all jobs in "
			"clear text; on a private network, set DTSS_ALLOW_PLAINTEXT=1 in the environment, and "
			"otherwise connect to a dtssd that has TLS from dtss cluster init",
			options->listen);
	memcpy(advertised.port, own.port, sizeof own.port);
	if (listen_is_wildcard(&own)) {
		(void)gethostname(advertised.host, LISTEN_HOST_MAX);
		(void)snprintf(own.host, sizeof own.host, "%s", own.host[0] == ':' ? "::1" : "127.0.0.1");
	}
	if (options->advertise != NULL && (rc = listen_parse(options->advertise, "advertise", 1, &advertised)) < 0)
		return rc;
	if (listen_is_wildcard(&advertised))
		return app_fail(DTSS_E_INVALID,
				"options.advertise must be an address that the other processes can reach");
	listen_url(host->url, &advertised);
	listen_url(host->own_url, &own);
	return 0;
}

void host_accept(struct host *host, struct dtss_time now)
{
	for (int i = 0; i < LISTEN_ACCEPTS_MAX; i++) {
		const int fd = host_socket(accept(host->listener, NULL, NULL));

		if (fd < 0 && errno != EAGAIN && errno != EINTR && errno != ECONNABORTED)
			host->accept_ns = now.mono_ns + LISTEN_PAUSE_MS * NS_PER_MS;
		if (fd < 0)
			return;
		(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
		host_client_add(host, fd, 0, now);
	}
}
