/* SPDX-License-Identifier: MIT */
#include "dtssd/lease/journal.h"

#include <stdlib.h>

/* Beyond this, a journal is unloaded after each call. That costs only time. */
#define JOURNALS_BYTES_MAX 134217728

struct journal *journal_create(size_t *all_bytes, int is_empty)
{
	struct journal *j = calloc(1, sizeof *j);

	if (!j)
		return NULL;
	j->references = 1;
	j->all_bytes = all_bytes;
	j->is_loaded = is_empty;
	return j;
}

static void journal_count_bytes(struct journal *j)
{
	*j->all_bytes -= j->bytes;
	j->bytes = name_index_bytes(&j->records) + name_index_bytes(&j->messages);
	*j->all_bytes += j->bytes;
}

void journal_unload(struct journal *j)
{
	name_index_clear(&j->records);
	name_index_clear(&j->messages);
	j->end = 0;
	j->is_loaded = 0;
	journal_count_bytes(j);
}

static void journal_limit_bytes(struct journal *j)
{
	journal_count_bytes(j);
	if (*j->all_bytes > JOURNALS_BYTES_MAX)
		journal_unload(j);
}

void journal_release(struct journal *j)
{
	if (!j || --j->references > 0)
		return;
	journal_unload(j);
	free(j);
}

/* A call may leave while it starts. This loop then starts the next one, so that a long queue needs no deep recursion. */
static void journal_dispatch(struct journal *j)
{
	if (j->is_dispatching)
		return;
	j->is_dispatching = 1;
	while (j->first && !j->first->has_started) {
		struct journal_call *call = j->first;

		call->has_started = 1;
		call->start(call);
		exchange_release(call->x);
	}
	j->is_dispatching = 0;
}

void journal_enter(struct journal *j, struct journal_call *call)
{
	call->x->asked++; /* The exchange must outlive its client until the call has started. */
	call->journal = j;
	j->references += 2; /* one for the call, and one until this function returns */
	*(j->first ? &j->last->next : &j->first) = call;
	j->last = call;
	journal_dispatch(j);
	journal_release(j);
}

void journal_leave(struct journal_call *call)
{
	struct journal *j = call->journal;

	call->journal = NULL;
	j->first = call->next;
	journal_limit_bytes(j);
	journal_dispatch(j);
	journal_release(j);
}

int journal_note(struct journal *j, const struct dtss_step_record *record, size_t len)
{
	int rc = name_index_set(&j->records, record->name, j->end);

	/* Messages of one name are received in the order of their numbers. */
	if (rc == 0 && record->verdict == DTSS_VERDICT_MESSAGE && record->message_name)
		rc = name_index_set(&j->messages, record->message_name, record->message_number);
	j->end += len;
	return rc;
}

int journal_note_bytes(struct journal *j, const void *bytes, size_t len, size_t *ret_used)
{
	struct dtss_step_record record = { .size = sizeof record };
	size_t used;

	for (*ret_used = 0; *ret_used < len; *ret_used += used) {
		int rc = dtss_step_record_decode((const char *)bytes + *ret_used, len - *ret_used, &record, &used);

		if (rc == 0)
			rc = journal_note(j, &record, used);
		if (rc != 0)
			return rc == DTSS_E_AGAIN ? 0 : rc;
	}
	return 0;
}

void journal_preload(struct journal *j, const void *bytes, size_t len)
{
	size_t used;

	if (j->is_loaded || j->first || j->end > 0)
		return;
	j->is_loaded = journal_note_bytes(j, bytes, len, &used) == 0 && used == len;
	if (!j->is_loaded)
		journal_unload(j);
	journal_limit_bytes(j);
}

int journal_is_unsettled(const struct journal *j)
{
	return j && (j->first || j->is_unsure || j->has_lost_steps);
}
