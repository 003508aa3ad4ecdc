/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_AUDIT_LOG_H
#define DTSS_NODE_AUDIT_LOG_H

#include <dtss/node.h>
#include "codec/wire.h"

/*
 * A log is a sequence of chunks, each of which is a value of the engine named "audit/LOG/NUMBER". Stores, standbys,
 * backups and copies therefore need to know nothing about it. Retention removes the oldest chunks.
 *
 *      chunk   format (1 byte), mark (16 bytes), entries
 *      entry   log (1 byte), ID, time and task (8 bytes each), then action, actor, address, detail and object, each with a NUL
 */
#define AUDIT_FORMAT 1
#define AUDIT_CHUNK_HEAD 17
#define AUDIT_CHUNK_BYTES 900 /* Each commit rewrites the newest chunk, so it should need no overflow page in SQLite. */
#define AUDIT_ENTRY_BYTES_MAX (25 + 4 * (DTSS_NAME_LEN_MAX + 1) + DTSS_AUDIT_OBJECT_LEN_MAX + 1)
#define AUDIT_NAME_CAP 32

/* The greatest ID and time of some entries. A chunk's mark covers all earlier chunks of its log, even the removed ones. */
struct audit_mark {
	uint64_t id;
	int64_t wall_ns;
};

struct audit_log {
	uint64_t first, last; /* the numbers of its chunks, from 1; 0: there is none */
	uint64_t bytes;
	struct audit_mark newest;
	int sealed; /* 1: the last chunk is unreadable, so the next entry starts another. */
};

struct node_audit {
	struct dtss_audit_config config;
	int loaded; /* 1: logs and last_id describe the current engine. */
	struct audit_log logs[DTSS_AUDIT_LOG_END];
	uint64_t last_id;
	/* The encoded entries of the open batch. */
	uint8_t *pending;
	size_t len, cap;
	size_t flushed;  /* Entries before this offset are in their chunks. */
	int needs_event; /* 1: an entry's action has no event, so nothing else may cause a commit. */
	/* The last pending entry, if its object is a list of task IDs that can be extended. */
	struct {
		size_t entry, range;  /* the offsets of the entry and of its last range */
		uint64_t first, last; /* that range; 0: the entry cannot be extended */
	} open;
};

/* audit_log.c */
void audit_chunk_name(char name[AUDIT_NAME_CAP], uint32_t log, uint64_t number);
/* Positions ret_in at the first entry. DTSS_E_CORRUPT: the chunk is missing or too short; DTSS_E_VERSION. */
int audit_chunk_open(const struct dtss_node *n, uint32_t log, uint64_t number, struct audit_mark *ret_before,
		     struct wire_in *ret_in);
void audit_entry_encode(struct wire_out *out, const struct dtss_audit_entry *entry);
/* Returns 1 and an entry whose texts point into the input, 0 at the end, or DTSS_E_CORRUPT. */
int audit_entry_decode(struct wire_in *in, struct dtss_audit_entry *ret_entry);
void audit_mark_raise(struct audit_mark *mark, const struct dtss_audit_entry *entry);
void audit_load(struct dtss_node *n); /* Finds the logs in the engine, unless they are loaded. */

/* audit_write.c. Both assign the ID, and return 0 or DTSS_E_NOMEM. */
int audit_add(struct dtss_node *n, const struct dtss_audit_entry *entry);
/* The object is the tasks from first to last. They join the previous entry if it is pending and otherwise equal. */
int audit_add_tasks(struct dtss_node *n, const struct dtss_audit_entry *entry, uint64_t first, uint64_t last);

/* audit_share.c: fills in the object and the detail of a change to a queue or a key. */
struct node_request;
struct dtss_request;
void audit_describe_share(struct node_request *r, struct dtss_audit_entry *entry, const struct dtss_request *request);

#endif
