/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_DRIVER_H
#define DTSS_CORE_DRIVER_H

/*
 * The engine's private interface to its driver, lib/node, in addition to <dtss/sched.h>. The node includes no other
 * header of lib/core, so it cannot see the engine's data structures.
 */
#include <dtss/sched.h>
#include <dtss/share.h>
#include "codec/packed/packed.h"
#include "base/sentence.h"
#include "codec/record.h"
#include "core/config.h"
#include "core/deps/cascade.h"
#include "core/deps/retry.h"
#include "core/dispatch/barrier.h"
#include "core/dispatch/pause.h"
#include "core/worker/contact.h"
#include "core/worker/description.h"
#include "core/worker/disconnect.h"
#include "core/flow/pending.h"
#include "core/mail/mail.h"
#include "core/query/find.h"
#include "core/rules.h"
#include "core/task/meter.h"
#include "core/task/notice.h"
#include "core/task/streams.h"

/*
 * A value of a program on top of the engine, such as a schedule: durable in the batch that holds what the verbs around the
 * call did. data NULL removes it. DTSS_E_NOT_FOUND, DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_FULL.
 */
int value_put(struct dtss_sched *s, struct dtss_time now, const char *name, const void *data, size_t len);
/* As value_put(), but without an event, so the value is stored with the next change that has one. The caller limits the
 * number of such values: they are never refused with DTSS_E_FULL. */
int value_attach(struct dtss_sched *s, const char *name, const void *data, size_t len);
/* The value of that name; or of the first behind it, whose name ret_name then is. after NULL: from the beginning, in the order
 * in which they were first put, and without the values of mailboxes. DTSS_E_NOT_FOUND. */
int value_get(const struct dtss_sched *s, const char *name, const void **ret_data, size_t *ret_len);
int value_after(const struct dtss_sched *s, const char *after, const char **ret_name, const void **ret_data,
		size_t *ret_len);
size_t value_claims(const struct dtss_sched *s); /* counts the values with the prefix RECORD_VALUE_CLAIM */
/* value.c, for the driver: room for a value of up to len bytes, and for a submit of so many before it, so that
 * value_put() cannot fail then. DTSS_E_NOMEM. */
int value_prepare(struct dtss_sched *s, const char *name, size_t len, size_t spec_len);
/* The same for a submit of count tasks that form one group, and for closing that group. */
int value_prepare_many(struct dtss_sched *s, const char *name, size_t len, size_t count, size_t spec_bytes);

/* group.c, for the driver. DTSS_E_NOT_FOUND, DTSS_E_NOMEM. */
struct dtss_group;
int group_close(struct dtss_sched *s, struct dtss_time now, const char *name);
int group_get(const struct dtss_sched *s, const char *name, struct dtss_group *ret);
/* The scope_hash() of the owner and of the queue of a group's first task. Both are 0 if that task had no owner. */
struct group_origin {
	uint64_t owner, queue;
};
int group_origin(const struct dtss_sched *s, const char *name, struct group_origin *ret);
/* The first, with *at NULL, and then the next, as they came. No verb may come in between. */
int group_next(const struct dtss_sched *s, const void **at, struct dtss_group *ret);
/* The same in another order: the groups that are in use, then the others by when their last task finished, latest first. */
int group_next_recent(const struct dtss_sched *s, const void **at, struct dtss_group *ret);

/*
 * group_put.c: the groups of workflow runs. The driver changes one by putting the result of group_state_encode() as the value
 * GROUP_KIND NAME, which creates the group if necessary. It may remove that value while the group has had no task.
 */
#define GROUP_KIND "group/"
#define GROUP_STATE_BYTES 112

enum group_run {
	GROUP_RUN_NONE = 0,
	GROUP_RUN_STARTED = 1, /* The group stays in the engine, even if all its tasks have finished. */
	GROUP_RUN_QUEUED = 2   /* Also, none of its tasks becomes ready. */
};

struct group_state {
	uint64_t counts[DTSS_TASK_STATES]; /* Only those of finished tasks can be put. */
	uint64_t unmet, allowed;
	uint64_t owner, queue; /* as in struct group_origin */
	uint8_t closed;
	uint8_t run;          /* enum group_run */
	uint8_t is_busy;      /* 1: a task is unfinished or stopping. It cannot be put. */
	uint8_t is_awaited;   /* 1: a task may wait for the group. It cannot be put. */
	uint8_t has_warnings; /* as in struct group. It cannot be put. */
};

