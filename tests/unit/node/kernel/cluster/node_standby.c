/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/peers.h"

Suite *suite_unit_node_standby(void);

static struct peers p;
static struct peer *a, *b; /* the leader and a standby */

static void setup(void)
{
	peers_init(&p);
	a = peers_start(&p, 0);
	peer_fill(&p, a, 0, 40);
	b = peers_start(&p, 1);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_LEADING);
	ck_assert_uint_eq(peer_info(b).state, DTSS_NODE_STANDBY);
}

static void teardown(void)
{
	peers_fini(&p);
}

START_TEST(a_standby_takes_over_without_loading_again)
{
	struct dtss_work work;
	dtss_task_id id, again;

	ck_assert_uint_gt(b->store->counts[DTSS_STORE_LOAD], 5);
	ck_assert_int_eq(peer_submit(&p, a, "late", &id), 0);
	ck_assert_int_eq(dtss_node_take(a->node, peers_now(&p), &work), 1);
	ck_assert_int_eq(dtss_node_finish(a->node, peers_now(&p), work.fence, NULL), 0);
	ck_assert_int_eq(peer_submit(&p, b, "refused", NULL), DTSS_E_NOT_LEADER);
	a->frozen = 1;
	ck_assert_uint_ge(peers_until_leading(&p, b, DTSS_LEAD_MS_DEFAULT + 200), DTSS_LEAD_MS_DEFAULT);
	ck_assert_uint_eq(b->store->snapshots, 1);
	ck_assert_int_eq(peer_submit(&p, b, "late", &again), 1);
	ck_assert_uint_eq(again.v, id.v);
	ck_assert_int_eq(peer_submit(&p, b, "0", NULL), 1);
	ck_assert_int_eq(peer_submit(&p, b, "new", &again), 0);
	ck_assert_uint_eq(again.v, id.v + 1);
	ck_assert_uint_eq(peer_info(b).tracing, 1);
	mirror_same(b->mirror, b->node);

	a->frozen = 0;
	peers_pass(&p, 1000);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_STANDBY);
	ck_assert_uint_eq(peer_info(b).state, DTSS_NODE_LEADING);
}
END_TEST

START_TEST(closing_the_leader_hands_over_at_once)
{
	peers_close(a);
	ck_assert_uint_eq(p.server.cluster.member_count, 1);
	(void)peers_until_leading(&p, b, 200);
}
END_TEST

START_TEST(a_node_that_is_closed_while_it_asks_to_lead_resigns)
{
	peers_close(a);
	p.server.ms += 200;
	b->store->hold = DTSS_STORE_LEAD;
	ck_assert_int_eq(dtss_node_step(b->node, peers_now(&p)), 0);
	ck_assert_uint_gt(p.server.until_ms, p.server.ms);
	b->store->hold = 0;
	peers_close(b);
	ck_assert_uint_eq(p.server.until_ms, 0);
}
END_TEST

START_TEST(a_batch_stored_just_before_the_takeover_is_not_missed)
{
	a->store->fail[DTSS_STORE_COMMIT] = DTSS_E_UNKNOWN;
	a->store->fail[DTSS_STORE_RESIGN] = DTSS_E_AGAIN;
	ck_assert_int_eq(peer_submit(&p, a, "late", NULL), DTSS_E_UNKNOWN);
	a->frozen = 1;
	peers_pass(&p, 2000);
	/* The standby cannot tell this error from "no more batches". */
	b->store->fail[DTSS_STORE_FOLLOW] = DTSS_E_AGAIN;
	b->store->fail[DTSS_STORE_MEMBER] = DTSS_E_AGAIN;
	ck_assert_int_eq(common_server_commit(&p.server, a->store->late), 0);
	peers_pass(&p, DTSS_LEAD_MS_DEFAULT);
	b->store->fail[DTSS_STORE_MEMBER] = 0;
	peers_pass(&p, UINT64_C(3) * DTSS_LEAD_MS_DEFAULT);
	ck_assert_uint_eq(peer_info(b).epoch, 2); /* It renews while it is behind. */
	ck_assert_ptr_null(dtss_node_sched(b->node));
	b->store->fail[DTSS_STORE_FOLLOW] = 0;
	(void)peers_until_leading(&p, b, 200);
	ck_assert_uint_eq(peer_info(b).epoch, 2);
	ck_assert_int_eq(peer_submit(&p, b, "late", NULL), 1);
}
END_TEST

/* _i is 1 for a store that is not shared. */
START_TEST(an_abandoned_commit_cannot_arrive_late)
{
	peers_fini(&p);
	peers_init(&p);
	p.local = _i;
	a = peers_start(&p, 0);
	a->store->fail[DTSS_STORE_COMMIT] = DTSS_E_UNKNOWN;
	a->store->fail[DTSS_STORE_RESIGN] = DTSS_E_AGAIN;
	ck_assert_int_eq(peer_submit(&p, a, "abandoned", NULL), DTSS_E_UNKNOWN);
	a->store->fail[DTSS_STORE_COMMIT] = 0;
	(void)peers_until_leading(&p, a, 1000);
	ck_assert_uint_eq(peer_info(a).epoch, 2);
	ck_assert_int_eq(peer_submit(&p, a, "acknowledged", NULL), 0);
	ck_assert_int_eq(common_server_commit(&p.server, a->store->late), DTSS_E_EPOCH);
}
END_TEST

