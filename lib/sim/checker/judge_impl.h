/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_JUDGE_IMPL_H
#define DTSS_SIM_JUDGE_IMPL_H

#include <string.h>
#include "base/check.h"
#include "sim/sim.h"

/* What the files of the judge offer to each other. since: 0.1, every identifier */
#define JUDGE_SLACK_NS (50 * NS_PER_MS) /* clocks are at most a hundredth off, and what is due is done at once */

enum judge_list { JUDGE_NONE = 0, JUDGE_READY = 1, JUDGE_LIVE = 2, JUDGE_WAITS = 3 };

static inline uint64_t judge_id_of(const struct sim_judge *j, const struct judge_task *t)
{
	return judge_id_at(j, (uint64_t)(t - j->tasks));
}

static inline int judge_is_left_out(const struct judge_task *t)
{
	return t->state == DTSS_TASK_SKIPPED && t->cause == DTSS_CAUSE_LEFT_OUT;
}

/* Returns 1 if the task has failed, but counts as succeeded. */
static inline int judge_is_allowed(const struct judge_task *t)
{
	return t->flow.allows_failure &&
	       (t->state == DTSS_TASK_FAILED || t->state == DTSS_TASK_EXPIRED || t->state == DTSS_TASK_QUARANTINED);
}

static inline int judge_is_pending(const struct judge_task *t)
{
	return t->flow.needs_items || t->flow.awaited_ns;
}

/* --- judge.c --- */
struct dtss_time judge_now(const struct sim *s, uint32_t scheduler);
struct judge_task *judge_task(struct sim *s, uint64_t id);
struct judge_fence *judge_fence(struct sim *s, uint64_t fence); /* NULL: too old, or never granted */
struct judge_worker *judge_worker_number(struct sim *s, uint64_t number);
struct judge_worker *judge_worker_named(struct sim *s, const char *name); /* made when there is none */

/* --- flow/judge_comeback.c --- */
/* Returns 1 if an outcome that leads to a backoff also costs the task its place. Call it once for each. */
int judge_goes_to_back(struct judge_task *t, const struct dtss_outcome *o, int was_condition);
void judge_comeback_moves(struct sim *s, struct judge_task *t, const struct dtss_event *e);
void judge_comeback_lead(struct sim *s);
int judge_is_earlier(const struct judge_task *u,
		     const struct judge_task *t); /* 1: ready u surely has the earlier place */
/* Counts that a task which came back was assigned while another one could have started instead. */
void judge_comeback_overtakes(struct sim *s, uint64_t id, uint64_t overtaken);
/* In judge_fair.c. Returns 1 if neither priority, ageing nor fair share can put t ahead of u. */
int judge_fair_peers(const struct sim *s, const struct judge_task *u, const struct judge_task *t);

/* --- judge_list.c --- */
void judge_list_put(struct sim *s, uint64_t id, enum judge_list list);
int judge_matches(const struct judge_worker *w, const struct judge_requirement *n); /* by its tags alone */
/* By the worker's record, and what it runs: has it all tags, a free slot, and enough of each resource? */
int judge_serves(const struct judge_worker *w, const struct judge_requirement *n);
/* judge_health.c */
/* Returns 1 if the task's attempts may let it wait for some workers while others have room. */
int judge_may_choose(const struct judge_task *t);
/* Returns 1 if the task was just declined, and may have another worker to wait for. */
int judge_may_have_alternative(const struct sim_judge *j, const struct judge_task *t);
/* Checks that a task which w has declined was right not to wait for another worker. */
void judge_decline_grant(struct sim *s, uint64_t id, const struct judge_worker *w);
int judge_is_manual_retry(const struct sim_judge *j, const struct judge_task *t);
int judge_is_failing(const struct sim *s, const struct judge_worker *w); /* 1: the leader surely remembers a failure. */
int judge_may_be_paused(const struct judge_worker *w);
int judge_may_avoid(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w);
/* Returns 1 if the task may stay ready instead of going to that worker. judge_may_avoid() is only about its preference. */
int judge_may_refuse(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w);
/* The same for a leader at rest, which also needs another matching worker and a wait that has not expired. */
int judge_may_await_worker(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w,
			   uint64_t now_ns);
