/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_GROUP_H
#define DTSS_CORE_GROUP_H

#include <dtss/task.h>

struct value;
struct kin;

#define GROUP_KIND_LEN (sizeof GROUP_KIND - 1)
#define GROUP_LEN_MAX 112 /* of what is stored of one */
#define GROUP_RECORD_BYTES (VALUE_BYTES + GROUP_LEN_MAX)

/*
 * All tasks whose label "group" has the same value. It stands in a value of the engine's own, "group/NAME":
 *
 *      counts[] of unfinished tasks   follow from the tasks that are there, and are added up anew at each lead
 *      counts[] of finished ones,     are stored: once for all that ended in a batch, in that batch, so that a crash
 *      closed, seq                    can neither lose nor repeat one
 *
 * It has ended when it is closed and nothing in it lives. Those that wait for that and are in it themselves, its lasts, are
 * not waited for by each other, with one exception: failure handlers (on_failure) go before the other lasts. A handler that
 * was not needed is skipped and left out of the counts, so that a successful group has only succeeded tasks.
 */
struct group {
	struct value *value;
	struct group *next;          /* in ending */
	struct group *older, *newer; /* among the idle ones, by seq */
	struct kin *first, *last;    /* tasks that wait for its end, by id */
	uint64_t counts[DTSS_TASK_STATES];
	uint64_t allowed;  /* Tasks whose failure is allowed; they count as succeeded. */
	uint64_t unmet;    /* Of the skipped tasks, those that count as failures; see group_unmet.c. It is stored. */
	uint64_t live;     /* unfinished tasks */
	uint64_t lasts;    /* of them, those that wait for the others */
	uint64_t handlers; /* of those, the failure handlers */
	uint64_t stopping; /* Cancelled tasks whose work has not stopped yet; each also counts in refs. */
	uint64_t refs;     /* tasks that wait for it, or may once more when they are held */
	uint64_t prepared; /* tasks of the submit under way */
	uint64_t seq;      /* the event with which the last of its tasks ended */
	uint64_t owner;    /* The scope_hash() of its first task's owner; 0: none. It is stored. */
	uint64_t queue;    /* The same of that task's queue, if the task has an owner. */
	uint8_t closed;
	uint8_t run;    /* enum group_run; it is stored */
	uint8_t fresh;  /* it is made for the submit under way */
	uint8_t ending; /* who waits is to be told */
	uint8_t idle;   /* nothing needs it but who asks for its counts */
	/* A task of its active run has finished with a warning. The driver stores that in the run's record, in the same batch. */
	uint8_t has_warnings;
};

#endif
