/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/sqlite/sqlite.h"

/* The operations that only a copy of a whole store needs: STREAMS and IMPORT. */

/* Output in the table gone belongs to removed tasks. */
#define STREAMS_SQL                                                                                                    \
	"SELECT fence, stream, sum(length(data)) FROM log WHERE (fence, stream) > (?1, ?2)"                            \
	" AND fence NOT IN (SELECT fence FROM gone) GROUP BY fence, stream ORDER BY fence, stream"

int sqlite_streams(struct sqlite_store *s, const struct dtss_log_chunk *after, struct dtss_store_done *done)
{
	struct dtss_log_chunk *streams = sqlite_bytes(s, DTSS_LIST_MAX * sizeof *streams);
	sqlite3_stmt *st = NULL;
	size_t count = 0;
	int rc = streams != NULL ? sqlite3_prepare_v2(s->reader, STREAMS_SQL, -1, &st, NULL) : SQLITE_NOMEM;

	if (rc == SQLITE_OK) /* The fences of inputs are negative in the table. */
		rc = sqlite3_bind_int64(st, 1, after->stream == 0 ? INT64_MIN : (sqlite3_int64)after->fence);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 2, after->stream);
	if (rc == SQLITE_OK)
		rc = sqlite3_step(st);
	for (; rc == SQLITE_ROW && count < DTSS_LIST_MAX; count++) {
		memset(&streams[count], 0, sizeof streams[count]);
		streams[count].fence = (uint64_t)sqlite3_column_int64(st, 0);
		streams[count].stream = (uint32_t)sqlite3_column_int64(st, 1);
		streams[count].len = (size_t)sqlite3_column_int64(st, 2);
		rc = sqlite3_step(st);
	}
	(void)sqlite3_finalize(st); /* It repeats the result of the last step. */
	done->u.streams.streams = streams;
	done->u.streams.count = count;
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? DTSS_OK : sqlite_fail(s, s->reader, rc);
}

static int import_begin(struct sqlite_store *s, struct sqlite_op *o)
{
	if (s->group.epoch > 0 || s->group.seq > 0) {
		o->result = DTSS_E_CONFLICT;
		return SQLITE_OK;
	}
	s->event_bytes = UINT64_MAX / 2; /* The next leader applies its own limit. */
	s->group.leads = 1;
	o->u.epoch = ++s->group.epoch;
	return sqlite_epoch_put(s, 0);
}

/* Safe to delete: import_begin() accepts only an unused store, so these are the placeholders of the copy itself. */
static int import_head(struct sqlite_store *s, const struct dtss_import *import)
{
	int rc = sqlite3_exec(s->writer, "DELETE FROM event; DELETE FROM batch", NULL, NULL, NULL);

	memset(&s->group.events, 0, sizeof s->group.events);
	memset(&s->group.batches, 0, sizeof s->group.batches);
	s->group.seq = import->seq;
	s->group.hash = import->hash;
	s->group.hash_known = 1;
	return rc == SQLITE_OK ? sqlite_number_put(s, "seq", import->seq) : rc;
}

static int import_end(struct sqlite_store *s, const struct dtss_import *import)
{
	const uint64_t previous = s->group.epoch;
	int rc = sqlite_identity_put(s, import->identity);

	s->group.leads = 0;
	if (s->group.epoch < import->epoch)
		s->group.epoch = import->epoch;
	if (rc == SQLITE_OK && (import->flags & DTSS_SUMS_KEPT))
		rc = sqlite_retention_keep_all(s);
	return rc == SQLITE_OK ? sqlite_epoch_put(s, previous) : rc;
}

int sqlite_import(struct sqlite_store *s, const struct dtss_store_op *op, struct sqlite_op *o)
{
	const struct dtss_import *import = op->u.import;

	if (op->size < offsetof(struct dtss_store_op, flags) || import == NULL || import->size < sizeof *import ||
	    import->step < DTSS_IMPORT_BEGIN || import->step > DTSS_IMPORT_END)
		o->result = DTSS_E_INVALID;
	else if (import->step == DTSS_IMPORT_BEGIN)
		return import_begin(s, o);
	else if (!s->group.leads || op->epoch != s->group.epoch)
		o->result = DTSS_E_EPOCH;
	else
		return import->step == DTSS_IMPORT_HEAD ? import_head(s, import) : import_end(s, import);
	return SQLITE_OK;
}