int group_state_get(const struct dtss_sched *s, const char *name, struct group_state *ret); /* DTSS_E_NOT_FOUND */
size_t group_state_encode(const struct group_state *state, uint8_t buf[GROUP_STATE_BYTES]);
/* The next group of an active run that has changed in the open batch, or NULL. *at starts at 0. */
const char *group_next_changed_run(const struct dtss_sched *s, size_t *at);
/* Returns 1 if a task of the group is among those of retry_following(). */
int group_is_followed(const struct dtss_sched *s, const char *name);
size_t group_total(const struct dtss_sched *s);

/* submit.c: returns 1 if a task has, or had, the key of this valid specification. */
int submit_has_key(const struct dtss_sched *s, const struct dtss_task_spec *spec);

/* key.c: about how many bytes the idempotency keys of finished tasks and of requests take in a store. */
uint64_t key_stored_bytes(const struct dtss_sched *s);
/* The same for the unfinished tasks. Each counts as its encoded specification and TASK_STORED_BYTES. */
#define TASK_STORED_BYTES 128
uint64_t snapshot_task_bytes(const struct dtss_sched *s);
/* Returns about how much memory those tasks and all mailboxes take. */
uint64_t snapshot_task_memory(const struct dtss_sched *s);
/* Returns the finished task that has the key of spec, or 0. Its state is DTSS_TASK_NEW if it finished before the engine was
 * loaded, until the driver reads the state from the store and sets it. */
uint64_t key_outcome(const struct dtss_sched *s, const struct dtss_task_spec *spec, uint32_t *ret_state);
/*
 * Writes the key under which a valid unique task is looked up and stored. A stranded task, which the workers cannot run although
 * they may run the new one, keeps its key, and the new task gets that key with a suffix. Returns the ID of a stranded task, or 0
 * if there is none or the submission finds a task that can run. A task that has other dependencies, starts later or
 * expires sooner is passed over too; if no suffix is left then, the key is empty.
 */
uint64_t unique_choose_key(const struct dtss_sched *s, const struct dtss_task_spec *spec, int64_t wall_ns,
			   char ret_key[DTSS_NAME_LEN_MAX + 1]);
/* Returns 1 if the attempt is live and its task has not been cancelled. */
int attempt_is_wanted(const struct dtss_sched *s, dtss_task_id id, uint64_t fence);
/* Returns 1 if the task with this ID, which need not be unique, is stranded in that sense. */
int unique_may_bypass(const struct dtss_sched *s, uint64_t id, const struct dtss_task_spec *spec);
/* Returns 1 if a valid task finds a unique one with other dependencies, and cannot be made to run after it. */
int unique_ignores_dependencies(const struct dtss_sched *s, const struct dtss_task_spec *spec);
/* Returns the different task that has the key of spec, or 0; also if spec is invalid or memory has run out. */
uint64_t key_conflicts(struct dtss_sched *s, const struct dtss_task_spec *spec);
void key_set_outcome(struct dtss_sched *s, const struct dtss_task_spec *spec, uint32_t state);
/* Forgets the oldest of those keys before its time. DTSS_E_NOT_FOUND, DTSS_E_NOMEM. */
int key_forget_oldest(struct dtss_sched *s, struct dtss_time now);

/* queue_stats.c: the queues of which the engine holds a task or a key, in any order; *cursor starts at 0. queue_next() returns
 * the number of tasks in each state that have not been retired, or NULL after the last queue. */
size_t queue_count(const struct dtss_sched *s);
const uint32_t *queue_next(const struct dtss_sched *s, size_t *cursor, const char **ret_name);
int queue_has_keys(const struct dtss_sched *s, const char *name); /* 0: the engine holds no key of that queue. */

/* limit_store.c: the key overrides in any order; *at starts as NULL, and no change may come in between. Returns 0
 * after the last override. */
int limit_override_next(const struct dtss_sched *s, const void **at, struct dtss_limit_settings *ret_settings);
/* capable.c: returns the number of available workers that have all tags of a valid task and can run containers. */
size_t capable_count_for_image(const struct dtss_sched *s, const struct dtss_task_spec *spec);
/* limit_table.c: returns 1 if the key is not shared, and an unfinished task of another owner names it. */
int limit_has_other_owner(const struct dtss_sched *s, const char *key, const char *owner);

/*
 * dtss_sched_lead() in slices of about budget tasks, keys or values. Returns 1 if it must be called again, with the same time
 * and epoch. Until it has returned 0, the caller may only read the engine's values and snapshot_seq(), or destroy it.
 */
