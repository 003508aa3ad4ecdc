/* SPDX-License-Identifier: MIT */
#include "store/contract.h"
#include "store/replicated/replicated.h"

/* From operations to an entry of the log, and from there into the local replica. */

#define REPEAT_MS 3000      /* for which a failed append is repeated, so that a brief outage costs no failover */
#define APPLY_WAIT_MS 30000 /* for the replica to apply the entry of a write */
#define MEMBER_WAIT_MS 2000 /* and that of a registration */

/* Also lets whichever lane applies the entry put the results into the operations. */
static int build_entry(struct repl_lane *lane, struct lane_op *first, uint64_t term)
{
	struct repl_store *s = lane->store;
	uint8_t header[REPL_HEADER];
	struct wire_out out = { header, sizeof header, 0 };

	(void)pthread_mutex_lock(&s->base.lock);
	lane->number = ++s->proposals;
	lane->proposed = first;
	lane->applied = 0;
	wire_put8(&out, REPL_FORMAT);
	wire_put64(&out, s->origin);
	wire_put64(&out, lane->number);
	wire_put64(&out, s->seen_epoch);
	wire_put64(&out, s->seen_seq);
	(void)pthread_mutex_unlock(&s->base.lock);
	wire_put64(&out, term);
	wire_put64(&out, term != 0 ? s->timeline : 0);
	for (const struct lane_op *o = first; o != NULL; o = o->next)
		buffer_add(&lane->changes, o->input.data, o->input.len);
	return repl_compress(lane, header);
}

static const struct dtss_batch *batch_to_publish(struct repl_store *s, const struct lane_op *o)
{
	int importing;

	while (o->next != NULL)
		o = o->next;
	(void)pthread_mutex_lock(&s->base.lock);
	importing = s->head.importing != 0;
	(void)pthread_mutex_unlock(&s->base.lock);
	return o->op.type == DTSS_STORE_COMMIT && o->input.len > 0 && !importing ? o->op.u.commit : NULL;
}

static int send_entry(struct repl_lane *lane, const struct replicated_append *append,
		      struct replicated_position *ret_position)
{
	struct replicated_log *log = lane->store->log;
	uint64_t until_ms = lanes_now_ms() + REPEAT_MS;
	int error, unknown = 0;

	do {
		error = log->ops->append(log, &lane->call, append, ret_position);
		unknown |= error == DTSS_E_UNKNOWN;
	} while ((error == DTSS_E_UNKNOWN || error == DTSS_E_AGAIN) && append->term != 0 && lanes_now_ms() < until_ms &&
		 repl_pause(lane->store, REPL_RETRY_MS / 5));
	/* A refusal of the repetition does not prove that the first attempt wrote nothing. */
	return unknown && (error == DTSS_E_EPOCH || error == DTSS_E_NOSPC) ? DTSS_E_UNKNOWN : error;
}

/* Usually the entry is the replica's next, and need not be read back. */
static int apply_entry(struct repl_lane *lane, const struct replicated_entry *entry, uint64_t wait_ms)
{
	struct repl_store *s = lane->store;
	const struct replica_head *head = &s->replica.head;
	int error = DTSS_OK;

	(void)pthread_mutex_lock(&s->replica_lock);
	if (entry->position.index == head->index + 1)
		error = repl_apply(lane, entry, 1);
	else if (entry->position.index <= head->index && entry->position.stamp_us > head->stamp_us)
		repl_discard(s); /* The log has lost entries that the replica has applied. */
	(void)pthread_mutex_unlock(&s->replica_lock);
	if (error == DTSS_OK)
		error = repl_await(lane, entry->position.index, wait_ms);
	return error == DTSS_E_AGAIN ? DTSS_E_UNKNOWN : error;
}

int repl_append(struct repl_lane *lane, struct lane_op *first, uint64_t term)
{
	struct repl_store *s = lane->store;
	struct replicated_append append = { .term = term, .serial = term != 0 ? s->serial + 1 : 0 };
	struct replicated_entry entry = { 0 };
	int error;

	error = build_entry(lane, first, term);
	entry.data = append.data = lane->entry.data;
	entry.len = append.len = lane->entry.len;
	append.batch = batch_to_publish(s, first);
	if (error == DTSS_OK)
		error = send_entry(lane, &append, &entry.position);
	if (error == DTSS_OK && term != 0)
		s->serial++;
	if (error == DTSS_OK)
		error = apply_entry(lane, &entry, first->op.type == DTSS_STORE_MEMBER ? MEMBER_WAIT_MS : APPLY_WAIT_MS);
	repl_compress_reset(lane);
	(void)pthread_mutex_lock(&s->replica_lock); /* Another lane may be writing the results. */
	(void)pthread_mutex_lock(&s->base.lock);
	if (error == DTSS_OK && !lane->applied)
		error = DTSS_E_UNKNOWN; /* The entry has arrived within a snapshot. */
	lane->proposed = NULL;
	if (error == DTSS_OK && first->op.type == DTSS_STORE_LOG_APPEND)
		s->full_problem[0] = '\0';
	if (term != 0 && error < 0 && error != DTSS_E_NOSPC)
		s->leading = 0;
	(void)pthread_mutex_unlock(&s->base.lock);
	(void)pthread_mutex_unlock(&s->replica_lock);
	return error;
}

/*
 * Decides what can be decided without the log. The leader's replica has all of its earlier batches, so a batch that passes is
 * certain to be applied, and the adapter may publish its events.
 */
static void screen(const struct repl_store *s, struct lane_op *o)
{
	int leads = s->leading && s->head.leads && s->head.epoch == s->epoch && o->op.epoch == s->epoch;
	enum contract_batch place = CONTRACT_NEXT;

	if (o->op.type == DTSS_STORE_COMMIT)
		place = leads ? contract_batch_place(o->op.u.commit, s->head.seq, s->head.hash) : CONTRACT_FOREIGN;
	else if (o->op.epoch != 0 && !leads)
		place = CONTRACT_FOREIGN;
	if (place == CONTRACT_NEXT)
		return;
	o->done.result = place == CONTRACT_FOREIGN ? DTSS_E_EPOCH : DTSS_OK;
	o->input.len = 0;
}

int repl_write(struct repl_lane *lane, struct lane_op *first)
{
	struct repl_store *s = lane->store;
	uint64_t term;
	int changes = 0;

	for (struct lane_op *o = first; o != NULL; o = o->next) {
		int error = o->op.type == DTSS_STORE_COMMIT ? repl_op_decode_batch(o) : DTSS_OK;

		if (error < 0) { /* No replica could apply it, so it must stay out of the log. */
			o->done.result = error == DTSS_E_NOMEM ? error : DTSS_E_INVALID;
			o->input.len = 0;
		}
	}
	(void)pthread_mutex_lock(&s->base.lock);
	for (struct lane_op *o = first; o != NULL; o = o->next) {
		if (o->input.len > 0)
			screen(s, o);
		changes |= o->input.len > 0;
	}
	term = s->leading ? s->term : 0;
	(void)pthread_mutex_unlock(&s->base.lock);
	return changes ? repl_append(lane, first, term) : DTSS_OK;
}
