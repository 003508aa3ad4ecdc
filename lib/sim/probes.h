/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_PROBES_H
#define DTSS_SIM_PROBES_H

#include <stdint.h>

/*
 * Rare situations that must come up, or the runs prove little: each is counted. X(enumerator, sentence)
 * Those whose enumerators follow each other as states, causes, reasons or requests do keep that order.
 */
#define SIM_PROBE_TASK_MAP(X)                                                                                          \
	X(SIM_PROBE_HELD_BLOCKED, "a blocked task was held")                                                           \
	X(SIM_PROBE_HELD_DELAYED, "a delayed task was held")                                                           \
	X(SIM_PROBE_HELD_READY, "a ready task was held")                                                               \
	X(SIM_PROBE_HELD_AFTER_LOSS, "a task was held after its attempt was lost")                                     \
	X(SIM_PROBE_RELEASED_TO_BLOCKED, "a released task still had unmet dependencies")                               \
	X(SIM_PROBE_RELEASED_TO_DELAYED, "a released task was still in backoff or before its start time")              \
	X(SIM_PROBE_RELEASED_TO_READY, "a released task was ready")                                                    \
	X(SIM_PROBE_CANCEL_BLOCKED, "a blocked task was cancelled")                                                    \
	X(SIM_PROBE_CANCEL_HELD, "a held task was cancelled")                                                          \
	X(SIM_PROBE_CANCEL_DELAYED, "a delayed task was cancelled")                                                    \
	X(SIM_PROBE_CANCEL_READY, "a ready task was cancelled")                                                        \
	X(SIM_PROBE_CANCEL_LEASED, "a task was cancelled before its start was confirmed")                              \
	X(SIM_PROBE_CANCEL_RUNNING, "a running task was cancelled")                                                    \
	X(SIM_PROBE_CANCEL_UNTOLD, "a task was cancelled before its assignment was sent")                              \
	X(SIM_PROBE_CANCEL_PARENT, "a task with dependents was cancelled")                                             \
	X(SIM_PROBE_SKIPPED, "a task was skipped")                                                                     \
	X(SIM_PROBE_SKIPPED_HELD, "a held task was skipped")                                                           \
	X(SIM_PROBE_SKIPPED_CASCADE, "a task was skipped because its dependency was skipped")                          \
	X(SIM_PROBE_DOOMED_AT_SUBMIT, "a task was submitted after its dependency had failed")                          \
	X(SIM_PROBE_PARENT_DONE_AT_SUBMIT, "a task was submitted after all its dependencies succeeded")                \
	X(SIM_PROBE_FAN_IN_READY, "the last of several dependencies succeeded")                                        \
	X(SIM_PROBE_CHAIN_READY, "a task's only dependency succeeded")                                                 \
	X(SIM_PROBE_AFTER_ANY, "a task was unblocked by a dependency that did not succeed")                            \
	X(SIM_PROBE_AFTER_NOTOK, "a task was unblocked because its dependency failed")                                 \
	X(SIM_PROBE_AFTER_EXCEPT, "a task was unblocked because its dependency's worker failed")                       \
	X(SIM_PROBE_AFTER_START, "a 'started' dependency was met while it was running")                                \
	X(SIM_PROBE_AFTER_START_ENDED, "a 'started' dependency was met after it had finished")                         \
	X(SIM_PROBE_SIBLING, "a task depended on another in the same submission")                                      \
	X(SIM_PROBE_SINGLETON_WAITS, "a singleton waited for an older one")                                            \
	X(SIM_PROBE_SKIPPED_BY_SUCCESS, "a task was skipped because its dependency succeeded")                         \
	X(SIM_PROBE_CHILD_DELAYED, "a task waited for its start time after its dependencies")                          \
	X(SIM_PROBE_EXPIRED, "a start deadline passed before any lease was granted")                                   \
	X(SIM_PROBE_EXPIRED_AFTER_GRANT, "a start deadline passed after an attempt that never started")                \
	X(SIM_PROBE_EXPIRED_HELD, "a start deadline passed while the task was held")                                   \
	X(SIM_PROBE_EXPIRED_BLOCKED, "a start deadline passed while the task was blocked")                             \
	X(SIM_PROBE_DEADLINE_OVER_LEADERS, "a start deadline spanned a leader change")                                 \
	X(SIM_PROBE_NOT_BEFORE, "a task started after its not_before")                                                 \
	X(SIM_PROBE_BACKOFF_OVER_LEADERS, "a backoff spanned a leader change")                                         \
	X(SIM_PROBE_BACKOFF_OVER_ON_LEAD, "a backoff had already expired when a leader took over")                     \
	X(SIM_PROBE_SECOND_BACKOFF, "a task backed off a second time")                                                 \
	X(SIM_PROBE_BACKOFF_AT_MAX, "a backoff reached its maximum")                                                   \
	X(SIM_PROBE_FREE_BACKOFF_LONG, "repeated uncounted attempts caused a backoff of seconds")                      \
	X(SIM_PROBE_RETIRED_LATER, "a finished task was evicted from the engine in a later batch")                     \
	X(SIM_PROBE_REMOVED, "a task was removed from the store")                                                      \
	X(SIM_PROBE_PROMOTED, "a promotion ended a delay or backoff early")                                            \
	X(SIM_PROBE_STOPPED_MANY, "a bulk request cancelled or held a task")                                           \
	X(SIM_PROBE_REMOVED_MANY, "several tasks were removed by one request")                                         \
	X(SIM_PROBE_REMOVE_REFUSED, "a removal was refused because the task might still be running")

