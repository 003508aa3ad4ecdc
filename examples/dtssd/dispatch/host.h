/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_HOST_H
#define DTSSD_HOST_H

#include "dtssd/http/server.h"

/* Serves the requests of tunnel.h. Call it once in each round. */
void host_step(struct server *s);
/* When host_step() has work to do, or DTSS_NEVER. */
uint64_t host_next_ns(const struct server *s);
void host_close(struct server *s);

#endif
