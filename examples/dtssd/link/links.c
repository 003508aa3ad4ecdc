/* SPDX-License-Identifier: MIT */
#include "dtssd/link/links.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/descriptors.h"
#include "common/log.h"
#include "common/os/process_watch.h"
#include "dtssd/auth/caller.h"
#include "dtssd/base/poller.h"
#include "dtssd/link/file_socket.h"
#include "dtssd/link/gather.h"
#include "dtssd/tls/stream.h"

#define LINKS_LOOKS 8           /* of a round: who asks while others are read shares their commit */
#define LINKS_ROUND_BYTES 32768 /* Then they are answered, while their tasks are still in the cache. */
#define LINKS_BEHIND_MS 5       /* of HTTP in one round, after which the links get equal time */
#define LINKS_READ 65536
/* A process that dies closes its files some time before it can be seen that it has ended. */
#define LINKS_END_MS 1000
#define REFUSAL_LOG_MS 60000 /* between two log lines about a client that is too old */
/* A process that has no descriptor is checked at these intervals, while it is connected and afterwards. */
#define LINKS_CHECK_MS 1000
#define LINKS_CHECK_LOST_MS 10

/* A program, and its process when it runs here: it may end while a child of it has the connection, too. */
struct link {
	struct links *links;
	struct link *prev, *next;
	struct dtss_guest *guest;
	struct caller *caller; /* NULL: no restriction */
	struct link_end end;
	int fd; /* -1: it is over, and waits to be seen as ended */
	struct process_watch process;
	int blocked; /* it takes no more now */
	unsigned events;
	int dead;  /* its process has ended */
	int own;   /* that is this one, which looks after outboxes */
	int known; /* it speaks as a link does */
	uint64_t until_ns;
	struct gather_client gather;
};

struct links {
	struct dtss_node *node;
	struct auth *auth;
	void (*http)(void *ctx, int fd);
	void *ctx;
	struct link *list;
	size_t count;
	size_t own;            /* of them */
	struct poller *poller; /* An event's data is the links, a link, or the link's second byte for its process. */
	struct file_socket listener;
	uint64_t due_ns;
	uint64_t refusal_ns; /* It logs no refused client before this time. */
	int accepted;        /* a connection was accepted in this round */
	int has_given_back; /* libmicrohttpd must run to close a connection, and without epoll it does not wake the loop. */
	size_t round_bytes; /* that were read in this round */
	uint64_t read_ns;   /* when the reading of this round ended */
	struct gather gather;
	unsigned char buffer[LINKS_READ];
};

int links_open(struct links **ret_links, struct dtss_node *node, struct auth *auth, void (*http)(void *ctx, int fd),
	       void *ctx)
{
	struct links *l = calloc(1, sizeof *l);

	if (!l)
		return DTSS_E_NOMEM;
	*l = (struct links){
		.node = node, .auth = auth, .http = http, .ctx = ctx, .listener.fd = -1, .due_ns = DTSS_NEVER
	};
	l->poller = poller_open();
	if (!l->poller) {
		free(l);
		return DTSS_E_IO;
	}
	*ret_links = l;
	return 0;
}

/* ---- the socket beside the file ---- */

int links_listen(struct links *l, const char *file, struct problem *p)
{
	if (file_socket_listen(&l->listener, file) == 0 && poller_add(l->poller, l->listener.fd, POLLER_IN, l) == 0)
		return 0;
	const int has_no_sockets = errno == EOPNOTSUPP || errno == EPERM || errno == ENOSYS;

	problem_set(p, DTSS_E_IO, "cannot listen on %s: %s%s", l->listener.path, strerror(errno),
		    has_no_sockets ?
			    "; this folder cannot hold a Unix socket, so move the store to a local file system" :
			    "");
	file_socket_close(&l->listener);
	return DTSS_E_IO;
}

