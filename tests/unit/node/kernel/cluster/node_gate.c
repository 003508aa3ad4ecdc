/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "codec/record.h"
#include "core/driver.h"
#include "node/kernel/node.h"
#include "support/peers.h"

Suite *suite_unit_node_gate(void);

#define TOO_OLD (GATE_LAST_RELEASE - 1)

static struct peers p;
static struct peer *a; /* the node under test */
static struct peer *b; /* stands in for a member of another release */

static const char *const markers[] = { RECORD_VALUE_RELEASE_4, RECORD_VALUE_RELEASE_5, RECORD_VALUE_RELEASE_6,
				       RECORD_VALUE_RELEASE_7, RECORD_VALUE_RELEASE_8, RECORD_VALUE_RELEASE_9,
				       RECORD_VALUE_RELEASE_10 };
#define MARKERS (sizeof markers / sizeof markers[0])

static void setup(void)
{
	peers_init(&p);
}

static void teardown(void)
{
	peers_fini(&p);
}

/* The member registers and is then frozen, so that it does not correct its release. It must be the only one so far. */
static void register_member(uint32_t release)
{
	b = peers_open(&p, 1);
	b->frozen = 1;
	ck_assert_uint_eq(p.server.cluster.member_count, 1);
	p.server.members[0].release = release;
}

/* Passes time while that member goes on registering. */
static void pass_beside_member(uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += CLUSTER_MEMBER_MS) {
		p.server.registered_ms[0] = p.server.ms;
		p.server.members[0].reserved++; /* its wall clock */
		peers_pass(&p, CLUSTER_MEMBER_MS);
	}
}

/* Leaves a store with one task and without markers, as the first releases wrote it. */
static void write_unmarked_store(void)
{
	p.local = 1;
	a = peers_start(&p, 0);
	ck_assert_int_eq(peer_submit(&p, a, "old", NULL), 0);
	peers_close(a);
	p.local = 0;
}

static void start_beside_last_release(void)
{
	setup();
	register_member(GATE_LAST_RELEASE);
	a = peers_start(&p, 0);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_LEADING);
}

static int has_marker(const struct peer *peer, const char *marker)
{
	const void *data;
	size_t len;

	return value_get(peer->node->sched, marker, &data, &len) == 0;
}

/* Returns the reason for refusing a feature of that release, or NULL if the feature is accepted. */
static const char *refusal_of(struct peer *peer, uint32_t release)
{
	static char reason[sizeof((struct node_request *)0)->expected];
	struct node_request *r = node_await_new(peer->node, DTSS_REQUEST_SUBMIT);
	const int refused = node_gate_refuse(peer->node, peers_now(&p), r, release, "feature");

	ck_assert_int_eq(r->answer.result, refused ? DTSS_E_UNSUPPORTED : 0);
	memcpy(reason, r->expected, sizeof reason);
	if (refused)
		node_queue_remove(r);
	node_request_free(peer->node, r);
	return refused ? reason : NULL;
}

static const char *refusal(struct peer *peer)
{
	return refusal_of(peer, DTSS_RELEASE);
}

START_TEST(the_gate_opens_after_the_last_member_of_the_last_release_has_left)
{
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_uint_eq(dtss_node_cluster_release(a->node), GATE_LAST_RELEASE);
	ck_assert_uint_eq(dtss_node_cluster_release(b->node), 0);
	ck_assert_ptr_null(refusal_of(a, GATE_LAST_RELEASE));
	ck_assert_ptr_nonnull(strstr(refusal(a), "release 0.10 on every scheduler"));
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS - 2000);
	ck_assert_ptr_nonnull(strstr(refusal(a), "upgrade to 0.10; try again"));
	ck_assert(!has_marker(a, RECORD_VALUE_RELEASE_10));
	peers_pass(&p, 4000);
	ck_assert_ptr_null(refusal(a));
	ck_assert_uint_eq(dtss_node_cluster_release(a->node), DTSS_RELEASE);
}
END_TEST

