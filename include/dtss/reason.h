/* SPDX-License-Identifier: MIT */
#ifndef DTSS_REASON_H
#define DTSS_REASON_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/task.h>

/*
 * The reasons for a task's state, for an attempt's end, an error and a warning; see dtss_reasons(7).
 * X(enumerator, value, code, wording). A published value and its code never change, but the wording may.
 */
#define DTSS_REASON_MAP(X) DTSS_TASK_REASON_MAP(X) DTSS_ERROR_REASON_MAP(X) DTSS_WARNING_MAP(X)

/* The values from 1 to 14 and their codes are those of enum dtss_cause. The other reasons are more specific than a cause. */
#define DTSS_TASK_REASON_MAP(X)                                                                                        \
	X(DTSS_REASON_EXIT, 1, "exit", "exited with an error")                                                         \
	X(DTSS_REASON_SIGNAL, 2, "signal", "killed by a signal")                                                       \
	X(DTSS_REASON_TIMEOUT, 3, "timeout", "timed out")                                                              \
	X(DTSS_REASON_START_FAILED, 4, "start_failed", "could not start")                                              \
	X(DTSS_REASON_OOM, 5, "out_of_memory", "ran out of memory")                                                    \
	X(DTSS_REASON_REJECTED, 6, "rejected", "rejected by the worker")                                               \
	X(DTSS_REASON_RELEASED, 7, "released", "released by the worker")                                               \
	X(DTSS_REASON_LOST, 8, "lost", "lost with its worker")                                                         \
	X(DTSS_REASON_CANCEL, 9, "cancel", "cancelled")                                                                \
	X(DTSS_REASON_DEPENDENCY, 10, "dependency", "dependency not met")                                              \
	X(DTSS_REASON_DEADLINE, 11, "start_deadline", "missed its start deadline")                                     \
	X(DTSS_REASON_LOST_MAX, 12, "lost_max", "lost too many workers")                                               \
	X(DTSS_REASON_ATTEMPTS, 13, "attempts", "reached the attempt limit")                                           \
	X(DTSS_REASON_RULE, 14, "rule", "matched a quarantine rule")                                                   \
	X(DTSS_REASON_SUCCEEDED, 64, "succeeded", "succeeded")                                                         \
	X(DTSS_REASON_MARKED, 65, "marked", "marked as succeeded")                                                     \
	X(DTSS_REASON_NO_ITEMS, 66, "no_items", "no items, so there was nothing to run")                               \
	X(DTSS_REASON_RUN_SUCCEEDED, 67, "run_succeeded", "the awaited run has succeeded")                             \
	X(DTSS_REASON_NO_PROGRAM, 68, "no_program", "program not found")                                               \
	X(DTSS_REASON_GAVE_UP, 69, "gave_up", "gave up waiting")                                                       \
	X(DTSS_REASON_INVALID_ITEMS, 70, "invalid_items", "invalid items")                                             \
	X(DTSS_REASON_INDICES_FAILED, 71, "indices_failed", "not all indices succeeded")                               \
	X(DTSS_REASON_MAX_FAILED, 72, "max_failed", "array reached max_failed")                                        \
	X(DTSS_REASON_REPLACED, 73, "replaced", "replaced by a task with the same debounce key")                       \
	X(DTSS_REASON_LEFT_OUT, 74, "left_out", "left out by a condition")                                             \
	X(DTSS_REASON_NOT_NEEDED, 75, "not_needed", "not needed, because its group had no failure")                    \
	X(DTSS_REASON_DROPPED, 76, "dropped", "dropped from the workflow's latest definition")                         \
	X(DTSS_REASON_SNOOZED, 77, "snoozed", "snoozed")                                                               \
	X(DTSS_REASON_NOT_YET, 78, "not_yet", "the check has not succeeded yet")                                       \
	X(DTSS_REASON_CONDITION_PASSED, 79, "condition_passed", "the condition let the task run")                      \
	X(DTSS_REASON_WAITING_FOR_STORAGE, 80, "waiting_for_storage", "waiting for the file storage")                  \
	X(DTSS_REASON_WAITING_FOR_SERVICE, 81, "waiting_for_service", "waiting for an outage to end")                  \
	X(DTSS_REASON_WAITING_FOR_DEPENDENCY, 82, "waiting_for_dependency", "waiting for a dependency")                \
	X(DTSS_REASON_WAITING_FOR_TIME, 83, "waiting_for_time", "waiting for its start time")                          \
	X(DTSS_REASON_WAITING_FOR_RETRY, 84, "waiting_for_retry", "waiting for its next attempt")                      \
	X(DTSS_REASON_WAITING_FOR_SLOT, 85, "waiting_for_slot", "waiting for a worker or a limit")                     \
	X(DTSS_REASON_HELD, 86, "held", "on hold")                                                                     \
	X(DTSS_REASON_STARTING, 87, "starting", "starting")                                                            \
	X(DTSS_REASON_RUNNING, 88, "running", "running")                                                               \
	X(DTSS_REASON_STRICT, 89, "strict", "failed on a warning, because it is strict")                               \
	X(DTSS_REASON_EVALUATING, 90, "evaluating", "evaluating its condition")                                        \
	X(DTSS_REASON_INDEX_CANCELLED, 91, "index_cancelled", "an index was cancelled")                                \
	X(DTSS_REASON_SUSPENDED, 92, "suspended", "suspended")                                                         \
	X(DTSS_REASON_SLEEPING, 93, "sleeping", "sleeping")                                                            \
	X(DTSS_REASON_AWAITING_MESSAGE, 94, "awaiting_message", "waiting for a message")                               \
	X(DTSS_REASON_AWAITING_JOBS, 95, "awaiting_jobs", "waiting for other jobs")                                    \
	X(DTSS_REASON_PARENT_CANCELLED, 96, "parent_cancelled", "cancelled with the job that started it")

