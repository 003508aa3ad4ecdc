/* SPDX-License-Identifier: MIT */
#include "store/raft/entry.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/error.h>
#include "base/hash.h"

uint64_t rs_word_get(const unsigned char *bytes, size_t i)
{
	uint64_t word;

	memcpy(&word, bytes + i * sizeof word, sizeof word);
	return le64toh(word);
}

void rs_word_put(unsigned char *bytes, size_t i, uint64_t word)
{
	word = htole64(word);
	memcpy(bytes + i * sizeof word, &word, sizeof word);
}

/* Each step is a bijection, so a change within one word always changes the result. */
uint64_t rs_checksum(uint64_t checksum, const void *data, size_t len)
{
	unsigned char rest[8] = { 0 };

	for (size_t i = 0; i < len / 8; i++)
		checksum = hash_word(checksum ^ rs_word_get(data, i));
	memcpy(rest, (const char *)data + len / 8 * 8, len % 8);
	return len % 8 != 0 ? hash_word(checksum ^ rs_word_get(rest, 0)) + len % 8 : checksum;
}

/* ---- one entry ---- */

struct rs_entry *rs_entry_new(unsigned type, raft_term term, const void *bytes, size_t len)
{
	struct rs_entry *entry = malloc(sizeof *entry + len);

	if (entry == NULL)
		return NULL;
	*entry = (struct rs_entry){ .references = 1, .type = type, .term = term, .len = len };
	if (bytes != NULL)
		memcpy(entry->bytes, bytes, len);
	return entry;
}

/* libraft's disk backend takes only multiples of 8 bytes. */
static size_t command_len(size_t data_len)
{
	return RS_HEADER_LEN + (data_len + 7) / 8 * 8;
}

struct rs_entry *rs_command_new(enum rs_kind kind, const void *data, size_t len)
{
	struct rs_entry *entry = rs_entry_new(RAFT_COMMAND, 0, NULL, command_len(len));

	if (entry == NULL)
		return NULL;
	entry->kind = kind;
	entry->data_len = len;
	memset(entry->bytes, 0, RS_HEADER_LEN);
	rs_word_put(entry->bytes, entry->len / 8 - 1, 0);
	rs_word_put(entry->bytes, 0, kind);
	rs_word_put(entry->bytes, 1, len);
	if (len > 0)
		memcpy(entry->bytes + RS_HEADER_LEN, data, len);
	return entry;
}

struct rs_entry *rs_configuration_new(const struct raft_configuration *configuration)
{
	struct raft_buffer encoded;
	struct rs_entry *entry;

	if (raft_configuration_encode(configuration, &encoded) != 0)
		return NULL;
	entry = rs_entry_new(RAFT_CHANGE, 0, encoded.base, encoded.len);
	raft_free(encoded.base);
	return entry;
}

void rs_command_set_state(struct rs_entry *entry, const struct rs_state *state)
{
	entry->state = *state;
	rs_word_put(entry->bytes, 2, state->position.index);
	rs_word_put(entry->bytes, 3, state->position.stamp_us);
	rs_word_put(entry->bytes, 4, state->position.previous_us);
	rs_word_put(entry->bytes, 5, state->term);
	rs_word_put(entry->bytes, 6, state->ttl_ms);
	rs_word_put(entry->bytes, 7, state->member);
}

int rs_command_parse(struct rs_entry *entry)
{
	const unsigned char *b = entry->bytes;

	if (entry->len < RS_HEADER_LEN)
		return DTSS_E_CORRUPT;
	if (rs_word_get(b, 0) < RS_DATA || rs_word_get(b, 0) > RS_MARK)
		return DTSS_E_VERSION;
	if (rs_word_get(b, 1) > RS_DATA_MAX || command_len((size_t)rs_word_get(b, 1)) != entry->len)
		return DTSS_E_CORRUPT;
	entry->kind = (unsigned)rs_word_get(b, 0);
	entry->data_len = (size_t)rs_word_get(b, 1);
	entry->state = (struct rs_state){ { rs_word_get(b, 2), rs_word_get(b, 3), rs_word_get(b, 4) },
					  rs_word_get(b, 5),
					  rs_word_get(b, 6),
					  rs_word_get(b, 7) };
	return 0;
}

struct rs_entry *rs_entry_hold(struct rs_entry *entry)
{
	atomic_fetch_add(&entry->references, 1);
	return entry;
}

void rs_entry_release(struct rs_entry *entry)
{
	if (entry != NULL && atomic_fetch_sub(&entry->references, 1) == 1)
		free(entry);
}

struct raft_entry rs_entry_view(struct rs_entry *entry)
{
	return (struct raft_entry){ entry->term, entry->type, { entry->bytes, entry->len }, entry };
}

struct rs_entry *rs_entry_of(const struct raft_entry *view)
{
	return (struct rs_entry *)(void *)((char *)view->buf.base - offsetof(struct rs_entry, bytes));
}

/* ---- the log ---- */

raft_index rs_entries_last(const struct rs_entries *log)
{
	return log->first + log->count - 1;
}

struct rs_entry *rs_entries_get(const struct rs_entries *log, raft_index index)
{
	return index >= log->first && index - log->first < log->count ? log->all[index - log->first] : NULL;
}

const struct rs_state *rs_entries_state(const struct rs_entries *log, raft_index index)
{
	const struct rs_entry *entry = rs_entries_get(log, index);

	return entry != NULL ? &entry->state : &log->before;
}

raft_index rs_entries_find(const struct rs_entries *log, uint64_t index)
{
	size_t low = 0, high = log->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (log->all[middle]->state.position.index < index)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == log->count || log->all[low]->kind != RS_DATA || log->all[low]->state.position.index != index)
		return 0;
	return log->first + low;
}

int rs_entries_push(struct rs_entries *log, struct rs_entry *entry)
{
	int rc = entry->type == RAFT_COMMAND ? rs_command_parse(entry) : 0;

	if (rc < 0)
		return rc;
	if (log->count == log->cap) {
		size_t cap = log->cap > 0 ? 2 * log->cap : 1024;
		struct rs_entry **all = reallocarray(log->all, cap, sizeof(struct rs_entry *));

		if (all == NULL)
			return DTSS_E_NOMEM;
		log->all = all;
		log->cap = cap;
	}
	if (entry->type != RAFT_COMMAND)
		entry->state = *rs_entries_state(log, rs_entries_last(log));
	log->all[log->count++] = rs_entry_hold(entry);
	return 0;
}

void rs_entries_drop_from(struct rs_entries *log, raft_index index)
{
	while (log->count > 0 && rs_entries_last(log) >= index)
		rs_entry_release(log->all[--log->count]);
}

void rs_entries_drop_through(struct rs_entries *log, raft_index index)
{
	size_t count;

	if (rs_entries_get(log, index) == NULL)
		return;
	count = (size_t)(index - log->first + 1);
	log->before = log->all[count - 1]->state;
	for (size_t i = 0; i < count; i++)
		rs_entry_release(log->all[i]);
	log->count -= count;
	log->first += count;
	memmove(log->all, log->all + count, log->count * sizeof(struct rs_entry *));
}

void rs_entries_reset(struct rs_entries *log, raft_index index, const struct rs_state *state)
{
	rs_entries_drop_from(log, 0);
	free(log->all);
	*log = (struct rs_entries){ .first = index + 1 };
	if (state != NULL)
		log->before = *state;
}