/* Returns 1 if the task has surely been ready for longer than ms under this leader. */
int judge_wait_is_over(const struct sim_judge *j, const struct judge_task *t, uint64_t ms, uint64_t now_ns);
void judge_health_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o);
int judge_fault_excused(struct sim *s, const struct judge_task *t, const struct dtss_outcome *o, uint32_t to);
void judge_health_pauses(struct sim *s, const struct dtss_sched *leader);
void judge_health_grant(struct sim *s, uint64_t id, const struct judge_worker *w);
int judge_fits(const struct judge_worker *w, const struct judge_requirement *n);
/* Beyond doubt online, open, and with a load that is known, at that time; ns is on the leader's clock. */
int judge_open(const struct sim *s, const struct judge_worker *w, uint64_t at_ns, uint64_t at_true_ns);
uint32_t judge_requirement_intern(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
/* A time on a scheduler's clock, as it counts since that stood still: what was decided before may be stored after. */
uint64_t judge_counted(const struct sim *s, uint32_t scheduler, uint64_t at_ns);
uint64_t judge_after_takeover(const struct sim *s, uint32_t scheduler,
			      uint64_t at_ns);                            /* the same for its takeover only */
uint64_t judge_start_ms(const struct sim *s, const struct judge_task *t); /* how long an attempt may take to start */
uint32_t judge_tag_bit(struct sim *s, const char *tag);                   /* 0: too many tags */
uint32_t judge_resource(struct sim *s, const char *name);

/* --- worker/judge_loss.c --- */
/* Returns 1 if the worker may be kept free for a suspect at that time. */
int judge_may_isolate(const struct sim_judge *j, const struct judge_worker *w, uint64_t at_ns);
void judge_loss_heard(struct sim *s, struct judge_worker *w, const struct dtss_heartbeat *hb, int is_taken);
void judge_loss_grant(struct sim *s, uint64_t id, struct judge_worker *w, int is_exempt);
int judge_loss_counts(struct sim *s, struct judge_task *t); /* Returns 1 if the loss counts against lost_max. */
void judge_loss_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o); /* after any attempt */

/* --- worker/judge_requeue.c --- */
/* Returns 1 if no_requeue fails the task. is_vouched: its worker has reported the outcome, or has dropped the attempt. */
int judge_requeue_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o, const struct dtss_event *e,
			int is_vouched);

/* --- worker/judge_prefetch.c --- */
uint32_t judge_prefetch_room(struct sim *s, const struct judge_worker *w); /* leases beyond its slots */
void judge_prefetch_grant(struct sim *s, uint64_t id, const struct judge_worker *w);
/* Returns 1 if the attempt's end must not count against the task. */
int judge_prefetch_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o, const struct dtss_event *e);
void judge_prefetch_recalled(struct sim *s, uint32_t worker, const struct dtss_message_stop *m);
/* Checks the response to a hold of a task that was prefetched when the request arrived. */
void judge_prefetch_held(struct sim *s, uint64_t id, int32_t result, const struct judge_asked *asked);
void judge_prefetch_launched(struct sim *s, uint32_t worker, uint64_t fence);

/* --- judge_slots.c --- */
int64_t judge_slot_ns(const char *label);
/* Returns a task between after and id that has the same schedule, slot and worker as id, or 0. */
uint64_t judge_slot_twin(struct sim *s, uint64_t id, uint64_t after);
void judge_spans_check(struct sim *s, uint32_t which);
void judge_skips_record(struct sim *s, struct judge_schedule *sch, const struct dtss_value_record *r, uint32_t flags);
void judge_skips_check(struct sim *s, uint32_t which, int64_t every_ns);
/* Counts the slots of (after_ns, until_ns] that lie in a span. */
uint64_t judge_spans_count(const struct judge_spans *ran, int64_t every_ns, int64_t after_ns, int64_t until_ns);
/* Returns the next slot that lies in none. */
int64_t judge_spans_next(const struct judge_spans *ran, int64_t every_ns, int64_t after_ns);

