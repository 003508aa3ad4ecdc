/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "core/driver.h"
#include "node/forecast/forecast.h"

/*
 * The private engine of a forecast, and the copy of the cluster from which it is set up. Its batches are dropped. Its workers
 * send a single heartbeat, so leases and timeouts are longer than any run.
 */
struct forecast_share {
	struct forecast_share *next;
	struct dtss_queue_settings queue; /* queue.queue NULL: this is a key */
	struct dtss_limit_settings key;
	uint64_t debt_ns; /* of the queue's rate, when the request arrived */
};

/* ---- copying the cluster ---- */

static struct forecast_share *forecast_add_share(struct forecast *f)
{
	struct forecast_share *share = keep_take(f->keep, sizeof *share);

	if (share != NULL) {
		share->next = f->share;
		f->share = share;
	}
	return share;
}

static void forecast_copy_queues(struct forecast *f, struct dtss_time now)
{
	struct dtss_queue_view q = { .size = sizeof q };
	struct forecast_share *share;
	const char *name = NULL;

	while (!f->keep->failed && dtss_sched_queue_next(f->node->sched, name, &q) == 0) {
		name = keep_string(f->keep, q.queue);
		if ((q.paused | q.concurrency | q.rate_count | q.weight | q.policy.set) == 0 ||
		    (share = forecast_add_share(f)) == NULL)
			continue;
		share->debt_ns = queue_rate_debt_ns(f->node->sched, now, name);
		share->queue = (struct dtss_queue_settings){ .size = sizeof share->queue,
							     .queue = name,
							     .paused = q.paused,
							     .concurrency = q.concurrency,
							     .rate_count = q.rate_count,
							     .rate_period_ms = q.rate_period_ms,
							     .rate_burst = q.rate_burst,
							     .weight = q.weight };
		/* Defaults and caps do not concern tasks that have already been accepted. */
		share->queue.policy.set = q.policy.set & 1U << DTSS_QUEUE_FAIR_BY_OWNER;
		share->queue.policy.values[DTSS_QUEUE_FAIR_BY_OWNER] = q.policy.values[DTSS_QUEUE_FAIR_BY_OWNER];
	}
}

void forecast_copy_cluster(struct forecast *f, struct dtss_time now)
{
	struct dtss_stats stats = { .size = sizeof stats };
	struct dtss_worker_view w = { .name = NULL };
	size_t cap = 0;

	f->config = f->node->sched_cfg;
	dtss_sched_stats(f->node->sched, &stats);
	for (int status = 0; status < DTSS_WORKER_STATUSES; status++)
		cap += (size_t)stats.workers[status];
	f->workers = keep_array(f->keep, cap, sizeof *f->workers);
	while (!f->keep->failed && f->worker_count < cap && dtss_sched_worker_next(f->node->sched, w.name, &w) == 0) {
		if (w.kind != DTSS_WORKER_AGENT)
			continue;
		keep_worker(f->keep, &f->workers[f->worker_count].view, &w);
		f->workers[f->worker_count++].open = w.status == DTSS_WORKER_ONLINE && !w.draining && !w.cordoned &&
						     !w.stopping;
	}
	forecast_copy_queues(f, now);
}

static void forecast_copy_key(struct forecast *f, const struct dtss_limit_view *view, struct dtss_time now)
{
	const uint64_t shared = view->shared && view->owner == NULL;
	const uint64_t fields = view->overridden & (DTSS_SHARE_CONCURRENCY | DTSS_SHARE_RATE);
	struct forecast_share *share;
	struct forecast_name *rate;

	if (f->eta != NULL && view->next_ms > 0 &&
	    (rate = forecast_rate(f, shared ? FORECAST_SHARED_RATE : FORECAST_RATE, view->owner, view->key, 1)) != NULL)
		rate->allowed_ns = now.wall_ns + (int64_t)(view->next_ms * NS_PER_MS);
	if ((fields | shared) == 0 || (share = forecast_add_share(f)) == NULL)
		return;
	share->key =
		(struct dtss_limit_settings){ .size = sizeof share->key,
					      .key = keep_string(f->keep, view->key),
					      .owner = keep_string(f->keep, view->owner),
					      .fields = fields | DTSS_SHARE_REMOVE | (shared ? DTSS_SHARE_SHARED : 0),
					      .concurrency = fields & DTSS_SHARE_CONCURRENCY ? view->concurrency : 0,
					      .shared = shared };
	if (fields & DTSS_SHARE_RATE) {
		share->key.rate_count = view->rate_count;
		share->key.rate_period_ms = view->rate_period_ms;
		share->key.rate_burst = view->rate_burst;
	}
}

