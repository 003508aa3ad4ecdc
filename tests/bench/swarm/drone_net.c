/* SPDX-License-Identifier: MIT */
#include "bench/swarm/drone.h"

#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include "bench/support/web.h"
#include "common/json/json.h"
#include "common/limits.h"
#include "dtss-agent/base/limits.h"

#define NS_PER_MS UINT64_C(1000000)
#define FRAME_HEADER 12
#define FRAME_LENGTH_AT 8
#define FIRST_ADDRESS 0x7f010001 /* 127.1.0.1 */
#define BYTES_MAX 16384

static void expect(struct drone_socket *s, uint64_t ms)
{
	s->due_ns = dtss_now().mono_ns + ms * NS_PER_MS;
}

/* ---- sockets ---- */

static void drop(struct text *t, size_t len)
{
	t->len -= len;
	if (len > 0)
		memmove(t->bytes, t->bytes + len, t->len);
}

static void socket_close(struct drone_socket *s)
{
	if (s->fd >= 0)
		close(s->fd);
	s->fd = -1;
	s->in.len = s->out.len = s->events = 0;
	s->due_ns = DTSS_NEVER;
}

/* A failure to connect shows in the first write. */
static void socket_open(struct drone_socket *s)
{
	const struct drone *d = s->drone;
	const struct sockaddr_in from = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(FIRST_ADDRESS + d->index) };
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons((uint16_t)d->swarm->ports[d->scheduler]),
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const int on = 1;

	s->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (s->fd < 0 || setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
	    bind(s->fd, (const struct sockaddr *)&from, sizeof from) != 0)
		bench_must(DTSS_E_IO, "creating an agent's socket");
	(void)connect(s->fd, (const struct sockaddr *)&to, sizeof to);
}

/* The pause grows with the time without a leader. */
static void probe_later(struct drone *d)
{
	uint64_t now_ns = dtss_now().mono_ns, ms;

	if (d->state != DRONE_PROBING)
		d->lost_ns = now_ns;
	ms = (now_ns - d->lost_ns) / NS_PER_MS / PROBE_SHARE;
	expect(&d->http, ms < PROBE_MS_MIN ? PROBE_MS_MIN : ms < PROBE_MS_MAX ? ms : PROBE_MS_MAX);
	socket_close(&d->link);
	d->state = DRONE_PROBING;
	d->backoff_ms = d->dial_ns = 0;
}

static void enter(struct drone *d, enum drone_state state)
{
	d->state = state;
	dtss_agent_again(d->engine, dtss_now());
}

static void link_failed(struct drone *d)
{
	uint64_t now_ns = dtss_now().mono_ns, half_ns;

	d->swarm->linked[d->scheduler] -= d->state == DRONE_LINKED;
	d->backoff_ms = d->backoff_ms == 0 ? LINK_AGAIN_MS_MIN : d->backoff_ms * 2;
	d->backoff_ms = d->backoff_ms < LINK_AGAIN_MS_MAX ? d->backoff_ms : LINK_AGAIN_MS_MAX;
	half_ns = d->backoff_ms * NS_PER_MS / 2;
	d->dial_ns = now_ns + half_ns + now_ns % half_ns;
	enter(d, DRONE_POLLING);
}

static void fail(struct drone_socket *s, int error)
{
	struct drone *d = s->drone;

	socket_close(s);
	if (s == &d->link) {
		link_failed(d);
		return;
	}
	d->asking = 0;
	if (error == ECONNREFUSED) {
		d->scheduler ^= 1;
		d->refused = 1;
		d->served = 0;
	}
	probe_later(d);
}

static void socket_flush(struct drone_socket *s)
{
	ssize_t sent = send(s->fd, s->out.bytes, s->out.len, MSG_NOSIGNAL);
	struct epoll_event event = { .data.ptr = s };

	if (sent < 0 && errno != EAGAIN) {
		fail(s, errno);
		return;
	}
	drop(&s->out, sent > 0 ? (size_t)sent : 0);
	event.events = s->out.len > 0 ? EPOLLIN | EPOLLOUT : EPOLLIN;
	if (event.events != s->events &&
	    epoll_ctl(s->drone->epoll, s->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, s->fd, &event) != 0)
		bench_must(DTSS_E_IO, "watching an agent's socket");
	s->events = event.events;
}

