/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "base/map.h"
#include "base/units.h"
#include "runtime/impl.h"

/* The step records of one attempt. It uses plain requests, so it works in any process that knows the fencing token. */

#define JOURNAL_AGAIN_MS 250 /* between two tries of a request during an outage */

struct journal_entry {
	struct dtss_step_record record; /* It points into bytes. */
	const uint8_t *bytes;
	size_t len;
};

/* Records that were read or added together. */
struct journal_block {
	struct journal_block *next;
	uint8_t *bytes;
	size_t count;
	struct journal_entry entries[];
};

struct hub_journal {
	struct hub *hub;
	uint64_t task, fence;
	struct journal_block *blocks;
	struct journal_entry **entries; /* in the order of the stream */
	size_t count, cap;
	struct map by_name;
	size_t len;    /* of all records */
	size_t stored; /* The attempt's stream has this many of the entries, ... */
	size_t offset; /* ... which have this many bytes. */
	int is_unsure; /* 1: an append may or may not have been stored, so the offset is unknown */
};

struct journal_bytes {
	uint8_t *data;
	size_t len;
	int error;
};

/* ---- requests ---- */

/* A hub that has never had slots belongs to a worker's child process, which is stopped by a signal instead. */
static int journal_is_wanted(const struct hub_journal *journal)
{
	struct hub *h = journal->hub;
	int is_wanted;

	if (hub_enter(h) < 0)
		return 0;
	is_wanted = !h->works || (h->slots > 0 && dtss_node_stopping(h->node, journal->fence) == 0);
	pthread_mutex_unlock(&h->lock);
	return is_wanted;
}

static int journal_may_repeat(const struct hub_ask *ask, int error)
{
	if (ask->request.type == DTSS_REQUEST_LOG_READ)
		return error == DTSS_E_NOT_LEADER || error == DTSS_E_UNKNOWN;
	return dtss_error_is_outage(error) || error == DTSS_E_FULL;
}

/*
 * The job may have done hours of work, so a request waits for an outage to end for as long as the attempt may run. Repeating
 * it is harmless. If it gives up after a try whose outcome is unknown, the result is DTSS_E_UNKNOWN.
 */
static int journal_ask(const struct hub_journal *journal, struct hub_ask *ask, uint32_t type)
{
	const uint64_t give_up_ns = dtss_now().mono_ns + DTSS_OUTAGE_MS_MAX * NS_PER_MS;

	for (int is_unknown = 0;;) {
		const int rc = hub_ask(journal->hub, ask, type);

		is_unknown |= rc == DTSS_E_UNKNOWN;
		if (!journal_may_repeat(ask, rc))
			return rc;
		if (dtss_now().mono_ns >= give_up_ns || !journal_is_wanted(journal))
			return is_unknown ? DTSS_E_UNKNOWN : rc;
		(void)poll(NULL, 0, JOURNAL_AGAIN_MS);
	}
}

static void journal_bytes_add(struct journal_bytes *bytes, const void *data, size_t len)
{
	uint8_t *grown = len > 0 ? realloc(bytes->data, bytes->len + len) : NULL;

	if (grown != NULL) {
		memcpy(grown + bytes->len, data, len);
		bytes->data = grown;
		bytes->len += len;
	} else if (len > 0) {
		bytes->error = DTSS_E_NOMEM;
	}
}

/* ---- the records in memory ---- */

static uint64_t journal_hash(const char *name)
{
	return hash_bytes(0, 0, name, strlen(name));
}

static int journal_has_name(const void *item, const void *name)
{
	const struct journal_entry *entry = item;

	return strcmp(entry->record.name, name) == 0;
}

/* Returns the number of records in the bytes, or an error. It also decodes them into entries, unless that is NULL. */
static int journal_decode(const uint8_t *bytes, size_t len, struct journal_entry *entries)
{
	int count = 0;

	for (size_t at = 0; at < len; count++) {
		struct journal_entry entry = { .record.size = sizeof entry.record, .bytes = bytes + at };
		const int rc = dtss_step_record_decode(entry.bytes, len - at, &entry.record, &entry.len);

		if (rc < 0)
			return rc == DTSS_E_AGAIN ? DTSS_E_CORRUPT : rc;
		if (entries != NULL)
			entries[count] = entry;
		at += entry.len;
	}
	return count;
}