#define SIM_PROBE_ATTEMPT_MAP(X)                                                                                       \
	X(SIM_PROBE_END_EXIT, "an attempt ended with an exit code")                                                    \
	X(SIM_PROBE_END_SIGNAL, "an attempt ended by a signal")                                                        \
	X(SIM_PROBE_END_TIMEOUT, "an attempt was stopped by its timeout")                                              \
	X(SIM_PROBE_END_START_FAILED, "an attempt could not be started")                                               \
	X(SIM_PROBE_END_OOM, "an attempt ran out of memory")                                                           \
	X(SIM_PROBE_END_REJECTED, "an attempt was rejected")                                                           \
	X(SIM_PROBE_END_RELEASED, "an attempt was given back by a draining worker")                                    \
	X(SIM_PROBE_END_LOST, "an attempt was lost")                                                                   \
	X(SIM_PROBE_END_CANCEL, "an attempt was stopped by a cancellation")                                            \
	X(SIM_PROBE_RULE_FAIL, "a retry rule failed a task")                                                           \
	X(SIM_PROBE_RULE_IGNORE, "a retry rule ignored a failure")                                                     \
	X(SIM_PROBE_RULE_QUARANTINE, "a retry rule quarantined a task")                                                \
	X(SIM_PROBE_LOST_BY_INCARNATION, "a worker restarted and its attempts were lost")                              \
	X(SIM_PROBE_LOST_LEASED, "a lease ran out before its start was confirmed")                                     \
	X(SIM_PROBE_LOST_RUNNING, "the lease of a running attempt ran out")                                            \
	X(SIM_PROBE_LOST_STILL_RUNS, "an attempt was lost while its process was still running")                        \
	X(SIM_PROBE_LOST_REPORTED, "a worker reported its own attempt as lost")                                        \
	X(SIM_PROBE_LOST_TWICE, "a task was lost a second time")                                                       \
	X(SIM_PROBE_UNLISTED, "an attempt was taken back because its worker did not list it")                          \
	X(SIM_PROBE_NEVER_CONFIRMED, "an attempt was taken back because its start was never confirmed")                \
	X(SIM_PROBE_TIMEOUT_BACKSTOP, "the scheduler ended an attempt long after its timeout")                         \
	X(SIM_PROBE_ATTEMPTS_USED, "a task failed after using all its attempts")                                       \
	X(SIM_PROBE_FAILED_AT_ONCE, "a task failed with its only attempt")                                             \
	X(SIM_PROBE_QUARANTINED, "a task was quarantined")                                                             \
	X(SIM_PROBE_SUCCESS_AFTER_LOSS, "a task succeeded after a loss")                                               \
	X(SIM_PROBE_SUCCESS_AFTER_RETRY, "a task succeeded after a failure")                                           \
	X(SIM_PROBE_FIVE_ATTEMPTS, "a task was leased for the fifth time")                                             \
	X(SIM_PROBE_END_BEFORE_START, "an attempt's outcome was reported before its start")                            \
	X(SIM_PROBE_STOPPING_ENDED, "the attempt of a cancelled task was reported ended")                              \
	X(SIM_PROBE_STOPPING_LOST, "the attempt of a cancelled task was lost")                                         \
	X(SIM_PROBE_SUCCESS_AFTER_CANCEL, "an attempt succeeded after its task was cancelled")                         \
	X(SIM_PROBE_LATE_SUCCESS, "a late success was accepted")                                                       \
	X(SIM_PROBE_LATE_SUCCESS_HELD, "a late success was accepted for a task that had been held")                    \
	X(SIM_PROBE_STALE_REPORT, "a report arrived for an attempt that had ended")                                    \
	X(SIM_PROBE_STALE_SUCCESS, "a superseded attempt reported success")                                            \
	X(SIM_PROBE_REPORTED_TWICE, "an outcome was reported twice")                                                   \
	X(SIM_PROBE_REPORT_FENCED, "a worker was told that its report is stale")                                       \
	X(SIM_PROBE_STARTED_TOO_LATE, "a process was started after its attempt had ended")                             \
	X(SIM_PROBE_TIMEOUT_PASSED, "a process was told to stop because it timed out")                                 \
	X(SIM_PROBE_TIMEOUT_IGNORED, "a timed-out process ignored the stop signal and was killed")                     \
	X(SIM_PROBE_TIMEOUT_SUCCESS, "a process exited with 0 after being stopped by a timeout")                       \
	X(SIM_PROBE_CANCEL_SUCCESS, "a process exited with 0 after being stopped by a cancellation")                   \
	X(SIM_PROBE_FENCED_SUCCESS, "a process exited with 0 after a stop for lease expiry or a drain")                \
	X(SIM_PROBE_ASSIGNED_BESIDE_RUNNING, "a task was assigned to a worker running its older attempt")              \
	X(SIM_PROBE_ASSIGNED_BESIDE_STOPPING, "a task was assigned to a worker stopping its older attempt")

