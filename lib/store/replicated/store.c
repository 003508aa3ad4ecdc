/* SPDX-License-Identifier: MIT */
#include <sys/eventfd.h>
#include "store/contract.h"
#include "store/replicated/replicated.h"

/* The function table. Only load and close wait for the lanes. */

static struct repl_store *store_of(struct dtss_store *store)
{
	return (struct repl_store *)store;
}

static const char *first_problem(const struct repl_store *s)
{
	static const int order[REPL_LANES] = {
		REPLICATED_LANE_FOLLOW, REPLICATED_LANE_MEMBER, REPLICATED_LANE_WRITE,
		REPLICATED_LANE_LEASE,  REPL_LANE_READ,         REPLICATED_LANE_SNAPSHOT
	};

	for (int i = 0; i < REPL_LANES && s->fatal == 0; i++)
		if (s->lanes[order[i]].problem[0] != '\0')
			return s->lanes[order[i]].problem;
	return s->fatal != 0 ? s->fatal_problem : s->full_problem;
}

static int store_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct dtss_store_info info = { .lead_expires = 1, .shared = 1 };
	struct repl_store *s = store_of(store);

	info.size = ret_info->size >= sizeof info ? sizeof info : CONTRACT_INFO_SIZE_FIRST;
	(void)pthread_mutex_lock(&s->lock);
	memcpy(info.identity, s->identity, DTSS_IDENTITY_LEN);
	memcpy(info.problem, first_problem(s), sizeof info.problem);
	info.durability = s->durability;
	info.bytes = s->bytes;
	info.bytes_max = repl_bytes_max(s, &s->head);
	(void)pthread_mutex_unlock(&s->lock);
	memcpy(ret_info, &info, info.size);
	return DTSS_OK;
}

static int next_slice(struct repl_store *s)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOAD, .u.load.first = s->slice == NULL };
	struct repl_op *o = NULL, *old = s->slice;
	int error = repl_op_new(&op, 0, &o);

	(void)pthread_mutex_lock(&s->lock);
	s->slice = o;
	s->slice_next = 0;
	if (error == DTSS_OK) {
		repl_enqueue(s, o);
		while (!o->finished)
			repl_wait(s, &s->changed, 0); /* The lane's own waits are bounded. */
		error = o->done.result;
	}
	(void)pthread_mutex_unlock(&s->lock);
	repl_op_free(old);
	return error;
}

static int store_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct repl_store *s = store_of(store);
	struct repl_op *last;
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
	repl_op_free(last);
	return error;
}

static int store_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct repl_store *s = store_of(store);
	struct repl_op *o;
	int error = s->op_count < DTSS_STORE_OPS_MAX ? repl_op_new(op, token, &o) : DTSS_E_FULL;

	if (error < 0)
		return error;
	s->op_count++;
	(void)pthread_mutex_lock(&s->lock);
	if (o->op.type == DTSS_STORE_FOLLOW) {
		repl_batches_follow(s, o);
		repl_finish(s, o);
	} else {
		repl_enqueue(s, o);
	}
	(void)pthread_mutex_unlock(&s->lock);
	return DTSS_OK;
}

static struct repl_op *take_completion(struct repl_store *s)
{
	struct repl_op *o = s->overtaking.first;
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
	struct repl_store *s = store_of(store);

	repl_op_free(s->polled);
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

const struct dtss_store_ops repl_store_ops = {
	sizeof repl_store_ops, NULL, store_info, store_load, store_submit, store_poll, store_fd, repl_close,
};

struct replicated_log *replicated_log_of(struct dtss_store *store)
{
	return store->ops->submit == store_submit ? store_of(store)->log : NULL;
}
