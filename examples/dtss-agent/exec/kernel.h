/* SPDX-License-Identifier: MIT */
#ifndef AGENT_KERNEL_H
#define AGENT_KERNEL_H

#include <sys/wait.h>

#define KERNEL_P_PIDFD ((idtype_t)3) /* P_PIDFD, which glibc declares only since 2.36 */

/* Checks that the kernel has what the agent needs to supervise tasks. Returns 0, or 1 after logging the reason. */
int kernel_check(void);

#endif
