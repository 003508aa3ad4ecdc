/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "codec/schedule_record.h"
#include "node/worker/tune.h"
#include "runtime/impl.h"

/* ---- attempts that begin ---- */

static const char *work_label(const struct dtss_task_spec *spec, const char *name)
{
	for (size_t i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, name) == 0)
			return spec->labels[i].value;
	return "";
}

static const char *work_append(char **at, const char *text)
{
	size_t size = strlen(text) + 1;
	const char *copy = memcpy(*at, text, size);

	*at += size;
	return copy;
}

static size_t work_lists_len(const struct dtss_task_spec *spec)
{
	size_t len = 0;

	for (size_t i = 0; i < spec->tag_count; i++)
		len += strlen(spec->tags[i]) + 1;
	for (size_t i = 0; i < spec->header_count; i++)
		len += strlen(spec->headers[i].name) + 1 + strlen(spec->headers[i].value) + 1;
	return len;
}

static void work_append_lists(struct hub_work *work, char **at, const struct dtss_task_spec *spec)
{
	work->tags = *at;
	for (size_t i = 0; i < spec->tag_count; i++)
		(void)work_append(at, spec->tags[i]);
	work->tags_len = (size_t)(*at - (const char *)work->tags);
	work->headers = *at;
	for (size_t i = 0; i < spec->header_count; i++) {
		(void)work_append(at, spec->headers[i].name);
		(void)work_append(at, spec->headers[i].value);
	}
	work->headers_len = (size_t)(*at - (const char *)work->headers);
}

/* If spec_len is not 0, the block ends with the encoded specification, which has that length. */
static struct hub_work *work_new(const struct dtss_task_spec *spec, const char *token, size_t spec_len)
{
	const char *name = spec->name != NULL ? spec->name : "", *queue = spec->queue != NULL ? spec->queue : "default";
	const char *schedule = work_label(spec, SLOT_LABEL_SCHEDULE), *scheduled = work_label(spec, SLOT_LABEL);
	const char *owner = spec->owner != NULL ? spec->owner : "", *secret = token != NULL ? token : "";
	size_t texts = strlen(name) + 1 + strlen(queue) + 1 + strlen(schedule) + 1 + strlen(scheduled) + 1 +
		       strlen(owner) + 1 + strlen(secret) + 1 + work_lists_len(spec);
	const size_t head = (sizeof(struct hub_work) + HUB_ALIGN - 1) / HUB_ALIGN * HUB_ALIGN;
	struct hub_work *work = malloc(head + spec->payload_len + 1 + texts + spec_len);
	char *at;

	if (work == NULL)
		return NULL;
	at = (char *)work + head; /* A C handler may use the payload as a struct or as a string. */
	*work = (struct hub_work){ .timeout_ms = spec->timeout_ms, .len = spec->payload_len, .payload = at };
	work->allow = spec->allow;
	work->is_strict = spec->strict != 0;
	work->is_attached = spec->ancestors != NULL;
	work->attempts_max = spec->retry.attempts_max;
	if (work->len > 0)
		memcpy(at, spec->payload, work->len);
	at += work->len;
	*at++ = '\0';
	work->name = work_append(&at, name);
	work->queue = work_append(&at, queue);
	work->schedule = work_append(&at, schedule);
	work->scheduled = work_append(&at, scheduled);
	work->owner = work_append(&at, owner);
	work->token = work_append(&at, secret);
	work_append_lists(work, &at, spec);
	if (spec_len > 0) {
		work->spec = at;
		work->spec_len = dtss_spec_encode(spec, at, spec_len);
	}
	return work;
}

struct hub_work *hub_work_new(const struct dtss_task_spec *spec, const char *token)
{
	return work_new(spec, token, 0);
}

void hub_keep_specs(struct hub *h)
{
	pthread_mutex_lock(&h->lock);
	h->keeps_specs = 1;
	pthread_mutex_unlock(&h->lock);
}

static struct hub_work *work_pop(struct hub *h)
{
	struct hub_work *work = h->work;

	h->work = work->next;
	if (h->work == NULL)
		h->work_last = &h->work;
	h->takes--;
	return work;
}

