/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/query.h"
#include "store/contract_shared.h"
#include "store/replicated/replicated.h"

/* An operation's arguments are only borrowed, so submit copies them. A write is encoded as a change right away. */

#define CHANGE_HEADER (1 + 4 + 8)

static void put_registration(struct wire_out *out, const struct dtss_registration *r)
{
	const struct dtss_member none = { 0 }, *m = r->member != NULL ? r->member : &none;

	wire_put_string(out, m->holder);
	wire_put_string(out, m->url != NULL ? m->url : "");
	wire_put64(out, m->epoch);
	wire_put64(out, m->seq);
	wire_put64(out, m->lag_ms);
	wire_put32(out, m->release);
	wire_put32(out, m->state);
	wire_put32(out, (uint32_t)r->setting_count);
	for (size_t i = 0; i < r->setting_count; i++) {
		wire_put_string(out, r->settings[i].name);
		wire_put_string(out, r->settings[i].value);
	}
	wire_put32(out, m->reserved); /* Release 0.3 neither writes nor reads this wall clock. */
}

static void put_import(struct wire_out *out, const struct dtss_import *import)
{
	wire_put32(out, import->step);
	wire_put32(out, import->flags);
	wire_put64(out, import->seq);
	wire_put64(out, import->hash);
	wire_put64(out, import->epoch);
	wire_put_bytes(out, import->identity, DTSS_IDENTITY_LEN);
}

static void put_change(struct wire_out *out, const struct dtss_store_op *op)
{
	size_t cap;
	uint8_t *rest;

	wire_put8(out, op->type);
	wire_put32(out, out->cap > 0 ? (uint32_t)(out->cap - 1 - 4) : 0);
	wire_put64(out, op->epoch);
	if (op->type == DTSS_STORE_LEAD) {
		wire_put_string(out, op->u.lead.holder);
		wire_put64(out, op->u.lead.event_bytes);
		wire_put64(out, op->seen_epoch);
		wire_put64(out, op->seen_seq);
	} else if (op->type == DTSS_STORE_COMMIT) {
		rest = wire_rest(out, &cap);
		out->len += dtss_batch_encode(op->u.commit, rest, cap);
	} else if (op->type == DTSS_STORE_LOG_APPEND) {
		wire_put64(out, op->u.log.fence);
		wire_put32(out, op->u.log.stream);
		wire_put64(out, op->u.log.offset);
		wire_put_bytes(out, op->u.log.data, op->u.log.len);
	} else if (op->type == DTSS_STORE_MEMBER) {
		put_registration(out, op->u.registration);
	} else if (op->type == DTSS_STORE_IMPORT) {
		put_import(out, op->u.import);
	}
}

static int encode(struct repl_op *o)
{
	uint8_t none;
	struct wire_out out = { &none, 0, 0 }; /* The first pass only measures. */

	put_change(&out, &o->op);
	o->change_len = out.len;
	o->change = repl_arena_take(&o->arena, out.len);
	out = (struct wire_out){ o->change, o->change_len, 0 };
	if (o->change != NULL)
		put_change(&out, &o->op);
	return DTSS_OK;
}

static int copy_commit(struct repl_op *o)
{
	struct dtss_batch batch;

	if (!contract_import(&batch, sizeof batch, o->op.u.commit, offsetof(struct dtss_batch, actors)) ||
	    batch.first_seq > batch.last_seq)
		return DTSS_E_INVALID;
	o->op.u.commit = &batch;
	o->op.epoch = batch.epoch;
	(void)encode(o);
	o->op.u.commit = NULL;
	return DTSS_OK;
}

int repl_op_decode_batch(struct repl_op *o)
{
	return repl_arena_batch(&o->arena, o->change + CHANGE_HEADER, o->change_len - CHANGE_HEADER, &o->op.u.commit);
}

/* Only the number of settings is kept. A registration that only reads has no change. */
static int copy_registration(struct repl_op *o)
{
	struct dtss_registration r;
	size_t size = 0;
	int error = contract_import(&r, sizeof r, o->op.u.registration, sizeof r) ?
			    contract_check_registration(&r, &size) :
			    DTSS_E_INVALID;

	if (error < 0)
		return error;
	o->op.u.registration = &r;
	if (r.member != NULL || r.setting_count > 0)
		(void)encode(o);
	r.member = NULL;
	r.settings = NULL;
	o->op.u.registration = repl_arena_copy(&o->arena, &r, sizeof r);
	return DTSS_OK;
}

