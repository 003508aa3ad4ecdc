/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_RAFT_ENTRY_H
#define DTSS_STORE_RAFT_ENTRY_H

#include <raft.h>
#include <stdatomic.h>
#include "store/replicated/log.h"

/*
 * The entries of Raft's log, which are all held in memory until a snapshot covers them.
 *
 * A command (RAFT_COMMAND) is eight little-endian words, its data, and zeros up to a multiple of 8 bytes:
 *
 *      kind, length of the data, index, stamp_us, previous_us, term, ttl_ms, member
 *
 * The last six are the whole state after the entry, so no entry has to be replayed. To change the format, add a kind. A member
 * that finds an unknown kind stops with DTSS_E_VERSION.
 */
#define RS_HEADER_LEN 64
#define RS_DATA_MAX 1073741824 /* bytes in one entry */

enum rs_kind {
	RS_DATA = 1,  /* an entry of the replicated store */
	RS_LEASE = 2, /* The lock was granted, renewed or released. */
	RS_MARK = 3   /* only in a snapshot; see snapshot.c for its data */
};

struct rs_state {
	struct replicated_position position; /* of the last RS_DATA entry */
	uint64_t term;                       /* of the lock: the Raft index of its grant; 0: it was released */
	uint64_t ttl_ms;
	raft_id member; /* whose scheduler has the lock */
};

/* The log, disk writes, frames and readers share an entry. It does not change once it is in the log. */
struct rs_entry {
	atomic_uint references;
	unsigned type; /* enum raft_entry_type; 0: bytes in a frame */
	unsigned kind; /* enum rs_kind; 0: it is not a command */
	raft_term term;
	struct rs_state state;
	size_t data_len;
	size_t len;
	unsigned char bytes[];
};

struct rs_entries {
	struct rs_entry **all;
	raft_index first;
	size_t count;
	size_t cap;
	struct rs_state before; /* the state before the first entry, if a snapshot ends there */
};

/* These return NULL without memory. bytes may be NULL, to be filled in later. */
struct rs_entry *rs_entry_new(unsigned type, raft_term term, const void *bytes, size_t len);
struct rs_entry *rs_command_new(enum rs_kind kind, const void *data, size_t len);
struct rs_entry *rs_configuration_new(const struct raft_configuration *configuration);
void rs_command_set_state(struct rs_entry *entry, const struct rs_state *state);
int rs_command_parse(struct rs_entry *entry); /* DTSS_E_CORRUPT, DTSS_E_VERSION */
struct rs_entry *rs_entry_hold(struct rs_entry *entry);
void rs_entry_release(struct rs_entry *entry); /* NULL is fine */
/* libraft's view of an entry, and the way back. */
struct raft_entry rs_entry_view(struct rs_entry *entry);
struct rs_entry *rs_entry_of(const struct raft_entry *view);

raft_index rs_entries_last(const struct rs_entries *log);
struct rs_entry *rs_entries_get(const struct rs_entries *log, raft_index index); /* NULL: it is not in memory */
const struct rs_state *rs_entries_state(const struct rs_entries *log, raft_index index);
/* Returns the Raft index of the data entry with this index, or 0. */
raft_index rs_entries_find(const struct rs_entries *log, uint64_t index);
int rs_entries_push(struct rs_entries *log,
		    struct rs_entry *entry); /* It holds the entry. Errors as of parse, DTSS_E_NOMEM. */
void rs_entries_drop_from(struct rs_entries *log, raft_index index);
void rs_entries_drop_through(struct rs_entries *log, raft_index index);
/* Drops all entries. The next one follows the index. */
void rs_entries_reset(struct rs_entries *log, raft_index index, const struct rs_state *state);

/* Continues a checksum, which starts at 0. The length of every part but the last must be a multiple of 8. */
uint64_t rs_checksum(uint64_t checksum, const void *data, size_t len);
uint64_t rs_word_get(const unsigned char *bytes, size_t i);
void rs_word_put(unsigned char *bytes, size_t i, uint64_t word);

#endif