int sched_lead_slice(struct dtss_sched *s, struct dtss_time now, uint64_t epoch, size_t budget);
/* The slices took ns: restarts the leases and the wait for busy workers. DTSS_E_NOT_LEADER. */
int sched_lead_took(struct dtss_sched *s, struct dtss_time now, uint64_t ns);
/* dtss_sched_destroy() in such slices. Returns 1 if one of the two must be called again. */
int sched_destroy_slice(struct dtss_sched *s, size_t budget);

/* sched.c: returns the specific reason that goes with dtss_sched_problem(), or DTSS_REASON_NONE. */
uint32_t sched_problem_reason(const struct dtss_sched *s);
/* caps.c: DTSS_E_INVALID if the task exceeds a cap of its queue; see dtss_sched_problem(). */
int caps_check(struct dtss_sched *s, const struct dtss_task_spec *spec, size_t index);

/*
 * Sets the priority of a waiting task, or of an unfinished array and its unfinished indices. An error changes nothing:
 * DTSS_E_NOT_LEADER, DTSS_E_NOT_FOUND, DTSS_E_STATE, DTSS_E_INVALID (above the queue's cap) or DTSS_E_NOMEM.
 */
int priority_set(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, int32_t priority);
/*
 * Sets the time limit of an unfinished task, or of an array and its unfinished indices. An error changes nothing:
 * DTSS_E_NOT_LEADER, DTSS_E_NOT_FOUND, DTSS_E_STATE (the task or a worker cannot follow), DTSS_E_INVALID or DTSS_E_NOMEM.
 */
int timeout_set(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t timeout_ms);
/* Returns the unfinished array that has reserved this ID for an index which it has not created yet, or 0. */
dtss_task_id array_of_uncreated(const struct dtss_sched *s, dtss_task_id id);
/*
 * Creates one index on the way to that one, so the caller repeats it. An error changes nothing: DTSS_E_NOT_LEADER, DTSS_E_STATE (the
 * array has not begun, or cannot go on), DTSS_E_FULL or DTSS_E_NOMEM.
 */