/* The reasons for errors have values from 200. */
#define DTSS_ERROR_REASON_MAP(X)                                                                                       \
	X(DTSS_REASON_UNKNOWN_PATH, 200, "unknown_path", "the API has no such path")                                   \
	X(DTSS_REASON_UNKNOWN_PARAMETER, 201, "unknown_parameter", "unknown query parameter")                          \
	X(DTSS_REASON_UNKNOWN_FIELD, 202, "unknown_field", "unknown field")                                            \
	X(DTSS_REASON_INVALID_TOKEN, 203, "invalid_token", "no valid token")                                           \
	X(DTSS_REASON_INVALID_OWNER, 204, "invalid_owner", "the task's owner has no valid token")                      \
	X(DTSS_REASON_TASK_UNFINISHED, 205, "task_unfinished", "the task has not finished")                            \
	X(DTSS_REASON_TASK_FINISHED, 206, "task_finished", "the task has already finished")                            \
	X(DTSS_REASON_TASK_SUCCEEDED, 207, "task_succeeded", "the task has already succeeded")                         \
	X(DTSS_REASON_QUEUE_FULL, 208, "queue_full", "the queue is full")                                              \
	X(DTSS_REASON_TOO_MANY_TASKS, 209, "too_many_tasks", "too many unfinished tasks")                              \
	X(DTSS_REASON_TOO_MANY_WAITING, 210, "too_many_waiting", "too many waiting tasks in the queue")                \
	X(DTSS_REASON_TOO_MANY_QUEUES, 211, "too_many_queues", "too many queues")                                      \
	X(DTSS_REASON_TOO_MANY_WORKERS, 212, "too_many_workers", "too many workers")                                   \
	X(DTSS_REASON_STORE_FULL, 213, "store_full", "the store has reached its size limit")                           \
	X(DTSS_REASON_STORE_UNAVAILABLE, 214, "store_unavailable", "the store is unavailable")                         \
	X(DTSS_REASON_STORE_OPEN, 215, "store_open", "the store is already open in this process")                      \
	X(DTSS_REASON_EVENTS_EVICTED, 216, "events_evicted", "a cell no longer stores the events")                     \
	X(DTSS_REASON_QUEUE_MOVED, 217, "queue_moved", "the task's queue has moved to another cell")                   \
	X(DTSS_REASON_CELL_UNAVAILABLE, 218, "cell_unavailable", "a cell is unavailable")                              \
	X(DTSS_REASON_CELL_OUTDATED, 219, "cell_outdated", "a cell runs an older release")                             \
	X(DTSS_REASON_CELL_SECRET_REPLACED, 220, "cell_secret_replaced", "the cell secret was replaced")               \
	X(DTSS_REASON_TIMEOUT_FIXED, 221, "timeout_fixed", "the task or its worker cannot follow a new time limit")    \
	X(DTSS_REASON_TASK_RETRIED, 222, "task_retried", "the task has already been retried")                          \
	X(DTSS_REASON_TASK_HAS_STEPS, 223, "task_has_steps", "the task has completed steps")                           \
	X(DTSS_REASON_SUBMITTER_CANCELLED, 224, "submitter_cancelled", "the submitting task was cancelled")            \
	X(DTSS_REASON_SUBMITTER_TIMED_OUT, 225, "submitter_timed_out", "the submitting attempt has timed out")         \
	X(DTSS_REASON_SUBMITTER_SUPERSEDED, 226, "submitter_superseded", "the submitting attempt was superseded")      \
	X(DTSS_REASON_SUBMITS_ITSELF, 227, "submits_itself", "a unique task cannot submit itself")                     \
	X(DTSS_REASON_HISTORY_UNKNOWN, 228, "history_unknown", "the scheduled time may have run already")              \
	X(DTSS_REASON_MAILBOX_FULL, 229, "mailbox_full", "the job has too many unread messages")                       \
	X(DTSS_REASON_TOO_MANY_WAITS, 230, "too_many_waits", "the job has too many pending waits")                     \
	X(DTSS_REASON_CANNOT_WAIT, 231, "cannot_wait", "the task has an option that excludes waits")