#define SIM_PROBE_WORKER_MAP(X)                                                                                        \
	X(SIM_PROBE_ASSIGNED, "a task was assigned to a worker")                                                       \
	X(SIM_PROBE_ASSIGNED_AGAIN, "an assignment was repeated")                                                      \
	X(SIM_PROBE_STOP_CANCEL, "a worker was told to stop a cancelled attempt")                                      \
	X(SIM_PROBE_STOP_TIMEOUT, "a worker was told to stop a timed-out attempt")                                     \
	X(SIM_PROBE_STOP_SUPERSEDED, "a worker was told to stop a superseded attempt")                                 \
	X(SIM_PROBE_STOP_UNHEARD, "a worker kept running an attempt it was told to stop")                              \
	X(SIM_PROBE_ANSWERED_STALE, "a worker was told that a newer incarnation is registered")                        \
	X(SIM_PROBE_ANSWERED_EPOCH, "a worker contacted a scheduler with an outdated epoch")                           \
	X(SIM_PROBE_HEARTBEAT_TAKEN, "a heartbeat was accepted")                                                       \
	X(SIM_PROBE_HEARTBEAT_OLD, "a heartbeat was outdated or duplicated")                                           \
	X(SIM_PROBE_HEARTBEAT_STALE, "a heartbeat arrived from a replaced worker process")                             \
	X(SIM_PROBE_FOREIGN_WORK, "a worker reported work unknown to the scheduler")                                   \
	X(SIM_PROBE_AGENT_STOPPING, "an agent reported that it is shutting down")                                      \
	X(SIM_PROBE_OFFLINE, "an idle worker went offline")                                                            \
	X(SIM_PROBE_OFFLINE_WITH_WORK, "a worker went offline with work")                                              \
	X(SIM_PROBE_WORKER_BACK, "an offline worker came back")                                                        \
	X(SIM_PROBE_WORKER_FORGOTTEN, "a worker was forgotten")                                                        \
	X(SIM_PROBE_WORKER_SHRANK, "a worker reduced its slots")                                                       \
	X(SIM_PROBE_NEW_INCARNATION, "a worker restarted")                                                             \
	X(SIM_PROBE_NEW_INCARNATION_BUSY, "a worker restarted while it held leases")                                   \
	X(SIM_PROBE_TWIN_WAITED_FOR, "a lease ran out after a second machine took the name")                           \
	X(SIM_PROBE_CLOSED_BUSY, "the connection of a worker with leases closed")                                      \
	X(SIM_PROBE_WORKER_DECLARED_DEAD, "an operator declared a worker dead")                                        \
	X(SIM_PROBE_LOST_BY_DECLARATION, "an attempt of a worker that was declared dead ended")                        \
	X(SIM_PROBE_WORKER_UNREACHED, "a leader skipped the grace period of an unreached worker")                      \
	X(SIM_PROBE_LEASE_EXTENDED, "an attempt got an extended lease")                                                \
	X(SIM_PROBE_OWN_AGENT_EXTENDED, "an attempt got an extended lease on its scheduler's own agent")               \
	X(SIM_PROBE_EXTENDED_LEASE_USED, "an attempt outlived a silence through its extended lease")                   \
	X(SIM_PROBE_EXTENDED_LEASE_EXPIRED, "an extended lease ran out")                                               \
	X(SIM_PROBE_STOP_DEADLINE_USED, "a stop deadline cut an extended lease short")                                 \
	X(SIM_PROBE_RETRY_CHANGED, "a retry got another payload")                                                      \
	X(SIM_PROBE_TIMEOUT_FOLLOWED, "a running attempt got a new time limit")                                        \
	X(SIM_PROBE_TIMEOUT_AFTER_FAILOVER, "a later leader sent the changed time limit of an attempt")                \
	X(SIM_PROBE_NO_REQUEUE_LOST, "a task with no_requeue failed, because it was lost")                             \
	X(SIM_PROBE_NO_REQUEUE_RELEASED, "a task with no_requeue failed, because it was released or rejected")         \
	X(SIM_PROBE_LOST_WHILE_STOPPING, "a worker was lost after it had announced its stop")                          \
	X(SIM_PROBE_SUSPECT_ALONE, "a suspect was assigned to an idle worker")                                         \
	X(SIM_PROBE_LOSS_REFUNDED, "a late report took a loss off the count")                                          \
	X(SIM_PROBE_DECLARED_RESTORED, "a schedule got the definition of a running worker back")                       \
	X(SIM_PROBE_DECLARED_UNDECIDED, "a schedule's definition waited for a suspicious worker")                      \
	X(SIM_PROBE_CLOSED_WITH_UNTAKEN, "an embedded node closed with attempts that it had not taken")                \
	X(SIM_PROBE_DRAINED, "a worker was drained")                                                                   \
	X(SIM_PROBE_DRAINED_BUSY, "a worker was drained while it had work")                                            \
	X(SIM_PROBE_PAUSED_BY_ARRAY, "a worker was paused for the failed indices of an array")                         \
	X(SIM_PROBE_PAUSED_WORKER, "a worker failed enough tasks to be paused")                                        \
	X(SIM_PROBE_FAULT_EXCUSED, "a missing secret did not use up an attempt")                                       \
	X(SIM_PROBE_CORDONED, "a worker was cordoned")                                                                 \
	X(SIM_PROBE_UNCORDONED, "a worker was uncordoned")                                                             \
	X(SIM_PROBE_DRAINED_NEW_INCARNATION, "a drained worker restarted")                                             \
	X(SIM_PROBE_WORKER_FULL, "a worker became full")                                                               \
	X(SIM_PROBE_WORKER_RESOURCE_USED_UP, "a worker's resource was used up")                                        \
	X(SIM_PROBE_PLACED_AMONG_SEVERAL, "several workers matched a task")                                            \
	X(SIM_PROBE_WORKER_RESERVED, "a worker with room was kept for a starved task")                                 \
	X(SIM_PROBE_GRANT_AGED, "an aged task was assigned before a higher priority")                                  \
	X(SIM_PROBE_BACK_OVERTAKES, "a task that had come back was assigned before another ready task")                \
	X(SIM_PROBE_DECLINE_PASSED_ON, "a declined task went to another worker")                                       \
	X(SIM_PROBE_BACK_BEHIND, "a task came back behind a newer ready task")                                         \
	X(SIM_PROBE_BACK_OVER_LEADERS, "a new leader placed a task that had come back behind a newer one")             \
	X(SIM_PROBE_GRANT_BY_WEIGHT, "a task was assigned before an older task of another share")                      \
	X(SIM_PROBE_GRANT_BY_TENANT, "a task was assigned before an older task of another tenant")                     \
	X(SIM_PROBE_PLACED_BY_PREFERENCE, "a tag preference decided between two workers")                              \
	X(SIM_PROBE_PLACED_TIE, "several workers matched a task equally well")                                         \
	X(SIM_PROBE_PASSED_ONE_THAT_FITS_NOWHERE, "a task overtook an earlier one that fits no worker")                \
	X(SIM_PROBE_GRANT_SAME_WORKER, "a task was reassigned to its previous worker")                                 \
	X(SIM_PROBE_GRANT_OTHER_WORKER, "a task was reassigned to a different worker")                                 \
	X(SIM_PROBE_GRANT_BESIDE_STOPPING, "a worker got a task while it was stopping another")                        \
	X(SIM_PROBE_GRANT_ROUND_ROBIN, "a task was placed round-robin")                                                \
	X(SIM_PROBE_GRANT_PACK, "a task was placed on the fullest worker")                                             \
	X(SIM_PROBE_MANY_TAG_SETS, "tasks with many different requirements waited at once")                            \
	X(SIM_PROBE_READY_AT_REST, "a task had to wait for a worker")                                                  \
	X(SIM_PROBE_ALL_DONE, "a scheduler had nothing to do")

