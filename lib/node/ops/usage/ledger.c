/* SPDX-License-Identifier: MIT */
#include "node/ops/usage/ledger.h"

#include <stdio.h>
#include "codec/scope.h"
#include "codec/usage_row.h"
#include "node/ops/ops.h"

#define LEDGER_KIND "usage/"
#define LEDGER_NAME_CAP 64
#define LEDGER_STORE_BYTES 4096 /* of a store's size limit for each row, which takes about a sixteenth of that */

/* Loads and long attempts visit consecutive days, so the search starts where the previous one ended. */
static struct totals_row *ledger_row(struct dtss_node *n, const struct dtss_usage *key, size_t limit)
{
	struct node_ledger *l = n->ops->ledger;
	struct ledger_day *newer = l->recent, **link, *d;
	struct totals_row *row;

	while (newer != NULL && newer->day <= key->day)
		newer = newer->newer;
	link = newer != NULL ? &newer->older : &l->newest;
	for (; *link != NULL && (*link)->day > key->day; link = &newer->older)
		newer = *link;
	d = *link;
	if (d == NULL || d->day != key->day) {
		d = n->mem.alloc(n->mem.ctx, sizeof *d);
		if (d == NULL)
			return NULL;
		*d = (struct ledger_day){ .older = *link, .newer = newer, .day = key->day, .totals.keep = &d->keep };
		keep_init(&d->keep, &n->mem);
		if (d->older != NULL)
			d->older->newer = d;
		*link = d;
	}
	l->recent = d;
	l->row_count -= d->totals.map.count;
	row = totals_row(n, &d->totals, key, limit);
	l->row_count += d->totals.map.count;
	return row;
}

/* Only for the oldest day, or for all days in turn: an older day would keep its pointer to this one. */
static void ledger_free_day(struct dtss_node *n, struct ledger_day **link)
{
	struct ledger_day *d = *link;

	*link = d->older;
	n->ops->ledger->recent = NULL;
	n->ops->ledger->row_count -= d->totals.map.count;
	map_fini(&d->totals.map, &n->mem);
	keep_fini(&d->keep);
	n->mem.release(n->mem.ctx, d, sizeof *d);
}

/* ---- loading ---- */

static int ledger_open(struct dtss_node *n)
{
	struct node_ledger *l = n->mem.alloc(n->mem.ctx, sizeof *l);

	if (l == NULL)
		return DTSS_E_NOMEM;
	*l = (struct node_ledger){ .counters.keep = &l->keep };
	keep_init(&l->keep, &n->mem);
	n->ops->ledger = l;
	meter_start(n->sched);
	return 0;
}

static int ledger_load_row(struct dtss_node *n, const void *data, size_t len)
{
	struct pass p = { .in = wire_part(data, len) };
	struct dtss_usage stored;
	struct totals_row *row;

	usage_row_get(&p, &stored);
	if (p.in.failed)
		return DTSS_E_CORRUPT;
	row = n->ops->ledger != NULL || ledger_open(n) == 0 ? ledger_row(n, &stored, SIZE_MAX) : NULL;
	if (row == NULL)
		return DTSS_E_NOMEM;
	totals_add(&row->usage, &stored);
	return 0;
}

int node_ledger_load(struct dtss_node *n)
{
	int rc = n->cfg.accounting ? ledger_open(n) : 0;
	const char *name = NULL;
	const void *data;
	size_t len;

	while (rc == 0 && value_after(n->sched, name, &name, &data, &len) == 0)
		if (strncmp(name, LEDGER_KIND, sizeof LEDGER_KIND - 1) == 0)
			rc = ledger_load_row(n, data, len);
	return rc;
}

void node_ledger_drop(struct dtss_node *n)
{
	struct node_ledger *l = n->ops->ledger;

	if (l == NULL)
		return;
	while (l->newest != NULL)
		ledger_free_day(n, &l->newest);
	map_fini(&l->counters.map, &n->mem);
	keep_fini(&l->keep);
	n->mem.release(n->mem.ctx, l, sizeof *l);
	n->ops->ledger = NULL;
}

/* ---- counting ---- */

static struct totals_row *ledger_counter(struct dtss_node *n, const struct dtss_usage *part)
{
	const struct dtss_usage key = { .owner = part->owner, .queue = part->queue };

	return totals_row(n, &n->ops->ledger->counters, &key, DTSS_USAGE_COUNTERS);
}