static int journal_reserve(struct hub_journal *journal, size_t extra)
{
	if (journal->count + extra > journal->cap) {
		const size_t cap = 2 * (journal->count + extra);
		struct journal_entry **grown = realloc((void *)journal->entries, cap * sizeof(struct journal_entry *));

		if (grown == NULL)
			return DTSS_E_NOMEM;
		journal->entries = grown;
		journal->cap = cap;
	}
	return map_reserve(&journal->by_name, dtss_mem_libc(), extra);
}

/* Makes the records in the bytes the newest block. It takes ownership of the bytes, also if it fails. */
static int journal_push(struct hub_journal *journal, uint8_t *bytes, size_t len)
{
	const int count = journal_decode(bytes, len, NULL);
	struct journal_block *block = NULL;

	if (count >= 0 && journal_reserve(journal, (size_t)count) == 0)
		block = malloc(sizeof *block + (size_t)count * sizeof block->entries[0]);
	if (block == NULL) {
		free(bytes);
		return count < 0 ? count : DTSS_E_NOMEM;
	}
	block->next = journal->blocks;
	block->bytes = bytes;
	block->count = (size_t)count;
	journal->blocks = block;
	(void)journal_decode(bytes, len, block->entries);
	for (size_t i = 0; i < block->count; i++) {
		struct journal_entry *entry = &block->entries[i];

		journal->entries[journal->count++] = entry;
		map_insert(&journal->by_name, journal_hash(entry->record.name), entry);
	}
	journal->len += len;
	return 0;
}

/* Removes the newest block. */
static void journal_pop(struct hub_journal *journal)
{
	struct journal_block *block = journal->blocks;

	for (size_t i = 0; i < block->count; i++) {
		map_remove(&journal->by_name, journal_hash(block->entries[i].record.name), &block->entries[i]);
		journal->len -= block->entries[i].len;
	}
	journal->count -= block->count;
	journal->blocks = block->next;
	free(block->bytes);
	free(block);
}

size_t hub_journal_count(const struct hub_journal *journal)
{
	return journal->count;
}

const struct dtss_step_record *hub_journal_at(const struct hub_journal *journal, size_t index)
{
	return &journal->entries[index]->record;
}

const struct dtss_step_record *hub_journal_find(const struct hub_journal *journal, const char *name)
{
	const struct journal_entry *entry = map_find(&journal->by_name, journal_hash(name), journal_has_name, name);

	return entry != NULL ? &entry->record : NULL;
}

/* ---- reading ---- */

static void journal_keep_page(struct hub_ask *ask, const struct dtss_answer *answer)
{
	journal_bytes_add(ask->out, answer->u.log.data, answer->u.log.len);
}

static int journal_read(struct hub_journal *journal)
{
	struct journal_bytes bytes = { 0 };
	struct hub_ask ask = { .keep = journal_keep_page, .out = &bytes };
	struct dtss_log_chunk *page = &ask.request.u.log_read.chunk;
	int rc;

	ask.request.u.log_read.task.v = journal->task;
	page->stream = DTSS_LOG_STEPS;
	page->len = DTSS_LOG_CHUNK_MAX;
	do {
		page->offset = bytes.len;
		rc = journal_ask(journal, &ask, DTSS_REQUEST_LOG_READ);
	} while (rc == 0 && bytes.len - page->offset == page->len);
	if (rc == 0 && bytes.error == 0)
		return journal_push(journal, bytes.data, bytes.len);
	free(bytes.data);
	return rc < 0 ? rc : bytes.error;
}