static size_t accept_all(struct links *l)
{
	char actor[32];
	size_t count = 0;
	int fd;

	while ((fd = descriptor_accept(l->listener.fd, DESCRIPTOR_NONBLOCKING)) >= 0) {
		struct caller *caller = auth_socket(l->auth, fd);
		pid_t peer = file_socket_peer(fd);
		int rc;

		snprintf(actor, sizeof actor, "process %d", (int)peer);
		rc = caller ? links_add(l, fd, actor, caller, NULL, 0, (struct link_end){ .local = 1 }) : DTSS_E_NOMEM;
		free(caller);
		if (rc != 0) {
			close(fd);
			continue;
		}
		l->list->own = peer == getpid();
		l->own += l->list->own;
		count += !l->list->own;
	}
	return count;
}

int links_unlisten(struct links *l)
{
	size_t late;

	if (l->listener.fd < 0)
		return 0;
	file_socket_unlink(&l->listener);
	late = accept_all(l);
	poller_remove(l->poller, l->listener.fd);
	file_socket_close(&l->listener);
	return late > 0;
}

/* ---- a link ---- */

int links_add(struct links *l, int fd, const char *actor, const struct caller *caller, const void *data, size_t len,
	      struct link_end end)
{
	struct link *link = calloc(1, sizeof *link);
	struct caller *copy = caller ? caller_copy(caller) : NULL;
	struct dtss_guest_config config = { sizeof config, .actor = actor, .ctx = link,
					    .principal = caller_principal(caller), .peer = (uint64_t)end.peer };
	int rc = link && (copy || !caller) ? dtss_guest_open(&link->guest, l->node, &config) : DTSS_E_NOMEM;

	if (rc == 0 && poller_add(l->poller, fd, POLLER_IN, link) != 0) {
		dtss_guest_close(link->guest, dtss_now(), DTSS_GUEST_AWAY);
		rc = DTSS_E_IO;
	}
	if (rc != 0) {
		free(copy);
		free(link);
		return rc;
	}
	*link = (struct link){ .links = l,
			       .next = l->list,
			       .guest = link->guest,
			       .caller = copy,
			       .end = end,
			       .fd = fd,
			       .process.fd = -1,
			       .events = POLLER_IN,
			       .known = end.call != NULL };
	if (end.local)
		link->process = process_watch_open(file_socket_peer(fd));
	if (link->process.fd >= 0)
		(void)poller_add(l->poller, link->process.fd, POLLER_IN, (char *)link + 1);
	if (link->process.polled_pid)
		l->due_ns = 0;
	if (l->list)
		l->list->prev = link;
	l->list = link;
	l->count++;
	if (len > 0 && dtss_guest_read(link->guest, dtss_now(), data, len) != 0)
		shutdown(fd, SHUT_RDWR); /* which is seen in the next round */
	return 0;
}

/* Nobody speaks or listens there any more. */
static void hang_up(struct link *link)
{
	if (link->fd < 0)
		return;
	poller_remove(link->links->poller, link->fd);
	if (link->end.call)
		link->end.call(link->end.ctx);
	else
		close(link->fd);
	link->links->has_given_back |= link->end.call != NULL;
	link->fd = -1;
}

/* A refused client may connect again every second. */
static void log_refusal(struct link *link, struct dtss_time now)
{
	const char *refusal = dtss_guest_refusal(link->guest);

	if (!refusal || now.mono_ns < link->links->refusal_ns)
		return;
	log_line(LOG_WARNING, "%s", refusal);
	link->links->refusal_ns = now.mono_ns + REFUSAL_LOG_MS * NS_PER_MS;
}

static void finish(struct link *link, struct dtss_time now)
{
	struct links *l = link->links;

	hang_up(link);
	if (link->process.fd >= 0) {
		poller_remove(l->poller, link->process.fd);
		close(link->process.fd);
	}
	log_refusal(link, now);
	dtss_guest_close(link->guest, now, link->dead ? DTSS_GUEST_GONE : DTSS_GUEST_AWAY);
	*(link->prev ? &link->prev->next : &l->list) = link->next;
	if (link->next)
		link->next->prev = link->prev;
	l->count--;
	l->own -= (size_t)link->own;
	free(link->caller);
	free(link);
}

static void sweep_by(struct links *l, uint64_t when_ns)
{
	if (when_ns < l->due_ns)
		l->due_ns = when_ns;
}

