/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_PATHS_H
#define AGENT_CONTAINER_PATHS_H

/* The paths and names that the agent adds to a task's container. They are part of the protocol in container/init/protocol.h. */
#define INIT_ROOT "/.dtss"
#define INIT_BIN INIT_ROOT "/bin"    /* dtss-init, and a link to it named dtss */
#define INIT_PLACE INIT_ROOT "/task" /* the attempt's results and sockets */
#define INIT_FILES INIT_ROOT "/files"
#define INIT_NAME "dtss-init"
#define INIT_SOCKET "control" /* in INIT_PLACE; SOCK_SEQPACKET */

#endif
