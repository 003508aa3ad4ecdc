/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "agent/agent.h"
#include "codec/cut.h"
#include "base/check.h"

/*
 * An agent may be told to end while no scheduler is there, as when a machine is shut down. What became of its tasks would be
 * unknown then, and they would count as lost. So its driver keeps its last heartbeat, and the next incarnation reports what
 * stands in it:
 *
 *      dtss_agent_last() ──► a file ──► dtss_agent_config.last ──► the first heartbeat ──► acknowledged ──► FORGET
 */
const struct dtss_message *dtss_agent_last(struct dtss_agent *a)
{
	size_t i;

	DTSS_ASSERT(a->count <= a->cap);
	DTSS_ASSERT(a->orphans <= a->count);
	if (a->stale)
		return NULL;
	for (i = 0; i < a->count; i++) {
		a->attempts[i]->ended_told_ns = 0;
		a->attempts[i]->started_acked |= !agent_end_needs_start(a->attempts[i]); /* Other ends imply it. */
	}
	a->send = 1;
	agent_heartbeat_make(a);
	return a->message.u.heartbeat.report_count > 0 ? &a->message : NULL;
}

/* DTSS_E_NOMEM. What the driver may have read from a file is believed as far as it could be true. */
static int agent_recall_one(struct dtss_agent *a, const struct dtss_report *report, int has_started)
{
	struct agent_attempt *t;

	if (report->kind != DTSS_REPORT_ENDED || report->fence == 0 || report->task.v == 0 ||
	    report->outcome.cause == DTSS_CAUSE_NONE || report->outcome.cause > DTSS_CAUSE_CANCEL ||
	    report->outcome.signal > 255 || agent_attempt_find(a, report->fence) != NULL)
		return 0;
	if (agent_attempt_reserve(a) < 0)
		return DTSS_E_NOMEM;
	t = a->mem.alloc(a->mem.ctx, sizeof *t);
	if (t == NULL)
		return DTSS_E_NOMEM;
	memset(t, 0, sizeof *t);
	t->task = report->task;
	t->fence = report->fence;
	t->attempt = report->attempt;
	t->given = 1; /* its driver is told when it may forget it */
	t->started = has_started != 0;
	t->outcome = report->outcome;
	t->outcome.detail = NULL;
	if (report->outcome.detail != NULL) {
		cut_text(t->detail, sizeof t->detail, report->outcome.detail);
		t->outcome.detail = t->detail;
	}
	agent_attempt_apply(t, AGENT_IN_REFUSE);
	agent_attempt_insert(a, t);
	DTSS_ASSERT(t->state == AGENT_ENDED);
	return 0;
}

int agent_recall(struct dtss_agent *a, const struct dtss_message *last)
{
	const struct dtss_message_heartbeat *m = &last->u.heartbeat;
	size_t i;
	int result = 0;

	DTSS_ASSERT(a->count == 0 && a->number == 0);
	DTSS_ASSERT(a->epoch == 0);
	if (last->type != DTSS_MESSAGE_HEARTBEAT)
		return DTSS_E_INVALID;
	memcpy(a->identity, m->identity, DTSS_IDENTITY_LEN); /* those of another store would mean other tasks */
	for (i = 0; result == 0 && i < m->report_count; i++)
		result = agent_recall_one(a, &m->reports[i], i > 0 && m->reports[i - 1].fence == m->reports[i].fence);
	return result;
}
