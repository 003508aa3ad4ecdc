/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_RULES_H
#define DTSS_CORE_RULES_H

#include <dtss/sched.h>

/*
 * A trace replays to its digests only if the engine decides as the recording release did. Each release that changes a
 * decision therefore gets a number here, and every trace segment carries the number of its recorder.
 *
 * To change a decision, guard the new behavior with sched_since(s, RULES_X_Y), adding a number if the newest one has been
 * released. Only a replay ever selects older rules; a scheduler that loads an old store uses the current ones.
 */
enum sched_rules {
	RULES_0_1 = 1,
	RULES_0_2 = 2,   /* Retries and skips link tasks; tasks form groups. */
	RULES_0_3 = 3,   /* Every decision that has changed since release 0.2. */
	RULES_0_4 = 4,   /* Every decision that has changed since release 0.3. */
	RULES_0_5 = 5,   /* Every decision that has changed since release 0.4. */
	RULES_0_6 = 6,   /* Every decision that has changed since release 0.5. */
	RULES_0_7 = 7,   /* Every decision that has changed since release 0.6. */
	RULES_0_8 = 8,   /* Every decision that has changed since release 0.7. */
	RULES_0_9 = 9,   /* Every decision that has changed since release 0.8. */
	RULES_0_10 = 10, /* Every decision that has changed since release 0.9. */
	RULES_CURRENT = RULES_0_10
};

/* Selects the rules of a new engine, before anything is loaded into it. */
void sched_use_rules(struct dtss_sched *s, enum sched_rules rules);

#endif
