/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "codec/record.h"
#include "node/kernel/node.h"
#include "support/peers.h"

Suite *suite_unit_node_gate(void);

static struct peers p;
static struct peer *a; /* the leader */
static struct peer *b; /* stands in for a member of release 0.3 */

/* The old member has registered and is then frozen, so that it does not correct its release. */
static void setup(void)
{
	peers_init(&p);
	b = peers_open(&p, 1);
	b->frozen = 1;
	ck_assert_uint_eq(p.server.cluster.member_count, 1);
	p.server.members[0].release = 3;
	a = peers_start(&p, 0);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_LEADING);
}

static void teardown(void)
{
	peers_fini(&p);
}

/* Returns the reason for refusing a feature of that release, or NULL if the feature is accepted. */
static const char *refusal_of(struct peer *peer, uint32_t release)
{
	static char reason[sizeof((struct node_request *)0)->expected];
	struct node_request *r = node_await_new(peer->node, DTSS_REQUEST_SUBMIT);
	int refused = node_gate_refuse(peer->node, r, release, "feature");

	ck_assert_int_eq(r->answer.result, refused ? DTSS_E_UNSUPPORTED : 0);
	ck_assert_int_eq(node_gate_pass(peer->node, release), !refused);
	ck_assert_int_eq(node_gate_release(peer->node) < release, refused);
	memcpy(reason, r->expected, sizeof reason);
	if (refused)
		node_queue_remove(r);
	node_request_free(peer->node, r);
	return refused ? reason : NULL;
}

static const char *refusal(struct peer *peer)
{
	return refusal_of(peer, 4);
}

START_TEST(each_release_has_its_own_gate)
{
	const struct dtss_request priority = { .size = sizeof priority, .type = DTSS_REQUEST_PRIORITY };
	const struct dtss_request timeout = { .size = sizeof timeout, .type = DTSS_REQUEST_TIMEOUT };
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_uint_eq(node_gate_release(a->node), 3);
	p.server.members[0].release = 4;
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_uint_eq(node_gate_release(a->node), 4);
	ck_assert_uint_eq(dtss_node_cluster_release(a->node), 4);
	ck_assert_uint_eq(dtss_node_cluster_release(b->node), 0);
	ck_assert_ptr_null(refusal_of(a, 4));
	ck_assert_ptr_nonnull(strstr(refusal_of(a, 5), "release 0.5 on every scheduler"));
	ck_assert_int_eq(dtss_node_request(a->node, peers_now(&p), &priority), 0);
	ck_assert_int_eq(dtss_node_request(a->node, peers_now(&p), &timeout), 0);
	peers_pass(&p, 100);
	ck_assert_int_eq(dtss_node_answer(a->node, &answer), 1);
	ck_assert_int_eq(answer.result, DTSS_E_UNSUPPORTED);
	ck_assert_int_eq(dtss_node_answer(a->node, &answer), 1);
	ck_assert_int_eq(answer.result, DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS - 2000);
	ck_assert_ptr_nonnull(strstr(refusal_of(a, 5), "upgrade to 0.5; try again"));
	peers_pass(&p, 4000);
	ck_assert_ptr_null(refusal_of(a, 5));
	ck_assert_uint_eq(node_gate_release(a->node), DTSS_RELEASE);
	ck_assert_uint_eq(dtss_node_cluster_release(a->node), DTSS_RELEASE);
}
END_TEST

START_TEST(a_member_of_0_5_keeps_only_the_gate_of_0_6_closed)
{
	p.server.members[0].release = 5;
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_uint_eq(node_gate_release(a->node), 5);
	ck_assert_ptr_null(refusal_of(a, 5));
	ck_assert_ptr_nonnull(strstr(refusal_of(a, 6), "release 0.6 on every scheduler"));
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_ptr_null(refusal_of(a, 6));
}
END_TEST

START_TEST(a_member_of_0_6_keeps_only_the_gate_of_0_7_closed)
{
	p.server.members[0].release = 6;
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_uint_eq(node_gate_release(a->node), 6);
	ck_assert_ptr_null(refusal_of(a, 6));
	ck_assert_ptr_nonnull(strstr(refusal_of(a, 7), "release 0.7 on every scheduler"));
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_ptr_null(refusal_of(a, 7));
}
END_TEST

START_TEST(a_member_of_0_7_keeps_only_the_gate_of_0_8_closed)
{
	p.server.members[0].release = 7;
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_uint_eq(node_gate_release(a->node), 7);
	ck_assert_ptr_null(refusal_of(a, 7));
	ck_assert_ptr_nonnull(strstr(refusal_of(a, 8), "release 0.8 on every scheduler"));
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_ptr_null(refusal_of(a, 8));
}
END_TEST

START_TEST(a_member_of_0_8_keeps_only_the_gate_of_0_9_closed)
{
	p.server.members[0].release = 8;
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_uint_eq(node_gate_release(a->node), 8);
	ck_assert_ptr_null(refusal_of(a, 8));
	ck_assert_ptr_nonnull(strstr(refusal_of(a, 9), "release 0.9 on every scheduler"));
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_ptr_null(refusal_of(a, 9));
}
END_TEST

