/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_JUDGE_H
#define DTSS_SIM_JUDGE_H

#include <dtss.h>
#include <dtss/sim.h>
#include "codec/record.h"
#include "sim/client/client.h"
#include "sim/checker/judge_limit.h"
#include "sim/checker/judge_run.h"
#include "sim/checker/judge_schedule.h"
#include "sim/checker/usage/judge_usage.h"
#include "sim/shared/shared.h"

/*
 * The judge: what dtss_invariants(7) promises, each under its identifier, from what can be seen from outside alone.
 *
 *      batches that are durable ──► events, records ─┐
 *      heartbeats that a leader got ─────────────────┼──► a model of the tasks, attempts, workers and keys, folded
 *      what workers started and saw end ─────────────┤    by rules of its own ──► violation
 *      what clients asked, and were told ────────────┘
 *
 * Nothing of the engine is asked but what it answers to a client, and whether it has anything left to do: at rest, with
 * all that it knows durable, all that was due must have happened.
 */
#define JUDGE_NO_SECRET 126    /* ENOKEY */
#define JUDGE_PERMANENT 65536  /* the err of a failure that a retry would repeat */
#define JUDGE_STORED 536870912 /* the bit in the err of a snooze whose attempt keeps its record */
#define JUDGE_PREFETCH 4
#define JUDGE_PREFETCH_TAG "dtss:prefetch:4"
#define JUDGE_UNSTARTED 65540 /* the err of an attempt that its worker returned without starting it */
#define JUDGE_DECLINED 65537  /* the err of an attempt that its worker released for lack of a handler */
#define JUDGE_TRANSIENT 65541 /* the err of an attempt that its worker released because of an outage */
#define JUDGE_TASKS_MAX 1024  /* ids; a run makes fewer */
#define JUDGE_FENCES_MAX 1024 /* the newest attempts; a power of two */
/* The model keeps only a few of the IDs that an array of items reserves. The gap is larger than the whole model. */
#define JUDGE_ITEM_IDS 8
#define JUDGE_GAP (DTSS_ITEMS_MAX - JUDGE_ITEM_IDS)
#define JUDGE_AT(id) (((id)&DTSS_CELL_LAST_ID(0)) % JUDGE_GAP) /* the index of a task in the arrays of the model */
#define JUDGE_KEYS_MAX 384
#define JUDGE_ONCES_MAX 1024
#define JUDGE_REQUIREMENTS_MAX 512
#define JUDGE_STANDSTILL_MS 1000 /* who is called so much later stood still */
#define JUDGE_WORKERS_MAX 24     /* by name: agents, and placement workers */
#define JUDGE_RETURNS_MAX 256    /* workers that are forgotten and register again in one batch */
#define JUDGE_TEAMS_MAX 128      /* numbers of jobs */
#define JUDGE_TAGS_MAX 32        /* the bits of a set of tags; each release adds one tag */
#define JUDGE_RESOURCES_MAX 4
#define JUDGE_AFTER_MAX 8
#define JUDGE_RULES_MAX 4
#define JUDGE_PAST_MAX 8 /* transitions of a task that are remembered */
#define JUDGE_SCHEDULERS_MAX DTSS_SIM_SCHEDULERS_MAX
#define JUDGE_EPOCHS_MAX 1024
#define JUDGE_SENT_MAX 64      /* heartbeats of a worker whose answer may still come */
#define JUDGE_HEARD_MAX 16     /* moments at which a worker was heard */
#define JUDGE_ASKED_MAX 512    /* requests of a scheduler that are not yet answered: SIM_OPEN_CALLS_MAX */
#define JUDGE_WALLS_MAX 64     /* settings of a wall clock; the time of an event before them is not known */
#define JUDGE_ADDRESSES_MAX 16 /* of one scheduler, that are told apart */
#define JUDGE_ARRAYS_MAX 256
#define JUDGE_STOOD_MAX 4   /* standstills of a scheduler that are remembered */
#define JUDGE_PROVEN_MAX 32 /* incarnations of a worker that are remembered as dead */
#define JUDGE_ENDS_MAX 4    /* ends of one attempt that were reported */

struct judge_requirement {
	uint32_t tags;           /* bit set */
	uint32_t takers, choosy; /* likewise: a worker with a tag of choosy must have one of takers */
	uint32_t queue, queues;  /* likewise: a worker with a tag of queues must have the tag queue */
	uint64_t amounts[JUDGE_RESOURCES_MAX];
};

struct judge_policy {
	uint32_t attempts_max, lost_max, multiplier_milli;
	int jitter;
	uint64_t min_ms, max_ms;
	uint32_t rule_count;
	struct dtss_retry_rule rules[JUDGE_RULES_MAX];
};

struct judge_past {
	uint64_t seq;
	uint32_t state;
};

/* See judge_fair.c. */
struct judge_fair_task {
	uint32_t tenant;        /* 0: it has no fair key */
	uint32_t prefer, avoid; /* bit sets of tags */
	uint64_t ready_ns;      /* when it last became ready, on the leader's monotonic clock; 0: not known */
	uint64_t ready_reign;   /* under which leader */
	uint64_t ready_gift;    /* after how many assignments */
};

