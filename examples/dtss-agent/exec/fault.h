/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FAULT_H
#define AGENT_FAULT_H

#include <dtss.h>

/* Whose fault it is that an attempt could not run or finish. "Errors and retries" in dtss-agent(8) lists the cases. */
enum fault {
	FAULT_TASK,     /* It would happen again, so it uses a retry. */
	FAULT_WORKER,   /* This machine is at fault, so the scheduler prefers another one. */
	FAULT_TRANSIENT /* A service is unavailable, so the task waits. */
};

/* Classifies the errno of an operation on something that the task has named, such as its program, directory or secret. */
enum fault fault_of_errno(int err);
/* Classifies an error message of a container engine. The engines have no error codes. */
enum fault fault_of_engine(const char *message);
/* Returns the outcome, without a message, with which the scheduler handles this class. err is a positive errno. */
struct dtss_typed_outcome fault_outcome(enum fault fault, int err);
/* Packs any of the agent's outcomes. The detail of the returned outcome is NULL or text. */
struct dtss_outcome fault_pack(struct dtss_typed_outcome outcome, char text[DTSS_DETAIL_LEN_MAX + 1]);

#endif
