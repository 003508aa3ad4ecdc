/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "store/replicated/replicated.h"

/* The batches that were applied last stay in memory for FOLLOW. In the replica they would double its writes. */

static void drop_first(struct repl_batches *list)
{
	struct repl_batch *first = list->first;

	list->first = first->next;
	list->bytes -= first->len;
	free(first);
}

int repl_batches_add(struct repl_batches *list, const struct dtss_batch *batch, const void *data, size_t len)
{
	struct repl_batch *b = malloc(sizeof *b + len);

	if (b == NULL)
		return DTSS_E_NOMEM;
	*b = (struct repl_batch){ .first_seq = batch->first_seq, .last_seq = batch->last_seq, .len = len };
	memcpy(b->data, data, len);
	repl_batches_join(list, &(struct repl_batches){ b, b, len }, SIZE_MAX);
	return DTSS_OK;
}

/* The newest batch stays, whatever its size. */
void repl_batches_join(struct repl_batches *list, struct repl_batches *more, size_t bytes_max)
{
	if (more->first == NULL)
		return;
	*(list->first != NULL ? &list->last->next : &list->first) = more->first;
	list->last = more->last;
	list->bytes += more->bytes;
	*more = (struct repl_batches){ 0 };
	while (list->bytes > bytes_max && list->first != NULL && list->first != list->last)
		drop_first(list);
}

void repl_batches_free(struct repl_batches *list)
{
	while (list->first != NULL)
		drop_first(list);
}

static int follow(struct repl_store *s, struct lane_op *o)
{
	const uint64_t seq = o->op.u.follow.seq;
	const struct repl_batch *b;

	if (s->base.fatal != 0)
		return lanes_result(&s->base, o, s->base.fatal);
	if (!repl_is_current(s) || seq == s->head.seq)
		return DTSS_E_AGAIN;
	if (seq > s->head.seq)
		return DTSS_E_COMPACTED;
	while (s->recent.first != NULL && s->recent.first->last_seq <= seq)
		drop_first(&s->recent);
	b = s->recent.first;
	if (b == NULL || b->first_seq > seq + 1)
		return DTSS_E_COMPACTED;
	buffer_add(&o->bytes, b->data, b->len); /* The decoded batch points into its encoding. */
	return o->bytes.failed ? DTSS_E_NOMEM : dtss_batch_decode(o->bytes.data, b->len, dtss_mem_libc(), &o->batch);
}

int repl_batches_follow(struct lane_store *store, struct lane_op *o)
{
	if (o->op.type != DTSS_STORE_FOLLOW)
		return 0;
	o->done.result = follow((struct repl_store *)store, o);
	o->done.u.batch = o->batch;
	return 1;
}
