/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "core/objects.h"
#include "node/kernel/node.h"
#include "support/peers.h"

Suite *suite_unit_node_takeover(void);

#define TASKS 60
#define SLICE 4
#define BLOCKS_PER_TASK 4
#define AWAY_MS 600000

static struct peers p;
static struct peer *b; /* It has done the first slice of its takeover. */

/* The backlog has a running task, dependencies, limits and the keys of finished tasks. */
static void fill(struct peer *leader)
{
	const struct dtss_resource limit = { "limit", 2 };
	struct dtss_after after = { 0 };
	struct dtss_work work;

	peer_fill(&p, leader, 0, 20);
	for (int i = 0; i < 10; i++) {
		ck_assert_int_eq(dtss_node_take(leader->node, peers_now(&p), &work), 1);
		ck_assert_int_eq(dtss_node_finish(leader->node, peers_now(&p), work.fence, NULL), 0);
	}
	ck_assert_int_eq(dtss_node_take(leader->node, peers_now(&p), &work), 1);
	for (size_t i = 10; i < TASKS; i++) {
		const struct dtss_task_spec spec = { .size = sizeof spec,
						     .concurrency = &limit,
						     .concurrency_count = 1,
						     .after = &after,
						     .after_count = i % 2 };
		dtss_task_id id;

		ck_assert_int_eq(dtss_node_submit(leader->node, peers_now(&p), &spec, &id), 0);
		after.task = id;
	}
}

static void one_round(uint64_t ms)
{
	p.server.ms += ms;
	node_rest(b->node, node_round(b->node, peers_now(&p)));
}

static void setup(void)
{
	struct peer *a;

	peers_init(&p);
	a = peers_start(&p, 0);
	fill(a);
	while (dtss_node_leave(a->node, peers_now(&p), AWAY_MS) == 1)
		peers_pass(&p, 10);
	a->frozen = 1;
	b = peers_start(&p, 1);
	b->node->cluster->slice = SLICE;
	while (!b->node->is_taking_over) {
		ck_assert_ptr_null(dtss_node_sched(b->node));
		one_round(100);
	}
}

static void teardown(void)
{
	peers_fini(&p);
}

static void assert_leads_with_everything(void)
{
	(void)peers_until_leading(&p, b, 10000);
	ck_assert_int_eq(peer_submit(&p, b, "0", NULL), 1);
	ck_assert_int_eq(peer_submit(&p, b, "19", NULL), 1);
	ck_assert_uint_eq(b->node->sched->task_count, TASKS);
	ck_assert_uint_eq(dtss_sched_check(b->node->sched, NULL, 0), 0);
	mirror_same(b->mirror, b->node);
}

START_TEST(each_round_does_one_slice_and_keeps_the_lease)
{
	const struct dtss_sched *s = b->node->cluster->standby.sched;
	const uint64_t epoch = peer_info(b).epoch, began_ms = p.server.ms;

	while (b->node->is_taking_over) {
		const uint64_t started = s->task_count + s->key_count, blocks = b->mem.blocks;

		ck_assert_int_eq(node_refusal(b->node, DTSS_REQUEST_GET), DTSS_E_NOT_LEADER);
		ck_assert_ptr_null(dtss_node_sched(b->node));
		ck_assert_uint_eq(dtss_node_next_ns(b->node), 0);
		one_round(500);
		ck_assert_uint_le(s->task_count + s->key_count, started + SLICE);
		ck_assert_uint_le(b->mem.blocks, blocks + (size_t)SLICE * BLOCKS_PER_TASK);
		ck_assert_uint_gt(p.server.until_ms, p.server.ms);
	}
	ck_assert_uint_gt(p.server.ms - began_ms, DTSS_LEASE_MS_DEFAULT);
	ck_assert_uint_eq(peer_info(b).epoch, epoch);
	ck_assert_uint_eq(peer_info(b).tracing, 1);
	ck_assert_uint_eq(s->first_worker->live->tries->renewed_ns, peers_now(&p).mono_ns);
	ck_assert_uint_eq(s->away_until_ns, node_ns_after(peers_now(&p), AWAY_MS * 11 / 10 + DTSS_LEASE_MS_DEFAULT));
	assert_leads_with_everything();
}
END_TEST

START_TEST(a_deposed_leader_frees_its_engine_in_slices)
{
	int rounds = 0;

	assert_leads_with_everything();
	one_round(DTSS_LEAD_MS_DEFAULT);
	for (; b->node->cluster->discarded != NULL; rounds++) {
		ck_assert_ptr_null(b->node->cluster->standby.sched);
		ck_assert_uint_eq(dtss_node_next_ns(b->node), 0);
		one_round(100);
	}
	ck_assert_int_ge(rounds, TASKS / SLICE);
	assert_leads_with_everything();
}
END_TEST

enum interruption { LEASE_ENDS, NO_MEMORY, STORE_FORKS, RECONFIGURED, CLOSED, INTERRUPTIONS };

static void interrupt(int how)
{
	const struct dtss_config config = { .size = sizeof config, .tasks_max = 1000 };

	if (how == LEASE_ENDS) {
		one_round(DTSS_LEAD_MS_DEFAULT);
		ck_assert(!b->node->is_taking_over && b->node->sched == NULL);
	} else if (how == NO_MEMORY) {
		b->mem.fail_at = b->mem.count + 1;
		peers_pass(&p, 0);
		b->mem.fail_at = 0;
	} else if (how == STORE_FORKS) {
		p.server.cluster.fork_epoch = 1;
		one_round(CLUSTER_MEMBER_MS);
	} else if (how == RECONFIGURED) {
		ck_assert_int_eq(dtss_node_reconfigure(b->node, peers_now(&p), &config), 0);
	} else {
		peers_close(b);
		b = peers_start(&p, 1);
	}
}

START_TEST(a_takeover_can_be_interrupted_after_any_slice)
{
	for (int slices = 1; b->node->is_taking_over; slices++) {
		interrupt(_i);
		assert_leads_with_everything();
		teardown();
		setup();
		for (int i = 0; i < slices; i++)
			one_round(1);
	}
}
END_TEST

Suite *suite_unit_node_takeover(void)
{
	Suite *suite = suite_create("node_takeover");
	TCase *tc = tcase_create("node_takeover");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_set_timeout(tc, 60);
	tcase_add_test(tc, each_round_does_one_slice_and_keeps_the_lease);
	tcase_add_test(tc, a_deposed_leader_frees_its_engine_in_slices);
	tcase_add_loop_test(tc, a_takeover_can_be_interrupted_after_any_slice, 0, INTERRUPTIONS);
	suite_add_tcase(suite, tc);
	return suite;
}
