/* SPDX-License-Identifier: MIT */
#include "store/replicated/replicated.h"

/* A write is encoded as a change when it is submitted. */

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
	wire_put32(out, m->reserved); /* The member's wall clock. */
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

static void encode(struct lane_op *o)
{
	uint8_t none;
	struct wire_out out = { &none, 0, 0 }; /* The first pass only measures. */

	put_change(&out, &o->op);
	if (buffer_extend(&o->input, out.len) != NULL)
		put_change(&(struct wire_out){ o->input.data, o->input.len, 0 }, &o->op);
}

int repl_op_prepare(struct lane_op *o)
{
	struct dtss_store_op *op = &o->op;
	int changes = lane_op_writes(o);

	o->lane = changes ? REPLICATED_LANE_WRITE : REPL_LANE_READ;
	o->overtakes = op->type == DTSS_STORE_RENEW || op->type == DTSS_STORE_MEMBER || op->type == DTSS_STORE_FOLLOW;
	if (op->type == DTSS_STORE_RENEW) {
		o->lane = REPLICATED_LANE_LEASE;
	} else if (op->type == DTSS_STORE_MEMBER) {
		o->lane = REPLICATED_LANE_MEMBER;
		changes = op->u.registration->member != NULL || op->u.registration->setting_count > 0;
	} else if (op->type == DTSS_STORE_RESIGN) {
		op->epoch = op->u.renew.epoch;
	} else if (op->type == DTSS_STORE_COMMIT) {
		op->epoch = op->u.commit->epoch;
	} else if (op->type == DTSS_STORE_LIST) {
		op->type = DTSS_STORE_FIND; /* Its completion keeps the original type. */
	}
	if (changes)
		encode(o);
	return DTSS_OK;
}

int repl_op_decode_batch(struct lane_op *o)
{
	int error = dtss_batch_decode(o->input.data + CHANGE_HEADER, o->input.len - CHANGE_HEADER, dtss_mem_libc(),
				      &o->batch);

	o->op.u.commit = o->batch;
	return error;
}