/* --- judge_spec.c --- */
void judge_spec_record(struct sim *s, const struct dtss_spec_record *r, uint32_t flags);

/* --- judge_task.c --- */
/* S18: returns 1 if an attempt of the task has started, and was not merely declined. */
int judge_has_met_deadline(const struct judge_task *t);
int judge_may_cancel(const struct sim *s, const struct judge_task *t);
void judge_task_event(struct sim *s, const struct dtss_event *e);
void judge_attempt_event(struct sim *s, const struct dtss_event *e);
void judge_retired_event(struct sim *s, const struct dtss_event *e);
void judge_removed_event(struct sim *s, const struct dtss_event *e);
void judge_task_record(struct sim *s, const struct dtss_task_record *r, uint32_t flags);

/* --- judge_after.c: what it waits for in others --- */
/* Records the removed dependencies that may count as met. Call it when the task begins, after judge_rerun_begins(). */
void judge_after_begins(struct sim *s, struct judge_task *t);
uint32_t judge_missing(struct sim *s, const struct judge_task *t); /* how much of it has not come */
int judge_doomed(struct sim *s, const struct judge_task *t);       /* 1: some never will */
int judge_unsure(struct sim *s, const struct judge_task *t);       /* 1: of some nobody can tell */
int judge_in_vain(const struct judge_task *parent, uint32_t when); /* 1: or nobody can tell */
/* What took the place of one for which others would wait in vain, up to the first for which they do not. */
uint64_t judge_last_for(const struct sim_judge *j, uint64_t id, uint32_t when);
int judge_stands_for(const struct sim_judge *j, uint64_t id, uint64_t other, uint32_t when); /* 1: other may be that */
void judge_after_probe(struct sim *s, const struct judge_task *t);
int judge_leaves_out(struct sim *s, const struct judge_task *t); /* Its dependencies are met, and leave it out. */

/* --- judge_check.c --- */
void judge_check_spec(struct judge_task *t, const struct dtss_task_spec *spec);
void judge_check_retried(struct sim *s, struct judge_task *t, const struct judge_task *old);
void judge_check_reports(const struct judge_task *t, struct judge_fence *f, const struct dtss_event *e);
void judge_give_up(struct sim *s, const struct judge_task *t, int64_t since_wall, const struct dtss_event *e);
/* Returns the task's next state, or 0 if the ordinary rules decide it. */
uint32_t judge_check_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o,
			   const struct dtss_event *e);

/* --- judge_after_run.c --- */
void judge_after_run_spec(struct judge_task *t, const struct dtss_task_spec *spec);
void judge_after_run_ends(struct sim *s, struct judge_task *t, const struct dtss_event *e);

/* --- judge_items.c --- */
void judge_items_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
void judge_item_begins(struct sim *s, uint64_t id);
void judge_items_read(struct sim *s, struct judge_task *t, const struct dtss_event *e);
void judge_items_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags);

/* --- judge_warning.c --- */
/* Changes a reported outcome to the one that the scheduler has to act on. */
void judge_warning_reported(struct sim *s, struct judge_fence *f, struct dtss_outcome *o);
void judge_warning_attempt(struct sim *s, const struct judge_fence *f, const struct dtss_attempt_record *r);
void judge_warning_settle(struct sim *s);

/* --- judge_stopping.c --- */
int judge_stopping(const struct sim_judge *j, const struct judge_task *t); /* It is cancelled, but its work goes on. */
int judge_predecessor_stopping(const struct sim_judge *j, const struct judge_task *t);
uint32_t judge_array_active(const struct sim_judge *j, uint64_t array); /* Its unfinished and stopping indices. */
int judge_too_many_failed(const struct sim_judge *j, const struct judge_task *t); /* max_failed stops that index. */
int judge_gated(const struct sim_judge *j, const struct judge_task *t); /* Its array does not let it start now. */

