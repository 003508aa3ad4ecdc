/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SNAPSHOT_H
#define DTSS_CORE_SNAPSHOT_H

#include "codec/wire.h"
#include "core/engine.h"

/*
 * A snapshot is a sequence of pieces, each framed as wire.h says: first the records, as a store would give them, then,
 * of an engine that leads, what is volatile, in pieces of kind WIRE_STATE that begin with their section.
 *
 *      META · [ ABSENCE ] · WORKER … · (SPEC, ATTEMPT …, TASK) … · (KEY, KEY section) … · (ONCE, ONCE section) …
 *      · VALUE …
 *      ENGINE · BUCKET … · WORKER … · TASK … · CHILDREN … · LISTS · TIMERS … · END
 *
 *      workers    as records by slot, upwards, so that they get the slots 0, 1, …; as sections downwards, so that each
 *                 can move to its own, which is free by then
 *      lists      in their order, wherever that order decides anything: what runs on a worker, the children of a task,
 *                 those that are to be told, the timers of a tick
 *      derived    is all else: counters, queues by (priority, id), the heap, what is used and free, every cache
 *
 * A section is changed as wire.h says.
 */
enum snapshot_section {
	SNAPSHOT_KEY = 1, /* of the record before: when it expires */
	SNAPSHOT_ENGINE = 2,
	SNAPSHOT_WORKER = 3,
	SNAPSHOT_TASK = 4,
	SNAPSHOT_CHILDREN =
		5,           /* of one task: ids, and which of their dependencies; last those that wait for its start */
	SNAPSHOT_LISTS = 6,  /* resolving tasks, parked requirements (by a task that waits in them), improved workers */
	SNAPSHOT_TIMERS = 7, /* one list of the wheel */
	SNAPSHOT_END = 8,
	SNAPSHOT_ONCE = 9,   /* of the record before: when it expires */
	SNAPSHOT_SLOT = 10,  /* of the WORKER record before, if the engine does not lead and its slots have a gap */
	SNAPSHOT_BUCKET = 16 /* the latest start of a rate limit */
};

/* Where a snapshot that is being taken stands. */
enum snapshot_phase {
	PHASE_META = 0,
	PHASE_ABSENCE,
	PHASE_WORKERS, /* at: the slot; sub: 1 after its record */
	PHASE_TASKS,   /* at: the id of the last task; sub: 0 its SPEC, then its ATTEMPTs, then its TASK record */
	PHASE_KEYS,    /* next: the key; sub: 1 after its record */
	PHASE_ONCES,   /* likewise */
	PHASE_VALUES,  /* next: the value */
	PHASE_ENGINE,
	PHASE_BUCKETS,       /* sub: 1 after the first; then next: the value */
	PHASE_WORKER_STATES, /* at: slots left */
	PHASE_TASK_STATES,
	PHASE_CHILDREN,
	PHASE_LISTS,
	PHASE_TIMERS, /* at: the list */
	PHASE_END,
	PHASE_OVER
};

/* What came after the first release, in each section: bits of wire_put_news(). */
enum snapshot_task_news {
	SNAPSHOT_TASK_WALL = 1,    /* its instants belong to another setting of the wall clock */
	SNAPSHOT_TASK_FAIR = 2,    /* see dispatch/fair_snapshot.c */
	SNAPSHOT_TASK_AVOID = 4,   /* until when it waits for a better worker */
	SNAPSHOT_TASK_BACK = 8,    /* its place after it came back; see dispatch/comeback.h */
	SNAPSHOT_TASK_UNKEPT = 16, /* It has finished, and no array keeps it. */
	SNAPSHOT_TASK_STOP = 32    /* the stop deadline of its attempt */
};
enum snapshot_engine_news {
	SNAPSHOT_ENGINE_AWAY = 1,  /* until when workers may be away */
	SNAPSHOT_ENGINE_LEAVES = 2 /* it goes, since then */
};
enum snapshot_children_news { SNAPSHOT_CHILDREN_WHEN = 1 }; /* what each of them waits for, a byte each */
enum snapshot_lists_news { SNAPSHOT_LISTS_STARTING = 1 };   /* tasks whose start is to be told: a count, and ids */
enum snapshot_worker_news {
	SNAPSHOT_WORKER_AWAY = 1,      /* it is; that is all */
	SNAPSHOT_WORKER_HEALTH = 2,    /* see worker/health.c */
	SNAPSHOT_WORKER_PACE = 4,      /* see dispatch/prefetch.c */
	SNAPSHOT_WORKER_ISOLATED = 8,  /* the ID of the suspect; see dispatch/isolate.c */
	SNAPSHOT_WORKER_FAILURES = 16, /* see worker/health.c */
	SNAPSHOT_WORKER_LAG = 32       /* see dispatch/prefetch.c */
};

enum snapshot_task_flag { SNAPSHOT_SENT = 1, SNAPSHOT_REJECTED = 2, /* of the live attempt */ SNAPSHOT_FOLLOWED = 4 };
#define SNAPSHOT_NOTES_SHIFT 3 /* The higher bits of those flags are the notes of the live attempt. */

#define SNAPSHOT_TIMER_BYTES 17 /* owner, id, due */
#define SNAPSHOT_CHILD_BYTES 12

/* snapshot.c: a piece in s->scratch. room, begin: DTSS_E_NOMEM; the others give it, and 1. */
int snapshot_room(struct dtss_sched *s, size_t size);
int snapshot_give(struct dtss_sched *s, size_t len, const void **ret_piece, size_t *ret_len);
int snapshot_begin(struct dtss_sched *s, struct wire_out *out, uint32_t section, size_t size);
int snapshot_end(struct dtss_sched *s, struct wire_out *out, const void **ret_piece, size_t *ret_len);

/* snapshot_kept.c: what is remembered for a time, there and back */
int snapshot_key(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len);
int snapshot_once(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len);
int snapshot_value(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len);
int restore_key(struct dtss_sched *s, struct wire_in *in);
int restore_once(struct dtss_sched *s, struct wire_in *in);

/* snapshot_depend.c: who waits for whom, likewise */
int snapshot_children(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len);
void snapshot_put_starting(struct wire_out *out, const struct dtss_sched *s, uint32_t count);
int restore_deps(struct dtss_sched *s, struct task *t,
		 uint32_t count); /* room for so many; DTSS_E_NOMEM, DTSS_E_CORRUPT */
int restore_children(struct dtss_sched *s, struct wire_in *in);
int restore_starting(struct dtss_sched *s, struct wire_in *in);
struct task *restore_find(const struct dtss_sched *s, uint64_t id); /* restore.c */

#endif
