/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FAREWELL_H
#define AGENT_FAREWELL_H

/*
 * The guard of a dead agent tells the scheduler that none of its processes is left, so its tasks are free at once. A closed
 * link cannot say that: the processes outlive the agent for a moment, and for good when the guard was killed as well.
 *
 * The farewell is the one heartbeat of the next incarnation, which has nothing and takes nothing; the next agent skips that
 * number. When it does not arrive within FAREWELL_MS, the leases decide. ctx is the guard's copy of the struct agent_daemon.
 */
void farewell_send(const void *ctx);

#endif