/* See flow/judge_comeback.c. */
struct judge_comeback {
	uint8_t is_due; /* Its last attempt has failed or snoozed, so it goes to the back when it becomes ready. */
	uint8_t has_snoozed;
	uint8_t is_unsure;  /* It was declined, and keeps its place if it has an alternative, which no event tells. */
	uint8_t is_back;    /* It is ready, and has done so. */
	uint8_t is_loaded;  /* A later leader has derived its place from the records. */
	uint64_t low, high; /* bounds of the last ID that is ahead of it */
	uint64_t seq;       /* the event that made it ready */
	int64_t due_wall;   /* the stored end of its backoff */
	uint32_t overtakes_left; /* how many more tasks that came back may be assigned before it */
};

struct judge_fair {
	uint64_t lead_ns;                             /* when the leader began, on its monotonic clock; 0: not known */
	uint64_t served[SIM_QUEUES + 1][SIM_TENANTS]; /* the last assignment under this leader; 0: none */
};

/* See worker/judge_loss.c. */
struct judge_loss_task {
	uint8_t is_command;
	uint8_t was_lost; /* The last attempt that a worker could start was lost. */
	uint8_t had_lost; /* was_lost before its last attempt, which the next one may overwrite */
	uint8_t may_wait; /* It was a suspect then, so it may wait for an idle worker. */
	uint32_t excuses; /* Its losses that did not count because it did not run alone. */
	uint64_t
		shared_reign; /* The last reign in which another attempt joined its attempt, or the reverse; 0: none. */
};

struct judge_loss_worker {
	uint64_t suspect; /* The suspect that was assigned last, while it is live. */
	uint64_t alone_until_ns, alone_reign, alone_incarnation;
	uint64_t stopped[JUDGE_PROVEN_MAX]; /* A ring of the incarnations that have announced a stop. */
	uint32_t stop_count;
	uint64_t stop_incarnation, stop_reign, stop_true_ns; /* The last announcement that the leader took. */
};

/* See dtss_flow(7). */
struct judge_flow {
	uint64_t every_ms, give_up_ms;
	uint64_t source;                          /* The task that lists this array's items, or 0. */
	uint64_t items_fence;                     /* The attempt that has listed its items, or 0. */
	int64_t awaited_ns;                       /* The scheduled time of the run that it still waits for, or 0. */
	int64_t waited_ns;                        /* The same after a successful or optional wait, */
	uint64_t waited_seq;                      /* which ended in the batch with this last event. */
	uint64_t first_grant_seq, last_grant_seq; /* of its attempts; 0: it has had none */
	int64_t least_grant_wall;
	uint8_t is_mark;     /* It has DTSS_LABEL_MARKED, unlike the waiting task that a mark has finished. */
	uint8_t condition;   /* of its specification. 0: none; 1: if; 2: unless */
	uint32_t conditions; /* likewise, in two bits for each member of its scheduled workflow */
	uint8_t allows_failure, has_work, gave_up;
	uint8_t needs_condition, has_passed;
	uint8_t said_passed;            /* Its record says that the condition has let it run. */
	uint8_t is_skipped_by_group;    /* Its record says that its awaited group did not succeed. */
	uint8_t passes;                 /* The state after an intermediate event, or 0. */
	uint8_t passing_status;         /* The condition's exit status that lets the task run. */
	uint8_t needs_items, has_items; /* They have not been read yet; they are stored. */
};

/* See flow/judge_warning.c. */
struct judge_warnings {
	uint64_t allow, must, may;
	uint64_t of_indices; /* by its record */
	uint8_t is_strict;
	uint8_t is_after_failure; /* by its record */
};