#define SIM_PROBE_CLIENT_MAP(X)                                                                                        \
	X(SIM_PROBE_LINK_ANSWERS, "a response arrived over the link protocol")                                         \
	X(SIM_PROBE_LINK_COMPLETION, "a linked client was told that its task had finished")                            \
	X(SIM_PROBE_LINK_BREAKS, "a link connection broke")                                                            \
	X(SIM_PROBE_DONE_GET, "a task was fetched")                                                                    \
	X(SIM_PROBE_DONE_CANCEL, "a cancel was acknowledged")                                                          \
	X(SIM_PROBE_DONE_HOLD, "a hold was acknowledged")                                                              \
	X(SIM_PROBE_DONE_RELEASE, "a release was acknowledged")                                                        \
	X(SIM_PROBE_DONE_RETRY, "a retry was acknowledged")                                                            \
	X(SIM_PROBE_DONE_EXPLAIN, "a task was explained")                                                              \
	X(SIM_PROBE_RETRY_SUCCEEDED, "a succeeded task was retried")                                                   \
	X(SIM_PROBE_RETRY_FAILED, "a failed task was retried")                                                         \
	X(SIM_PROBE_RETRY_CANCELLED, "a cancelled task was retried")                                                   \
	X(SIM_PROBE_RETRY_SKIPPED, "a skipped task was retried")                                                       \
	X(SIM_PROBE_RETRY_EXPIRED, "an expired task was retried")                                                      \
	X(SIM_PROBE_RETRY_QUARANTINED, "a quarantined task was retried")                                               \
	X(SIM_PROBE_RETRY_HISTORY, "a task was retried after its eviction from the engine")                            \
	X(SIM_PROBE_RETRY_KNOWN, "a retry was requested for an already retried task")                                  \
	X(SIM_PROBE_RETRY_KNOWN_SUCCESSOR, "a retry was requested for a task whose retry had been retried")            \
	X(SIM_PROBE_FOLLOWED, "a skipped task was retried along with its failed dependency")                           \
	X(SIM_PROBE_FOLLOWED_ANOTHER, "a task with two failed dependencies followed the later retry")                  \
	X(SIM_PROBE_KEY_MOVED, "an idempotency key moved to a task's retry")                                           \
	X(SIM_PROBE_CANCEL_TOO_LATE, "a cancellation arrived after the task had finished")                             \
	X(SIM_PROBE_HOLD_REFUSED, "a hold was refused")                                                                \
	X(SIM_PROBE_RELEASE_REFUSED, "a release was refused")                                                          \
	X(SIM_PROBE_RETRY_REFUSED, "a retry was refused")                                                              \
	X(SIM_PROBE_KEY_KNOWN_LIVE, "an idempotency key was repeated while its task was unfinished")                   \
	X(SIM_PROBE_KEY_KNOWN_ENDED, "an idempotency key was repeated after its task had finished")                    \
	X(SIM_PROBE_KEY_KNOWN_HISTORY, "an idempotency key was repeated after its task was evicted")                   \
	X(SIM_PROBE_KEY_EXPIRED, "an idempotency key expired")                                                         \
	X(SIM_PROBE_KEY_PUSHED_OUT, "an idempotency key was dropped because there were too many")                      \
	X(SIM_PROBE_KEY_USED_AGAIN, "a dropped idempotency key was used again")                                        \
	X(SIM_PROBE_UNIQUE_KNOWN, "a unique task was submitted again while it was unfinished")                         \
	X(SIM_PROBE_UNIQUE_BYPASSED, "a unique task that no worker could run was bypassed")                            \
	X(SIM_PROBE_UNIQUE_OVERTOOK, "a unique task for now overtook one that starts later")                           \
	X(SIM_PROBE_UNIQUE_RENEWED, "a unique task followed an equal one that was about to expire")                    \
	X(SIM_PROBE_UNIQUE_OUTLASTS, "a unique task followed one that can expire")                                     \
	X(SIM_PROBE_SUBMITTER_CANCELLED, "the submission of a cancelled attempt was refused")                          \
	X(SIM_PROBE_SUBMITTER_SUPERSEDED, "the submission of a superseded attempt was refused")                        \
	X(SIM_PROBE_UNIQUE_RETRIED, "the retry of a unique task took its key again")                                   \
	X(SIM_PROBE_ONCE_KNOWN, "an already executed request was repeated")                                            \
	X(SIM_PROBE_RECEIPT, "a submit got a receipt")                                                                 \
	X(SIM_PROBE_NOMEM, "a scheduler ran out of memory")                                                            \
	X(SIM_PROBE_SEGMENT_FULL, "a trace segment was replayed to its full size")                                     \
	X(SIM_PROBE_RECEIPT_NOMEM, "an allocation failed during a submit with a receipt")                              \
	X(SIM_PROBE_ONCE_FORGOTTEN, "the record of an idempotent request expired")                                     \
	X(SIM_PROBE_SLOT_RAN, "a schedule ran at its scheduled time")                                                  \
	X(SIM_PROBE_SLOT_BY_HAND, "a schedule was run manually")                                                       \
	X(SIM_PROBE_SLOT_MISSED, "a scheduled run was skipped because it was too late")                                \
	X(SIM_PROBE_SLOT_RUNNING, "a scheduled run was skipped because an earlier one was unfinished")                 \
	X(SIM_PROBE_SLOT_PAUSED, "a scheduled run was skipped because its schedule was paused")                        \
	X(SIM_PROBE_SLOT_PAST, "a past scheduled time was run manually")                                               \
	X(SIM_PROBE_SIGNAL_OWED, "a run triggered by a signal waited for space in the queue")                          \
	X(SIM_PROBE_SLOT_WORKFLOW, "a schedule ran a workflow")                                                        \
	X(SIM_PROBE_SLOT_ON_EACH, "a schedule ran on each of several workers")                                         \
	X(SIM_PROBE_STRANGER_REFUSED, "a submitter asked about another owner's task")                                  \
	X(SIM_PROBE_ATTEMPT_DENIED, "an attempt without a lease tried to act for its owner")                           \
	X(SIM_PROBE_TOKEN_REVOKED, "tokens were listed after a revocation")                                            \
	X(SIM_PROBE_SESSION_ENDED, "a session was looked up after its sign-out")                                       \
	X(SIM_PROBE_AUDIT_READ, "the audit entry of a submission was read")                                            \
	X(SIM_PROBE_FILE_STARTED, "a watched file triggered a task")                                                   \
	X(SIM_PROBE_FILE_KNOWN, "a watched file was reported again and triggered nothing")                             \
	X(SIM_PROBE_FILE_PUT_OFF, "a watched file waited for a paused schedule or a full queue")                       \
	X(SIM_PROBE_HEARD, "a signal arrived for a waiting task")                                                      \
	X(SIM_PROBE_HEARD_EARLY, "a signal arrived before the task's other dependencies were met")                     \
	X(SIM_PROBE_NOTICE, "a notification task was created for a finished task")                                     \
	X(SIM_PROBE_NOTICE_SPARE, "a full worker took a notification")                                                 \
	X(SIM_PROBE_NOTICE_SKIPPING, "a schedule notified that it had begun to skip")                                  \
	X(SIM_PROBE_NOTICE_OVERDUE, "a schedule notified that it was overdue")                                         \
	X(SIM_PROBE_NOTICE_LATER, "a notification task was postponed for lack of space")                               \
	X(SIM_PROBE_SIGNAL, "a signal arrived that schedules subscribe to")                                            \
	X(SIM_PROBE_CONFLICT, "an idempotency key was reused for a different task")                                    \
	X(SIM_PROBE_INVALID_REFUSED, "an invalid task specification was refused")                                      \
	X(SIM_PROBE_UNKNOWN_PARENT, "a task with an unknown dependency was refused")                                   \
	X(SIM_PROBE_QUEUE_FULL, "a queue was full")                                                                    \
	X(SIM_PROBE_GROUP, "several tasks were submitted at once")                                                     \
	X(SIM_PROBE_GROUP_KNOWN, "a batch submission contained tasks that already existed")                            \
	X(SIM_PROBE_CALL_UNKNOWN, "a client got no response")                                                          \
	X(SIM_PROBE_CLIENT_LOST_JOB, "a client abandoned a submit that had no idempotency key")                        \
	X(SIM_PROBE_ORPHAN_TASK, "a task ran although its client had abandoned the submit")                            \
	X(SIM_PROBE_ANSWER_NOT_LEADER, "a client contacted a scheduler that is not the leader")                        \
	X(SIM_PROBE_ANSWER_UNKNOWN, "a client was told that the outcome is unknown")                                   \
	X(SIM_PROBE_ANSWER_NOSPC, "a client was told that the disk is full")                                           \
	X(SIM_PROBE_ANSWER_IO, "a client was told that the disk has failed")                                           \
	X(SIM_PROBE_LOG_APPENDED, "log bytes were stored")                                                             \
	X(SIM_PROBE_LOG_FENCED, "log bytes of a stale attempt were refused")                                           \
	X(SIM_PROBE_LOG_OTHER, "log bytes were refused for another reason")                                            \
	X(SIM_PROBE_LOG_READ, "a log was read")                                                                        \
	X(SIM_PROBE_LIST_PAGE, "a page of a task list had a following page")                                           \
	X(SIM_PROBE_LIST_LAST_PAGE, "the last page of a task list was read")                                           \
	X(SIM_PROBE_LIST_COMPLETE, "a list was read to its end")                                                       \
	X(SIM_PROBE_LIST_UNDER_INSERTS, "tasks were submitted while a list was read")                                  \
	X(SIM_PROBE_PLACED, "a placement request returned a worker")                                                   \
	X(SIM_PROBE_PLACE_NOBODY, "a placement request found no worker")                                               \
	X(SIM_PROBE_STATS_AT_REST, "the statistics were checked while the cluster was idle")                           \
	X(SIM_PROBE_WORKERS_AT_REST, "the worker list was checked while the cluster was idle")                         \
	X(SIM_PROBE_WORKER_DESCRIBED, "a listed worker had a description")                                             \
	X(SIM_PROBE_WHY_FINISHED, "explain: the task has finished")                                                    \
	X(SIM_PROBE_WHY_RUNNING, "explain: the task is running")                                                       \
	X(SIM_PROBE_WHY_LEASED, "explain: the task is assigned to a worker")                                           \
	X(SIM_PROBE_WHY_HELD, "explain: the task is held")                                                             \
	X(SIM_PROBE_WHY_DEPENDENCY, "explain: the task waits for dependencies")                                        \
	X(SIM_PROBE_WHY_DELAYED, "explain: the task is delayed")                                                       \
	X(SIM_PROBE_WHY_NO_WORKERS, "explain: there are no workers")                                                   \
	X(SIM_PROBE_WHY_NO_TAG, "explain: no worker has the tag")                                                      \
	X(SIM_PROBE_WHY_NO_TAG_SET, "explain: no worker has all the tags")                                             \
	X(SIM_PROBE_WHY_NOT_ONLINE, "explain: all matching workers are unavailable")                                   \
	X(SIM_PROBE_WHY_RESOURCE, "explain: no worker has enough of a resource")                                       \
	X(SIM_PROBE_WHY_BUSY, "explain: all matching workers are busy")                                                \
	X(SIM_PROBE_WHY_DISPATCHING, "explain: the task is about to be assigned")                                      \
	X(SIM_PROBE_WHY_SIGNAL, "explain: the task waits for a signal")                                                \
	X(SIM_PROBE_WHY_GROUP, "explain: the task waits for a group to finish")                                        \
	X(SIM_PROBE_TEAM_LAST, "a group's final task was unblocked after all others finished")                         \
	X(SIM_PROBE_TEAM_LAST_SKIPPED, "a final task was skipped because its group did not succeed")                   \
	X(SIM_PROBE_HANDLER_RUNS, "a failure handler was unblocked by a failure in its group")                         \
	X(SIM_PROBE_HANDLER_SKIPPED, "a failure handler was skipped because nothing in its group failed")              \
	X(SIM_PROBE_TEAM_AGAIN, "a finished group became active again")                                                \
	X(SIM_PROBE_STOOD_STILL, "a scheduler detected that it had been suspended")                                    \
	X(SIM_PROBE_AGENT_STOOD_STILL, "an agent detected that it had been suspended")                                 \
	X(SIM_PROBE_LEAVE_GRANTED, "a scheduler announced a grace period before shutting down")                        \
	X(SIM_PROBE_LEAVE_OVER, "a grace period ended: all workers reconnected or it expired")                         \
	X(SIM_PROBE_LEAVE_USED, "an attempt survived scheduler downtime longer than its lease")                        \
	X(SIM_PROBE_REFUSED, "an agent found that there is no leader")                                                 \
	X(SIM_PROBE_RETRY_AFTER, "a handler chose its retry delay")                                                    \
	X(SIM_PROBE_SNOOZE_REPLACED, "a handler snoozed without storing anything")                                     \
	X(SIM_PROBE_SNOOZE_KEPT, "a handler snoozed after storing something")                                          \
	X(SIM_PROBE_OUTAGE, "a task waited for an outage to end")                                                      \
	X(SIM_PROBE_GIVEN_BACK, "an agent returned an attempt it stopped for lack of responses")                       \
	X(SIM_PROBE_NEWS_GRANTED, "a task that needs a newer agent bypassed an older agent")

