/* SPDX-License-Identifier: MIT */
/* The methods of dtss.v1.Scheduler. The scenarios are in scheduler.py. */
#include <stdlib.h>
#include "support/grpc_story.h"
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_grpc_scheduler(void);

static const char *const scenarios[] = {
	"the_messages_have_every_member_of_the_http_api",
	"the_python_example_of_the_manual_works",
	"a_specification_means_the_same_as_over_http",
	"a_batch_is_stored_whole_or_not_at_all",
	"idempotency_keys_survive_a_restart",
	"a_random_idempotency_key_outlasts_thousands_of_others",
	"a_task_key_compares_dependencies_by_their_keys",
	"the_key_of_a_removed_task_has_a_state",
	"errors_name_the_field",
	"tasks_are_awaited_cancelled_and_retried",
	"times_are_right_on_any_date",
	"results_are_bytes",
	"a_shutdown_makes_a_waiting_result_unavailable",
	"calls_wait_for_an_index_of_an_array",
	"a_running_task_shows_its_progress",
	"tasks_are_filtered_and_paged",
	"a_page_of_large_tasks_fits_the_limit_of_clients",
	"tasks_are_estimated_and_replayed",
	"workers_are_paged",
	"queues_and_limits_are_set_and_listed",
	"cells_are_added_listed_and_removed",
	"logs_are_live_separate_and_exact",
	"watch_filters_and_resumes",
	"an_idle_watch_advances_its_cursor",
	"watch_reports_a_gap",
};

START_TEST(the_scenario_passes)
{
	grpc_story_run("scheduler.py", scenarios[_i]);
}
END_TEST

static const char *const job_scenarios[] = {
	"python_handlers_are_called",
	"go_handlers_are_called",
	"c_handlers_get_the_exact_payload",
	"every_form_of_submission_takes_jobs",
	"a_schedule_takes_jobs_and_keeps_their_arguments",
	"an_agent_takes_no_job",
	"conflicts_name_the_field",
	"a_traceparent_is_copied_but_not_compared",
};

START_TEST(jobs_are_submitted_over_http_and_grpc)
{
	grpc_story_run("jobs.py", job_scenarios[_i]);
}
END_TEST

/* It imports the package in DTSS_PYTHON. */
START_TEST(every_interface_applies_the_same_rules_to_a_graph)
{
	grpc_story_run("graphs.py", "every_interface_applies_the_same_rules");
}
END_TEST

static const char *const lease_scenarios[] = {
	"a_job_is_leased_and_completed",
	"failures_use_retries_but_releases_do_not",
	"a_backlog_takes_one_commit_for_each_call",
	"only_waiting_requests_get_jobs",
	"each_lease_expires_by_itself",
	"a_poison_job_runs_alone",
	"a_late_success_precedes_new_leases",
	"a_worker_may_stop_asking",
	"leases_survive_a_restart",
	"a_worker_gets_only_the_jobs_of_its_release",
	"an_extended_lease_bridges_a_silence",
	"an_extended_lease_ends_after_its_promise",
	"a_new_leader_extends_the_leases_of_live_workers",
	"releasing_an_expired_lease_excuses_its_loss",
	"cancels_and_timeouts_stop_a_job",
	"queues_tags_limits_and_drains_apply",
	"unknown_handlers_are_declined",
	"python_calls_reach_a_signature",
	"a_lease_has_the_results_of_its_dependencies",
	"a_result_fills_exactly_one_value",
	"a_lease_belongs_to_its_token",
	"bad_requests_change_nothing",
	"sizes_and_workers_are_limited",
	"the_json_poll_delivers_a_payload",
	"grpc_has_the_process_and_the_verdict",
	"grpc_has_the_same_methods",
	"a_cancelled_job_submits_only_its_cleanup",
	"grpc_can_prefetch",
};

START_TEST(workers_take_leases)
{
	grpc_story_run("leases.py", lease_scenarios[_i]);
}
END_TEST

START_TEST(leases_survive_a_failover)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	grpc_story_run("leases.py", "leases_survive_a_failover");
}
END_TEST

START_TEST(the_methods_work_on_postgresql)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	grpc_story_run("scheduler.py", "the_methods_work_on_postgresql");
}
END_TEST

Suite *suite_story_grpc_scheduler(void)
{
	Suite *s = suite_create("story/grpc_scheduler");
	TCase *tc;

	if (!grpc_story_available())
		return s;
	tc = tcase_create("grpc_scheduler");
	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	tcase_add_loop_test(tc, jobs_are_submitted_over_http_and_grpc, 0,
			    sizeof job_scenarios / sizeof job_scenarios[0]);
	tcase_add_test(tc, every_interface_applies_the_same_rules_to_a_graph);
	tcase_add_loop_test(tc, workers_take_leases, 0, sizeof lease_scenarios / sizeof lease_scenarios[0]);
	if (postgres_available()) {
		tcase_add_test(tc, the_methods_work_on_postgresql);
		tcase_add_test(tc, leases_survive_a_failover);
	}
	suite_add_tcase(s, tc);
	return s;
}
