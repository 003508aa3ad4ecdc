/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/owner.h"
#include "support/root.h"

#define OTHER 65534

/* ---- a connection of real sockets ---- */

static int listener = -1, client = -1, server = -1;
static struct owners owners;

static void open_listener(int family)
{
	struct sockaddr_in6 v6 = { .sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT };
	struct sockaddr_in v4 = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int v6_wanted = family == AF_INET6;

	listener = socket(family, SOCK_STREAM, 0);
	ck_assert_int_eq(bind(listener, v6_wanted ? (void *)&v6 : (void *)&v4, v6_wanted ? sizeof v6 : sizeof v4), 0);
	ck_assert_int_eq(listen(listener, 8), 0);
}

static void connect_to_it(int family)
{
	struct sockaddr_in6 to = { 0 };
	const struct sockaddr_in *v4 = (const void *)&to;
	socklen_t len = sizeof to;

	ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&to, &len), 0);
	if (family == AF_INET6 && to.sin6_family == AF_INET) {
		to = (struct sockaddr_in6){ .sin6_family = AF_INET6, .sin6_port = v4->sin_port };
		to.sin6_addr = (struct in6_addr){ { { 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF, 127, 0, 0, 1 } } };
		len = sizeof to;
	}
	client = socket(family, SOCK_STREAM, 0);
	ck_assert_int_eq(connect(client, (struct sockaddr *)&to, len), 0);
	server = accept(listener, NULL, NULL);
	ck_assert_int_ge(server, 0);
}

/* By the first way that there is, or from the table. */
static void open_owners(int listed)
{
	owners_open(&owners, listener);
	ck_assert_int_ne(owners.way, OWNER_UNTOLD);
	if (!listed)
		return;
	owners_close(&owners);
	owners.way = OWNER_LISTED;
}

static void teardown(void)
{
	owners_close(&owners);
	close(server);
	close(client);
	close(listener);
}

static void expect_owner(uid_t uid)
{
	uid_t found = 12345;

	ck_assert_int_eq(owners_find(&owners, server, &found), 0);
	ck_assert_uint_eq(found, uid);
}

static void expect_nobody(void)
{
	uid_t found = 12345;

	ck_assert_int_eq(owners_find(&owners, server, &found), -1);
	ck_assert_uint_eq(found, 12345);
}

/* ---- */

static const struct {
	int listener, client;
} families[] = {
	{ AF_INET, AF_INET }, { AF_INET6, AF_INET6 }, { AF_INET, AF_INET6 }, /* as programs in Java connect */
};

START_TEST(the_user_at_the_other_end)
{
	open_listener(families[_i / 2].listener);
	open_owners(_i % 2);
	connect_to_it(families[_i / 2].client);
	expect_owner(geteuid());
	ck_assert_int_eq(shutdown(client, SHUT_WR), 0); /* it still waits for its answer */
	expect_owner(geteuid());
	close(server);
	close(client);
	if (!root_available(__func__))
		return; /* nobody else can be had */
	ck_assert_int_eq(seteuid(OTHER), 0);
	connect_to_it(families[_i / 2].client);
	ck_assert_int_eq(seteuid(0), 0);
	expect_owner(OTHER);
}
END_TEST

START_TEST(who_bound_his_socket_to_the_loopback_device)
{
	open_listener(AF_INET);
	open_owners(0);
	client = socket(AF_INET, SOCK_STREAM, 0);
	if (setsockopt(client, SOL_SOCKET, SO_BINDTODEVICE, "lo", 3) == 0) {
		struct sockaddr_in to;
		socklen_t len = sizeof to;

		ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&to, &len), 0);
		ck_assert_int_eq(connect(client, (struct sockaddr *)&to, len), 0);
		server = accept(listener, NULL, NULL);
		expect_owner(geteuid());
	}
}
END_TEST

/* Its port may be another user's by now, and what it has sent can still be read. */
START_TEST(who_has_left_is_nobody)
{
	const struct linger at_once = { 1, 0 };

	open_listener(AF_INET);
	open_owners(_i % 2);
	connect_to_it(AF_INET);
	if (_i / 2)
		ck_assert_int_eq(setsockopt(client, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once), 0);
	close(client);
	client = -1;
	expect_nobody();
}
END_TEST

/* socket(AF_NETLINK) fails from here on, as under a strict service manager. */
static int refuse_netlink(void)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_NETLINK, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { sizeof code / sizeof code[0], code };

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

START_TEST(where_socket_diagnostics_are_refused_the_table_is_read)
{
	if (!refuse_netlink())
		return; /* this machine does not let us */
	open_listener(AF_INET);
	open_owners(0);
	ck_assert_int_eq(owners.way, OWNER_LISTED);
	connect_to_it(AF_INET);
	expect_owner(geteuid());
}
END_TEST

Suite *suite_unit_owner(void);
Suite *suite_unit_owner(void)
{
	Suite *suite = suite_create("unit/owner");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_loop_test(tc, the_user_at_the_other_end, 0, 6);
	tcase_add_test(tc, who_bound_his_socket_to_the_loopback_device);
	tcase_add_loop_test(tc, who_has_left_is_nobody, 0, 4);
	tcase_add_test(tc, where_socket_diagnostics_are_refused_the_table_is_read);
	suite_add_tcase(suite, tc);
	return suite;
}