/* --- judge_limit.c --- */
void judge_limit_spec(struct judge_task *t, const struct dtss_task_spec *spec);
void judge_limit_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags);
void judge_limit_count(struct sim *s, uint64_t now_ns);                   /* Call it before the next three. */
int judge_limited(const struct sim_judge *j, const struct judge_task *t); /* A limit may keep it from starting. */
uint32_t judge_limit_why(const struct sim_judge *j, const struct judge_task *t); /* of such a task; 0: not known */
void judge_limit_grant(struct sim *s, const struct judge_task *t, const struct dtss_event *e);
void judge_limit_refund(struct sim *s, const struct judge_task *t); /* Its attempt was declined. */
void judge_limit_lead(struct sim *s);
void judge_limit_settle(struct sim *s); /* the batch is over */

/* --- flow/judge_bulk.c --- */
/* id is the call's task, or 0. */
void judge_bulk_asked(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t id);
int judge_may_be_barred(const struct sim_judge *j, const struct judge_task *t);
/* Returns 1 if the response is of a promotion or a bulk cancel or hold, and needs no further check. */
int judge_bulk_replied(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_answer *a,
		       uint64_t id);
void judge_barrier_grant(struct sim *s, uint64_t id);    /* S70: checks the assignment of this task. */
void judge_barrier_rest(struct sim *s, uint64_t now_ns); /* Ends every excuse once all barriers have expired. */
void judge_promote_wakes(struct sim *s, struct judge_task *t, const struct dtss_event *e); /* It leaves delayed. */
void judge_promote_record(struct sim *s, struct judge_task *t, const struct dtss_task_record *r);

/* --- judge_debounce.c --- */
uint64_t judge_debounce_front(const struct sim_judge *j, const struct judge_task *t); /* its predecessor, or 0 */
void judge_debounce_begins(struct sim *s, struct judge_task *t, const struct dtss_event *e);
void judge_debounce_again(struct sim *s, struct judge_task *t, const struct dtss_event *e);
void judge_debounce_grant(struct sim *s, const struct judge_task *t, uint64_t id);
void judge_debounce_settle(struct sim *s);

/* --- judge_retry.c --- */
void judge_retry_prepare(struct sim *s, const struct dtss_batch *b); /* of which its new tasks are retries */
void judge_retry_begins(struct sim *s, uint64_t id);                 /* any new task */
void judge_retry_settle(struct sim *s, const struct dtss_batch *b);  /* it is over */
void judge_retry_removed(struct sim *s, uint64_t id);
void judge_blamed_event(struct sim *s, const struct dtss_event *e);
void judge_signals_rest(struct sim *s);
int judge_slot_by_hand(const char *slot);
void judge_signal_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags);
void judge_heard_event(struct sim *s, const struct dtss_event *e);
void judge_hears(struct sim *s, uint64_t id); /* S14: it waits no more for a signal */
void judge_retry_replied(struct sim *s, uint64_t id, const struct dtss_answer *a, uint64_t last_id, int once);
void judge_retry_view(struct sim *s, uint32_t scheduler, const struct dtss_task_view *view, uint64_t last_id);

/* --- judge_grant.c --- */
void judge_grant(struct sim *s, uint64_t id, const struct dtss_event *e);

/* --- judge_attempt.c --- */
void judge_attempt_record(struct sim *s, const struct dtss_attempt_record *r, uint32_t flags);
/* It has ended with this event: does that follow from what was reported, and does the task go where its policy says? */
void judge_attempt_ended(struct sim *s, uint64_t id, const struct dtss_event *e);
void judge_attempt_free(struct sim *s, struct judge_task *t); /* its slot is free again */
void judge_loss_refunded(struct sim *s, const struct dtss_event *e);
void judge_late_success(struct sim *s, uint64_t id, const struct dtss_event *e);

