/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <check.h>
#include <sys/socket.h>
#include <unistd.h>
#include "dtssd/base/poller.h"

Suite *suite_unit_poller(void);

struct implementation {
	struct poller *(*open)(void);
	void (*close)(struct poller *);
	int (*add)(struct poller *, int, unsigned, void *);
	int (*change)(struct poller *, int, unsigned, void *);
	void (*remove)(struct poller *, int);
	int (*ready)(struct poller *, struct poller_event *, int);
	int (*wait)(struct poller *, long);
	void (*enlist)(const struct poller *, struct wait_list *);
	int (*has_news)(const struct poller *, const struct wait_list *);
};

#define FUNCTIONS                                                                                                      \
	poller_open, poller_close, poller_add, poller_change, poller_remove, poller_ready, poller_wait, poller_enlist, \
		poller_has_news

static const struct implementation built = { FUNCTIONS };

/* An ordinary build leaves out the portable code, so it is compiled here under other names. */
#define DTSS_PORTABLE 1
#define poller_open portable_open
#define poller_close portable_close
#define poller_add portable_add
#define poller_change portable_change
#define poller_remove portable_remove
#define poller_ready portable_ready
#define poller_wait portable_wait
#define poller_enlist portable_enlist
#define poller_has_news portable_has_news
#define socket_peer_has_closed portable_peer_has_closed
#pragma GCC diagnostic ignored "-Wmissing-prototypes"
#include "common/os/sockets.c"      /* NOLINT(bugprone-suspicious-include) */
#include "dtssd/base/poller_poll.c" /* NOLINT(bugprone-suspicious-include) */

static const struct implementation portable = { FUNCTIONS };

#define PAIRS 5
#define PATIENCE_MS 10000

static const struct implementation *use;
static struct poller *poller;
static struct poller_event event;

static void begin(int is_portable)
{
	use = is_portable ? &portable : &built;
	poller = use->open();
	ck_assert_ptr_nonnull(poller);
}

static void teardown(void)
{
	use->close(poller);
}

/* Connects two TCP sockets, and adds the first one with the array as its data. */
static void add_pair(int ends[2], unsigned events)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const int listener = socket(AF_INET, SOCK_STREAM, 0);

	ck_assert_int_eq(bind(listener, (struct sockaddr *)&at, sizeof at), 0);
	ck_assert_int_eq(listen(listener, 1), 0);
	ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&at, &(socklen_t){ sizeof at }), 0);
	ends[1] = socket(AF_INET, SOCK_STREAM, 0);
	ck_assert_int_eq(connect(ends[1], (struct sockaddr *)&at, sizeof at), 0);
	ends[0] = accept(listener, NULL, NULL);
	close(listener);
	ck_assert_int_eq(use->add(poller, ends[0], events, ends), 0);
}

static void await_kernel(int fd, short events)
{
	ck_assert_int_eq(poll(&(struct pollfd){ .fd = fd, .events = events }, 1, PATIENCE_MS), 1);
}

static void send_byte(const int ends[2])
{
	ck_assert_int_eq(write(ends[1], "x", 1), 1);
	await_kernel(ends[0], POLLIN);
}

static void close_peer(const int ends[2])
{
	close(ends[1]);
	await_kernel(ends[0], POLLRDHUP);
}

/* Returns 1 if the wait of an event loop would end at once. */
static int wakes_loop(void)
{
	struct wait_list list = { 0 };
	int wakes = 0;

	use->enlist(poller, &list);
	wait_list_wait(&list, 0);
	for (size_t i = 0; i < list.count; i++)
		wakes |= list.fds[i].revents != 0;
	ck_assert(!wakes || use->has_news(poller, &list));
	wait_list_fini(&list);
	return wakes;
}

/* Returns the events of the next member that is ready, or 0. */
static unsigned next_events(void)
{
	return use->ready(poller, &event, 1) == 1 ? event.events : 0;
}

