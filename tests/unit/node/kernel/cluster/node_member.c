/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/peers.h"

Suite *suite_unit_node_member(void);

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

static struct dtss_cluster view_of(struct peer *peer, const struct dtss_member **ret_self)
{
	struct dtss_cluster view;

	ck_assert_int_eq(dtss_node_cluster(peer->node, &view, ret_self), 0);
	return view;
}

START_TEST(members_with_one_name_get_different_holders)
{
	const struct dtss_member *self;
	struct dtss_cluster view;

	peers_pass(&p, 1000);
	view = view_of(b, &self);
	ck_assert_uint_eq(view.member_count, 2);
	ck_assert_ptr_eq(self, &view.members[1]);
	ck_assert_str_ne(view.members[0].holder, self->holder);
	ck_assert_int_eq(strncmp(self->holder, "node-", 5), 0);
	ck_assert_str_eq(view.members[0].url, "http://a");
	ck_assert_uint_eq(view.members[0].leader, 1);
	ck_assert_uint_eq(view.members[0].state, DTSS_NODE_LEADING);
	ck_assert_uint_eq(self->leader, 0);
	ck_assert_uint_eq(self->state, DTSS_NODE_STANDBY);
	ck_assert_uint_eq(self->release, DTSS_RELEASE);
	ck_assert_uint_eq(self->seq, dtss_node_stored(a->node));
}
END_TEST

START_TEST(a_standby_reports_its_lag)
{
	const struct dtss_member *self;

	b->store->fail[DTSS_STORE_FOLLOW] = DTSS_E_AGAIN;
	peer_fill(&p, a, 40, 41);
	peers_pass(&p, 4000);
	(void)view_of(b, &self);
	ck_assert_uint_ge(self->lag_ms, 3000);
	ck_assert_uint_le(self->lag_ms, 4001);
	b->store->fail[DTSS_STORE_FOLLOW] = 0;
	peers_pass(&p, 200);
	(void)view_of(b, &self);
	ck_assert_uint_eq(self->lag_ms, 0);
	peers_pass(&p, 1000);
	b->store->down = 1;
	peers_pass(&p, 10000);
	(void)view_of(b, &self);
	ck_assert_uint_ge(self->lag_ms, 9000);
}
END_TEST

START_TEST(a_member_that_leaves_removes_only_its_silent_predecessor)
{
	static const struct {
		const char *url;
		int is_silent;
		size_t remaining;
	} cases[] = { { "http://b", 0, 2 }, { "http://c", 1, 2 }, { "http://b", 1, 1 } };

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct peer *c;

		b->frozen = cases[i].is_silent;
		p.advertise = cases[i].url;
		c = peers_start(&p, 2);
		peers_pass(&p, 5000);
		peers_close(c);
		ck_assert_uint_eq(p.server.cluster.member_count, cases[i].remaining);
	}
}
END_TEST

START_TEST(settings_are_sent_until_the_store_has_them)
{
	const struct dtss_setting first[] = { { "x", "1" }, { "y", "2" } }, second[] = { { "x", NULL }, { "y", "3" } };
	struct dtss_cluster view;

	b->store->down = 1;
	ck_assert_int_eq(dtss_node_settings(b->node, first, 2), 0);
	peers_pass(&p, 2000);
	b->store->down = 0;
	peers_pass(&p, 1200);
	ck_assert_uint_eq(view_of(a, NULL).setting_count, 2);
	ck_assert_int_eq(dtss_node_settings(a->node, second, 2), 0);
	peers_pass(&p, 3000); /* The standby does not send its own again. */
	view = view_of(b, NULL);
	ck_assert_uint_eq(view.setting_count, 1);
	ck_assert_str_eq(view.settings[0].name, "y");
	ck_assert_str_eq(view.settings[0].value, "3");
}
END_TEST

