/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/scan.h"
#include "store/contract.h"
#include "store/sqlite/sqlite.h"
#include "store/sqlite/sqlite_settings.h"

/*
 * The vtable. A write goes into the open transaction when it is submitted, straight from the caller's memory; the first
 * poll after that commits. So everything that was submitted together shares one fsync.
 *
 *      submit  COMMIT ─┐                       poll ── COMMIT (fsync) ── answers
 *      submit  LOG ────┼──► open transaction ──┘
 *      submit  LOG ────┘    of the writer      poll ── GET, LIST, LOG_READ: the reader, after the commit
 */

/* ---- operations that wait for poll ---- */

static int sqlite_op_check(const struct dtss_store_op *op)
{
	struct dtss_task_query query;

	if (op->size >= CONTRACT_OP_SIZE_FIRST && op->type == DTSS_STORE_SCAN)
		return scan_check(&op->u.scan);
	if (op->size < CONTRACT_OP_SIZE_FIRST || op->type < DTSS_STORE_LEAD || op->type > DTSS_STORE_IMPORT ||
	    op->type == DTSS_STORE_LOAD || op->type == DTSS_STORE_MEMBER || query_import(&query, op) < 0)
		return DTSS_E_INVALID;
	if (op->type == DTSS_STORE_LOG_APPEND && op->u.log.len > contract_chunk_max(&op->u.log))
		return DTSS_E_TOO_BIG;
	return DTSS_OK;
}

static struct sqlite_op *sqlite_op_new(const struct dtss_store_op *op, uint64_t token)
{
	struct dtss_task_query query;
	int asked = query_import(&query, op) > 0;
	struct sqlite_op *o = calloc(1, sizeof *o + (asked ? query_size(&query) : scan_size(op)));

	if (o == NULL)
		return NULL;
	o->token = token;
	o->type = op->type;
	if (asked) {
		o->u.query = query_copy(o + 1, &query);
	} else if (op->type == DTSS_STORE_LOG_APPEND || op->type == DTSS_STORE_LOG_READ ||
		   op->type == DTSS_STORE_STREAMS) {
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

/* ---- leadership ends with the process, so that keeping it needs no write ---- */

static int sqlite_renew(struct sqlite_store *s, uint32_t type, uint64_t epoch)
{
	struct sqlite_head *head = s->group_open ? &s->group : &s->head;

	if (s->failed)
		return s->failed;
	if (!head->leads || epoch != head->epoch)
		return DTSS_E_EPOCH;
	if (type == DTSS_STORE_RESIGN)
		s->head.leads = s->group.leads = 0;
	return DTSS_OK;
}

static int sqlite_read(struct sqlite_store *s, const struct sqlite_op *o, struct dtss_store_done *done)
{
	int error = sqlite_ready(s);

	if (error < 0)
		return error;
	switch (o->type) {
	case DTSS_STORE_GET:
		return sqlite_get(s, o->u.id, done);
	case DTSS_STORE_LIST:
	case DTSS_STORE_FIND:
	case DTSS_STORE_ENDED:
		return sqlite_find(s, o->u.query, done);
	case DTSS_STORE_SCAN:
		return sqlite_scan(s, &o->u.scan, done);
	case DTSS_STORE_SUMS:
		return sqlite_sums(s, done);
	case DTSS_STORE_LOG_READ:
		return sqlite_log_read(s, &o->u.log, done);
	case DTSS_STORE_STREAMS:
		return sqlite_streams(s, &o->u.log, done);
	case DTSS_STORE_EVENTS:
		return sqlite_events_read(s, o->u.seq, done);
	}
	return sqlite_follow(s, o->u.seq, done);
}

/* ---- the vtable ---- */

static struct sqlite_store *sqlite_of(struct dtss_store *store)
{
	return (struct sqlite_store *)store;
}

static int sqlite_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	contract_info_reset(ret_info);
	memcpy(ret_info->identity, sqlite_of(store)->identity, DTSS_IDENTITY_LEN);
	ret_info->durability = DTSS_DURABILITY_D2;
	if (ret_info->size == sizeof *ret_info)
		ret_info->reserved |= STORE_CHAINS_RESULTS;
	contract_info_bound(ret_info, sqlite_of(store)->limit.used, sqlite_of(store)->limit.bytes_max);
	return sqlite_of(store)->failed == DTSS_E_REPLACED ? DTSS_E_REPLACED : sqlite_moved_check(sqlite_of(store));
}

static int sqlite_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct sqlite_store *s = sqlite_of(store);
	struct sqlite_op *o;
	int error = sqlite_op_check(op);

	sqlite_forget(s);
	if (error < 0)
		return error;
	if (s->op_count == DTSS_STORE_OPS_MAX)
		return DTSS_E_FULL;
	o = sqlite_op_new(op, token);
	if (o == NULL)
		return DTSS_E_NOMEM;
	*s->last = o;
	s->last = &o->next;
	s->op_count++;
	if (op->type == DTSS_STORE_LEAD || op->type == DTSS_STORE_COMMIT || op->type == DTSS_STORE_LOG_APPEND ||
	    op->type == DTSS_STORE_IMPORT)
		sqlite_write(s, op, o);
	else if (op->type == DTSS_STORE_RENEW || op->type == DTSS_STORE_RESIGN)
		o->result = sqlite_renew(s, op->type, op->u.renew.epoch);
	return DTSS_OK;
}