/* Its connection is over. Whether its process ends too is known in a moment; the sweep does the rest. */
static void lose(struct link *link, struct dtss_time now)
{
	const int may_exit = (link->process.fd >= 0 || link->process.polled_pid) && !link->dead;

	hang_up(link);
	link->until_ns = now.mono_ns + (may_exit ? LINKS_END_MS * NS_PER_MS : 0);
	sweep_by(link->links, link->process.polled_pid ? now.mono_ns : link->until_ns);
}

/* Who sends more than he takes answers for is not read from, until he has. */
static void await(struct link *link)
{
	unsigned events = (dtss_guest_full(link->guest) ? 0 : POLLER_IN) | (link->blocked ? POLLER_OUT : 0);

	if (events != link->events)
		(void)poller_change(link->links->poller, link->fd, events, link);
	link->events = events;
}

/* A link begins with a header whose fifth byte is the number of a format, and a request of HTTP with text. */
static int speaks_http(const unsigned char *bytes, ssize_t len)
{
	return len > 4 && bytes[4] >= ' ';
}

/* It is no link: the connection goes on elsewhere. */
static void hand_over(struct link *link, struct dtss_time now)
{
	int fd = dup(link->fd);

	lose(link, now);
	link->until_ns = now.mono_ns;
	link->links->due_ns = now.mono_ns;
	if (fd >= 0)
		link->links->http(link->links->ctx, fd);
}

static void take(struct link *link, struct dtss_time now)
{
	unsigned char *buffer = link->links->buffer;
	ssize_t len = 1;

	gather_heard(&link->links->gather, &link->gather, now.mono_ns);
	if (!link->known) {
		len = recv(link->fd, buffer, LINKS_READ, MSG_DONTWAIT | MSG_PEEK);
		if (speaks_http(buffer, len)) {
			hand_over(link, now);
			return;
		}
		link->known = len > 4;
		len = 1;
	}

	while (len > 0 && !dtss_guest_full(link->guest)) {
		len = tls_stream_read(link->end.tls, link->fd, buffer, LINKS_READ);
		if (len == 0 || (len < 0 && errno != EAGAIN && errno != EINTR) ||
		    (len > 0 && dtss_guest_read(link->guest, now, buffer, (size_t)len) != 0)) {
			lose(link, now);
			return;
		}
		link->links->round_bytes += len > 0 ? (size_t)len : 0;
		if (len < LINKS_READ)
			break;
	}
	await(link);
}

static void give(struct link *link, struct dtss_time now)
{
	int was_full = dtss_guest_full(link->guest), blocked = 0;
	const void *data;
	size_t len;

	while (!blocked && (data = dtss_guest_data(link->guest, &len)) && len > 0) {
		ssize_t sent = tls_stream_write(link->end.tls, link->fd, data, len);

		if (sent < 0 && errno != EAGAIN && errno != EINTR) {
			take(link, now); /* Its last words count. */
			lose(link, now);
			return;
		}
		blocked = sent < (ssize_t)len;
		dtss_guest_written(link->guest, sent > 0 ? (size_t)sent : 0);
	}
	if (!data || (was_full && !dtss_guest_full(link->guest) && dtss_guest_read(link->guest, now, "", 0) != 0)) {
		lose(link, now);
		return;
	}
	link->blocked = blocked;
	await(link);
}

/* ---- a round ---- */

static void lose_process(struct link *link, struct dtss_time now)
{
	if (link->fd >= 0)
		take(link, now); /* what it said before it ended counts */
	link->dead = 1;
	lose(link, now);
}

static void check_process(struct link *link, struct dtss_time now)
{
	if (process_has_exited(link->process.polled_pid))
		lose_process(link, now);
	else
		sweep_by(link->links, now.mono_ns + (link->fd < 0 ? LINKS_CHECK_LOST_MS : LINKS_CHECK_MS) * NS_PER_MS);
}

/* Those whose process was given its time to end. */
static void sweep(struct links *l, struct dtss_time now)
{
	struct link *next;

	if (now.mono_ns < l->due_ns)
		return;
	l->due_ns = DTSS_NEVER;
	for (struct link *link = l->list; link; link = next) {
		next = link->next;
		if (link->process.polled_pid)
			check_process(link, now);
		if (link->fd < 0 && link->until_ns <= now.mono_ns)
			finish(link, now);
		else if (link->fd < 0)
			sweep_by(l, link->until_ns);
	}
}

