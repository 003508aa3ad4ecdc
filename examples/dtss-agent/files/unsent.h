/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_UNSENT_H
#define AGENT_FILES_UNSENT_H

#include <stdint.h>

/*
 * The directory of an attempt whose artifacts could not be stored is moved out of the agent's directory, which is emptied at
 * each start. Only the attempt's lease allows storing them, so they are kept for a person to recover:
 *
 *	WORK/agent-NAME/FENCE ──► WORK/unsent-task-ID-attempt-N-TIME
 */

/* Records on disk that the attempt's directory has artifacts to store, for unsent_recover(). A failure is ignored. */
void unsent_mark(const char *dir, uint64_t task, uint32_t attempt);
void unsent_unmark(const char *dir);
/* Moves the attempt's directory unless it is empty, and logs the new path or the error. Returns 1 if it was moved. */
int unsent_keep(const char *dir, uint64_t task, uint32_t attempt);
/* Keeps each marked directory in the agent's directory. No process of these attempts may be left. */
void unsent_recover(const char *agent_dir);
/* Deletes the directories that have been kept for UNSENT_DAYS. */
void unsent_expire(const char *work_dir);

#endif
