/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SCHEDULE_H
#define DTSS_NODE_SCHEDULE_H

#include <dtss/warning.h>
#include "schedule/schedule.h"

#define SCHEDULE_QUEUED_NS INT64_C(250000000) /* between two looks whether a task has ended, or a queue has room */

struct dtss_node;
struct dtss_store_done;
struct node_request;

/*
 * The schedules of a node that leads, from values of its engine:
 *
 *	schedule/NAME   the definition                 put by a request
 *	slots/NAME      how far it has come            put beside each task that it submits, in the same batch
 *	skips/NAME      the times that it has skipped  put in the batch of the decision
 *	expect/NAME     its last success, if it has expect_ms; see schedule_notify.c
 *	renames         the former names of all; see schedule_rename.h
 *	zone/NAME       the bytes of a time zone       as the program gave it when a schedule named it first
 */
struct node_zone {
	struct node_zone *next;
	struct dtss_zone zone;
	uint8_t *bytes;
	size_t len;
	char name[]; /* ends with NUL */
};

/* The newest task that a schedule gave a worker. */
struct each_live {
	uint64_t worker; /* a hash of its name */
	uint64_t task;
	enum backlog backlog; /* the highest among the worker's unfinished tasks, as of schedule_each_load() */
};

/* The signals that a schedule could not follow yet, because the queue was full: its own, behind slots.signal. */
struct owed_runs {
	uint64_t last; /* the number of the newest */
	size_t count;
};

/* All zero without expect_ms. */
struct expectation {
	int64_t since_ns; /* its last success, or when expect_ms was added or it was resumed */
	int is_overdue;   /* 1: its notification has been submitted. */
};

/* What a leader has learned about the past times of a schedule. It is not stored; see schedule_history.h. */
struct known_past {
	struct span unused; /* No time in it has ever had a run. All zero: none is known. */
	int is_incomplete;  /* 1: some runs are no longer stored. */
};

struct node_schedule {
	struct plan plan;
	struct slots slots;
	struct owed_runs owed;
	struct expectation expect;
	struct known_past history;
	struct each_live *each; /* of one for each worker of a tag, by worker */
	size_t each_count, each_cap;
	int64_t each_in_order_ns; /* the time of a backfill or manual run whose tasks wait for the earlier ones; 0: none */
	int each_has_backlog;     /* 1: a worker may have unfinished tasks that are older than its entry in each */
	const struct node_zone *zone; /* NULL: UTC */
	int64_t due_ns;               /* by the wall clock */
	int64_t waits_since_ns;       /* since when its next time has waited for a worker's report; 0: it does not */
	int is_ending;                /* 1: its timetable is being replaced, so no time can wait any longer */
	int awaits_watcher;      /* 1: it watches files, and no agent has read its count of runs from this leader. */
	int is_unlogged;         /* 1: dtss_node_skipping() has yet to report it */
	int is_overdue_unlogged; /* the same, after it has become overdue */
	uint32_t overdue_waits;  /* the searches for overdue schedules in which it has waited for a report */
	size_t heap_at;
	int64_t admitted_ns; /* the scheduled time whose run a request has admitted and is submitting; 0: none */
};

struct node_schedules {
	struct node_schedule **names; /* by name */
	struct node_schedule **heap;  /* by due_ns */
	size_t count, name_cap, heap_cap;
	struct node_zone *zones;
	struct node_signal *signals; /* as they came */
	size_t signal_count;
	int signals_due;           /* 1: one of them may have to be delivered or removed */
	int is_restored;           /* 1: this leader has begun with a restored store. */
	uint64_t changes;          /* of names */
	uint64_t watched;          /* what agents are told of those for which they watch files; 0: there are none */
	uint64_t look_ns;          /* when to read them anew; mono */
	int64_t looked_ns;         /* the wall clock when they were last looked at */
	struct slot_task *task;    /* room for one */
	size_t expecting, overdue; /* the numbers of schedules that have an expectation, and that are overdue */
	int64_t overdue_ns;        /* No schedule becomes overdue before this time. */
	size_t notices;            /* values of notice.c */
	uint64_t notices_ns;       /* when to look at them again; mono */
	size_t unlogged;           /* at least as many as there are schedules with is_unlogged */
	size_t log_at;             /* where the search for them goes on */
	int may_kill_background;   /* 0: no schedule is as old as schedule_background.h describes. */
	struct dtss_warning undelivered; /* about the notifications that it has yet to report; count 0: none */
};

