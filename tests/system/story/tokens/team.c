/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "support/outside.h"
#include "support/tls.h"

Suite *suite_story_team(void);

/* Functions of team.sh. */
static const char *const scenarios[] = {
	"a_revocation_reports_what_the_name_owns",
	"an_admin_hands_a_schedule_over",
	"a_task_learns_that_its_owner_is_revoked_or_absent",
	"a_submission_defaults_to_the_only_queue",
	"a_child_task_inherits_the_queue",
	"an_admins_task_is_a_submitter",
	"a_task_cannot_borrow_its_owners_rights",
	"an_older_schedule_keeps_its_rights",
	"an_older_task_keeps_its_rights",
	"a_restart_gives_no_task_its_owners_rights",
	"a_rotation_keeps_the_rights_and_overlaps",
	"an_overlap_ends_also_for_open_requests",
	"a_trigger_without_a_watcher_is_reported",
	"on_each_selects_the_workers_of_the_queue",
	"the_audit_trail_names_fields_and_slots",
	"a_restore_keeps_revocations_and_rotations",
	"rejections_are_plain_sentences",
	"teammates_share_an_owner",
	"a_reader_of_the_owner_does_a_dry_run",
	"an_owner_limits_its_tokens",
};

START_TEST(the_scenario_passes)
{
	char command[512], output[4096];
	int status;

	(void)snprintf(command, sizeof command, "sh \"$DTSS_SOURCE/tests/system/story/tokens/team.sh\" %s",
		       scenarios[_i]);
	status = outside_run(output, command);
	ck_assert_msg(status == 0, "%s: %.3000s", scenarios[_i], output);
}
END_TEST

Suite *suite_story_team(void)
{
	Suite *s = suite_create("story/team");
	TCase *tc = tcase_create("team");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	if (tls_available())
		tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
