/* SPDX-License-Identifier: MIT */
/* Agents on links: each message takes the way that the newest heartbeat of its incarnation came by. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <dtss.h>
#include "codec/wire.h"
#include "link/hello.h"
#include "node/server/guest.h"
#include "support/store/gate_store.h"

Suite *suite_unit_node_guest_agent(void);

#define SLOTS 128

static struct dtss_node *node;
static struct gate_store *gate;
static struct dtss_transport *polls; /* the other way of the agent "a" */
static uint64_t fence_seen;          /* by that agent */
static const struct dtss_time now = { 1000000000, INT64_C(1790000000000000000) };

static void setup(void)
{
	struct dtss_node_config config = { .size = sizeof config };

	fence_seen = 0;
	gate = gate_store_open();
	config.store = &gate->base;
	ck_assert_int_eq(dtss_loop_open(&config.transport, &polls, "a", dtss_mem_libc()), 0);
	ck_assert_int_eq(dtss_node_open(&node, &config, now), 0);
}

static void teardown(void)
{
	dtss_node_close(node);
	polls->ops->close(polls);
}

static void settle(void)
{
	do
		ck_assert_int_eq(dtss_node_step(node, now), 0);
	while (!gate->shut && dtss_node_next_ns(node) <= now.mono_ns);
}

static struct dtss_guest *dial(void)
{
	struct dtss_guest_config config = { .size = sizeof config };
	struct dtss_guest *guest;

	ck_assert_int_eq(dtss_guest_open(&guest, node, &config), 0);
	return guest;
}

/* Without a guest it goes by the transport. */
static int beat(struct dtss_guest *guest, const char *name, uint64_t incarnation, uint64_t number)
{
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_held held[SLOTS];
	char frame[4096];
	int rc;

	for (uint64_t i = 0; i < fence_seen; i++)
		held[i] = (struct dtss_held){ { i + 1 }, i + 1, 1, DTSS_ATTEMPT_LEASED };
	m.u.heartbeat.heartbeat = (struct dtss_heartbeat){ .size = sizeof(struct dtss_heartbeat),
							   .name = name,
							   .incarnation = incarnation,
							   .number = number,
							   .kind = DTSS_WORKER_AGENT,
							   .fence_seen = fence_seen,
							   .held = held,
							   .held_count = fence_seen,
							   .max_tasks = SLOTS };
	rc = guest ? dtss_guest_read(guest, now, frame, dtss_message_encode(&m, frame, sizeof frame)) :
		     polls->ops->send(polls, NULL, &m);
	settle();
	return rc;
}

static int hello(struct dtss_guest *guest)
{
	const struct link_hello said = { DTSS_RELEASE, 0, "", "a" };
	char frame[256];

	return dtss_guest_read(guest, now, frame, link_hello_encode(&said, frame, sizeof frame));
}

/* The next message for it, of which only the numbers are valid. Type 0: any. */
static struct dtss_message hear(struct dtss_guest *guest, uint32_t type)
{
	struct dtss_message *decoded, copy;
	size_t len;
	const uint8_t *data = dtss_guest_data(guest, &len);

	ck_assert_uint_ge(len, WIRE_HEADER);
	len = wire_load32(data + 8);
	ck_assert_int_eq(dtss_message_decode(data, len, dtss_mem_libc(), &decoded), 0);
	copy = *decoded;
	dtss_message_free(decoded, dtss_mem_libc());
	dtss_guest_written(guest, len);
	ck_assert(type == 0 || copy.type == type);
	return copy;
}

static void transport_is_answered(uint64_t number)
{
	const struct dtss_message *m;
	const char *peer;

	ck_assert_int_eq(polls->ops->poll(polls, &m, &peer), 1);
	ck_assert_uint_eq(m->u.answer.number, number);
}

static struct dtss_guest *join(uint64_t incarnation, uint64_t number)
{
	struct dtss_guest *guest = dial();

	ck_assert_int_eq(beat(guest, "a", incarnation, number), 0);
	ck_assert_int_eq(hear(guest, DTSS_MESSAGE_ANSWER).u.answer.result, DTSS_OK);
	return guest;
}

static dtss_task_id submit(const char *program)
{
	const char *const argv[] = { program };
	struct dtss_task_spec spec = { .size = sizeof spec, .argv = argv, .argc = 1 };
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_submit(node, now, &spec, &id), 0);
	settle();
	return id;
}

static int is_given_up(const struct dtss_guest *guest)
{
	size_t len;

	return dtss_guest_data(guest, &len) == NULL;
}