struct judge_task {
	uint32_t state; /* enum dtss_task_state; NEW: not yet */
	uint32_t cause;
	uint32_t schedule;    /* index + 1; 0: none */
	uint32_t notify;      /* a bit for each state in which its end is to be told */
	uint32_t told;        /* by so many tasks */
	uint32_t is_notice;   /* 1: it is the notification of a task or a schedule, or a retry of one */
	uint32_t is_overdue;  /* 1: that notification reports an overdue schedule */
	uint64_t notice_of;   /* it tells of that end; 0: of none */
	uint32_t job;         /* index + 1 of the client's; 0: not known */
	uint32_t requirement; /* index */
	uint32_t array;       /* index + 1, of one; 0: it is none */
	uint64_t array_of;    /* of an index: its array */
	uint32_t array_index;
	uint32_t bytes;        /* as tasks_bytes_max counts it */
	uint8_t is_in_backlog; /* An earlier batch has stored it. */
	uint8_t unique;        /* It has DTSS_SPEC_UNIQUE. */
	uint8_t is_changed;    /* A retry has replaced its payload. */
	uint8_t no_requeue;
	uint64_t
		unfinished_run; /* With no_requeue: the fence of a command that has run, and has no outcome of its own. */
	uint8_t spec_seen, retired, held_asked, cancel_asked, hold_asked, release_asked, retry_asked, remove_asked;
	uint8_t may_be_barred; /* A bulk cancel or hold may have raised a barrier that selects it. */
	uint8_t promote_asked;
	uint8_t woke_early;   /* It was promoted, and its record has not been seen since. */
	int64_t woke_wall;    /* Likewise, when a wait ended that a promotion may have ended; otherwise 0. */
	uint8_t unmet;        /* Its record says that a dependency outside its group is why it was skipped. */
	uint64_t outdated_by; /* The latest retry in its group for which this final task could no longer wait, or 0. */
	uint8_t container;    /* It has an image. */
	uint8_t has_uploads, has_artifacts;
	uint8_t key_gone;    /* its key was forgotten */
	uint8_t removed;     /* it left the store */
	uint8_t prunable;    /* See judge_run_prunable(). */
	uint8_t tell_later;  /* there was no room for that */
	uint8_t once;        /* the request that made it is remembered, or was */
	uint8_t rerun_asked; /* A bulk retry may run all indices of this array again. */
	uint8_t retry_free;  /* somebody may have retried it who does not ask that this be done once */
	uint8_t parent;      /* others wait for it, or did */
	uint8_t lost_last;   /* the last attempt ended as lost, and nothing was decided since */
	uint8_t after_lead;  /* it backs off, and a leader began meanwhile */
	int32_t priority;
	int32_t said_priority;   /* the override in its newest record, or 0 */
	int32_t former_priority; /* before the event priority_seq changed it */
	uint64_t priority_seq;
	uint32_t attempts, failed, lost, free;
	uint64_t anchor;              /* the fencing token of the snooze whose streams its attempt may continue, or 0 */
	uint8_t snoozed, replaceable; /* Its last attempt snoozed, and the next one takes the same number. */
	uint64_t hold_true_ns;        /* when a hold was first requested */
	uint8_t voided;               /* Its prefetched attempt was returned, lost or rejected, and does not count. */
	uint8_t prefetched, returned; /* Its last attempt had no slot and no reported start; it was given back. */
	uint32_t failed_on, unable_on; /* bit sets of the workers on which it failed, and that could not start it */
	uint32_t declined_on;          /* bit set of the workers that have declined it */
	uint32_t declined;             /* the number of the last attempt that a worker declined, or 0 */
	uint32_t declines_in_row;      /* that end with that attempt */
	uint32_t declined_again;       /* 1: the worker of that attempt had declined it before. */
	uint32_t live;                 /* enum dtss_attempt_state of the last attempt; 0: none is live */
	uint64_t fence;                /* of the last attempt */
	uint32_t worker;               /* index + 1 */
	uint64_t reign, ended_batch;   /* under which leader it was submitted, and in which batch it ended */
	uint64_t live_seq;             /* the event that made its attempt leased, or stopping */
	uint64_t retry_of, successor;
	uint64_t overtaken_by;   /* the newest task with its unique key that was created to start before it, or 0 */
	uint64_t retry_asked_at; /* the newest task when its retry was first requested */
	int64_t slot_ns;         /* for which its schedule made it; 0: none, or by hand */
	const char *slot_worker; /* with slot_ns: the worker that it is for; "": any */
	uint64_t said_successor, culprit; /* by its record */
	uint8_t culprit_changed, said_heard;
	uint32_t team;             /* its group, by the first job in it; 0: none */
	uint8_t last;              /* it waits for all others of that */
	uint64_t run, awaited_run; /* its group and the one that it waits for, by their first tasks; 0: none */
	uint64_t home;             /* the same as run, or the group of its array if it is an index */
	uint32_t member;           /* its number in its group, which its retries keep */
	uint32_t try, shape;       /* its labels DTSS_LABEL_TRY and SIM_LABEL_SHAPE, or 0 */
	uint8_t is_rerun;          /* A rerun has created it. */
	uint8_t superseded;        /* It was removed, and its run has been rerun since. */
	uint8_t marked, dropped, backfilled, mark_asked;
	uint8_t is_stand_in;            /* It reports a rejected outbox row. */
	int64_t past_ns;                /* the scheduled time for which it was backfilled, or 0 */
	uint8_t handler;                /* and runs only if one of them failed */
	uint8_t awaits, heard;          /* a signal */
	uint8_t follows;                /* a retry that nobody had to ask for */
	uint64_t spec_hash, asked_hash; /* of its specification: as it is stored, and as its client asked for it */
	struct judge_policy policy;
	struct judge_fair_task fair;
	struct judge_comeback comeback;
	struct judge_keys keys;
	struct judge_flow flow;
	struct judge_loss_task loss;
	struct judge_warnings warnings;
	uint64_t timeout_ms, deadline_ms;
	struct record_timeout changed_timeout; /* as in its newest record */
	int64_t not_before_ns;
	uint32_t after_count;
	uint64_t after[JUDGE_AFTER_MAX];
	uint8_t when[JUDGE_AFTER_MAX]; /* enum dtss_after_when */
	uint8_t had[JUDGE_AFTER_MAX];  /* The dependency was removed, but a try before a rerun had started. */
	uint8_t ran;                   /* it had begun when it ended */
	uint8_t singleton;
	uint64_t turn_below; /* A singleton waits only for the tasks with lower IDs; 0: for all older ones. */
	uint8_t turn_on;     /* It waits only for the tasks that are bound to the same worker. */
	uint64_t on_hash;    /* of the tag that binds it to one worker; 0: none */
	uint8_t on_hold;     /* as submitted, or as requested last */
	int64_t created_wall, started_wall, perhaps_wall, finished_wall, since_wall;
	uint32_t outage_attempt, outage_streak;      /* its last transient attempt, and how many came in a row */
	uint64_t measured_ms;                        /* as in judge_fence, of the last attempt that has one */
	uint64_t wait_ns, wait_low_ns, wait_high_ns; /* a backoff, and between what it must be; wait_ns 0: none */
	uint8_t wait_fresh;                          /* only the bounds are known yet */
	/* on the leader's monotonic clock; 0: not known, DTSS_NEVER: not set */
	uint64_t due_ns;                   /* end of a backoff */
	uint64_t deadline_ns;              /* to start first */
	uint64_t phase_ns;                 /* Its start or run timeout began no earlier; 0: not known. */
	uint64_t phase_max_ns;             /* A heartbeat may have restarted that timeout at this time. */
	uint8_t is_counted;                /* in the usage totals */
	char name[12], queue[12], key[20]; /* of its specification; no key: "" */
	uint32_t past_count;
	struct judge_past past[JUDGE_PAST_MAX];
};