static void socket_send(struct drone_socket *s, const char *bytes, size_t len)
{
	if (s->fd < 0)
		socket_open(s);
	text_add(&s->out, bytes, len);
	socket_flush(s);
}

/* ---- requests ---- */

void drone_due(struct drone_socket *s)
{
	static const char probe[] = "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n";
	struct drone *d = s->drone;
	uint64_t now_ns = dtss_now().mono_ns;

	if (now_ns < s->due_ns)
		return;
	if (s == &d->link || d->asking) {
		drone_event(s, 0); /* A response that is waiting in this process is not late. */
		if (now_ns >= s->due_ns)
			fail(s, ETIMEDOUT);
		return;
	}
	d->asking = 1;
	d->probed_ns = now_ns;
	expect(s, PROBE_TIMEOUT_MS);
	socket_send(s, probe, sizeof probe - 1);
}

static void send_poll(struct drone *d, const struct dtss_message *m)
{
	const int wait_ms = d->served ? POLL_WAIT_MS_MAX : 0;
	char path[96], head[256];
	struct text body = { 0 };

	json_write(&body, &json_heartbeat, m);
	(void)snprintf(path, sizeof path, "/api/v2/workers/%s/poll?wait_ms=%d", m->u.heartbeat.heartbeat.name, wait_ms);
	text_add(&d->http.out, head, web_head(head, sizeof head, "POST", path, body.len));
	d->asking = 1;
	expect(&d->http, (uint64_t)wait_ms + POST_TIMEOUT_MS);
	socket_send(&d->http, body.bytes, body.len);
	text_fini(&body);
}

/* A heartbeat that cannot be sent now is dropped. The engine repeats it when a connection is ready. */
void drone_send(struct drone *d, const struct dtss_message *heartbeat)
{
	char frame[BYTES_MAX];

	if ((d->state == DRONE_POLLING || d->state == DRONE_DIALLING) && !d->asking) {
		send_poll(d, heartbeat);
	} else if (d->state >= DRONE_TRYING) {
		size_t len = dtss_message_encode(heartbeat, frame, sizeof frame);

		bench_must(len <= sizeof frame ? 0 : DTSS_E_TOO_BIG, "encoding a heartbeat");
		if (d->link.due_ns == DTSS_NEVER)
			expect(&d->link, DTSS_LEASE_MS_DEFAULT / LINK_SLOW_SHARE); /* The link is direct. */
		socket_send(&d->link, frame, len);
	}
}

/* ---- responses ---- */

static void deliver(struct drone *d, const struct dtss_message *m)
{
	if (m->type == DTSS_MESSAGE_ANSWER && m->u.answer.number == 0) /* The scheduler asks for a heartbeat. */
		dtss_agent_again(d->engine, dtss_now());
	else
		bench_must(dtss_agent_message(d->engine, dtss_now(), m), "handling a message");
}

static void polled(struct drone *d, const char *body, size_t len)
{
	static const char upgrade[] =
		"GET /api/v2/link HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: dtss\r\nHost: localhost\r\n\r\n";
	struct json_reader reader = { 0 };
	json_t *value = json_read_text(&reader, body, len);
	struct dtss_message *messages = NULL;
	size_t count = 0;

	bench_must(value ? json_read_poll(&reader, value, &messages, &count) : DTSS_E_CORRUPT, "reading a poll");
	for (size_t i = 0; i < count; i++)
		deliver(d, &messages[i]);
	json_reader_fini(&reader);
	json_decref(value);
	d->swarm->served[d->scheduler] += !d->served;
	d->served = 1;
	dtss_agent_again(d->engine, dtss_now());
	if (d->state != DRONE_POLLING || dtss_now().mono_ns < d->dial_ns)
		return;
	d->state = DRONE_DIALLING;
	expect(&d->link, POST_CONNECT_MS);
	socket_send(&d->link, upgrade, sizeof upgrade - 1);
}

