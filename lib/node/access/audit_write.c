/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "core/driver.h"
#include "node/access/audit_log.h"
#include "node/access/access.h"

/* Entries are collected while a batch is open, so that each commit writes a chunk once however many requests it holds. */
#define AUDIT_IDS_LEN 120     /* A list of task IDs that has reached this length is not extended. */
#define AUDIT_RANGE_CAP 48    /* ",FIRST-LAST" */
#define AUDIT_STORE_PARTS 16  /* A log takes at most this part of the size limit of a store. */
#define AUDIT_EVICTIONS_MAX 8 /* per written chunk, so that lowering the limit does not make one huge batch */

/* ---- the open batch ---- */

static int audit_reserve(struct dtss_node *n)
{
	struct node_audit *a = n->audit;
	size_t cap = 2 * (a->len + AUDIT_ENTRY_BYTES_MAX);
	uint8_t *grown;

	if (a->len + AUDIT_ENTRY_BYTES_MAX <= a->cap)
		return 0;
	grown = a->pending != NULL ? n->mem.realloc(n->mem.ctx, a->pending, a->cap, cap) :
				     n->mem.alloc(n->mem.ctx, cap);
	if (grown == NULL)
		return DTSS_E_NOMEM;
	a->pending = grown;
	a->cap = cap;
	return 0;
}

int audit_add(struct dtss_node *n, const struct dtss_audit_entry *entry)
{
	struct node_audit *a = n->audit;
	struct dtss_audit_entry numbered = *entry;
	struct wire_out out;

	if (audit_reserve(n) != 0)
		return DTSS_E_NOMEM;
	audit_load(n);
	numbered.id = ++a->last_id;
	out = (struct wire_out){ a->pending, a->cap, a->len };
	audit_entry_encode(&out, &numbered);
	a->open.entry = a->len;
	a->open.first = a->open.last = 0;
	a->len = out.len;
	return 0;
}

static int audit_can_extend(const struct node_audit *a, const struct dtss_audit_entry *entry)
{
	struct dtss_audit_entry last;
	struct wire_in in;

	if (a->open.last == 0)
		return 0;
	in = wire_part(a->pending + a->open.entry, a->len - a->open.entry);
	return audit_entry_decode(&in, &last) == 1 && last.log == entry->log && last.task == entry->task &&
	       strcmp(last.action, entry->action) == 0 && strcmp(last.actor, entry->actor) == 0 &&
	       strcmp(last.address, entry->address) == 0 && strcmp(last.detail, entry->detail) == 0 &&
	       strlen(last.object) < AUDIT_IDS_LEN;
}

/* The object is the last text of the last entry, and audit_reserve() has left room for a longer one. */
int audit_add_tasks(struct dtss_node *n, const struct dtss_audit_entry *entry, uint64_t first, uint64_t last)
{
	struct node_audit *a = n->audit;
	int len;

	DTSS_ASSERT(first > 0 && entry->object[0] == '\0');
	if (!audit_can_extend(a, entry)) {
		if (audit_add(n, entry) != 0)
			return DTSS_E_NOMEM;
		a->open.range = a->len - 1;
	} else if (first == a->open.last + 1) {
		first = a->open.first;
	} else {
		a->pending[a->len - 1] = ',';
		a->open.range = a->len;
	}
	DTSS_ASSERT(a->open.range + AUDIT_RANGE_CAP <= a->cap);
	len = snprintf((char *)a->pending + a->open.range, AUDIT_RANGE_CAP, "%llu", (unsigned long long)first);
	if (last > first)
		len += snprintf((char *)a->pending + a->open.range + len, AUDIT_RANGE_CAP - (size_t)len, "-%llu",
				(unsigned long long)last);
	a->len = a->open.range + (size_t)len + 1;
	a->open.first = first;
	a->open.last = last;
	return 0;
}

/* ---- chunks ---- */

/*
 * Safe to delete: the log exceeds its size limit, and the chunk is its oldest one but not its last.
 * A failure is harmless, because the next write tries again.
 */
