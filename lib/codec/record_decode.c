/* SPDX-License-Identifier: MIT */
#include <dtss/time.h>
#include "codec/block.h"
#include "codec/parts.h"
#include "codec/record.h"
#include "base/check.h"

#define RECORD_RUN_BYTES 17 /* of each in a ONCE */
#define RECORD_FLAGS ((uint32_t)(DTSS_RECORD_DELETE | DTSS_RECORD_DONE))

static uint64_t record_get_id(struct wire_in *in)
{
	uint64_t id = wire_get64(in);

	if (id == 0 || id > DTSS_TASK_ID_MAX)
		in->failed = 1;
	return id;
}

/* Any bytes, and a NUL behind them, which is not counted: what they say is the kind's own business. */
static void record_get_name(struct wire_in *in, struct dtss_record *record)
{
	uint32_t len = wire_get32(in);
	const uint8_t *key = len <= RECORD_KEY_LEN_MAX ? wire_take(in, (size_t)len + 1) : NULL;

	if (key == NULL || key[len] != 0)
		in->failed = 1;
	record->key = key;
	record->key_len = len;
}

static void record_get_key_of(struct wire_in *in, struct dtss_record *record)
{
	uint32_t shape = record_shape(record->kind);

	if (shape == DTSS_SHAPE_TASK || shape == DTSS_SHAPE_ATTEMPT)
		record->id = record_get_id(in);
	if (shape == DTSS_SHAPE_ATTEMPT)
		record->sub = wire_in_range(in, wire_get32(in), 1, DTSS_ATTEMPTS_MAX);
	if (shape == DTSS_SHAPE_NAMED)
		record_get_name(in, record);
	if (shape == 0)
		in->failed = 1;
}

int record_enter(struct wire_in *in, const void *data, size_t len, struct dtss_record *ret_record)
{
	uint32_t kind, flags;
	int error = wire_enter(in, data, len, &kind, &flags);

	if (error < 0)
		return error;
	memset(ret_record, 0, sizeof *ret_record);
	ret_record->kind = kind;
	ret_record->flags = flags;
	ret_record->data = data;
	ret_record->len = len;
	record_get_key_of(in, ret_record);
	return in->failed || (flags & ~RECORD_FLAGS) != 0 ? wire_error(in) : DTSS_OK;
}

int record_open(struct wire_in *in, const void *data, size_t len, struct dtss_record *ret_record)
{
	return wire_whole(data, len) ? record_enter(in, data, len, ret_record) : DTSS_E_CORRUPT;
}

/* A SPEC has a second sum: that of the specification in it. */
int record_whole(const void *data, size_t len)
{
	const uint8_t *p = data;

	if (len < RECORD_SPEC_AT + WIRE_HEADER || p[4] != WIRE_FORMAT_FIRST || wire_kind(p) != DTSS_RECORD_SPEC)
		return wire_whole(p, len);
	return wire_whole_two(p, len, p + RECORD_SPEC_AT, len - RECORD_SPEC_AT);
}

int dtss_record_peek(const void *data, size_t len, struct dtss_record *ret_record)
{
	struct dtss_record record;
	struct wire_in in;
	int error = record_open(&in, data, len, &record);

	if (error < 0)
		return error;
	*ret_record = record;
	return DTSS_OK;
}

static int record_get_meta(struct wire_in *in, const struct dtss_record *record, struct dtss_meta_record *meta)
{
	size_t i;

	(void)record;
	meta->next_task = wire_get64(in);
	meta->fence = wire_get64(in);
	meta->seq = wire_get64(in);
	meta->hash = wire_get64(in);
	meta->next_worker = wire_get64(in);
	for (i = 0; i < DTSS_TASK_STATES; i++)
		meta->totals[i] = wire_get64(in);
	meta->grants = wire_get64(in);
	meta->retries = wire_get64(in);
	meta->losses = wire_get64(in);
	(void)wire_get_news(in, META_NEWS_CELL);
	return wire_close(in);
}