START_TEST(values_are_refused_beside_the_last_release_but_logs_are_not)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_LOG_APPEND };
	struct dtss_work work;

	ck_assert_int_eq(peer_submit(&p, a, "job", NULL), 0);
	for (int i = 0; dtss_node_take(a->node, peers_now(&p), &work) != 1; i++) {
		ck_assert_int_lt(i, 100);
		peers_pass(&p, 10);
	}
	request.u.log_append.task = work.task;
	request.u.log_append.chunk = (struct dtss_log_chunk){ work.fence, DTSS_LOG_VALUES, 0, 0, "1\n", 2 };
	ck_assert_int_eq(node_call(a->node, peers_now(&p), &request, NULL), DTSS_E_UNSUPPORTED);
	request.u.log_append.chunk.stream = DTSS_LOG_STDERR;
	ck_assert_int_eq(node_call(a->node, peers_now(&p), &request, NULL), 0);
	ck_assert(!has_marker(a, RECORD_VALUE_RELEASE_10));
}
END_TEST

START_TEST(the_gate_stays_open_after_a_failover_and_if_an_old_member_registers)
{
	struct peer *c = peers_start(&p, 2);

	p.server.members[0].release = DTSS_RELEASE;
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	p.server.members[0].release = GATE_LAST_RELEASE;
	peers_close(a);
	(void)peers_until_leading(&p, c, 2000);
	ck_assert_ptr_null(refusal(c));
}
END_TEST

/* The store drops members that are silent for long, and after an outage they register one by one. */
START_TEST(an_outage_of_the_store_restarts_the_wait)
{
	peers_close(b);
	peers_pass(&p, 2000);
	a->store->down = 1;
	peers_pass(&p, 2 * (uint64_t)GATE_SETTLE_MS);
	a->store->down = 0;
	(void)peers_until_leading(&p, a, GATE_SETTLE_MS / 2);
	peers_pass(&p, 2000);
	ck_assert_ptr_nonnull(refusal(a));
	peers_pass(&p, GATE_SETTLE_MS);
	ck_assert_ptr_null(refusal(a));
}
END_TEST

START_TEST(a_new_cluster_does_not_wait)
{
	a = peers_start(&p, 0);
	for (size_t i = 0; i < MARKERS; i++)
		ck_assert(has_marker(a, markers[i]));
}
END_TEST

START_TEST(an_old_store_gets_the_earlier_markers_with_the_first_batch)
{
	const struct dtss_task_spec unique = { .size = sizeof unique, .key = "k", .flags = DTSS_SPEC_UNIQUE };
	struct peer *standby;
	dtss_task_id id;

	write_unmarked_store();
	a = peers_start(&p, 0);
	(void)peers_until_leading(&p, a, 1000);
	standby = peers_start(&p, 2);
	for (size_t i = 0; i < MARKERS; i++) {
		const void *data;
		size_t len;
		const int is_stored = value_get(standby->node->cluster->standby.sched, markers[i], &data, &len) == 0;

		ck_assert_int_eq(is_stored, i + 1 < MARKERS);
	}
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &unique, &id), 0);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert(has_marker(a, RECORD_VALUE_RELEASE_10));
}
END_TEST

START_TEST(waits_and_messages_are_refused_beside_the_last_release)
{
	struct dtss_send send = { .size = sizeof send, .name = "go" };
	struct dtss_wait wait = { .size = sizeof wait, .step = "receive", .message_name = "go" };
	const struct dtss_request requests[] = { { sizeof requests[0], .type = DTSS_REQUEST_SEND, .u.send = &send },
						 { sizeof requests[0], .type = DTSS_REQUEST_WAIT, .u.wait = &wait } };
	const int errors[] = { DTSS_E_UNSUPPORTED, DTSS_E_BUSY };
	struct dtss_work work;

	write_unmarked_store();
	start_beside_last_release();
	ck_assert_int_eq(peer_submit(&p, a, "job", NULL), 0);
	for (int i = 0; dtss_node_take(a->node, peers_now(&p), &work) != 1; i++) {
		ck_assert_int_lt(i, 100);
		peers_pass(&p, 10);
	}
	send.task = wait.task = work.task;
	wait.fence = work.fence;
	ck_assert_int_eq(node_call(a->node, peers_now(&p), &requests[_i], NULL), errors[_i]);
	ck_assert(!mail_exists(a->node->sched, work.task));
}
END_TEST