/* The reasons for warnings have values from 300 to 363; see <dtss/warning.h>. */
#define DTSS_WARNING_MAP(X)                                                                                            \
	X(DTSS_WARNING_LEFT_FILES, 300, "left_files", "left files in a directory that was deleted")                    \
	X(DTSS_WARNING_KILLED_PROCESSES, 301, "killed_processes", "left processes that were killed")                   \
	X(DTSS_WARNING_UNCHANGED_ARTIFACT, 302, "unchanged_artifact",                                                  \
	  "an artifact pattern matched only unchanged uploads")                                                        \
	X(DTSS_WARNING_OTHER_ENVIRONMENT, 303, "other_environment",                                                    \
	  "ran without the submitter's environment and directory")                                                     \
	X(DTSS_WARNING_MASKED_OUTPUT, 304, "masked_output", "a secret was masked in standard output")                  \
	X(DTSS_WARNING_CONDITION_ERROR, 305, "condition_error", "a false condition wrote to standard error")           \
	X(DTSS_WARNING_DUPLICATE_RESULTS, 306, "duplicate_results", "a wildcard matched each named result twice")      \
	X(DTSS_WARNING_STEP_MISMATCH, 307, "step_mismatch", "a step was skipped although its arguments differ")        \
	X(DTSS_WARNING_STEP_FILES_LOST, 308, "step_files_lost", "a step was skipped although its files are gone")      \
	X(DTSS_WARNING_ITEM_MISMATCH, 309, "item_mismatch", "the same index of a dependency had another item")         \
	X(DTSS_WARNING_NO_RESULT, 310, "no_result", "the source of its items wrote no result")                         \
	X(DTSS_WARNING_TASK_WARNINGS, 311, "task_warnings", "some of its tasks have warnings")                         \
	X(DTSS_WARNING_CANCELLED_INDEX, 312, "cancelled_index", "allow_failure covers a cancelled index")              \
	X(DTSS_WARNING_GROUP_FAILED, 313, "group_failed", "the awaited group has a failure")                           \
	X(DTSS_WARNING_UNCHECKED_COMMAND, 314, "unchecked_command", "the script ignores the failure of a command")     \
	X(DTSS_WARNING_NEVER_RUNS, 315, "never_runs", "its dependencies exclude each other")                           \
	X(DTSS_WARNING_MISSED_FAILURE, 316, "missed_failure", "it does not react to every failure")                    \
	X(DTSS_WARNING_DOUBTFUL_DEPENDENCY, 317, "doubtful_dependency", "a dependency probably has another effect")    \
	X(DTSS_WARNING_LITERAL_VALUE, 318, "literal_value", "a value is taken literally")                              \
	X(DTSS_WARNING_UNSET_VARIABLE, 319, "unset_variable", "only a schedule sets the variable")                     \
	X(DTSS_WARNING_LOST_PARAMETER, 320, "lost_parameter", "the value of a parameter is not used")                  \
	X(DTSS_WARNING_OLD_DEFINITION, 321, "old_definition", "the rerun uses an old definition")                      \
	X(DTSS_WARNING_REPEATED_BACKFILL, 322, "repeated_backfill", "the backfill may repeat runs")                    \
	X(DTSS_WARNING_SHELL_SYNTAX, 323, "shell_syntax", "the program's name looks like a shell command")             \
	X(DTSS_WARNING_MISPLACED_ARGUMENT, 324, "misplaced_argument", "an argument is in the wrong place")             \
	X(DTSS_WARNING_IGNORED_DIRECTIVE, 325, "ignored_directive", "the script's #SBATCH lines are ignored")          \
	X(DTSS_WARNING_KEY_FAILED, 326, "key_failed", "the key belongs to a task that did not succeed")                \
	X(DTSS_WARNING_KEY_EXPIRED, 327, "key_expired", "the keys have expired, so finished tasks run again")          \
	X(DTSS_WARNING_SHARED_INPUT, 328, "shared_input", "the task consumes the input of a loop")                     \
	X(DTSS_WARNING_IGNORED_INPUT, 329, "ignored_input", "standard input does not reach the task")                  \
	X(DTSS_WARNING_PRIVATE_LIMIT, 330, "private_limit", "another owner has its own copy of the limit key")         \
	X(DTSS_WARNING_NO_WORKER, 331, "no_worker", "a worker that it needs is offline or unknown")                    \
	X(DTSS_WARNING_REPLACED_LIST, 332, "replaced_list", "an option has replaced a list")                           \
	X(DTSS_WARNING_SMALL_MEMORY, 333, "small_memory", "the memory request is too small")                           \
	X(DTSS_WARNING_QUEUE_DEFAULT, 334, "queue_default", "a value of 0 selects the queue's default")                \
	X(DTSS_WARNING_LONG_WAIT, 335, "long_wait", "a wait can make the schedule skip its runs")                      \
	X(DTSS_WARNING_CRONTAB_LINE, 336, "crontab_line", "the job will not behave as it does under cron")             \
	X(DTSS_WARNING_MIXED_OUTPUT, 337, "mixed_output", "standard output contains that of failed attempts")          \
	X(DTSS_WARNING_UNKEYED_DEPENDENCY, 338, "unkeyed_dependency", "a dependency without a key runs again")         \
	X(DTSS_WARNING_LOWER_LIMIT, 339, "lower_limit", "another task's lower limit applies to the key")               \
	X(DTSS_WARNING_SCHEDULE_UTC, 340, "schedule_utc", "the schedule has no time zone, and so uses UTC")            \
	X(DTSS_WARNING_LOST_OPTIONS, 341, "lost_options", "an option has replaced the keys of a decorator")            \
	X(DTSS_WARNING_SCHEDULE_REVERTED, 342, "schedule_reverted", "a program has restored an older definition")      \
	X(DTSS_WARNING_REJECTED_LATE, 343, "rejected_late", "the job was rejected after its transaction")              \
	X(DTSS_WARNING_REPEATED_STEP, 344, "repeated_step", "used one step name for several calls")                    \
	X(DTSS_WARNING_SKIPPING, 345, "skipping", "the schedule is skipping its times")                                \
	X(DTSS_WARNING_SIGNAL_DROPPED, 346, "signal_dropped", "a paused schedule has dropped the signal")              \
	X(DTSS_WARNING_OVERDUE, 347, "overdue", "the schedule has had no success for too long")                        \
	X(DTSS_WARNING_STALE, 348, "stale", "some of its tasks were computed from outdated inputs")                    \
	X(DTSS_WARNING_UNFINISHED_WORK, 349, "unfinished_work", "a condition may leave out work that was begun")       \
	X(DTSS_WARNING_IGNORED_FIELD, 350, "ignored_field", "ran without a field that its worker does not know")       \
	X(DTSS_WARNING_VALUE_CHANGED, 351, "value_changed", "a value was changed or not converted")                    \
	X(DTSS_WARNING_MANY_SUSPENSIONS, 352, "many_suspensions", "it has been suspended very often")                  \
	X(DTSS_WARNING_UNREPLAYED_STEPS, 353, "unreplayed_steps", "it ended without reaching some recorded steps")     \
	X(DTSS_WARNING_LOST_VALUES, 354, "lost_values", "some of its emitted values were not stored")                  \
	X(DTSS_WARNING_DROPPED_LOGS, 355, "dropped_logs", "a part of its log was not stored")