#define SIM_PROBE_STORE_MAP(X)                                                                                         \
	X(SIM_PROBE_LEAD_GIVEN, "a scheduler became the leader")                                                       \
	X(SIM_PROBE_GATE_CLOSED, "a leader wrote beside a member of the last release")                                 \
	X(SIM_PROBE_GATE_OUTLASTED, "a scheduler led after a member that was too old had fallen silent")               \
	X(SIM_PROBE_LEAD_RESIGNED, "a leader resigned")                                                                \
	X(SIM_PROBE_LEAD_OF_DEAD_OVER, "a scheduler took over after a dead leader's term expired")                     \
	X(SIM_PROBE_LEAD_OVER_COMMIT, "a scheduler took over while another's commit was in flight")                    \
	X(SIM_PROBE_SAME_EPOCH_AGAIN, "a leader recovered in its own epoch")                                           \
	X(SIM_PROBE_SAME_LEADER_AGAIN, "a former leader took over again with a new epoch")                             \
	X(SIM_PROBE_OTHER_LEADER, "another scheduler took over")                                                       \
	X(SIM_PROBE_MANY_LEADERS, "a leader took over more than three times")                                          \
	X(SIM_PROBE_LEAD_WITH_WORK, "a leader took over while attempts were active")                                   \
	X(SIM_PROBE_LEAD_WITH_STOPPING, "a leader took over while an attempt was being stopped")                       \
	X(SIM_PROBE_LEAD_WITH_BACKOFF, "a leader took over while a task was in backoff")                               \
	X(SIM_PROBE_LEAD_WITH_BLOCKED, "a leader took over while a task was blocked")                                  \
	X(SIM_PROBE_LEAD_WITH_UNTOLD, "a leader took over before a finished task's dependents were updated")           \
	X(SIM_PROBE_COMMIT_UNKNOWN, "a commit was stored, and reported as unknown")                                    \
	X(SIM_PROBE_DEPOSED_REFUSED, "a write of a deposed leader was refused")                                        \
	X(SIM_PROBE_BATCH_OF_DEAD, "a batch was stored after its scheduler died")                                      \
	X(SIM_PROBE_BATCH_OF_PAUSED, "a batch was stored while its scheduler was paused")                              \
	X(SIM_PROBE_BIG_BATCH, "a batch had more than 32 events")                                                      \
	X(SIM_PROBE_WALL_JUMPED, "the wall clock of a leader jumped")                                                  \
	X(SIM_PROBE_POWER_BACK, "the power came back")                                                                 \
	X(SIM_PROBE_POWER_LIMBO, "the power was cut while a write was not synced")                                     \
	X(SIM_PROBE_POWER_TORN, "a write was torn")                                                                    \
	X(SIM_PROBE_POWER_KEPT, "an unsynced write survived a power cut")                                              \
	X(SIM_PROBE_OPENED_AGAIN, "a scheduler started from an existing store")                                        \
	X(SIM_PROBE_STEPS_FOUND, "an attempt found steps stored by earlier attempts")                                  \
	X(SIM_PROBE_LARGE_PAYLOAD, "a task with a large payload started")                                              \
	X(SIM_PROBE_LARGE_RESULT, "a client read a large result")                                                      \
	X(SIM_PROBE_LARGE_REFUSED, "an older client was refused a large result")                                       \
	X(SIM_PROBE_RESULT_LEFT, "a succeeded task had stored a result")                                               \
	X(SIM_PROBE_RESULT_REFUSED, "a result was refused because it arrived too late")                                \
	X(SIM_PROBE_LONG_GRACE_USED, "a stopped process used the long grace period of its label")                      \
	X(SIM_PROBE_ARRAY_EARLY, "a request made an array create an index early")                                      \
	X(SIM_PROBE_ARRAY_FULL, "an array reached max_active")                                                         \
	X(SIM_PROBE_ARRAY_GIVEN_UP, "an array finished before all its indices had started")                            \
	X(SIM_PROBE_ARRAY_SUCCEEDED, "all indices of an array succeeded")                                              \
	X(SIM_PROBE_ARRAY_FAILED, "an index of an array did not succeed")                                              \
	X(SIM_PROBE_ARRAY_CANCELLED, "an array was cancelled while indices were active")                               \
	X(SIM_PROBE_ARRAY_FOLLOWS, "an array depended on another array index by index")                                \
	X(SIM_PROBE_ARRAY_INDEX_RETRIED, "an index was retried while its array was running")                           \
	X(SIM_PROBE_ARRAY_REOPENED, "an index was retried after its array had ended")                                  \
	X(SIM_PROBE_ARRAY_RERUN, "all indices of an unsuccessful array were retried")                                  \
	X(SIM_PROBE_ARRAY_RETRIED, "an array was retried")                                                             \
	X(SIM_PROBE_LONG_RUN, "a run had more than a thousand durable changes")

