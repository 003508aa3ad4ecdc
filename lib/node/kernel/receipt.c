/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/wire.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * A receipt is the answer to the last submit of a client that moves tasks here from another durable place. It never
 * expires, and it is stored in the batch that holds the tasks, as the value "receipt:CLIENT":
 *
 *      the request's key ─ NUL ─ for each task: id (8 bytes), known (1 byte)
 */
#define RECEIPT_PREFIX "receipt:"
#define RECEIPT_NAME_CAP (sizeof RECEIPT_PREFIX + DTSS_NAME_LEN_MAX)
#define RECEIPT_ENTRY 9

static int receipt_is_name(const char *text)
{
	return text != NULL && text[0] != '\0' && strlen(text) <= DTSS_NAME_LEN_MAX;
}

static void receipt_name(const struct dtss_once *once, char *ret_name)
{
	memcpy(ret_name, RECEIPT_PREFIX, sizeof RECEIPT_PREFIX - 1);
	memcpy(ret_name + sizeof RECEIPT_PREFIX - 1, once->client, strlen(once->client) + 1);
}

static void receipt_answer(struct dtss_node *n, struct node_request *r, const uint8_t *entries, size_t count)
{
	dtss_task_id *ids = keep_array(&r->keep, count, sizeof *ids);
	uint8_t *known = keep_array(&r->keep, count, sizeof *known);
	size_t i;

	for (i = 0; i < count && !r->keep.failed; i++) {
		ids[i].v = wire_load64(entries + i * RECEIPT_ENTRY);
		known[i] = entries[i * RECEIPT_ENTRY + 8];
	}
	r->answer.u.submit.ids = ids;
	r->answer.u.submit.known = known;
	r->answer.u.submit.count = i;
	node_answer(n, r, 0, node_engine_seq(n));
}

int node_receipt_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	char name[RECEIPT_NAME_CAP];
	const void *data;
	size_t len, head;
	int rc;

	if (r->answer.type != DTSS_REQUEST_SUBMIT || !receipt_is_name(r->once->key) ||
	    !receipt_is_name(r->once->client)) {
		node_answer_invalid(n, r, "once",
				    "a submit request with a key and a client of 1 to 255 bytes each (for a receipt)");
		return 1;
	}
	r->begun = now;
	receipt_name(r->once, name);
	if (value_get(n->sched, name, &data, &len) != 0) {
		rc = node_engine_put(n, now, name, "", 1); /* A full table must refuse before any task is made. */
		if (rc < 0)
			node_answer_engine(n, r, rc, 0);
		return rc < 0;
	}
	head = strlen(r->once->key) + 1;
	if (len <= head || memcmp(data, r->once->key, head) != 0)
		return 0;
	receipt_answer(n, r, (const uint8_t *)data + head, (len - head) / RECEIPT_ENTRY);
	return 1;
}

/* The tasks must not be stored without their receipt, so the whole batch is given up when memory is refused. */
void node_receipt_end(struct dtss_node *n, struct node_request *r)
{
	size_t head = strlen(r->once->key) + 1, i;
	char name[RECEIPT_NAME_CAP];
	struct wire_out out = { 0 };

	out.cap = head + r->answer.u.submit.count * RECEIPT_ENTRY;
	out.buf = keep_take(&r->keep, out.cap);
	if (out.buf == NULL) {
		n->torn = 1;
		return;
	}
	wire_put_bytes(&out, r->once->key, head);
	for (i = 0; i < r->answer.u.submit.count; i++) {
		wire_put64(&out, r->answer.u.submit.ids[i].v);
		wire_put8(&out, r->answer.u.submit.known[i]);
	}
	receipt_name(r->once, name);
	if (node_engine_put(n, r->begun, name, out.buf, out.len) < 0)
		n->torn = 1;
}
