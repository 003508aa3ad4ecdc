/* SPDX-License-Identifier: MIT */
#include "core/worker/contact.h"
#include "core/engine.h"

uint64_t contact_skipped_fences(const struct dtss_sched *s)
{
	return s->meta.fence - s->meta.grants;
}

int contact_is_missing(const struct dtss_sched *s, uint64_t since_ns)
{
	for (const struct worker *w = s->first_worker; w; w = w->next)
		if (w->kind == DTSS_WORKER_AGENT && (w->follows_ns <= since_ns || w->foreign > 0))
			return 1;
	return 0;
}

int contact_has_strangers(const struct dtss_sched *s)
{
	for (const struct worker *w = s->first_worker; w; w = w->next)
		if (w->kind == DTSS_WORKER_AGENT && w->status != DTSS_WORKER_OFFLINE && w->foreign > 0)
			return 1;
	return 0;
}

int contact_awaits_report(const struct dtss_sched *s, struct dtss_time now, dtss_task_id id, int unless_offline)
{
	const struct task *t = task_find(s, id.v);
	const struct attempt *a = t ? task_live(t) : NULL;

	return a && now.mono_ns < t->tries->report_ns && (!unless_offline || a->worker->status != DTSS_WORKER_OFFLINE);
}
