/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_INIT_SUPERVISE_H
#define AGENT_CONTAINER_INIT_SUPERVISE_H

/* Runs the agent's task as described in protocol.h. Returns the task's exit status, or an errno if the agent is out of reach. */
int init_supervise(void);

#endif
