/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ATTEMPT_FLOW_H
#define AGENT_ATTEMPT_FLOW_H

struct attempt;

/*
 * Turns the exit of a command into a failure if it has used incomplete results, or if it is a condition that has crashed with
 * status 1. Call it once all output has been read, and before the result and the artifacts are stored.
 */
void attempt_check_flow(struct attempt *a);

#endif
