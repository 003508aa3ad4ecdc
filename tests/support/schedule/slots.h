/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SCHEDULE_SLOTS_H
#define TESTS_SUPPORT_SCHEDULE_SLOTS_H

#include <dtss.h>

/* A node with schedules, whose clocks go as the test says, and which works by itself on what they submit. */
#define S INT64_C(1000000000)
#define NOON (INT64_C(1767268800) * S) /* 2026-01-01 12:00 UTC: there it begins */

struct slots_node {
	struct dtss_node *node;
	struct dtss_time now;
	struct dtss_answer answer;
	struct dtss_task_spec task; /* that all submit */
	struct dtss_config sched;   /* of the engine, from the next slots_open() on */
	const struct dtss_mem *mem; /* likewise; NULL: the default */
	const char *law;            /* a time zone whose clocks all have; NULL: none */
};
extern struct slots_node slots;

void slots_setup(void);
void slots_teardown(void);
void slots_open(void);    /* again, behind dtss_node_close() */
void slots_restart(void); /* closes the node, and opens it again */
/* Steps as a program does, until so many seconds have passed; its wall clock goes on likewise. */
void slots_pass(double seconds);
/* The first of the views that it answers; NULL: none. */
const struct dtss_schedule_view *slots_ask_once(struct dtss_schedule_request *what, int result,
						const struct dtss_once *once);
const struct dtss_schedule_view *slots_ask(struct dtss_schedule_request *what, int result);
const struct dtss_schedule_view *slots_put(const char *name, const char *when, struct dtss_schedule def);
const struct dtss_schedule_view *slots_get(const char *name);
/* The next task that there is, which is finished at once: its slot as a label. "": none. */
const char *slots_work(void);
void slots_works(const char *slot); /* it is that */

#endif
