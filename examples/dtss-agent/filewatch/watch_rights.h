/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WATCH_RIGHTS_H
#define AGENT_WATCH_RIGHTS_H

#include "dtss-agent/filewatch/watcher.h"

/* This thread has that user's rights to files, until it leaves. 0, or errno. */
int watch_enter(const struct watch *watch);
void watch_leave(const struct watch *watch);

#endif
