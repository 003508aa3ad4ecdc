/* SPDX-License-Identifier: MIT */
/* Reports: the outcomes of attempts on their way to the engine. */
#include "dtssd/lease/proxy_internal.h"

#include <stdlib.h>
#include "common/utf8.h"

const struct dtss_attempt_facts grant_undelivered = { .size = sizeof grant_undelivered,
						      .cause = DTSS_CAUSE_REJECTED,
						      .message = "no request of the worker was waiting for it" };

static void report_send(struct proxy *p, struct report *r)
{
	struct dtss_sched *sched = dtss_node_sched(p->all->server->node);
	struct lease *l = lease_find(p, r->fence);

	/* A lease that the engine has just ended stays in the list until the proxy's next sweep. */
	r->is_late = !l || (sched && !dtss_sched_fence_live(sched, r->task, r->fence));
	r->proxy = p;
	r->next = p->reports;
	p->reports = r;
	if (l)
		l->is_ending = 1;
	proxy_touch(p);
}

void proxy_report(struct proxy *p, struct report *r, const struct dtss_attempt_facts *facts)
{
	r->outcome.size = sizeof r->outcome;
	(void)dtss_attempt_classify(facts, &r->outcome);
	r->outcome.has_duration = (r->outcome.duration_ms = r->duration_ms) != 0;
	if (r->unreplayed_step[0])
		r->outcome.warnings[r->outcome.warning_count++] =
			(struct dtss_outcome_warning){ DTSS_WARNING_UNREPLAYED_STEPS, r->unreplayed_step };
	if (r->values_refusal)
		r->outcome.warnings[r->outcome.warning_count++] =
			(struct dtss_outcome_warning){ DTSS_WARNING_LOST_VALUES, dtss_reason_code(r->values_refusal) };
	if (r->outcome.message)
		r->outcome.message = utf8_cut(r->message, sizeof r->message, r->outcome.message);
	report_send(p, r);
}

void proxy_return(struct proxy *p, struct report *r)
{
	r->outcome = (struct dtss_typed_outcome){ .size = sizeof r->outcome,
						  .cause = DTSS_CAUSE_RELEASED,
						  .circumstance = DTSS_CIRCUMSTANCE_PREFETCHED,
						  .message = "the worker returned the task without starting it" };
	report_send(p, r);
}

void report_withdraw(struct report *r)
{
	struct report **link;
	struct lease *l;

	if (!r->proxy)
		return;
	for (link = &r->proxy->reports; *link != r;)
		link = &(*link)->next;
	*link = r->next;
	if ((l = lease_find(r->proxy, r->fence)))
		l->is_ending = 0;
	proxy_touch(r->proxy);
	r->proxy = NULL;
}

static void report_free(struct report *report, int result)
{
	(void)result; /* After a failure, the lease expires. */
	free(report);
}

void grant_end(struct server *s, struct grant *g, const struct dtss_attempt_facts *facts)
{
	struct report *r = NULL;
	struct holding h;

	if (facts && s->leases && s->leases->node.epoch && holding_find(s->leases, NULL, g->task, g->fence, &h) &&
	    (r = malloc(sizeof *r))) {
		*r = (struct report){ .done = report_free, .task = g->task, .fence = g->fence, .attempt = g->attempt };
		proxy_report(h.proxy, r, facts);
	}
	dtss_spec_free(g->spec, dtss_mem_libc());
	free(g);
}

/* Only some stores commit a result together with a provisional success. For the others, the success follows the result. */
void reports_settle(struct proxy *p)
{
	for (struct report *r = p->reports, *next; r; r = next) {
		next = r->next;
		if (!r->is_answered || r->is_storing)
			continue;
		if (r->is_provisional && r->result == DTSS_E_AGAIN) {
			r->number = r->is_answered = 0;
			continue;
		}
		report_withdraw(r);
		r->done(r, r->result);
		next = p->reports; /* The callback may have withdrawn others. */
	}
}
