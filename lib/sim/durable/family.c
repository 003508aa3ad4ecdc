/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "sim/durable/durable.h"

/*
 * The descendants that no job waits for. A step of a durable job, a child, or another descendant submits one without a step's name.
 * This file keeps their tree without looking at the field ancestors, and checks S81 against it.
 */
#define FAMILY_DELAY_MS_MAX 3000
#define FAMILY_DETACH_SHARE 8

struct durable_descendant *durable_plan_descendant(struct durable *d, const struct durable_run *run)
{
	struct durable_descendant *planned = &d->descendants[d->descendant_count];

	if (!d->has_faults || d->descendant_count == DURABLE_DESCENDANTS || sim_choose(d->sim, 3) == 0)
		return NULL;
	d->descendant_count++;
	planned->job = run->job;
	planned->parent = run->descendant;
	planned->is_detached = sim_choose(d->sim, FAMILY_DETACH_SHARE) == FAMILY_DETACH_SHARE - 1;
	planned->is_attached = !planned->is_detached && (run->descendant == NULL || run->descendant->is_attached);
	planned->delay_ms = sim_choose(d->sim, FAMILY_DELAY_MS_MAX);
	return planned;
}

struct dtss_task_spec durable_descendant_spec(const struct durable *d, struct durable_descendant *planned)
{
	planned->payload[0] = (uint8_t)(planned->job - d->jobs);
	planned->payload[1] = (uint8_t)(planned - d->descendants);
	snprintf(planned->key, sizeof planned->key, "descendant%u", (unsigned)planned->payload[1]);
	return (struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec),
					.name = "descendant",
					.queue = DURABLE_CHILD_QUEUE,
					.key = planned->key,
					.payload = planned->payload,
					.payload_len = sizeof planned->payload,
					.delay_ms = planned->delay_ms,
					.retry.lost_max = DTSS_ATTEMPTS_MAX };
}

/* Returns 1 if the cancellation of one of its ancestors has been acknowledged. */
static int family_is_cancelled(const struct durable_descendant *descendant)
{
	if (!descendant->is_attached)
		return 0;
	for (const struct durable_descendant *above = descendant->parent; above != NULL; above = above->parent)
		if (above->is_cancelled)
			return 1;
	return descendant->job->is_cancelled;
}

static void family_check_task(struct durable *d, const struct dtss_task_view *view)
{
	const uint8_t *payload = view->spec->payload;
	const struct durable_job *job = &d->jobs[payload[0]];
	const struct durable_descendant *descendant = NULL;

	if (view->spec->payload_len == DURABLE_DESCENDANT_PAYLOAD_LEN)
		descendant = &d->descendants[payload[1]];
	if (descendant != NULL ? family_is_cancelled(descendant) : job->is_cancelled)
		sim_violate(d->sim, "S81", "an attached job has survived a cancellation", view->id.v, job->first.v);
	if (descendant != NULL && descendant->is_attached != (view->spec->ancestors != NULL))
		sim_violate(d->sim, "S81", "a job is wrongly attached or detached", view->id.v, job->first.v);
	if (descendant != NULL && job->is_cancelled)
		SOMETIMES(d->sim, SIM_PROBE_DETACHED_SURVIVED);
}

void durable_check_family(struct durable *d)
{
	struct dtss_task_filter filter = { .states = DURABLE_UNFINISHED, .limit = 1, .queue = DURABLE_CHILD_QUEUE };
	struct dtss_task_view view = { 0 };

	while (dtss_sched_task_next(dtss_node_sched(d->scheduler), &filter, &view) == 0) {
		family_check_task(d, &view);
		filter.after = view.id.v;
	}
}