/* What has ended has begun, and nothing has that is not one of its indices. */
static int record_array_sound(const struct record_array *a)
{
	return a->count > 0 && a->count <= DTSS_ARRAY_INDEX_MAX + UINT64_C(1) && a->begun <= a->count &&
	       a->next <= DTSS_ARRAY_INDEX_MAX + UINT64_C(1) && a->succeeded <= a->begun && a->failed <= a->begun &&
	       a->cancelled <= a->begun && a->skipped <= a->begun &&
	       a->succeeded + a->failed + a->cancelled + a->skipped <= a->begun;
}

static int record_timeout_sound(const struct record_timeout *t)
{
	if (t->ms == 0 || t->ms > DTSS_DURATION_MS_MAX || t->granted_ms > DTSS_DURATION_MS_MAX)
		return 0;
	return t->longest_ms <= DTSS_DURATION_MS_MAX || t->longest_ms == DTSS_NEVER;
}

/* What took its place is younger than the task, and what it takes the place of is older. */
static void record_get_links(struct wire_in *in, uint64_t id, struct record_links *links)
{
	uint32_t news = wire_get_news(
		in, ((1u << RECORD_LINKS) - 1) | TASK_NEWS_FOLLOWS | TASK_NEWS_HEARD | TASK_NEWS_HELD |
			    TASK_NEWS_RELEASED | TASK_NEWS_ARRAY | TASK_NEWS_TOLERATED | TASK_NEWS_UNMET |
			    TASK_NEWS_BYPASSED | TASK_NEWS_DEBOUNCE | TASK_NEWS_REPLACED | TASK_NEWS_SNOOZES |
			    TASK_NEWS_FLOW | TASK_NEWS_PRIORITY | TASK_NEWS_TIMEOUT | TASK_NEWS_NEW_STEPS |
			    TASK_NEWS_KEEPS_ATTEMPT | TASK_NEWS_OUTPUT | TASK_NEWS_CHILDREN | TASK_NEWS_CANCELLED_WITH);
	uint64_t values[RECORD_NUMBERS] = { 0 };
	uint32_t i;

	for (i = 0; i < RECORD_LINKS; i++)
		values[i] = news >> i & 1 ? wire_get64(in) : 0;
	for (; news & TASK_NEWS_ARRAY && i < RECORD_LINKS + RECORD_ARRAY; i++)
		values[i] = wire_get64(in);
	if (news & TASK_NEWS_TOLERATED)
		values[RECORD_TOLERATED] = wire_get64(in);
	if (news & TASK_NEWS_BYPASSED)
		values[RECORD_BYPASSED] = wire_get64(in);
	for (i = RECORD_DEBOUNCE; news & TASK_NEWS_DEBOUNCE && i < RECORD_REPLACED; i++)
		values[i] = wire_get64(in);
	if (news & TASK_NEWS_REPLACED)
		values[RECORD_REPLACED] = wire_get64(in);
	if (news & TASK_NEWS_SNOOZES)
		values[RECORD_SNOOZES] = wire_get64(in);
	for (i = RECORD_FLOW; news & TASK_NEWS_FLOW && i < RECORD_PRIORITY; i++)
		values[i] = wire_get64(in);
	if (news & TASK_NEWS_PRIORITY)
		values[RECORD_PRIORITY] = wire_get64(in);
	for (i = RECORD_TIMEOUT; news & TASK_NEWS_TIMEOUT && i < RECORD_OUTPUT; i++)
		values[i] = wire_get64(in);
	for (i = RECORD_OUTPUT; news & TASK_NEWS_OUTPUT && i < RECORD_CANCELLED_WITH; i++) {
		values[i] = wire_get64(in);
		in->failed |= values[i] > UINT32_MAX;
	}
	if (news & TASK_NEWS_CANCELLED_WITH)
		values[RECORD_CANCELLED_WITH] = wire_get64(in);
	*links = record_links_of(values, news);
	if (links->debounce_at > links->debounce_by || links->debounce_by > INT64_MAX ||
	    (links->replaced_by && links->replaced_by <= id))
		in->failed = 1;
	if (links->snoozes > DTSS_SNOOZES_MAX || links->tolerated > links->array.count ||
	    links->hold == (TASK_NEWS_HELD | TASK_NEWS_RELEASED) || links->priority > INT32_MAX + RECORD_PRIORITY_BIAS)
		in->failed = 1;
	if (news & TASK_NEWS_ARRAY && !record_array_sound(&links->array))
		in->failed = 1;
	if (news & TASK_NEWS_TIMEOUT && !record_timeout_sound(&links->timeout))
		in->failed = 1;
	if ((links->successor && links->successor <= id) || links->successor > DTSS_TASK_ID_MAX ||
	    links->culprit == id || links->culprit > DTSS_TASK_ID_MAX || links->first >= id || links->bypassed >= id)
		in->failed = 1;
}

