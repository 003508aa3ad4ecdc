/* SPDX-License-Identifier: MIT */
#include "store/contract.h"
#include "store/replicated/replicated.h"

/* Applying entries. The outcome may depend only on the replica and the entry, so that all replicas stay equal. */

#define RECENT_BYTES 67108864    /* of batches for a standby that follows */
#define RECENT_OWN_BYTES 1048576 /* The leader does not follow. */
#define ENTRY_BYTES_MIN 1024     /* Small entries count as this much towards a snapshot, which bounds their number. */
#define EVENT_SHARE 8            /* Events take at most this part of the size limit. */

struct applying {
	struct repl_lane *lane;
	struct repl_batches batches;
	struct repl_lane *owners[REPL_LANES]; /* the lanes whose entries are in the transaction */
	uint64_t bytes_max;
	int has_own_batch;
	int has_told; /* an entry of this process carried the head of a discarded replica */
	int error;    /* of decoding */
};

const char *repl_get_text(struct wire_in *in)
{
	uint32_t len = wire_get32(in);
	const uint8_t *text = len != WIRE_NULL ? wire_take(in, (size_t)len + 1) : NULL;

	in->failed |= text != NULL && text[len] != '\0';
	return in->failed ? NULL : (const char *)text;
}

/* Lets the SQLite store carry out a write, with its own checks of the epoch and the head. */
static int delegate(struct repl_change *c, struct dtss_store_op *op, struct sqlite_op *result)
{
	struct sqlite_store *db = c->replica->db;
	struct replica_head *head = &c->replica->head;
	int rc;

	op->size = sizeof *op;
	op->epoch = c->epoch;
	db->group.leads = head->leads != 0;
	db->group.hash = head->hash;
	db->group.hash_known = 1;
	rc = sqlite_group_add(db, op, result);
	head->leads = (uint64_t)db->group.leads;
	head->epoch = db->group.epoch;
	head->seq = db->group.seq;
	head->hash = db->group.hash;
	c->done->result = result->result;
	return rc;
}

/* batch: already decoded, or NULL. */
static int apply_commit(struct applying *a, struct repl_change *c, const struct dtss_batch *batch)
{
	struct replica_head *head = &c->replica->head;
	const uint64_t seq = head->seq, share = a->bytes_max / EVENT_SHARE;
	struct dtss_store_op op = { .type = DTSS_STORE_COMMIT, .u.commit = batch };
	const size_t len = c->in.left;
	const void *data = wire_take(&c->in, len);
	struct dtss_batch *decoded = NULL;
	int rc = SQLITE_OK;

	a->has_own_batch |= batch != NULL;
	if (batch == NULL) {
		a->error = dtss_batch_decode(data, len, dtss_mem_libc(), &decoded);
		op.u.commit = decoded;
	}
	if (head->importing)
		c->replica->db->event_bytes = UINT64_MAX / 2;
	else
		c->replica->db->event_bytes = head->event_bytes < share ? head->event_bytes : share;
	if (a->error == DTSS_OK)
		rc = delegate(c, &op, &(struct sqlite_op){ 0 });
	if (rc == SQLITE_OK && head->seq != seq) {
		head->written_us = c->stamp_us;
		head->written_index = head->index + 1;
		if (!head->importing)
			a->error = repl_batches_add(&a->batches, op.u.commit, data, len);
	}
	dtss_batch_free(decoded, dtss_mem_libc());
	return rc;
}

static int apply_output(struct repl_change *c)
{
	struct dtss_store_op op = { .type = DTSS_STORE_LOG_APPEND };
	struct sqlite_op result = { 0 };
	int rc;

	op.u.log.fence = wire_get64(&c->in);
	op.u.log.stream = wire_get32(&c->in);
	op.u.log.offset = wire_get64(&c->in);
	op.u.log.len = c->in.left;
	op.u.log.data = wire_take(&c->in, c->in.left);
	if (c->in.failed)
		return SQLITE_OK;
	rc = delegate(c, &op, &result);
	c->done->u.log.offset = result.u.log.offset;
	return rc;
}

static int apply_import_begin(struct repl_change *c)
{
	struct replica *r = c->replica;
	uint64_t members;
	int rc = replica_number(r, &members, "SELECT count(*) FROM member");

	if (rc == SQLITE_OK && !r->head.importing && (r->head.epoch > 0 || members > 0)) {
		c->done->result = DTSS_E_CONFLICT;
		return SQLITE_OK;
	}
	/* Safe to delete: no scheduler can lead an unfinished copy, so it has nothing that its source lacks. */
	if (rc == SQLITE_OK && r->head.importing)
		rc = replica_erase(r);
	if (rc == SQLITE_OK) /* This keeps the file from passing as a backup. */
		rc = replica_exec(r, "INSERT OR REPLACE INTO meta VALUES('importing', 1)");
	r->head.importing = r->head.leads = 1;
	r->head.term = c->lock.term;
	r->head.timeline = c->lock.timeline;
	c->done->u.epoch = r->head.epoch + 1;
	return rc == SQLITE_OK ? replica_set_epoch(r, r->head.epoch + 1) : rc;
}

