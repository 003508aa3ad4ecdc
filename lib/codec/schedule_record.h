/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SCHEDULE_RECORD_H
#define DTSS_CODEC_SCHEDULE_RECORD_H

#include <dtss/cron.h>
#include <dtss/sched.h>
#include <dtss/schedule.h>

/* The stored records of schedules: the definition (plan), its progress (slots) and a received signal. */
#define SLOT_LIVE_MAX 8  /* tasks that are looked at for an overlap */
#define SLOT_SPANS_MAX 8 /* spans of time in which slots ran; they are stored with every decision */
#define SLOT_LABEL "slot"
#define SLOT_LABEL_SCHEDULE "schedule"

/* Both ends belong to a span. */
struct span {
	int64_t first_ns, last_ns;
};

/* The spans are in order and do not overlap. */
struct spans {
	uint32_t count;
	struct span at[SLOT_SPANS_MAX + 1]; /* spans_add() inserts before it merges. */
};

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
	struct dtss_task_spec *task; /* plan_task_count() of them */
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
int plan_needs_file(const struct dtss_schedule *def); /* 1: an argument stands for the path of a file */

static inline size_t plan_task_count(const struct dtss_schedule *def)
{
	return def->task_count > 0 ? def->task_count : 1;
}

/* schedule_workflow.c */
const struct dtss_task_spec *plan_task(const struct dtss_schedule *def, size_t index);
int plan_check_workflow(const struct dtss_schedule *def, struct dtss_problem *problem); /* The index is the task's. */
int plan_decode_workflow(struct plan *plan, const void *data, size_t len, const struct dtss_mem *mem);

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

const char *slot_label(const struct dtss_task_spec *spec, const char *name); /* its value, or NULL */
/* 1: agents send it, for a file; NULL is fine. */
int signal_is_file(const char *signal);

#endif