int record_task_links(const void *data, size_t len, struct record_links *ret_links)
{
	struct dtss_record record;
	struct wire_in in;
	int error = record_open(&in, data, len, &record);

	if (error < 0)
		return error;
	if (record.kind != DTSS_RECORD_TASK)
		return DTSS_E_CORRUPT;
	(void)wire_take(&in, RECORD_TASK_VALUE);
	record_get_links(&in, record.id, ret_links);
	return wire_close(&in);
}

int record_get_task(struct wire_in *in, const struct dtss_record *record, struct dtss_task_record *ret)
{
	struct record_links links;
	const uint8_t *p = wire_take(in, RECORD_TASK_VALUE);

	if (p == NULL)
		return wire_error(in);
	ret->id = record->id;
	ret->retry_of = wire_next64(&p);
	ret->state = wire_in_range(in, wire_next8(&p), DTSS_TASK_BLOCKED, DTSS_TASK_QUARANTINED);
	ret->cause = wire_in_range(in, wire_next8(&p), DTSS_CAUSE_NONE, DTSS_CAUSE_RULE);
	ret->done = wire_in_range(in, wire_next8(&p), 0, 1);
	ret->failed_count = wire_in_range(in, wire_next16(&p), 0, DTSS_ATTEMPTS_MAX);
	ret->lost_count = wire_in_range(in, wire_next16(&p), 0, DTSS_ATTEMPTS_MAX);
	ret->free_count = wire_in_range(in, wire_next16(&p), 0, DTSS_ATTEMPTS_MAX);
	ret->attempt_count = wire_in_range(in, wire_next16(&p), 0, DTSS_ATTEMPTS_MAX);
	ret->created_ns = (int64_t)wire_next64(&p);
	ret->started_ns = (int64_t)wire_next64(&p);
	ret->finished_ns = (int64_t)wire_next64(&p);
	ret->due_since_ns = (int64_t)wire_next64(&p);
	ret->due_wait_ns = wire_next64(&p);
	record_get_links(in, record->id, &links);
	return wire_close(in);
}

int record_get_attempt(struct wire_in *in, const struct dtss_record *record, struct dtss_attempt_record *ret)
{
	struct dtss_attempt_view *view = &ret->view;

	ret->id = record->id;
	view->attempt = record->sub;
	view->state = wire_in_range(in, wire_get8(in), DTSS_ATTEMPT_LEASED, DTSS_ATTEMPT_ENDED);
	view->fence = wire_get64(in);
	ret->worker_number = wire_get64(in);
	view->incarnation = wire_get64(in);
	view->granted_ns = (int64_t)wire_get64(in);
	view->started_ns = (int64_t)wire_get64(in);
	view->ended_ns = (int64_t)wire_get64(in);
	view->worker = wire_get_string(in, DTSS_NAME_LEN_MAX);
	parts_get_outcome(in, &view->outcome);
	if (wire_get_news(in, ATTEMPT_NEWS_LEASE) & ATTEMPT_NEWS_LEASE) {
		const uint64_t lease_ms = wire_get64(in);

		in->failed |= lease_ms == 0 || lease_ms > DTSS_DURATION_MS_MAX;
	}
	return wire_close(in);
}

