/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STAGE_FLOW_H
#define DTSS_STAGE_FLOW_H

struct process;
struct stage;

/* Redirects standard error to a file in the place of p. Call it in the process of a condition. Returns 0 or -1. */
int stage_separate_errors(const struct process *p);
/*
 * Applies an agent's rules to a process that has ended with this wait status, and adds a condition's standard error to the log.
 * Returns -1 after printing the reason if the process has used incomplete results or is a crashed condition, and otherwise 0.
 */
int stage_check_flow(const struct stage *s, const struct process *p, int status);

#endif
