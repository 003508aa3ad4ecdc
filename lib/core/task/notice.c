/* SPDX-License-Identifier: MIT */
#include "core/task/notice.h"
#include "core/engine.h"

/* Ends are found by the events of the open batch: each task has one, once. */

void notice_asked(struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	DTSS_ASSERT(spec != NULL);
	DTSS_ASSERT(s->notices == 0 || s->notices == 1);
	s->notices |= spec->notify_run != NULL && spec->notify_run[0] != '\0';
}

int notice_wanted(const struct dtss_task_spec *spec, uint32_t state)
{
	uint64_t states = spec->notify_on;

	DTSS_ASSERT(dtss_task_state_terminal(state));
	if (spec->notify_run == NULL || spec->notify_run[0] == '\0')
		return 0;
	if (states >> DTSS_TASK_FAILED & 1)
		states |= UINT64_C(1) << DTSS_TASK_EXPIRED | UINT64_C(1) << DTSS_TASK_QUARANTINED;
	return states == 0 || (states >> state & 1);
}

int notice_waits(const struct dtss_sched *s, uint64_t id)
{
	const struct task *t = task_any(s, id);

	return t != NULL && task_stopping(t);
}

int notice_next(struct dtss_sched *s, int wants_all, dtss_task_id *ret_id)
{
	struct open_batch *o = &s->open;

	DTSS_ASSERT(o->noticed <= o->event_count);
	if (!s->notices && !wants_all)
		o->noticed = o->event_count;
	for (; o->noticed < o->event_count; o->noticed++) {
		const struct dtss_event *e = &o->events[o->noticed];

		if (e->type == DTSS_EVENT_TASK && e->from != e->to && dtss_task_state_terminal(e->to)) {
			ret_id->v = e->task;
			return 1;
		}
	}
	return 0;
}

void notice_done(struct dtss_sched *s)
{
	DTSS_ASSERT(s->open.noticed < s->open.event_count);
	s->open.noticed++;
}