int record_get_spec(struct wire_in *in, const struct dtss_record *record, struct dtss_spec_record *ret)
{
	size_t len = in->left >= WIRE_HEADER ? wire_load32(in->p + 8) : 0; /* it knows its length */
	const void *data = wire_take(in, len);

	if (len < WIRE_HEADER || len > DTSS_SPEC_BYTES_MAX)
		in->failed = 1;
	ret->id = record->id;
	ret->data = data;
	ret->len = len;
	return wire_close(in);
}

/* Its name is queue NUL key. */
static int record_get_key(struct wire_in *in, const struct dtss_record *record, struct dtss_key_record *key)
{
	const char *nul = memchr(record->key, 0, record->key_len);

	if (nul == NULL || nul + 1 + strlen(nul + 1) != (const char *)record->key + record->key_len)
		return wire_error(in);
	key->queue = record->key;
	key->key = nul + 1;
	key->id = record_get_id(in);
	key->spec_hash = wire_get64(in);
	key->finished_ns = (int64_t)wire_get64(in);
	return wire_close(in);
}

/* What stands in front of the arrays; the counts are believed when so many can still follow. */
static int record_get_worker(struct wire_in *in, const struct dtss_record *record, struct dtss_worker_record *worker)
{
	struct dtss_worker_view *view = &worker->view;

	if (memchr(record->key, 0, record->key_len) != NULL)
		in->failed = 1;
	view->name = record->key;
	view->number = wire_get64(in);
	view->incarnation = wire_get64(in);
	view->kind = wire_in_range(in, wire_get8(in), DTSS_WORKER_AGENT, DTSS_WORKER_PLACEMENT);
	view->status = wire_in_range(in, wire_get8(in), DTSS_WORKER_ONLINE, DTSS_WORKER_OFFLINE);
	view->draining = wire_in_range(in, wire_get8(in), 0, 1);
	view->cordoned = wire_in_range(in, wire_get8(in), 0, 1);
	view->max_tasks = wire_get16(in);
	view->tag_count = wire_in_range(in, wire_get16(in), 0, DTSS_WORKER_TAGS_MAX);
	view->resource_count = wire_in_range(in, wire_get16(in), 0, DTSS_RESOURCES_MAX);
	view->address = wire_get_optional(in, DTSS_ADDRESS_LEN_MAX);
	return in->failed ? wire_error(in) : DTSS_OK;
}

static int record_get_worker_arrays(struct wire_in *in, struct block *b, struct dtss_worker_view *view)
{
	const char **tags = block_take(b, view->tag_count, sizeof *tags);
	struct dtss_resource *resources = block_take(b, view->resource_count, sizeof *resources);

	parts_get_strings(in, tags, view->tag_count, DTSS_TAG_LEN_MAX);
	parts_get_resources(in, resources, view->resource_count, DTSS_NAME_LEN_MAX);
	view->tags = tags;
	view->resources = resources;
	return wire_close(in);
}

/* As of a worker; what the runs say is the engine's to look at. */
static int record_get_once(struct wire_in *in, const struct dtss_record *record, struct dtss_once_record *once)
{
	if (memchr(record->key, 0, record->key_len) != NULL)
		in->failed = 1;
	once->key = record->key;
	once->client = wire_get_string(in, DTSS_NAME_LEN_MAX);
	once->hash = wire_get64(in);
	once->seq = wire_get64(in);
	once->done_ns = (int64_t)wire_get64(in);
	once->run_count = wire_get_count(in, DTSS_ONCE_PARTS_MAX, RECORD_RUN_BYTES);
	return in->failed ? wire_error(in) : DTSS_OK;
}