START_TEST(a_leader_that_steps_down_resigns_and_closes_its_links)
{
	struct dtss_guest_config cfg = { .size = sizeof cfg, .ctx = &p };
	struct dtss_guest *guest;
	size_t len;

	ck_assert_int_eq(dtss_guest_open(&guest, a->node, &cfg), 0);
	ck_assert_ptr_nonnull(dtss_guest_data(guest, &len));
	a->store->fail[DTSS_STORE_COMMIT] = DTSS_E_UNKNOWN;
	ck_assert_int_eq(peer_submit(&p, a, "unknown", NULL), DTSS_E_UNKNOWN);
	ck_assert_ptr_eq(dtss_guest_next(a->node), &p);
	ck_assert_ptr_null(dtss_guest_data(guest, &len));
	dtss_guest_close(guest, peers_now(&p), 0);
	a->frozen = 1;
	(void)peers_until_leading(&p, b, 200);
}
END_TEST

START_TEST(a_standby_that_fell_behind_the_log_loads_again)
{
	b->store->fail[DTSS_STORE_FOLLOW] = DTSS_E_COMPACTED;
	peer_fill(&p, a, 40, 50);
	peers_pass(&p, 200);
	b->store->fail[DTSS_STORE_FOLLOW] = 0;
	peers_close(a);
	(void)peers_until_leading(&p, b, 400);
	ck_assert_uint_eq(b->store->snapshots, 2);
	ck_assert_int_eq(peer_submit(&p, b, "49", NULL), 1);
}
END_TEST

START_TEST(the_cluster_resumes_after_an_outage_of_the_store)
{
	a->store->down = b->store->down = 1;
	peers_pass(&p, 60000);
	ck_assert_ptr_null(dtss_node_sched(a->node));
	ck_assert_uint_eq(peer_info(b).state, DTSS_NODE_STANDBY);
	a->store->down = b->store->down = 0;
	peers_pass(&p, 300);
	ck_assert_int_eq((peer_info(a).state == DTSS_NODE_LEADING) + (peer_info(b).state == DTSS_NODE_LEADING), 1);
	ck_assert_uint_eq(b->store->snapshots, 1);
}
END_TEST

START_TEST(a_full_disk_does_not_cost_the_lease)
{
	a->store->fail[DTSS_STORE_COMMIT] = DTSS_E_NOSPC;
	ck_assert_int_eq(peer_submit(&p, a, "x", NULL), DTSS_E_NOSPC);
	peers_pass(&p, UINT64_C(4) * DTSS_LEAD_MS_DEFAULT);
	ck_assert_ptr_nonnull(dtss_node_sched(a->node));
	ck_assert_int_eq(peer_info(a).error, DTSS_E_NOSPC);
	a->store->fail[DTSS_STORE_COMMIT] = 0;
	(void)peers_until_leading(&p, a, 5100);
	ck_assert_uint_eq(peer_info(a).epoch, 1);
	ck_assert_int_eq(peer_submit(&p, a, "x", NULL), 0);
}
END_TEST

START_TEST(a_leader_with_a_full_disk_that_cannot_load_sends_clients_away)
{
	a->store->fail[DTSS_STORE_COMMIT] = DTSS_E_NOSPC;
	a->store->fail[DTSS_STORE_LOAD] = DTSS_E_AGAIN;
	ck_assert_int_eq(peer_submit(&p, a, "x", NULL), DTSS_E_NOSPC);
	(void)peers_until_leading(&p, b, 200);
	ck_assert_int_eq(peer_submit(&p, a, "x", NULL), DTSS_E_NOT_LEADER);
}
END_TEST

/* _i is 1 if the store stays silent, and 0 if it reports the lost connection. */
START_TEST(a_read_that_the_store_cannot_serve_may_be_repeated)
{
	struct dtss_request get = { .size = sizeof get, .type = DTSS_REQUEST_GET, .u.task = { 1 } };
	struct dtss_answer answer;
	struct dtss_work work;

	ck_assert_int_eq(dtss_node_take(a->node, peers_now(&p), &work), 1);
	ck_assert_int_eq(dtss_node_finish(a->node, peers_now(&p), work.fence, NULL), 0);
	peers_pass(&p, 100);
	a->store->down = 1;
	a->store->shut = _i;
	ck_assert_int_eq(dtss_node_request(a->node, peers_now(&p), &get), 0);
	peers_pass(&p, _i ? DTSS_LEAD_MS_DEFAULT : 0);
	ck_assert_int_eq(dtss_node_answer(a->node, &answer), 1);
	ck_assert_int_eq(answer.result, DTSS_E_UNKNOWN);
}
END_TEST