/* Bit sets are of its indices. */
struct judge_array {
	uint64_t id;
	uint32_t all, begun, good; /* good: succeeded */
	uint32_t once;             /* likewise, and perhaps done once more since */
	uint32_t live;             /* begun, and not ended */
	uint32_t succeeded, failed, cancelled, skipped;
	uint32_t max_active, max_failed;
	uint32_t tolerated; /* failed, at the latest retry of an index */
	uint64_t origin;    /* of a continuation: the array that made its indices */
	uint64_t lead;      /* whom it follows; 0: nobody */
	uint8_t is_unsized; /* Its items decide its indices, so all is 0 until they are read. */
};

/* An attempt: what is known of its process, and what was reported of it. */
struct judge_fence {
	uint8_t has_digest; /* Its last record has the digest of an image. */
	uint64_t fence;
	int64_t granted_wall;
	uint64_t measured_ms; /* The duration that its worker has reported, or 0. */
	uint64_t warnings;    /* Those that its worker has reported and its task does not allow. */
	uint64_t incarnation;
	uint64_t ended_seq;       /* it was live until then; 0: it still is, or never was */
	uint64_t renewed_ns;      /* on the clock of the leader: the last heartbeat that it took, or the beginning */
	uint64_t renewed_true_ns; /* that heartbeat on the true clock; 0: none yet */
	uint64_t renewed_max_ns;  /* the same, but of all that it may have taken */
	uint64_t term_ns;         /* true: when its agent is to end it by its assignment; 0: it got none */
	uint64_t extended_ms;     /* its stored extended lease, or 0 */
	uint64_t extended_true_ns, extended_told_ms; /* as its agent has last heard: from when, and for how long */
	uint64_t stop_true_ns;                       /* the earliest stop deadline that its agent has announced, or 0 */
	uint64_t stop_wait_ns; /* on the clock of the leader: when its grace periods are surely over, or 0 */
	uint64_t stop_reign;
	uint8_t is_stop_stored; /* A leader has stored its stop deadline. */
	uint64_t doubt_ns;      /* on the clock of the leader: see judge_note_doubt(); 0: no end is known */
	uint64_t listed_first;  /* number of the first heartbeat that listed it */
	uint64_t listed_last;   /* and of the last one; all between them did too */
	uint64_t acked_true_ns; /* sending of the last heartbeat that listed it and was answered */
	uint64_t told_ns; /* on the clock of the leader: its assignment was sent, or the leader began; 0: not yet */
	uint64_t task;
	uint32_t attempt, worker;
	uint8_t live, ran, reported_count, started_reported, unlisted;
	uint8_t stop_told, is_condition, listed_ended;
	uint8_t heard_early;        /* told_ns is only an upper bound, and renewed_ns is the lower one. */
	uint8_t told_assumed;       /* told_ns is from a turn without memory; no assignment was seen. */
	uint8_t launched, recalled; /* Its agent has begun to start it; it was told to return it before that. */
	uint64_t received_ns;       /* on the clock of its agent; 0: not yet */
	uint8_t charged;            /* Its loss counts against lost_max. */
	uint8_t forgotten;          /* the leader heard that its worker has it no more */
	uint8_t end_in_lost;        /* Its outcome came with a heartbeat for which a scheduler had no memory. */
	/* the reign in which the leader heard that a worker has it, though ...; 0: none */
	uint64_t stranger;        /* ... it is not live */
	uint64_t stop_owed;       /* ... it is to be stopped, and the worker does not know yet */
	uint64_t assign_owed;     /* the reign in which it heard that the worker never got it; 0: none */
	uint8_t stood;            /* its scheduler stood still meanwhile */
	uint8_t superseded;       /* its worker was told to stop it */
	uint64_t epoch;           /* of who gave it out, as its worker heard */
	uint64_t timeout_told_ms; /* the longest time limit that its worker was sent; DTSS_NEVER: none */
	uint8_t given_up;         /* for its silence about a start, or long after its timeout: it may still be there */
	int32_t exit_code;        /* of its process, when it ran to its end */
	uint32_t signal;
	uint32_t end_cause;  /* likewise */
	uint32_t stop_cause; /* for which its agent first told it to end; NONE: it did not */
	struct dtss_outcome reported[JUDGE_ENDS_MAX];
	struct dtss_outcome record; /* as it stands in its record */
	uint32_t record_state;
	uint8_t doubtful;    /* its agent was refused just when its lease was nearly over */
	uint64_t stepped_ns; /* true: its agent was told that its step is recorded; 0: it was not */
	uint64_t left_ns;    /* likewise, of its result */
};

