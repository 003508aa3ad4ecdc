/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>

Suite *suite_sim_L5_89(void);

/* clang-format off */
static const struct dtss_sim_choice choices[] = {
	[57] = { 521582, 1000000 }, [62] = { 1, 8 }, [63] = { 1, 2 }, [107] = { 1, 2 }, [112] = { 1, 2 },
};
/* clang-format on */

START_TEST(L5_is_kept)
{
	struct dtss_sim_config cfg = { .size = sizeof cfg };
	struct dtss_sim_result result = { .size = sizeof result };
	struct dtss_sim *sim;

	cfg.choices = choices;
	cfg.choice_count = sizeof choices / sizeof *choices;
	cfg.faults_off = UINT64_C(0x1ffffffffffff);
	cfg.schedulers_max = 2;
	cfg.workers_max = 2;
	cfg.clients_max = 1;
	cfg.tasks_max = 1;
	ck_assert_int_eq(dtss_sim_create(&sim, &cfg, NULL), 0);
	ck_assert_int_ge(dtss_sim_run(sim), 0);
	dtss_sim_result(sim, &result);
	ck_assert_msg(!result.violation, "%s: %s", result.violation, result.text);
	dtss_sim_destroy(sim);
}
END_TEST

Suite *suite_sim_L5_89(void)
{
	Suite *suite = suite_create("sim_L5_89");
	TCase *replay = tcase_create("replay");

	tcase_add_test(replay, L5_is_kept);
	suite_add_tcase(suite, replay);
	return suite;
}
