/* SPDX-License-Identifier: MIT */
#ifndef HUB_IMPL_H
#define HUB_IMPL_H

#include <pthread.h>
#include "runtime/hub.h"

#ifdef __APPLE__
#define HUB_CLOCK CLOCK_REALTIME /* conditions have no other there */
#else
#define HUB_CLOCK CLOCK_MONOTONIC
#endif
#define HUB_HELD_MAX 1000     /* tasks of a process that wait for each other */
#define HUB_WAITERS 256       /* lists of those who wait for a task, by its number */
#define HUB_GATHER_NS 2000000 /* While prefetched work is at hand, ends wait so long to travel together. */

/* A request whose answer is awaited. keep copies what the caller wants of it, with the lock. */
struct hub_ask {
	struct dtss_request request;
	void (*keep)(struct hub_ask *ask, const struct dtss_answer *answer);
	void *out;
	char *message;
	int result;
	int done;
	struct hub_ask *next; /* of those that wait */
	pthread_cond_t *came; /* NULL: nobody waits */
};

enum hub_end_state { HUB_END_NEW, HUB_END_RESULT, HUB_END_REPORTED };

/* An attempt that is over: its result is stored first, then its end. */
struct hub_end {
	struct hub_end *next;
	uint32_t state;
	uint32_t has_result;
	uint64_t again_ns; /* not before */
	uint64_t fence;
	struct dtss_outcome outcome;
	char detail[DTSS_DETAIL_LEN_MAX + 1];
	struct hub_ask append;
	char result[];
};

struct hub {
	pthread_mutex_t lock;
	pthread_cond_t came;   /* an attempt for somebody who waits */
	pthread_cond_t stored; /* an end */
	pthread_t thread;
	struct dtss_node *node;
	int wake[2];
	uint64_t fd_serial; /* what the thread waits for, ... */
	uint64_t until_ns;  /* ... and how long */
	uint64_t due_ns;    /* when the node wants its next step */
	int closing;
	int works; /* It has had slots, so it is a worker. */
	uint32_t slots;
	int prefetch;
	int taking; /* who waits for an attempt */
	int takes;  /* attempts that wait for them */
	int take_error;
	struct hub_work *work;
	struct hub_work **work_last;
	struct hub_ask *asks;
	struct hub_end *ends;
	struct hub_end **ends_last;
	int end_count;
	int dies;
	uint64_t held
		[HUB_HELD_MAX]; /* dies: the fences of what it works on: more than one when a task waits for others */
	int held_count;
	uint64_t die_ns; /* by then at the latest; 0: it does not */
	struct hub_waiter *waiters[HUB_WAITERS];
	struct hub_waiter *told; /* of hub_watch(), ended */
	int waiting;
	int tell[2];
	pthread_condattr_t clock;
	const char **tags;
	size_t tag_count;
};

/* Takes the lock, or returns DTSS_E_CLOSED without it. */
int hub_enter(struct hub *hub);
/* With the lock: the hub's thread has a turn by then. */
void hub_turn_by(struct hub *hub, uint64_t due_ns);
/* With the lock: lets the node do what there is to do, and gives everybody what came for him. */
void hub_turn(struct hub *hub);
uint64_t hub_turn_ends(struct hub *hub, struct dtss_time now);   /* end.c: when they need another turn */
int hub_end_as(struct hub *hub, uint64_t fence, uint32_t cause); /* end.c: with the lock */
void hub_held_remove(struct hub *hub, uint64_t fence);           /* work.c */
void hub_turn_takes(struct hub *hub, struct dtss_time now);      /* work.c */
void hub_turn_stop(struct hub *hub, struct dtss_time now);       /* work.c */
void hub_turn_events(struct hub *hub); /* wait.c: after each call on the node, since the next one drops them */
void hub_waiters_wake(struct hub *hub);
void hub_waiters_drop(struct hub *hub);
struct timespec hub_until(int ms);
int hub_pipe(int fds[2]);                                             /* DTSS_E_IO */
void hub_answered(struct hub *hub, const struct dtss_answer *answer); /* ask.c */
int hub_begin(struct hub *hub, struct hub_ask *ask);                  /* ask.c: with the lock */
void hub_asks_drop(struct hub *hub);                                  /* ask.c */

#endif
