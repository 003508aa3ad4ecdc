/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TASK_SET_H
#define DTSS_TASK_SET_H

#include <jansson.h>
#include <dtss.h>

/* There is no such task any more, or never was. It stands where a state would. */
#define TASK_SET_GONE DTSS_TASK_STATES

struct task_set_one {
	json_int_t id;
	uint32_t state; /* 0: not known yet */
	int may_fail;   /* It has allow_failure. */
};

/*
 * Tasks and the states in which they were last seen. They stay in the order in which they came, and are found by id:
 *
 *	tasks   [0] 17 running   [1] 4 failed   [2] 9 ready
 *	by_id        1                2              0          made by task_set_sort()
 *
 * A zeroed one is empty.
 */
struct task_set {
	struct task_set_one *tasks;
	size_t *by_id;
	size_t count;
	size_t cap;
	size_t counts[TASK_SET_GONE + 1];   /* by state */
	size_t harmless[TASK_SET_GONE + 1]; /* of these, the known allowed failures and tasks that were left out */
	int64_t since_ns;                   /* none of them had ended then; 0: some had */
};

void task_set_add(struct task_set *set, json_int_t id, uint32_t state);
/* To be called when all are there. */
void task_set_sort(struct task_set *set);
/* Another task takes the place of the i-th; nothing is known of its state. The set is sorted again. */
void task_set_replace(struct task_set *set, size_t i, json_int_t id);
void task_set_fini(struct task_set *set);
/* The first in the order of ids whose id is not below; count: there is none. */
size_t task_set_from(const struct task_set *set, json_int_t id);
/* A task was seen in a state; of one that is not in the set nothing is kept. */
void task_set_see(struct task_set *set, json_int_t id, uint32_t state);
int task_set_over(uint32_t state);
/* Those that may still change. */
size_t task_set_live(const struct task_set *set);

#endif
