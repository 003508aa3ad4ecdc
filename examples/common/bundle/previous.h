/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_PREVIOUS_H
#define COMMON_BUNDLE_PREVIOUS_H

/*
 * dtss artifacts --previous keeps this file in the task's directory until it has downloaded everything. While the file exists,
 * the agent stores no artifacts, because a part of a checkpoint, or an uploaded older one, would hide the last complete one.
 */
#define PREVIOUS_UNFINISHED ".dtss-previous-unfinished"

#endif
