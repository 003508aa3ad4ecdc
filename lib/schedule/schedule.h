/* SPDX-License-Identifier: MIT */
#ifndef SCHEDULE_SCHEDULE_H
#define SCHEDULE_SCHEDULE_H

#include <dtss/cron.h>
#include <dtss/schedule.h>
#include <dtss/sched.h>

/*
 * What a schedule is, and what it decides. It knows no engine and no store: node/schedule.c keeps two values for each, its
 * definition and how far it has come, and does what is decided here.
 */
#define SLOT_LIVE_MAX 8      /* tasks that are looked at for an overlap */
#define SLOT_COUNT_MAX 10000 /* slots that are counted when they are skipped together */
#define SLOT_SPANS_MAX 8     /* spans of time in which slots ran; they are stored with every decision */
#define SLOT_BACK_NS (INT64_C(3) * 3600 * 1000000000) /* A wall clock that is set back by more is believed. */
#define SLOT_TEXT_MAX 32
#define SLOT_LABEL "slot"
#define SLOT_LABEL_SCHEDULE "schedule"
#define NS_PER_MS_S INT64_C(1000000)

/* Both ends belong to a span. */
struct span {
	int64_t first_ns, last_ns;
};

/* The spans are in order and do not overlap. */
struct spans {
	uint32_t count;
	struct span at[SLOT_SPANS_MAX + 1]; /* spans_add() inserts before it merges. */
};
const struct span *spans_find(const struct spans *spans, int64_t slot_ns); /* NULL: the slot is in none */
void spans_add(struct spans *spans, int64_t slot_ns, int64_t now_ns);

/* How far it has come. */
struct slots {
	int64_t created_ns; /* when it was put first */
	int64_t decided_ns; /* every slot up to here was decided */
	uint32_t paused;
	uint32_t skipped_for;
	int64_t last_ns;
	uint64_t last_task;
	int64_t skipped_ns;
	uint64_t runs;
	uint64_t skips;
	uint64_t signal_skips; /* of those, signals */
	uint64_t signal;       /* the number of the last one that it was asked about: each is so once */
	int64_t queued_ns;     /* a slot that waits for the end of an earlier task; 0: none */
	uint32_t live_count;
	uint64_t live[SLOT_LIVE_MAX];           /* its last tasks that had not ended */
	int64_t each_ns;                        /* a slot for which workers still get their tasks, by name; 0: none */
	char each_after[DTSS_NAME_LEN_MAX + 1]; /* the last that was asked; "": none yet */
	int64_t clock_ns;                       /* the wall clock when decided_ns was set; 0: not stored */
	struct spans ran;                       /* Every slot that got a task is in one of these. */
};

/* A definition, decoded. */
struct plan {
	struct dtss_schedule def;
	struct dtss_task_spec *task;
	struct dtss_cron cron;
	uint8_t *bytes; /* what def points into */
	size_t len;
};

/* As a program gave it. DTSS_E_INVALID, DTSS_E_TOO_BIG: says what is wrong with it, or with its task, in problem; the text is one
 * of static storage. */
int plan_import(struct dtss_schedule *ret_def, const struct dtss_schedule *theirs, struct dtss_problem *problem);
size_t plan_encode(const struct dtss_schedule *def, void *buf, size_t cap);
/* DTSS_E_CORRUPT, DTSS_E_VERSION, DTSS_E_NOMEM. */
int plan_decode(struct plan *ret_plan, const void *data, size_t len, const struct dtss_mem *mem);
/* Of one whose sum was checked: its definition, which points into data, and the bytes of its task. Likewise, but for memory. */
int plan_enter(const void *data, size_t len, struct dtss_schedule *ret_def, const void **ret_spec, size_t *ret_len);
void plan_free(struct plan *plan, const struct dtss_mem *mem);
int signal_file_needed(const char *signal, const struct dtss_task_spec *task); /* an argument is the path of a file */

#define SLOTS_BYTES_MAX 640
size_t slots_encode(const struct slots *slots, void *buf, size_t cap);
int slots_decode(struct slots *ret_slots, const void *data, size_t len);

/* A signal that came; strings point into the bytes. */
struct signal {
	const char *name;
	const char *payload; /* NULL: none */
	int64_t at_ns;
	uint64_t below; /* tasks of lower ids were there when it came */
};
size_t signal_encode(const struct signal *signal, void *buf, size_t cap);
int signal_decode(struct signal *ret_signal, const void *data, size_t len);

/* What is to be done now. */
struct decision {
	enum { DECIDE_WAIT, DECIDE_RUN, DECIDE_RUN_NEXT /* in its turn, if it is behind */, DECIDE_SKIP } what;
	int64_t slot_ns; /* WAIT: when to ask again, by the wall clock; INT64_MAX: never. SKIP: the last of them */
	int64_t came_ns; /* RUN_NEXT: the slot with its splay */
	uint64_t count;  /* SKIP: so many; at most SLOT_COUNT_MAX are counted */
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

/* days.c */
int days_valid(const char *text);
int days_have(const char *text, int64_t day); /* since 1970 */

/* The task of a slot: a copy of the specification with its labels and its variable, whose texts are in room. */
struct slot_task {
	struct dtss_task_spec spec;
	struct dtss_pair labels[DTSS_LABELS_MAX];
	struct dtss_pair env[DTSS_ENV_MAX];
	const char *argv[DTSS_ARGC_MAX];
	const char *tags[DTSS_TASK_TAGS_MAX];
	char on[DTSS_TAG_LEN_MAX + 1];
	char when[SLOT_TEXT_MAX];
};
const char *slot_label(const struct dtss_task_spec *spec, const char *name); /* its value, or NULL */
void slot_text(char *at, int64_t ns); /* as its label has it, in at most SLOT_TEXT_MAX bytes */
/* 1: agents send it, for a file; NULL is fine. */
int signal_is_file(const char *signal);
/* payload: what a signal brought, or NULL. */
void slot_task_make(struct slot_task *ret, const struct plan *plan, int64_t slot_ns, const char *payload);
/* For that worker alone. 0, or DTSS_E_TOO_BIG: its name, or the tags in all. */
int slot_task_on(struct slot_task *task, const char *worker);

#endif
