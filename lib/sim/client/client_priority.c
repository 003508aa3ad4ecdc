/* SPDX-License-Identifier: MIT */
#include "sim/sim.h"

/* Priority changes replace queries in a few runs. Nothing is drawn, so all other runs keep their choices. */

int32_t client_priority_of(uint64_t id)
{
	return id % 2 ? SIM_NEW_PRIORITY : -SIM_NEW_PRIORITY;
}

void client_priority_swap(const struct sim *s, struct dtss_request *r)
{
	if (!client_uses(s, USE_PRIORITY) || !client_uses(s, USE_EXPLAIN) || client_uses(s, USE_VIEWS) ||
	    !client_uses(s, USE_INVALID))
		return;
	r->type = DTSS_REQUEST_PRIORITY;
	r->u.priority.value = client_priority_of(r->u.priority.task.v);
}