static int create_token(const char *name, const char *owner)
{
	static const uint8_t key[DTSS_TOKEN_KEY_LEN];
	const struct dtss_principal who = { sizeof who, name, .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_token token = { sizeof token, &who, .owner = owner };
	const struct dtss_token_request tokens = { sizeof tokens, DTSS_TOKEN_CREATE, .token = &token, .key = key };
	const struct dtss_request request = { sizeof request, .type = DTSS_REQUEST_TOKEN, .u.tokens = &tokens };
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_int_eq(dtss_node_request(a->node, peers_now(&p), &request), 0);
	peers_pass(&p, 100);
	ck_assert_int_eq(dtss_node_answer(a->node, &answer), 1);
	return answer.result;
}

START_TEST(a_token_with_an_owner_needs_0_6)
{
	p.server.members[0].release = 5;
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_int_eq(create_token("team", NULL), 0);
	ck_assert_int_eq(create_token("ann", "team"), DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_int_eq(create_token("ann", "team"), 0);
}
END_TEST

static int put_dynamic(uint64_t dynamic)
{
	const struct dtss_task_spec task = { .size = sizeof task };
	const struct dtss_schedule def = { sizeof def, "a", "@daily", .task = &task, .dynamic = dynamic };
	const struct dtss_schedule_request put = { sizeof put, DTSS_SCHEDULE_PUT, .schedule = &def };
	const struct dtss_request request = { sizeof request, .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &put };
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_int_eq(dtss_node_request(a->node, peers_now(&p), &request), 0);
	peers_pass(&p, 100);
	ck_assert_int_eq(dtss_node_answer(a->node, &answer), 1);
	return answer.result;
}

START_TEST(a_dynamic_schedule_needs_0_8)
{
	p.server.members[0].release = 7;
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_int_eq(put_dynamic(0), 0);
	ck_assert_int_eq(put_dynamic(1), DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_int_eq(put_dynamic(1), 0);
	ck_assert_int_eq(put_dynamic(2), DTSS_E_INVALID);
}
END_TEST

START_TEST(the_gate_opens_after_the_last_old_member_has_left)
{
	peers_pass(&p, 3 * (uint64_t)GATE_SETTLE_MS);
	ck_assert_ptr_nonnull(strstr(refusal(a), "finish upgrading"));
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS - 2000);
	ck_assert_ptr_nonnull(strstr(refusal(a), "try again"));
	peers_pass(&p, 4000);
	ck_assert_ptr_null(refusal(a));
}
END_TEST

START_TEST(the_gate_stays_open_after_a_failover_and_if_an_old_member_registers)
{
	struct peer *c = peers_start(&p, 2);

	p.server.members[0].release = 4;
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	p.server.members[0].release = 3;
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

START_TEST(a_task_that_a_member_could_not_read_is_rejected)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .output_max = 100000 };
	dtss_task_id id;

	p.server.members[0].release = 1;
	peers_pass(&p, 1000);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), DTSS_E_UNSUPPORTED);
	ck_assert_int_eq(peer_submit(&p, a, "plain", NULL), 0);
	peers_close(b);
	peers_pass(&p, 1000);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), 0);
}
END_TEST

START_TEST(large_values_wait_for_the_gate)
{
	static const char bytes[DTSS_SPEC_SMALL_MAX];
	struct dtss_task_spec spec = { .size = sizeof spec, .payload = bytes, .payload_len = 1 };
	struct dtss_work work;
	dtss_task_id id;

	spec.payload_len += DTSS_SPEC_SMALL_MAX - dtss_spec_encode(&spec, NULL, 0);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), 0);
	ck_assert_int_eq(dtss_node_take(a->node, peers_now(&p), &work), 1);
	spec.payload_len++;
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), DTSS_E_UNSUPPORTED);
	ck_assert_int_eq(dtss_node_result(a->node, peers_now(&p), work.fence, bytes, DTSS_RESULT_SMALL_MAX + 1),
			 DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), 0);
	ck_assert_int_eq(dtss_node_result(a->node, peers_now(&p), work.fence, bytes, DTSS_RESULT_SMALL_MAX + 1), 0);
}
END_TEST

START_TEST(unique_tasks_wait_for_the_gate)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .key = "k", .flags = DTSS_SPEC_UNIQUE };
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), 0);
}
END_TEST

static int put_schedule(const struct dtss_task_spec *task, size_t task_count)
{
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "fx", .signal = "go", .task = task, .task_count = task_count
	};
	const struct dtss_schedule_request put = { .size = sizeof put, .what = DTSS_SCHEDULE_PUT, .schedule = &def };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &put };
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_int_eq(dtss_node_request(a->node, peers_now(&p), &request), 0);
	peers_pass(&p, 100);
	ck_assert_int_eq(dtss_node_answer(a->node, &answer), 1);
	return answer.result;
}

