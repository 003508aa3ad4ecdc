/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "sim/sim.h"

/*
 * A thousand clusters, each with faults of its own. What must hold is judged under its identifier: S1, S2, S3, S4, S5, S6,
 * S7, S8, S9, S10, S11, S12, S13, S14, S15, S18, S19, S20, S21, S22, S23, S24, S25, S26, X2, X3, X6, X8, L1, L2, L3, L4, L5,
 * L7, P9 and P10, by what is seen from outside, and at times by dtss_sched_check() too. Rare situations must have come up.
 * DTSS_SEED=N runs that one alone, DTSS_SEEDS=N so many.
 */
#define SEEDS 1000

static struct sim_counts sum;
static uint64_t probes[SIM_PROBES];

static void add_counts(const struct sim_counts *counts)
{
	uint64_t *to = (uint64_t *)&sum;
	const uint64_t *from = (const uint64_t *)counts;
	size_t i;

	for (i = 0; i < sizeof sum / sizeof *to; i++)
		to[i] += from[i];
}

/* 1: a promise was not kept. */
static int run(uint64_t seed, struct sim_violation *ret_violation, struct sim_counts *ret_counts)
{
	struct dtss_sim_config cfg = { .size = sizeof cfg, .seed = seed };
	struct sim *s = sim_new(&cfg, dtss_mem_libc());
	int violated;
	size_t i;

	ck_assert_ptr_nonnull(s);
	choice_seed(&s->choice, seed);
	ck_assert_int_eq(sim_go(s), 0);
	*ret_violation = s->violation;
	*ret_counts = s->counts;
	for (i = 0; i < SIM_PROBES; i++)
		probes[i] += s->probes[i];
	violated = s->violation.id != NULL;
	sim_free(s);
	return violated;
}

static void run_seed(uint64_t seed)
{
	struct sim_violation violation;
	struct sim_counts counts;

	ck_assert_msg(run(seed, &violation, &counts) == 0, "DTSS_SEED=%llu to reproduce: %s: %s",
		      (unsigned long long)seed, violation.id, violation.text);
	add_counts(&counts);
}

static uint64_t from_environment(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);

	return text ? strtoull(text, NULL, 10) : otherwise;
}

/* Of the rare situations those that nothing may be released without. */
static const uint32_t must[] = {
	SIM_PROBE_STALE_REPORT,
	SIM_PROBE_STALE_SUCCESS,
	SIM_PROBE_LATE_SUCCESS,
	SIM_PROBE_LOST_STILL_RUNS,
	SIM_PROBE_LOST_BY_INCARNATION,
	SIM_PROBE_LOST_RUNNING,
	SIM_PROBE_UNLISTED,
	SIM_PROBE_NEVER_CONFIRMED,
	SIM_PROBE_ASSIGNED_AGAIN,
	SIM_PROBE_CANCEL_RUNNING,
	SIM_PROBE_CANCEL_LEASED,
	SIM_PROBE_SUCCESS_AFTER_CANCEL,
	SIM_PROBE_STOPPING_LOST,
	SIM_PROBE_QUARANTINED,
	SIM_PROBE_ATTEMPTS_USED,
	SIM_PROBE_SKIPPED_CASCADE,
	SIM_PROBE_FAN_IN_READY,
	SIM_PROBE_EXPIRED,
	SIM_PROBE_BACKOFF_OVER_LEADERS,
	SIM_PROBE_RULE_IGNORE,
	SIM_PROBE_RULE_QUARANTINE,
	SIM_PROBE_KEY_KNOWN_HISTORY,
	SIM_PROBE_KEY_EXPIRED,
	SIM_PROBE_KEY_PUSHED_OUT,
	SIM_PROBE_KEY_USED_AGAIN,
	SIM_PROBE_UNIQUE_KNOWN,
	SIM_PROBE_UNIQUE_BYPASSED,
	SIM_PROBE_UNIQUE_RETRIED,
	SIM_PROBE_CONFLICT,
	SIM_PROBE_GROUP_KNOWN,
	SIM_PROBE_QUEUE_FULL,
	SIM_PROBE_DRAINED_BUSY,
	SIM_PROBE_GRANT_BESIDE_STOPPING,
	SIM_PROBE_PLACED_AMONG_SEVERAL,
	SIM_PROBE_GRANT_PACK,
	SIM_PROBE_GRANT_ROUND_ROBIN,
	SIM_PROBE_LIST_UNDER_INSERTS,
	SIM_PROBE_LOG_FENCED,
	SIM_PROBE_LOG_READ,
	SIM_PROBE_LEAD_OVER_COMMIT,
	SIM_PROBE_DEPOSED_REFUSED,
	SIM_PROBE_OTHER_LEADER,
	SIM_PROBE_LEAD_RESIGNED,
	SIM_PROBE_LEAD_OF_DEAD_OVER,
	SIM_PROBE_LEAD_WITH_STOPPING,
	SIM_PROBE_BATCH_OF_DEAD,
	SIM_PROBE_BATCH_OF_PAUSED,
	SIM_PROBE_POWER_TORN,
	SIM_PROBE_POWER_KEPT,
	SIM_PROBE_COMMIT_UNKNOWN,
	SIM_PROBE_WALL_JUMPED,
	SIM_PROBE_ANSWER_UNKNOWN,
	SIM_PROBE_RETRY_HISTORY,
	SIM_PROBE_TIMEOUT_PASSED,
	SIM_PROBE_TIMEOUT_IGNORED,
	SIM_PROBE_TIMEOUT_SUCCESS,
	SIM_PROBE_FENCED_SUCCESS,
	SIM_PROBE_ASSIGNED_BESIDE_STOPPING,
	SIM_PROBE_STOP_UNHEARD,
	SIM_PROBE_RUN_TURN, /* S43, L9 */
	SIM_PROBE_PAUSED_BY_ARRAY,
	SIM_PROBE_INDEX_EXPIRED,
	SIM_PROBE_PRUNED,
	SIM_PROBE_RUN_PRUNED,
	SIM_PROBE_SUBMIT_PARKED,
	SIM_PROBE_SUBMIT_NO_ROOM,
	SIM_PROBE_BACKLOG_FULL,
	SIM_PROBE_RUN_REMOVED, /* S42, S45 */
	SIM_PROBE_RERUN,       /* S44 */
	SIM_PROBE_RERUN_REMOVED,
	SIM_PROBE_RERUN_MANY,
	SIM_PROBE_MARKED,
	SIM_PROBE_CONDITION_PASSED, /* S46 */
	SIM_PROBE_LEFT_OUT,
	SIM_PROBE_JOINED,
	SIM_PROBE_FAILURE_ALLOWED,
	SIM_PROBE_SENSOR_GAVE_UP,
	SIM_PROBE_ITEMS, /* S47 */
	SIM_PROBE_ITEMS_NONE,
	SIM_PROBE_RUN_GIVEN_UP,      /* S48 */
	SIM_PROBE_PREFETCH_RECALLED, /* S53 */
	SIM_PROBE_PREFETCH_RETURNED,
	SIM_PROBE_PREFETCH_WIDENED,
	SIM_PROBE_OLD_LEADER_ASSIGNS, /* S73 */
	SIM_PROBE_OLD_LEADER_SERVES,
};