static void audit_evict(struct dtss_node *n, struct dtss_time now, uint32_t index)
{
	struct audit_log *log = &n->audit->logs[index];
	const uint64_t share = n->store_info.bytes_max / AUDIT_STORE_PARTS, configured = n->audit->config.bytes_max;
	const uint64_t limit = share != 0 && share < configured ? share : configured;
	char name[AUDIT_NAME_CAP];

	for (int i = 0; i < AUDIT_EVICTIONS_MAX && log->bytes > limit; i++) {
		const void *data;
		size_t len = 0;

		if (log->first == log->last)
			return;
		audit_chunk_name(name, index, log->first);
		if (value_get(n->sched, name, &data, &len) == 0 && node_engine_attach(n, now, name, NULL, 0) != 0)
			return;
		log->bytes -= len;
		log->first++;
	}
}

/* Copies the log's last chunk if it has room for so many more bytes, and returns 1. Otherwise starts a new chunk. */
static int audit_continue(const struct dtss_node *n, uint32_t index, size_t more, struct wire_out *out)
{
	const struct audit_log *log = &n->audit->logs[index];
	char name[AUDIT_NAME_CAP];
	const void *data;
	size_t len;

	audit_chunk_name(name, index, log->last);
	if (!log->sealed && value_get(n->sched, name, &data, &len) == 0 && len + more <= AUDIT_CHUNK_BYTES) {
		wire_put_bytes(out, data, len);
		return 1;
	}
	wire_put8(out, AUDIT_FORMAT);
	wire_put64(out, log->newest.id);
	wire_put64(out, (uint64_t)log->newest.wall_ns);
	return 0;
}

/* Moves the next pending entries into one chunk. After an error, nothing has changed. */
static int audit_flush_chunk(struct dtss_node *n, struct dtss_time now)
{
	struct node_audit *a = n->audit;
	const uint8_t *start = a->pending + a->flushed;
	const uint32_t index = start[0];
	struct audit_log log = a->logs[index];
	struct wire_in in = wire_part(start, a->len - a->flushed);
	uint8_t chunk[AUDIT_CHUNK_HEAD + AUDIT_ENTRY_BYTES_MAX];
	struct wire_out out = { chunk, sizeof chunk, 0 };
	struct dtss_audit_entry entry;
	char name[AUDIT_NAME_CAP];
	size_t taken = 0;
	int rc;

	while (audit_entry_decode(&in, &entry) == 1 && entry.log == index) {
		const size_t end = (size_t)(in.p - start);

		if (taken > 0 && out.len + end > AUDIT_CHUNK_BYTES)
			break;
		if (taken == 0 && !audit_continue(n, index, end, &out)) {
			log.last++;
			log.bytes += out.len;
		}
		audit_mark_raise(&log.newest, &entry);
		taken = end;
	}
	wire_put_bytes(&out, start, taken);
	DTSS_ASSERT(taken > 0 && out.len <= out.cap);
	audit_chunk_name(name, index, log.last);
	rc = a->needs_event ? node_engine_put(n, now, name, chunk, out.len) : DTSS_E_FULL;
	if (rc == DTSS_E_FULL) /* A full table of values must not block the batch. */
		rc = node_engine_attach(n, now, name, chunk, out.len);
	if (rc != 0)
		return rc;
	log.first += log.first == 0;
	log.bytes += taken;
	log.sealed = 0;
	a->logs[index] = log;
	a->flushed += taken;
	a->needs_event = 0;
	audit_evict(n, now, index);
	return 0;
}

int node_audit_flush(struct dtss_node *n, struct dtss_time now)
{
	struct node_audit *a = n->audit;
	int rc = 0;

	if (a == NULL)
		return 0;
	a->open.last = 0;
	while (rc == 0 && a->flushed < a->len)
		rc = audit_flush_chunk(n, now);
	if (rc == 0)
		a->len = a->flushed = 0;
	return rc;
}
