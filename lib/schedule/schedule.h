/* SPDX-License-Identifier: MIT */
#ifndef SCHEDULE_SCHEDULE_H
#define SCHEDULE_SCHEDULE_H

#include "base/units.h"
#include "codec/schedule_record.h"

/*
 * What a schedule is, and what it decides. It knows no engine and no store: node/ops/schedule/schedule.c keeps two values for each, its
 * definition and how far it has come, and does what is decided here.
 */
#define SLOT_COUNT_MAX DTSS_SKIP_COUNT_MAX            /* slots that are counted when they are skipped together */
#define SLOT_BACK_NS (INT64_C(3) * 3600 * 1000000000) /* A wall clock that is set back by more is believed. */
#define SLOT_TEXT_MAX 32

const struct span *spans_find(const struct spans *spans, int64_t slot_ns); /* NULL: the slot is in none */
void spans_add(struct spans *spans, int64_t slot_ns, int64_t now_ns);

/* What is to be done now. */
struct decision {
	enum { DECIDE_WAIT, DECIDE_RUN, DECIDE_RUN_NEXT /* in its turn, if it is behind */, DECIDE_SKIP } what;
	int64_t slot_ns;  /* WAIT: when to ask again, by the wall clock; INT64_MAX: never. SKIP: the last of them */
	int64_t first_ns; /* SKIP: the first of them */
	int64_t came_ns;  /* RUN_NEXT: the slot with its splay */
	uint64_t count;   /* SKIP: so many; at most SLOT_COUNT_MAX are counted */
	uint32_t reason;
};

/* All that says which slots a schedule still has. */
struct timetable {
	const struct plan *plan;
	const struct dtss_zone *zone; /* NULL: UTC */
	const struct slots *slots;
};
void timetable_decide(const struct timetable *t, int64_t wall_ns, struct decision *ret_decision);
/* Returns the instant after which slots are to be decided: decided_ns, unless the clock was set back by hours. */
int64_t timetable_position(const struct timetable *t, int64_t wall_ns);
/* The next slot after that time, within begin and end, or INT64_MAX. */
int64_t plan_next(const struct plan *plan, const struct dtss_zone *zone, int64_t after_ns);
/* The same, but it passes over the spans in which slots ran. */
int64_t timetable_next(const struct timetable *t, int64_t after_ns);
/* The same, and it also passes over days that are left out. */
int64_t timetable_next_run(const struct timetable *t, int64_t after_ns);
/* Counts up to max slots in a span, past or future, without the days that are left out. Sets last_ns if there is one. */
uint64_t timetable_count(const struct timetable *t, struct span span, uint64_t max, int64_t *last_ns);
/* The next three also look at the past, and do not pass over slots that ran. */
int timetable_has(const struct timetable *t, int64_t slot_ns);
/* Returns the first slot at or after from_ns that is not on an excluded day, or INT64_MAX. */
int64_t timetable_first_run(const struct timetable *t, int64_t from_ns);
/* Counts up to SLOT_COUNT_MAX slots in a span. If there are any, it shrinks the span to the first and the last. */
uint64_t timetable_clip(const struct timetable *t, struct span *span);

/*
 * A regular run that overlaps a backfill waits its turn, whatever the overlap policy would drop. So does one that overlaps
 * such a delayed run. The chain ends there, so that a schedule that cannot keep up returns to its policy.
 */
enum backlog { BACKLOG_NONE, BACKLOG_DELAYED, BACKLOG_BACKFILL };

/* The label's value is the schedule's name, so that one query finds the schedule's backlog. */
static inline const char *backlog_label(enum backlog backlog)
{
	return backlog == BACKLOG_BACKFILL ? "dtss:backfill" : "dtss:delayed";
}

/* The task of a slot: a copy of the specification with its labels and its variable, whose texts are in room. */
struct slot_task {
	struct dtss_task_spec spec;
	struct dtss_pair labels[DTSS_LABELS_MAX];
	struct dtss_pair env[DTSS_ENV_MAX];
	const char *argv[DTSS_ARGC_MAX];
	const char *tags[DTSS_TASK_TAGS_MAX];
	char on[DTSS_TAG_LEN_MAX + 1];
	char when[SLOT_TEXT_MAX];
	char local[SLOT_TEXT_MAX];
	char turn[DTSS_LABEL_VALUE_LEN_MAX + 1];
};
void slot_text(char *at, int64_t ns);              /* as its label has it, in at most SLOT_TEXT_MAX bytes */
int slot_parse(const char *text, int64_t *ret_ns); /* Returns 1 if slot_text() has written the text. */
/* index: which task of a workflow, or 0. payload: what a signal brought, or NULL. */
void slot_task_make(struct slot_task *ret, const struct timetable *t, size_t index, int64_t slot_ns,
		    const char *payload);
/* Makes it a member of a run's group. Unless it waits for that group, it waits for the group previous, if not NULL. */
void slot_task_join(struct slot_task *task, const char *group, const char *previous);
/* Makes it wait for the schedule's tasks with IDs below first. tag: only for those that have it; NULL: for all. */
void slot_task_in_turn(struct slot_task *task, uint64_t first, const char *tag);
/* Marks it as a part of the schedule's backlog, if there is room for the label. */
void slot_task_in_backlog(struct slot_task *task, const char *schedule, enum backlog backlog);
/* For that worker alone. 0, or DTSS_E_TOO_BIG: its name, or the tags in all. */
int slot_task_on(struct slot_task *task, const char *worker);

#endif
