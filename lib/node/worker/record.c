/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/durable.h>
#include "node/worker/local.h"

/*
 * Steps of an attempt that a program works on in this process:
 *
 *      recall ──► book, read once ──► done, or not
 *      record ──► book, longer by one ──► all that the attempt has not stored yet: the first time also what it knew
 */

void node_book_fini(struct dtss_node *n, struct node_book *book)
{
	if (book->cap > 0)
		n->mem.release(n->mem.ctx, book->bytes, book->cap);
	memset(book, 0, sizeof *book);
}

/* Its last cap bytes are free. DTSS_E_NOMEM. */
static int book_reserve(struct dtss_node *n, struct node_book *book, size_t len)
{
	size_t cap = book->cap > 0 ? book->cap : 256;
	uint8_t *bytes;

	if (book->cap - book->len >= len)
		return 0;
	while (cap - book->len < len)
		cap *= 2;
	bytes = n->mem.alloc(n->mem.ctx, cap);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	if (book->len > 0)
		memcpy(bytes, book->bytes, book->len);
	if (book->cap > 0)
		n->mem.release(n->mem.ctx, book->bytes, book->cap);
	book->bytes = bytes;
	book->cap = cap;
	return 0;
}

/* 1: it is in the book. DTSS_E_VERSION: its record is no value, or has an unknown format. DTSS_E_CORRUPT. */
static int book_find(const struct node_book *book, const char *name, struct dtss_step *ret_step)
{
	size_t at, used;
	int rc;

	for (at = 0; at < book->len; at += used) {
		struct dtss_step_record record = { .size = sizeof record };

		rc = dtss_step_record_decode(book->bytes + at, book->len - at, &record, &used);
		if (rc < 0)
			return rc == DTSS_E_AGAIN ? DTSS_E_CORRUPT : rc;
		if (strcmp(record.name, name) != 0)
			continue;
		*ret_step = (struct dtss_step){ record.name, record.value, record.value_len };
		return record.kind == DTSS_STEP_VALUE ? 1 : DTSS_E_VERSION;
	}
	return 0;
}

/* Returns 1 if the page was full, so that another may follow. */
static int book_read_page(struct dtss_node *n, struct dtss_time now, struct node_taken *taken)
{
	struct node_book *book = &taken->book;
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_LOG_READ };
	struct node_request *r;
	int rc;

	request.u.log_read.task = taken->task;
	request.u.log_read.chunk =
		(struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS, .offset = book->len, .len = DTSS_LOG_CHUNK_MAX };
	rc = node_call(n, now, &request, &r);
	if (rc != 0)
		return rc;
	rc = book_reserve(n, book, r->answer.u.log.len);
	if (rc == 0) {
		if (r->answer.u.log.len > 0)
			memcpy(book->bytes + book->len, r->answer.u.log.data, r->answer.u.log.len);
		book->len += r->answer.u.log.len;
		book->own = r->answer.u.log.ended ? 0 : book->len;
		rc = r->answer.u.log.len == DTSS_LOG_CHUNK_MAX;
	}
	node_request_free(n, r);
	return rc;
}

static int book_read(struct dtss_node *n, struct dtss_time now, struct node_taken *taken)
{
	int rc;

	if (taken->book.is_known)
		return 0;
	taken->book.len = 0;
	rc = taken->stored || dtss_node_work_history(n, taken->fence) != DTSS_HISTORY_NONE; /* 1: there may be steps. */
	while (rc == 1)
		rc = book_read_page(n, now, taken);
	taken->book.is_known = rc == 0;
	return rc;
}

/* The attempt, with its book; or NULL and an error. */
static struct node_taken *record_of(struct dtss_node *n, struct dtss_time now, uint64_t fence, int *ret_error)
{
	struct node_taken *taken;

	node_enter(n);
	node_events_drop(n);
	taken = node_taken_find(n, fence);
	*ret_error = DTSS_E_NOT_FOUND;
	if (taken == NULL || taken->state != NODE_TAKEN_GIVEN)
		return NULL;
	*ret_error = book_read(n, now, taken);
	return *ret_error < 0 ? NULL : taken;
}

int dtss_node_recall(struct dtss_node *node, struct dtss_time now, uint64_t fence, const char *name,
		     const void **ret_value, size_t *ret_len)
{
	struct dtss_step step;
	struct node_taken *taken;
	int rc;

	DTSS_ASSERT(name != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	taken = record_of(node, now, fence, &rc);
	if (taken == NULL)
		return rc;
	rc = book_find(&taken->book, name, &step);
	if (rc == 1) {
		*ret_value = step.value;
		*ret_len = step.value_len;
	}
	return rc;
}

/* Appends to a stream of the attempt's log, and waits until the data is stored. */
static int record_append(struct dtss_node *n, struct dtss_time now, const struct node_taken *taken, uint32_t stream,
			 uint64_t offset, const void *data, size_t len)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_LOG_APPEND };

	request.u.log_append.task = taken->task;
	request.u.log_append.chunk = (struct dtss_log_chunk){
		.fence = taken->fence, .stream = stream, .offset = offset, .data = data, .len = len
	};
	return node_call(n, now, &request, NULL);
}

int dtss_node_record(struct dtss_node *node, struct dtss_time now, uint64_t fence, const char *name, const void *value,
		     size_t len)
{
	struct dtss_step step, known;
	struct node_taken *taken;
	size_t size;
	int rc;

	DTSS_ASSERT(name != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (name[0] == '\0' || strlen(name) > DTSS_NAME_LEN_MAX)
		return DTSS_E_INVALID;
	if (len > DTSS_STEP_VALUE_LEN_MAX)
		return DTSS_E_TOO_BIG;
	taken = record_of(node, now, fence, &rc);
	if (taken == NULL)
		return rc;
	rc = book_find(&taken->book, name, &known);
	if (rc != 0)
		return rc == 1 ? DTSS_E_STATE : rc;
	step.name = name;
	step.value = value;
	step.value_len = len;
	size = dtss_step_encode(&step, NULL, 0);
	if (taken->book.len + size > DTSS_STEPS_BYTES_MAX)
		return DTSS_E_TOO_BIG;
	rc = book_reserve(node, &taken->book, size);
	if (rc < 0)
		return rc;
	taken->book.len += dtss_step_encode(&step, taken->book.bytes + taken->book.len, size);
	rc = record_append(node, now, taken, DTSS_LOG_STEPS, taken->book.own, taken->book.bytes + taken->book.own,
			   taken->book.len - taken->book.own);
	taken->book.own = taken->book.len;
	taken->book.is_known = rc == 0; /* else it may have been stored: it is read again */
	return rc;
}

int dtss_node_result(struct dtss_node *node, struct dtss_time now, uint64_t fence, const void *data, size_t len)
{
	struct node_taken *taken;
	int result;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	node_enter(node);
	node_events_drop(node);
	taken = node_taken_find(node, fence);
	if (taken == NULL || taken->state != NODE_TAKEN_GIVEN)
		return DTSS_E_NOT_FOUND;
	if (taken->has_result)
		return DTSS_E_STATE;
	result = record_append(node, now, taken, DTSS_LOG_RESULT, 0, len > 0 ? data : "", len);
	taken = node_taken_find(node, fence); /* the rounds may have taken it away */
	if (taken != NULL && result == 0)
		taken->has_result = 1;
	return result;
}
