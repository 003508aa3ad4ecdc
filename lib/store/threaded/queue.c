/* SPDX-License-Identifier: MIT */
#include <sys/eventfd.h>
#include <time.h>
#include "base/units.h"
#include "store/threaded/lanes.h"

#define GROUP_MAX 4096 /* operations in one call to the server */

uint64_t lanes_now_ms(void)
{
	struct timespec now = { 0 };

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / NS_PER_MS;
}

void lanes_wait(struct lane_store *s, pthread_cond_t *condition, uint64_t until_ms)
{
	struct timespec until = { (time_t)(until_ms / 1000), (long)(until_ms % 1000 * NS_PER_MS) };

	if (until_ms == 0)
		(void)pthread_cond_wait(condition, &s->lock);
	else
		(void)pthread_cond_timedwait(condition, &s->lock, &until);
}

void lane_queue_push(struct lane_queue *queue, struct lane_op *o)
{
	o->next = NULL;
	*(queue->first != NULL ? &queue->last->next : &queue->first) = o;
	queue->last = o;
}

void lanes_order(struct lane_store *s, struct lane_op *o)
{
	if (!o->overtakes && o != s->slice) {
		*(s->ordered.first != NULL ? &s->ordered.last->next_order : &s->ordered.first) = o;
		s->ordered.last = o;
	}
}

void lanes_enqueue(struct lane_store *s, struct lane_op *o)
{
	o->writes_before = s->writes_submitted;
	s->writes_submitted += o->lane == s->backend->write_lane;
	lanes_order(s, o);
	lane_queue_push(&s->lanes[o->lane]->queue, o);
	(void)pthread_cond_signal(&s->lanes[o->lane]->wake);
}

int lane_is_ready(const struct lane *lane)
{
	const struct lane_store *s = lane->store;
	const struct lane_op *o = lane->queue.first;

	return o != NULL && (o->lane != s->backend->read_lane || o->writes_before <= s->writes_finished);
}

/* Whether b can share the call of a, which precedes it. */
static int joins(const struct lane_op *a, const struct lane_op *b)
{
	if (a->op.type == DTSS_STORE_RENEW)
		return b->op.type == DTSS_STORE_RENEW && a->op.u.renew.epoch == b->op.u.renew.epoch;
	return a->op.type == DTSS_STORE_LOG_APPEND &&
	       (b->op.type == DTSS_STORE_LOG_APPEND || b->op.type == DTSS_STORE_COMMIT);
}

struct lane_op *lane_take(struct lane *lane, size_t bytes_max)
{
	struct lane_op *first = lane->queue.first, *last = first;
	size_t bytes = first->input.len;

	for (int count = 1; count < GROUP_MAX && bytes < bytes_max; count++) {
		if (last->next == NULL || !joins(last, last->next))
			break;
		last = last->next;
		bytes += last->input.len;
	}
	lane->queue.first = last->next;
	last->next = NULL;
	return first;
}

/* Codes such as DTSS_E_NOT_FOUND have a meaning of their own in a completion, so most final errors become DTSS_E_IO. */
int lanes_result(const struct lane_store *s, const struct lane_op *o, int error)
{
	if (s->fatal != 0)
		return s->fatal == DTSS_E_VERSION || s->fatal == DTSS_E_CORRUPT ? s->fatal : DTSS_E_IO;
	if (error == DTSS_E_EPOCH && o->op.type != DTSS_STORE_LEAD)
		return error;
	if (o->op.type == DTSS_STORE_COMMIT || o->op.type == DTSS_STORE_LOG_APPEND)
		return error == DTSS_E_NOSPC ? error : DTSS_E_UNKNOWN;
	return error == DTSS_E_NOMEM ? error : DTSS_E_AGAIN;
}

static void finish(struct lane_store *s, struct lane_op *o)
{
	struct lane *reader = s->lanes[s->backend->read_lane];

	o->finished = 1;
	if (o == s->slice) { /* load() waits for it. */
		(void)pthread_cond_broadcast(&s->changed);
		return;
	}
	if (o->overtakes)
		lane_queue_push(&s->overtaking, o);
	if (o->lane == s->backend->write_lane) {
		s->writes_finished++;
		if (reader->queue.first != NULL)
			(void)pthread_cond_signal(&reader->wake);
	}
	if (!s->signalled && (o->overtakes || o == s->ordered.first))
		s->signalled = eventfd_write(s->done_fd, 1) == 0;
}

void lanes_finish(struct lane_store *s, struct lane_op *first, int error)
{
	for (struct lane_op *o = first, *next; o != NULL; o = next) {
		next = o->next;
		if (error < 0)
			o->done.result = lanes_result(s, o, error);
		finish(s, o);
	}
}