int hub_journal_open(struct hub *hub, uint64_t task, uint64_t fence, uint32_t history, struct hub_journal **ret_journal)
{
	struct hub_journal *journal = malloc(sizeof *journal);
	int rc = 0;

	if (journal == NULL)
		return DTSS_E_NOMEM;
	*journal = (struct hub_journal){ .hub = hub, .task = task, .fence = fence };
	if (history != DTSS_HISTORY_NONE)
		rc = journal_read(journal);
	if (rc < 0) {
		hub_journal_close(journal);
		return rc;
	}
	if (history >= DTSS_HISTORY_CONTINUED) {
		journal->stored = journal->count;
		journal->offset = journal->len;
	}
	*ret_journal = journal;
	return 0;
}

void hub_journal_close(struct hub_journal *journal)
{
	if (journal == NULL)
		return;
	for (struct journal_block *block = journal->blocks, *next; block != NULL; block = next) {
		next = block->next;
		free(block->bytes);
		free(block);
	}
	map_fini(&journal->by_name, dtss_mem_libc());
	free((void *)journal->entries);
	free(journal);
}

/* ---- appending ---- */

/* Appends as many of the unstored records as one request can carry. */
static int journal_append(struct hub_journal *journal)
{
	struct hub_ask ask = { .request.u.log_append.task.v = journal->task };
	struct dtss_log_chunk *chunk = &ask.request.u.log_append.chunk;
	size_t end = journal->stored + 1, len = journal->entries[journal->stored]->len;
	uint8_t *bytes;
	int rc;

	while (end < journal->count && len + journal->entries[end]->len <= DTSS_STEPS_CHUNK_MAX)
		len += journal->entries[end++]->len;
	bytes = malloc(len);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	*chunk = (struct dtss_log_chunk){
		.fence = journal->fence, .stream = DTSS_LOG_STEPS, .offset = journal->offset, .data = bytes
	};
	for (size_t i = journal->stored; i < end; i++) {
		memcpy(bytes + chunk->len, journal->entries[i]->bytes, journal->entries[i]->len);
		chunk->len += journal->entries[i]->len;
	}
	rc = journal_ask(journal, &ask, DTSS_REQUEST_LOG_APPEND);
	free(bytes);
	if (rc == 0) {
		journal->stored = end;
		journal->offset += len;
	}
	/* The records that were read have been removed since. The job is not at fault, and its next attempt reads again. */
	return rc == DTSS_E_OFFSET ? DTSS_E_UNKNOWN : rc;
}

static int journal_check(const struct hub_journal *journal, const struct dtss_step_record *record)
{
	const char *const texts[] = { record->name, record->message_name, record->error_type };

	if (record->name == NULL || record->name[0] == '\0' || record->kind >= DTSS_STEP_KINDS)
		return DTSS_E_INVALID;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
		if (texts[i] != NULL && strlen(texts[i]) > DTSS_NAME_LEN_MAX)
			return DTSS_E_INVALID;
	if (record->value_len > DTSS_JOB_STEP_LEN_MAX || record->job_count > DTSS_SUBMIT_MANY_MAX)
		return DTSS_E_TOO_BIG;
	return hub_journal_find(journal, record->name) != NULL ? DTSS_E_STATE : 0;
}

static int journal_encode(struct hub_journal *journal, const struct dtss_step_record *records, size_t count)
{
	size_t len = 0, at = 0;
	uint8_t *bytes;

	for (size_t i = 0; i < count; i++) {
		const int rc = journal_check(journal, &records[i]);

		if (rc < 0)
			return rc;
		len += dtss_step_record_encode(&records[i], NULL, 0);
		if (journal->len + len > DTSS_JOB_STEPS_BYTES_MAX)
			return DTSS_E_TOO_BIG;
	}
	bytes = malloc(len);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++)
		at += dtss_step_record_encode(&records[i], bytes + at, len - at);
	return journal_push(journal, bytes, len);
}

