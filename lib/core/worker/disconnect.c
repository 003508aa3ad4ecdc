/* SPDX-License-Identifier: MIT */
#include "core/worker/disconnect.h"
#include "core/engine.h"

/* S13: a closed connection does not show that a worker is dead, but an assignment could not reach it. */

int disconnect_is_current(const struct dtss_sched *s, const char *name, uint64_t incarnation, uint64_t heartbeat)
{
	const struct worker *w = worker_find(s, name);

	return w != NULL && w->incarnation == incarnation && w->heartbeat <= heartbeat;
}

int disconnect_worker(struct dtss_sched *s, struct dtss_time now, const char *name)
{
	struct worker *w;

	(void)now;
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	w = worker_find(s, name);
	if (w == NULL)
		return DTSS_E_NOT_FOUND;
	if (w->status != DTSS_WORKER_ONLINE || (w->stopping && !w->live))
		return DTSS_E_STATE;
	worker_status(s, w, DTSS_WORKER_SUSPICIOUS);
	return 0;
}
