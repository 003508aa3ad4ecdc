/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/scan.h"
#include "store/contract.h"
#include "store/memory/memory.h"

int memory_op_check(const struct dtss_store_op *op)
{
	struct dtss_task_query query;

	if (op->size >= CONTRACT_OP_SIZE_FIRST && op->type == DTSS_STORE_SCAN)
		return scan_check(&op->u.scan);
	if (op->size < CONTRACT_OP_SIZE_FIRST || op->type < DTSS_STORE_LEAD || op->type > DTSS_STORE_SUMS ||
	    query_import(&query, op) < 0)
		return DTSS_E_INVALID;
	if (op->type == DTSS_STORE_LOG_APPEND && op->u.log.len > contract_chunk_max(&op->u.log))
		return DTSS_E_TOO_BIG;
	return DTSS_OK;
}

struct memory_op *memory_op_new(const struct dtss_mem *mem, const struct dtss_store_op *op, uint64_t token)
{
	struct dtss_task_query query;
	int asked = query_import(&query, op) > 0;
	size_t len = sizeof(struct memory_op) + (asked ? query_size(&query) : scan_size(op));
	struct memory_op *o = mem->alloc(mem->ctx, len);

	if (o == NULL)
		return NULL;
	memset(o, 0, sizeof *o);
	o->block_len = len;
	o->token = token;
	o->type = op->type;
	if (asked) {
		o->u.query = query_copy(o + 1, &query);
	} else if (op->type == DTSS_STORE_LOG_APPEND || op->type == DTSS_STORE_LOG_READ) {
		o->u.log = op->u.log;
	} else if (op->type == DTSS_STORE_SCAN) {
		o->u.scan = scan_copy(o + 1, op->u.scan);
	} else if (op->type == DTSS_STORE_GET) {
		o->u.id = op->u.get.id;
	} else if (op->type == DTSS_STORE_FOLLOW || op->type == DTSS_STORE_EVENTS) {
		o->u.seq = op->u.follow.seq;
	}
	return o;
}

void memory_op_free(struct memory_op *o, const struct dtss_mem *mem)
{
	mem->release(mem->ctx, o, o->block_len);
}