int forecast_copy_keys(struct forecast *f, struct dtss_time now)
{
	const struct dtss_limit_view *views;
	size_t count = 0;
	const int more = dtss_sched_limit_list(f->node->sched, now, &f->keys, &views, &count);

	for (size_t i = 0; more >= 0 && i < count; i++)
		forecast_copy_key(f, &views[i], now);
	if (more > 0) {
		f->keys.after_key = keep_string(f->keep, views[count - 1].key);
		f->keys.after_owner = keep_string(f->keep, views[count - 1].owner);
	}
	return more;
}

/* ---- setting up an engine ---- */

static struct dtss_time forecast_now(const struct forecast *f)
{
	return (struct dtss_time){ .mono_ns = (uint64_t)(f->now_ns - f->begin_ns) + NS_PER_MS, .wall_ns = f->now_ns };
}

/* A task that asks for a certain worker cannot run on its copy. An assignment is a start here, so nothing is prefetched. */
static int forecast_keeps_tag(const char *tag, int is_copy)
{
	return packed_prefetch(&tag, 1, DTSS_PREFETCH_AUTO) == 0 && !packed_has_spare_slot(&tag, 1) &&
	       (!is_copy || strncmp(tag, DTSS_TAG_ON, strlen(DTSS_TAG_ON)) != 0);
}

static int forecast_register(struct forecast *f, const struct dtss_worker_view *w, const char *name)
{
	const char *tags[DTSS_WORKER_TAGS_MAX];
	char pin[DTSS_TAG_LEN_MAX + 1];
	struct dtss_heartbeat heartbeat = { .size = sizeof heartbeat,
					    .name = name,
					    .incarnation = 1,
					    .kind = DTSS_WORKER_AGENT,
					    .max_tasks = w->max_tasks,
					    .tags = tags,
					    .resources = w->resources,
					    .resource_count = w->resource_count };

	for (size_t i = 0; i < w->tag_count; i++)
		if (forecast_keeps_tag(w->tags[i], name != w->name))
			tags[heartbeat.tag_count++] = w->tags[i];
	if (f->eta != NULL && heartbeat.tag_count < DTSS_WORKER_TAGS_MAX) {
		forecast_pin_tag(pin, w->number);
		tags[heartbeat.tag_count++] = pin;
	}
	return dtss_sched_heartbeat(f->engine, forecast_now(f), &heartbeat);
}

static int forecast_has_worker(const struct forecast *f, const struct forecast_worker *w)
{
	for (size_t i = 0; f->change != NULL && i < f->change->without_count; i++)
		if (strcmp(f->change->without[i], w->view.name) == 0)
			return 0;
	return w->open || f->eta != NULL;
}

static int forecast_register_all(struct forecast *f)
{
	const size_t added = f->change != NULL ? (size_t)f->change->add_workers : 0;
	char name[48];
	int rc = 0;

	f->open_workers = f->open_slots = 0;
	for (size_t i = 0; i < f->worker_count + added && rc >= 0; i++) {
		const struct forecast_worker *w = i < f->worker_count ? &f->workers[i] : f->like;

		if (i < f->worker_count && !forecast_has_worker(f, w))
			continue;
		(void)snprintf(name, sizeof name, "dtss:forecast:%lu", (unsigned long)i);
		rc = forecast_register(f, &w->view, i < f->worker_count ? w->view.name : name);
		f->open_workers++;
		f->open_slots += w->view.max_tasks;
	}
	return rc;
}

static int forecast_set_weight(struct forecast *f, const char *queue, uint64_t weight)
{
	const struct dtss_queue_settings settings = { .size = sizeof settings,
						      .queue = queue,
						      .fields = DTSS_SHARE_WEIGHT | DTSS_SHARE_REMOVE,
						      .weight = weight };

	return dtss_sched_queue_set(f->engine, forecast_now(f), &settings);
}

/* A pause and the debt of a rate are temporary, so a replay of the past ignores them. */
static int forecast_set_limits(struct forecast *f, const struct forecast_share *share)
{
	struct dtss_queue_settings settings = share->queue;
	int rc;

	settings.fields = DTSS_SHARE_PAUSED | DTSS_SHARE_CONCURRENCY | DTSS_SHARE_RATE | DTSS_SHARE_REMOVE;
	settings.fields |= settings.policy.set != 0 ? DTSS_SHARE_POLICY : 0;
	settings.paused = f->eta != NULL && settings.paused;
	settings.weight = 0;
	rc = dtss_sched_queue_set(f->engine, forecast_now(f), &settings);
	if (rc < 0 || f->eta == NULL || share->debt_ns == 0)
		return rc;
	return queue_rate_set_debt(f->engine, forecast_now(f), settings.queue, share->debt_ns);
}

