/* SPDX-License-Identifier: MIT */
/* How a program dials a dtssd. */
#include <arpa/inet.h>
#include <check.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "link/posix_wire.h"

Suite *suite_unit_wire_tcp(void);

/* A port on loopback that is ours, and refuses connections until it listens. */
static int bound(struct sockaddr_in *ret_address)
{
	socklen_t len = sizeof *ret_address;
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	*ret_address = (struct sockaddr_in){ .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	ck_assert_int_eq(bind(fd, (struct sockaddr *)ret_address, len), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)ret_address, &len), 0);
	return fd;
}

static struct dtss_wire *wire_to(const struct sockaddr_in *address)
{
	struct dtss_wire *wire;
	char path[64];

	snprintf(path, sizeof path, "dtss://127.0.0.1:%u", ntohs(address->sin_port));
	ck_assert_int_eq(dtss_wire_open(&wire, path, NULL, NULL), 0);
	return wire;
}

/* Dials a host whose first address refuses. DTSS_E_AGAIN: it has asked the second for a link. */
static int dial_two(int second_listens)
{
	struct sockaddr_in first, second;
	int fds[] = { bound(&first), bound(&second) }, rc;
	struct dtss_wire *wire = wire_to(&first);
	struct posix_wire *inner = (struct posix_wire *)wire;
	struct dtss_time now = dtss_now();

	ck_assert(!second_listens || listen(fds[1], 1) == 0);
	ck_assert_int_eq(wire->ops->dial(wire, now), DTSS_E_AGAIN);
	memcpy(&inner->found.all[1].to, &second, sizeof second);
	inner->found.all[1].len = sizeof second;
	inner->found.count = 2;
	while ((rc = wire->ops->dial(wire, now)) == DTSS_E_AGAIN && inner->state == POSIX_CONNECTING)
		wire->ops->wait(wire, 0, DTSS_NEVER, &now);
	wire->ops->close(wire);
	close(fds[0]);
	close(fds[1]);
	return rc;
}

START_TEST(each_address_of_a_host_is_tried)
{
	ck_assert_int_eq(dial_two(1), DTSS_E_AGAIN);
	ck_assert_int_eq(dial_two(0), DTSS_E_NOT_FOUND);
}
END_TEST

static int dial_to_the_end(struct dtss_wire *wire)
{
	struct dtss_time now = dtss_now();
	int rc;

	while ((rc = wire->ops->dial(wire, now)) == DTSS_E_AGAIN)
		wire->ops->wait(wire, 0, DTSS_NEVER, &now);
	return rc;
}

/* A server grants a link with that header, which its port and the suffix follow. Then it refuses connections. */
static int refusal_after(const char *header, const char *suffix)
{
	struct sockaddr_in address;
	int fd = bound(&address), link, rc;
	struct dtss_wire *wire = wire_to(&address);

	ck_assert_int_eq(listen(fd, 1), 0);
	ck_assert_int_eq(wire->ops->dial(wire, dtss_now()), DTSS_E_AGAIN);
	link = accept(fd, NULL, NULL);
	dprintf(link, "HTTP/1.1 101 Switching Protocols\r\n%s %u%s\r\n\r\n", header, ntohs(address.sin_port), suffix);
	ck_assert_int_eq(dial_to_the_end(wire), 0);
	close(fd);
	wire->ops->hang_up(wire);
	rc = dial_to_the_end(wire);
	close(link);
	wire->ops->close(wire);
	return rc;
}

