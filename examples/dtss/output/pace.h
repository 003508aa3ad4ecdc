/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PACE_H
#define DTSS_PACE_H

#include <stddef.h>
#include <stdint.h>
#include "dtss/base/task_set.h"

#define PACE_SAMPLES 32

/* How fast tasks have ended lately: so many had ended at such a time, the oldest first. A zeroed one has seen nothing. */
struct pace {
	struct {
		uint64_t ms;
		size_t ended;
	} samples[PACE_SAMPLES];
	size_t count;
	size_t ended; /* at the last pace_note() */
	int moved;    /* That number differed from the one before. */
};

/* To be called again and again: so many have ended until now. */
void pace_note(struct pace *pace, uint64_t now_ms, size_t ended);
/* About how long the set still takes, in ms; 0: nothing can be said about it. */
uint64_t pace_left(const struct pace *pace, uint64_t now_ms, const struct task_set *set);
/* Shortens the pause before the next look if the set is about to finish. */
uint64_t pace_pause(const struct pace *pace, uint64_t now_ms, const struct task_set *set, uint64_t pause_ms);
/* "running 12, waiting 80, done 108, failed 2, about 3 min". */
void pace_line(const struct pace *pace, uint64_t now_ms, const struct task_set *set, char *buf, size_t cap);

#endif
