/* SPDX-License-Identifier: MIT */
/* Event streams, dtss events and dtss top. The scenarios are in scenarios.py. */
#include <stdio.h>
#include <stdlib.h>
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_events(void);

static const char *const scenarios[] = {
	"filters_select_the_same_events_in_both_forms",
	"a_stream_resumes_after_a_restart",
	"a_gap_is_reported",
	"a_restored_store_is_reported",
	"bad_requests_are_rejected",
	"changes_are_coalesced",
	"a_slow_reader_is_told_and_delays_nobody",
	"the_number_of_streams_is_limited",
#ifdef WITH_GNUTLS
	"a_principal_gets_only_its_events",
#endif
	"dtss_events_prints_the_latest_events",
	"dtss_events_follows_across_a_restart",
	"dtss_events_reports_a_gap",
	"dtss_events_skips_nothing_after_a_restore",
	"dtss_top_shows_queues_and_workers",
};

static void run(const char *scenario)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/events/scenarios.py %s",
		       scenario);
	outside_ok(command, "");
}

START_TEST(the_scenario_passes)
{
	run(scenarios[_i]);
}
END_TEST

START_TEST(readers_resume_after_a_failover)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	run("readers_resume_after_a_failover");
}
END_TEST

Suite *suite_story_events(void)
{
	Suite *s = suite_create("story/events");
	TCase *tc = tcase_create("events");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	if (postgres_available())
		tcase_add_test(tc, readers_resume_after_a_failover);
	suite_add_tcase(s, tc);
	return s;
}