int forecast_engine_create(struct forecast *f)
{
	struct dtss_config config = f->config;
	int rc;

	config.size = sizeof config;
	config.tasks_max = config.queue_tasks_max = config.requirements_max = config.queues_max = UINT32_MAX / 2;
	config.workers_max = (uint32_t)f->worker_count + DTSS_WHAT_IF_WORKERS_MAX;
	config.lease_ms = config.suspicious_ms = config.offline_ms = config.start_confirm_ms = DTSS_DURATION_MS_MAX;
	config.heartbeat_ms = config.orphan_ms = 0;
	config.cell = 0; /* The forecast numbers its own tasks from 1. */
	if (f->change != NULL && f->change->set_placement)
		config.placement = f->change->placement;
	rc = dtss_sched_create(&f->engine, &config, &f->node->mem);
	if (rc == 0)
		rc = dtss_sched_lead(f->engine, forecast_now(f), 1);
	for (const struct forecast_share *share = f->share; share != NULL && rc >= 0; share = share->next)
		rc = share->queue.queue != NULL ? forecast_set_weight(f, share->queue.queue, share->queue.weight) :
						  dtss_sched_limit_set(f->engine, forecast_now(f), &share->key);
	for (size_t i = 0; f->change != NULL && i < f->change->weight_count && rc >= 0; i++)
		rc = forecast_set_weight(f, f->change->weights[i].name, f->change->weights[i].amount);
	return rc < 0 ? rc : forecast_register_all(f);
}

int forecast_engine_open(struct forecast *f)
{
	int rc = 0;

	for (const struct forecast_share *share = f->share; share != NULL && rc >= 0; share = share->next)
		if (share->queue.queue != NULL)
			rc = forecast_set_limits(f, share);
	for (size_t i = 0; f->eta != NULL && i < f->worker_count && rc >= 0; i++)
		if (!f->workers[i].open)
			rc = dtss_sched_cordon(f->engine, forecast_now(f), f->workers[i].view.name);
	return rc;
}

void forecast_engine_destroy(struct forecast *f)
{
	dtss_sched_destroy(f->engine);
	f->engine = NULL;
}

/* ---- driving it ---- */

int forecast_engine_submit(struct forecast *f, struct forecast_task *t)
{
	const int rc = dtss_sched_submit(f->engine, forecast_now(f), t->spec, &t->copy);

	if (rc < 0)
		return rc;
	DTSS_ASSERT(t->copy.v == f->copies + 1);
	f->by_copy[f->copies++] = t;
	return 0;
}

int forecast_engine_release(struct forecast *f, const struct forecast_task *t)
{
	const int rc = dtss_sched_release(f->engine, forecast_now(f), t->copy);

	if (rc >= 0 && t->waiting_since_ns != 0)
		starve_set(f->engine, forecast_now(f), t->copy,
			   (uint64_t)forecast_max(f->now_ns - t->waiting_since_ns, 0) / NS_PER_MS, t->worker);
	return rc;
}

int forecast_engine_report(struct forecast *f, const struct forecast_task *t, int failed)
{
	const struct dtss_report report = { .size = sizeof report,
					    .task = t->copy,
					    .fence = t->fence,
					    .attempt = t->attempt,
					    .kind = DTSS_REPORT_ENDED,
					    .outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = failed } };

	return dtss_sched_report(f->engine, forecast_now(f), &report);
}

int64_t forecast_engine_due_ns(const struct forecast *f)
{
	const uint64_t due_ns = f->engine != NULL ? dtss_sched_next_ns(f->engine) : DTSS_NEVER;

	return due_ns >= INT64_MAX / 2 ? FORECAST_NEVER : f->begin_ns - (int64_t)NS_PER_MS + (int64_t)due_ns;
}

int forecast_engine_flush(struct forecast *f)
{
	struct dtss_batch batch = { .size = sizeof batch };
	struct dtss_action action = { .size = sizeof action };
	int rc = dtss_sched_batch(f->engine, &batch), assigned = 0;

	if (rc > 0)
		dtss_sched_stored(f->engine, forecast_now(f), batch.last_seq);
	while (rc >= 0 && (rc = dtss_sched_next_action(f->engine, &action)) > 0) {
		const struct dtss_message_assign *assign;

		if (action.type != DTSS_ACTION_SEND || action.u.send.message->type != DTSS_MESSAGE_ASSIGN)
			continue;
		assign = &action.u.send.message->u.assign;
		f->by_copy[assign->task.v - 1]->fence = assign->fence;
		forecast_run_assigned(f, f->by_copy[assign->task.v - 1]);
		assigned++;
	}
	return rc < 0 ? rc : assigned;
}

int forecast_engine_tick(struct forecast *f)
{
	const int rc = dtss_sched_tick(f->engine, forecast_now(f));

	return rc < 0 ? rc : forecast_engine_flush(f);
}
