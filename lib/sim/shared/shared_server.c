/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/sim.h"

/* The database server. It keeps the leader lease, the head and the log itself, and the records in the inner store. */

void shared_claim_inner(struct sim *s)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LEAD };
	struct dtss_store_done done;

	op.u.lead.holder = "server";
	op.u.lead.ttl_ms = s->shared.lead_ms;
	DTSS_ASSERT(disk_inner(s, &op, &done) == 0);
	s->shared.inner_epoch = done.u.epoch;
}

void shared_init(struct sim *s)
{
	if (s->shared.on)
		shared_claim_inner(s);
}

void shared_fini(struct sim *s)
{
	struct sim_shared *sh = &s->shared;

	for (size_t i = 0; i < sh->log_count; i++) {
		dtss_batch_free(sh->log[i].batch, &s->arena.mem);
		arena_free(&s->arena, sh->log[i].bytes, sh->log[i].len);
	}
	if (sh->log)
		arena_free(&s->arena, sh->log, sh->log_cap * sizeof *sh->log);
}

/* ---- leadership ---- */

static int server_holds(const struct sim *s, uint64_t epoch)
{
	return s->disk.led && epoch == s->disk.epoch && s->shared.promotion != SHARED_PROMOTED;
}

static int server_lead(struct sim *s, struct sim_disk_op *o)
{
	uint64_t now_ns = clock_now(s, SIM_PLACE_STORE).mono_ns;
	struct sim_disk *d = &s->disk;

	if (d->led && now_ns < d->lead_until_ns && strcmp(d->holder, o->holder) != 0)
		return DTSS_E_NOT_LEADER;
	d->epoch++;
	if (s->shared.promotion == SHARED_PROMOTED)
		shared_fork(s);
	shared_witness(s, o->op.seen_epoch, o->op.seen_seq);
	if (d->epoch == s->shared.fork.fork_epoch && s->shared.fork.lost)
		s->shared.restored_ns = s->true_ns;
	disk_grant(s, o, d->epoch);
	return 0;
}

static int server_renew(struct sim *s, const struct sim_disk_op *o)
{
	uint64_t now_ns = clock_now(s, SIM_PLACE_STORE).mono_ns;
	struct sim_disk *d = &s->disk;

	if (!server_holds(s, o->op.u.renew.epoch))
		return DTSS_E_EPOCH;
	/* A store may refuse to renew an expired lease even if nobody else has taken it. */
	if (o->type == DTSS_STORE_RENEW && now_ns >= d->lead_until_ns && sim_choose(s, 2))
		return DTSS_E_EPOCH;
	d->lead_until_ns = now_ns + d->ttl_ms * SIM_MS;
	if (o->type == DTSS_STORE_RESIGN) {
		d->led = 0;
		SOMETIMES(s, SIM_PROBE_LEAD_RESIGNED);
		sim_say(s, SIM_PLACE_STORE, "s%u resigns", (unsigned)d->leader);
	}
	return 0;
}

/* ---- the log ---- */

int shared_store_records(struct sim *s, const struct dtss_batch *batch)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_COMMIT };
	struct dtss_batch inner = *batch;
	struct dtss_store_done done;

	inner.epoch = s->shared.inner_epoch;
	op.u.commit = &inner;
	s->shared.head_epoch = batch->epoch;
	s->shared.head_seq = batch->last_seq;
	s->shared.head_hash = batch->hash;
	return disk_inner(s, &op, &done);
}

static void server_log(struct sim *s, const struct dtss_batch *batch)
{
	struct sim_shared *sh = &s->shared;
	struct shared_entry *entry;

	if (sh->log_count == sh->log_cap) {
		size_t cap = sh->log_cap ? 2 * sh->log_cap : 512;
		struct shared_entry *log = arena_alloc(&s->arena, cap * sizeof *log);

		if (sh->log) {
			memcpy(log, sh->log, sh->log_count * sizeof *log);
			arena_free(&s->arena, sh->log, sh->log_cap * sizeof *log);
		}
		sh->log = log;
		sh->log_cap = cap;
	}
	entry = &sh->log[sh->log_count++];
	entry->len = dtss_batch_encode(batch, NULL, 0);
	entry->bytes = arena_alloc(&s->arena, entry->len);
	DTSS_ASSERT(dtss_batch_encode(batch, entry->bytes, entry->len) == entry->len);
	DTSS_ASSERT(dtss_batch_decode(entry->bytes, entry->len, &s->arena.mem, &entry->batch) == 0);
}

