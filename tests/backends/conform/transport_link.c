/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "backends/conform/transport.h"
#include "dtss-agent/net/uplink.h"
#include "dtssd/base/listen.h"
#include "link/stream.h"

/* The agent's end of a link. The real other end is a node, which is no transport, so a bare socket stands in for it. */

#define SWITCHING "HTTP/1.1 101 Switching Protocols\r\n\r\n"
#define PATIENCE_MS 60000

struct far_end {
	struct dtss_transport base;
	struct post_client client;
	struct link_stream in, out;
	struct dtss_message *lent;
	size_t lent_len;
	int fd;
	char request[512];
};

static int far_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *message)
{
	struct far_end *f = (struct far_end *)transport;
	size_t cap;
	uint8_t *room = link_stream_room(&f->out, dtss_message_encode(message, NULL, 0), &cap);

	if (strcmp(peer, CONFORM_WORKER) != 0)
		return DTSS_E_NOT_FOUND;
	link_stream_added(&f->out, dtss_message_encode(message, room, cap));
	return 0;
}

static int far_poll(struct dtss_transport *transport, const struct dtss_message **ret_message, const char **ret_peer)
{
	struct far_end *f = (struct far_end *)transport;
	const uint8_t *frame;
	char bytes[4096];
	ssize_t len;

	dtss_message_free(f->lent, dtss_mem_libc());
	link_stream_used(&f->in, f->lent ? f->lent_len : 0);
	f->lent = NULL;
	while ((len = read(f->fd, bytes, sizeof bytes)) > 0)
		ck_assert_int_eq(link_stream_add(&f->in, bytes, (size_t)len), 0);
	if (link_stream_len(&f->in) == 0 || link_stream_frame(&f->in, &frame, &f->lent_len) == 0)
		return 0;
	ck_assert_int_eq(dtss_message_decode(frame, f->lent_len, dtss_mem_libc(), &f->lent), 0);
	*ret_message = f->lent;
	*ret_peer = CONFORM_WORKER;
	return 1;
}

static int far_fd(struct dtss_transport *transport)
{
	return ((struct far_end *)transport)->fd;
}

static void far_close(struct dtss_transport *transport)
{
	shutdown(far_fd(transport), SHUT_RDWR);
}

static const struct dtss_transport_ops far_ops = { sizeof far_ops, "socket", far_send, far_poll, far_fd, far_close };

static void pair_pump(struct transport_pair *pair)
{
	struct far_end *f = pair->ctx;
	size_t len = link_stream_len(&f->out);
	ssize_t sent = len > 0 ? send(f->fd, f->out.bytes + f->out.at, len, MSG_NOSIGNAL) : 0;

	link_stream_used(&f->out, sent > 0 ? (size_t)sent : 0);
	(void)post_step(&f->client);
	poll(NULL, 0, 2);
}

/* A round of the agent, and the message that it got; NULL: none. */
static const struct dtss_message *round_of(struct transport_pair *pair)
{
	const struct dtss_message *message;
	const char *peer;

	pair_pump(pair);
	return pair->worker->ops->poll(pair->worker, &message, &peer) == 1 ? message : NULL;
}

static void pair_dial(struct transport_pair *pair, const char *answer)
{
	struct far_end *f = calloc(1, sizeof *f);
	char where[64], url[80];
	int listener = listen_open("127.0.0.1:0", 0, PATIENCE_MS, where, sizeof where);

	*pair = (struct transport_pair){ .scheduler = &f->base, .ctx = f };
	f->base.ops = &far_ops;
	link_stream_init(&f->in, dtss_mem_libc());
	link_stream_init(&f->out, dtss_mem_libc());
	snprintf(url, sizeof url, "%s/behind/", where);
	ck_assert_int_eq(post_client_init(&f->client, url, "secret"), 0);
	ck_assert_int_eq(uplink_open(&pair->worker, &f->client), 0);
	uplink_dial(pair->worker, PATIENCE_MS, PATIENCE_MS);
	while ((f->fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) < 0)
		ck_assert_ptr_null(round_of(pair));
	close(listener);
	while (read(f->fd, f->request, sizeof f->request - 1) < 0)
		ck_assert_ptr_null(round_of(pair));
	ck_assert_int_eq(link_stream_add(&f->out, answer, strlen(answer)), 0);
	while (uplink_state(pair->worker) == UPLINK_DIALLING)
		ck_assert_ptr_null(round_of(pair));
}

