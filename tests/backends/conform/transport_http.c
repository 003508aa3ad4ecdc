/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdlib.h>
#include "backends/conform/transport.h"
#include "dtss-agent/net/long_poll.h"
#include "dtssd/base/listen.h"
#include "dtssd/agents/mail.h"

/* The programs' transport: the daemon's end behind a real HTTP server, the agent's end with a real client. */

struct http_pair {
	struct server server;
	struct dtss_config config;
	struct token token; /* none */
	struct post_client client;
};

static void http_pair_open(struct transport_pair *pair)
{
	struct http_pair *h = calloc(1, sizeof *h);
	char url[64];
	int fd = listen_open("127.0.0.1:0", 0, http_limits_default.write_ms, url, sizeof url);

	ck_assert_ptr_nonnull(h);
	ck_assert_int_ge(fd, 0);
	h->server.mem = dtss_mem_libc();
	h->server.token = &h->token;
	h->server.due_ns = DTSS_NEVER;
	ck_assert_int_eq(server_open(&h->server, fd, &http_limits_default), 0);
	h->server.sched = &h->config;
	ck_assert_int_eq(mail_open(&h->server.mail, &pair->scheduler), 0);
	ck_assert_int_eq(post_client_init(&h->client, url, ""), 0);
	ck_assert_int_eq(long_poll_open(&pair->worker, &h->client, CONFORM_WORKER), 0);
	pair->ctx = h;
}

/* One round of the daemon's loop, without a node. */
static void http_round(struct transport_pair *pair)
{
	struct http_pair *h = pair->ctx;

	h->server.now = dtss_now();
	h->server.stopping = !pair->scheduler;
	server_look(&h->server);
	if (pair->scheduler) {
		mail_flush(h->server.mail, h->server.now);
		server_sweep(&h->server);
	}
	server_look(&h->server);
	(void)post_step(&h->client);
}

static void http_pair_pump(struct transport_pair *pair)
{
	http_round(pair);
	poll(NULL, 0, 2);
}

static void http_pair_close(struct transport_pair *pair)
{
	struct http_pair *h = pair->ctx;

	if (pair->worker)
		pair->worker->ops->close(pair->worker);
	if (pair->scheduler)
		pair->scheduler->ops->close(pair->scheduler); /* refuses what waits */
	pair->scheduler = NULL;
	for (int i = 0; h->server.open > 0 && i < 100; i++)
		http_pair_pump(pair);
	ck_assert_uint_eq(h->server.open, 0);
	server_close(&h->server);
	post_client_fini(&h->client);
	free(h);
}

static const struct transport_factory http_factory = { http_pair_open, http_pair_pump, http_pair_close };

/* The next message at one end. */
static const struct dtss_message *arrival(struct transport_pair *pair, struct dtss_transport *end)
{
	const struct dtss_message *message = NULL;
	const char *peer;

	for (int i = 0; i < 500 && end->ops->poll(end, &message, &peer) == 0; i++)
		http_pair_pump(pair);
	ck_assert_ptr_nonnull(message);
	return message;
}

/* Else an agent that is told to end waits for its next heartbeat, though all that it ran has long ended. */
START_TEST(a_report_is_acknowledged_though_a_newer_poll_came)
{
	struct transport_pair pair;
	struct dtss_message message;

	http_pair_open(&pair);
	for (uint64_t number = 1; number <= 2; number++) {
		conform_heartbeat(&message, number);
		ck_assert_int_eq(pair.worker->ops->send(pair.worker, NULL, &message), 0);
		ck_assert_uint_eq(arrival(&pair, pair.scheduler)->u.heartbeat.heartbeat.number, number);
	}
	conform_answer(&message, 1);
	message.u.answer.result = DTSS_OK;
	(void)pair.scheduler->ops->send(pair.scheduler, CONFORM_WORKER, &message);
	conform_answer(&message, 2);
	message.u.answer.result = DTSS_OK;
	message.u.answer.ack_count = 0;
	ck_assert_int_eq(pair.scheduler->ops->send(pair.scheduler, CONFORM_WORKER, &message), 0);
	message = *arrival(&pair, pair.worker);
	ck_assert_uint_eq(message.u.answer.number, 2);
	ck_assert_uint_eq(message.u.answer.ack_count, 2);
	http_pair_close(&pair);
}
END_TEST

Suite *suite_conform_transport_http(void);
Suite *suite_conform_transport_http(void)
{
	Suite *suite = transport_conform("conform_transport_http", &http_factory);
	TCase *tc = tcase_create("polls");

	tcase_add_test(tc, a_report_is_acknowledged_though_a_newer_poll_came);
	suite_add_tcase(suite, tc);
	return suite;
}