/* An attempt that has waited here must not begin when it was cancelled meanwhile, or when the worker is stopping. */
static void work_drop_unwanted(struct hub *h)
{
	while (h->work != NULL && (h->slots == 0 || dtss_node_stopping(h->node, h->work->fence) != 0) &&
	       hub_end_as(h, h->work->fence, DTSS_CAUSE_RELEASED) == 0) {
		free(work_pop(h));
		hub_turn_by(h, 0);
	}
}

/* Those whose end is wanted hear of it by hub_stopping(). Without memory an attempt is given back. */
void hub_turn_takes(struct hub *h, struct dtss_time now)
{
	struct dtss_outcome back = { .cause = DTSS_CAUSE_RELEASED };
	struct dtss_work taken;
	struct hub_work *work;
	int rc = 0;

	while (h->works && (h->slots == 0 || h->taking > h->takes)) {
		dtss_private_pull(h->node, now);
		rc = dtss_node_take(h->node, now, &taken);
		hub_turn_events(h);
		if (rc != 1)
			break;
		if (taken.stop)
			continue;
		work = work_new(taken.spec, dtss_node_work_token(h->node, taken.fence),
				h->keeps_specs ? dtss_spec_encode(taken.spec, NULL, 0) : 0);
		if (work == NULL) {
			(void)dtss_node_end(h->node, now, taken.fence, &back);
			break;
		}
		work->task = taken.task.v;
		work->fence = taken.fence;
		work->attempt = taken.attempt;
		work->history = dtss_node_work_history(h->node, taken.fence);
		*h->work_last = work;
		h->work_last = &work->next;
		h->takes++;
		h->resume.held++;
		if (taken.fence > h->resume.last_fence)
			h->resume.last_fence = taken.fence;
		pthread_cond_signal(&h->came);
	}
	work_drop_unwanted(h);
	h->take_error = rc < 0 ? rc : 0;
	if (rc < 0)
		pthread_cond_broadcast(&h->came);
}

struct hub_work *hub_take_prefetched(struct hub *h)
{
	const struct dtss_time now = dtss_now();

	h->taking++;
	hub_turn_takes(h, now);
	h->taking--;
	hub_turn_by(h, now.mono_ns + HUB_GATHER_NS);
	return h->takes > 0 ? work_pop(h) : NULL;
}

int hub_take(struct hub *h, int timeout_ms, struct hub_work **ret_work)
{
	struct timespec until;
	int rc = 0;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	work_drop_unwanted(h);
	if (dtss_private_prefetched(h->node) > 0 && (*ret_work = hub_take_prefetched(h)) != NULL) {
		pthread_mutex_unlock(&h->lock);
		return 1;
	}
	until = hub_until(timeout_ms);
	h->taking++;
	if (h->takes == 0)
		hub_turn(h);
	while (h->takes == 0 && h->slots > 0 && h->take_error == 0 && !h->closing && rc == 0 && timeout_ms > 0)
		rc = pthread_cond_timedwait(&h->came, &h->lock, &until);
	rc = h->closing ? DTSS_E_CLOSED : h->take_error;
	h->taking--;
	if (h->takes > 0 && !h->closing) {
		*ret_work = work_pop(h);
		rc = 1;
	}
	pthread_mutex_unlock(&h->lock);
	return rc;
}

void hub_free(struct hub_work *work)
{
	free(work);
}

int hub_progress(struct hub *h, uint64_t fence, uint64_t done, uint64_t total, const char *text)
{
	const struct dtss_progress progress = { done, total, text };
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_node_progress(h->node, dtss_now(), fence, &progress);
	hub_turn_by(h, dtss_node_next_ns(h->node));
	pthread_mutex_unlock(&h->lock);
	return rc;
}

/* ---- and are stopped ---- */

int hub_stopping(struct hub *h, uint64_t fence)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_node_stopping(h->node, fence);
	if (rc == 1 && dtss_private_timed_out(h->node, fence))
		rc = 2;
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int hub_must_stop(struct hub *h, uint64_t fence)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_private_timed_out(h->node, fence) ? 2 : dtss_private_must_stop(h->node, fence);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int hub_is_cancelled(struct hub *h, uint64_t fence)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_private_is_cancelled(h->node, fence);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int hub_grace_ms(struct hub *h)
{
	uint64_t grace_ms;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	grace_ms = dtss_private_grace_ms(h->node);
	pthread_mutex_unlock(&h->lock);
	return grace_ms < INT32_MAX ? (int)grace_ms : INT32_MAX;
}