/* --- judge_agent.c --- */
uint64_t judge_term_ns(uint64_t lease_ms); /* so long after a lease began its process is told to end */

void judge_superseded(struct sim *s, uint64_t fence);

/* --- worker/judge_timeout.c: changed time limits --- */
uint64_t judge_timeout_longest_ms(const struct judge_task *t); /* of its live attempt, as stored; 0: none */
void judge_timeout_record(struct sim *s, uint64_t id, const struct record_timeout *changed);
void judge_timeout_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
void judge_timeout_replied(struct sim *s, uint64_t id, int32_t result);
void judge_timeout_assigned(struct sim *s, struct judge_fence *f, const struct dtss_message_assign *a);
void judge_timeout_told(struct sim *s, const struct dtss_message_answer *a);
/* Checks that the backstop, which has ended the attempt, has waited for every limit that its worker was sent. */
void judge_timeout_backstop(struct sim *s, const struct judge_task *t, const struct judge_fence *f);
/* Checks that the agent, which stops the process for its time limit, does not do so too early. */
void judge_timeout_stopped(struct sim *s, uint32_t worker, const struct sim_proc *p);

/* --- worker/judge_terms.c --- */
void judge_terms_record(struct sim *s, const struct dtss_attempt_record *r,
			uint64_t lease_ms); /* after judge_attempt_record() */
/* Notes which attempts have a stop deadline in the stored value "stop_deadlines". */
void judge_terms_stops_record(struct sim *s, const struct dtss_value_record *r);
void judge_terms_sent(struct sim *s, const struct dtss_message *m);
/* The leader has accepted this heartbeat, which lists the attempt. */
void judge_terms_heard(struct sim *s, struct judge_fence *f, const struct dtss_message *m,
		       const struct dtss_held *held);
void judge_terms_told(struct sim *s, const struct dtss_message_answer *a);
/* An agent has received the response to a heartbeat that it sent at sent_ns. */
void judge_terms_answered(struct sim *s, const struct dtss_message_answer *a, uint64_t sent_ns);
/* Returns 1 if the attempt's stop deadline may have ended its grace periods by now. */
int judge_terms_may_have_stopped(const struct sim *s, const struct judge_fence *f);
/* Checks that the leader has waited for the extended lease of an attempt that it has declared lost. */
void judge_terms_lost(struct sim *s, const struct judge_fence *f);
/* Returns the true time at which its agent ends the attempt by its extended lease, or 0. */
uint64_t judge_terms_term_ns(const struct judge_fence *f);
/* Returns the latest time on the leader's clock until which the lease of the attempt may last. */
uint64_t judge_terms_end_ns(const struct sim *s, const struct judge_fence *f);

/* --- judge_absence.c --- */
void judge_absence_record(struct sim *s, const struct dtss_absence_record *r, uint32_t flags);
void judge_absence_prepare(struct sim *s, const struct dtss_batch *b);
void judge_unreached_record(struct sim *s, const struct dtss_value_record *r);
/* Returns until when an attempt of that incarnation must not be reassigned; 0: its lease decides. */
uint64_t judge_absence_owed_ns(const struct sim *s, const struct judge_worker *w, uint64_t incarnation);
void judge_leave_event(struct sim *s, const struct dtss_event *e);
void judge_absence_lead(struct sim *s); /* a leader begins, and who has work is waited for */
/* The leader took a heartbeat that tells of this epoch. */
void judge_absence_heard(struct sim *s, struct judge_worker *w, const struct dtss_heartbeat *hb);
void judge_follow(struct sim *s, uint32_t worker, uint64_t epoch); /* its agent is told of that epoch */
/* When its last lease began, or will begin once its scheduler has been away for as long as it said. */
uint64_t judge_lease_from(const struct sim *s, uint32_t worker, const struct judge_fence *f);
uint64_t judge_absence_ns(const struct sim *s, const struct judge_worker *w); /* on the leader's clock; 0: a lease */

