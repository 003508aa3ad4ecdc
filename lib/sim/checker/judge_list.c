/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "sim/checker/judge_impl.h"

/* Tasks by what they do, names as small numbers, and who could take what. */

static uint64_t *list_of(struct sim_judge *j, uint32_t list)
{
	return list == JUDGE_READY ? j->ready : list == JUDGE_LIVE ? j->live : j->waits;
}

void judge_list_put(struct sim *s, uint64_t id, enum judge_list list)
{
	struct sim_judge *j = &s->judge;
	uint32_t from = j->list[JUDGE_AT(id)];
	uint64_t *at;

	if (from == (uint32_t)list)
		return;
	if (from) {
		at = list_of(j, from);
		at[j->place[JUDGE_AT(id)]] = at[--j->list_count[from]];
		j->place[JUDGE_AT(at[j->place[JUDGE_AT(id)]])] = j->place[JUDGE_AT(id)];
	}
	j->list[JUDGE_AT(id)] = (uint8_t)list;
	if (!list)
		return;
	at = list_of(j, list);
	j->place[JUDGE_AT(id)] = (uint16_t)j->list_count[list];
	at[j->list_count[list]++] = id;
}

static uint32_t name_number(char names[][24], uint32_t *count, uint32_t max, const char *name)
{
	uint32_t i;

	for (i = 0; i < *count; i++)
		if (strcmp(names[i], name) == 0)
			return i;
	if (i == max)
		return max;
	snprintf(names[i], sizeof names[i], "%s", name);
	return (*count)++;
}

uint32_t judge_tag_bit(struct sim *s, const char *tag)
{
	uint32_t number = name_number(s->judge.tags, &s->judge.tag_count, JUDGE_TAGS_MAX, tag);

	DTSS_ASSERT(number < JUDGE_TAGS_MAX);
	return 1u << number;
}

uint32_t judge_resource(struct sim *s, const char *name)
{
	uint32_t number = name_number(s->judge.resources, &s->judge.resource_count, JUDGE_RESOURCES_MAX, name);

	DTSS_ASSERT(number < JUDGE_RESOURCES_MAX);
	return number;
}

static void requirement_queue(struct sim *s, const char *queue, struct judge_requirement *n)
{
	uint32_t q0 = judge_tag_bit(s, "dtss:queue:q0"), q1 = judge_tag_bit(s, "dtss:queue:q1");

	n->queues = q0 | q1;
	n->queue = strcmp(queue, "q0") == 0 ? q0 : strcmp(queue, "q1") == 0 ? q1 : 0;
}

static int requirement_has_flow(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; spec->after_when && i < spec->after_count; i++)
		if (spec->after_when[i] >= DTSS_AFTER_JOIN)
			return 1;
	return spec->run_if || spec->run_unless || spec->allow_failure || spec->check_every_ms || spec->after_run;
}

