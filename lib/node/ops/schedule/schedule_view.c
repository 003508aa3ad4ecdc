/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/ops/schedule/schedule_preview.h"
#include "node/ops/schedule/schedule_notify.h"

/* Schedules as they are shown. */

void schedule_status_warn(struct keep *k, struct dtss_schedule_status *status, const struct dtss_warning *warning)
{
	struct dtss_warning *all = keep_array(k, status->warning_count + 1, sizeof *all);

	if (all == NULL)
		return;
	for (size_t i = 0; i < status->warning_count; i++)
		all[i] = status->warnings[i];
	all[status->warning_count++] = *warning;
	status->warnings = all;
}

static const struct dtss_schedule_status *view_status(const struct dtss_node *n, struct keep *k,
						      const struct node_schedule *one)
{
	struct dtss_schedule_status status = { .size = sizeof status };

	schedule_overdue_show(k, one, &status);
	schedule_skips_show(n, k, one, &status);
	return status.skip_count + status.unlisted + status.warning_count > 0 ? keep_bytes(k, &status, sizeof status) :
										NULL;
}

static void view_make(const struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      struct dtss_schedule_view *v, const struct node_schedule *one, const struct node_zone *zone)
{
	const struct slots *slots = &one->slots;
	struct dtss_schedule *def = keep_take(&r->keep, sizeof *def);
	struct dtss_task_spec *task = keep_array(&r->keep, plan_task_count(&one->plan.def), sizeof *task);
	const struct timetable t = schedule_timetable(one);
	int64_t next = timetable_next_run(&t, timetable_position(&t, now.wall_ns));
	size_t i;

	memset(v, 0, sizeof *v);
	if (r->keep.failed)
		return;
	*def = one->plan.def;
	def->name = keep_string(&r->keep, def->name);
	def->when = keep_string(&r->keep, def->when);
	def->signal = keep_string(&r->keep, def->signal);
	def->zone = keep_string(&r->keep, def->zone);
	def->except = keep_string(&r->keep, def->except);
	def->each = keep_string(&r->keep, def->each);
	def->renamed_from = keep_string(&r->keep, def->renamed_from);
	def->zone_data = zone != NULL ? keep_bytes(&r->keep, zone->bytes, zone->len) : NULL;
	def->zone_len = zone != NULL ? zone->len : 0;
	for (i = 0; i < plan_task_count(def); i++)
		keep_spec(&r->keep, &task[i], &one->plan.task[i]);
	def->task = task;
	def->status = view_status(n, &r->keep, one);
	v->size = sizeof *v;
	v->schedule = def;
	v->paused = slots->paused;
	v->skipped_for = slots->skipped_for;
	v->next_ns = next == INT64_MAX || slots->paused ? 0 : next;
	v->created_ns = slots->created_ns;
	v->last_ns = slots->last_ns;
	v->last_task.v = slots->last_task;
	v->skipped_ns = slots->skipped_ns;
	v->runs = slots->runs;
	v->skips = slots->skips;
}

void schedule_view(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at, size_t count)
{
	struct dtss_schedule_view *views = keep_array(&r->keep, count, sizeof *views);
	size_t i;

	for (i = 0; views != NULL && i < count; i++)
		view_make(n, now, r, &views[i], n->ops->schedules.names[at + i], NULL);
	r->answer.u.schedules.views = views;
	r->answer.u.schedules.count = count;
}

void schedule_get(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at)
{
	struct dtss_schedule_view *view = keep_take(&r->keep, sizeof *view);

	if (view != NULL)
		view_make(n, now, r, view, n->ops->schedules.names[at], n->ops->schedules.names[at]->zone);
	r->answer.u.schedules.views = view;
	r->answer.u.schedules.count = 1;
	node_answer(n, r, 0, node_engine_seq(n));
}

void schedule_preview(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_schedule *made)
{
	struct dtss_schedule_view *view = keep_take(&r->keep, sizeof *view);

	made->slots.decided_ns = made->slots.clock_ns = now.wall_ns;
	if (view != NULL)
		view_make(n, now, r, view, made, NULL);
	schedule_free(n, made);
	r->answer.u.schedules.views = view;
	r->answer.u.schedules.count = 1;
	node_answer(n, r, 0, node_engine_seq(n));
}

/* 1: it is for who asked. */
static int list_has(const struct node_request *r, const struct node_schedule *one, const char *signal)
{
	if (!dtss_principal_may_schedule(r->principal, DTSS_RIGHT_READ, &one->plan.def))
		return 0;
	return signal == NULL ||
	       (one->plan.def.signal != NULL && strncmp(one->plan.def.signal, signal, strlen(signal)) == 0);
}

/* Up to DTSS_LIST_BYTES_MAX, but at least one. */
void schedule_list(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_schedule_request *request)
{
	const struct node_schedules *all = &n->ops->schedules;
	size_t at = 0, limit = request->limit != 0 && request->limit < DTSS_LIST_MAX ? request->limit : DTSS_LIST_MAX;
	size_t count = 0, bytes = 0, skips, i;
	struct dtss_schedule_view *views;

	if (request->name != NULL && schedule_find(n, request->name, &at) != NULL)
		at++;
	for (i = at; i < all->count && count < limit && bytes < DTSS_LIST_BYTES_MAX; i++) {
		if (!list_has(r, all->names[i], request->signal))
			continue;
		skips = all->names[i]->slots.skips < DTSS_SKIPS_MAX ? all->names[i]->slots.skips : DTSS_SKIPS_MAX;
		bytes += all->names[i]->plan.len + skips * sizeof(struct dtss_skip);
		count++;
	}
	views = keep_array(&r->keep, count, sizeof *views);
	r->answer.u.schedules.views = views;
	r->answer.u.schedules.count = views != NULL ? count : 0;
	for (; views != NULL && count > 0; at++) {
		if (!list_has(r, all->names[at], request->signal))
			continue;
		view_make(n, now, r, views++, all->names[at], NULL);
		count--;
		if (signal_is_file(request->signal)) /* Agents ask in this way. */
			all->names[at]->awaits_watcher = 0;
	}
	while (i < all->count && !list_has(r, all->names[i], request->signal))
		i++;
	r->answer.u.schedules.more = i < all->count;
}