/* A request about a job. */
struct judge_once {
	char key[24];
	uint64_t id; /* of the task that it made first, or 0 */
	int64_t done_wall;
	uint64_t expires_ns; /* on the leader's clock, or a little earlier; 0: not known */
	uint8_t live;        /* it is remembered */
};

struct judge_key {
	char queue[12], key[20];
	uint64_t task;           /* 0: this entry is free */
	uint64_t finished_order; /* 0: it lives */
	int64_t finished_wall;
	uint64_t expires_ns; /* on the leader's clock; 0: not known */
	uint8_t dropped;     /* the batch under way drops its record */
};

/* What one scheduler heard from a worker; volatile there. */
/* What an agent may count on while its scheduler is away; true times. */
struct judge_absent {
	uint64_t epoch;                 /* the highest that it was told of */
	uint64_t known_epoch, known_ns; /* S73: the highest whose release it has learned, and when */
	uint64_t leave_ns, leave_epoch; /* so long it was given leave, and by whom */
	uint64_t number;                /* the highest heartbeat that any response has named */
	uint64_t answered_ns;           /* the last heartbeat that was answered */
	uint64_t orphan_ns;             /* so long a refusal means that nobody leads; 0: it means nothing */
	uint64_t grace_ns;              /* Denials by the members of a cluster renew leases until then. */
	uint64_t denied_ns;             /* They may have renewed leases from this time. */
	uint64_t denials_ns[JUDGE_SCHEDULERS_MAX][JUDGE_ADDRESSES_MAX]; /* the last one from each address */
};

struct judge_heard {
	uint64_t last_ns; /* on its clock: the last that it took; 0: none since it leads, or forgot the worker */
	uint64_t any_ns;  /* the last that reached it */
	/* the same on the true clock: while its own stands still, that alone tells what came first */
	uint64_t last_true_ns, any_true_ns;
	uint64_t incarnation, number;
	uint64_t fence_seen; /* by the last that it took */
	uint64_t epoch, epoch_number,
		epoch_incarnation;      /* the highest epoch that it told of, and first in which heartbeat */
	uint64_t epoch_ns;              /* When it last took a heartbeat with that epoch. */
	uint64_t ring[JUDGE_HEARD_MAX]; /* of the last that reached it */
	uint32_t ring_count;
	uint32_t most_tasks;     /* the most slots that a heartbeat of this incarnation has offered */
	uint64_t closed_true_ns; /* when it last noticed that a connection of the worker had closed */
	uint8_t is_closed;       /* That was the worker's newest connection, and no heartbeat has arrived since. */
	uint8_t stopping;
	uint8_t fuzzy; /* its load is not exactly known: it said more than its list, or listed what nobody gave it */
};

struct judge_sent {
	uint64_t number, incarnation, true_ns;
	uint64_t fence_min, fence_max; /* of the attempts that it lists */
};

/* What is durable of a worker. */
struct judge_shape {
	uint64_t number; /* 0: not registered */
	uint64_t incarnation, replaces;
	uint32_t kind, status, max_tasks;
	uint8_t draining, cordoned, address;
	uint32_t tags;
	uint64_t amounts[JUDGE_RESOURCES_MAX];
};

struct judge_worker {
	char name[24];
	struct judge_shape now, next; /* next: by its record in the batch under way */
	uint32_t changes;             /* in the batch under way; more than one: what it was in between is not known */
	uint32_t leased, most_tasks;
	uint32_t successes; /* no fewer than its pace; see core/dispatch/prefetch.c */
	struct judge_loss_worker loss;
	uint32_t strikes;        /* no fewer than the leader has counted; see judge_health.c */
	uint32_t failed_indices; /* since its last success */
	uint8_t is_in_service;   /* The leader is at rest, and does not report it as paused. */
	uint8_t was_paused;      /* The end of a pause clears its failures without an event. */
	uint8_t is_outdone;      /* An index has succeeded elsewhere since the first of those failed. */
	uint8_t may_be_failing;  /* An attempt has not succeeded since its last success. */
	uint64_t failed_reign;   /* in which an index last exited with an error there; 0: it has succeeded since */
	uint64_t failed_incarnation;
	uint8_t drain_asked, cordon_asked, uncordon_asked;
	uint8_t away; /* it had work when the leader began, and has not heard from it */
	uint8_t twinned; /* A second process has been heard meanwhile, so only the first one's attempts are sure of the wait. */
	uint8_t unreached; /* It is on the stored list of workers that were granted no grace period. */
	uint8_t excepted;  /* It was on that list when the leader began, which may wait for it for another reason. */
	uint64_t granted_epoch;            /* of the last leader that granted it a grace period */
	uint64_t declared;                 /* An operator has declared this incarnation dead, and all earlier ones. */
	uint64_t proven[JUDGE_PROVEN_MAX]; /* a ring of the incarnations that a heartbeat has shown to be dead */
	uint32_t proven_count;
	uint64_t taken[JUDGE_RESOURCES_MAX];
	struct judge_heard heard[JUDGE_SCHEDULERS_MAX];
	struct judge_sent sent[JUDGE_SENT_MAX];
	uint64_t given;   /* order of the last gift; 0: none since it was registered, or the leader began */
	uint64_t unheard; /* the fence of an assignment that it may never have heard of; 0: none */
};

