/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_PREVIOUS_H
#define COMMON_BUNDLE_PREVIOUS_H

/*
 * The result of dtss artifacts --previous in an attempt. dtss reports it to the agent, which sends it with the artifacts.
 * The numbers are stored, and are part of both protocols.
 *
 * From PREVIOUS_UNFINISHED on, the agent stores no artifacts, because a part of a checkpoint would hide the last complete one.
 */
enum previous {
	PREVIOUS_UNKNOWN = 0,  /* The artifacts count as a checkpoint, but earlier ones may still be needed. */
	PREVIOUS_SKIPPED = 1,  /* A retry has fetched nothing, so its artifacts are no checkpoint. */
	PREVIOUS_RESTORED = 2, /* The task's directory has received the last checkpoint, if there was one. */
	PREVIOUS_UNFINISHED = 3,
	PREVIOUS_UNAVAILABLE = 4 /* The scheduler has not delivered the checkpoint, through no fault of the task. */
};

#define PREVIOUS_PARAMETER "&previous="

#endif