int hub_stop_by(struct hub *h, uint64_t stop_ms)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_node_stop_by(h->node, dtss_now(), stop_ms);
	hub_turn(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

/* ---- what the worker offers ---- */

int hub_queues(struct hub *h, const char *const *queues, size_t count)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_queue_tags_make(&h->queues, queues, count);
	if (rc == 0)
		rc = (int)h->queues.count;
	pthread_mutex_unlock(&h->lock);
	return rc;
}

static const char *work_tag(const struct hub *h, const char *const *tags, size_t i)
{
	return i < h->queues.count ? h->queues.tags[i] : tags[i - h->queues.count];
}

void hub_advertise(struct hub *h, struct dtss_time now)
{
	if (h->tags != NULL)
		dtss_private_retag(h->node, now, h->tags, h->tag_count + (size_t)h->has_stuck_tag);
}

static int work_retag(struct hub *h, const char *const *tags, size_t own_count)
{
	const size_t count = h->queues.count + own_count;
	size_t size = (count + 1) * sizeof *tags, i;
	const char **copy, **previous = h->tags;
	char *text;

	if (count >= DTSS_WORKER_TAGS_MAX)
		return DTSS_E_TOO_BIG;
	for (i = 0; i < count; i++)
		size += strlen(work_tag(h, tags, i)) + 1;
	copy = malloc(size);
	if (copy == NULL)
		return DTSS_E_NOMEM;
	text = (char *)(copy + count + 1);
	for (i = 0; i < count; i++)
		copy[i] = work_append(&text, work_tag(h, tags, i));
	copy[count] = DTSS_TAG_STUCK;
	h->tags = copy;
	h->tag_count = count;
	hub_advertise(h, dtss_now());
	free((void *)previous);
	return 0;
}

void hub_report_process(struct hub *h)
{
	char host[DTSS_NAME_LEN_MAX + 1] = "";

	if (gethostname(host, sizeof host - 1) == 0 && host[0] != '\0')
		dtss_private_describe(h->node,
				      &(struct dtss_worker_process){ host, (uint64_t)getpid(), h->started_ns });
}

int hub_resize(struct hub *h, struct dtss_time now)
{
	const uint32_t usable = h->slots > h->abandoned ? h->slots - h->abandoned : 0;

	if (h->started_ns == 0) {
		h->started_ns = now.wall_ns;
		hub_report_process(h);
	}
	return dtss_node_slots(h->node, now, usable > 0 ? usable + h->retiring : 0);
}

void hub_abandon(struct hub *h, struct dtss_time now)
{
	const uint32_t before = h->abandoned;

	h->abandoned = dtss_private_abandon(h->node, now) + h->resume.stale;
	if (h->abandoned > before && h->slots > 0)
		(void)fprintf(stderr,
			      "dtss: %u of %u threads cannot run jobs: their handlers ignore dtss_job_stopping()\n",
			      (unsigned)h->abandoned, (unsigned)h->slots);
	if (h->abandoned != before)
		(void)hub_resize(h, now); /* A larger count has been accepted before. */
}

int hub_admit(struct hub *h)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = h->works ? DTSS_E_STATE : hub_resize(h, dtss_now());
	if (rc == 0)
		rc = dtss_private_admit(h->node, dtss_now());
	hub_turn(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

/* Tags and slots change under one lock, so the scheduler learns of both in the same heartbeat. */
int hub_slots(struct hub *h, uint32_t slots, const char *const *tags, size_t tag_count, uint64_t retiring)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	h->works |= slots > 0;
	h->slots = slots;
	if (retiring != 0) {
		h->retiring++;
		h->retiring_fence = retiring;
	}
	rc = tags != NULL ? work_retag(h, tags, tag_count) : 0;
	if (rc == 0)
		rc = hub_resize(h, dtss_now());
	if (slots == 0)
		pthread_cond_broadcast(&h->came);
	hub_turn(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}
