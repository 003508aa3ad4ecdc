/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/api/api_audit.h"
#include "dtssd/api/api_cells.h"
#include "dtssd/api/api_forecast.h"
#include "dtssd/api/api_input.h"
#include "dtssd/api/api_outbox.h"
#include "dtssd/api/api_retry.h"
#include "dtssd/api/api_schedule_times.h"
#include "dtssd/api/api_share.h"
#include "dtssd/api/api_tail.h"
#include "dtssd/api/api_token.h"
#include "dtssd/api/job.h"
#include "dtssd/metrics/metrics.h"
#include "dtssd/auth/api_session.h"
#include "dtssd/cluster/pause.h"
#include "dtssd/durable/durable.h"
#include "dtssd/lease/api_lease.h"
#include "dtssd/lease/steps_call.h"
#include "dtssd/raft/raft.h"
#include "dtssd/runs/api_run.h"
#include "dtssd/summary/summary.h"
#include "dtssd/files/api_files.h"

#define V2 "/api/v2"

/* A route that lacks its access rule does not compile. */
#define ROUTE(method, path, rule, handle, flags, query, summary, takes, gives)                                         \
	VERB_ROUTE(0, method, path, rule, handle, flags, query, summary, takes, gives)
#define VERB_ROUTE(verb, method, path, rule, handle, flags, query, summary, takes, gives)                              \
	{                                                                                                              \
		method, path, handle, flags, query, summary, takes, gives, ROUTE_RULE_##rule, verb                     \
	}