/* Unless the attempt continues a stream, its first append repeats the earlier records, because readers use only one stream. */
int hub_journal_add(struct hub_journal *journal, const struct dtss_step_record *records, size_t count)
{
	const size_t earlier = journal->count;
	int rc;

	if (journal->is_unsure)
		return DTSS_E_UNKNOWN;
	if (count == 0)
		return 0;
	rc = journal_encode(journal, records, count);
	if (rc < 0)
		return rc;
	while (rc == 0 && journal->stored < journal->count)
		rc = journal_append(journal);
	if (rc < 0) {
		journal->is_unsure = rc == DTSS_E_UNKNOWN || journal->stored > earlier;
		journal_pop(journal);
	}
	return rc;
}

/* ---- waits ---- */

struct journal_verdict {
	struct dtss_step_record record;
	struct journal_bytes value;
	int64_t over_ns;
};

static void journal_keep_verdict(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct journal_verdict *verdict = ask->out;

	verdict->record.verdict = answer->u.wait->verdict;
	verdict->record.message_number = answer->u.wait->message_number;
	verdict->over_ns = answer->u.wait->over_ns;
	journal_bytes_add(&verdict->value, answer->u.wait->value, answer->u.wait->value_len);
}

/* The messages of one name are received in order, so the newest record has the highest number. */
static uint64_t journal_last_message(const struct hub_journal *journal, const char *name)
{
	for (size_t i = journal->count; name != NULL && i > 0; i--) {
		const struct dtss_step_record *record = hub_journal_at(journal, i - 1);

		if (record->message_number != 0 && record->message_name != NULL &&
		    strcmp(record->message_name, name) == 0)
			return record->message_number;
	}
	return 0;
}

/* The caller frees verdict->value.data, also after an error. */
static int journal_ask_verdict(struct hub_journal *journal, const struct dtss_wait *wait,
			       struct journal_verdict *verdict, char *message)
{
	struct dtss_wait request = *wait;
	struct hub_ask ask = {
		.keep = journal_keep_verdict, .out = verdict, .message = message, .request.u.wait = &request
	};
	int rc;

	if (message != NULL)
		message[0] = '\0';
	if (journal->is_unsure)
		return DTSS_E_UNKNOWN;
	request.size = sizeof request;
	request.task.v = journal->task;
	request.fence = journal->fence;
	request.last_message = journal_last_message(journal, wait->message_name);
	rc = journal_ask(journal, &ask, DTSS_REQUEST_WAIT);
	return rc == 0 ? verdict->value.error : rc;
}

int hub_journal_peek(struct hub_journal *journal, const struct dtss_wait *wait, int64_t *ret_over_ns,
		     uint64_t *ret_message_number, char *message)
{
	struct journal_verdict verdict = { 0 };
	const int rc = journal_ask_verdict(journal, wait, &verdict, message);

	free(verdict.value.data);
	*ret_over_ns = verdict.over_ns;
	*ret_message_number = verdict.record.message_number;
	return rc < 0 ? rc : (int)verdict.record.verdict;
}

int hub_journal_wait(struct hub_journal *journal, const struct dtss_wait *wait, char *message)
{
	struct journal_verdict verdict = { .record = { .size = sizeof verdict.record,
						       .name = wait->step,
						       .kind = DTSS_STEP_WAIT,
						       .message_name = wait->message_name } };
	struct dtss_step_record *record = &verdict.record;
	int rc = journal_ask_verdict(journal, wait, &verdict, message);

	if (rc == 0 && (record->verdict == DTSS_VERDICT_MESSAGE || record->verdict == DTSS_VERDICT_TIMED_OUT)) {
		record->value = verdict.value.data;
		record->value_len = verdict.value.len;
		rc = hub_journal_add(journal, record, 1);
		if (rc == DTSS_E_TOO_BIG && message != NULL)
			(void)snprintf(message, HUB_MESSAGE_MAX,
				       "the steps and waits of a job can have at most %d bytes, or an eighth of "
				       "store_bytes_max; continue the work in a new job",
				       DTSS_JOB_STEPS_BYTES_MAX);
	}
	free(verdict.value.data);
	return rc < 0 ? rc : (int)record->verdict;
}