static int record_get_once_runs(struct wire_in *in, struct block *b, struct dtss_once_record *once)
{
	struct dtss_once_run *runs = block_take(b, once->run_count, sizeof *runs);
	size_t i;

	for (i = 0; i < once->run_count; i++) {
		runs[i].id = wire_get64(in);
		runs[i].part = wire_get32(in);
		runs[i].count = wire_get32(in);
		runs[i].flag = wire_get8(in);
	}
	once->runs = runs;
	return wire_close(in);
}

static int record_get_absence(struct wire_in *in, const struct dtss_record *record, struct dtss_absence_record *absence)
{
	in->failed |= strcmp(record->key, RECORD_ABSENCE_KEY) != 0;
	absence->wait_ms = wire_get64(in);
	absence->orphan_ms = wire_get64(in);
	absence->door = wire_get64(in);
	return wire_close(in);
}

static int record_get_value(struct wire_in *in, const struct dtss_record *record, struct dtss_value_record *value)
{
	if (memchr(record->key, 0, record->key_len) != NULL || record->key_len > DTSS_VALUE_NAME_LEN_MAX)
		in->failed = 1;
	value->name = record->key;
	value->len = wire_get_count(in, DTSS_VALUE_BYTES_MAX, 1);
	value->data = wire_get_bytes(in, value->len);
	(void)wire_get_news(in, record_value_news(value->name));
	return wire_close(in);
}

static int record_get_archive(struct wire_in *in, const struct dtss_record *record, struct dtss_archive_record *archive)
{
	struct dtss_value_record value;
	const int error = record_get_value(in, record, &value);

	*archive = (struct dtss_archive_record){ value.name, value.data, value.len };
	return error;
}

/* The value of all kinds, into body; the arrays of a WORKER and a ONCE are left in the input. */
static int record_get_body(struct wire_in *in, const struct dtss_record *record, struct dtss_record_body *body)
{
	body->kind = record->kind;
	body->flags = record->flags;
	switch (record->kind) {
#define RECORD_GET(kind, value, name, shape)                                                                           \
	case kind:                                                                                                     \
		return record_get_##name(in, record, &body->u.name);
		DTSS_RECORD_MAP(RECORD_GET)
#undef RECORD_GET
	}
	return wire_error(in);
}

static void record_block(struct block *b, const struct dtss_record_body *body)
{
	const struct dtss_worker_view *view = &body->u.worker.view;

	block_init(b);
	block_add(b, 1, sizeof *body);
	if (body->kind == DTSS_RECORD_WORKER) {
		block_add(b, view->tag_count, sizeof view->tags[0]);
		block_add(b, view->resource_count, sizeof view->resources[0]);
	}
	if (body->kind == DTSS_RECORD_ONCE)
		block_add(b, body->u.once.run_count, sizeof body->u.once.runs[0]);
}

static int record_get_arrays(struct wire_in *in, struct block *b, struct dtss_record_body *body)
{
	switch (body->kind) {
	case DTSS_RECORD_WORKER:
		return record_get_worker_arrays(in, b, &body->u.worker.view);
	case DTSS_RECORD_ONCE:
		return record_get_once_runs(in, b, &body->u.once);
	default:
		return DTSS_OK;
	}
}

int dtss_record_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_record_body **ret_body)
{
	struct dtss_record_body fixed, *body;
	struct dtss_record record;
	struct wire_in in;
	struct block b;
	int error = record_open(&in, data, len, &record);

	if (error < 0)
		return error;
	memset(&fixed, 0, sizeof fixed);
	error = record_get_body(&in, &record, &fixed);
	if (error < 0)
		return error;
	record_block(&b, &fixed);
	error = block_alloc(&b, mem);
	if (error < 0)
		return error;
	body = block_take(&b, 1, sizeof *body);
	*body = fixed;
	if (record_get_arrays(&in, &b, body) < 0) {
		block_free(body, mem);
		return wire_error(&in);
	}
	*ret_body = body;
	return DTSS_OK;
}

void dtss_record_free(struct dtss_record_body *body, const struct dtss_mem *mem)
{
	block_free(body, mem);
}
