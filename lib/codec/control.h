/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_CONTROL_H
#define DTSS_CODEC_CONTROL_H

#include <dtss/policy.h>

/*
 * struct dtss_outcome cannot grow, so a retry delay or a snooze is encoded in its err field, above every errno value.
 * Messages, records and traces therefore carry it unchanged. A fatal failure is OUTCOME_PERMANENT.
 */
#define CONTROL_DELAYED 1073741824 /* Bit 30: the other bits apply. The cause tells a retry from a snooze. */
#define CONTROL_STORED 536870912   /* Bit 29: the snoozed attempt has stored output or steps. */
#define CONTROL_SECONDS 268435456  /* Bit 28: the bits below it count seconds, not milliseconds. */

/* Returns 1 for a snooze that the next attempt may overwrite, because nothing is stored under its fencing token. */
int control_is_replaceable(uint32_t cause, int32_t err);

#endif