/* X6: the assignment is dated, and stays the agent's though its process ends, since its children may not have. */
START_TEST(work_is_pushed_and_outlasts_the_link)
{
	struct dtss_guest *guest = join(5, 7);
	dtss_task_id id = submit("true");
	struct dtss_task_view view;

	ck_assert_uint_eq(hear(guest, DTSS_MESSAGE_ASSIGN).u.assign.heartbeat, 7);
	dtss_guest_close(guest, now, DTSS_GUEST_GONE);
	settle();
	ck_assert_int_eq(dtss_sched_task_get(dtss_node_sched(node), id, &view), 0);
	ck_assert_uint_eq(view.state, DTSS_TASK_LEASED);
}
END_TEST

/* The agent would reject an assignment that a newer one has overtaken, and each of its heartbeats asks for all unseen ones. */
START_TEST(a_slow_reader_gets_large_assignments_once_and_in_order)
{
	static char program[200000];
	struct dtss_guest *guest = join(5, 1);
	uint64_t number = 1;

	memset(program, 'x', sizeof program - 1);
	for (int i = 1; i < SLOTS; i++)
		(void)submit(program);
	while (fence_seen < SLOTS) {
		struct dtss_message m = hear(guest, 0);

		if (m.type != DTSS_MESSAGE_ASSIGN)
			continue;
		ck_assert_uint_eq(m.u.assign.fence, ++fence_seen);
		if (fence_seen == 1)
			(void)submit(program);
		ck_assert_int_eq(beat(guest, "a", 5, ++number), 0);
	}
}
END_TEST

START_TEST(what_a_broken_link_has_lost_comes_again_in_order)
{
	struct dtss_guest *guest = join(5, 1);

	for (int i = 0; i < 3; i++)
		(void)submit("true");
	dtss_guest_close(guest, now, DTSS_GUEST_AWAY);
	guest = join(5, 2);
	for (uint64_t fence = 1; fence <= 3; fence++)
		ck_assert_uint_eq(hear(guest, DTSS_MESSAGE_ASSIGN).u.assign.fence, fence);
}
END_TEST

static void shut_after_one(struct dtss_store_done *done)
{
	gate->shut = done->type == DTSS_STORE_COMMIT;
}

/* The first assignment is lost. The second is being committed, and the repeat of the first waits for the commit after it. */
START_TEST(an_uncommitted_assignment_does_not_overtake_a_lost_one)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .argv = (const char *[]){ "true" }, .argc = 1 };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { .specs = &spec, .count = 1 } };
	struct dtss_guest *guest = join(5, 1);

	(void)submit("true");
	dtss_guest_close(guest, now, DTSS_GUEST_AWAY);
	gate->shut = 1;
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(dtss_node_request(node, now, &request), 0);
		settle();
	}
	guest = join(5, 2);
	gate->mix = shut_after_one;
	for (int i = 0; i < 2; i++) {
		gate->shut = 0;
		settle();
	}
	for (uint64_t fence = 1; fence <= 3; fence++)
		ck_assert_uint_eq(hear(guest, DTSS_MESSAGE_ASSIGN).u.assign.fence, fence);
}
END_TEST

START_TEST(the_newer_incarnation_wins_and_the_older_is_told)
{
	struct dtss_guest *older = join(5, 9), *newer = join(6, 1);

	ck_assert_int_eq(beat(older, "a", 5, 10), 0);
	ck_assert_int_eq(hear(older, DTSS_MESSAGE_ANSWER).u.answer.result, DTSS_E_STALE);
	(void)submit("true");
	ck_assert_uint_eq(hear(newer, DTSS_MESSAGE_ASSIGN).u.assign.incarnation, 6);
}
END_TEST

START_TEST(a_half_open_link_gives_way)
{
	struct dtss_guest *first = join(5, 1), *second = join(5, 3);

	ck_assert(is_given_up(first));
	ck_assert_int_eq(beat(first, "a", 5, 2), DTSS_E_STALE);
	ck_assert_int_eq(beat(NULL, "a", 5, 4), 0);
	ck_assert(is_given_up(second));
	transport_is_answered(4);
}
END_TEST

START_TEST(a_late_heartbeat_does_not_take_the_way)
{
	struct dtss_guest *guest = join(5, 3);

	ck_assert_int_eq(beat(NULL, "a", 5, 1), 0);
	ck_assert_int_eq(beat(dial(), "a", 5, 2), DTSS_E_STALE);
	ck_assert(!is_given_up(guest));
}
END_TEST

START_TEST(a_program_of_its_name_does_not_get_its_answers)
{
	ck_assert_int_eq(hello(dial()), 0);
	ck_assert_int_eq(beat(NULL, "a", 5, 1), 0);
	transport_is_answered(1);
	(void)join(5, 2);
}
END_TEST

