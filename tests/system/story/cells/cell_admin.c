/* SPDX-License-Identifier: MIT */
/* dtss cell, dtss queue set --cells, and tokens across cells. The scenarios are in admin.py. */
#include <stdlib.h>
#include "support/cell_story.h"
#include "support/postgres.h"

Suite *suite_story_cell_admin(void);

static const char *const scenarios[] = {
	"a_cell_is_added_under_load",
	"unsuitable_cells_are_rejected",
	"mistakes_are_explained",
	"a_queue_moves_and_its_old_cell_is_removed",
	"the_queue_of_a_lost_cell_stays_paused",
	"a_removal_replaces_the_secret",
	"addresses_can_change",
	"differing_settings_are_reported",
#ifdef WITH_GNUTLS
	"tokens_are_valid_in_all_cells",
	"a_token_acts_for_its_owner_in_all_cells",
	"a_denied_signal_names_the_reason",
	"restored_cells_are_accepted_on_request",
	"a_backup_with_an_old_secret_is_accepted",
	"a_restored_cell_fetches_the_revocations",
	"dtss_up_honours_dtss_token",
	"the_manual_grows_one_cell_to_two",
#endif
};

START_TEST(the_scenario_passes)
{
	cell_story("admin.py", scenarios[_i]);
}
END_TEST

START_TEST(the_map_survives_a_failover)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	cell_story("admin.py", "the_map_survives_a_failover");
}
END_TEST

#ifdef WITH_GNUTLS
START_TEST(a_revocation_after_a_postgres_restore_lasts)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1) + setenv("SERVER", pg.dir, 1), 0);
	cell_story("admin.py", "a_revocation_after_a_postgres_restore_lasts");
}
END_TEST
#endif

START_TEST(cell_0_is_accepted_after_an_agent_has_proven_a_loss)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1) + setenv("SERVER", pg.dir, 1), 0);
	cell_story("admin.py", "cell_0_is_accepted_after_an_agent_has_proven_a_loss");
}
END_TEST

START_TEST(later_standbys_are_learned)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1) + setenv("CELL", _i == 0 ? "0" : "1", 1), 0);
	cell_story("admin.py", "later_standbys_are_learned");
}
END_TEST

Suite *suite_story_cell_admin(void)
{
	Suite *s = suite_create("story/cell_admin");
	TCase *tc = cell_story_case(s);

	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	if (postgres_available()) {
		tcase_add_test(tc, the_map_survives_a_failover);
#ifdef WITH_GNUTLS
		tcase_add_test(tc, a_revocation_after_a_postgres_restore_lasts);
#endif
		tcase_add_test(tc, cell_0_is_accepted_after_an_agent_has_proven_a_loss);
		tcase_add_loop_test(tc, later_standbys_are_learned, 0, 2);
	}
	return s;
}