static void sqlite_complete(struct sqlite_store *s, const struct sqlite_op *o, struct dtss_store_done *done)
{
	DTSS_ASSERT(!o->grouped);
	memset(done, 0, sizeof *done);
	done->size = sizeof *done;
	done->token = o->token;
	done->type = o->type;
	done->result = o->result;
	if (o->type == DTSS_STORE_LEAD || o->type == DTSS_STORE_IMPORT)
		done->u.epoch = o->u.epoch;
	else if (o->type == DTSS_STORE_LOG_APPEND)
		done->u.log = o->u.log;
	else if (o->type > DTSS_STORE_COMMIT)
		done->result = sqlite_read(s, o, done);
}

static int sqlite_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct sqlite_store *s = sqlite_of(store);
	struct sqlite_op *o = s->first;

	sqlite_forget(s);
	if (o == NULL) {
		sqlite_shrink_idle(s);
		return 0;
	}
	sqlite_group_commit(s);
	DTSS_ASSERT(s->op_count > 0);
	s->first = o->next;
	if (s->first == NULL)
		s->last = &s->first;
	s->op_count--;
	sqlite_complete(s, o, ret_done);
	free(o);
	return 1;
}

static int sqlite_fd(struct dtss_store *store)
{
	(void)store;
	return -1;
}

/* A transaction that nobody polled for is rolled back by closing. */
static void sqlite_close(struct dtss_store *store)
{
	struct sqlite_store *s = sqlite_of(store);
	struct sqlite_op *o;

	while ((o = s->first) != NULL) {
		s->first = o->next;
		free(o);
	}
	sqlite_forget(s);
	sqlite_disconnect(s);
	free(s->records);
	free(s->ended);
	free(s->sums);
	free(s->batches);
	free(s->known);
	free(s->index);
	free(s->encoded);
	sqlite_unlock(s);
	free(s);
}

static const struct dtss_store_ops sqlite_ops = { sizeof(struct dtss_store_ops),
						  "sqlite",
						  sqlite_info,
						  sqlite_load,
						  sqlite_submit,
						  sqlite_poll,
						  sqlite_fd,
						  sqlite_close };

/* An existing lock is tried first: looking into a file that this process has open would drop SQLite's locks on it. A new
 * one is made only next to a file that is ours, or where nothing is yet. */
static int sqlite_open_file(struct sqlite_store *s, const struct sqlite_message *message, int page_bytes)
{
	int error = sqlite_lock(s, message, 0);

	if (error == DTSS_OK && s->lock_fd < 0) {
		error = sqlite_file_check(message);
		if (error >= 0)
			error = sqlite_lock(s, message, 1);
	}
	if (error == DTSS_OK)
		error = sqlite_claim(s, message);
	if (error == DTSS_OK)
		error = sqlite_file_check(message); /* another process may have made it meanwhile */
	if (error == 1) {
		error = sqlite_beside_check_new(message);
		if (error == DTSS_OK)
			error = sqlite_file_create(message, page_bytes);
	}
	if (error == DTSS_OK) {
		sqlite_beside_protect(message);
		error = sqlite_file_settle(message);
	}
	if (error == DTSS_OK)
		error = sqlite_upgrade(message);
	if (error == DTSS_OK)
		error = sqlite_claim(s, message); /* Creating or upgrading the store has put a new file there. */
	return error == DTSS_OK ? sqlite_connect_first(s, message) : error;
}

int sqlite_store_open(struct dtss_store **ret_store, struct sqlite_message say, int page_bytes)
{
	struct sqlite_store *s = calloc(1, sizeof *s);
	int error;

	if (s == NULL)
		return sqlite_say(&say, DTSS_E_NOMEM, "cannot open the store: out of memory");
	s->base.ops = &sqlite_ops;
	s->lock_fd = -1;
	s->last = &s->first;
	s->event_bytes = DTSS_SQLITE_EVENT_BYTES_DEFAULT;
	s->known = calloc(SQLITE_KNOWN_MAX, sizeof s->known[0]);
	s->index = sqlite_index_new();
	error = s->known != NULL && s->index != NULL ?
			sqlite_file_resolve(&say, say.path, s->path) :
			sqlite_say(&say, DTSS_E_NOMEM, "cannot open the store: out of memory");
	if (error == DTSS_OK) {
		say.path = s->path;
		error = sqlite_open_file(s, &say, page_bytes);
	}
	if (error < 0) {
		sqlite_close(&s->base);
		return error;
	}
	*ret_store = &s->base;
	return DTSS_OK;
}

int dtss_sqlite_open(struct dtss_store **ret_store, const char *path, char *message, size_t message_cap)
{
	return sqlite_store_open(ret_store, (struct sqlite_message){ message, message_cap, path }, 0);
}

int dtss_sqlite_mark_retention(struct dtss_store *store, int is_configured)
{
	if (store->ops != &sqlite_ops)
		return DTSS_E_UNSUPPORTED;
	sqlite_forget(sqlite_of(store));
	return sqlite_retention_mark(sqlite_of(store), is_configured);
}

int dtss_sqlite_setting_get(struct dtss_store *store, const char *name, char *ret_value, size_t cap)
{
	if (store->ops != &sqlite_ops)
		return DTSS_E_UNSUPPORTED;
	return sqlite_setting_get(sqlite_of(store), name, ret_value, cap);
}

int dtss_sqlite_setting_set(struct dtss_store *store, const char *name, const char *value)
{
	if (store->ops != &sqlite_ops)
		return DTSS_E_UNSUPPORTED;
	sqlite_forget(sqlite_of(store));
	return sqlite_setting_set(sqlite_of(store), name, value);
}