int array_create_early(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
int caps_in_use(const struct dtss_sched *s); /* 0: no queue has a cap or a default. */

/* limit_rate.c: the debt of a queue's rate is the time until its whole burst is available again. */
uint64_t queue_rate_debt_ns(const struct dtss_sched *s, struct dtss_time now, const char *queue);
/* Only for the private engine of a forecast, because the debt is not stored. The queue must have a rate. DTSS_E_NOMEM. */
int queue_rate_set_debt(struct dtss_sched *s, struct dtss_time now, const char *queue, uint64_t debt_ns);

/* starve.c: how long a ready task has waited, and the worker that is reserved for it (NULL: none). Returns 0 if the task
 * is not ready, or if neither ageing nor reservations are on. */
int starve_get(const struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t *ret_waited_ms,
	       const char **ret_worker);
/* Only for the private engine of a forecast, because neither value is stored. It ignores a task that is not ready. */
void starve_set(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t waited_ms, const char *worker);

/* signal.c, for the driver: how many tasks await it, but at most so many; all have ids below *ret_below. DTSS_E_NOMEM. */
int signal_awaited(const struct dtss_sched *s, const char *name, size_t most, size_t *ret_count, uint64_t *ret_below);

/* For the driver, which records: nothing that a program could not learn by a query, but without changing its answer. */
int snapshot_quiet(const struct dtss_sched *s); /* 1: nothing is under way, dtss_sched_snapshot() can begin */
int snapshot_leads(const struct dtss_sched *s);
int snapshot_can_batch(const struct dtss_sched *s);               /* dtss_sched_batch() may be called */
int snapshot_can_store(const struct dtss_sched *s, uint64_t seq); /* so may dtss_sched_stored() */
uint64_t snapshot_seq(const struct dtss_sched *s);                /* the last event */
uint64_t snapshot_next_task(const struct dtss_sched *s);          /* the id of the next task */
uint64_t snapshot_latest(const struct dtss_sched *s);             /* no time it was restored with is later */
uint64_t snapshot_broken(const struct dtss_sched *s);             /* how often a lack of memory has cut work short */
size_t snapshot_actions(const struct dtss_sched *s);              /* that can be handed out */
const void *snapshot_spec(const struct dtss_sched *s, uint64_t id, size_t *ret_len); /* of a task that it holds */

/* Returns 1 if the next tick updates the tasks that wait for a finished task or group. */
int depend_pending(const struct dtss_sched *s);

int group_is_final(const struct dtss_task_spec *spec); /* 1: the task waits for its own group. */
/* Returns 1 if a retry with this specification may make the final tasks of its group run again. */
int group_retry_reopens(const struct dtss_sched *s, const struct dtss_task_spec *spec);
/* Returns 1 if the task would be skipped because a dependency outside its group did not succeed. */
int group_unmet(const struct dtss_sched *s, const struct dtss_task_spec *spec);
/* As group_unmet(), for one dependency of a task in that group. group may be NULL. */
int group_unmet_by(const struct dtss_sched *s, const char *group, const struct dtss_after *after, uint32_t when);
const char *group_of(const struct dtss_task_spec *spec); /* NULL: it is in none */

/* progress.c: the progress of a live attempt. DTSS_E_FENCED, DTSS_E_NOMEM. progress_get() returns NULL if there is none. */
struct progress;
int progress_set(struct dtss_sched *s, dtss_task_id id, uint64_t fence, const struct progress *progress);
const struct progress *progress_get(const struct dtss_sched *s, dtss_task_id id, uint64_t fence);

/* The reason for a drain or cordon is a value, with its final NUL. Returns buf, which holds the name of that value. */
#define WORKER_REASON "reason/"
#define WORKER_REASON_BYTES (sizeof WORKER_REASON + DTSS_NAME_LEN_MAX)
const char *worker_reason_name(char buf[WORKER_REASON_BYTES], const char *worker);
/* Returns 1 if a worker of that name is registered with the tag. */
int worker_tagged(const struct dtss_sched *s, const char *name, const char *tag);
/* Returns the best enum dtss_worker_status among the workers that have this name or its DTSS_TAG_ON, or 0 if there is none. */
uint32_t worker_status_on(const struct dtss_sched *s, const char *name);
/* Returns 1 if a worker with this tag can run the command, and currently accepts tasks. */
int affinity_is_available(const struct dtss_sched *s, const char *tag, const struct dtss_task_spec *spec);
/* 1 and an attempt of that incarnation whose start was not reported, or 0. */
int worker_unstarted(const struct dtss_sched *s, const char *name, uint64_t incarnation, struct dtss_held *ret_held);
/* Returns 1 if this heartbeat takes the name of an online agent, and does not show that the agent is dead. */
int worker_conflicts(const struct dtss_sched *s, const struct dtss_heartbeat *hb);
int answer_is_tagged(const struct dtss_heartbeat *hb, const char *tag); /* 1: the heartbeat has the tag. */
/* Returns 1 if a worker that reports the store identity theirs belongs to our store, or to none yet. */
int answer_identity_ok(const uint8_t *ours, const uint8_t *theirs);
/* Ends the attempts of a worker as lost, and removes it. An online worker stays, and loses only the attempts of its earlier
 * incarnations. DTSS_E_NOT_FOUND, DTSS_E_NOMEM; DTSS_E_STATE: it is online and has no such attempts. */
int worker_declare_dead(struct dtss_sched *s, struct dtss_time now, const char *name);
/* worker/lease.c: what the driver needs to decide the terms of an attempt. */
struct lease_view {
	struct dtss_terms terms;
	uint64_t terms_seq; /* The terms are durable once this event is. */
	uint64_t age_ms;    /* since its start */
	int is_running;     /* 1: it has started, and was not cancelled. */
	int has_no_requeue;
};

/* Returns 1 and fills in the view if this is a live attempt of the worker process that sent the heartbeat, and otherwise 0. */
int lease_get(const struct dtss_sched *s, struct dtss_time now, const struct dtss_heartbeat *hb,
	      const struct dtss_held *held, struct lease_view *ret_view);
/* Gives a running attempt an extended lease, unless it has a longer one. DTSS_E_STATE, DTSS_E_TOO_BIG, DTSS_E_NOMEM. */
int lease_extend(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t lease_ms);
/* Ends the grace periods of a live attempt after wait_ms. DTSS_E_STATE: they already end about then, or earlier. */
int lease_stop_by(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t wait_ms);
/* Writes the task ID, the fencing token and the remaining wait_ms of each such attempt, up to the size limit of a value. */
void lease_put_stops(const struct dtss_sched *s, struct dtss_time now, struct wire_out *out);
/* After dtss_sched_leave(): returns 1 if no heartbeat of the worker has been accepted since. */
int absence_is_unreached(const struct dtss_sched *s, const char *name);
/* Encodes the busy workers that cannot rely on a grace period. Store the result as ABSENCE_UNREACHED, as the very last change
 * and after the last response. Returns the length, which may exceed cap, or 0 if there is no such worker. */
#define ABSENCE_UNREACHED "unreached"
size_t absence_encode_unreached(const struct dtss_sched *s, void *buf, size_t cap);
/* After dtss_sched_leave(): the number of busy online or reconnecting workers that have not sent a heartbeat since. */
size_t absence_untold(const struct dtss_sched *s);
/* Right after dtss_sched_lead(): waits for busy workers as if the previous leader had left with this away_ms. DTSS_E_NOMEM,
 * DTSS_E_STATE, DTSS_E_TOO_BIG. */
int absence_await(struct dtss_sched *s, struct dtss_time now, uint64_t wait_ms);
uint64_t absence_wait_ms(const struct dtss_sched *s); /* the current length of that wait; 0: none */
/* Returns 1 if no worker can still rely on a member list that is older than this version. With is_first, no earlier leader
 * has granted a grace period, so only the workers that this engine has heard from count. */
int absence_acknowledged(const struct dtss_sched *s, struct dtss_time now, uint32_t version, int is_first);

/* explain.c: as dtss_sched_explain(), but names a task that holds a limit or a worker only if may_read() returns 1 for it,
 * and suggests a worker's tag only if may_see() does. That view has only the name and the tags. */
struct explain_reader {
	int (*may_read)(const void *ctx, const char *owner, const char *queue); /* owner NULL: the task has none */
	int (*may_see)(const void *ctx, const struct dtss_worker_view *worker);
	const void *ctx;
};
int explain_for(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, const struct explain_reader *reader,
		struct dtss_explanation *ret_explanation);
/* explain.c: describes a terminal state, with its cause and remedy where the state alone does not tell them. */
void explain_outcome(struct sentence *out, uint32_t state, uint32_t cause);
/* explain_workers.c: extends that description if the task, or an index of it, has failed on a worker that is paused. worker is
 * the name of the task's last worker, or NULL. */
void explain_paused(const struct dtss_sched *s, struct sentence *out, const char *worker, dtss_task_id id);
/* limit_explain.c: returns 1, and writes the warning, if an unfinished task of the same owner has a lower limit for one of the
 * keys of spec, and no override applies. spec must be valid and have the current size. */
int explain_lower_limit(const struct dtss_sched *s, const struct dtss_task_spec *spec, struct sentence *out);
/* limit_explain.c: extends that description if debouncing has replaced the task. */
void explain_replaced(struct sentence *out, const struct record_links *links);
/* array_tell.c: how far one is that is in this state, "array of 9 indices: 3 succeeded, 2 failed". */
void array_tell(struct sentence *out, const struct record_array *far, uint32_t state);

/* --- prefetch.c --- */
/* Returns 1 if the unfinished task is prefetched, and its worker has not reported a start. */
int prefetch_holds(const struct dtss_sched *s, dtss_task_id id);
/* Asks the task's worker to return its prefetched tasks. DTSS_E_STATE unless prefetch_holds(); DTSS_E_NOMEM. */
int prefetch_recall(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
/* Returns 1 if a worker could still start a prefetched task despite a cancellation, hold, pause, limit, cordon or drain. */
int prefetch_any_stopped(const struct dtss_sched *s, uint64_t now_ns);

/* --- isolate.c: both return 0, or DTSS_E_STATE if they have changed nothing --- */
/* The task's live attempt waits for another task, so its worker is no longer kept free for a suspect. */
int isolate_yield(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
/* An attempt waits for this task, so the task no longer waits for an idle worker. */
int isolate_waive(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);

/* --- shrink.c --- */
#define SCHED_KEPT_BYTES 131072
/* Cuts oversized buffers, and at most one table, back towards that size. Returns 0 if it should be called again soon. */
int sched_shrink(struct dtss_sched *s);

/* --- limit_wait.c --- */
struct sentence;
/* Returns 1 if that attempt is live, and has a key or is in a queue with a concurrency limit. */
int limit_wait_holds(const struct dtss_sched *s, dtss_task_id waiter, uint64_t fence);
/* For such a waiter: returns 1 if the wait could deadlock, and explains why. Otherwise returns 0 or DTSS_E_NOMEM. */
int limit_wait_conflict(struct dtss_sched *s, dtss_task_id waiter, dtss_task_id awaited, struct sentence *out);

#endif
