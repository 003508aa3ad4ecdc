/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_PAUSE_H
#define DTSS_CORE_PAUSE_H

#include <dtss/sched.h>

struct sentence;

/*
 * The engine assigns no task while this value exists. The driver stores it, so a pause is replicated and traced like any other
 * value. Its only byte is a set of enum pause_reason.
 */
#define PAUSE_VALUE "paused"

enum pause_reason { PAUSE_OPERATOR = 1, PAUSE_RESTORE = 2 };

/* Returns the reasons for which dispatch is paused, or 0. The engine need not lead. */
uint32_t pause_reasons(const struct dtss_sched *s);
/* Returns 1 if dispatch is paused, and then explains that for a ready task. */
int explain_pause(const struct dtss_sched *s, struct dtss_explanation *e, struct sentence *out);

#endif
