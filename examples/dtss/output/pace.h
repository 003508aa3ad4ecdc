/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PACE_H
#define DTSS_PACE_H

#include <stddef.h>
#include <stdint.h>
#include "dtss/tasks/task_set.h"

#define PACE_SAMPLES 32

/* How fast tasks have ended lately: so many had ended at such a time, the oldest first. A zeroed one has seen nothing. */
struct pace {
	struct {
		uint64_t ms;
		size_t ended;
	} samples[PACE_SAMPLES];
	size_t count;
};

/* To be called again and again: so many have ended until now. */
void pace_note(struct pace *pace, uint64_t now_ms, size_t ended);
/* About how long the set still takes, in ms; 0: nothing can be said about it. */
uint64_t pace_left(const struct pace *pace, uint64_t now_ms, const struct task_set *set);
/* "running 12, waiting 80, done 108, failed 2, about 3 min". */
void pace_line(const struct pace *pace, uint64_t now_ms, const struct task_set *set, char *buf, size_t cap);

#endif
