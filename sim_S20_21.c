/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>

Suite *suite_sim_S20_21(void);

START_TEST(S20_is_kept)
{
	struct dtss_sim_config cfg = { .size = sizeof cfg };
	struct dtss_sim_result result = { .size = sizeof result };
	struct dtss_sim *sim;

	cfg.seed = 21;
	ck_assert_int_eq(dtss_sim_create(&sim, &cfg, NULL), 0);
	ck_assert_int_ge(dtss_sim_run(sim), 0);
	dtss_sim_result(sim, &result);
	ck_assert_msg(!result.violation, "%s: %s", result.violation, result.text);
	dtss_sim_destroy(sim);
}
END_TEST

Suite *suite_sim_S20_21(void)
{
	Suite *suite = suite_create("sim_S20_21");
	TCase *replay = tcase_create("replay");

	tcase_add_test(replay, S20_is_kept);
	suite_add_tcase(suite, replay);
	return suite;
}
