/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_CHANGES_H
#define DTSS_STORE_POSTGRES_CHANGES_H

#include "store/postgres/client.h"

/*
 * Tasks are sent in groups, for each of which put_alike() has a statement. A task with a SPEC is nearly always new.
 * GROUP_COPIED is not sent, because bulk.c has written it.
 */
enum group { GROUP_COPIED, GROUP_FINISHED, GROUP_NEW_FINISHED, GROUP_CHANGED, GROUP_NEW, GROUP_OTHER };

/* A row of task, history, attempt or named. */
struct change {
	const struct dtss_record *key;     /* any record of the row */
	const struct dtss_record *record;  /* of a task: its TASK */
	const struct dtss_record *spec;    /* of a task */
	const struct dtss_record *attempt; /* of a task: its first */
	enum group group;
	int needs_apply; /* apply() must first drop the task, or write its later attempts */
};

/* The net effect of a run of batches. */
struct changes {
	struct change *list; /* in order of first appearance, which is nearly the order of ids */
	uint32_t count;
	uint32_t *slots; /* a hash table of indexes into list, plus one */
	size_t mask;
	const struct dtss_record *meta;
};

/* ---- changes.c: DTSS_E_NOMEM, DTSS_E_CORRUPT ---- */

/* Adds parameters 4 to 6 of apply(). Free c->list, also after an error. */
int pg_changes_merge(struct changes *c, struct pg_params *params, const struct pg_batches *batches);
int pg_changes_add(const struct changes *c, struct pg_params *params); /* parameters 7 to 25 */
/* Adds these fields of a new task to a row of a COPY. */
#define PG_TASK_FIELDS "id, record, attempt, fence, spec, queue, name, input, labels"
#define PG_TASK_FIELD_COUNT 9
int pg_change_fields(struct pg_param *row, const struct change *change);

/* ---- bulk.c ---- */

/*
 * Begins a transaction, and copies the events and the new tasks into their tables. The caller runs apply() on the rest and
 * commits, or disconnects. DTSS_E_AGAIN also means that another process is applying these batches, or has done so.
 */
int pg_bulk_begin(struct pg_conn *conn, struct changes *c, const struct pg_batches *batches);

#endif