START_TEST(bad_settings_are_rejected)
{
	static char names[DTSS_SETTINGS_MAX][12], value[DTSS_SETTING_LEN_MAX + 2];
	const struct dtss_setting twice[] = { { "x", "1" }, { "x", "2" } }, nameless = { "", "1" },
				  big = { "x", value };
	struct dtss_setting all[DTSS_SETTINGS_MAX];
	struct dtss_cluster view;
	struct dtss_node *alone;

	memset(value, 'v', sizeof value - 1);
	ck_assert_int_eq(dtss_node_settings(a->node, twice, 2), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_node_settings(a->node, &nameless, 1), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_node_settings(a->node, &big, 1), DTSS_E_TOO_BIG);
	for (int i = 0; i < DTSS_SETTINGS_MAX; i++) {
		(void)snprintf(names[i], sizeof names[i], "%d", i);
		all[i] = (struct dtss_setting){ names[i], "v" };
	}
	ck_assert_int_eq(dtss_node_settings(a->node, all, DTSS_SETTINGS_MAX), 0);
	peers_pass(&p, 0);
	ck_assert_int_eq(dtss_node_settings(a->node, twice, 1), DTSS_E_TOO_BIG);

	ck_assert_int_eq(dtss_node_open(&alone, NULL, peers_now(&p)), 0);
	ck_assert_int_eq(dtss_node_settings(alone, twice, 1), DTSS_E_UNSUPPORTED);
	ck_assert_int_eq(dtss_node_cluster(alone, &view, NULL), DTSS_E_UNSUPPORTED);
	dtss_node_close(alone);
}
END_TEST

START_TEST(the_program_sees_the_settings_before_the_first_load)
{
	struct peer *c = peers_open(&p, 2);

	ck_assert_int_eq(dtss_node_step(c->node, peers_now(&p)), 0);
	ck_assert_uint_eq(view_of(c, NULL).member_count, 3);
	ck_assert_uint_eq(c->store->counts[DTSS_STORE_LOAD], 0);
	peers_pass(&p, 0);
	ck_assert_uint_eq(peer_info(c).state, DTSS_NODE_STANDBY);
}
END_TEST

START_TEST(only_a_different_configuration_is_loaded_again)
{
	struct dtss_config same = { .size = sizeof same, .lease_ms = DTSS_LEASE_MS_DEFAULT };
	struct dtss_config bad = { .size = sizeof bad, .placement = 99 },
			   small = { .size = sizeof small, .tasks_max = 40 };

	ck_assert_int_eq(dtss_node_reconfigure(a->node, peers_now(&p), &same), 0);
	ck_assert_int_eq(dtss_node_reconfigure(a->node, peers_now(&p), &bad), DTSS_E_INVALID);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_LEADING);
	ck_assert_int_eq(dtss_node_reconfigure(b->node, peers_now(&p), &small), 0);
	peers_close(a);
	(void)peers_until_leading(&p, b, 200);
	ck_assert_int_eq(peer_submit(&p, b, "more", NULL), DTSS_E_FULL);
	ck_assert_int_eq(dtss_node_reconfigure(b->node, peers_now(&p), NULL), 0);
	(void)peers_until_leading(&p, b, 200);
	ck_assert_int_eq(peer_submit(&p, b, "more", NULL), 0);
	ck_assert_uint_eq(b->store->snapshots, 3);
}
END_TEST

START_TEST(a_fork_of_the_store_makes_a_standby_load_again_and_testify)
{
	uint64_t seq = dtss_node_stored(a->node);

	peers_pass(&p, 1000);
	peers_close(a);
	b->store->hold = DTSS_STORE_LEAD;
	p.server.ms += 200;
	ck_assert_int_eq(dtss_node_step(b->node, peers_now(&p)), 0);
	ck_assert_uint_eq(b->store->seen_epoch, 1);
	ck_assert_uint_eq(b->store->seen_seq, seq);
	p.server.cluster.fork_epoch = 2; /* as that LEAD would record it */
	p.server.cluster.fork_seq = seq - 3;
	b->store->hold = 0;
	(void)peers_until_leading(&p, b, 200);
	ck_assert_uint_eq(b->store->snapshots, 2);
	ck_assert_uint_eq(peer_info(b).epoch, 2);
	ck_assert_uint_eq(p.server.cluster.lost, 3);
}
END_TEST

START_TEST(a_standby_reports_a_batch_that_it_had_no_memory_to_apply)
{
	peers_pass(&p, 1000);
	b->mem.fail_at = b->mem.count + 1;
	b->mem.fail_on = 1;
	peer_fill(&p, a, 40, 41);
	peers_pass(&p, 3000);
	ck_assert_uint_eq(view_of(a, NULL).members[1].seq, dtss_node_stored(a->node));
}
END_TEST

