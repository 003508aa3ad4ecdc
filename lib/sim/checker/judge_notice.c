/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "sim/checker/judge_impl.h"

/*
 * S32: each end of which somebody wants to know is told by one task, in the batch in which it stands; or a value of that batch
 * says that it will be, and goes when it is.
 */
void judge_notice_asked(struct judge_task *t, const struct dtss_task_spec *spec)
{
	uint64_t states = spec->notify_on ? spec->notify_on : ~UINT64_C(0);

	if (states >> DTSS_TASK_FAILED & 1)
		states |= 1u << DTSS_TASK_EXPIRED | 1u << DTSS_TASK_QUARANTINED;
	t->notify = spec->notify_run && !t->marked && !t->dropped ? (uint32_t)states : 0;
}

void judge_notice_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	const char *label = judge_label(spec, "notice_of");
	uint64_t of = label ? strtoul(label, NULL, 10) : 0;

	judge_task(s, id)->is_notice = 1;
	judge_task(s, id)->is_overdue = judge_alert_is_overdue(s, spec);
	if (judge_task(s, id)->retry_of)
		return; /* that is told once more by somebody who retries an array, and met it behind that */
	if (label && label[0] == 's') {
		judge_alert_task(s, spec);
		return;
	}
	if (of == 0 || of >= id || judge_task(s, of)->told++)
		sim_violate(s, "S32", "a notification was created twice or for an unknown task", id, of);
	judge_task(s, id)->notice_of = of;
	SOMETIMES(s, SIM_PROBE_NOTICE);
}

void judge_notice_value(struct sim *s, const char *name, uint32_t flags)
{
	struct judge_task *t;

	if (strncmp(name, "notice/", 7) != 0 || name[7] >= '8') /* The latter is about a schedule. */
		return;
	t = judge_task(s, strtoul(name + 7, NULL, 16));
	/* A value that is put and removed within one batch is stored only as a removal. */
	s->judge.notices -= t->tell_later;
	t->tell_later = !(flags & DTSS_RECORD_DELETE);
	s->judge.notices += t->tell_later;
	if (!t->tell_later && !t->told)
		sim_violate(s, "S32", "a pending notification was dropped", strtoul(name + 7, NULL, 16), 0);
	SOMETIMES(s, SIM_PROBE_NOTICE_LATER);
}

/* In the order of events: first the end, then the task that tells of it. */
void judge_notice_event(struct sim *s, const struct dtss_event *e)
{
	const struct judge_task *t = judge_task(s, e->task);

	judge_alert_event(s, e);
	if (t->notice_of && e->from == DTSS_TASK_NEW && judge_task(s, t->notice_of)->state < DTSS_TASK_SUCCEEDED)
		sim_violate(s, "S32", "a notification was created for an unfinished task", e->task, t->notice_of);
	if (e->to < DTSS_TASK_SUCCEEDED)
		return;
	if ((t->notify >> e->to & 1) != (uint32_t)(t->told || t->tell_later))
		sim_violate(s, "S32", "a notification is missing or was not requested", e->task, e->to);
}

void judge_notice_end(struct sim *s)
{
	if (s->judge.notices)
		sim_violate(s, "S32", "a pending notification was never created", (uint64_t)s->judge.notices, 0);
}