START_TEST(a_leader_that_fails_resigns)
{
	a->store->fail[DTSS_STORE_COMMIT] = DTSS_E_CORRUPT;
	ck_assert_int_eq(peer_submit(&p, a, "x", NULL), DTSS_E_CORRUPT);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_FAILED);
	(void)peers_until_leading(&p, b, 200);
}
END_TEST

START_TEST(a_term_that_is_too_short_to_start_the_engine_is_doubled)
{
	peers_close(a);
	(void)peers_until_leading(&p, b, 200);
	ck_assert_uint_eq(p.server.ttl_ms, DTSS_LEAD_MS_DEFAULT);
	p.server.ms += DTSS_LEAD_MS_DEFAULT; /* The step in which it began to lead took that long. */
	peers_pass(&p, 1000);
	ck_assert_uint_eq(peer_info(b).state, DTSS_NODE_LEADING);
	ck_assert_uint_eq(p.server.ttl_ms, UINT64_C(2) * DTSS_LEAD_MS_DEFAULT);
}
END_TEST

START_TEST(a_deposed_leader_stores_no_result)
{
	struct dtss_store_op lead = { .size = sizeof lead, .type = DTSS_STORE_LEAD, .u.lead.holder = "other" };
	struct dtss_store_done done;
	struct dtss_work work;

	ck_assert_int_eq(dtss_node_take(a->node, peers_now(&p), &work), 1);
	peers_pass(&p, 0);
	ck_assert_int_eq(p.server.inner->ops->submit(p.server.inner, &lead, 1), 0);
	ck_assert_int_eq(p.server.inner->ops->poll(p.server.inner, &done), 1);
	ck_assert_int_eq(dtss_node_result(a->node, peers_now(&p), work.fence, "r", 1), DTSS_E_NOT_LEADER);
}
END_TEST

START_TEST(a_standby_needs_no_more_memory_than_the_leader)
{
	struct dtss_work work;

	for (int round = 0; round < 10; round++) {
		peer_fill(&p, a, 100 + round * 200, 300 + round * 200);
		for (int i = 0; i < 100; i++) {
			ck_assert_int_eq(dtss_node_take(a->node, peers_now(&p), &work), 1);
			ck_assert_int_eq(dtss_node_finish(a->node, peers_now(&p), work.fence, NULL), 0);
		}
		peers_pass(&p, 200);
	}
	ck_assert_uint_eq(b->store->snapshots, 1);
	ck_assert_uint_le(b->mem.bytes_max, a->mem.bytes + a->mem.bytes / 10);
}
END_TEST

START_TEST(a_standby_survives_each_refused_allocation)
{
	for (size_t n = 1;; n++) {
		struct peer *c;

		peers_close(b);
		peers_close(a);
		c = peers_open(&p, 2);
		c->mem.fail_at = c->mem.count + n;
		(void)peers_until_leading(&p, c, 2000);
		c->mem.fail_at = c->mem.count < c->mem.fail_at ? 0 : SIZE_MAX;
		ck_assert_int_eq(peer_submit(&p, c, "39", NULL), 1);
		if (c->mem.fail_at == 0)
			break;
		peers_close(c);
	}
}
END_TEST

Suite *suite_unit_node_standby(void)
{
	Suite *suite = suite_create("node_standby");
	TCase *tc = tcase_create("node_standby");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_set_timeout(tc, 60);
	tcase_add_test(tc, a_standby_takes_over_without_loading_again);
	tcase_add_test(tc, closing_the_leader_hands_over_at_once);
	tcase_add_test(tc, a_node_that_is_closed_while_it_asks_to_lead_resigns);
	tcase_add_test(tc, a_batch_stored_just_before_the_takeover_is_not_missed);
	tcase_add_loop_test(tc, an_abandoned_commit_cannot_arrive_late, 0, 2);
	tcase_add_test(tc, a_leader_that_steps_down_resigns_and_closes_its_links);
	tcase_add_test(tc, a_standby_that_fell_behind_the_log_loads_again);
	tcase_add_test(tc, the_cluster_resumes_after_an_outage_of_the_store);
	tcase_add_test(tc, a_full_disk_does_not_cost_the_lease);
	tcase_add_test(tc, a_leader_with_a_full_disk_that_cannot_load_sends_clients_away);
	tcase_add_loop_test(tc, a_read_that_the_store_cannot_serve_may_be_repeated, 0, 2);
	tcase_add_test(tc, a_leader_that_fails_resigns);
	tcase_add_test(tc, a_term_that_is_too_short_to_start_the_engine_is_doubled);
	tcase_add_test(tc, a_deposed_leader_stores_no_result);
	tcase_add_test(tc, a_standby_needs_no_more_memory_than_the_leader);
	tcase_add_test(tc, a_standby_survives_each_refused_allocation);
	suite_add_tcase(suite, tc);
	return suite;
}
