/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_LEDGER_H
#define DTSS_NODE_LEDGER_H

#include "base/map.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * Accounting. Each total of a day, an owner and a queue is one value of the engine. The ledger is the leader's index of them:
 *
 *      ledger ──► newest day ──► older day ──► ...
 *                    └── totals: a hash table and a list of rows
 *
 * Earlier releases keep values whose names they do not know, so the totals need no release gate.
 */
struct totals_row {
	struct dtss_usage usage; /* first */
	struct totals_row *next, *next_changed;
	int is_changed;
};

struct totals {
	struct keep *keep; /* for the rows; the caller frees the map */
	struct map map;
	struct totals_row *first;
	struct totals_row *recent; /* the result of the last lookup, or NULL */
};

struct ledger_day {
	struct ledger_day *older, *newer;
	uint64_t day;
	struct totals totals;
	struct keep keep;
};

struct node_ledger {
	struct ledger_day *newest;
	struct ledger_day *recent; /* the day that was looked up last, or NULL */
	size_t row_count;
	struct totals_row *changed; /* since they were last written */
	int may_evict;              /* 1: The open batch has totals, so it will be stored. */
	struct totals counters;     /* see dtss_node_usage() */
	struct keep keep;
};

/* --- totals.c --- */
/* Finds or creates the row with the day, owner and queue of key. Once the table has limit rows, a new row omits the queue, and
 * at twice as many the owner too. NULL: no memory. */
struct totals_row *totals_row(const struct dtss_node *n, struct totals *t, const struct dtss_usage *key, size_t limit);
void totals_add(struct dtss_usage *sum, const struct dtss_usage *part);
/* Visits the part of an attempt that falls on each day. Stops at the first nonzero result, and returns it. */
int totals_split(const struct meter *m, int (*visit)(void *ctx, const struct dtss_usage *part), void *ctx);

/* --- ledger.c --- */
int node_ledger_load(struct dtss_node *n);
void node_ledger_drop(struct dtss_node *n);
int node_ledger_collect(struct dtss_node *n); /* adds the attempts that have ended; DTSS_E_NOMEM */
int node_ledger_flush(struct dtss_node *n,
		      struct dtss_time now); /* the same, and writes the changes into the open batch */

/* --- usage_query.c --- */
int usage_report_add(const struct dtss_node *n, struct totals *t,
		     const struct dtss_usage *part); /* DTSS_E_NOMEM, DTSS_E_TOO_BIG */
/* Frees the table's map. If rc is 0, makes its rows the response. Otherwise fails the request, and returns 1. */
int usage_report_finish(struct dtss_node *n, struct node_request *r, struct totals *t, int rc);

#endif