/* The record of a worker that registers again in the batch that deletes its previous record. */
struct judge_return {
	uint32_t worker; /* Its index in the checker's table. */
	struct judge_shape shape;
};

/* A scheduler's wall clock against the true time: a ring of its settings. A write may hang while it is set many times. */
struct judge_clock {
	struct {
		int64_t offset;
		uint64_t since_ns; /* true */
	} walls[JUDGE_WALLS_MAX];
	uint32_t count;
};

/* When a scheduler stood still, on its clock. */
struct judge_stood {
	uint64_t ns; /* how long; 0: never */
	uint64_t until_ns;
};

/* What is stored of a group. */
struct judge_team {
	uint64_t unmet;
	uint64_t ended[DTSS_TASK_STATES];
	uint64_t first; /* task */
	int there;
};

struct judge_reign {
	uint32_t scheduler;
	uint64_t epoch, seq;
	uint64_t lead_ns;    /* its monotonic clock; 0: not known */
	uint64_t away_ns;    /* likewise: so long it leaves to workers that did not hear from it what they have */
	uint64_t event_true; /* of its last event */
	int64_t lead_wall;
	uint64_t count;
};

/* The bulk cancels and holds that one scheduler has received. The times are on its monotonic clock. */
struct judge_barrier {
	uint32_t open;                 /* requests without a response */
	uint64_t asked_ns, replied_ns; /* of the latest request and the latest response */
	uint64_t epoch;                /* in which the latest request arrived, if it was the only open one; or 0 */
	uint64_t below;                /* Its barrier selects the lower IDs; 0: it may have been lifted. */
};

/* What was durable when the last reign of a scheduler ended. */
struct judge_deposed {
	uint64_t seq, last_id, fence;
};

/* A request, as things stood when it arrived; for who was deposed and may not know it: when it was. */
struct judge_asked {
	uint64_t prefetched; /* the fencing token of the task's prefetched attempt, or 0 */
	uint64_t seq;        /* that was durable */
	uint64_t last_id;
	struct judge_rerun *rerun;
	uint32_t why;    /* what explain must answer; 0: not known */
	uint32_t count;  /* ... and how many it must name */
	uint8_t rest;    /* all that the engine knew was durable */
	uint8_t removed; /* the task had left the store */
	uint8_t live;    /* the attempt of the log was live ... */
	uint8_t dead;    /* ... and was not: both, where nobody can say what it takes the attempt for */
};

/* The smaller model that takes over after a promotion; see judge_fork.c. */
#define JUDGE_FORK_TASKS_MAX 2048

struct judge_fork_task {
	uint64_t id; /* 0: this entry is free */
	uint8_t state;
	uint8_t lost;        /* The batch that created it was lost. */
	uint8_t may_overlap; /* X6 does not hold for it. */
};

struct judge_fork {
	int on;
	size_t task_count;
	struct judge_fork_task tasks[JUDGE_FORK_TASKS_MAX]; /* a hash table */
};

/* S65: the notifications about one schedule; see notify/judge_alert.c. */
struct judge_alert {
	struct judge_alert_kind {
		uint32_t made, due, chances; /* in this batch */
		uint32_t is_armed;           /* 1: the next notification would not be a repetition. */
		char kept[24];               /* the value of a notification that waits for room; "": none */
	} kinds[2];
	uint32_t is_overdue, is_paused;
	uint64_t runs, skips;
};

