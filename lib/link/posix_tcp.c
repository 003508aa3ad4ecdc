/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "link/hello.h"
#include "link/posix_wire.h"
#include <dtss/error.h>

/* Connects to one address of a scheduler, with TLS if the wire has a layer. */

#define TCP_SILENCE_S 15    /* Half of a default lease leaves time to come back. */
#define TCP_DOUBLINGS_MAX 4 /* The longest wait for a single scheduler is four minutes. */

/* X6: the scheduler behind a proxy that refuses may be alive, and give this worker's tasks to others. */
static int tcp_fail(struct posix_wire *wire, int error)
{
	struct posix_address *address = &wire->list.all[wire->list.current];
	int nobody = error == ECONNREFUSED && !wire->proxied;

	if (error == ECONNREFUSED && address->direct && !wire->listing)
		address->denied_ns = wire->begun_ns;
	if (wire->silent)
		return posix_wire_fail(wire, DTSS_E_CLOSED, "the scheduler did not respond");
	return posix_wire_fail(wire, nobody ? DTSS_E_NOT_FOUND : DTSS_E_IO, strerror(error));
}

/* A machine that is gone without a word is given up in time, so that the link is made again. */
static void tcp_options(int fd)
{
	static const struct {
		int level, name, value;
	} options[] = {
		{ IPPROTO_TCP, TCP_NODELAY, 1 },
		{ SOL_SOCKET, SO_KEEPALIVE, 1 },
#ifdef TCP_USER_TIMEOUT
		{ IPPROTO_TCP, TCP_KEEPIDLE, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_KEEPINTVL, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_USER_TIMEOUT, TCP_SILENCE_S * 1000 },
#elif defined(TCP_MAXUNACKTIME)     /* FreeBSD */
		{ IPPROTO_TCP, TCP_KEEPIDLE, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_KEEPINTVL, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_KEEPCNT, 2 },
		{ IPPROTO_TCP, TCP_MAXUNACKTIME, TCP_SILENCE_S },
#elif defined(TCP_RXT_CONNDROPTIME) /* macOS */
		{ IPPROTO_TCP, TCP_KEEPALIVE, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_KEEPINTVL, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_KEEPCNT, 2 },
		{ IPPROTO_TCP, TCP_RXT_CONNDROPTIME, TCP_SILENCE_S },
#endif
	};
	size_t i;

	for (i = 0; i < sizeof options / sizeof options[0]; i++)
		(void)setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof options[i].value);
}

/* Nobody is there for sure only when each address says so, of those that this machine can use at all. */
static void tcp_pass_over(struct posix_wire *wire, int error)
{
	posix_wire_disconnect(wire);
	wire->found_at++;
	if (wire->failure == 0 || wire->failure == ECONNREFUSED)
		wire->failure = error == EAFNOSUPPORT || error == EADDRNOTAVAIL ? wire->failure : error;
}

static void tcp_connect(struct posix_wire *wire, const struct sockaddr *to, socklen_t len)
{
	wire->fd = posix_socket_prepare(socket(to->sa_family, POSIX_STREAM, 0));
	if (wire->fd >= 0)
		tcp_options(wire->fd);
	if (wire->fd < 0 || fcntl(wire->fd, F_SETFL, O_NONBLOCK) < 0 ||
	    (connect(wire->fd, to, len) < 0 && errno != EINPROGRESS))
		tcp_pass_over(wire, errno);
}

static int tcp_enter(struct posix_wire *wire, int state, struct dtss_time now)
{
	wire->state = state;
	wire->since_ns = now.mono_ns;
	return DTSS_E_AGAIN;
}

/* A name may have several addresses, as localhost has ::1 and 127.0.0.1, and a dtssd may listen on one alone. */
static int tcp_next(struct posix_wire *wire, struct dtss_time now)
{
	const struct posix_found *found = &wire->found;

	if (found->error != 0)
		return posix_wire_fail(wire, DTSS_E_IO, gai_strerror(found->error));
	while (wire->fd < 0 && wire->found_at < found->count)
		tcp_connect(wire, &found->all[wire->found_at].to.any, found->all[wire->found_at].len);
	if (wire->fd < 0)
		return tcp_fail(wire, wire->failure != 0 ? wire->failure : EADDRNOTAVAIL);
	return tcp_enter(wire, POSIX_CONNECTING, now);
}

int posix_tcp_begin(struct posix_wire *wire, struct dtss_time now)
{
	wire->failure = wire->silent = 0;
	if (wire->listing)
		return tcp_next(wire, now); /* The IP address that has just responded is asked again. */
	wire->found_at = 0;
	wire->begun_ns = now.mono_ns;
	wire->leader[0] = '\0';
	if (posix_lookup_begin(wire, &wire->list.all[wire->list.current]) == DTSS_E_AGAIN)
		return tcp_enter(wire, POSIX_RESOLVING, now);
	return tcp_next(wire, now);
}

static int tcp_secure(struct posix_wire *wire, struct dtss_time now)
{
	struct dtss_layer *layer = wire->layer;
	int rc = layer != NULL ? layer->ops->handshake(layer, wire->fd, wire->list.all[wire->list.current].text) : 0;

	if (rc == 0)
		return posix_upgrade_begin(wire, now);
	return rc == DTSS_E_AGAIN ? rc : posix_wire_fail(wire, rc, layer->ops->why(layer));
}

static int tcp_connected(struct posix_wire *wire, struct dtss_time now)
{
	struct sockaddr_storage peer;
	socklen_t len = sizeof peer;
	int error = 0;

	if (getpeername(wire->fd, (struct sockaddr *)&peer, &len) == 0) {
		(void)tcp_enter(wire, POSIX_SECURING, now);
		return tcp_secure(wire, now);
	}
	len = sizeof error;
	if (errno != ENOTCONN || getsockopt(wire->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0)
		error = errno;
	if (error == 0)
		return DTSS_E_AGAIN;
	tcp_pass_over(wire, error);
	return tcp_next(wire, now);
}

/* A single address may be a load balancer that has passed the connection to a frozen leader. It may also be a slow
 * scheduler, so each further connection gets twice as much time. */
static int tcp_is_overdue(const struct posix_wire *wire, struct dtss_time now)
{
	uint64_t limit_ms = (uint64_t)TCP_SILENCE_S * 1000 << wire->silences;

	if (posix_round_can_fail_over(wire))
		limit_ms = LINK_SILENCE_MS;
	else if (wire->state == POSIX_CONNECTING)
		return 0;
	return now.mono_ns >= wire->since_ns + limit_ms * NS_PER_MS;
}

int posix_tcp_go_on(struct posix_wire *wire, struct dtss_time now)
{
	int rc;

	if (wire->state == POSIX_RESOLVING)
		return posix_lookup_go_on(wire) == 0 ? tcp_next(wire, now) : DTSS_E_AGAIN;
	if (wire->state == POSIX_CONNECTING)
		rc = tcp_connected(wire, now);
	else
		rc = wire->state == POSIX_SECURING ? tcp_secure(wire, now) : posix_upgrade_go_on(wire);
	if (rc != DTSS_E_AGAIN || !tcp_is_overdue(wire, now))
		return rc;
	wire->silent |= wire->state >= POSIX_SECURING;
	wire->silences += wire->silences < TCP_DOUBLINGS_MAX;
	tcp_pass_over(wire, ETIMEDOUT);
	return tcp_next(wire, now);
}