/* --- worker/judge_release.c --- */
void judge_release_launched(struct sim *s, uint32_t worker, uint64_t fence);

/* --- judge_replaced.c --- */
uint64_t judge_replaces(const char *const *tags, size_t count); /* the incarnation that the tags declare dead, or 0 */
void judge_proof_heard(struct judge_worker *w, const struct dtss_heartbeat *hb);
int judge_proven_dead(const struct judge_worker *w, uint64_t incarnation);
/* Returns 1 if the worker has an attempt whose process that incarnation does not show to be dead. */
int judge_has_twin(struct sim *s, const struct judge_worker *w, uint64_t incarnation, uint64_t replaces);

/* --- judge_worker.c --- */
void judge_worker_record(struct sim *s, const struct dtss_worker_record *r, uint32_t flags);
void judge_worker_prepare(struct sim *s, const struct dtss_batch *b); /* which of them change in it */
void judge_worker_event(struct sim *s, const struct dtss_event *e);
void judge_worker_settle(struct sim *s); /* the batch is over */

/* --- judge_key.c --- */
void judge_key_begin(struct sim *s, uint64_t id);
void judge_key_ended(struct sim *s, uint64_t id, const struct dtss_event *e);
void judge_key_event(struct sim *s, const struct dtss_event *e);
void judge_key_lead(struct sim *s);
void judge_key_record(struct sim *s, const struct dtss_key_record *r, uint32_t flags);
void judge_key_settle(struct sim *s); /* the batch is over */
void judge_key_rest(struct sim *s, uint64_t now_ns);
/* S2: a unique submission for now and without a deadline has been merged into this task. */
void judge_key_merged(struct sim *s, uint64_t id, int64_t wall_ns);
/* Returns 1 if the task that has overtaken t is unfinished, or has finished after this time. */
int judge_key_overtaken(struct sim *s, const struct judge_task *t, int64_t since_wall);

/* --- worker/judge_submitter.c --- */
/* Returns 1 if the stored state already requires the scheduler to refuse this submitter. */
int judge_submitter_is_stopped(struct sim *s, const struct dtss_submitter *submitter);
void judge_submitter_replied(struct sim *s, const struct sim_job *job, const struct dtss_answer *a); /* to ASK_SUBMIT */

/* --- judge_once.c --- */
void judge_once_record(struct sim *s, const struct dtss_once_record *r, uint32_t flags);
void judge_receipt_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags);
void judge_once_lead(struct sim *s);
void judge_once_settle(struct sim *s); /* the batch is over */
void judge_once_replied(struct sim *s, const struct sim_call *call, const struct dtss_answer *a);

/* --- judge_each.c --- */
const char *judge_each_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec); /* its worker's name */
void judge_each_prepare(struct sim *s, int is_under_way);
/* 1: told, the tasks and skips of the batch, are enough for so many slots. */
int judge_each_accounts(struct sim *s, uint64_t slots, uint64_t told);
void judge_each_settle(struct sim *s, int same_schedule); /* 0: it was added or removed in this batch */

/* --- judge_file.c --- */
void judge_file_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
int judge_file_key(struct sim *s, const char *key, uint32_t flags); /* 1: the key of this record is a file's */
void judge_file_settle(struct sim *s);
void judge_access_replied(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_answer *a,
			  const struct judge_asked *asked);
void judge_file_replied(struct sim *s, const struct sim_call *call, int result, const struct judge_asked *asked);
void judge_file_end(struct sim *s);

/* --- judge_schedule.c --- */
void judge_schedule_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
void judge_value_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags);
struct wire_in;
int judge_skip_text(struct wire_in *in); /* Returns 0 if the string is NULL. */
void judge_schedule_prepare(struct sim *s);
void judge_schedule_settle(struct sim *s); /* the batch is over */
void judge_schedule_rest(struct sim *s, struct dtss_time now);