static int apply_import(struct repl_change *c)
{
	struct dtss_import step = { .size = sizeof step };
	struct dtss_store_op op = { .type = DTSS_STORE_IMPORT, .u.import = &step };
	struct replica_head *head = &c->replica->head;
	const uint8_t *identity;
	int rc;

	step.step = wire_in_range(&c->in, wire_get32(&c->in), DTSS_IMPORT_BEGIN, DTSS_IMPORT_END);
	step.flags = wire_get32(&c->in);
	step.seq = wire_get64(&c->in);
	step.hash = wire_get64(&c->in);
	step.epoch = wire_get64(&c->in);
	identity = wire_take(&c->in, DTSS_IDENTITY_LEN);
	if (identity == NULL)
		return SQLITE_OK;
	memcpy(step.identity, identity, DTSS_IDENTITY_LEN);
	if (step.step == DTSS_IMPORT_BEGIN)
		return apply_import_begin(c);
	c->done->result = DTSS_E_EPOCH;
	c->done->u.epoch = c->epoch;
	rc = head->importing ? delegate(c, &op, &(struct sqlite_op){ 0 }) : SQLITE_OK;
	if (rc == SQLITE_OK && c->done->result == DTSS_OK && step.step == DTSS_IMPORT_END) {
		rc = replica_exec(c->replica, "DELETE FROM meta WHERE key = 'importing'");
		memcpy(head->identity, identity, DTSS_IDENTITY_LEN);
		head->importing = 0;
	}
	return rc;
}

/* own: the operation of this process that the change came from, or NULL. */
static int apply_change(struct applying *a, struct repl_change *c, uint32_t type, const struct lane_op *own)
{
	struct replica_head *head = &c->replica->head;

	c->done->result = DTSS_OK;
	c->epoch = wire_get64(&c->in);
	switch (type) {
	case DTSS_STORE_LEAD:
		return repl_apply_lead(c);
	case DTSS_STORE_RESIGN:
		head->leads = head->leads && c->epoch != head->epoch;
		return SQLITE_OK;
	case DTSS_STORE_COMMIT:
		return apply_commit(a, c, own != NULL ? own->op.u.commit : NULL);
	case DTSS_STORE_LOG_APPEND:
		return apply_output(c);
	case DTSS_STORE_MEMBER:
		return repl_apply_member(c);
	case DTSS_STORE_IMPORT:
		return apply_import(c);
	default:
		c->in.failed = 1;
		return SQLITE_OK;
	}
}

/* Returns the operations of an entry for which a lane of this process is waiting. */
static struct lane_op *find_own(struct applying *a, uint64_t origin, uint64_t number)
{
	struct repl_store *s = a->lane->store;
	struct lane_op *first = NULL;

	if (origin != s->origin)
		return NULL;
	(void)pthread_mutex_lock(&s->base.lock);
	for (int i = 0; i < REPL_LANES; i++) {
		if (s->lanes[i].proposed != NULL && s->lanes[i].number == number) {
			a->owners[i] = &s->lanes[i];
			first = s->lanes[i].proposed;
		}
	}
	(void)pthread_mutex_unlock(&s->base.lock);
	return first;
}

static int apply_entry(struct applying *a, const struct replicated_entry *entry)
{
	struct replica *r = &a->lane->store->replica;
	struct wire_in in = wire_part(entry->data, entry->len);
	struct repl_change c = { .replica = r, .stamp_us = entry->position.stamp_us };
	const uint32_t format = wire_get8(&in);
	const uint64_t origin = wire_get64(&in), number = wire_get64(&in);
	const uint64_t seen_epoch = wire_get64(&in), seen_seq = wire_get64(&in);
	struct lane_op *own = find_own(a, origin, number);
	const struct buffer *changes = &a->lane->changes;
	int rc;

	c.fork_renews_identity = a->lane->store->log->ops->timeline_renews_identity;
	c.lock.term = wire_get64(&in);
	c.lock.timeline = wire_get64(&in);
	if (format != REPL_FORMAT || in.failed) {
		a->error = format > REPL_FORMAT ? DTSS_E_VERSION : DTSS_E_CORRUPT;
		return SQLITE_OK;
	}
	a->error = repl_decompress(a->lane, entry);
	if (a->error < 0)
		return SQLITE_OK;
	in = wire_part(changes->data, changes->len);
	rc = repl_apply_witness(r, seen_epoch, seen_seq, c.stamp_us);
	a->has_told |= origin == a->lane->store->origin && seen_epoch != 0;
	while (rc == SQLITE_OK && a->error == DTSS_OK && in.left > 0) {
		const uint32_t type = wire_get8(&in), len = wire_get32(&in);
		struct dtss_store_done unwanted = { 0 };

		while (own != NULL && own->input.len == 0)
			own = own->next;
		c.in = wire_part(wire_take(&in, len), len);
		c.done = own != NULL ? &own->done : &unwanted;
		rc = in.failed ? SQLITE_OK : apply_change(a, &c, type, own);
		if (in.failed || c.in.failed)
			a->error = DTSS_E_CORRUPT;
		own = own != NULL ? own->next : NULL;
	}
	r->head.index = entry->position.index;
	r->head.stamp_us = entry->position.stamp_us;
	r->head.log_bytes += changes->len > ENTRY_BYTES_MIN ? changes->len : ENTRY_BYTES_MIN;
	return rc;
}