/* One run that is about to be submitted. */
struct schedule_run {
	int64_t slot_ns;
	const char *payload; /* of a signal, or the path of a file; NULL: none */
	const char *worker;  /* NULL: any */
	int in_order;        /* 1: it waits until the earlier runs have finished */
	uint64_t after;      /* the worker's previous task, in case the turn label does not fit; 0: none */
	enum backlog backlog;
	uint32_t trigger;                  /* enum dtss_run_trigger; 0: the schedule's own time */
	const struct dtss_run *overridden; /* its parameters; NULL: those of the definition */
};

/* Makes a regular run wait behind the backlog that it has found. */
static inline void schedule_run_delay(struct schedule_run *run, enum backlog found)
{
	run->in_order = 1;
	run->backlog = found == BACKLOG_BACKFILL ? BACKLOG_DELAYED : BACKLOG_NONE;
}

static inline struct timetable schedule_timetable(const struct node_schedule *one)
{
	struct timetable t = { &one->plan, one->zone != NULL ? &one->zone->zone : NULL, &one->slots };

	return t;
}

/* Returns 1 if the schedule's first task allows that warning. */
static inline int schedule_allows(const struct node_schedule *one, uint32_t warning)
{
	return (one->plan.task->allow & DTSS_WARNING_BIT(warning)) != 0;
}

static inline int schedule_verb_fires(uint32_t what)
{
	return what == DTSS_SCHEDULE_FIRE || what == DTSS_SCHEDULE_FIRE_FORCED;
}

/* 0: there is nothing that could be due. */
static inline int node_schedules_any(const struct node_schedules *all)
{
	return all->count > 0 || all->signals != NULL || all->notices > 0;
}

/* The engine leads now: what it was loaded with. DTSS_E_NOMEM, DTSS_E_CORRUPT, DTSS_E_VERSION. */
int node_schedules_load(struct dtss_node *n, struct dtss_time now);
void node_schedules_drop(struct dtss_node *n);
/* Whatever is due. 1: there is more; or DTSS_E_NOMEM. */
int node_schedules_run(struct dtss_node *n, struct dtss_time now);
uint64_t node_schedules_next_ns(const struct dtss_node *n); /* mono */

/* schedule_store.c */
#define SCHEDULE_NAME_MAX (DTSS_VALUE_NAME_LEN_MAX + 1)
void schedule_value_name(char name[SCHEDULE_NAME_MAX], const char *kind, const char *rest);
int schedule_save(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one);
/* Makes room for a task and the schedule_save() that follows it, which then cannot fail. DTSS_E_NOMEM. */
int schedule_save_prepare(struct dtss_node *n, const struct node_schedule *one);
/* The same for count tasks of a workflow, whose specifications have so many bytes in total. */
int schedule_save_prepare_many(struct dtss_node *n, const struct node_schedule *one, size_t count, size_t bytes);

/* schedule_workflow.c. A run is identified by the ID of its first task. */
int workflow_run_submit(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
			const struct schedule_run *run, dtss_task_id *ret_first);
