/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WATCH_IMPL_H
#define DTSS_WATCH_IMPL_H

#include "dtss/client/again.h"
#include "dtss/client/probe.h"
#include "dtss/follow/follow.h"
#include "dtss/follow/watch.h"

/*
 *	submit ──► follow stdout and stderr of attempt n ──both ended──► look at the task
 *	                 │                 ▲                              │  │
 *	                 │                 └──── n goes on: again ────────┘  └─ n has ended: read what is left, look again
 *	                 └─ not started after a while: explain                          │
 *	                                                                 n + 1 ◄────────┴──────► the task has ended
 *
 * A follow ends with its attempt, or when the scheduler stops: hence the looks, and the reading of what is left. When
 * there is no answer, or a connection is lost, the same is done again after a pause: a submit has a key, a follow begins
 * behind what was taken. One question is under way at a time, besides the follows; nothing waits but watch_wait().
 */
enum question { ASK_NOTHING, ASK_SUBMIT, ASK_CANCEL, ASK_TASK, ASK_EXPLAIN };

struct watch {
	struct cli *cli;
	const struct watch_plan *plan;
	CURLM *multi;
	struct call call;
	enum question asking;
	json_int_t id;
	unsigned attempt;
	json_int_t fence;  /* of that attempt at the last look; it changes when a snoozed attempt is overwritten */
	int told_check;    /* A failed check of a sensor has been reported. */
	int attempt_ended; /* it cannot write any more: what is left is being read */
	struct follow follows[2];
	size_t follow_count;
	struct again again; /* its pause is 0: the scheduler is there */
	struct probe probe;
	uint64_t progress;      /* counts responses, for the probe */
	int searching;          /* 1: the next question looks for the leader, and nothing else is started */
	uint64_t resume_ms;     /* nothing is begun before */
	uint64_t explain_ms;    /* UINT64_MAX: no more */
	int signals;            /* from signals_open(), or -1 */
	int cancel;             /* to be asked for */
	int leaving;            /* a signal came */
	uint32_t signal;        /* the first one, or 0 */
	uint64_t signal_ms;     /* when it came */
	int deaf;               /* nobody reads any more what it writes: this ends as by SIGPIPE */
	int deadlock;           /* The task is being cancelled, because the wait for it could never end. */
	uint64_t look_ms;       /* when to look at the task, while leaving */
	uint64_t drain_ms;      /* until then what it had written is shown; 0: it has not ended */
	uint64_t apart_ms;      /* when to look at the task because only one stream has ended; 0: not needed */
	int resubmits;          /* A submission without a response may have created the task. */
	int has_earlier_output; /* The stdout of an attempt that was repeated has been printed. */
	int over;
	json_t *task; /* as it ended */
};

/* ---- watch.c ---- */

uint64_t watch_ms(void);
/* Abandons all requests in flight. Each of them starts again where it was. */
void watch_abandon(struct watch *w);

/* ---- watch_answer.c ---- */

/* Begins with a question, or tells why not and ends. */
void watch_ask(struct watch *w, enum question question);
/* That one has an answer, or none. */
void watch_answered(struct watch *w);
/* The scheduler is away. What was under way is begun again after a pause. */
void watch_lost(struct watch *w, const char *reason, uint64_t retry_after_ms);
/* All that the attempt wrote has been passed on. */
int watch_all_ended(const struct watch *w);

/* ---- watch_leave.c ---- */

/* Nobody wants the task any more. */
void watch_cancel(struct watch *w);
/* Ends with a word on what becomes of it. */
void watch_part(struct watch *w);
/* The first signal cancels, and the end of the task is waited for; after the second nothing is. */
void watch_signals(struct watch *w);

#endif