uint32_t judge_requirement_intern(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct sim_judge *j = &s->judge;
	const int has_files = spec->uploads || spec->artifact_count;
	struct judge_requirement n;
	uint32_t i;

	memset(&n, 0, sizeof n);
	for (i = 0; i < spec->tag_count; i++)
		n.tags |= judge_tag_bit(s, spec->tags[i]);
	if ((spec->array_of ? spec->array_of : id) <= s->sched_cfg.local_id_max && !n.tags && !spec->shared_env_count &&
	    (spec->argc || spec->image))
		n.tags |= judge_tag_bit(s, "dtss:local"); /* S21: it must stay on the first machine */
	if (spec->image)
		n.tags |= judge_tag_bit(s, "dtss:containers"); /* S21: it must not run on the host */
	if (spec->volume_count)
		n.tags |= judge_tag_bit(s, "dtss:containers:volumes");
	if (has_files)
		n.tags |= judge_tag_bit(s, "dtss:files"); /* S21: it must not run without its files */
	if (spec->no_requeue)
		n.tags |= judge_tag_bit(s, "dtss:6"); /* S71: an older agent may omit the start before a release */
	else if (spec->strict)
		n.tags |= judge_tag_bit(s, "dtss:5"); /* S63: an older agent reports no warnings */
	else if (spec->payload_len > DTSS_SPEC_SMALL_MAX || requirement_has_flow(spec) || has_files)
		n.tags |= judge_tag_bit(s, "dtss:4"); /* S13: an older agent cannot decode it */
	else if (spec->on_failure || spec->image || (j->id_base && (spec->after_count || spec->array_of)))
		n.tags |= judge_tag_bit(s, "dtss:3");
	else if (spec->output_max)
		n.tags |= judge_tag_bit(s, "dtss:2"); /* S13: an older agent would ignore it */
	if (spec->user)
		n.tags |= judge_tag_bit(s, "dtss:user:u"); /* S21: nobody else may run it */
	n.choosy = judge_tag_bit(s, "dtss:takes:commands");
	n.choosy |= judge_tag_bit(s, "dtss:takes:payloads");
	n.choosy |= judge_tag_bit(s, "dtss:takes:tagged");
	n.takers = judge_tag_bit(s, spec->argc || spec->image ? "dtss:takes:commands" : "dtss:takes:payloads");
	if (!spec->argc && !spec->image && spec->tag_count)
		n.takers |= judge_tag_bit(s, "dtss:takes:tagged");
	if (worker_queues_used(s))
		requirement_queue(s, spec->queue, &n);
	for (i = 0; i < spec->resource_count; i++)
		n.amounts[judge_resource(s, spec->resources[i].name)] = spec->resources[i].amount;
	for (i = 0; i < j->requirement_count; i++)
		if (j->requirements[i].tags == n.tags && j->requirements[i].takers == n.takers &&
		    j->requirements[i].queue == n.queue &&
		    memcmp(j->requirements[i].amounts, n.amounts, sizeof n.amounts) == 0)
			return i;
	DTSS_ASSERT(j->requirement_count < JUDGE_REQUIREMENTS_MAX);
	j->requirements[j->requirement_count] = n;
	return j->requirement_count++;
}

uint64_t judge_start_ms(const struct sim *s, const struct judge_task *t)
{
	return s->judge.cfg.start_confirm_ms + (t->container ? DTSS_PULL_MS_MAX : 0) +
	       (t->prefetched ? DTSS_PREFETCH_WAIT_MS : 0);
}

int judge_matches(const struct judge_worker *w, const struct judge_requirement *n)
{
	return (w->now.tags & n->tags) == n->tags && (!(w->now.tags & n->choosy) || (w->now.tags & n->takers));
}

int judge_serves(const struct judge_worker *w, const struct judge_requirement *n)
{
	return !(w->now.tags & n->queues) || (w->now.tags & n->queue);
}

int judge_fits(const struct judge_worker *w, const struct judge_requirement *n)
{
	uint32_t i;

	if (!w->now.number || w->now.kind != DTSS_WORKER_AGENT || !judge_matches(w, n) || !judge_serves(w, n) ||
	    w->leased >= w->now.max_tasks)
		return 0;
	for (i = 0; i < JUDGE_RESOURCES_MAX; i++)
		if (n->amounts[i] && w->taken[i] + n->amounts[i] > w->now.amounts[i])
			return 0;
	return 1;
}

int judge_open(const struct sim *s, const struct judge_worker *w, uint64_t at_ns, uint64_t at_true_ns)
{
	const struct judge_heard *h = &w->heard[s->judge.reign.scheduler];
	const struct judge_reign *r = &s->judge.reign;

	if (!w->now.number || w->now.draining || w->now.cordoned || w->changes > 1 ||
	    w->now.status != DTSS_WORKER_ONLINE)
		return 0;
	if (!at_ns || !r->lead_ns || h->last_ns <= r->lead_ns || h->any_true_ns > at_true_ns)
		return 0;
	if (h->closed_true_ns >= h->last_true_ns)
		return 0;
	if (judge_may_be_paused(w) || w->unheard || h->stopping || h->fuzzy || h->incarnation != w->now.incarnation ||
	    (s->judge.places && w->now.address) || judge_may_isolate(&s->judge, w, at_ns))
		return 0;
	return at_ns < h->last_ns + s->judge.cfg.suspicious_ms * NS_PER_MS;
}