START_TEST(clusters_with_faults_keep_their_promises)
{
	uint64_t seed = from_environment("DTSS_SEED", 0), seeds = from_environment("DTSS_SEEDS", SEEDS);
	size_t i, hit = 0;

	if (seed) {
		run_seed(seed);
		return;
	}
	for (seed = 1; seed <= seeds; seed++)
		run_seed(seed);
	if (seeds < SEEDS)
		return;
	/* runs in which nothing happened prove nothing */
	for (i = 0; i < sizeof must / sizeof *must; i++) {
		while (probes[must[i]] == 0 && seed <= 3 * seeds) /* Some occur only once in several hundred seeds. */
			run_seed(seed++);
		ck_assert_msg(probes[must[i]] > 0, "never: %s", sim_probe_text(must[i]));
	}
	for (i = 0; i < SIM_PROBES; i++)
		hit += probes[i] > 0;
	ck_assert_uint_ge(hit, SIM_PROBES * 9 / 10);
	ck_assert_uint_gt(sum.node_crashes, seeds);
	ck_assert_uint_gt(sum.agent_crashes, seeds);
	ck_assert_uint_gt(sum.pauses, 0);
	ck_assert_uint_gt(sum.lost_messages, 0);
	ck_assert_uint_gt(sum.doubled_messages, 0);
	ck_assert_uint_gt(sum.power_cuts, 0);
	ck_assert_uint_gt(sum.commits_nospc, 0);
	ck_assert_uint_gt(sum.happenings, 1000 * seeds);
	ck_assert_uint_gt(sum.completed, seeds);
}
END_TEST

/* S13: within one batch, a worker offers its slots, gets a task, and withdraws them from a scheduler that is too old. */
START_TEST(a_worker_may_withdraw_its_slots_in_the_batch_of_a_grant)
{
	run_seed(135687917);
}
END_TEST

START_TEST(a_rerun_tells_two_tasks_of_one_job_apart)
{
	run_seed(171195803);
}
END_TEST

/* L2: a worker repeats its stop deadline to a new leader, whose stored one is less than a second later. */
START_TEST(a_new_leader_may_keep_a_stored_stop_deadline)
{
	run_seed(734548644);
}
END_TEST

/* S70: there is no memory for the barrier of a bulk request. */
START_TEST(a_bulk_request_fails_without_memory_for_its_barrier)
{
	run_seed(20088753);
}
END_TEST

