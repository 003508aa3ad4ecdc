/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/peers.h"

Suite *suite_unit_node_grace(void);

#define LEASE_MS 5000
#define ORPHAN_MS 40000
#define AWAY_MS 20000
#define WAIT_MS(ms) ((ms) + (ms) / 10 + LEASE_MS) /* for a worker that may rely on such a grace period */

static struct peers p;
static struct dtss_config sched;
static struct peer *a, *b;
static uint64_t first_orphan_ms = ORPHAN_MS;

/* A worker that speaks over a link, and acknowledges a member list only when the test says so. */
static struct worker {
	size_t tag_count; /* 1: it is of release 0.2 */
	uint64_t number;
	uint64_t version; /* that it acknowledges */
	struct dtss_held held;
	struct dtss_message_answer answer;
	char members[64];
} w;

static void take(const struct dtss_message *m)
{
	if (m->type == DTSS_MESSAGE_ASSIGN)
		w.held = (struct dtss_held){ m->u.assign.task, m->u.assign.fence, 1, DTSS_ATTEMPT_RUNNING };
	if (m->type != DTSS_MESSAGE_ANSWER)
		return;
	w.answer = m->u.answer;
	(void)snprintf(w.members, sizeof w.members, "%s", w.answer.members != NULL ? w.answer.members : "");
}

static void receive(struct dtss_guest *guest)
{
	size_t len, frame;
	const uint8_t *data = dtss_guest_data(guest, &len);

	for (size_t at = 0; data != NULL && at < len; at += frame) {
		struct dtss_message *m;

		frame = data[at + 8] | (size_t)data[at + 9] << 8;
		ck_assert_int_eq(dtss_message_decode(data + at, frame, dtss_mem_libc(), &m), 0);
		take(m);
		dtss_message_free(m, dtss_mem_libc());
	}
}

