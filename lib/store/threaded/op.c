/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/scan.h"
#include "codec/wire.h"
#include "store/contract.h"
#include "store/threaded/lanes.h"

/* An operation's arguments are only borrowed, so submit copies them. */

/* Copies a structure that starts with its size. Returns 0 if src is too short, or is newer and sets an unknown field. */
static int import_struct(void *dst, size_t dst_size, const void *src, size_t min_size)
{
	size_t size, i;

	if (src == NULL)
		return 0;
	memcpy(&size, src, sizeof size);
	for (i = dst_size; i < size; i++)
		if (((const unsigned char *)src)[i] != 0)
			return 0;
	memset(dst, 0, dst_size);
	memcpy(dst, src, size < dst_size ? size : dst_size);
	memcpy(dst, &dst_size, sizeof dst_size);
	return size >= min_size;
}

/* Replaces a borrowed text by a copy. NULL counts as empty. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
static int copy_text(struct lane_op *o, const char **text, size_t min, size_t max)
{
	size_t len = *text != NULL ? strlen(*text) : 0;

	if (len < min || len > max)
		return len < min ? DTSS_E_INVALID : DTSS_E_TOO_BIG;
	*text = keep_string(&o->keep, *text);
	return DTSS_OK;
}

static int copy_commit(struct lane_op *o)
{
	struct dtss_batch batch;

	if (!import_struct(&batch, sizeof batch, o->op.u.commit, offsetof(struct dtss_batch, actors)) ||
	    batch.first_seq > batch.last_seq)
		return DTSS_E_INVALID;
	o->op.u.commit = keep_bytes(&o->keep, &batch, sizeof batch);
	return DTSS_OK;
}

static int copy_query(struct lane_op *o)
{
	struct dtss_task_query query;
	void *room;

	if (query_import(&query, &o->op) < 0)
		return DTSS_E_INVALID;
	room = keep_take(&o->keep, query_size(&query));
	o->op.u.find = room != NULL ? query_copy(room, &query) : NULL;
	return DTSS_OK;
}

static int copy_scan(struct lane_op *o)
{
	struct dtss_scan *scan = &o->op.u.scan;
	const int error = scan_check(scan);

	if (error < 0)
		return error;
	scan->from = keep_string(&o->keep, scan->from);
	scan->to = keep_string(&o->keep, scan->to);
	return DTSS_OK;
}

static int copy_member(struct lane_op *o, struct dtss_registration *r)
{
	struct dtss_member member = *r->member;
	int error = copy_text(o, &member.holder, 1, DTSS_NAME_LEN_MAX);

	if (member.url == NULL)
		member.url = "";
	if (error == DTSS_OK)
		error = copy_text(o, &member.url, 0, DTSS_MEMBER_URL_MAX);
	r->member = keep_bytes(&o->keep, &member, sizeof member);
	return error;
}

static int copy_registration(struct lane_op *o)
{
	struct dtss_registration r;
	struct dtss_setting *settings;
	int error;

	if (!import_struct(&r, sizeof r, o->op.u.registration, sizeof r))
		return DTSS_E_INVALID;
	if (r.setting_count > DTSS_SETTINGS_MAX)
		return DTSS_E_TOO_BIG;
	if (r.setting_count > 0 && r.settings == NULL)
		return DTSS_E_INVALID;
	error = r.member != NULL ? copy_member(o, &r) : DTSS_OK;
	r.settings = settings = keep_bytes(&o->keep, r.settings, r.setting_count * sizeof *settings);
	for (size_t i = 0; settings != NULL && i < r.setting_count && error == DTSS_OK; i++) {
		error = copy_text(o, &settings[i].name, 1, DTSS_NAME_LEN_MAX);
		if (error == DTSS_OK)
			error = copy_text(o, &settings[i].value, 0, DTSS_SETTING_LEN_MAX);
	}
	o->op.u.registration = keep_bytes(&o->keep, &r, sizeof r);
	return error;
}

static int copy_import(struct lane_op *o)
{
	struct dtss_import step;

	if (!import_struct(&step, sizeof step, o->op.u.import, sizeof step) || step.step < DTSS_IMPORT_BEGIN ||
	    step.step > DTSS_IMPORT_END)
		return DTSS_E_INVALID;
	o->op.u.import = keep_bytes(&o->keep, &step, sizeof step);
	return DTSS_OK;
}

static int copy_arguments(struct lane_op *o)
{
	switch (o->op.type) {
	case DTSS_STORE_LEAD:
		return copy_text(o, &o->op.u.lead.holder, 1, DTSS_NAME_LEN_MAX);
	case DTSS_STORE_COMMIT:
		return copy_commit(o);
	case DTSS_STORE_LIST:
	case DTSS_STORE_FIND:
	case DTSS_STORE_ENDED:
		return copy_query(o);
	case DTSS_STORE_LOG_APPEND:
		return o->op.u.log.len > contract_chunk_max(&o->op.u.log) ? DTSS_E_TOO_BIG : DTSS_OK;
	case DTSS_STORE_SCAN:
		return copy_scan(o);
	case DTSS_STORE_MEMBER:
		return copy_registration(o);
	case DTSS_STORE_IMPORT:
		return copy_import(o);
	default:
		return o->op.type >= DTSS_STORE_LEAD && o->op.type <= DTSS_STORE_STREAMS ? DTSS_OK : DTSS_E_INVALID;
	}
}

int lane_op_new(const struct lane_store *s, const struct dtss_store_op *op, uint64_t token, struct lane_op **ret_op)
{
	struct lane_op *o = calloc(1, s->backend->op_size);
	int error;

	if (o == NULL)
		return DTSS_E_NOMEM;
	error = import_struct(&o->op, sizeof o->op, op, CONTRACT_OP_SIZE_FIRST) ? copy_arguments(o) : DTSS_E_INVALID;
	if (error == DTSS_OK)
		error = o->keep.failed ? DTSS_E_NOMEM : s->backend->prepare(o);
	if (error == DTSS_OK && o->input.failed)
		error = DTSS_E_NOMEM;
	if (error < 0) {
		lane_op_free(s, o);
		return error;
	}
	o->done.size = sizeof o->done;
	o->done.token = token;
	o->done.type = op->type;
	if (op->type == DTSS_STORE_LOG_APPEND) {
		o->op.u.log.data = NULL;
		o->done.u.log = o->op.u.log;
	}
	*ret_op = o;
	return DTSS_OK;
}

void lane_op_free(const struct lane_store *s, struct lane_op *o)
{
	if (o == NULL)
		return;
	if (s->backend->op_fini != NULL)
		s->backend->op_fini(o);
	dtss_batch_free(o->batch, dtss_mem_libc());
	keep_fini(&o->keep);
	buffer_free(&o->input);
	buffer_free(&o->bytes);
	buffer_free(&o->items);
	free(o);
}

void lane_queue_free(const struct lane_store *s, struct lane_queue *queue)
{
	for (struct lane_op *next; queue->first != NULL; queue->first = next) {
		next = queue->first->next;
		lane_op_free(s, queue->first);
	}
}

int lane_op_writes(const struct lane_op *o)
{
	return o->op.type == DTSS_STORE_LEAD || o->op.type == DTSS_STORE_RESIGN || o->op.type == DTSS_STORE_COMMIT ||
	       o->op.type == DTSS_STORE_LOG_APPEND || o->op.type == DTSS_STORE_IMPORT;
}

/* The engine verifies a snapshot's checksums when it loads the records. */
int lane_op_add_records(struct lane_op *o, const void *data, size_t len)
{
	const uint8_t *p = data;
	int error = DTSS_OK;

	while (len > 0 && error == DTSS_OK) {
		struct dtss_record record = { .data = p, .len = len >= WIRE_HEADER ? wire_load32(p + 8) : 0 };

		if (record.len < WIRE_HEADER || record.len > len)
			return DTSS_E_CORRUPT;
		if (o->op.type != DTSS_STORE_LOAD)
			error = dtss_record_peek(p, record.len, &record);
		buffer_add(&o->items, &record, sizeof record);
		p += record.len;
		len -= record.len;
	}
	return o->items.failed ? DTSS_E_NOMEM : error;
}
