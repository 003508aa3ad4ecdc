/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_SCHEDULE_PATH_H
#define DTSS_CLIENT_SCHEDULE_PATH_H

#include "dtss/base/cli.h"

/* "/schedules/NAME" and what follows, for call_ask(); NULL: told. To be freed. */
char *schedule_path(const char *name, const char *rest);

#endif
