/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <sys/socket.h>
#include <unistd.h>
#include "codec/request.h"
#include "dtssd/link/links.h"
#include "link/hello.h"

Suite *suite_unit_links(void);

#define BUSY 4
#define QUIET 300 /* more than one look takes, and within the usual limit of descriptors */

static int greet(struct links *links)
{
	const struct link_hello hello = { DTSS_RELEASE, 0, "", "" };
	char frame[256];
	size_t len = link_hello_encode(&hello, frame, sizeof frame);
	int fds[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
	ck_assert_int_eq(links_add(links, fds[0], NULL, NULL, NULL, 0, (struct link_end){ 0 }), 0);
	ck_assert_int_eq(write(fds[1], frame, len), (ssize_t)len);
	return fds[1];
}

/* One such request is more than a round reads. */
static void submit_large(int fd)
{
	static char payload[40000], frame[41000];
	const struct dtss_task_spec spec = { .size = sizeof spec, .payload = payload, .payload_len = sizeof payload };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { &spec, 1 } };
	size_t len = request_encode(&request, frame, sizeof frame);

	ck_assert_int_eq(write(fd, frame, len), (ssize_t)len);
}

/* In the second case, HTTP has already taken a long time, so that one round must serve all links. */
START_TEST(busy_links_do_not_starve_the_others)
{
	const struct dtss_node_config cfg = { .size = sizeof cfg };
	struct dtss_time now = dtss_now();
	struct dtss_node *node;
	struct links *links;
	int fds[BUSY + QUIET];
	char byte;

	now.mono_ns -= _i ? now.mono_ns / 2 : 0;
	ck_assert_int_eq(dtss_node_open(&node, &cfg, now), 0);
	ck_assert_int_eq(links_open(&links, node, NULL, NULL, NULL), 0);
	for (int i = 0; i < BUSY + QUIET; i++)
		fds[i] = greet(links);
	for (int round = 0; round < (_i ? 1 : BUSY); round++) {
		for (int i = 0; i < BUSY; i++)
			submit_large(fds[i]);
		now = _i ? now : dtss_now();
		links_read(links, now);
		ck_assert_int_eq(dtss_node_step(node, now), 0);
		links_write(links, now);
	}
	for (int i = 0; i < BUSY + QUIET; i++) {
		ck_assert_msg(read(fds[i], &byte, 1) == 1, "link %d has no answer", i);
		close(fds[i]);
	}
	links_close(links, now);
	dtss_node_close(node);
}
END_TEST

Suite *suite_unit_links(void)
{
	Suite *suite = suite_create("unit_links");
	TCase *tc = tcase_create("links");

	tcase_add_loop_test(tc, busy_links_do_not_starve_the_others, 0, 2);
	suite_add_tcase(suite, tc);
	return suite;
}