struct sim_judge {
	struct judge_fork fork;
	struct dtss_config cfg; /* of the engines, with the defaults filled in */
	struct judge_asked asked[JUDGE_SCHEDULERS_MAX][JUDGE_ASKED_MAX];
	struct judge_task tasks[JUDGE_TASKS_MAX];
	struct judge_fence fences[JUDGE_FENCES_MAX];
	struct judge_key keys[JUDGE_KEYS_MAX];
	struct judge_once onces[JUDGE_ONCES_MAX];
	struct judge_requirement requirements[JUDGE_REQUIREMENTS_MAX];
	struct judge_worker workers[JUDGE_WORKERS_MAX];
	struct judge_return returns[JUDGE_RETURNS_MAX]; /* in the order of the batch's records */
	struct judge_clock clocks[JUDGE_SCHEDULERS_MAX];
	struct judge_stood stood[JUDGE_SCHEDULERS_MAX][JUDGE_STOOD_MAX]; /* the last one first */
	uint64_t takeover_ns[JUDGE_SCHEDULERS_MAX];    /* when the current takeover began; 0: none is in progress */
	struct judge_stood took[JUDGE_SCHEDULERS_MAX]; /* the last takeover of several steps */
	uint32_t ever_paused;                          /* a bit set of indexes into sim.workers */
	int has_suspects;
	struct judge_reign reign;
	struct judge_fair fair;
	struct dtss_absence_record absence;
	uint64_t unreached_seq; /* the event that stored the list of unreached workers */
	struct judge_schedule schedules[SIM_SCHEDULES];
	struct judge_each each;
	struct judge_usage usage;
	struct judge_limits limits;
	struct judge_file files[SIM_FILES_MAX];
	struct judge_team teams[JUDGE_TEAMS_MAX];
	struct judge_run runs[JUDGE_TASKS_MAX]; /* by their first tasks */
	struct judge_rerun reruns[JUDGE_RERUNS_MAX];
	uint32_t rerun_count;
	uint32_t open_stops;    /* Requests to stop a backfill that have not been acknowledged. */
	int is_upgraded;        /* The store says that all runs have records. */
	uint64_t recorded_from; /* The first task ID after the batch that said so first, or 0. */
	struct judge_array arrays[JUDGE_ARRAYS_MAX];
	uint32_t array_count;
	uint32_t has_early_indices; /* 1: a client has named an index that did not exist yet. */
	uint64_t heard_below;       /* tasks of lower ids may have heard a signal ... */
	uint64_t told_below;        /* ... and these must, in the end */
	struct judge_signals signals;
	int64_t notices; /* ends that wait to be told */
	struct judge_deposed deposed[JUDGE_SCHEDULERS_MAX];
	struct judge_barrier barriers[JUDGE_SCHEDULERS_MAX];
	int has_barred;                    /* A task has may_be_barred set. */
	uint64_t ready[JUDGE_TASKS_MAX];   /* ids */
	uint64_t live[JUDGE_TASKS_MAX];    /* ids of tasks with a live attempt */
	uint64_t waits[JUDGE_TASKS_MAX];   /* ids of the other unfinished ones */
	uint16_t place[JUDGE_TASKS_MAX];   /* where a task stands in its list */
	uint8_t list[JUDGE_TASKS_MAX];     /* which: 0 none, 1 ready, 2 live, 3 waits */
	uint8_t gaps[JUDGE_TASKS_MAX + 1]; /* The number of gaps in the IDs before each task. */
	uint32_t list_count[4];
	struct judge_alert alerts[SIM_SCHEDULES];
	char tags[JUDGE_TAGS_MAX][24], resources[JUDGE_RESOURCES_MAX][24];
	uint32_t tag_count, resource_count, requirement_count, key_count, worker_count, return_count;
	uint8_t epoch_of[JUDGE_EPOCHS_MAX]; /* scheduler + 1 */
	uint64_t id_base;                   /* the cell bits; the first ID is one more */
	uint64_t last_id;                   /* the next ID is one more */
	uint64_t totals[DTSS_TASK_STATES], grants, retries, losses, key_order, gifts;
	uint64_t last_seq, last_hash, last_epoch, last_fence, last_number;
	uint64_t committed_sum;            /* of all events */
	uint64_t watched_seq, watched_sum; /* of those that somebody who watches has seen */
	uint64_t batches, events, terminal;
	uint64_t silences; /* workers that went offline, each time rightly */
	uint64_t finished_keys;
	uint32_t keys_dropped; /* in the batch under way */
	uint64_t rests;
	struct dtss_sched *shadow; /* a standby that applied every batch; NULL: this run has none */
	uint64_t compared_seq;
	uint64_t standby_seq[JUDGE_SCHEDULERS_MAX]; /* where each real standby was last compared */
	uint32_t once_count;
	uint64_t once_seen;  /* the last ID that was looked at */
	uint64_t batch_ns;   /* of the first event of the batch under way, likewise */
	uint64_t event_ns;   /* of the event under way, on the leader's monotonic clock; 0: not known */
	uint64_t silence_ns; /* the same, as leases and silences count it since that stood still */
	uint64_t event_true; /* the same on the true clock */
	int64_t least_wall;  /* the earliest wall-clock time of any event */
	uint32_t strangers;  /* whose workers the leader has still to tell to stop them */
	int places;          /* placements were asked for: loads are not exactly known */
	int quiet;           /* at rest, and no answer of the store is awaited: all messages are out */
	int dirty;           /* something happened since the last look at rest */
};

/* This is the inverse of JUDGE_AT(). */
static inline uint64_t judge_id_at(const struct sim_judge *j, uint64_t at)
{
	return j->id_base + at + (uint64_t)j->gaps[at] * JUDGE_GAP;
}

static inline uint64_t judge_next(const struct sim_judge *j, uint64_t id)
{
	return j->gaps[JUDGE_TASKS_MAX] ? judge_id_at(j, JUDGE_AT(id) + 1) : id + 1;
}

static inline uint64_t judge_previous(const struct sim_judge *j, uint64_t id)
{
	return judge_id_at(j, JUDGE_AT(id) - 1);
}

struct sim;
struct sim_proc;

/* --- judge.c --- */
void judge_init(struct sim *s);
void judge_fini(struct sim *s);
/* An agent has its turn: if it stood still, it may ask before it ends what has no lease. */
void judge_woken(struct sim *s, uint32_t worker);
void judge_takeover(struct sim *s, uint32_t scheduler); /* after a step, and before a LEAD event */
/* It is called now, and had asked for since_ns, or was called then. */
void judge_stood(struct sim *s, uint32_t scheduler, uint64_t since_ns, uint64_t now_ns);
void judge_lead(struct sim *s, uint32_t scheduler, uint64_t epoch);              /* the store gave it */
void judge_batch(struct sim *s, uint32_t scheduler, const struct dtss_batch *b); /* C: it is durable */
void judge_power(struct sim *s);                                                 /* R: the store came back */
void judge_recovery(struct sim *s, uint32_t scheduler);                          /* R: before a scheduler opens */
void judge_step(struct sim *s, uint32_t scheduler);                              /* after a step */
void judge_wall(struct sim *s, uint32_t scheduler);                              /* its wall clock was set */
void judge_end(struct sim *s);                                                   /* E */
/* --- judge_cluster.c --- */
void judge_appended(struct sim *s, uint32_t scheduler,
		    uint64_t epoch);                                 /* The store took log bytes sent in that epoch. */