/* Returns 1 if the heartbeat was answered. */
static int heartbeat(struct peer *leader)
{
	static const char *const tags[] = { DTSS_TAG_RELEASE_2, DTSS_TAG_RELEASE_3 };
	struct dtss_guest_config cfg = { .size = sizeof cfg };
	struct dtss_message m = { .size = sizeof m, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_guest *guest;
	uint8_t frame[512];

	m.u.heartbeat.heartbeat = (struct dtss_heartbeat){ .size = sizeof(struct dtss_heartbeat),
							   .name = "w",
							   .incarnation = 1,
							   .number = ++w.number,
							   .epoch = w.answer.epoch,
							   .kind = DTSS_WORKER_AGENT,
							   .flags = (uint32_t)w.version << DTSS_HEARTBEAT_MEMBERS_SHIFT,
							   .max_tasks = 1,
							   .tags = tags,
							   .tag_count = w.tag_count,
							   .held = &w.held,
							   .held_count = w.held.fence != 0 };
	ck_assert_int_eq(dtss_guest_open(&guest, leader->node, &cfg), 0);
	ck_assert_int_eq(dtss_guest_read(guest, peers_now(&p), frame, dtss_message_encode(&m, frame, sizeof frame)), 0);
	peers_pass(&p, 0);
	receive(guest);
	dtss_guest_close(guest, peers_now(&p), DTSS_GUEST_AWAY);
	return w.answer.number == w.number;
}

static void work(struct peer *leader, int seconds, int acknowledges)
{
	for (int i = 0; i < seconds; i++) {
		ck_assert(heartbeat(leader));
		w.version = acknowledges ? w.answer.members_version : w.version;
		peers_pass(&p, 1000);
	}
}

/* The first scheduler leads, and the worker holds a task. */
static void begin(size_t tag_count)
{
	sched = (struct dtss_config){ .size = sizeof sched, .lease_ms = LEASE_MS, .orphan_ms = first_orphan_ms };
	w = (struct worker){ .tag_count = tag_count };
	peers_init(&p);
	p.sched = &sched;
	a = peers_start(&p, 0);
	ck_assert_int_eq(peer_submit(&p, a, "task", NULL), 0);
	work(a, 2, 1);
	ck_assert_uint_ne(w.held.fence, 0);
}

static void add_standby(int acknowledges)
{
	b = peers_start(&p, 1);
	work(a, 4, acknowledges);
}

static void fail_over(struct peer *from, const struct peer *to)
{
	peers_close(from);
	(void)peers_until_leading(&p, to, 1000);
}

static int leased(const struct peer *leader, const struct dtss_held *held)
{
	return dtss_sched_fence_live(dtss_node_sched(leader->node), held->task, held->fence);
}

/* The worker is silent from now on. */
static void freed_after(const struct peer *leader, uint64_t ms)
{
	peers_pass(&p, ms - 50);
	ck_assert(leased(leader, &w.held));
	peers_pass(&p, 100);
	ck_assert(!leased(leader, &w.held));
	peers_fini(&p);
}

static void leave(struct peer *leader)
{
	ck_assert_int_eq(dtss_node_leave(leader->node, peers_now(&p), AWAY_MS), 1);
	peers_pass(&p, 10);
	ck_assert_int_eq(dtss_node_leave(leader->node, peers_now(&p), AWAY_MS), 1);
	peers_pass(&p, 10);
	ck_assert(heartbeat(leader));
	ck_assert_int_eq(dtss_node_leave(leader->node, peers_now(&p), AWAY_MS), 0);
}

START_TEST(an_acknowledged_standby_frees_a_dead_workers_task_after_one_lease)
{
	begin(2);
	ck_assert_str_eq(w.members, "http://a");
	add_standby(1);
	ck_assert_str_eq(w.members, "http://a,http://b");
	ck_assert_uint_eq(w.answer.grace_ms, ORPHAN_MS);
	ck_assert_uint_eq(w.answer.orphan_ms, 0);
	fail_over(a, b);
	freed_after(b, LEASE_MS);
}
END_TEST

/* S29 */
START_TEST(an_unacknowledged_leader_waits_out_the_grace_period)
{
	begin(2);
	if (_i == 1)
		sched.orphan_ms = 0; /* The promise of the previous leader counts. */
	add_standby(0);
	fail_over(a, b);
	freed_after(b, WAIT_MS(ORPHAN_MS));
}
END_TEST

/* A store that was copied from a file has no record of a grace period either. */
START_TEST(a_worker_that_died_before_any_grace_period_delays_nothing)
{
	first_orphan_ms = 0;
	begin(2);
	first_orphan_ms = sched.orphan_ms = ORPHAN_MS;
	b = peers_start(&p, 1);
	fail_over(a, b);
	a = peers_start(&p, 2);
	peers_pass(&p, 4000);
	fail_over(b, a);
	freed_after(a, LEASE_MS);
}
END_TEST

START_TEST(the_wait_ends_when_the_worker_reports_the_new_epoch)
{
	begin(2);
	add_standby(0);
	fail_over(a, b);
	ck_assert(heartbeat(b));
	ck_assert(heartbeat(b));
	freed_after(b, LEASE_MS);
}
END_TEST

START_TEST(an_agent_of_release_2_gets_no_grace_period_and_delays_nothing)
{
	begin(1);
	add_standby(0);
	ck_assert_uint_eq(w.answer.release, DTSS_RELEASE);
	ck_assert_uint_eq(w.answer.orphan_ms + w.answer.grace_ms, 0);
	ck_assert_str_eq(w.members, "");
	fail_over(a, b);
	freed_after(b, LEASE_MS);
}
END_TEST

START_TEST(a_scheduler_that_restarts_at_its_url_is_still_acknowledged)
{
	begin(2);
	a->store->fail[DTSS_STORE_MEMBER] = DTSS_E_AGAIN; /* It stays registered. */
	peers_close(a);
	a = peers_start(&p, 0);
	ck_assert_uint_eq(p.server.cluster.member_count, 2);
	freed_after(a, LEASE_MS);
}
END_TEST

START_TEST(a_member_that_is_gone_leaves_the_list_and_waits_if_it_returns)
{
	begin(2);
	add_standby(1);
	b->frozen = 1;
	work(a, 8, 1);
	ck_assert_str_eq(w.members, "http://a,http://b");
	work(a, 5, 1);
	ck_assert_str_eq(w.members, "http://a");
	b->frozen = 0;
	fail_over(a, b);
	freed_after(b, WAIT_MS(ORPHAN_MS));
}
END_TEST

/* The store looks like an unchanged copy: it lists members that never register in it. */
START_TEST(a_member_that_has_not_registered_since_the_leader_joined_is_not_listed)
{
	begin(2);
	add_standby(1);
	b->frozen = 1;
	peers_close(a);
	a = peers_start(&p, 0);
	ck_assert(heartbeat(a));
	ck_assert_str_eq(w.members, "http://a");
	b->frozen = 0;
	work(a, 4, 1);
	ck_assert_str_eq(w.members, "http://a,http://b");
	peers_fini(&p);
}
END_TEST

/* S1 */
START_TEST(a_shorter_list_is_not_sent_before_it_is_stored)
{
	int beats = 0;

	begin(2);
	add_standby(1);
	peers_close(b);
	a->store->hold = DTSS_STORE_COMMIT;
	while (heartbeat(a) && beats++ < 24) {
		ck_assert_str_eq(w.members, "http://a,http://b");
		peers_pass(&p, 500);
	}
	ck_assert_int_ge(beats, 18);
	ck_assert_int_lt(beats, 24);
	a->store->hold = 0;
	ck_assert(heartbeat(a));
	ck_assert_str_eq(w.members, "http://a");
	peers_fini(&p);
}
END_TEST

START_TEST(schedulers_that_share_a_url_grant_no_grace_period)
{
	begin(2);
	p.advertise = "http://a";
	add_standby(1);
	ck_assert_str_eq(w.members, "http://a");
	ck_assert_uint_eq(w.answer.grace_ms, 0);
	a->frozen = 1;
	(void)peers_until_leading(&p, b, DTSS_LEAD_MS_DEFAULT + 200);
	freed_after(b, WAIT_MS(ORPHAN_MS));
}
END_TEST

START_TEST(a_leader_with_a_standby_leaves_without_a_grace_period)
{
	begin(2);
	add_standby(1);
	leave(a);
	ck_assert_uint_eq(w.answer.away_ms, 0);
	fail_over(a, b);
	freed_after(b, LEASE_MS);
}
END_TEST

START_TEST(the_last_scheduler_grants_one)
{
	begin(2);
	add_standby(1);
	peers_close(b);
	leave(a);
	ck_assert_uint_eq(w.answer.away_ms, AWAY_MS);
	peers_close(a);
	a = peers_start(&p, 0);
	freed_after(a, WAIT_MS(AWAY_MS));
}
END_TEST

Suite *suite_unit_node_grace(void)
{
	Suite *s = suite_create("unit/node_grace");
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, an_acknowledged_standby_frees_a_dead_workers_task_after_one_lease);
	tcase_add_loop_test(tc, an_unacknowledged_leader_waits_out_the_grace_period, 0, 2);
	tcase_add_test(tc, the_wait_ends_when_the_worker_reports_the_new_epoch);
	tcase_add_test(tc, an_agent_of_release_2_gets_no_grace_period_and_delays_nothing);
	tcase_add_test(tc, a_scheduler_that_restarts_at_its_url_is_still_acknowledged);
	tcase_add_test(tc, a_member_that_is_gone_leaves_the_list_and_waits_if_it_returns);
	tcase_add_test(tc, a_member_that_has_not_registered_since_the_leader_joined_is_not_listed);
	tcase_add_test(tc, a_shorter_list_is_not_sent_before_it_is_stored);
	tcase_add_test(tc, schedulers_that_share_a_url_grant_no_grace_period);
	tcase_add_test(tc, a_leader_with_a_standby_leaves_without_a_grace_period);
	tcase_add_test(tc, the_last_scheduler_grants_one);
	tcase_add_test(tc, a_worker_that_died_before_any_grace_period_delays_nothing);
	suite_add_tcase(s, tc);
	return s;
}
