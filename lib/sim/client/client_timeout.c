/* SPDX-License-Identifier: MIT */
#include "sim/sim.h"

/* Changes of time limits replace queries in some runs. Nothing is drawn, so all other runs keep their choices. */

int client_changes_timeouts(const struct sim *s)
{
	return client_uses(s, USE_TIMEOUT) && s->sched_cfg.seed % 17 < 4;
}

void client_timeout_swap(const struct sim_call *call, struct dtss_request *r)
{
	static const uint64_t limits_ms[] = { 700, 40000, 3000, 12000, 1500 };

	r->type = DTSS_REQUEST_TIMEOUT;
	r->u.timeout.ms = limits_ms[call->serial % (sizeof limits_ms / sizeof limits_ms[0])];
}