void repl_publish(struct repl_store *s, struct repl_batches *applied, int is_own)
{
	(void)pthread_mutex_lock(&s->base.lock);
	if (s->head.fork_epoch != s->replica.head.fork_epoch || applied == NULL) {
		repl_batches_free(
			&s->recent); /* A fork changes the counters without a batch, so followers load again. */
		if (applied != NULL)
			repl_batches_free(applied);
	} else {
		repl_batches_join(&s->recent, applied, is_own ? RECENT_OWN_BYTES : RECENT_BYTES);
	}
	if (s->head.seq != s->replica.head.seq)
		s->full_problem[0] = '\0';
	s->head = s->replica.head;
	s->bytes = s->replica.bytes;
	if (repl_is_current(s))
		memcpy(s->identity, s->head.identity, DTSS_IDENTITY_LEN);
	if (repl_snapshot_is_due(s))
		(void)pthread_cond_signal(&s->lanes[REPLICATED_LANE_SNAPSHOT].base.wake);
	(void)pthread_cond_broadcast(&s->base.changed);
	(void)pthread_mutex_unlock(&s->base.lock);
}

/* Returns 1 if the replica may be changed. It also learns here that another member has stored a snapshot. */
static int prepare(struct applying *a)
{
	struct repl_store *s = a->lane->store;
	struct replica *r = &s->replica;
	int is_usable;

	(void)pthread_mutex_lock(&s->base.lock);
	is_usable = s->connected && !s->rebuild && !r->damaged;
	a->bytes_max = repl_bytes_max(s, &r->head);
	if (s->snapshot_index > r->head.snapshot_index) {
		r->head.snapshot_index = s->snapshot_index;
		r->head.log_bytes = 0;
	}
	(void)pthread_mutex_unlock(&s->base.lock);
	return is_usable;
}

static int continues(const struct replica_head *head, const struct replicated_position *next)
{
	return next->index == head->index + 1 && next->previous_us == head->stamp_us;
}

static int apply_all(struct applying *a, const struct replicated_entry *entries, size_t count)
{
	struct replica *r = &a->lane->store->replica;
	int rc = SQLITE_OK, error = replica_begin(r);
	size_t i = 0;

	if (error < 0)
		return repl_replica_failed(a->lane, error);
	for (; i < count && rc == SQLITE_OK && a->error == DTSS_OK && continues(&r->head, &entries[i].position); i++)
		rc = apply_entry(a, &entries[i]);
	if (a->error < 0 && a->error != DTSS_E_NOMEM) {
		(void)replica_rollback(r, SQLITE_FULL); /* Unlike other results, this one leaves the replica usable. */
		return repl_fail(a->lane, a->error, "cannot apply entry %llu of the log in %s: %s",
				 (unsigned long long)entries[i - 1].position.index, a->lane->store->log->ops->title,
				 dtss_strerror(a->error));
	}
	if (a->error == DTSS_E_NOMEM)
		rc = SQLITE_NOMEM;
	error = rc == SQLITE_OK ? replica_commit(r) : replica_rollback(r, rc);
	return error < 0 ? repl_replica_failed(a->lane, error) : DTSS_OK;
}

int repl_apply(struct repl_lane *lane, const struct replicated_entry *entries, size_t count)
{
	struct repl_store *s = lane->store;
	struct applying a = { .lane = lane };
	int error;

	for (; count > 0 && entries->position.index <= s->replica.head.index; count--)
		entries++;
	if (count == 0 || !prepare(&a))
		return DTSS_OK;
	if (!continues(&s->replica.head, &entries->position)) { /* The log has lost its tail, and has grown again. */
		repl_discard(s);
		return DTSS_OK;
	}
	error = apply_all(&a, entries, count);
	repl_compress_reset(lane);
	if (error == DTSS_OK) {
		(void)pthread_mutex_lock(&s->base.lock);
		for (int i = 0; i < REPL_LANES; i++)
			if (a.owners[i] != NULL)
				a.owners[i]->applied = 1;
		if (a.has_told)
			s->seen_epoch = s->seen_seq = 0;
		(void)pthread_mutex_unlock(&s->base.lock);
		repl_publish(s, &a.batches, a.has_own_batch);
	}
	repl_batches_free(&a.batches);
	return error;
}