#define SIM_PROBE_CLUSTER_MAP(X)                                                                                       \
	X(SIM_PROBE_FOLLOW_COMPACTED, "a standby had to load again because the log was trimmed")                       \
	X(SIM_PROBE_APPEND_FENCED, "a shared store rejected log bytes from a former leader")                           \
	X(SIM_PROBE_COMMIT_ABANDONED, "a commit reached a shared store after its sender had given up")                 \
	X(SIM_PROBE_OUTAGE_LONG, "a shared store was down for longer than a task lease")                               \
	X(SIM_PROBE_GRACE_USED, "an attempt outlived its lease because every member denied being the leader")          \
	X(SIM_PROBE_FIREWALL, "a firewall refused an agent's connection to a live leader")                             \
	X(SIM_PROBE_CLOCK_OUTVOTED, "a standby had a wall clock that disagreed with both other members")               \
	X(SIM_PROBE_STANDBY_COMPARED, "a standby had the same digest as the leader")                                   \
	X(SIM_PROBE_TAKEOVER_SLICED, "a takeover took several steps")                                                  \
	X(SIM_PROBE_TAKEOVER_ABANDONED, "a takeover was abandoned between two slices")                                 \
	X(SIM_PROBE_UNKNOWN_LEADER, "a leader waited because some agent might not know its address")                   \
	X(SIM_PROBE_HANDOVER, "the leader of a cluster was shut down")                                                 \
	X(SIM_PROBE_MEMBER_REPLACED, "a scheduler joined at a new address")                                            \
	X(SIM_PROBE_PROMOTED_CURRENT, "a replica that had every batch was promoted")                                   \
	X(SIM_PROBE_PROMOTED_LAGGING, "a replica that lacked batches was promoted")                                    \
	X(SIM_PROBE_LOSS_RESUMED, "an operator resumed a cluster that had paused after a loss")                        \
	X(SIM_PROBE_LOSS_PROVEN, "a scheduler proved that a promotion had lost batches")