void judge_restarted(struct sim *s, uint32_t worker, uint64_t task); /* An attempt ends because its lease is over. */
void judge_denied(struct sim *s, uint32_t worker, struct sim_address address, uint64_t asked_ns); /* true time */
void judge_leader_clock(struct sim *s, uint32_t leader); /* A gentle run has recovered from a fault. */
/* A scheduler receives the response to a COMMIT or FOLLOW of this batch. */
void judge_witnessed(struct sim *s, uint32_t scheduler, uint64_t token, const struct dtss_batch *b);
void judge_standbys(struct sim *s, const struct dtss_sched *leader);
/* --- judge_fork.c --- */
void judge_fork_begin(struct sim *s);
void judge_fork_batch(struct sim *s, const struct dtss_batch *b);
void judge_fork_acknowledged(struct sim *s, uint64_t task);
int judge_fork_may_overlap(struct sim *s, uint64_t task);
void judge_fork_end(struct sim *s);
/* --- judge_check.c --- */
void judge_requeue_runs(struct sim *s, const struct sim_proc *p); /* Its command or condition has begun. */
void judge_check_started(struct sim *s, uint64_t fence, const struct dtss_task_spec *spec);
/* --- judge_retry.c --- */
uint32_t judge_left_behind(const struct sim *s); /* tasks that are still to be retried with another */
/* --- judge_group.c --- */
uint64_t judge_final_owed(const struct sim *s); /* a final task that has yet to run again, or 0 */
/* --- judge_run.c --- */
/* A bounded store has listed this task under pressure, so the task and its run may go before their age limits. */
void judge_run_prunable(struct sim *s, uint64_t id);
uint64_t judge_run_active(const struct sim *s); /* a run that is queued or running, or 0 */
/* --- judge_answer.c: P --- */
void judge_prefetch_appends(struct sim *s, uint64_t fence); /* S53: an append reports a prefetched attempt's start. */
void judge_asked(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t token);
void judge_replied(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_answer *a);
/* --- judge_machine.c: what the machines and the network did --- */
void judge_loaded(struct sim *s, uint32_t scheduler); /* its engine begins with what is stored */
/* The node was given this message. is_lost: it had no memory for the heartbeat, but may have applied the reports. */
void judge_heard(struct sim *s, uint32_t scheduler, const struct dtss_message *m, int is_lost);
/* The scheduler has been told of the closed connection of this worker. */
void judge_closed(struct sim *s, uint32_t scheduler, uint32_t worker);
/* Returns 1 if the leader knew at that time that the worker had no connection. */
int judge_is_closed(const struct sim *s, const struct judge_worker *w, uint64_t at_true_ns);
/* An allocation has failed in this turn. Returns 1 if the node reports that it has postponed work for that reason. */
int judge_starved(struct sim *s, uint32_t scheduler);
void judge_told(struct sim *s, uint32_t scheduler, const char *worker, const struct dtss_message *m);
void judge_sent(struct sim *s, uint32_t worker, const struct dtss_message *m);
void judge_answered(struct sim *s, uint32_t worker, const struct dtss_message *m);
void judge_timeout_answered(struct sim *s, uint32_t worker, const struct dtss_message *m); /* after judge_answered() */
void judge_started(struct sim *s, uint32_t worker, const struct dtss_agent_start *start);
void judge_ended(struct sim *s, const struct sim_proc *p, const struct dtss_outcome *o);
const char *judge_label(const struct dtss_task_spec *spec, const char *name); /* NULL: it has none */
/* --- judge_agent.c: one agent and its processes --- */
void judge_delivered(struct sim *s, uint32_t worker, const struct dtss_message *m);
void judge_assigned(struct sim *s, uint32_t worker, const struct dtss_message_assign *m); /* and not dropped */
void judge_beside(struct sim *s, uint32_t worker, const struct dtss_agent_start *start);
/* p may be NULL. */
void judge_stopped(struct sim *s, uint32_t worker, const struct sim_proc *p, const struct dtss_agent_action *stop);
void judge_exited(struct sim *s, const struct sim_proc *p, const struct dtss_outcome *o);
void judge_reported(struct sim *s, const struct dtss_report *r);
/* An answer to a heartbeat that was sent then, and may grant leave. */
void judge_answered_leave(struct sim *s, uint32_t worker, const struct dtss_message_answer *a, uint64_t sent_ns);
void judge_refused(struct sim *s, uint32_t worker, uint64_t sent_ns); /* true: a heartbeat that nobody was there for */
void judge_overdue(struct sim *s, uint32_t worker);                   /* its agent has looked at the time */
void judge_outlived(struct sim *s, uint32_t worker, const struct sim_proc *p); /* it is told to end, or ends */

#endif
