/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_JOURNAL_H
#define DTSSD_LEASE_JOURNAL_H

#include "dtssd/http/server.h"
#include "dtssd/lease/name_index.h"

/*
 * A journal describes the step records of a live lease: where their stream ends, which names they have, and which messages they
 * have received. It is only a cache. A new leader, or one that is unsure about an append, reads the stream again.
 *
 * The calls that change a journal take turns, and a name is recorded once. Repeated and concurrent requests are therefore safe.
 */
struct journal_call {
	struct exchange *x;
	void (*start)(struct journal_call *call); /* It must lead to journal_leave(). */
	struct journal *journal;
	struct journal_call *next;
	int has_started;
};

struct journal {
	size_t references;
	size_t *all_bytes; /* the memory of all journals' indexes */
	size_t bytes;      /* this journal's part of that */
	struct journal_call *first, *last;
	int is_dispatching;
	int is_loaded; /* The next three members cover the whole stream. Otherwise they cover its start. */
	uint64_t end;
	struct name_index records;  /* the offset of each */
	struct name_index messages; /* for each message name, the highest number that a record has */
	int is_unsure;              /* An append has failed, but may have been stored. */
	int has_lost_steps;         /* Records that the worker has read are gone. */
};

/* Returns a journal with one reference, or NULL if there is no memory. is_empty says that the job is known to have no records. */
struct journal *journal_create(size_t *all_bytes, int is_empty);
/* Drops a reference. It accepts NULL. */
void journal_release(struct journal *j);
/* Calls call->start() once all earlier calls have left, which may be at once. Set the call's first two members before. */
void journal_enter(struct journal *j, struct journal_call *call);
/* Ends the call's turn, and starts the next call. */
void journal_leave(struct journal_call *call);
/* Notes a record whose encoding has this length, at the end of the stream. Returns 0 or DTSS_E_NOMEM. */
int journal_note(struct journal *j, const struct dtss_step_record *record, size_t len);
/* Notes the whole records at the start of the bytes, and returns their length in ret_used. Returns 0 or the first error. */
int journal_note_bytes(struct journal *j, const void *bytes, size_t len, size_t *ret_used);
/* Loads a journal that no call has used yet from the whole stream, which saves the first call a read. Errors are harmless. */
void journal_preload(struct journal *j, const void *bytes, size_t len);
/* Forgets all records, so that the next call reads them again. */
void journal_unload(struct journal *j);
/* Returns 1 if an append may still be under way, so that no later run may continue the stream. It accepts NULL. */
int journal_is_unsettled(const struct journal *j);

#endif