static void pair_open(struct transport_pair *pair)
{
	pair_dial(pair, SWITCHING);
}

static void pair_close(struct transport_pair *pair)
{
	struct far_end *f = pair->ctx;

	if (pair->worker)
		pair->worker->ops->close(pair->worker);
	post_client_fini(&f->client);
	dtss_message_free(f->lent, dtss_mem_libc());
	link_stream_fini(&f->in);
	link_stream_fini(&f->out);
	close(f->fd);
	free(f);
}

static const struct transport_factory link_factory = { pair_open, pair_pump, pair_close };

START_TEST(the_upgrade_has_the_path_and_the_token_of_other_requests)
{
	struct transport_pair pair;
	const char *request;

	pair_open(&pair);
	request = ((struct far_end *)pair.ctx)->request;
	ck_assert_ptr_eq(strstr(request, "GET /behind/api/v2/link HTTP/1.1\r\n"), request);
	ck_assert_ptr_nonnull(strstr(request, "\r\nAuthorization: Bearer secret\r\n"));
	pair_close(&pair);
}
END_TEST

static const char *const strangers[][2] = {
	{ "HTTP/1.1 404 Not Found\r\nContent-Length: 15\r\n\r\nno such address", "failed with HTTP 404" },
	{ "220 ready\r\n\r\n", "is not HTTP" },
	{ SWITCHING "this is no frame at all", "received an invalid frame" },
};

START_TEST(what_is_no_link_is_hung_up_on)
{
	struct transport_pair pair;
	char byte;

	pair_dial(&pair, strangers[_i][0]);
	while (read(far_fd(pair.scheduler), &byte, 1) != 0)
		ck_assert_ptr_null(round_of(&pair));
	ck_assert_int_eq(uplink_state(pair.worker), UPLINK_CLOSED);
	ck_assert_ptr_nonnull(strstr(uplink_why(pair.worker), strangers[_i][1]));
	pair_close(&pair);
}
END_TEST

START_TEST(the_last_assignments_before_the_end_arrive_by_fence)
{
	const struct dtss_message *got;
	struct transport_pair pair;
	struct dtss_message m;
	unsigned char spec[512];

	pair_open(&pair);
	conform_assign(&m, "hi", spec, sizeof spec);
	for (m.u.assign.fence = 3; m.u.assign.fence > 0; m.u.assign.fence--)
		ck_assert_int_eq(far_send(pair.scheduler, CONFORM_WORKER, &m), 0);
	pair_pump(&pair);
	far_close(pair.scheduler);
	for (uint64_t fence = 1; fence <= 3; fence++) {
		while (!(got = round_of(&pair)))
			;
		ck_assert_uint_eq(got->u.assign.fence, fence);
	}
	pair_close(&pair);
}
END_TEST

START_TEST(heartbeats_wait_for_a_slow_reader)
{
	const struct dtss_message *got;
	struct transport_pair pair;
	struct dtss_message m;
	const int small = 16384;
	uint64_t sent = 0;
	const char *peer;

	pair_open(&pair);
	ck_assert_int_eq(setsockopt(pair.worker->ops->fd(pair.worker), SOL_SOCKET, SO_SNDBUF, &small, sizeof small), 0);
	for (int waiting = 0; waiting < 200; waiting += uplink_blocked(pair.worker)) {
		conform_heartbeat(&m, ++sent);
		ck_assert_int_eq(pair.worker->ops->send(pair.worker, NULL, &m), 0);
	}
	for (uint64_t number = 1; number <= sent; number++) {
		while (far_poll(pair.scheduler, &got, &peer) == 0)
			ck_assert_ptr_null(round_of(&pair));
		ck_assert_uint_eq(got->u.heartbeat.heartbeat.number, number);
	}
	pair_close(&pair);
}
END_TEST

Suite *suite_conform_transport_link(void);
Suite *suite_conform_transport_link(void)
{
	Suite *suite = transport_conform("conform_transport_link", &link_factory);
	TCase *tc = tcase_create("frames");

	tcase_add_test(tc, the_upgrade_has_the_path_and_the_token_of_other_requests);
	tcase_add_loop_test(tc, what_is_no_link_is_hung_up_on, 0, sizeof strangers / sizeof strangers[0]);
	tcase_add_test(tc, the_last_assignments_before_the_end_arrive_by_fence);
	tcase_add_test(tc, heartbeats_wait_for_a_slow_reader);
	suite_add_tcase(suite, tc);
	return suite;
}