/* Returns the run to which a task of the schedule belongs; outside a workflow, that is the task itself. */
uint64_t workflow_run_of(const struct node_schedule *one, const struct dtss_task_view *task);
/* The run that a task's labels name; 0: it is not a task of a scheduled workflow. */
uint64_t workflow_run_of_label(const struct dtss_task_spec *spec);
/* Adds the repairs of earlier runs, and the runs from before a rename, to the live list. */
void workflow_add_repairs(const struct dtss_node *n, struct node_schedule *one);
/* Returns 1 if a repair or a backfilled run is active. */
int workflow_has_backlog(const struct dtss_node *n, const struct node_schedule *one);
/* Returns 1 if the overlap policy applies to a new run. The live list must be up to date. */
int schedule_is_full(const struct dtss_node *n, const struct node_schedule *one);
/* Returns 0 if the run has finished, or if it is not the run of a workflow. */
int workflow_run_is_active(const struct dtss_node *n, const struct node_schedule *one, uint64_t run);
/* As schedule_task_since(), for an active run. */
int workflow_run_since(const struct dtss_node *n, const struct node_schedule *one, uint64_t run, int64_t wall_ns);
/* Cancels the run's tasks, except for those that wait for the rest of the run in order to clean up. */
void workflow_run_cancel(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, uint64_t run);

/* schedule_skips.c. Without memory, these discard the batch. After a skip or a run, the caller must call schedule_save(). */
struct keep;
/* Counts and records skipped times, or a skipped signal. */
void schedule_skip_span(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, struct dtss_skip skip);
/* Takes a time out of the records. Call it when the time gets a task, before slots.last_ns is updated. */
void schedule_skips_ran(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, int64_t slot_ns);
/* Returns 1 if the records show that the time was skipped, and has had no run since. */
int schedule_has_skipped(const struct dtss_node *n, const struct node_schedule *one, int64_t slot_ns);
void schedule_skips_delete(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one);
/* Adds the records and the warning "skipping" to a status. */
void schedule_skips_show(const struct dtss_node *n, struct keep *k, const struct node_schedule *one,
			 struct dtss_schedule_status *status);

static inline void schedule_skip(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, int64_t slot_ns,
				 uint32_t reason)
{
	schedule_skip_span(n, now, one, (struct dtss_skip){ slot_ns, slot_ns, 1, reason, 0 });
}

/* schedule_heap.c */
void schedule_heap_insert(struct node_schedules *all, struct node_schedule *one); /* there is room */
void schedule_heap_remove(struct node_schedules *all, struct node_schedule *one);
void schedule_heap_moved(struct node_schedules *all, struct node_schedule *one);

/* schedule_list.c: among those that wait for their time, or for a file. What that depends on changes outside alone. */
void schedule_enter(struct node_schedules *all, struct node_schedule *one); /* there is room */
void schedule_leave(struct node_schedules *all, struct node_schedule *one);

/* schedule_view.c: into the request's answer */
void schedule_view(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at, size_t count);
/* Appends a copy of the warning. */
void schedule_status_warn(struct keep *k, struct dtss_schedule_status *status, const struct dtss_warning *warning);
/* Answers with that schedule and its time zone file. */
void schedule_get(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at);
void schedule_list(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_schedule_request *request);

/* schedule_request.c */
void node_schedule_request(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_schedule_request *request);
/* Answers with that schedule as it stands, and remembers the request's key. */
void schedule_answer(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at);
void schedule_missing(struct dtss_node *n, struct node_request *r);
/* Begins a change of the schedule of that name, or NULL. 1: the request was answered, as a repetition or with a refusal. */
int schedule_change(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *name);

/* schedule_fire.c. slot_ns 0: now. is_forced: also run a past time whose history is unknown. */
void schedule_fire(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at, int64_t slot_ns,
		   int is_forced);
/* Makes the requests that search for a task of that slot begin again; 0: of any slot. */
void schedule_fires_outdate(struct dtss_node *n, int64_t slot_ns);

/* schedule.c */
struct node_schedule *schedule_find(const struct dtss_node *n, const char *name,
				    size_t *ret_at); /* NULL: and where it belongs */
int schedule_settle(struct dtss_node *n, struct dtss_time now,
		    struct node_schedule *one); /* decides every slot up to now */
int schedule_submit(struct dtss_node *n, struct dtss_time now, struct node_schedule *one,
		    const struct schedule_run *run);
