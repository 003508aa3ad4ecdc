/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ACTIVITY_H
#define AGENT_ACTIVITY_H

#include <stdint.h>

/*
 * The history of one watched path: whether inotify suggests that a writer has it open, and how often it has triggered.
 * This is the only evidence of writers that /proc hides. It is approximate, because inotify merges equal events and
 * does not tell a reader's open from a writer's. A zeroed structure is valid.
 */
struct activity {
	uint64_t reported_ns;
	uint8_t reports; /* in a row, each followed by a change within WATCH_REPEAT_MS */
	uint8_t opens;   /* without a matching close */
	uint8_t writing; /* a writer has changed the file and not closed it */
	uint8_t written; /* the content may have changed since the last report */
};

/* Applies an inotify event. grew is nonzero if the file is larger than at the last check. */
void activity_event(struct activity *a, uint32_t mask, int grew);
/* Records that the file has changed or arrived. */
void activity_changed(struct activity *a, uint64_t now_ns);
void activity_reported(struct activity *a, uint64_t now_ns);
/* Returns 1 if a writer may still have the file open, given that the file has been unchanged for idle_ns. */
int activity_busy(const struct activity *a, uint64_t idle_ns);
/* Returns 1 if the last report is recent, and nothing has been written since. */
int activity_just_reported(const struct activity *a, uint64_t now_ns);
/* Returns the earliest time for the next report, or 0 if the file is not backing off. */
uint64_t activity_due_ns(const struct activity *a);

#endif
