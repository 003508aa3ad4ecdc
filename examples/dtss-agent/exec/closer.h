/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CLOSER_H
#define AGENT_CLOSER_H

/* Closes the descriptor in another thread, or in this one while CLOSER_FDS_MAX wait there. -1 is ignored. */
void closer_close(int fd);

#endif
