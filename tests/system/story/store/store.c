/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "support/outside.h"
#include "support/shared.h"

Suite *suite_story_store(void);

/* Functions of scenarios.sh, with their arguments. */
static const char *const scenarios[] = {
	"a_backup_under_load_has_every_acknowledged_task",
	"a_backup_overwrites_nothing_and_leaves_nothing_partial",
	"a_check_changes_nothing",
	"a_damaged_backup_is_refused",
	"damaged_output_is_named",
	"a_restore_refuses_a_store_in_use_and_other_files",
	"a_restore_keeps_the_previous_store_with_its_log",
	"numbers_move_forward_whatever_became_of_the_store",
	"stores_of_earlier_releases_work 0.1.0",
	"stores_of_earlier_releases_work 0.2.0",
	"the_store_of_dtss_up_is_the_default '# no settings'",
	"the_store_of_dtss_up_is_the_default 'store = sqlite:DIR/other.db # a comment'",
	"waiting_commands_notice_a_restore dtss store restore copy",
	"waiting_commands_notice_a_restore restore_by_hand",
	"connected_programs_notice_a_restore cpp",
	"connected_programs_notice_a_restore go",
	"connected_programs_notice_a_restore python",
	"connected_workers_notice_a_restore go",
	"connected_workers_notice_a_restore python",
	"workers_outlive_an_in_memory_store cpp",
	"workers_outlive_an_in_memory_store go",
	"workers_outlive_an_in_memory_store python",
	"a_wait_does_not_follow_a_reused_id cpp",
	"a_wait_does_not_follow_a_reused_id go",
	"a_wait_does_not_follow_a_reused_id python",
	"a_restore_submits_exactly_the_lost_rows_again true",
	"a_restore_submits_exactly_the_lost_rows_again 'rm jobs.db*'",
	"a_restore_submits_exactly_the_lost_rows_again 'echo garbage >jobs.db.outboxes.db'",
	"a_copy_without_a_ledger_gets_the_rest_of_the_stores",
	"undoing_a_restore_brings_the_ledger_back",
	"a_restore_keeps_outboxes_that_were_registered_later",
	"a_trial_restore_takes_no_outbox_from_the_original",
	"a_new_store_holds_the_rows_of_the_old_one --drop 'new newer last'",
	"a_new_store_holds_the_rows_of_the_old_one --accept 'new newer first second last'",
	"a_new_store_does_not_report_the_task_ids_of_the_old_one",
	"a_damaged_ledger_is_not_backed_up",
	"a_removal_does_not_change_a_result",
	"a_removed_retry_is_named",
	"the_next_client_gets_the_new_file 'rm jobs.db' third",
	"the_next_client_gets_the_new_file 'rm jobs.db*' third",
	"the_next_client_gets_the_new_file 'mv jobs.db moved' third",
	"the_next_client_gets_the_new_file 'mv copy jobs.db' 'first third'",
	"the_next_client_gets_the_new_file 'cp copy jobs.db' 'first third'",
	"the_next_client_gets_the_new_file ': >jobs.db' third",
	"a_backup_in_place_of_the_store_must_be_restored",
	"a_renamed_store_can_be_opened_at_once",
	"a_second_name_gets_no_second_scheduler",
	"a_restore_by_sqlite_ends_the_scheduler",
	"a_scheduler_exits_when_its_file_is_removed",
	"a_missing_store_is_not_replaced_silently",
	"a_stale_log_is_not_applied_to_a_backup_that_was_moved_into_place",
	"another_programs_checkpoint_is_harmless",
	"long_paths_work",
	"root_does_not_lock_the_owner_out",
	"a_root_scheduler_serves_the_owner home",
	"a_root_scheduler_serves_the_owner $(printf %0150d 0)",
};

START_TEST(the_scenario_passes)
{
	char command[512], output[4096];
	int status;

	snprintf(command, sizeof command, "sh \"$DTSS_SOURCE/tests/system/story/store/scenarios.sh\" %s",
		 scenarios[_i]);
	status = outside_run(output, command);
	ck_assert_msg(status == 0, "%s: %.3000s", scenarios[_i], output);
}
END_TEST

static struct dtss_work take_one(struct dtss_node *node)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_work work;
	dtss_task_id id;
	int rc;

	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 0);
	while ((rc = dtss_node_take(node, dtss_now(), &work)) == 0)
		ck_assert_int_ge(dtss_node_run(node, 100), 0);
	ck_assert_int_eq(rc, 1);
	return work;
}

START_TEST(a_connected_c_program_fails_until_it_opens_the_store_again)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_node *node = shared_join();
	struct dtss_work work = take_one(node);
	dtss_task_id id;

	ck_assert_int_eq(unlink(shared.path), 0);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), DTSS_E_REPLACED);
	while (dtss_node_run(node, 100) >= 0)
		;
	ck_assert_int_eq(dtss_node_stopping(node, work.fence), 1);
	ck_assert_int_eq(dtss_node_finish(node, dtss_now(), work.fence, NULL), DTSS_E_REPLACED);
	ck_assert_int_eq(dtss_node_take(node, dtss_now(), &work), DTSS_E_REPLACED);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), DTSS_E_REPLACED);
	dtss_node_close(node);
	node = shared_join();
	ck_assert_uint_eq(take_one(node).task.v, 1);
	dtss_node_close(node);
}
END_TEST

START_TEST(a_private_store_acknowledges_nothing_after_its_file_is_removed)
{
	struct dtss_node_config config = { .size = sizeof config };
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_sqlite_summary summary;
	struct dtss_node *node;
	dtss_task_id id;

	ck_assert_int_eq(dtss_sqlite_open(&config.store, shared.path, NULL, 0), 0);
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), 0);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 0);
	ck_assert_int_eq(dtss_sqlite_check(shared.path, &summary, NULL, 0), 0);
	ck_assert_uint_eq(summary.unfinished, 1);
	ck_assert_int_eq(unlink(shared.path), 0);
	ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), DTSS_E_REPLACED);
	dtss_node_close(node);
	ck_assert_int_eq(dtss_sqlite_open(&config.store, shared.path, NULL, 0), 0);
	config.store->ops->close(config.store);
}
END_TEST

Suite *suite_story_store(void)
{
	Suite *s = suite_create("story/store");
	TCase *commands = tcase_create("commands"), *library = tcase_create("library");

	tcase_add_checked_fixture(commands, outside_enter, outside_leave);
	tcase_add_loop_test(commands, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, commands);
	tcase_add_checked_fixture(library, shared_set_up, shared_tear_down);
	tcase_add_test(library, a_connected_c_program_fails_until_it_opens_the_store_again);
	tcase_add_test(library, a_private_store_acknowledges_nothing_after_its_file_is_removed);
	suite_add_tcase(s, library);
	return s;
}