static void heartbeat(uint64_t fence_seen)
{
	struct dtss_heartbeat hb = { .size = sizeof hb, .name = "w", .fence_seen = fence_seen };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &hb };

	hb.kind = DTSS_WORKER_PLACEMENT;
	ck_assert_int_eq(dtss_node_request(a->node, peers_now(&p), &request), 0);
	peers_pass(&p, 1000);
}

START_TEST(a_fencing_token_from_the_lost_log_proves_the_loss)
{
	p.server.cluster.fork_epoch = 1000000;
	p.server.cluster.fork_seq = 5000;
	p.server.cluster.fork_fence = 7;
	peers_pass(&p, 1000);
	heartbeat(7);
	heartbeat(1000001);
	ck_assert_uint_eq(p.server.cluster.lost, 0);
	heartbeat(8);
	ck_assert_uint_eq(p.server.cluster.lost, 1);
}
END_TEST

START_TEST(open_reports_a_final_error_and_retries_any_other)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .message_cap = 64 };
	struct common_store *store = common_store_open(&p.server);
	struct dtss_cluster view;
	struct dtss_node *node;
	char message[64] = "";

	store->fail[DTSS_STORE_MEMBER] = DTSS_E_INVALID;
	cfg.store = &store->base;
	cfg.message = message;
	ck_assert_int_eq(dtss_node_open(&node, &cfg, peers_now(&p)), DTSS_E_INVALID);
	ck_assert_str_eq(message, "wrong password");

	cfg.store = &common_store_open(&p.server)->base;
	cfg.lead_ms = DTSS_LEAD_MS_MIN - 1;
	ck_assert_int_eq(dtss_node_open(&node, &cfg, peers_now(&p)), DTSS_E_INVALID);

	store = common_store_open(&p.server);
	store->down = 1;
	cfg.store = &store->base;
	cfg.lead_ms = 0;
	ck_assert_int_eq(dtss_node_open(&node, &cfg, peers_now(&p)), 0);
	ck_assert_int_eq(dtss_node_cluster(node, &view, NULL), DTSS_E_AGAIN);
	store->down = 0;
	p.server.ms += 200;
	ck_assert_int_eq(dtss_node_step(node, peers_now(&p)), 0);
	ck_assert_int_eq(dtss_node_cluster(node, &view, NULL), 0);
	dtss_node_close(node);
}
END_TEST

/* The store measures ages on its own clock. After that was set back, every entry is as fresh as the newest. */
START_TEST(a_dead_member_ages_although_the_clock_of_the_store_was_set_back)
{
	b->frozen = 1;
	for (int i = 0; i < 100; i++) {
		p.server.registered_ms[1] = p.server.ms;
		peers_pass(&p, 100);
	}
	ck_assert_uint_ge(view_of(a, NULL).members[1].age_ms, 8000);
}
END_TEST

/* Adds a third member, and gives b a clock that is wrong by that much. */
static struct peer *skew_standby(int64_t seconds)
{
	struct peer *c = peers_start(&p, 2);

	b->ahead_s = seconds;
	peers_pass(&p, 3000);
	return c;
}

static int64_t skew_of(size_t member)
{
	const struct dtss_cluster view = view_of(a, NULL);
	int64_t seconds;

	ck_assert_int_eq(dtss_cluster_skew(&view, &view.members[member], &seconds), 1);
	return seconds;
}

START_TEST(a_member_with_a_wrong_clock_lets_another_lead)
{
	const int64_t seconds = _i % 2 ? 600 : -600;
	struct peer *c = skew_standby(seconds);

	ck_assert(skew_of(0) == 0 && skew_of(1) == seconds && skew_of(2) == 0);
	if (_i / 2)
		peers_close(a);
	a->frozen = 1;
	c->store->fail[DTSS_STORE_LEAD] = DTSS_E_AGAIN; /* Without the rule, b would win. */
	peers_pass(&p, _i / 2 ? 2000 : DTSS_LEAD_MS_DEFAULT + 2000);
	c->store->fail[DTSS_STORE_LEAD] = 0;
	(void)peers_until_leading(&p, c, 200);
}
END_TEST