/* An error without a specific reason has a general one. For DTSS_E_BUSY, the code is "BUSY" and the wording dtss_strerror(). */
#define DTSS_REASON_OF_ERROR(error) ((uint32_t)(1000 - (error)))

enum dtss_reason {
	DTSS_REASON_NONE = 0,
#define DTSS_REASON_ENUM(name, value, code, text) name = (value),
	DTSS_REASON_MAP(DTSS_REASON_ENUM)
#undef DTSS_REASON_ENUM
		DTSS_REASON_ENUM_END = 65536
};

#ifdef __cplusplus
extern "C" {
#endif

/* Returns the stable code, such as "left_out", or "" if the number is not a reason. The string is static. */
DTSS_API const char *dtss_reason_code(uint32_t reason);
/* Returns the standard wording, such as "left out by a condition", or "" if the number is not a reason. The string is static. */
DTSS_API const char *dtss_reason_text(uint32_t reason);
/* Returns the reason that has this code, or DTSS_REASON_NONE. */
DTSS_API uint32_t dtss_reason_parse(const char *code);
/*
 * Returns the reason for a task's state, which is never DTSS_REASON_NONE. links comes from dtss_node_answer_links(). If it is NULL,
 * or holds no reason that this library knows, the reason is inferred and may be less specific.
 */
struct dtss_task_links;
DTSS_API uint32_t dtss_task_reason(const struct dtss_task_view *task, const struct dtss_task_links *links);
/* Returns why task->attempts[index] ended, or DTSS_REASON_NONE if it has not ended. */
DTSS_API uint32_t dtss_attempt_reason(const struct dtss_task_view *task, size_t index);
/*
 * Returns the reason for a failed response, or DTSS_REASON_NONE for a successful one. The reason can be specific only while
 * the response is the last one that dtss_node_answer() has returned.
 */
struct dtss_node;
struct dtss_answer;
DTSS_API uint32_t dtss_node_answer_reason(struct dtss_node *node, const struct dtss_answer *answer);

#ifdef __cplusplus
}
#endif
#endif
