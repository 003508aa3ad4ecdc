/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/query.h"
#include "codec/wire.h"
#include "store/contract_shared.h"
#include "store/postgres/outbox.h"
#include "store/postgres/postgres.h"

/* An operation's arguments are only borrowed, so submit copies them. */

static int copy_commit(struct pg_op *o)
{
	struct dtss_batch *batch = &o->commit;
	int error;

	if (!contract_import(batch, sizeof *batch, o->op.u.commit, offsetof(struct dtss_batch, actors)) ||
	    batch->first_seq > batch->last_seq)
		return DTSS_E_INVALID;
	for (size_t i = 0; i < batch->record_count; i++)
		o->removes |= batch->records[i].flags == (DTSS_RECORD_DELETE | DTSS_RECORD_DONE);
	pg_buf_add_batch(&o->input, batch);
	error = pg_outbox_receipt(batch, &o->receipt, &o->receipt_len);
	return error < 0 && error != DTSS_E_NOMEM ? DTSS_E_INVALID : error;
}

static int copy_query(struct pg_op *o)
{
	struct dtss_task_query query;
	void *room;

	if (query_import(&query, &o->op) < 0)
		return DTSS_E_INVALID;
	room = pg_buf_room(&o->input, query_size(&query));
	o->op.u.find = room != NULL ? query_copy(room, &query) : NULL;
	return DTSS_OK;
}

static int copy_registration(struct pg_op *o)
{
	struct copy {
		struct dtss_registration registration;
		struct dtss_member member;
		struct dtss_setting settings[DTSS_SETTINGS_MAX];
	} * copy;
	struct dtss_registration r;
	size_t size = sizeof *copy;
	int error = contract_import(&r, sizeof r, o->op.u.registration, sizeof r) ?
			    contract_check_registration(&r, &size) :
			    DTSS_E_INVALID;
	char *texts;

	copy = error == DTSS_OK ? (void *)pg_buf_room(&o->input, size) : NULL;
	if (copy == NULL)
		return error;
	texts = (char *)(copy + 1);
	if (r.member != NULL) {
		copy->member = *r.member;
		copy->member.holder = query_text(&texts, r.member->holder);
		copy->member.url = query_text(&texts, r.member->url != NULL ? r.member->url : "");
		r.member = &copy->member;
	}
	for (size_t i = 0; i < r.setting_count; i++) {
		copy->settings[i].name = query_text(&texts, r.settings[i].name);
		copy->settings[i].value = query_text(&texts, r.settings[i].value);
	}
	r.settings = copy->settings;
	copy->registration = r;
	o->op.u.registration = &copy->registration;
	return DTSS_OK;
}

static int copy_import(struct pg_op *o)
{
	struct dtss_import step;

	if (!contract_import(&step, sizeof step, o->op.u.import, sizeof step) || step.step < DTSS_IMPORT_BEGIN ||
	    step.step > DTSS_IMPORT_END)
		return DTSS_E_INVALID;
	pg_buf_add(&o->input, &step, sizeof step);
	o->op.u.import = (const void *)o->input.data;
	return DTSS_OK;
}

static int copy_arguments(struct pg_op *o)
{
	struct dtss_store_op *op = &o->op;
	size_t size = 0;
	int error;

	switch (op->type) {
	case DTSS_STORE_LEAD:
		error = contract_check_text(op->u.lead.holder, 1, DTSS_NAME_LEN_MAX, &size);
		if (error == DTSS_OK)
			pg_buf_add(&o->input, op->u.lead.holder, size);
		op->u.lead.holder = (const char *)o->input.data;
		return error;
	case DTSS_STORE_COMMIT:
		return copy_commit(o);
	case DTSS_STORE_LIST:
	case DTSS_STORE_FIND:
	case DTSS_STORE_ENDED:
		return copy_query(o);
	case DTSS_STORE_LOG_APPEND:
		if (op->u.log.len > DTSS_LOG_CHUNK_MAX)
			return DTSS_E_TOO_BIG;
		pg_buf_add(&o->input, op->u.log.data, op->u.log.len);
		op->u.log.data = NULL;
		o->done.u.log = op->u.log;
		return DTSS_OK;
	case DTSS_STORE_MEMBER:
		return copy_registration(o);
	case DTSS_STORE_IMPORT:
		return copy_import(o);
	default:
		return op->type >= DTSS_STORE_LEAD && op->type <= DTSS_STORE_STREAMS ? DTSS_OK : DTSS_E_INVALID;
	}
}

int pg_op_new(const struct dtss_store_op *op, uint64_t token, struct pg_op **ret_op)
{
	struct pg_op *o = calloc(1, sizeof *o);
	int error;

	if (o == NULL)
		return DTSS_E_NOMEM;
	error = contract_import(&o->op, sizeof o->op, op, offsetof(struct dtss_store_op, epoch)) ? copy_arguments(o) :
												   DTSS_E_INVALID;
	if (error == DTSS_OK && o->input.failed)
		error = DTSS_E_NOMEM;
	if (error < 0) {
		pg_op_free(o);
		return error;
	}
	o->done.size = sizeof o->done;
	o->done.token = token;
	o->done.type = op->type;
	*ret_op = o;
	return DTSS_OK;
}

void pg_op_free(struct pg_op *o)
{
	if (o == NULL)
		return;
	pg_buf_free(&o->input);
	pg_buf_free(&o->bytes);
	pg_buf_free(&o->items);
	pg_batches_free(&o->batches);
	pg_batches_free(&o->stale);
	PQclear(o->result);
	free(o->receipt);
	free(o);
}

enum pg_lane_name pg_op_lane(uint32_t type)
{
	switch (type) {
	case DTSS_STORE_RENEW:
	case DTSS_STORE_MEMBER:
		return PG_LANE_LEASE;
	case DTSS_STORE_LOAD:
	case DTSS_STORE_FOLLOW:
		return PG_LANE_FOLLOW;
	case DTSS_STORE_LEAD:
	case DTSS_STORE_RESIGN:
	case DTSS_STORE_COMMIT:
	case DTSS_STORE_LOG_APPEND:
	case DTSS_STORE_IMPORT:
		return PG_LANE_WRITE;
	default:
		return PG_LANE_READ;
	}
}

/* The engine verifies a snapshot's checksums when it loads the records. */
int pg_op_add_records(struct pg_op *o, const void *data, size_t len)
{
	const uint8_t *p = data;
	int error = DTSS_OK;

	while (len > 0 && error == DTSS_OK) {
		struct dtss_record record = { .data = p, .len = len >= WIRE_HEADER ? wire_load32(p + 8) : 0 };

		if (record.len < WIRE_HEADER || record.len > len)
			return DTSS_E_CORRUPT;
		if (o->op.type != DTSS_STORE_LOAD)
			error = dtss_record_peek(p, record.len, &record);
		pg_buf_add(&o->items, &record, sizeof record);
		p += record.len;
		len -= record.len;
	}
	return o->items.failed ? DTSS_E_NOMEM : error;
}