START_TEST(a_member_with_a_wrong_clock_leads_if_no_other_can)
{
	struct peer *c = skew_standby(600);

	if (_i)
		c->store->fail[DTSS_STORE_LEAD] = DTSS_E_AGAIN;
	else
		peers_close(c);
	peers_close(a);
	(void)peers_until_leading(&p, b, _i ? DTSS_LEAD_MS_DEFAULT + 6000 : 4500);
}
END_TEST

START_TEST(a_leader_resigns_once_most_others_disagree_with_its_clock)
{
	const uint64_t epoch = peer_info(a).epoch;

	a->ahead_s = 600;
	peers_pass(&p, 20000);
	ck_assert_uint_eq(peer_info(a).epoch, epoch); /* Of two members, either may be right. */
	ck_assert(skew_of(0) == 600 && skew_of(1) == -600);
	(void)peers_start(&p, 2);
	peers_pass(&p, 6000);
	ck_assert_uint_eq(peer_info(a).state, DTSS_NODE_STANDBY);
	ck_assert_uint_eq(view_of(a, NULL).epoch, epoch + 1);
}
END_TEST

/* The entry of a's dead predecessor agrees with the clocks of a and b, which disagree with each other. */
START_TEST(one_clock_between_two_others_does_not_delay_a_failover)
{
	const uint64_t epoch = peer_info(a).epoch;
	struct peer *c = peers_start(&p, 2);

	a->ahead_s = 4;
	b->ahead_s = 8;
	c->ahead_s = 600;
	peers_pass(&p, 3000);
	a->store->down = 1;
	peers_close(a);
	a = peers_open(&p, 0);
	a->ahead_s = 0;
	peers_pass(&p, DTSS_LEAD_MS_DEFAULT + 2000);
	ck_assert_uint_eq(view_of(b, NULL).member_count, 4);
	ck_assert_uint_eq(view_of(b, NULL).epoch, epoch + 1);
	ck_assert_uint_eq(peer_info(c).state, DTSS_NODE_STANDBY);
}
END_TEST

START_TEST(a_member_of_the_last_release_has_no_known_clock)
{
	const struct dtss_member members[] = { { .reserved = 0 }, { .reserved = 1700000000 } };
	const struct dtss_cluster view = { .members = members, .member_count = 2 };
	int64_t seconds;

	ck_assert_int_eq(dtss_cluster_skew(&view, &members[0], &seconds), 0);
	ck_assert_int_eq(dtss_cluster_skew(&view, &members[1], &seconds), 0);
}
END_TEST

Suite *suite_unit_node_member(void)
{
	Suite *suite = suite_create("node_member");
	TCase *tc = tcase_create("node_member");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_set_timeout(tc, 60);
	tcase_add_test(tc, members_with_one_name_get_different_holders);
	tcase_add_test(tc, a_standby_reports_its_lag);
	tcase_add_test(tc, a_member_that_leaves_removes_only_its_silent_predecessor);
	tcase_add_test(tc, a_dead_member_ages_although_the_clock_of_the_store_was_set_back);
	tcase_add_test(tc, a_leader_resigns_once_most_others_disagree_with_its_clock);
	tcase_add_test(tc, one_clock_between_two_others_does_not_delay_a_failover);
	tcase_add_test(tc, a_member_of_the_last_release_has_no_known_clock);
	tcase_add_loop_test(tc, a_member_with_a_wrong_clock_lets_another_lead, 0, 4);
	tcase_add_loop_test(tc, a_member_with_a_wrong_clock_leads_if_no_other_can, 0, 2);
	tcase_add_test(tc, settings_are_sent_until_the_store_has_them);
	tcase_add_test(tc, bad_settings_are_rejected);
	tcase_add_test(tc, the_program_sees_the_settings_before_the_first_load);
	tcase_add_test(tc, only_a_different_configuration_is_loaded_again);
	tcase_add_test(tc, a_fork_of_the_store_makes_a_standby_load_again_and_testify);
	tcase_add_test(tc, a_standby_reports_a_batch_that_it_had_no_memory_to_apply);
	tcase_add_test(tc, a_fencing_token_from_the_lost_log_proves_the_loss);
	tcase_add_test(tc, open_reports_a_final_error_and_retries_any_other);
	suite_add_tcase(suite, tc);
	return suite;
}