/* --- judge_run.c --- */
struct judge_run *judge_run_named(struct sim *s, const char *name);
void judge_run_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
void judge_archive_record(struct sim *s, const struct dtss_archive_record *r, uint32_t flags);
int judge_queued(const struct sim *s, const struct judge_task *t);
void judge_run_expired(struct sim *s, const struct judge_task *t, const struct dtss_event *e);
void judge_run_settle(struct sim *s);

/* --- judge_stale.c. seq is the last event that was durable when the request arrived. --- */
/* Applies the rule to the latest try of a task of a run. */
struct judge_stale judge_stale(struct sim *s, const struct judge_task *t, uint64_t seq);
/* Checks the stale tasks in a response, unless the run has changed since the request. */
void judge_stale_replied(struct sim *s, const struct judge_run *run, const struct dtss_run *said, uint64_t seq);

/* --- judge_select.c --- */
/* Returns 1 if the request selects exactly the tasks and indices of the rerun whose new tasks begin with this ID. */
int judge_selects(struct sim *s, const struct judge_rerun *r, uint64_t first, uint32_t shape);

/* --- judge_rerun.c --- */
void judge_run_asked(struct sim *s, const struct sim_call *call, struct judge_asked *asked);
int judge_mark_asked(const struct sim_judge *j, const struct judge_task *t);
void judge_rerun_begins(struct sim *s, uint64_t first);
void judge_run_replied(struct sim *s, const struct sim_call *call, const struct dtss_answer *a,
		       const struct judge_asked *asked);

/* --- judge_group.c --- */
void judge_team_spec(struct sim *s, struct judge_task *t, const struct dtss_task_spec *spec);
uint32_t judge_team_lives(struct sim *s, const struct judge_task *t); /* it must wait for a task of its group */
void judge_handler_moves(struct sim *s, const struct judge_task *t, const struct dtss_event *e); /* out of waiting */
void judge_team_retried(struct sim *s, uint64_t id); /* id is a new retry. */
int judge_final_may_run_again(const struct sim *s, const struct judge_task *t);
void judge_finals_end(struct sim *s);
void judge_team_skipped(struct sim *s, uint64_t id);
/* S66: returns 1 if the task must be skipped, because the group that it waits for has finished without succeeding. */
int judge_team_skips(struct sim *s, const struct judge_task *t);
void judge_team_record(struct sim *s, const struct dtss_value_record *r);
void judge_team_settle(struct sim *s); /* the batch is over */
/* --- judge_array.c --- */
#define JUDGE_AFTER_FOLLOWED DTSS_AFTER_WHENS /* in place of DTSS_AFTER_EACH, once it goes on beside the other one */
void judge_array_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec); /* of one, or of an index */
uint64_t judge_array_span(struct sim *s, uint64_t id);                                /* ids that it reserves */
void judge_array_begins(struct sim *s, uint64_t id);                                  /* an index */
void judge_array_ended(struct sim *s, uint64_t id, uint32_t state);                   /* any task */
/* Returns 1 if t is an index that the retry of its whole array has replaced. */
int judge_array_replaced(const struct sim_judge *j, const struct judge_task *t);
int judge_array_is_whole(const struct sim_judge *j, const struct judge_task *t); /* of the scheduled workflow */
void judge_array_runs_on(struct sim *s, const struct dtss_event *e);
void judge_array_cancelled(struct sim *s, uint64_t id); /* any task */
void judge_array_settle(struct sim *s, const struct dtss_batch *b);
void judge_array_rest(struct sim *s);