#define SIM_PROBE_LIMIT_MAP(X)                                                                                         \
	X(SIM_PROBE_PRIORITY_CHANGED, "the priority of a task was changed")                                            \
	X(SIM_PROBE_QUEUE_DEFAULT, "a task got its queue's default priority")                                          \
	X(SIM_PROBE_LIMIT_FULL, "an assignment filled a concurrency limit")                                            \
	X(SIM_PROBE_RATE_OVER_LEADERS, "a new leader continued the debt of a rate limit")                              \
	X(SIM_PROBE_DEBOUNCE_REPLACED, "a debounced task was replaced")                                                \
	X(SIM_PROBE_DEBOUNCE_SUCCESSOR, "a debounced task got a successor")

#define SIM_PROBE_RUN_MAP(X)                                                                                           \
	X(SIM_PROBE_RUN_TURN, "a queued workflow run started")                                                         \
	X(SIM_PROBE_INDEX_EXPIRED, "retention removed an index after its array had ended")                             \
	X(SIM_PROBE_CHAIN_EXPIRED, "retention removed a link of a chain that had ended")                               \
	X(SIM_PROBE_STAND_IN_FAILED, "the stand-in for a rejected outbox row failed")                                  \
	X(SIM_PROBE_RUN_REMOVED, "retention removed the tasks of a workflow run")                                      \
	X(SIM_PROBE_RUN_FORGOTTEN, "retention removed the record of a workflow run")                                   \
	X(SIM_PROBE_PRUNED, "a task was pruned from a bounded store")                                                  \
	X(SIM_PROBE_RUN_PRUNED, "the record of a run was pruned from a bounded store")                                 \
	X(SIM_PROBE_SUBMIT_PARKED, "a submission waited while a bounded store was pruned")                             \
	X(SIM_PROBE_BACKLOG_FULL, "a submission was refused because of the bytes of unfinished tasks")                 \
	X(SIM_PROBE_SUBMIT_NO_ROOM, "a submission was refused because a bounded store was full")                       \
	X(SIM_PROBE_RUN_STALE, "a workflow run was shown with stale tasks")                                            \
	X(SIM_PROBE_RERUN, "a workflow run was rerun")                                                                 \
	X(SIM_PROBE_RERUN_REMOVED, "a workflow run was rerun after its tasks had been removed")                        \
	X(SIM_PROBE_RERUN_MANY, "one request reran several workflow runs")                                             \
	X(SIM_PROBE_MARKED, "a task was marked as succeeded")

