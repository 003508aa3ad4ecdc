/* SPDX-License-Identifier: MIT */
/* When a worker gives up a silent connection to a single scheduler. Time is virtual, and the lease is 30 s. */
#include <check.h>
#include <sys/socket.h>
#include <unistd.h>
#include "support/bridge.h"

Suite *suite_unit_node_linked_silence(void);

static struct bridge bridge;
static struct program program;
static struct dtss_wire_ops real, ops;
static struct dtss_work work;
static int descriptor, dials, is_silent;

static int wire_fd(struct dtss_wire *wire)
{
	(void)wire;
	return descriptor;
}

/* Only the connection of the setup falls silent. */
static int wire_read(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	*ret_len = 0;
	return is_silent && program.dials == dials ? 0 : real.read(wire, buf, cap, ret_len);
}

static void pass(uint64_t ms)
{
	for (; ms > 0; ms -= 10) {
		bridge_pass(&bridge, 10);
		ck_assert_int_eq(dtss_node_step(program.node, bridge_now(&bridge)), 0);
	}
}

/* Connects again, because the node looks at the descriptor when it dials. Leaves the program with a running job. */
static void begin(int family)
{
	const struct dtss_task_spec spec = { .size = sizeof spec };
	dtss_task_id id;

	bridge = (struct bridge){ .lead = NULL };
	program = (struct program){ .name = "p" };
	is_silent = 0;
	descriptor = socket(family, SOCK_STREAM, 0);
	ck_assert_int_ge(descriptor, 0);
	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &program), 0);
	ops = real = *program.wire.ops;
	ops.fd = wire_fd;
	ops.read = wire_read;
	program.wire.ops = &ops;
	real.hang_up(&program.wire);
	ck_assert_int_eq(dtss_node_submit(program.node, bridge_now(&bridge), &spec, &id), 0);
	while (dtss_node_take(program.node, bridge_now(&bridge), &work) != 1)
		pass(10);
	pass(50);
	dials = program.dials;
}

static void teardown(void)
{
	bridge_leave(&program);
	bridge_close(&bridge);
	close(descriptor);
}

START_TEST(a_worker_dials_again_after_a_quarter_of_its_lease)
{
	begin(AF_INET);
	is_silent = 1;
	pass(7300);
	ck_assert_int_eq(program.dials, dials);
	pass(300);
	ck_assert_int_eq(program.dials, dials + 1);
	pass(60000);
	ck_assert_int_eq(program.dials, dials + 1);
	ck_assert_int_eq(dtss_node_stopping(program.node, work.fence), 0);
}
END_TEST

START_TEST(a_unix_socket_is_kept)
{
	begin(AF_UNIX);
	is_silent = 1;
	pass(15000);
	ck_assert_int_eq(program.dials, dials);
}
END_TEST

START_TEST(a_worker_without_jobs_keeps_its_connection)
{
	begin(AF_INET);
	ck_assert_int_eq(dtss_node_finish(program.node, bridge_now(&bridge), work.fence, NULL), 0);
	is_silent = 1;
	pass(15000);
	ck_assert_int_eq(program.dials, dials);
}
END_TEST

START_TEST(a_long_request_gets_a_second_for_each_1000_bytes)
{
	static const char payload[5000];
	const struct dtss_task_spec spec = { .size = sizeof spec, .payload = payload, .payload_len = sizeof payload };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT };

	begin(AF_INET);
	is_silent = 1;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	ck_assert_int_eq(dtss_node_request(program.node, bridge_now(&bridge), &request), 0);
	pass(12300);
	ck_assert_int_eq(program.dials, dials);
	pass(1000);
	ck_assert_int_eq(program.dials, dials + 1);
}
END_TEST

Suite *suite_unit_node_linked_silence(void)
{
	Suite *suite = suite_create("unit/node_linked_silence");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, teardown);
	tcase_add_test(tcase, a_worker_dials_again_after_a_quarter_of_its_lease);
	tcase_add_test(tcase, a_unix_socket_is_kept);
	tcase_add_test(tcase, a_worker_without_jobs_keeps_its_connection);
	tcase_add_test(tcase, a_long_request_gets_a_second_for_each_1000_bytes);
	suite_add_tcase(suite, tcase);
	return suite;
}
