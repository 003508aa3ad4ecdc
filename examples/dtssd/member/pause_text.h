/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_PAUSE_TEXT_H
#define DTSSD_PAUSE_TEXT_H

/* The messages about a paused scheduler, for the log and for clients. */
#define PAUSE_OPERATOR_TEXT                                                                                            \
	"the scheduler is paused (dtssd --paused): it starts no tasks, runs no schedules and removes nothing; run dtss cluster resume"
#define PAUSE_RESTORE_TEXT                                                                                              \
	"the store was restored: no task starts until the workers have reported and have stopped their earlier tasks; " \
	"a missing worker is waited for until its lease ends, which for an extended lease takes longer than away_ms; "  \
	"for each offline worker that will not return, run: dtss workers forget WORKER"

#endif