static int copy_import(struct repl_op *o)
{
	struct dtss_import step;

	if (!contract_import(&step, sizeof step, o->op.u.import, sizeof step) || step.step < DTSS_IMPORT_BEGIN ||
	    step.step > DTSS_IMPORT_END)
		return DTSS_E_INVALID;
	o->op.u.import = repl_arena_copy(&o->arena, &step, sizeof step);
	return o->op.u.import != NULL ? encode(o) : DTSS_E_NOMEM;
}

/* A LIST becomes a FIND; its completion keeps the original type. */
static int copy_query(struct repl_op *o)
{
	struct dtss_task_query query;
	void *room;

	if (query_import(&query, &o->op) < 0)
		return DTSS_E_INVALID;
	room = repl_arena_take(&o->arena, query_size(&query));
	o->op.u.find = room != NULL ? query_copy(room, &query) : NULL;
	o->op.type = o->op.type == DTSS_STORE_LIST ? DTSS_STORE_FIND : o->op.type;
	return DTSS_OK;
}

static int copy_arguments(struct repl_op *o)
{
	struct dtss_store_op *op = &o->op;
	size_t size = 0;
	int error;

	switch (op->type) {
	case DTSS_STORE_LEAD:
		error = contract_check_text(op->u.lead.holder, 1, DTSS_NAME_LEN_MAX, &size);
		op->u.lead.holder = error == DTSS_OK ? repl_arena_text(&o->arena, op->u.lead.holder) : NULL;
		return op->u.lead.holder != NULL ? encode(o) : error;
	case DTSS_STORE_RESIGN:
		op->epoch = op->u.renew.epoch;
		return encode(o);
	case DTSS_STORE_COMMIT:
		return copy_commit(o);
	case DTSS_STORE_LIST:
	case DTSS_STORE_FIND:
	case DTSS_STORE_ENDED:
		return copy_query(o);
	case DTSS_STORE_LOG_APPEND:
		error = op->u.log.len > DTSS_LOG_CHUNK_MAX ? DTSS_E_TOO_BIG : encode(o);
		op->u.log.data = NULL;
		o->done.u.log = op->u.log;
		return error;
	case DTSS_STORE_MEMBER:
		return copy_registration(o);
	case DTSS_STORE_IMPORT:
		return copy_import(o);
	default:
		return op->type >= DTSS_STORE_LEAD && op->type <= DTSS_STORE_STREAMS ? DTSS_OK : DTSS_E_INVALID;
	}
}

int repl_op_new(const struct dtss_store_op *op, uint64_t token, struct repl_op **ret_op)
{
	struct repl_op *o = calloc(1, sizeof *o);
	int error;

	if (o == NULL)
		return DTSS_E_NOMEM;
	error = contract_import(&o->op, sizeof o->op, op, CONTRACT_OP_SIZE_FIRST) ? copy_arguments(o) : DTSS_E_INVALID;
	if (error == DTSS_OK && o->arena.failed)
		error = DTSS_E_NOMEM;
	if (error < 0) {
		repl_op_free(o);
		return error;
	}
	o->done.size = sizeof o->done;
	o->done.token = token;
	o->done.type = op->type;
	*ret_op = o;
	return DTSS_OK;
}

void repl_op_free(struct repl_op *o)
{
	if (o == NULL)
		return;
	repl_arena_free(&o->arena);
	free(o->items.data);
	free(o);
}

int repl_op_lane(uint32_t type)
{
	switch (type) {
	case DTSS_STORE_RENEW:
		return REPLICATED_LANE_LEASE;
	case DTSS_STORE_MEMBER:
		return REPLICATED_LANE_MEMBER;
	case DTSS_STORE_LEAD:
	case DTSS_STORE_RESIGN:
	case DTSS_STORE_COMMIT:
	case DTSS_STORE_LOG_APPEND:
	case DTSS_STORE_IMPORT:
		return REPLICATED_LANE_WRITE;
	default:
		return REPL_LANE_READ;
	}
}

int repl_op_overtakes(uint32_t type)
{
	return type == DTSS_STORE_RENEW || type == DTSS_STORE_MEMBER || type == DTSS_STORE_FOLLOW;
}
