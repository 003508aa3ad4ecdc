/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_audit(void);

/* Functions of audit.sh. */
static const char *const scenarios[] = {
	"the_actor_without_tokens_is_the_address",
	"the_trail_survives_a_crash_and_a_restore",
	"a_flood_leaves_other_entries_and_is_reported",
	"an_outbox_is_recorded_when_it_is_added_or_removed",
#ifdef WITH_GNUTLS
	"tokens_and_invitations_are_recorded_without_their_text",
	"an_entry_names_the_task_that_acts_for_its_owner",
#endif
	"user_text_stays_text",
};

static void run(const char *scenario)
{
	char command[512], output[4096];
	int status;

	(void)snprintf(command, sizeof command, "sh \"$DTSS_SOURCE/tests/system/story/store/audit.sh\" %s", scenario);
	status = outside_run(output, command);
	ck_assert_msg(status == 0, "%s: %.3000s", scenario, output);
}

START_TEST(the_scenario_passes)
{
	run(scenarios[_i]);
}
END_TEST

START_TEST(the_trail_survives_copies_and_a_failover)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	run("the_trail_survives_copies_and_a_failover");
}
END_TEST

Suite *suite_story_audit(void)
{
	Suite *s = suite_create("story/audit");
	TCase *tc = tcase_create("audit");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	if (postgres_available())
		tcase_add_test(tc, the_trail_survives_copies_and_a_failover);
	suite_add_tcase(s, tc);
	return s;
}
