/* SPDX-License-Identifier: MIT */
#include "dtss/ui/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/descriptors.h"
#include "dtss/base/cli.h"

#define ENDS_MAX 128 /* two for each connection; further connections wait */
#define BUFFER_LEN 16384
#define SECRET_WAIT_MS 5000 /* A connection that has not shown the secret by then loses its place. */

/* One socket of a connection. The ends at 2n and 2n + 1 are partners. */
struct end {
	int fd;                 /* -1: unused */
	uint64_t secret_due_ms; /* 0: admitted. Until then, it has no partner. */
	size_t sent, len;
	char received[BUFFER_LEN]; /* for the partner */
};

int relay_open(struct relay *r)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof at;

	*r = (struct relay){ .fd = descriptor_socket(AF_INET, SOCK_STREAM, DESCRIPTOR_NONBLOCKING),
			     .owners = { OWNER_UNTOLD, -1, 0 } };
	if (r->fd < 0 || bind(r->fd, (struct sockaddr *)&at, len) != 0 || listen(r->fd, SOMAXCONN) != 0 ||
	    getsockname(r->fd, (struct sockaddr *)&at, &len) != 0) {
		say("cannot listen on 127.0.0.1: %s", strerror(errno));
		return -1;
	}
	r->port = ntohs(at.sin_port);
	owners_open(&r->owners, r->fd);
	if (r->owners.way != OWNER_UNTOLD || secret_create(&r->secret) == 0)
		return 0;
	say("cannot generate a secret for the address of the web UI: %s", strerror(errno));
	return -1;
}

void relay_close(struct relay *r)
{
	if (r->fd >= 0)
		close(r->fd);
	owners_close(&r->owners);
}

/* The socket gets a name, which tells dtssd that a browser is behind it. */
static int connect_scheduler(const struct near *near)
{
	int fd = descriptor_socket(AF_UNIX, SOCK_STREAM, DESCRIPTOR_BLOCKING);

	near_again(near);
	if (fd >= 0 && unix_bind_any(fd) == 0 && unix_connect(fd, near->path) == 0 &&
	    fcntl(fd, F_SETFL, O_NONBLOCK) == 0)
		return fd;
	say("cannot connect to %s: %s", near->path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return -1;
}

static void accept_browser(struct relay *r, const struct near *near, struct end pair[2])
{
	int browser = descriptor_accept(r->fd, DESCRIPTOR_NONBLOCKING), scheduler = -1, one = 1;
	uid_t uid;

	if (browser < 0)
		return;
	(void)setsockopt(browser, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	if (r->secret.path[0]) {
		pair[0] = (struct end){ .fd = browser, .secret_due_ms = clock_ms() + SECRET_WAIT_MS };
		return;
	}
	if (owners_find(&r->owners, browser, &uid) == 0) {
		if (uid == 0 || uid == geteuid())
			scheduler = connect_scheduler(near);
		else
			say("rejected a connection from user %u; the browser must run as you", (unsigned)uid);
	}
	if (scheduler < 0) {
		close(browser);
		return;
	}
	pair[0] = (struct end){ .fd = browser };
	pair[1] = (struct end){ .fd = scheduler };
}

/* Reads a browser's request line, and connects it if it has the secret. Returns 0, or -1 if the connection has ended. */
static int admit(struct relay *r, const struct near *near, struct end pair[2])
{
	struct end *browser = &pair[0];
	const ssize_t n = recv(browser->fd, browser->received + browser->len, BUFFER_LEN - browser->len, 0);
	char response[SECRET_RESPONSE_CAP];
	enum secret_verdict verdict;

	if (n == 0 || (n < 0 && errno != EAGAIN))
		return -1;
	browser->len += n > 0 ? (size_t)n : 0;
	verdict = secret_check(&r->secret, browser->received, &browser->len, response);
	if (verdict == SECRET_INCOMPLETE)
		return browser->len < BUFFER_LEN && clock_ms() < browser->secret_due_ms ? 0 : -1;
	if (verdict == SECRET_ANSWERED) {
		(void)send(browser->fd, response, strlen(response), MSG_NOSIGNAL); /* The connection ends anyway. */
		return -1;
	}
	browser->secret_due_ms = 0;
	pair[1] = (struct end){ .fd = connect_scheduler(near) };
	return pair[1].fd < 0 ? -1 : 0;
}

/* Returns 0, or -1 if the connection has ended. It reads only into an empty buffer, so nothing is lost at the end. */
static int copy(struct end *from, const struct end *to)
{
	ssize_t n;

	if (from->sent == from->len) {
		n = recv(from->fd, from->received, sizeof from->received, MSG_DONTWAIT);
		if (n <= 0)
			return n < 0 && errno == EAGAIN ? 0 : -1;
		from->sent = 0;
		from->len = (size_t)n;
	}
	n = send(to->fd, from->received + from->sent, from->len - from->sent, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n < 0)
		return errno == EAGAIN ? 0 : -1;
	from->sent += (size_t)n;
	return 0;
}

/* fds[i] is what the copy from ends[i] waits for. Returns a free pair, or NULL. */
static struct end *prepare_poll(struct end *ends, struct pollfd *fds)
{
	struct end *unused = NULL;

	for (size_t i = 0; i < ENDS_MAX; i++) {
		if (ends[i].fd < 0 || ends[i].secret_due_ms || ends[i].sent == ends[i].len)
			fds[i] = (struct pollfd){ .fd = ends[i].fd, .events = POLLIN };
		else
			fds[i] = (struct pollfd){ .fd = ends[i ^ 1].fd, .events = POLLOUT };
		if (ends[i].fd < 0 && i % 2 == 0)
			unused = &ends[i];
	}
	return unused;
}

static void serve_end(struct relay *r, const struct near *near, struct end *ends, size_t i, int is_ready)
{
	struct end *end = &ends[i], *partner = &ends[i ^ 1];

	if (end->fd < 0 || !(is_ready || end->secret_due_ms))
		return;
	if ((end->secret_due_ms ? admit(r, near, end) : copy(end, partner)) == 0)
		return;
	close(end->fd);
	if (partner->fd >= 0)
		close(partner->fd);
	end->fd = partner->fd = -1;
}

void relay_run(struct relay *r, const struct near *near)
{
	struct end *ends = calloc(ENDS_MAX, sizeof *ends);
	struct pollfd fds[ENDS_MAX + 1];

	for (size_t i = 0; ends && i < ENDS_MAX; i++)
		ends[i].fd = -1;
	while (ends) {
		struct end *unused = prepare_poll(ends, fds);

		fds[ENDS_MAX] = (struct pollfd){ .fd = unused ? r->fd : -1, .events = POLLIN };
		if (poll(fds, ENDS_MAX + 1, r->secret.path[0] ? SECRET_WAIT_MS : -1) < 0 && errno != EINTR)
			break;
		for (size_t i = 0; i < ENDS_MAX; i++)
			serve_end(r, near, ends, i, fds[i].revents != 0);
		if (unused && fds[ENDS_MAX].revents)
			accept_browser(r, near, unused);
	}
	say("cannot serve the web UI: %s", strerror(errno));
	free(ends);
}
