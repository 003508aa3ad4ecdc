/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_MAIL_PARTS_H
#define DTSS_CORE_MAIL_PARTS_H

#include <dtss/record.h>
#include <dtss/sched.h>
#include "base/map.h"
#include "core/persist/value.h"

/*
 * A mailbox consists of several values, so that a change writes only what it adds, and the small head:
 *
 *      mail/FIRST           the head: counters and waits; see mailbox.c
 *      mail/FIRST/m/NUMBER  an unread message: the time of its send (8 bytes), its name with a NUL, and its value
 *      mail/FIRST/k/PAGE    the digests of some message keys; see mail_send.c
 *      mail/FIRST/j/SERIAL  the IDs that one wait awaits, of 8 bytes each; awaited.h indexes them
 *      mail/FIRST/c/0       the submissions whose steps have not been recorded; see mail_children.c
 *
 * They come first in the engine's list of values, so that a search for another kind can skip them.
 */
enum mail_part_kind { MAIL_HEAD = 0, MAIL_MESSAGE = 'm', MAIL_KEYS = 'k', MAIL_JOBS = 'j', MAIL_CHILDREN = 'c' };

struct mail_part_id {
	uint64_t first;
	enum mail_part_kind kind;
	uint64_t number; /* 0 for the head */
};

/* An unread message. Its pointers are valid until it is dropped. */
struct mail_message {
	uint64_t number;
	int64_t sent_ns;
	const char *name;
	const void *value;
	size_t value_len;
};

/* The index of a mailbox's messages, which exists while there are any. It is derived from the values. */
struct inbox {
	uint64_t first;
	uint64_t bytes;                /* as counted against DTSS_MAILBOX_BYTES_MAX */
	struct mail_message *messages; /* by number */
	size_t count, cap;
};

struct mail_state {
	struct map inboxes;
	struct map watches, awaited; /* see awaited.h */
	struct value *last;          /* of the values of mailboxes; NULL: there is none */
	size_t count;                /* of those values */
	uint64_t bytes;              /* about how much memory they take */
	uint64_t unread_bytes;       /* the sum of inbox.bytes */
};

/* The new content of a part, for which everything has been allocated. */
struct mail_draft {
	struct mail_part_id id;
	struct value *value;
	int is_new;
	struct awaited_watch *watch; /* for the kind MAIL_JOBS */
	uint8_t *data;               /* for the caller to fill in */
	size_t len;
};

#define MAIL_DRAFTS_MAX 3 /* that may exist at once */

int mail_is_value_name(const char *name);
/* Returns 1 and the ID of the part that has this name, or 0. */
int mail_part_parse(const char *name, struct mail_part_id *ret_id);
const struct value *mail_part_find(const struct dtss_sched *s, struct mail_part_id id); /* or NULL */

/* Returns 0 or DTSS_E_NOMEM. A draft must be passed to one of the next two functions before anything else changes. */
int mail_draft_make(struct dtss_sched *s, struct mail_part_id id, size_t len, struct mail_draft *ret_draft);
void mail_draft_discard(struct dtss_sched *s, struct mail_draft *draft);
void mail_draft_apply(struct dtss_sched *s, struct mail_draft *draft);
/* Deletes a part, if it exists. */
void mail_part_drop(struct dtss_sched *s, struct mail_part_id id);
/* Makes room in the batch for that many parts with so many bytes, and for an event and a task's transition. DTSS_E_NOMEM. */
int mail_parts_reserve(struct dtss_sched *s, size_t count, size_t bytes);

size_t mail_message_len(const struct mail_message *message); /* of its part */
void mail_message_encode(const struct mail_message *message, uint8_t *buf);
uint64_t mail_message_weight(size_t value_len);                             /* Returns what it adds to inbox.bytes. */
const struct inbox *inbox_find(const struct dtss_sched *s, uint64_t first); /* never NULL, but perhaps empty */

/* These do for the values of mailboxes what value_load(), value_drop() and values_drop() do. */
int mail_part_load(struct dtss_sched *s, const struct dtss_value_record *r);
void mail_part_unload(struct dtss_sched *s, const char *name);
void mail_parts_free(struct dtss_sched *s);

#endif