START_TEST(a_node_fails_beside_a_running_member_that_is_too_old)
{
	uint64_t epoch;

	write_unmarked_store();
	epoch = p.server.cluster.epoch;
	register_member(TOO_OLD);
	a = peers_start(&p, 0);
	ck_assert_ptr_null(dtss_node_failure(a->node));
	pass_beside_member(4000);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_FAILED);
	ck_assert_int_eq(peer_info(a).error, DTSS_E_UNSUPPORTED);
	ck_assert_ptr_nonnull(strstr(dtss_node_failure(a->node), "older than release 0.9"));
	ck_assert_uint_eq(p.server.cluster.epoch, epoch);
}
END_TEST

START_TEST(a_crashed_member_that_is_too_old_only_delays_the_start)
{
	write_unmarked_store();
	register_member(TOO_OLD);
	a = peers_start(&p, 0);
	peers_pass(&p, GATE_SETTLE_MS - 2000);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_STANDBY);
	(void)peers_until_leading(&p, a, 4000);
	peers_pass(&p, GATE_SETTLE_MS);
	ck_assert_uint_eq(dtss_node_cluster_release(a->node), DTSS_RELEASE);
}
END_TEST

/* Under a service manager, such a scheduler registers and exits again and again. */
START_TEST(a_member_that_is_locked_out_does_not_stop_the_cluster)
{
	peers_close(peers_start(&p, 0));
	register_member(TOO_OLD);
	a = peers_start(&p, 0);
	pass_beside_member(4000);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_LEADING);
}
END_TEST

START_TEST(a_store_that_is_not_shared_is_marked_only_for_new_data)
{
	p.local = 1;
	a = peers_start(&p, 0);
	ck_assert_ptr_null(refusal_of(a, GATE_LAST_RELEASE));
	peers_pass(&p, 2 * (uint64_t)GATE_SETTLE_MS);
	for (size_t i = 0; i < MARKERS; i++)
		ck_assert(!has_marker(a, markers[i]));
	ck_assert_ptr_null(refusal(a));
	ck_assert_int_eq(peer_submit(&p, a, "new", NULL), 0);
	peers_close(a);
	a = peers_start(&p, 0);
	ck_assert(has_marker(a, RECORD_VALUE_RELEASE_10));
}
END_TEST

/* A release reports DTSS_E_VERSION for a value with an extension bit that it does not expect. */
START_TEST(each_marker_has_an_extension_bit)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_VALUE };
	uint8_t bytes[128];
	size_t len;

	body.u.value = (struct dtss_value_record){ .name = markers[_i], .data = "" };
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | 8U << _i);
}
END_TEST

Suite *suite_unit_node_gate(void)
{
	Suite *suite = suite_create("node_gate");
	TCase *upgrade = tcase_create("upgrade"), *other = tcase_create("other");

	tcase_add_checked_fixture(upgrade, start_beside_last_release, teardown);
	tcase_add_test(upgrade, the_gate_opens_after_the_last_member_of_the_last_release_has_left);
	tcase_add_test(upgrade, the_gate_stays_open_after_a_failover_and_if_an_old_member_registers);
	tcase_add_test(upgrade, values_are_refused_beside_the_last_release_but_logs_are_not);
	tcase_add_test(upgrade, an_outage_of_the_store_restarts_the_wait);
	tcase_add_checked_fixture(other, setup, teardown);
	tcase_add_test(other, a_new_cluster_does_not_wait);
	tcase_add_test(other, an_old_store_gets_the_earlier_markers_with_the_first_batch);
	tcase_add_loop_test(other, waits_and_messages_are_refused_beside_the_last_release, 0, 2);
	tcase_add_test(other, a_node_fails_beside_a_running_member_that_is_too_old);
	tcase_add_test(other, a_crashed_member_that_is_too_old_only_delays_the_start);
	tcase_add_test(other, a_member_that_is_locked_out_does_not_stop_the_cluster);
	tcase_add_test(other, a_store_that_is_not_shared_is_marked_only_for_new_data);
	tcase_add_loop_test(other, each_marker_has_an_extension_bit, 0, MARKERS);
	suite_add_tcase(suite, upgrade);
	suite_add_tcase(suite, other);
	return suite;
}
