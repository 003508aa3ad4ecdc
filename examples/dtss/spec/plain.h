/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SPEC_PLAIN_H
#define DTSS_SPEC_PLAIN_H

#include "dtss/client/call.h"

/* A scheduler of an older release has refused it. The same without what we say by ourselves, such as where we were called,
 * which is for comfort alone; to be freed. NULL: that was not the reason. */
char *task_plain(struct cli *cli, const struct call *call);

#endif