static void look(struct links *l, const struct poller_event *event, struct dtss_time now)
{
	const int is_process = ((uintptr_t)event->data & 1) != 0;
	struct link *link = (void *)((char *)event->data - is_process);

	if (event->data == l) {
		accept_all(l);
		l->accepted = 1;
	} else if (is_process) {
		lose_process(link, now);
	} else if (link->fd >= 0) {
		if (event->events & POLLER_OUT)
			give(link, now);
		if (link->fd >= 0 && event->events & POLLER_FAILED && dtss_guest_full(link->guest))
			lose(link, now);
		else if (link->fd >= 0 && event->events & ~(unsigned)POLLER_OUT)
			take(link, now);
	}
}

/*
 * A round serves every HTTP request that has arrived. After a failover that is the polls of the whole fleet, and the usual share
 * would leave the links unread until they time out. Their agents would go back to polling, and leases would expire.
 */
static void catch_up(struct links *l, struct dtss_time now, uint64_t until_ns)
{
	struct poller_event events[POLLER_EVENTS_MAX];
	int count = POLLER_EVENTS_MAX;

	while (count == POLLER_EVENTS_MAX && dtss_now().mono_ns < until_ns) {
		count = poller_ready(l->poller, events, POLLER_EVENTS_MAX);
		for (int i = 0; i < count; i++)
			look(l, &events[i], now);
	}
}

/* It takes few events at first, so that it can stop early: the poller puts the others first in the next round. */
int links_read(struct links *l, struct dtss_time now)
{
	struct poller_event events[POLLER_EVENTS_MAX];
	const uint64_t behind_ns = dtss_now().mono_ns - now.mono_ns;
	int most = 2, count = 1;

	l->round_bytes = 0;
	l->accepted = 0;
	l->has_given_back = 0;
	for (int looks = 0; looks < LINKS_LOOKS && count > 0 && l->round_bytes < LINKS_ROUND_BYTES; looks++) {
		count = poller_ready(l->poller, events, most);
		for (int i = 0; i < count; i++)
			look(l, &events[i], now);
		if (l->round_bytes < LINKS_ROUND_BYTES / 8)
			most = POLLER_EVENTS_MAX;
	}
	while (l->round_bytes > 0 && l->round_bytes < LINKS_ROUND_BYTES / 8 && gather_wait(&l->gather, l->poller)) {
		count = poller_ready(l->poller, events, POLLER_EVENTS_MAX);
		for (int i = 0; i < count; i++)
			look(l, &events[i], now);
	}
	if (behind_ns > LINKS_BEHIND_MS * NS_PER_MS)
		catch_up(l, now, now.mono_ns + 2 * behind_ns);
	sweep(l, now);
	l->read_ns = dtss_now().mono_ns;
	return l->accepted;
}

void links_write(struct links *l, struct dtss_time now)
{
	struct link *link = dtss_guest_next(l->node);

	if (link)
		gather_begin(&l->gather, l->read_ns, dtss_now().mono_ns);
	for (; link; link = dtss_guest_next(l->node)) {
		if (link->fd < 0 || link->blocked)
			continue;
		gather_wrote(&l->gather, &link->gather);
		give(link, now);
	}
}

void links_end_upgraded(struct links *l, struct dtss_time now)
{
	for (struct link *link = l->list; link; link = link->next)
		if (link->end.call)
			lose(link, now);
}

void links_end_invalid(struct links *l, struct dtss_time now)
{
	for (struct link *link = l->list; link; link = link->next)
		if (link->fd >= 0 && link->caller && caller_check(l->auth, link->caller) == AUTH_INVALID)
			lose(link, now);
}

const struct poller *links_poller(const struct links *l)
{
	return l->poller;
}

uint64_t links_next_ns(const struct links *l)
{
	return l->has_given_back ? 0 : l->due_ns;
}

size_t links_count(const struct links *l)
{
	return l->count - l->own;
}

void links_close(struct links *l, struct dtss_time now)
{
	if (!l)
		return;
	links_unlisten(l);
	for (struct link *link = l->list, *next; link; link = next) {
		next = link->next;
		finish(link, now);
	}
	poller_close(l->poller);
	free(l);
}