START_TEST(scheduled_control_flow_waits_for_the_gate)
{
	struct dtss_task_spec task = { .size = sizeof task, .name = "job" };

	ck_assert_int_eq(put_schedule(&task, (size_t)_i), 0);
	task.allow_failure = 1;
	ck_assert_int_eq(put_schedule(&task, (size_t)_i), DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_int_eq(put_schedule(&task, (size_t)_i), 0);
}
END_TEST

START_TEST(files_wait_for_the_gate)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = "job", .argc = 1, .artifact_count = (size_t)_i };
	dtss_task_id id;

	spec.argv = spec.artifacts = &spec.name;
	spec.uploads = _i ? NULL : "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
	ck_assert_int_eq(dtss_node_files(a->node, NULL), 0);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), DTSS_E_UNSUPPORTED);
	ck_assert_int_eq(put_schedule(&spec, 0), DTSS_E_UNSUPPORTED);
	ck_assert_int_eq(put_schedule(&spec, 1), DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), 0);
	ck_assert_int_eq(put_schedule(&spec, 0), 0);
	ck_assert_int_eq(put_schedule(&spec, 1), 0);
}
END_TEST

START_TEST(control_flow_waits_for_the_gate)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .allow_failure = 1 };
	dtss_task_id id;

	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), DTSS_E_UNSUPPORTED);
	peers_close(b);
	peers_pass(&p, GATE_SETTLE_MS + 2000);
	ck_assert_int_eq(dtss_node_submit(a->node, peers_now(&p), &spec, &id), 0);
}
END_TEST

START_TEST(a_new_cluster_does_not_wait)
{
	peers_init(&p);
	a = peers_start(&p, 0);
	ck_assert_ptr_null(refusal_of(a, 4));
	ck_assert_ptr_null(refusal_of(a, 5));
	peers_fini(&p);
}
END_TEST

/* Release 0.3 reports DTSS_E_VERSION for a value with an extension bit that it does not expect. */
START_TEST(the_marker_has_an_extension_bit)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_VALUE };
	uint8_t bytes[128];
	size_t len;

	body.u.value = (struct dtss_value_record){ .name = RECORD_VALUE_RELEASE_4, .data = "" };
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | 8);
	body.u.value.name = RECORD_VALUE_RELEASE_5;
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | 16);
	body.u.value.name = RECORD_VALUE_RELEASE_6;
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | 32);
	body.u.value.name = RECORD_VALUE_RELEASE_7;
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | 64);
	body.u.value.name = RECORD_VALUE_RELEASE_8;
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | 128);
	body.u.value.name = RECORD_VALUE_RELEASE_9;
	len = dtss_record_encode(&body, bytes, sizeof bytes);
	ck_assert_uint_eq(wire_load32(bytes + len - 4), WIRE_NEWS_KIND | 256);
}
END_TEST

Suite *suite_unit_node_gate(void)
{
	Suite *suite = suite_create("node_gate");
	TCase *upgrade = tcase_create("upgrade"), *other = tcase_create("other");

	tcase_add_checked_fixture(upgrade, setup, teardown);
	tcase_add_test(upgrade, each_release_has_its_own_gate);
	tcase_add_test(upgrade, a_member_of_0_5_keeps_only_the_gate_of_0_6_closed);
	tcase_add_test(upgrade, a_member_of_0_6_keeps_only_the_gate_of_0_7_closed);
	tcase_add_test(upgrade, a_member_of_0_7_keeps_only_the_gate_of_0_8_closed);
	tcase_add_test(upgrade, a_member_of_0_8_keeps_only_the_gate_of_0_9_closed);
	tcase_add_test(upgrade, a_token_with_an_owner_needs_0_6);
	tcase_add_test(upgrade, a_dynamic_schedule_needs_0_8);
	tcase_add_test(upgrade, the_gate_opens_after_the_last_old_member_has_left);
	tcase_add_test(upgrade, the_gate_stays_open_after_a_failover_and_if_an_old_member_registers);
	tcase_add_test(upgrade, an_outage_of_the_store_restarts_the_wait);
	tcase_add_test(upgrade, a_task_that_a_member_could_not_read_is_rejected);
	tcase_add_test(upgrade, large_values_wait_for_the_gate);
	tcase_add_test(upgrade, unique_tasks_wait_for_the_gate);
	tcase_add_loop_test(upgrade, scheduled_control_flow_waits_for_the_gate, 0, 2);
	tcase_add_test(upgrade, control_flow_waits_for_the_gate);
	tcase_add_loop_test(upgrade, files_wait_for_the_gate, 0, 2);
	tcase_add_test(other, a_new_cluster_does_not_wait);
	tcase_add_test(other, the_marker_has_an_extension_bit);
	suite_add_tcase(suite, upgrade);
	suite_add_tcase(suite, other);
	return suite;
}
