/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OWNER_H
#define COMMON_OWNER_H

#include <stdint.h>
#include <sys/types.h>

/* How the kernel is asked whose a socket is. */
enum owner_way {
	OWNER_UNTOLD, /* not at all: it does not tell */
	OWNER_ASKED,  /* by socket diagnostics */
	OWNER_LISTED  /* in /proc/net/tcp, which is slower: socket diagnostics are refused here, or not there */
};

struct owners {
	enum owner_way way;
	int netlink; /* -1: not asked that way */
	uint32_t questions;
};

/* The best way that works for a socket that listens. */
void owners_open(struct owners *o, int listen_fd);
void owners_close(struct owners *o);
/* The user who has the other end of a TCP connection within this machine. -1: that is closed, or not here. */
int owners_find(struct owners *o, int fd, uid_t *ret_uid);

#endif
