/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RELAY_H
#define DTSS_RELAY_H

#include "common/sharing/near.h"
#include "common/owner.h"
#include "dtss/ui/secret.h"

/*
 * The scheduler of a store file listens on a Unix socket, which a browser cannot use. The relay copies bytes between it and
 * a loopback port. The scheduler sees this process as its client, so the relay accepts only the same user and root, or,
 * where it cannot tell the user, only requests that contain its secret.
 */
struct relay {
	int fd;
	unsigned port;
	struct owners owners;
	struct secret secret;
};

/* Returns 0, or -1 after printing an error. */
int relay_open(struct relay *r);
/* Runs until a signal ends the process. Returns only after printing an error. */
void relay_run(struct relay *r, const struct near *near);
void relay_close(struct relay *r);

#endif