/* --- judge_notice.c --- */
void judge_notice_asked(struct judge_task *t, const struct dtss_task_spec *spec);
void judge_notice_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
void judge_notice_value(struct sim *s, const char *name, uint32_t flags);
void judge_notice_event(struct sim *s, const struct dtss_event *e);
/* notify/judge_alert.c */
uint32_t judge_alert_is_overdue(struct sim *s, const struct dtss_task_spec *spec); /* 1: it reports that. */
void judge_alert_task(struct sim *s, const struct dtss_task_spec *spec);
void judge_alert_value(struct sim *s, const struct dtss_value_record *r, uint32_t flags);
void judge_alert_event(struct sim *s, const struct dtss_event *e);
void judge_alert_success(struct sim *s, uint32_t schedule); /* A task or a whole run of it has succeeded. */
void judge_alert_settle(struct sim *s);                     /* The batch is over. */
void judge_notice_end(struct sim *s);                       /* of the run */

/* --- judge_owed.c --- */
void judge_owes(struct sim *s, const struct judge_worker *w, const struct dtss_heartbeat *hb); /* the leader took it */
void judge_owes_no_more(struct sim *s, const struct dtss_message *m);                          /* it is told */

/* --- judge_rest.c --- */
uint64_t judge_continued(const struct sim *s, int64_t since_wall, uint64_t wait_ns);
void judge_reign(struct sim *s, uint32_t scheduler, uint64_t epoch, const struct dtss_event *e);
void judge_rest(struct sim *s, struct dtss_time now); /* the leader has nothing left to do */

/* --- judge_fair.c: S21, L4 --- */
void judge_fair_spec(struct sim *s, struct judge_task *t, const struct dtss_task_spec *spec);
void judge_fair_ready(struct sim *s, struct judge_task *t);
/* Returns 1 if the task's queue may have been shared by owner while the task was ready. It can then reserve without waiting. */
int judge_waited_by_owner(const struct sim_judge *j, const struct judge_task *t);
/* Returns 1 if any ready task may hold a reservation. */
int judge_any_may_reserve(const struct sim *s);
void judge_fair_grant(struct sim *s, uint64_t id, const struct judge_worker *w, int asked_for);
/* Returns 1 if the ready task u, should it fit on a worker, must be assigned before the task t. */
int judge_fair_ahead(struct sim *s, uint64_t u_id, uint64_t t_id);
int judge_may_reserve(const struct sim *s, const struct judge_task *t, uint64_t now_ns);
/* Returns 1 if a reservation for another task may keep t off the worker. */
int judge_may_be_reserved(const struct sim *s, const struct judge_worker *w, const struct judge_task *t,
			  uint64_t now_ns);
uint32_t judge_penalty(const struct judge_task *t, const struct judge_worker *w); /* The lowest is preferred. */

/* --- judge_view.c: S26 --- */
uint32_t judge_why(struct sim *s, uint64_t id, struct dtss_time now, uint32_t *ret_count); /* 0: not known */
void judge_view_stats(struct sim *s, const struct dtss_stats *stats);
void judge_view_workers(struct sim *s, const struct dtss_answer *a, int rest);
void judge_view_task(struct sim *s, const struct dtss_task_view *v, uint64_t since_seq, int rest);

/* --- usage/judge_usage.c: S52 --- */
void judge_usage_ended(struct sim *s, struct judge_task *t, const struct dtss_event *e);
void judge_usage_record(struct sim *s, const struct dtss_value_record *r);
void judge_usage_settle(struct sim *s);

/* --- judge_watch.c: S19 --- */
void judge_watch_committed(struct sim *s, const struct dtss_event *e);
void judge_watch(struct sim *s);

/* --- judge_fold.c: S20 --- */
void judge_fold_apply(struct sim *s, const struct dtss_batch *b);
void judge_fold_compare(struct sim *s, const struct dtss_sched *sched);
void judge_fold_store(struct sim *s);
void judge_meta_record(struct sim *s, const struct dtss_meta_record *r, uint32_t flags);

/* --- flow/judge_priority.c: these check a new task, a priority event, and the response to a change --- */
void judge_priority_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec);
void judge_priority_event(struct sim *s, const struct dtss_event *e);
void judge_priority_replied(struct sim *s, uint64_t id, int32_t result);

#endif