/* The whole API. openapi.json is made from this table. */
const struct route routes[] = {
	ROUTE("POST", "/api/v1/heartbeat", NODE, api_v1_heartbeat, ROUTE_V1 | ROUTE_COMMIT, NULL,
	      "Register a placement worker or send its heartbeat", &api_v1_beat, &api_v1_status),
	ROUTE("POST", "/api/v1/schedule", NODE, api_v1_schedule, ROUTE_V1, NULL, "Choose a worker for a task",
	      &api_v1_place, &api_v1_placement),
	ROUTE("GET", "/api/v1/workers", NODE, api_v1_workers, ROUTE_V1, NULL,
	      "List the workers available for placement", NULL, &api_v1_worker),
	ROUTE("POST", V2 "/tasks", NODE, api_tasks_submit, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Submit one task, or several as a JSON array or NDJSON", &api_submitted_task, &json_task_view),
	ROUTE("GET", V2 "/tasks", NODE, api_tasks_list, 0, &api_list_query, "List tasks", NULL, &api_task_page),
	VERB_ROUTE(DTSS_REQUEST_CANCEL, "POST", V2 "/tasks/cancel", NODE, api_tasks_verb, ROUTE_COMMIT | ROUTE_BULK,
		   &api_many_live_query, "Cancel all matching tasks", NULL, &api_many_done),
	VERB_ROUTE(DTSS_REQUEST_RETRY, "POST", V2 "/tasks/retry", NODE, api_tasks_verb, ROUTE_COMMIT | ROUTE_BULK,
		   &api_many_ended_query, "Retry all matching tasks (default states: failed, expired, quarantined)",
		   NULL, &api_many_done),
	VERB_ROUTE(DTSS_REQUEST_HOLD, "POST", V2 "/tasks/hold", NODE, api_tasks_verb, ROUTE_COMMIT | ROUTE_BULK,
		   &api_many_live_query, "Hold all matching tasks", NULL, &api_many_done),
	VERB_ROUTE(DTSS_REQUEST_RELEASE, "POST", V2 "/tasks/release", NODE, api_tasks_verb, ROUTE_COMMIT | ROUTE_BULK,
		   &api_many_live_query, "Release all matching held tasks", NULL, &api_many_done),
	VERB_ROUTE(DTSS_REQUEST_PROMOTE, "POST", V2 "/tasks/promote", NODE, api_tasks_verb, ROUTE_COMMIT | ROUTE_BULK,
		   &api_many_live_query, "End the delay or backoff of all matching tasks", NULL, &api_many_done),
	VERB_ROUTE(DTSS_REQUEST_PRIORITY, "POST", V2 "/tasks/priority", NODE, api_tasks_verb, ROUTE_COMMIT | ROUTE_BULK,
		   &api_many_priority_query, "Change the priority of all matching tasks", NULL, &api_many_done),
	VERB_ROUTE(DTSS_REQUEST_REMOVE, "POST", V2 "/tasks/remove", NODE, api_tasks_verb, ROUTE_COMMIT | ROUTE_BULK,
		   &api_many_ended_query, "Remove all matching finished tasks and their output", NULL, &api_many_done),
	ROUTE("GET", V2 "/tasks/{id}", NODE, api_task_get, 0, NULL, "Get a task", NULL, &json_task_view),
	ROUTE("GET", V2 "/tasks/{id}/log", NODE, api_task_log, 0, &api_log_query, "Get the output of an attempt", NULL,
	      NULL),
	ROUTE("GET", V2 "/tasks/{id}/tail", NODE, api_task_tail, 0, &api_tail_query,
	      "Get the last bytes and the size of the output of an attempt", NULL, NULL),
	ROUTE("GET", V2 "/tasks/{id}/result", NODE, api_task_result, 0, &api_result_query, "Get the result of a task",
	      NULL, NULL),
	ROUTE("GET", V2 "/tasks/{id}/args", WRITER, api_task_args, 0, NULL, "Get the whole payload of a function job",
	      NULL, NULL),
	ROUTE("GET", V2 "/tasks/{id}/steps", NODE, api_task_steps, 0, &api_steps_query,
	      "List the recorded steps of a task", NULL, &api_step_list),
	ROUTE("GET", V2 "/tasks/{id}/values", NODE, api_task_values, 0, &api_values_query,
	      "Stream the values that a job emits as server-sent events", NULL, NULL),
	ROUTE("GET", V2 "/tasks/{id}/messages", NODE, api_task_mailbox, 0, &api_mailbox_query,
	      "List the pending waits and the unread messages of a job", NULL, &api_mailbox),
	ROUTE("POST", V2 "/tasks/{id}/messages", NODE, api_task_send, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Send a message to a job", &api_message, &api_message_sent),
	ROUTE("POST", V2 "/messages", NODE, api_messages_send, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Send a message to a job whose ID you do not know", &api_addressed_message, &api_message_sent),
	ROUTE("GET", V2 "/tasks/{id}/input", NODE, api_task_input_use, 0, NULL,
	      "Wait until a task has read from its standard input", NULL, &api_input_use),
	ROUTE("POST", V2 "/tasks/{id}/input", NODE, api_task_input, ROUTE_COMMIT, &api_input_query,
	      "Append to the standard input of a task", NULL, &api_log_length),
	ROUTE("GET", V2 "/tasks/{id}/explain", NODE, api_task_explain, 0, &api_explain_query,
	      "Explain why a task is not running, now or at a past event", NULL, &json_explained),
	ROUTE("GET", V2 "/tasks/{id}/eta", NODE, api_task_eta, 0, NULL, "Estimate when a task starts and finishes",
	      NULL, &json_eta),
	ROUTE("GET", V2 "/tasks/{id}/wait-check", NODE, api_wait_check, 0, &api_wait_query,
	      "Check whether a running task can wait for this task without a deadlock", NULL, &api_wait_verdict),
	ROUTE("POST", V2 "/tasks/{id}/cancel", NODE, api_task_cancel, ROUTE_COMMIT | ROUTE_ONCE, &api_cancel_query,
	      "Cancel a task", NULL, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/remove", NODE, api_task_remove, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Remove a finished task and its output", NULL, &api_task_removed),
	ROUTE("POST", V2 "/tasks/{id}/retry", NODE, api_task_retry, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Retry a finished task", NULL, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/retry-with", WRITER, api_task_retry_with, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Retry a finished task with other arguments or limits", &api_retry_change, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/mark", NODE, api_task_mark, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Mark an unsuccessful or waiting task as succeeded, without running it", &api_mark, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/hold", NODE, api_task_hold, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Hold a waiting task so that it does not start", NULL, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/release", NODE, api_task_release, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Release a held task", NULL, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/promote", NODE, api_task_promote, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "End the delay or backoff of a task", NULL, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/priority", NODE, api_task_priority, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Change the priority of a waiting task or an unfinished array", &api_priority, &json_task_view),
	ROUTE("POST", V2 "/tasks/{id}/timeout", NODE, api_task_timeout, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Change the time limit of an unfinished task or array", &api_timeout, &json_task_view),
	ROUTE("POST", V2 "/leases", WORKERS, api_leases_take, 0, NULL,
	      "Take jobs for handlers, optionally after completing others", &api_lease_request, &api_lease_page),
	ROUTE("POST", V2 "/leases/{lease}/extend", WORKERS, api_lease_extend, ROUTE_COMMIT, NULL,
	      "Extend a lease, and learn whether to stop its job", &api_lease_extension, &api_lease_status),
	ROUTE("POST", V2 "/leases/{lease}/complete", WORKERS, api_lease_complete, ROUTE_COMMIT, NULL,
	      "Record the success of a leased job", &api_lease_result, &api_lease_ended),
	ROUTE("POST", V2 "/leases/{lease}/fail", WORKERS, api_lease_fail, ROUTE_COMMIT, NULL,
	      "Record the failure of a leased job", &api_lease_failure, &api_lease_ended),
	ROUTE("POST", V2 "/leases/{lease}/release", WORKERS, api_lease_release, ROUTE_COMMIT, NULL,
	      "Return a leased job without using a retry", &api_lease_delay, &api_lease_ended),
	ROUTE("GET", V2 "/leases/{lease}/steps", WORKERS, api_lease_steps_read, 0, &api_lease_steps_query,
	      "Read the step records of a leased job", NULL, &api_lease_step_page),
	ROUTE("POST", V2 "/leases/{lease}/steps", WORKERS, api_lease_steps_append, ROUTE_COMMIT, NULL,
	      "Record steps of a leased job", &api_lease_steps, &api_lease_steps_stored),
	ROUTE("POST", V2 "/leases/{lease}/wait", WORKERS, api_lease_wait_check, ROUTE_COMMIT, NULL,
	      "Check a wait of a leased job, and record its end", &api_lease_wait, &api_lease_verdict),
	ROUTE("POST", V2 "/leases/{lease}/log", WORKERS, api_lease_log_append, ROUTE_COMMIT, NULL,
	      "Append log text or emitted values of a leased job", &api_lease_log, &api_lease_log_stored),
	ROUTE("POST", V2 "/leases/{lease}/suspend", WORKERS, api_lease_suspend, ROUTE_COMMIT, NULL,
	      "Return a leased job until one of its pending waits is over", &api_lease_suspension, &api_lease_ended),
	ROUTE("GET", V2 "/workers", NODE, api_workers_list, 0, NULL, "List workers, sorted by name", NULL,
	      &api_worker_page),
	VERB_ROUTE(DTSS_REQUEST_DRAIN, "POST", V2 "/workers/{name}/drain", NODE, api_worker_verb,
		   ROUTE_COMMIT | ROUTE_ONCE, NULL,
		   "Drain a worker: assign it no new tasks and let its running tasks finish", &api_worker_reason,
		   &api_worker_name),
	VERB_ROUTE(DTSS_REQUEST_CORDON, "POST", V2 "/workers/{name}/cordon", NODE, api_worker_verb,
		   ROUTE_COMMIT | ROUTE_ONCE, NULL, "Cordon a worker: assign it no new tasks", &api_worker_reason,
		   &api_worker_name),
	VERB_ROUTE(DTSS_REQUEST_UNCORDON, "POST", V2 "/workers/{name}/uncordon", NODE, api_worker_verb,
		   ROUTE_COMMIT | ROUTE_ONCE, NULL,
		   "End a drain, cordon or pause, so that the worker receives tasks again", NULL, &api_worker_name),
	VERB_ROUTE(DTSS_REQUEST_FORGET, "POST", V2 "/workers/{name}/forget", NODE, api_worker_verb,
		   ROUTE_COMMIT | ROUTE_ONCE, NULL, "Declare a worker dead: free its tasks and remove it", NULL,
		   &api_worker_name),
	ROUTE("POST", V2 "/workers/{name}/poll", WORKER, api_worker_poll, 0, &api_poll_query,
	      "Send a heartbeat and receive assignments (for agents)", &json_heartbeat, &json_poll),
	ROUTE("POST", V2 "/workers/{name}/log", WORKER, api_worker_log, ROUTE_COMMIT, &api_append_query,
	      "Append to the output of an attempt (for agents)", NULL, &api_log_length),
	ROUTE("POST", V2 "/workers/{name}/input", WORKER, api_worker_input, 0, &api_take_query,
	      "Fetch the standard input of a task (for agents); 204 marks the end", NULL, NULL),
	ROUTE("POST", V2 "/workers/{name}/result", WORKER, api_worker_result, 0, &api_parent_query,
	      "Fetch the result of a dependency (for agents); 204 if there is none", NULL, NULL),
	ROUTE("POST", V2 "/workers/{name}/steps", WORKER, api_worker_steps, 0, &api_attempt_query,
	      "Fetch the steps that earlier attempts completed (for agents)", NULL, NULL),
	ROUTE("GET", V2 "/workers/{name}/files", WORKER, api_worker_files, 0, &api_worker_files_query,
	      "Fetch the uploads of a task or the artifacts of a dependency (for agents)", NULL, NULL),
	ROUTE("POST", V2 "/workers/{name}/files", WORKER, api_worker_artifacts, ROUTE_FILES,
	      &api_worker_artifacts_query, "Store the manifest of an attempt's artifacts (for agents)", NULL,
	      &api_files_id),
	ROUTE("GET", V2 "/tasks/{id}/artifacts", NODE, api_task_files, 0, &api_artifacts_query,
	      "List the artifacts of a task", NULL, &api_artifact_list),
	ROUTE("GET", V2 "/tasks/{id}/files", NODE, api_task_files, 0, &api_task_files_query,
	      "Download an artifact, or the manifest or a block of all artifacts", NULL, NULL),
	ROUTE("GET", V2 "/files", ANY, api_files_get, 0, &api_files_query, "Get the usage of the file storage", NULL,
	      &api_files_usage),
	ROUTE("GET", V2 "/files/blocks/{name}", WRITER, api_files_block, ROUTE_FILES, NULL,
	      "Check whether you have sent the block with this SHA-256", NULL, &api_files_id),
	ROUTE("POST", V2 "/files/blocks/{name}", WRITER, api_files_block, ROUTE_FILES, NULL,
	      "Store a block under its SHA-256", NULL, &api_files_id),
	ROUTE("POST", V2 "/files/uploads", WRITER, api_files_upload, ROUTE_FILES, NULL,
	      "Store the manifest of an upload, and get its ID", NULL, &api_files_id),
	ROUTE("POST", V2 "/files/gc", ADMIN, api_files_gc, ROUTE_BULK | ROUTE_ANY_CELL, &api_files_gc_query,
	      "Remove unused files", NULL, &api_files_cleaned),
	ROUTE("POST", V2 "/schedules", NODE, api_schedules_put, ROUTE_COMMIT | ROUTE_ONCE, &api_schedule_put_query,
	      "Create or replace a schedule", &api_schedule_definition, &json_schedule_view),
	ROUTE("GET", V2 "/schedules", NODE, api_schedules_list, 0, &api_schedule_page_query,
	      "List schedules, sorted by name", NULL, &api_schedule_page),
	VERB_ROUTE(DTSS_SCHEDULE_GET, "GET", V2 "/schedules/{name}", NODE, api_schedule_verb, 0, NULL, "Get a schedule",
		   NULL, &json_schedule_view),
	ROUTE("GET", V2 "/schedules/{name}/runs", NODE, api_schedule_runs, 0, &api_runs_query,
	      "List the recent runs of a schedule with their tasks", NULL, &api_runs),
	ROUTE("GET", V2 "/schedules/{name}/zone", NODE, api_schedule_get_zone, 0, NULL,
	      "Get the time zone file of a schedule", NULL, &api_schedule_zone),
	ROUTE("GET", V2 "/schedules/{name}/times", NODE, api_schedule_times, 0, &api_schedule_times_query,
	      "List the scheduled times of a period", NULL, &api_schedule_times_page),
	VERB_ROUTE(DTSS_SCHEDULE_REMOVE, "POST", V2 "/schedules/{name}/remove", NODE, api_schedule_verb,
		   ROUTE_COMMIT | ROUTE_ONCE, NULL, "Remove a schedule, but keep the tasks it submitted", NULL,
		   &api_schedule_name),
	VERB_ROUTE(DTSS_SCHEDULE_PAUSE, "POST", V2 "/schedules/{name}/pause", NODE, api_schedule_verb,
		   ROUTE_COMMIT | ROUTE_ONCE, NULL, "Pause a schedule; its runs are skipped until it is resumed", NULL,
		   &json_schedule_view),
	VERB_ROUTE(DTSS_SCHEDULE_RESUME, "POST", V2 "/schedules/{name}/resume", NODE, api_schedule_verb,
		   ROUTE_COMMIT | ROUTE_ONCE, NULL, "Resume a paused schedule", NULL, &json_schedule_view),
	ROUTE("POST", V2 "/schedules/{name}/fire", NODE, api_schedule_fire, ROUTE_COMMIT | ROUTE_ONCE,
	      &api_schedule_fire_query, "Run a schedule now, or for a past scheduled time", &api_schedule_firing,
	      &json_schedule_view),
	ROUTE("POST", V2 "/schedules/{name}/file", NODE, api_schedule_file, ROUTE_COMMIT | ROUTE_ONCE,
	      &api_schedule_file_query, "Report a file that triggers a schedule (for agents); the body is its path",
	      NULL, &json_schedule_view),
	ROUTE("GET", V2 "/schedules/{name}/workflow", NODE, api_schedule_workflow, 0, NULL,
	      "Get the version, the source and the parameters of a schedule's workflow", NULL, &api_workflow),
	ROUTE("POST", V2 "/schedules/{name}/rerun", NODE, api_schedule_rerun, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Rerun the runs of a period, all or nothing", &api_rerun_range, &api_run_page),
	ROUTE("POST", V2 "/schedules/{name}/backfill/cancel", NODE, api_backfill_cancel, ROUTE_COMMIT | ROUTE_BULK,
	      NULL, "Cancel the unfinished runs of a schedule's backfills", NULL, &api_backfill_cancelled),
	ROUTE("POST", V2 "/runs", NODE, api_runs_submit, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Submit the tasks of a workflow as a run", &api_run_submission, &api_task_page),
	ROUTE("GET", V2 "/runs", NODE, api_runs_list, 0, &api_run_query,
	      "List workflow runs, the latest scheduled time first", NULL, &api_run_page),
	ROUTE("GET", V2 "/runs/{name}", NODE, api_run_get, 0, NULL, "Get a workflow run", NULL, &api_run),
	ROUTE("POST", V2 "/runs/{name}/rerun", NODE, api_run_rerun, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	      "Rerun a finished run, or a part of it", &api_rerun, &api_run_page),
	ROUTE("POST", V2 "/signals/{name}", NODE, api_signal, ROUTE_COMMIT | ROUTE_ONCE | ROUTE_SIGNAL, NULL,
	      "Send a signal to schedules and waiting tasks; the body is the payload", NULL, &api_signal_sent),
	ROUTE("GET", V2 "/groups", NODE, api_groups_list, 0, &api_group_page_query, "List groups", NULL,
	      &api_group_page),
	ROUTE("GET", V2 "/groups/{name}", NODE, api_group_get, 0, NULL, "Get a group and its task counts by state",
	      NULL, &api_group),
	ROUTE("GET", V2 "/groups/{name}/graph", NODE, api_group_graph, 0, NULL,
	      "Get the tasks of a group with their dependencies and times", NULL, &api_graph),
	ROUTE("POST", V2 "/groups/{name}/close", NODE, api_group_close, ROUTE_COMMIT, NULL,
	      "Close a group, so that it finishes when all of its tasks have finished", NULL, &api_group),
	ROUTE("POST", V2 "/outboxes", ADMIN, api_outbox, 0, NULL,
	      "Register an outbox to take tasks from; the body is the path of its SQLite file", NULL, &api_outbox_made),
	ROUTE("GET", V2 "/outboxes", ADMIN, api_outboxes_list, 0, NULL, "List the registered outboxes", NULL,
	      &api_outbox_page),
	ROUTE("POST", V2 "/outboxes/remove", ADMIN, api_outbox_remove, 0, NULL,
	      "Stop taking tasks from an outbox; the body is the path of its SQLite file", NULL, &api_outbox_page),
	ROUTE("POST", V2 "/outboxes/accept", ADMIN, api_outbox_accept, 0, NULL,
	      "Submit the held rows of an outbox; the body is the path of its SQLite file", NULL, &api_outbox_page),
	ROUTE("POST", V2 "/outboxes/drop", ADMIN, api_outbox_drop, 0, NULL,
	      "Discard the held rows of an outbox; the body is the path of its SQLite file", NULL, &api_outbox_page),
	ROUTE("GET", V2 "/outboxes/rows/{name}", ANY, api_outbox_row_get, 0, NULL,
	      "Get the task ID of a row of a read-only or PostgreSQL outbox; the name is the row's ref in hexadecimal",
	      NULL, &api_outbox_row),
	ROUTE("POST", V2 "/tokens", NODE, api_token_create, ROUTE_COMMIT, NULL,
	      "Create a token; only this response contains it", &json_token_create, &json_token),
	ROUTE("GET", V2 "/tokens", NODE, api_tokens_list, 0, NULL, "List tokens and invitations, sorted by name", NULL,
	      &json_token_page),
	ROUTE("POST", V2 "/tokens/{name}/rotate", NODE, api_token_rotate, ROUTE_COMMIT, NULL,
	      "Replace a token with a new one that has the same rights", &json_token_rotate, &json_token),
	ROUTE("POST", V2 "/tokens/{name}/revoke", NODE, api_token_revoke, ROUTE_COMMIT, NULL,
	      "Revoke a token or an invitation", NULL, &json_token),
	ROUTE("POST", V2 "/invitations", NODE, api_invite, ROUTE_COMMIT, NULL,
	      "Create an invitation, which can be exchanged once for a worker token", &json_token_invite, &json_token),
	ROUTE("POST", V2 "/join", ANY, api_join, ROUTE_COMMIT | ROUTE_JOIN, NULL,
	      "Exchange an invitation, sent as the bearer token, for a worker token", &json_token_join, &json_token),
	ROUTE("GET", V2 "/whoami", ANY, api_whoami, 0, NULL, "Get the name and the rights of the caller", NULL,
	      &json_principal),
	ROUTE("POST", V2 "/session", ANY, api_sign_in, ROUTE_OPEN, NULL,
	      "Sign in: exchange a token or a single-use code for a session cookie", &api_sign_in_request,
	      &api_session),
	ROUTE("GET", V2 "/session", ANY, api_session_get, 0, NULL, "Check whether the caller uses a session cookie",
	      NULL, &api_session),
	ROUTE("POST", V2 "/session/code", ANY, api_session_code_create, 0, NULL,
	      "Create a single-use code that signs a browser in with the caller's token", NULL, &api_session_code),
	ROUTE("POST", V2 "/signout", ANY, api_sign_out, 0, NULL, "Sign out: end the session", NULL, &api_session),
	ROUTE("GET", V2 "/link", ANY, api_link, ROUTE_LINK, NULL,
	      "Upgrade the connection to the link protocol, see dtss_link(7)", NULL, NULL),
	ROUTE("GET", V2 "/events", NODE, api_events, 0, &api_event_query,
	      "List events as NDJSON, or stream them as server-sent events", NULL, &api_event),
	ROUTE("GET", V2 "/audit", NODE, api_audit, 0, &api_audit_query, "List the audit trail, oldest entry first",
	      NULL, &api_audit_page),
	ROUTE("GET", V2 "/usage", NODE, api_usage, 0, &api_usage_query, "Get the resource usage by day, owner or queue",
	      NULL, &api_usage_report),
	ROUTE("GET", V2 "/stats", NODE, api_stats_get, 0, NULL, "Get scheduler statistics", NULL, &json_stats),
	ROUTE("GET", V2 "/stats/series", ALL_QUEUES, api_series_get, ROUTE_ANY_CELL, &api_series_query,
	      "Get throughput and waiting time over the last hour or day", NULL, &api_series),
	ROUTE("GET", V2 "/queues", NODE, api_queues_list, 0, &api_queue_page_query,
	      "List queues with their settings and task counts, sorted by name", NULL, &api_queue_page),
	ROUTE("POST", V2 "/queues/{name}/set", NODE, api_queue_set, ROUTE_COMMIT, NULL,
	      "Change the given settings of a queue", &json_queue_settings, &json_queue_view),
	ROUTE("POST", V2 "/queues/{name}/pause", NODE, api_queue_pause, ROUTE_COMMIT, NULL,
	      "Pause a queue: it accepts tasks, but starts none", NULL, &json_queue_view),
	ROUTE("POST", V2 "/queues/{name}/resume", NODE, api_queue_resume, ROUTE_COMMIT, NULL, "Resume a paused queue",
	      NULL, &json_queue_view),
	ROUTE("POST", V2 "/queues/{name}/cells", NODE, api_queue_cells, 0, NULL,
	      "Place a drained queue in one cell, or spread it over several", &api_queue_placement, &api_cell_map),
	ROUTE("GET", V2 "/queues/{name}/cells", NODE, api_queue_cells_get, 0, NULL, "Get the cells of one queue", NULL,
	      &api_cell_map),
	ROUTE("GET", V2 "/cells", NODE, api_cells_list, 0, NULL, "Get the cell map, with the state of each cell", NULL,
	      &api_cell_map),
	ROUTE("POST", V2 "/cells", NODE, api_cell_add, 0, NULL, "Add a cell, or update its address", &api_cell_new,
	      &api_cell_map),
	ROUTE("POST", V2 "/cells/{name}/remove", NODE, api_cell_remove, 0, NULL,
	      "Remove a drained cell; the name is its number", &api_cell_removal, &api_cell_map),
	ROUTE("GET", V2 "/limits", NODE, api_limits_list, 0, &api_limit_query,
	      "List the concurrency and rate keys, sorted by key and owner", NULL, &api_limit_page),
	ROUTE("POST", V2 "/limits/{name}/set", NODE, api_limit_set, ROUTE_COMMIT, NULL,
	      "Override the limits of a key, or share it between owners", &json_limit_settings, &api_limit_page),
	ROUTE("POST", V2 "/what-if", NODE, api_what_if, 0, NULL,
	      "Replay past tasks with other workers or settings; nothing is changed", &json_what_if,
	      &json_what_if_result),
	ROUTE("GET", V2 "/failures", NODE, api_failures_list, 0, &api_failures_query,
	      "List recent failures, grouped by task name and cause", NULL, &api_failures),
	ROUTE("GET", V2 "/errors", NODE, api_errors_list, 0, &api_errors_query,
	      "Group the failed tasks and those in backoff by their errors", NULL, &api_errors),
	ROUTE("GET", V2 "/cluster", ANY, api_cluster_get, ROUTE_STANDBY, NULL,
	      "List the schedulers that share the store", NULL, &api_cluster),
	ROUTE("POST", V2 "/cluster/resume", ADMIN, api_cluster_resume, 0, NULL,
	      "Resume a scheduler that was started with --paused", NULL, &api_cluster),
	ROUTE("POST", V2 "/cluster/members", ADMIN, api_raft_add, 0, NULL,
	      "Add a member to a Raft cluster (for dtssd --join); the response contains the cluster secret",
	      &api_raft_newcomer, &api_raft_ticket),
	ROUTE("POST", V2 "/cluster/members/{name}/remove", ADMIN, api_raft_remove, 0, NULL,
	      "Remove a member from a Raft cluster; the name is its ID", NULL, &api_raft_member),
	ROUTE("GET", V2 "/cluster/peer", ANY, api_raft_peer, ROUTE_OPEN | ROUTE_STANDBY, NULL,
	      "Upgrade the connection for Raft replication (for members); it needs the cluster secret", NULL, NULL),
	ROUTE("GET", V2 "/openapi.json", ANY, api_openapi_get, 0, NULL, "Get this OpenAPI document", NULL, NULL),
	ROUTE("GET", "/metrics", ALL_QUEUES, api_metrics, ROUTE_STANDBY, NULL,
	      "Get metrics in the Prometheus text format", NULL, NULL),
	ROUTE("GET", "/healthz", ANY, api_healthz, ROUTE_OPEN | ROUTE_STANDBY, NULL, "Check that the process is alive",
	      NULL, &api_health),
	ROUTE("GET", "/readyz", ANY, api_readyz, ROUTE_OPEN | ROUTE_STANDBY, NULL,
	      "Check that the scheduler is the leader and its store accepts writes", NULL, &api_readiness),
};
const size_t route_count = sizeof routes / sizeof routes[0];
const struct route_table route_table = { routes, sizeof routes / sizeof routes[0], route_find };
_Static_assert(sizeof routes / sizeof routes[0] < METRICS_ROUTES_MAX, "each route needs its own counters");

/* %XX as the byte; that each is one, and none a NUL, was seen to in the head. */
static void decode(char *text)
{
	char *out = text;

	for (; *text; out++) {
		if (*text == '%' && isxdigit((unsigned char)text[1]) && isxdigit((unsigned char)text[2])) {
			char digits[] = { text[1], text[2], '\0' };

			*out = (char)strtoul(digits, NULL, 16);
			text += 3;
		} else {
			*out = *text++;
		}
	}
	*out = '\0';
}

/* 1 when path has the form of pattern; then its {} is from *ret_segment to *ret_end. */
static int matches(const char *pattern, char *path, char **ret_segment, char **ret_end)
{
	const char *brace = strchr(pattern, '{'), *rest;
	size_t head = brace ? (size_t)(brace - pattern) : strlen(pattern) + 1;
	char *segment = path + head, *end;

	if (strncmp(pattern, path, head) != 0)
		return 0;
	if (!brace)
		return 1;
	rest = strchr(brace, '}') + 1;
	end = segment + strlen(segment) - strlen(rest);
	if (end <= segment || strcmp(end, rest) != 0)
		return 0;
	if (rest[0] == '\0' && strchr(segment, '/')) /* a longer path; but a worker's name may have a slash */
		return 0;
	*ret_segment = segment;
	*ret_end = end;
	return 1;
}

/* HEAD is GET without the body, which libmicrohttpd leaves out. */
static int serves(const struct route *route, const char *method)
{
	return strcmp(route->method, strcmp(method, "HEAD") == 0 ? "GET" : method) == 0;
}

const struct route *route_find(const char *method, char *path, const char **ret_segment, char *allow, size_t cap)
{
	char *segment = NULL, *end = NULL;

	allow[0] = '\0';
	for (size_t i = 0; i < route_count; i++) {
		size_t len = strlen(allow);

		if (!matches(routes[i].path, path, &segment, &end))
			continue;
		if (serves(&routes[i], method)) {
			*ret_segment = segment;
			if (end) {
				*end = '\0';
				decode(segment);
			}
			return &routes[i];
		}
		snprintf(allow + len, cap - len, "%s%s%s", len ? ", " : "", routes[i].method,
			 serves(&routes[i], "HEAD") ? ", HEAD" : "");
	}
	return NULL;
}