int schedule_has_unfinished_run(struct dtss_node *n, struct node_schedule *one); /* 1 or 0; not for def.each */
/*
 * After a restore, an agent finds the files whose runs were lost by the schedule's count of runs, and each other run would hide
 * one of them. Returns 1 if the schedule must therefore start no run yet, except for a file.
 */
int schedule_must_keep_count(const struct dtss_node *n, const struct node_schedule *one);
/* Cancels a task that a new run replaces, unless it has finished. Without memory, the batch is discarded with the new run. */
void schedule_cancel_task(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, uint64_t task);
/* Applies the overlap rule cancel_old. runs is slots.runs from before the submit. */
void schedule_cancel_others(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, uint64_t runs);
/* Returns the error of the submit, and then nothing was done. */
int schedule_submit_file(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, const char *path);
struct dtss_task_filter schedule_unfinished(const char *label, const char *value); /* selects tasks by a label */
/* Returns 1 if contact_awaits_report() holds for one of its tasks, 0 if not, or DTSS_E_NOMEM. */
int schedule_is_in_doubt(const struct dtss_node *n, struct dtss_time now, const struct node_schedule *one);
/* 1: that living task was submitted at wall_ns or later; DTSS_E_NOMEM. */
int schedule_task_since(const struct dtss_node *n, uint64_t task, int64_t wall_ns);
int schedule_signal(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, uint64_t number,
		    const struct signal *signal); /* DTSS_E_FULL, DTSS_E_NOMEM: nothing was done */
int64_t slot_by_hand(int64_t wall_ns);
int schedule_reserve(struct dtss_node *n); /* room for another. DTSS_E_NOMEM */
void schedule_add(struct dtss_node *n, struct node_schedule *one);
void schedule_free(struct dtss_node *n, struct node_schedule *one);

/* schedule_each.c. Each worker that is online gets a task for slots->each_ns, one a call. 1: one did, or that was the last;
 * 0: there is no such slot; DTSS_E_NOMEM, and nothing was done. */
int schedule_each(struct dtss_node *n, struct dtss_time now, struct node_schedule *one);
/* 1: a worker that takes work has a living task that was submitted at came_ns or later; DTSS_E_NOMEM. */
int schedule_each_behind(const struct dtss_node *n, const struct node_schedule *one, int64_t came_ns);
int schedule_each_load(struct dtss_node *n, struct node_schedule *one); /* which of its tasks live */
void schedule_each_free(struct dtss_node *n, struct node_schedule *one);

/* schedule_signal.c */
int schedule_signal_put(struct dtss_node *n, struct dtss_time now, const char *name, const char *payload,
			size_t *ret_count,
			size_t *ret_tasks); /* 0 and how many schedules have it; DTSS_E_FULL, DTSS_E_NOMEM */
int schedule_has_signal(const struct node_schedule *one, const char *name); /* 1: the signal starts a run of it. */
int schedule_signals_run(struct dtss_node *n, struct dtss_time now);        /* one step, if any is due; DTSS_E_NOMEM */
/* Follows the oldest signal that it owes a run. 1: it did; 0: there is none, or still no room; DTSS_E_NOMEM. */
int schedule_owed_run(struct dtss_node *n, struct dtss_time now, struct node_schedule *one);
void schedule_owed_forget(struct node_schedules *all, struct node_schedule *one); /* it subscribes no longer */
int schedule_signals_load(struct dtss_node *n);
void schedule_signals_drop(struct dtss_node *n);

/* schedule_zone.c. The zone of that name; NULL: UTC. DTSS_E_NOT_FOUND, DTSS_E_INVALID, DTSS_E_NOMEM: NULL too. */
int schedule_zone(struct dtss_node *n, struct dtss_time now, const char *name, const struct node_zone **ret_zone);
int schedule_zone_put(struct dtss_node *n, const char *name, const void *bytes, size_t len);
void schedule_zones_look(struct dtss_node *n, struct dtss_time now);

#endif
