/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <sys/eventfd.h>
#include "store/postgres/postgres.h"

/* The function table. Only load and close wait for the lanes. */

static struct pg_store *store_of(struct dtss_store *store)
{
	return (struct pg_store *)store;
}

/* Callers of the first releases did not set the size. */
static int store_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct pg_store *s = store_of(store);
	size_t size = ret_info->size >= sizeof *ret_info ? sizeof *ret_info : offsetof(struct dtss_store_info, shared);

	(void)pthread_mutex_lock(&s->lock);
	memcpy(ret_info, &s->info, size);
	(void)pthread_mutex_unlock(&s->lock);
	ret_info->size = size;
	return DTSS_OK;
}

static int next_slice(struct pg_store *s)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOAD, .u.load.first = s->slice == NULL };
	struct pg_op *o = NULL, *old = s->slice;
	int error = pg_op_new(&op, 0, &o);

	(void)pthread_mutex_lock(&s->lock);
	s->slice = o;
	s->slice_next = 0;
	if (error == DTSS_OK) {
		pg_enqueue(s, o);
		while (!o->finished)
			pg_wait(s, &s->changed, 0); /* The lane's own waits are bounded. */
		error = o->done.result;
	}
	(void)pthread_mutex_unlock(&s->lock);
	pg_op_free(old);
	return error;
}

static int store_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct pg_store *s = store_of(store);
	struct pg_op *last;
	int error = s->slice == NULL ? next_slice(s) : DTSS_OK;

	while (error == DTSS_OK && s->slice_next == s->slice->done.u.rows.count && s->slice->done.u.rows.next != 0)
		error = next_slice(s);
	last = s->slice;
	if (error == DTSS_OK && s->slice_next < last->done.u.rows.count) {
		*ret_data = last->done.u.rows.records[s->slice_next].data;
		*ret_len = last->done.u.rows.records[s->slice_next++].len;
		return 1;
	}
	(void)pthread_mutex_lock(&s->lock);
	s->slice = NULL;
	(void)pthread_mutex_unlock(&s->lock);
	pg_op_free(last);
	return error;
}

static int store_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct pg_store *s = store_of(store);
	struct pg_op *o;
	int error = s->op_count < DTSS_STORE_OPS_MAX ? pg_op_new(op, token, &o) : DTSS_E_FULL;

	if (error < 0)
		return error;
	s->op_count++;
	(void)pthread_mutex_lock(&s->lock);
	if (pg_follow_cached(s, o))
		pg_finish(s, o);
	else
		pg_enqueue(s, o);
	(void)pthread_mutex_unlock(&s->lock);
	return DTSS_OK;
}

static struct pg_op *take_completion(struct pg_store *s)
{
	struct pg_op *o = s->overtaking.first;
	eventfd_t count;

	if (o != NULL)
		s->overtaking.first = o->next;
	else if (s->ordered.first != NULL && s->ordered.first->finished)
		s->ordered.first = (o = s->ordered.first)->next_order;
	if (s->signalled && s->overtaking.first == NULL && (s->ordered.first == NULL || !s->ordered.first->finished))
		s->signalled = eventfd_read(s->done_fd, &count) != 0;
	return o;
}

static int store_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct pg_store *s = store_of(store);

	pg_op_free(s->polled);
	(void)pthread_mutex_lock(&s->lock);
	s->polled = take_completion(s);
	(void)pthread_mutex_unlock(&s->lock);
	if (s->polled == NULL)
		return 0;
	s->op_count--;
	*ret_done = s->polled->done;
	return 1;
}

static int store_fd(struct dtss_store *store)
{
	return store_of(store)->done_fd;
}

const struct dtss_store_ops pg_store_ops = {
	sizeof pg_store_ops, "postgres", store_info, store_load, store_submit, store_poll, store_fd, pg_close,
};