START_TEST(a_proxy_that_refuses_does_not_prove_that_nobody_leads)
{
	ck_assert_int_eq(refusal_after("Dtss-Address: 127.0.0.1", ""), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(refusal_after("Dtss-Address: 127.0.0.1", "0"), DTSS_E_IO);
	ck_assert_int_eq(refusal_after("Dtss-Address: 127.0.0.2", ""), DTSS_E_IO);
	ck_assert_int_eq(refusal_after("Via: 127.0.0.1", ""), DTSS_E_IO);
}
END_TEST

START_TEST(a_program_sleeps_while_the_server_does_not_answer)
{
	struct sockaddr_in address;
	int fd = bound(&address);
	struct dtss_node_config config = { .size = sizeof config, .wire = wire_to(&address) };
	struct dtss_wire_ops never_waits = *config.wire->ops;
	struct dtss_time now = dtss_now();
	struct dtss_node *node;

	never_waits.wait = NULL;
	config.wire->ops = &never_waits;
	ck_assert_int_eq(listen(fd, 1), 0);
	ck_assert_int_eq(dtss_node_open(&node, &config, now), 0);
	ck_assert_int_eq(dtss_node_step(node, now), 0);
	ck_assert_uint_gt(dtss_node_next_ns(node), now.mono_ns);
	dtss_node_close(node);
	close(fd);
}
END_TEST

/* Returns the time of the denial that the wire reports for a standby whose only fellow member refuses connections. */
static uint64_t denial_naming(int names_leader)
{
	struct sockaddr_in address, leader;
	int fd = bound(&address), refusing = bound(&leader), link;
	struct dtss_wire *wire = wire_to(&address);
	char url[64], leader_url[64];
	const char *urls[] = { url, leader_url };
	uint64_t denied_ns[2];

	snprintf(url, sizeof url, "http://127.0.0.1:%u", ntohs(address.sin_port));
	snprintf(leader_url, sizeof leader_url, "http://127.0.0.1:%u", ntohs(leader.sin_port));
	ck_assert_int_eq(listen(fd, 1), 0);
	ck_assert_int_eq(wire->ops->dial(wire, dtss_now()), DTSS_E_AGAIN);
	link = accept(fd, NULL, NULL);
	close(fd);
	wire->ops->members(wire, urls, 2, denied_ns);
	dprintf(link, "HTTP/1.1 503 Unavailable\r\nDtss-Leader: %s\r\n\r\n", names_leader ? leader_url : "none");
	ck_assert_int_eq(dial_to_the_end(wire), DTSS_E_NOT_LEADER);
	wire->ops->members(wire, urls, 2, denied_ns);
	close(link);
	close(refusing);
	wire->ops->close(wire);
	return denied_ns[0];
}

START_TEST(a_standby_that_names_a_leader_does_not_deny)
{
	ck_assert_uint_ne(denial_naming(0), 0);
	ck_assert_uint_eq(denial_naming(1), 0);
}
END_TEST

/* Accepts the next connection of a dial, and responds to its request. */
static void respond(struct dtss_wire *wire, int fd, const char *response)
{
	struct pollfd pending = { fd, POLLIN, 0 };
	struct dtss_time now = dtss_now();
	char request[1024];
	int peer;

	while (poll(&pending, 1, 0) == 0 || ((struct posix_wire *)wire)->state != POSIX_UPGRADING) {
		ck_assert_int_eq(wire->ops->dial(wire, now), DTSS_E_AGAIN);
		wire->ops->wait(wire, 1, DTSS_NEVER, &now);
	}
	peer = accept(fd, NULL, NULL);
	ck_assert_int_gt(read(peer, request, sizeof request), 0);
	dprintf(peer, "%s", response);
	close(peer);
}

/* In a copy of a store, the silent members are those of the original. The errors name each address that was dialled. */
START_TEST(a_silent_member_is_not_learned)
{
	struct sockaddr_in address, silent, leader;
	int fds[] = { bound(&address), bound(&silent), bound(&leader) };
	struct dtss_wire *wire = wire_to(&address);
	char text[512];

	ck_assert_int_eq(listen(fds[0], 2), 0);
	snprintf(text, sizeof text, "HTTP/1.1 307 Moved\r\nDtss-Leader: http://127.0.0.1:%u\r\n\r\n",
		 ntohs(leader.sin_port));
	respond(wire, fds[0], text);
	snprintf(text, sizeof text,
		 "HTTP/1.0 200 OK\r\n\r\n{\"members\":[{\"url\":\"http://127.0.0.1:%u\",\"state\":\"leading\"},"
		 "{\"url\":\"http://127.0.0.1:%u\",\"self\":false,\"state\":\"silent\"}]}",
		 ntohs(leader.sin_port), ntohs(silent.sin_port));
	respond(wire, fds[0], text);
	ck_assert_int_eq(dial_to_the_end(wire), DTSS_E_NOT_LEADER);
	snprintf(text, sizeof text, "dtss://127.0.0.1:%u:", ntohs(leader.sin_port));
	ck_assert_ptr_nonnull(strstr(wire->ops->why(wire), text));
	snprintf(text, sizeof text, "dtss://127.0.0.1:%u:", ntohs(silent.sin_port));
	ck_assert_ptr_null(strstr(wire->ops->why(wire), text));
	wire->ops->close(wire);
	for (int i = 0; i < 3; i++)
		close(fds[i]);
}
END_TEST

Suite *suite_unit_wire_tcp(void)
{
	Suite *suite = suite_create("unit/wire_tcp");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, each_address_of_a_host_is_tried);
	tcase_add_test(tcase, a_program_sleeps_while_the_server_does_not_answer);
	tcase_add_test(tcase, a_proxy_that_refuses_does_not_prove_that_nobody_leads);
	tcase_add_test(tcase, a_standby_that_names_a_leader_does_not_deny);
	tcase_add_test(tcase, a_silent_member_is_not_learned);
	suite_add_tcase(suite, tcase);
	return suite;
}