START_TEST(a_member_is_reported_while_it_is_ready_for_its_events)
{
	int ends[2];

	begin(_i);
	add_pair(ends, POLLER_IN);
	ck_assert(!wakes_loop() && !use->wait(poller, 1000) && next_events() == 0);
	send_byte(ends);
	for (int i = 0; i < 2; i++)
		ck_assert(wakes_loop() && use->wait(poller, 1000) && next_events() == POLLER_IN && event.data == ends);
	ck_assert_int_eq(use->change(poller, ends[0], POLLER_OUT, &event), 0);
	ck_assert(wakes_loop() && next_events() == POLLER_OUT && event.data == &event);
	ck_assert_int_eq(use->change(poller, ends[0], 0, ends), 0);
	ck_assert(!wakes_loop() && next_events() == 0);
	ck_assert_int_eq(use->change(poller, ends[0], POLLER_IN, ends), 0);
	use->remove(poller, ends[0]);
	ck_assert(!wakes_loop() && next_events() == 0);
	ck_assert_int_eq(use->change(poller, ends[0], POLLER_IN, ends), -1);
}
END_TEST

START_TEST(a_hang_up_is_reported_without_being_requested)
{
	int ends[2];

	begin(_i);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	ck_assert_int_eq(use->add(poller, ends[0], 0, ends), 0);
	close(ends[1]);
	ck_assert(wakes_loop() && next_events() == POLLER_FAILED);
}
END_TEST

START_TEST(ready_members_take_turns)
{
	int ends[PAIRS][2], turns[PAIRS] = { 0 };
	struct poller_event events[2];

	begin(_i);
	for (int i = 0; i < PAIRS; i++) {
		add_pair(ends[i], POLLER_IN);
		send_byte(ends[i]);
	}
	for (int round = 0; round < PAIRS; round++) {
		ck_assert_int_eq(use->ready(poller, events, 2), 2);
		for (int i = 0; i < PAIRS; i++)
			turns[i] += (events[0].data == ends[i]) + (events[1].data == ends[i]);
	}
	for (int i = 0; i < PAIRS; i++)
		ck_assert_int_eq(turns[i], 2);
}
END_TEST

START_TEST(peeked_bytes_wake_the_loop_once_and_do_not_hide_a_close)
{
	int ends[2];

	begin(_i);
	add_pair(ends, POLLER_IN | POLLER_CLOSED | POLLER_PEEKS);
	send_byte(ends);
	ck_assert(wakes_loop() && next_events() == POLLER_IN);
	ck_assert(!wakes_loop());
	close_peer(ends);
	ck_assert_uint_eq(next_events(), POLLER_IN | POLLER_CLOSED);
}
END_TEST

START_TEST(a_close_is_reported_once_with_or_without_unread_bytes)
{
	int ends[2];

	begin(_i % 2);
	add_pair(ends, POLLER_CLOSED | POLLER_ONCE);
	if (_i >= 2)
		send_byte(ends);
	ck_assert(next_events() == 0 && !wakes_loop());
	close_peer(ends);
	ck_assert_uint_eq(next_events(), POLLER_CLOSED);
	ck_assert(!wakes_loop() && next_events() == 0);
}
END_TEST

START_TEST(a_one_time_member_may_be_closed_without_being_removed)
{
	int ends[2];

	begin(_i);
	add_pair(ends, POLLER_CLOSED | POLLER_ONCE);
	close(ends[0]);
	ck_assert(next_events() == 0 && !wakes_loop());
}
END_TEST

Suite *suite_unit_poller(void)
{
	Suite *suite = suite_create("unit_poller");
	TCase *tc = tcase_create("poller");

	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_loop_test(tc, a_member_is_reported_while_it_is_ready_for_its_events, 0, 2);
	tcase_add_loop_test(tc, a_hang_up_is_reported_without_being_requested, 0, 2);
	tcase_add_loop_test(tc, ready_members_take_turns, 0, 2);
	tcase_add_loop_test(tc, peeked_bytes_wake_the_loop_once_and_do_not_hide_a_close, 0, 2);
	tcase_add_loop_test(tc, a_close_is_reported_once_with_or_without_unread_bytes, 0, 4);
	tcase_add_loop_test(tc, a_one_time_member_may_be_closed_without_being_removed, 0, 2);
	suite_add_tcase(suite, tc);
	return suite;
}