START_TEST(a_link_speaks_for_one_incarnation)
{
	ck_assert_int_eq(beat(join(5, 1), "b", 5, 2), DTSS_E_CORRUPT);
	ck_assert_int_eq(beat(join(6, 1), "a", 7, 2), DTSS_E_CORRUPT);
	ck_assert_int_eq(hello(join(8, 1)), DTSS_E_CORRUPT);
	ck_assert_int_eq(beat(dial(), "", 9, 1), DTSS_E_CORRUPT);
}
END_TEST

START_TEST(a_full_fleet_leaves_room_for_programs)
{
	char name[16];

	for (int i = 0; i <= DTSS_GUESTS_MAX; i++) {
		snprintf(name, sizeof name, "w%d", i);
		ck_assert_int_eq(beat(dial(), name, 1, 1), i < DTSS_GUESTS_MAX ? 0 : DTSS_E_FULL);
		(void)dtss_guest_next(
			node); /* A server does this after each step, which examines all links with output. */
	}
	ck_assert_int_eq(hello(dial()), 0);
}
END_TEST

/* Otherwise the start of a fleet would take quadratic time. A walk through all links would follow the invalid pointer. */
START_TEST(a_new_agent_costs_no_walk_through_all_links)
{
	struct dtss_guest *oldest = join(5, 1);

	oldest->next = (struct dtss_guest *)(uintptr_t)sizeof(void *);
	ck_assert_int_eq(beat(dial(), "b", 1, 1), 0);
	ck_assert_uint_eq(node->guests->held_seq, 0);
	oldest->next = NULL;
}
END_TEST

START_TEST(links_may_close_while_they_wait_for_a_commit)
{
	static const char *const names[] = { "b", "c", "d" };
	struct dtss_guest *guests[3];

	gate->shut = 1;
	for (int i = 0; i < 3; i++) {
		guests[i] = dial();
		ck_assert_int_eq(beat(guests[i], names[i], 1, 1), 0);
		ck_assert_uint_ne(guests[i]->assigns.held_seq, 0);
	}
	dtss_guest_close(guests[_i], now, DTSS_GUEST_AWAY);
	gate->shut = 0;
	settle();
	for (int i = 0; i < 3; i++)
		ck_assert(i == _i || guests[i]->assigns.held_seq == 0);
	ck_assert_ptr_null(node->guests->held);
}
END_TEST

/* The first assignment fills the link, so the others wait. */
START_TEST(a_stop_overtakes_only_newer_assignments_and_replaces_its_own)
{
	static char program[200000];
	struct dtss_request cancel = { .size = sizeof cancel, .type = DTSS_REQUEST_CANCEL };
	struct dtss_guest *guest = join(5, 1);

	memset(program, 'x', sizeof program - 1);
	for (int i = 0; i < 5; i++)
		(void)submit(program);
	for (cancel.u.task.v = 1; cancel.u.task.v <= 5; cancel.u.task.v += 2)
		ck_assert_int_eq(dtss_node_request(node, now, &cancel), 0);
	settle();
	(void)submit("true");
	ck_assert_uint_eq(hear(guest, DTSS_MESSAGE_ASSIGN).u.assign.fence, 1);
	for (uint64_t fence = 1; fence <= 5; fence += 2) {
		ck_assert_uint_eq(hear(guest, DTSS_MESSAGE_STOP).u.stop.fence, fence);
		ck_assert_uint_eq(hear(guest, DTSS_MESSAGE_ASSIGN).u.assign.fence, fence + 1);
	}
}
END_TEST

Suite *suite_unit_node_guest_agent(void)
{
	Suite *suite = suite_create("unit/node_guest_agent");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, work_is_pushed_and_outlasts_the_link);
	tcase_add_test(tcase, a_slow_reader_gets_large_assignments_once_and_in_order);
	tcase_add_test(tcase, what_a_broken_link_has_lost_comes_again_in_order);
	tcase_add_test(tcase, an_uncommitted_assignment_does_not_overtake_a_lost_one);
	tcase_add_test(tcase, the_newer_incarnation_wins_and_the_older_is_told);
	tcase_add_test(tcase, a_half_open_link_gives_way);
	tcase_add_test(tcase, a_late_heartbeat_does_not_take_the_way);
	tcase_add_test(tcase, a_program_of_its_name_does_not_get_its_answers);
	tcase_add_test(tcase, a_link_speaks_for_one_incarnation);
	tcase_add_test(tcase, a_full_fleet_leaves_room_for_programs);
	tcase_add_test(tcase, a_new_agent_costs_no_walk_through_all_links);
	tcase_add_loop_test(tcase, links_may_close_while_they_wait_for_a_commit, 0, 3);
	tcase_add_test(tcase, a_stop_overtakes_only_newer_assignments_and_replaces_its_own);
	suite_add_tcase(suite, tcase);
	return suite;
}
