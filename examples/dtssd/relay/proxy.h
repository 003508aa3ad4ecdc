/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RELAY_PROXY_H
#define DTSSD_RELAY_PROXY_H

#include "dtssd/http/server.h"

/* Has the cell respond to the exchange. host.c lists the possible routes. */
void proxy_cell(struct exchange *x, uint32_t cell);
/* If the task belongs to another cell, calls proxy_cell() and returns 1. */
int proxy_task(struct exchange *x, dtss_task_id task);

#endif
