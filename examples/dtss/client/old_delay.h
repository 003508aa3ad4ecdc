/* SPDX-License-Identifier: MIT */
#ifndef DTSS_OLD_DELAY_H
#define DTSS_OLD_DELAY_H

#include "dtss/client/call.h"

/*
 * Schedulers before 0.3 accept only a time in not_before. If the body has delays and the scheduler is that old, returns a
 * copy with times in their place, which the caller frees. Otherwise returns NULL.
 */
char *old_delay_convert(const struct cli *cli, const char *body);

#endif
