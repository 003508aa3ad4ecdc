/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "sim/sim.h"

/* S76, S77, S78, S79, S80, S81, S83: simulated durable jobs keep these invariants, in all the situations that test them. */
Suite *suite_unit_sim_durable(void);

#define SEEDS 150

START_TEST(durable_jobs_reach_every_situation_without_a_violation)
{
	const struct dtss_sim_config cfg = { .size = sizeof cfg, .faults_off = UINT64_MAX, .tasks_max = 1 };
	uint64_t reached[SIM_PROBES] = { 0 };

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct sim *s = sim_new(&cfg, dtss_mem_libc());

		ck_assert_ptr_nonnull(s);
		choice_seed(&s->choice, seed);
		ck_assert_int_eq(sim_go(s), 0);
		ck_assert_msg(!s->violation.id, "seed %d: %s: %s", (int)seed, s->violation.id, s->violation.text);
		for (uint32_t probe = 0; probe < SIM_PROBES; probe++)
			reached[probe] += s->probes[probe];
		sim_free(s);
	}
#define X(probe, text) ck_assert_msg(reached[probe] > 0, "never reached: %s", text);
	SIM_PROBE_DURABLE_MAP(X)
#undef X
}
END_TEST

Suite *suite_unit_sim_durable(void)
{
	Suite *suite = suite_create("unit/sim_durable");
	TCase *t = tcase_create("durable");

	tcase_set_timeout(t, 120);
	tcase_add_test(t, durable_jobs_reach_every_situation_without_a_violation);
	suite_add_tcase(suite, t);
	return suite;
}
