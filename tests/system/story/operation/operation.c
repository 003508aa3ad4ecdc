/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "support/outside.h"
#include "support/tls.h"

Suite *suite_story_operation(void);

/* Runs one function of a script in this directory. A script prints nothing unless it fails or lacks a tool. */
static void run_script(const char *script_and_function)
{
	char command[256], output[4096];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/operation/%s",
		 script_and_function);
	ck_assert_msg(outside_run(output, command) == 0, "%s: %.2000s", script_and_function, output);
	if (strncmp(output, "skipped: ", strlen("skipped: ")) == 0)
		fprintf(stderr, "story/operation: %s: %s", script_and_function, output);
}

START_TEST(logs_shows_current_lines_past_the_output_limit)
{
	run_script("commands.py past_the_limit");
}
END_TEST

START_TEST(a_late_follower_neither_stalls_nor_disturbs_run)
{
	run_script("commands.py beside_run");
}
END_TEST

START_TEST(a_follower_accounts_for_every_byte_across_gaps)
{
	run_script("commands.py bursts");
}
END_TEST

START_TEST(following_an_array_covers_every_index)
{
	run_script("commands.py arrays");
}
END_TEST

START_TEST(drain_waits_until_a_timeout_or_an_uncordon)
{
	run_script("commands.py drain");
}
END_TEST

START_TEST(drain_does_not_wait_for_a_task_that_has_moved)
{
	run_script("commands.py drain_with_retry");
}
END_TEST

START_TEST(submit_warns_about_tiny_memory_and_tasks_that_fit_no_worker)
{
	run_script("commands.py warnings");
}
END_TEST

START_TEST(durations_can_be_written_as_hours_minutes_and_seconds)
{
	run_script("commands.py clock_durations");
}
END_TEST

START_TEST(no_command_sends_control_characters_to_the_terminal)
{
	run_script("commands.py escaping");
}
END_TEST

START_TEST(the_nginx_location_of_the_web_ui_passes_large_artifacts)
{
	run_script("proxy.py web_location");
}
END_TEST

START_TEST(nginx_with_its_defaults_streams_output_and_takes_large_files)
{
	run_script("proxy.py defaults");
}
END_TEST

START_TEST(the_idle_timeout_of_nginx_goes_unnoticed)
{
	run_script("proxy.py idle_timeout");
}
END_TEST

START_TEST(the_nginx_block_of_the_manual_works_with_a_private_ca)
{
	run_script("proxy.py manual_block");
}
END_TEST

START_TEST(every_operational_recipe_is_accounted_for)
{
	run_script("recipes.py completeness");
}
END_TEST

START_TEST(the_upgrade_recipe_works_on_a_busy_and_on_an_idle_agent)
{
	run_script("recipes.py upgrade_agent");
}
END_TEST

START_TEST(the_upgrade_recipe_for_dtss_up_keeps_tasks)
{
	run_script("recipes.py upgrade_local");
}
END_TEST

START_TEST(the_downgrade_recipe_keeps_tasks)
{
	run_script("recipes.py downgrade");
}
END_TEST

START_TEST(the_first_examples_of_dtssd_work)
{
	run_script("recipes.py first_steps");
}
END_TEST

START_TEST(the_recipes_for_a_token_and_for_agents_work)
{
	run_script("recipes.py remote_access");
}
END_TEST

START_TEST(dtssd_starts_with_the_example_settings)
{
	run_script("recipes.py settings");
}
END_TEST

START_TEST(the_examples_of_stored_tokens_work)
{
	run_script("recipes.py tokens");
}
END_TEST

START_TEST(the_example_of_a_secret_works)
{
	run_script("recipes.py secrets");
}
END_TEST

START_TEST(prometheus_accepts_the_scrape_configuration)
{
	run_script("recipes.py prometheus");
}
END_TEST

Suite *suite_story_operation(void)
{
	Suite *s = suite_create("story/operation");
	TCase *t = tcase_create("operation");

	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_add_test(t, logs_shows_current_lines_past_the_output_limit);
	tcase_add_test(t, a_late_follower_neither_stalls_nor_disturbs_run);
	tcase_add_test(t, a_follower_accounts_for_every_byte_across_gaps);
	tcase_add_test(t, following_an_array_covers_every_index);
	tcase_add_test(t, drain_waits_until_a_timeout_or_an_uncordon);
	tcase_add_test(t, drain_does_not_wait_for_a_task_that_has_moved);
	tcase_add_test(t, submit_warns_about_tiny_memory_and_tasks_that_fit_no_worker);
	tcase_add_test(t, durations_can_be_written_as_hours_minutes_and_seconds);
	tcase_add_test(t, no_command_sends_control_characters_to_the_terminal);
	tcase_add_test(t, the_nginx_location_of_the_web_ui_passes_large_artifacts);
	tcase_add_test(t, nginx_with_its_defaults_streams_output_and_takes_large_files);
	tcase_add_test(t, the_idle_timeout_of_nginx_goes_unnoticed);
	tcase_add_test(t, the_nginx_block_of_the_manual_works_with_a_private_ca);
	tcase_add_test(t, every_operational_recipe_is_accounted_for);
	tcase_add_test(t, the_upgrade_recipe_works_on_a_busy_and_on_an_idle_agent);
	tcase_add_test(t, the_upgrade_recipe_for_dtss_up_keeps_tasks);
	tcase_add_test(t, the_downgrade_recipe_keeps_tasks);
	tcase_add_test(t, the_first_examples_of_dtssd_work);
	tcase_add_test(t, the_recipes_for_a_token_and_for_agents_work);
	if (tls_available())
		tcase_add_test(t, the_examples_of_stored_tokens_work);
	tcase_add_test(t, the_example_of_a_secret_works);
	tcase_add_test(t, dtssd_starts_with_the_example_settings);
	tcase_add_test(t, prometheus_accepts_the_scrape_configuration);
	suite_add_tcase(s, t);
	return s;
}