/* While no scheduler leads, the engine renews its leases by itself. */
static void not_ready(struct drone *d)
{
	const char *url;

	for (size_t i = 0; d->state == DRONE_PROBING && d->refused && (url = dtss_agent_member(d->engine, i)); i++)
		dtss_agent_not_leader(d->engine, dtss_now(), url, d->probed_ns);
	probe_later(d);
}

static void read_response(struct drone *d)
{
	const char *body;
	size_t len;
	int status, last;

	if (web_answer(d->http.in.bytes, d->http.in.len, &status, &body, &len, &last) == 0)
		return;
	d->http.in.len = 0;
	d->http.due_ns = DTSS_NEVER;
	d->asking = 0;
	if (status != 200)
		not_ready(d);
	else if (d->state == DRONE_PROBING)
		enter(d, DRONE_POLLING);
	else
		polled(d, body, len);
}

static void read_upgrade(struct drone *d)
{
	struct text *in = &d->link.in;
	const char *end = memmem(in->bytes, in->len, "\r\n\r\n", 4);

	if (end && strncmp(in->bytes, "HTTP/1.1 101", 12) != 0) {
		fail(&d->link, EPROTO);
	} else if (end) {
		drop(in, (size_t)(end - in->bytes) + 4);
		d->link.due_ns = DTSS_NEVER;
		enter(d, DRONE_TRYING);
	}
}

/* As in dtss-agent: the engine drops an assignment after it has seen a newer fencing token. */
static int compare(const void *one, const void *other)
{
	const struct dtss_message *a = *(struct dtss_message *const *)one, *b = *(struct dtss_message *const *)other;

	if (a->type != b->type)
		return a->type < b->type ? -1 : 1;
	if (a->type == DTSS_MESSAGE_ASSIGN)
		return (a->u.assign.fence > b->u.assign.fence) - (a->u.assign.fence < b->u.assign.fence);
	return a->type != DTSS_MESSAGE_ANSWER ?
		       0 :
		       (a->u.answer.number > b->u.answer.number) - (a->u.answer.number < b->u.answer.number);
}

static void read_frames(struct drone *d)
{
	struct text *in = &d->link.in;
	struct dtss_message *messages[BYTES_MAX / FRAME_HEADER + 1]; /* of one read */
	size_t count = 0, at = 0;
	uint32_t len;

	if (d->state == DRONE_TRYING) {
		d->state = DRONE_LINKED;
		d->swarm->linked[d->scheduler]++;
		socket_close(&d->http);
		d->asking = 0;
	}
	d->link.due_ns = DTSS_NEVER;
	for (; in->len - at >= FRAME_HEADER; at += len) {
		memcpy(&len, in->bytes + at + FRAME_LENGTH_AT, sizeof len);
		len = le32toh(len);
		if (in->len - at < len)
			break;
		bench_must(dtss_message_decode(in->bytes + at, len, dtss_mem_libc(), &messages[count++]),
			   "decoding a frame");
	}
	qsort(messages, count, sizeof(struct dtss_message *), compare);
	for (size_t i = 0; i < count; i++) {
		deliver(d, messages[i]);
		dtss_message_free(messages[i], dtss_mem_libc());
	}
	drop(in, at);
}

void drone_event(struct drone_socket *s, uint32_t events)
{
	struct drone *d = s->drone;
	char bytes[BYTES_MAX];
	ssize_t len;

	if (s->fd >= 0 && events & EPOLLOUT)
		socket_flush(s);
	if (s->fd < 0)
		return;
	len = read(s->fd, bytes, sizeof bytes);
	if (len < 0 && errno == EAGAIN)
		return;
	if (len <= 0) {
		uint64_t due_ns = s->due_ns;

		if (s == &d->link || d->asking) {
			fail(s, len < 0 ? errno : EPIPE);
			return;
		}
		socket_close(s); /* The scheduler closes idle connections. The next probe is still due. */
		s->due_ns = due_ns;
		return;
	}
	text_add(&s->in, bytes, (size_t)len);
	if (s == &d->http)
		read_response(d);
	else if (d->state == DRONE_DIALLING)
		read_upgrade(d);
	else
		read_frames(d);
}
