/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>
#include "support/store/store_kit.h"

Suite *suite_sim_shared_store(void);

#define BIT(fault) (UINT64_C(1) << DTSS_SIM_FAULT_##fault)
#define SEEDS (kit_is_thorough() ? 40 : 10)
#define SEEDS_MAX 1000
#define LOSS_SEEDS 100
#define FAILOVER_SEEDS 300

/* Each scenario enables only its own faults. It must come to the situation that the probe describes. */
static const struct {
	uint64_t faults;
	const char *probe;
} scenarios[] = {
	/* S1, S19: a commit arrives late. */
	{ BIT(STORE_RESET) | BIT(COMMIT_HANG), "a commit reached a shared store after its sender had given up" },
	/* L3, S20: loading takes longer than the term. */
	{ BIT(LOAD_SLOW) | BIT(COMPACTED) | BIT(STORE_SLOW),
	  "a standby had to load again because the log was trimmed" },
	/* S36, X6: the store is down for longer than a lease. */
	{ BIT(OUTAGE) | BIT(REPLACE), "an attempt outlived its lease because every member denied being the leader" },
	/* S7: a former leader writes nothing. */
	{ BIT(FAILOVER) | BIT(STORE_RESET), "a shared store rejected log bytes from a former leader" },
	/* S37, S38: a lagging replica is promoted. */
	{ BIT(PROMOTE) | BIT(FAILOVER), "a scheduler proved that a promotion had lost batches" },
	{ BIT(PROMOTE) | BIT(FAILOVER), "an operator resumed a cluster that had paused after a loss" },
	/* S39, S40, S41: owners, tokens and the audit log survive failovers. */
	{ BIT(FAILOVER) | BIT(COMMIT_HANG), "tokens were listed after a revocation" },
	{ BIT(FAILOVER) | BIT(COMMIT_HANG), "a session was looked up after its sign-out" },
	/* S74: a scheduler of an earlier release has crashed just before the start. */
	{ BIT(FAILOVER), "a leader wrote beside a member of the last release" },
	{ BIT(FAILOVER), "a scheduler led after a member that was too old had fallen silent" },
};

static uint64_t probe_hits(const struct dtss_sim *sim, const char *wanted)
{
	const char *text;
	uint64_t hits;

	for (uint32_t i = 0; (text = dtss_sim_probe(sim, i, &hits)) != NULL; i++)
		if (strcmp(text, wanted) == 0)
			return hits;
	ck_abort_msg("there is no probe \"%s\"", wanted);
	return 0;
}

START_TEST(a_cluster_keeps_its_guarantees)
{
	struct dtss_sim_config cfg = { .size = sizeof cfg, .flags = DTSS_SIM_SHARED };
	struct dtss_sim_result result = { .size = sizeof result };
	uint64_t hits = 0;

	cfg.faults_off = ~scenarios[_i].faults;
	for (cfg.seed = 1; cfg.seed <= SEEDS || hits == 0; cfg.seed++) {
		struct dtss_sim *sim;

		ck_assert_msg(cfg.seed < SEEDS_MAX, "never: %s", scenarios[_i].probe);
		ck_assert_int_eq(dtss_sim_create(&sim, &cfg, NULL), 0);
		ck_assert_int_ge(dtss_sim_run(sim), 0);
		dtss_sim_result(sim, &result);
		ck_assert_msg(!result.violation, "seed %d: %s: %s", (int)cfg.seed, result.violation, result.text);
		ck_assert_uint_eq(result.schedulers, 3);
		hits += probe_hits(sim, scenarios[_i].probe);
		dtss_sim_destroy(sim);
	}
}
END_TEST

/*
 * S60: other faults rarely leave an attempt of the lost history running until the next leader could assign a task. The second
 * run adds failovers, and marks a silent worker offline long before its lease ends, as with extended leases.
 */
START_TEST(a_leader_waits_for_its_agents_after_a_loss)
{
	struct dtss_sim_config cfg = { .size = sizeof cfg, .flags = DTSS_SIM_SHARED, .faults_off = ~BIT(PROMOTE) };
	const struct dtss_config sched = { .size = sizeof sched, .suspicious_ms = 4000, .offline_ms = 5000 };
	struct dtss_sim_result result = { .size = sizeof result };

	if (_i == 1) {
		cfg.faults_off &= ~BIT(FAILOVER);
		cfg.sched = &sched;
	}
	for (cfg.seed = 1; cfg.seed <= (_i == 1 ? FAILOVER_SEEDS : LOSS_SEEDS); cfg.seed++) {
		struct dtss_sim *sim;

		ck_assert_int_eq(dtss_sim_create(&sim, &cfg, NULL), 0);
		ck_assert_int_ge(dtss_sim_run(sim), 0);
		dtss_sim_result(sim, &result);
		ck_assert_msg(!result.violation, "seed %d: %s: %s", (int)cfg.seed, result.violation, result.text);
		dtss_sim_destroy(sim);
	}
}
END_TEST

/* S38: with this seed, a loss is proven just after a new leader has read its view, so it sees the new identity first. */
START_TEST(a_leader_pauses_for_a_loss_that_is_newer_than_its_view)
{
	const struct dtss_sim_config cfg = { .size = sizeof cfg, .seed = 673863424 };
	struct dtss_sim_result result = { .size = sizeof result };
	struct dtss_sim *sim;

	ck_assert_int_eq(dtss_sim_create(&sim, &cfg, NULL), 0);
	ck_assert_int_ge(dtss_sim_run(sim), 0);
	dtss_sim_result(sim, &result);
	ck_assert_msg(!result.violation, "%s: %s", result.violation, result.text);
	dtss_sim_destroy(sim);
}
END_TEST

static int open_memory(void *ctx, int fresh, struct dtss_store **ret_store)
{
	(void)ctx;
	(void)fresh;
	return dtss_memory_open(ret_store, NULL);
}

START_TEST(a_store_under_test_cannot_be_shared)
{
	struct dtss_sim_config cfg = { .size = sizeof cfg, .flags = DTSS_SIM_SHARED, .store_open = open_memory };
	struct dtss_sim *sim;

	ck_assert_int_eq(dtss_sim_create(&sim, &cfg, NULL), DTSS_E_INVALID);
}
END_TEST

Suite *suite_sim_shared_store(void)
{
	Suite *suite = suite_create("sim_shared_store");
	TCase *seeds = tcase_create("seeds");

	tcase_set_timeout(seeds, 120);
	tcase_add_loop_test(seeds, a_cluster_keeps_its_guarantees, 0, (int)(sizeof scenarios / sizeof *scenarios));
	tcase_add_loop_test(seeds, a_leader_waits_for_its_agents_after_a_loss, 0, 2);
	tcase_add_test(seeds, a_leader_pauses_for_a_loss_that_is_newer_than_its_view);
	tcase_add_test(seeds, a_store_under_test_cannot_be_shared);
	suite_add_tcase(suite, seeds);
	return suite;
}