#define SIM_PROBE_FLOW_MAP(X)                                                                                          \
	X(SIM_PROBE_WARNING_ALLOWED, "a worker reported a warning that the task allows")                               \
	X(SIM_PROBE_WARNING_STRICT, "a warning failed an attempt of a strict task")                                    \
	X(SIM_PROBE_WARNING_ARRAY, "an index finished with a warning")                                                 \
	X(SIM_PROBE_WARNING_RUN, "a task of a run finished with a warning")                                            \
	X(SIM_PROBE_CONDITION_PASSED, "a condition let its task run")                                                  \
	X(SIM_PROBE_LEFT_OUT, "a task was left out because of its dependencies")                                       \
	X(SIM_PROBE_JOINED, "a join ran after one of its branches was left out")                                       \
	X(SIM_PROBE_FAILURE_ALLOWED, "a task ran after an allowed failure")                                            \
	X(SIM_PROBE_SENSOR_GAVE_UP, "a sensor gave up")                                                                \
	X(SIM_PROBE_ITEMS, "an array got its items")                                                                   \
	X(SIM_PROBE_ITEMS_NONE, "an array had no items")                                                               \
	X(SIM_PROBE_ITEMS_BAD, "an array could not read its items")                                                    \
	X(SIM_PROBE_ITEMS_RETRIED, "some items of an array were retried")                                              \
	X(SIM_PROBE_RUN_AWAITED, "a task continued after the run of another schedule")                                 \
	X(SIM_PROBE_RUN_GIVEN_UP, "a task gave up waiting for a run")                                                  \
	X(SIM_PROBE_STALE_WAIT, "a wait was shown as stale because its run had succeeded again")                       \
	X(SIM_PROBE_STALE_CHAIN, "a wait was shown as stale because its run was stale")                                \
	X(SIM_PROBE_STALE_MARK, "a marked wait was shown as stale")                                                    \
	X(SIM_PROBE_RERUN_UPSTREAM, "a rerun included a stale run upstream")

#define SIM_PROBE_PREFETCH_MAP(X)                                                                                      \
	X(SIM_PROBE_PREFETCHED, "a task was prefetched")                                                               \
	X(SIM_PROBE_PREFETCH_RECALLED, "a prefetched task was recalled")                                               \
	X(SIM_PROBE_PREFETCH_RETURNED, "a prefetched task was returned")                                               \
	X(SIM_PROBE_PREFETCH_CANCELLED, "a prefetched task was cancelled before its start")                            \
	X(SIM_PROBE_PREFETCH_HELD, "a prefetched task was held")                                                       \
	X(SIM_PROBE_PREFETCH_LOST, "a prefetched task was lost with its worker")                                       \
	X(SIM_PROBE_PREFETCH_WIDENED, "a distant worker got more tasks than its pace allows")

#define SIM_PROBE_UPGRADE_MAP(X)                                                                                       \
	X(SIM_PROBE_OLD_LEADER_ASSIGNS, "a scheduler assigned a task to a worker of a later release")                  \
	X(SIM_PROBE_OLD_LEADER_SERVES, "a worker started a task from a scheduler of the last release")

#define SIM_PROBE_DURABLE_MAP(X)                                                                                       \
	X(SIM_PROBE_STEPS_CONTINUED, "a run continued the steps of earlier ones")                                      \
	X(SIM_PROBE_MESSAGE_EARLY, "a message arrived before its wait")                                                \
	X(SIM_PROBE_MESSAGE_WOKE, "a message ended a pending wait")                                                    \
	X(SIM_PROBE_MESSAGE_REPEATED, "a repeated message was recognized")                                             \
	X(SIM_PROBE_MESSAGE_UNREAD, "a job finished with an unread message")                                           \
	X(SIM_PROBE_WAIT_TIMED_OUT, "a wait reached its deadline")                                                     \
	X(SIM_PROBE_WAITS_CONCURRENT, "a job was suspended with several waits")                                        \
	X(SIM_PROBE_CHILD_REPEATED, "a repeated submit found its children")                                            \
	X(SIM_PROBE_CHILDREN_JOINED, "a durable job read the results of its children")                                 \
	X(SIM_PROBE_DURABLE_RETRIED, "a durable job was retried by hand")                                              \
	X(SIM_PROBE_VALUES_CONTINUED, "a reader got the values of a resumed run")                                      \
	X(SIM_PROBE_VALUES_RESTARTED, "a reader of values was told of a restart")                                      \
	X(SIM_PROBE_CANCELLED_RETRIED, "a cancelled durable job was retried")                                          \
	X(SIM_PROBE_DESCENDANT_CANCELLED, "a job in the middle of a tree was cancelled")                               \
	X(SIM_PROBE_LATE_CHILD_REFUSED, "a submit below a cancelled job was refused")                                  \
	X(SIM_PROBE_DETACHED_SURVIVED, "a detached job outlived the cancellation of its submitter")

#define SIM_PROBE_MAP(X)                                                                                               \
	SIM_PROBE_TASK_MAP(X)                                                                                          \
	SIM_PROBE_ATTEMPT_MAP(X)                                                                                       \
	SIM_PROBE_WORKER_MAP(X)                                                                                        \
	SIM_PROBE_CLIENT_MAP(X)                                                                                        \
	SIM_PROBE_STORE_MAP(X)                                                                                         \
	SIM_PROBE_CLUSTER_MAP(X)                                                                                       \
	SIM_PROBE_LIMIT_MAP(X)                                                                                         \
	SIM_PROBE_RUN_MAP(X)                                                                                           \
	SIM_PROBE_FLOW_MAP(X)                                                                                          \
	SIM_PROBE_PREFETCH_MAP(X)                                                                                      \
	SIM_PROBE_UPGRADE_MAP(X)                                                                                       \
	SIM_PROBE_DURABLE_MAP(X)

enum sim_probe {
#define SIM_PROBE_ENUM(name, text) name,
	SIM_PROBE_MAP(SIM_PROBE_ENUM)
#undef SIM_PROBE_ENUM
		SIM_PROBES
};

#define SOMETIMES(s, probe) ((void)(s)->probes[probe]++)

const char *sim_probe_text(uint32_t probe); /* NULL: there is no such one */

#endif