static int ledger_reserve(void *node, const struct dtss_usage *part)
{
	return ledger_row(node, part, DTSS_USAGE_DAY_ROWS) != NULL && ledger_counter(node, part) != NULL ? 0 :
													   DTSS_E_NOMEM;
}

static int ledger_add(void *node, const struct dtss_usage *part)
{
	struct totals_row *row = ledger_row(node, part, DTSS_USAGE_DAY_ROWS), *counter = ledger_counter(node, part);
	struct node_ledger *l = ((struct dtss_node *)node)->ops->ledger;

	if (row == NULL || counter == NULL)
		return DTSS_E_NOMEM;
	totals_add(&row->usage, part);
	totals_add(&counter->usage, part);
	if (!row->is_changed) {
		row->is_changed = 1;
		row->next_changed = l->changed;
		l->changed = row;
	}
	return 0;
}

/* An attempt of several days gets all its rows first, so that a lack of memory cannot leave it counted in part. */
int node_ledger_collect(struct dtss_node *n)
{
	const int64_t day_ns = (int64_t)(DTSS_USAGE_DAY_MS * NS_PER_MS);

	for (const struct meter *m; (m = meter_peek(n->sched)) != NULL; meter_pop(n->sched)) {
		if (m->granted_ns / day_ns != m->ended_ns / day_ns && totals_split(m, ledger_reserve, n) != 0)
			return DTSS_E_NOMEM;
		if (totals_split(m, ledger_add, n) != 0)
			return DTSS_E_NOMEM;
	}
	return 0;
}

const struct dtss_usage *dtss_node_usage(const struct dtss_node *node, const struct dtss_usage *previous)
{
	const struct totals_row *row = node->ops->ledger != NULL ? node->ops->ledger->counters.first : NULL;

	if (previous != NULL)
		row = ((const struct totals_row *)previous)->next;
	return row != NULL ? &row->usage : NULL;
}

/* ---- storing ---- */

static int ledger_put(struct dtss_node *n, struct dtss_time now, const struct dtss_usage *key, const void *data,
		      size_t len)
{
	char name[LEDGER_NAME_CAP];

	(void)snprintf(name, sizeof name, LEDGER_KIND "%llu/%llx/%llx", (unsigned long long)key->day,
		       (unsigned long long)scope_hash(key->owner), (unsigned long long)scope_hash(key->queue));
	return node_engine_attach(n, now, name, data, len);
}

/*
 * Deletes at most one day with each batch.
 * Safe to delete: the rows exceed their limit, and the day is the oldest one but not the only one. Its age is no criterion,
 * because a wrong clock would delete them all.
 */
static int ledger_evict(struct dtss_node *n, struct dtss_time now)
{
	struct node_ledger *l = n->ops->ledger;
	const uint64_t fit = n->store_info.bytes_max != 0 ? n->store_info.bytes_max / LEDGER_STORE_BYTES : UINT64_MAX;
	struct ledger_day **oldest = &l->newest;

	if ((l->row_count <= DTSS_USAGE_ROWS_MAX && l->row_count <= fit) || l->newest->older == NULL)
		return 0;
	while ((*oldest)->older != NULL)
		oldest = &(*oldest)->older;
	for (const struct totals_row *row = (*oldest)->totals.first; row != NULL; row = row->next)
		if (ledger_put(n, now, &row->usage, NULL, 0) == DTSS_E_NOMEM)
			return DTSS_E_NOMEM;
	ledger_free_day(n, oldest);
	return 0;
}

int node_ledger_flush(struct dtss_node *n, struct dtss_time now)
{
	struct node_ledger *l = n->ops->ledger;

	if (node_ledger_collect(n) != 0)
		return DTSS_E_NOMEM;
	for (; l->changed != NULL; l->changed = l->changed->next_changed) {
		uint8_t bytes[USAGE_ROW_BYTES_MAX];
		struct wire_out out = { bytes, sizeof bytes, 0 };

		usage_row_put(&out, &l->changed->usage);
		DTSS_ASSERT(out.len <= out.cap);
		if (ledger_put(n, now, &l->changed->usage, bytes, out.len) != 0)
			return DTSS_E_NOMEM;
		l->changed->is_changed = 0;
		l->may_evict = 1;
	}
	if (l->may_evict && ledger_evict(n, now) != 0)
		return DTSS_E_NOMEM;
	l->may_evict = 0;
	return 0;
}