int shared_commit(struct sim *s, uint32_t scheduler, const struct dtss_batch *batch)
{
	const struct sim_shared *sh = &s->shared;

	if (!server_holds(s, batch->epoch)) {
		SOMETIMES(s, SIM_PROBE_DEPOSED_REFUSED);
		return DTSS_E_EPOCH;
	}
	if (batch->epoch == sh->head_epoch && batch->last_seq == sh->head_seq && batch->hash == sh->head_hash)
		return 0;
	if (batch->first_seq != sh->head_seq + 1 || batch->prev_hash != sh->head_hash) {
		sim_violate(s, "S19", "a leader began from a state that is not the store's", batch->first_seq,
			    sh->head_seq);
		return DTSS_E_EPOCH;
	}
	shared_gate_check(s, batch);
	DTSS_ASSERT(shared_store_records(s, batch) == 0);
	server_log(s, batch);
	judge_batch(s, scheduler, batch);
	return 0;
}

static int server_follow(struct sim *s, struct sim_disk_op *o)
{
	const struct sim_shared *sh = &s->shared;
	uint64_t seq = o->op.u.follow.seq;
	size_t at = sh->log_count;

	if (seq > sh->head_seq || (sh->promotion == SHARED_FORKED && !sh->connections[o->scheduler].promoted))
		return DTSS_E_COMPACTED;
	if (seq == sh->head_seq)
		return DTSS_E_AGAIN;
	if (sim_fault(s, DTSS_SIM_FAULT_COMPACTED)) {
		SOMETIMES(s, SIM_PROBE_FOLLOW_COMPACTED);
		return DTSS_E_COMPACTED;
	}
	do {
		if (at == sh->lost_from + sh->lost_count)
			at = sh->lost_from;
		o->batch = sh->log[--at].batch;
	} while (o->batch->first_seq > seq + 1);
	return 0;
}

static int server_append(struct sim *s, struct sim_disk_op *o)
{
	struct dtss_store_op op = o->op;
	struct dtss_store_done done;
	int result;

	if (op.epoch && !server_holds(s, op.epoch)) {
		SOMETIMES(s, SIM_PROBE_APPEND_FENCED);
		return DTSS_E_EPOCH;
	}
	judge_appended(s, o->scheduler, o->epoch);
	op.epoch = 0;
	result = disk_inner(s, &op, &done);
	o->op.u.log.offset = done.u.log.offset;
	o->op.u.log.data = NULL;
	return result;
}

static int server_execute(struct sim *s, struct sim_disk_op *o)
{
	switch (o->type) {
	case DTSS_STORE_LEAD:
		return server_lead(s, o);
	case DTSS_STORE_RENEW:
	case DTSS_STORE_RESIGN:
		return server_renew(s, o);
	case DTSS_STORE_FOLLOW:
		return server_follow(s, o);
	case DTSS_STORE_LOG_APPEND:
		return server_append(s, o);
	case DTSS_STORE_LOAD:
		return shared_load(s, o);
	case DTSS_STORE_MEMBER:
		return shared_register(s, o);
	default:
		return 0; /* A query is executed when its response is polled. */
	}
}

void shared_execute(struct sim *s, struct sim_disk_op *o, const struct dtss_batch *batch)
{
	if (s->schedulers[o->scheduler].disk.failed || o->type == DTSS_STORE_COMMIT)
		disk_carry_out(s, o, batch);
	else
		o->result = server_execute(s, o);
	if (o->type == DTSS_STORE_COMMIT && o->result == 0)
		o->batch = s->shared.log[s->shared.log_count - 1].batch;
	memcpy(o->identity, s->disk.identity, sizeof o->identity);
}

void shared_execute_late(struct sim *s, struct sim_disk_op *o)
{
	if (o->type == DTSS_STORE_COMMIT) {
		SOMETIMES(s, SIM_PROBE_COMMIT_ABANDONED);
		disk_carry_out_late(s, o);
	} else if (s->faults_on || o->type == DTSS_STORE_LOG_APPEND) { /* A late LEAD is a new fault. */
		int result = server_execute(s, o);

		sim_say(s, SIM_PLACE_STORE, "a late operation %u of s%u: %s", (unsigned)o->type, (unsigned)o->scheduler,
			dtss_errname(result));
	}
}
