/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RELAY_PROXY_H
#define DTSSD_RELAY_PROXY_H

#include "dtssd/server.h"

/* If the task belongs to another cell, has that cell respond to the exchange and returns 1. host.c lists the possible routes. */
int proxy_task(struct exchange *x, dtss_task_id task);

#endif