/* S18: a backoff begins and ends within one batch, and the next leader holds and releases its task. */
START_TEST(a_backoff_that_ended_before_its_commit_stays_over)
{
	run_seed(825781390);
}
END_TEST

/* S22, S46: the dependencies of a retry leave it out, but its cancelled predecessor is still stopping. */
START_TEST(a_retry_is_left_out_only_after_its_predecessor_has_stopped)
{
	run_seed(59218994);
}
END_TEST

/* S21: the time limit of a waiting task changes while the request that marks it as succeeded reads the store. */
START_TEST(a_mark_has_the_latest_time_limit)
{
	run_seed(352273918);
}
END_TEST

/* S67: two items are retried as one array, and the one that another array follows fails again. */
START_TEST(a_partly_successful_retry_makes_a_following_array_stale)
{
	run_seed(1387);
}
END_TEST

/* S67: a run is read while the rerun of the run that it has waited for is being committed. */
START_TEST(a_rerun_in_flight_does_not_hide_an_earlier_success)
{
	run_seed(95365546);
}
END_TEST

/* S67: an index is retried while its array is unfinished. */
START_TEST(an_early_retry_of_an_index_does_not_hide_its_success)
{
	run_seed(365424968);
}
END_TEST

static int is_chained(uint64_t seed)
{
	const struct dtss_sim_config cfg = { .size = sizeof cfg, .seed = seed };
	struct sim *s = sim_new(&cfg, dtss_mem_libc());
	int is_one;

	ck_assert_ptr_nonnull(s);
	choice_seed(&s->choice, seed);
	draw_all(s);
	is_one = draw_is_chained(s);
	sim_free(s);
	return is_one;
}

/* S67. Other seeds hardly ever get this far, so they are passed over. */
START_TEST(staleness_follows_a_chain_of_waits)
{
	static const uint32_t wanted[] = { SIM_PROBE_STALE_WAIT, SIM_PROBE_STALE_CHAIN, SIM_PROBE_STALE_MARK,
					   SIM_PROBE_RERUN_UPSTREAM };
	uint64_t seed = 1;

	for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
		for (; probes[wanted[i]] == 0 && seed <= 10 * SEEDS; seed++)
			if (is_chained(seed))
				run_seed(seed);
		ck_assert_msg(probes[wanted[i]] > 0, "never: %s", sim_probe_text(wanted[i]));
	}
}
END_TEST

START_TEST(a_seed_is_a_run)
{
	uint64_t before[SIM_PROBES], after[SIM_PROBES];
	struct sim_violation none;
	struct sim_counts once, again;
	size_t i;

	memset(probes, 0, sizeof probes);
	ck_assert_int_eq(run(7, &none, &once), 0);
	memcpy(before, probes, sizeof probes);
	ck_assert_int_eq(run(7, &none, &again), 0);
	for (i = 0; i < SIM_PROBES; i++)
		after[i] = probes[i] - before[i];
	ck_assert_mem_eq(&once, &again, sizeof once);
	ck_assert_mem_eq(before, after, sizeof before);
	ck_assert_int_eq(run(8, &none, &again), 0);
	ck_assert(memcmp(&once, &again, sizeof once) != 0);
}
END_TEST

Suite *suite_torture_sim(void);

Suite *suite_torture_sim(void)
{
	Suite *suite = suite_create("torture_sim");
	TCase *clusters = tcase_create("clusters");
	TCase *chains = tcase_create("chains");

	tcase_set_timeout(clusters, 600);
	tcase_add_test(clusters, clusters_with_faults_keep_their_promises);
	tcase_add_test(clusters, a_seed_is_a_run);
	tcase_add_test(clusters, a_rerun_tells_two_tasks_of_one_job_apart);
	tcase_add_test(clusters, a_worker_may_withdraw_its_slots_in_the_batch_of_a_grant);
	tcase_add_test(clusters, a_partly_successful_retry_makes_a_following_array_stale);
	tcase_add_test(clusters, a_new_leader_may_keep_a_stored_stop_deadline);
	tcase_add_test(clusters, a_bulk_request_fails_without_memory_for_its_barrier);
	tcase_add_test(clusters, a_backoff_that_ended_before_its_commit_stays_over);
	tcase_add_test(clusters, a_retry_is_left_out_only_after_its_predecessor_has_stopped);
	tcase_add_test(clusters, a_mark_has_the_latest_time_limit);
	suite_add_tcase(suite, clusters);
	tcase_set_timeout(chains, 600);
	tcase_add_test(chains, staleness_follows_a_chain_of_waits);
	tcase_add_test(chains, a_rerun_in_flight_does_not_hide_an_earlier_success);
	tcase_add_test(chains, an_early_retry_of_an_index_does_not_hide_its_success);
	suite_add_tcase(suite, chains);
	return suite;
}
