/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "runtime/impl.h"

#define HUB_DIE_NS UINT64_C(10000000000) /* so long a process that has to end waits until that is stored */

/* ---- attempts that begin ---- */

static struct hub_work *work_new(const struct dtss_work *from)
{
	const char *name = from->spec->name != NULL ? from->spec->name : "";
	size_t len = from->spec->payload_len, name_len = strlen(name) + 1;
	struct hub_work *work = malloc(sizeof *work + name_len + len);
	char *text;

	if (work == NULL)
		return NULL;
	text = (char *)(work + 1);
	memcpy(text, name, name_len);
	if (len > 0)
		memcpy(text + name_len, from->spec->payload, len);
	*work = (struct hub_work){ .task = from->task.v,
				   .fence = from->fence,
				   .attempt = from->attempt,
				   .len = len,
				   .payload = text + name_len,
				   .name = text };
	return work;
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

	while (h->works && (h->slots == 0 || h->taking + h->prefetch > h->takes)) {
		rc = dtss_node_take(h->node, now, &taken);
		hub_turn_events(h);
		if (rc != 1)
			break;
		if (taken.stop)
			continue;
		work = work_new(&taken);
		if (work == NULL) {
			(void)dtss_node_end(h->node, now, taken.fence, &back);
			break;
		}
		*h->work_last = work;
		h->work_last = &work->next;
		h->takes++;
		pthread_cond_signal(&h->came);
	}
	work_drop_unwanted(h);
	h->take_error = rc < 0 ? rc : 0;
}

static void held_add(struct hub *h, uint64_t fence)
{
	if (h->dies && h->held_count < HUB_HELD_MAX)
		h->held[h->held_count++] = fence;
}

void hub_held_remove(struct hub *h, uint64_t fence)
{
	int i;

	for (i = 0; i < h->held_count; i++)
		if (h->held[i] == fence)
			h->held[i--] = h->held[--h->held_count];
}

int hub_take(struct hub *h, int timeout_ms, struct hub_work **ret_work)
{
	struct timespec until = hub_until(timeout_ms);
	int rc = 0;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	h->taking++;
	work_drop_unwanted(h);
	if (h->takes == 0)
		hub_turn(h);
	while (h->takes == 0 && h->slots > 0 && h->take_error == 0 && !h->closing && rc == 0)
		rc = pthread_cond_timedwait(&h->came, &h->lock, &until);
	rc = h->closing ? DTSS_E_CLOSED : h->take_error;
	h->taking--;
	if (h->takes > 0 && !h->closing) {
		*ret_work = work_pop(h);
		held_add(h, (*ret_work)->fence);
		rc = 1;
	}
	pthread_mutex_unlock(&h->lock);
	return rc;
}

void hub_free(struct hub_work *work)
{
	free(work);
}

/* ---- and are stopped ---- */

int hub_stopping(struct hub *h, uint64_t fence)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_node_stopping(h->node, fence);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

static int stop_wanted(const struct hub *h)
{
	int i;

	for (i = 0; i < h->held_count; i++)
		if (dtss_node_stopping(h->node, h->held[i]) == 1)
			return 1;
	return 0;
}

/* A function that does not return can only be stopped with its process. What else that works on is given back. */
void hub_turn_stop(struct hub *h, struct dtss_time now)
{
	if (h->die_ns != 0 && (h->ends == NULL || now.mono_ns >= h->die_ns))
		_exit(HUB_STOPPED);
	if (h->die_ns != 0 || !stop_wanted(h))
		return;
	while (h->held_count > 0) {
		uint64_t fence = h->held[0];
		uint32_t cause = dtss_node_stopping(h->node, fence) == 1 ? DTSS_CAUSE_CANCEL : DTSS_CAUSE_RELEASED;

		if (hub_end_as(h, fence, cause) < 0)
			_exit(HUB_STOPPED);
	}
	h->slots = 0; /* A job that came now would be lost with the process. */
	(void)dtss_node_slots(h->node, now, 0);
	h->die_ns = now.mono_ns + HUB_DIE_NS;
}

int hub_slots(struct hub *h, uint32_t slots, uint32_t prefetch)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	if (slots == 0 || h->die_ns != 0)
		slots = prefetch = 0;
	rc = dtss_node_slots(h->node, dtss_now(), slots + prefetch);
	if (rc == 0) {
		h->works |= slots > 0;
		h->slots = slots;
		h->prefetch = (int)prefetch;
	}
	if (slots == 0)
		pthread_cond_broadcast(&h->came);
	hub_turn(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

/* ---- what it leaves on the way ---- */

int hub_recall(struct hub *h, uint64_t fence, const char *name, struct hub_text *ret_text)
{
	const void *value;
	size_t len;
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_node_recall(h->node, dtss_now(), fence, name, &value, &len);
	if (rc == 1) {
		ret_text->len = len;
		memcpy(ret_text->text, value, len);
	}
	hub_turn_events(h);
	hub_turn(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int hub_record(struct hub *h, uint64_t fence, const char *name, const char *value, size_t len)
{
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = dtss_node_record(h->node, dtss_now(), fence, name, value, len);
	hub_turn_events(h);
	hub_turn(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}
