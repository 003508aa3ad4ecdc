/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/cells/map_change.h"

/*
 * Each cell regularly reports the URLs of its schedulers to cell 0, in a SYNC without a copy. Cell 0 adds new URLs to the map,
 * so that a cell stays reachable after a failover. To a cell that was removed or restored, cell 0 responds with the map and the
 * tokens. It does the same during a recovery, and a cell that has a lost version then sends its own copy.
 * The report uses the cell's own link, so it also works if cell 0 has no valid address of that cell.
 */
#define WATCH_EVERY_MS 2000

int cell_is_removed(const struct dtss_node *n)
{
	return cell_map(n) != NULL && cell_map_removed(cell_map(n), cell_self(n));
}

int cell_is_report(const struct dtss_request *request)
{
	return request->type == DTSS_REQUEST_CELLS && request->u.cells != NULL &&
	       request->u.cells->op == DTSS_CELL_SYNC && request->u.cells->copy_len == 0;
}

/* A failure needs no handling, because the next report repeats the attempt. */
void map_learn_urls(struct dtss_node *n, struct dtss_time now, struct keep *k, uint32_t cell, const char *members)
{
	const struct cell_entry *known = cell_map(n) != NULL ? cell_map_find(cell_map(n), cell) : NULL;
	const char *urls = known != NULL ? map_merge_urls(k, known->url, members) : NULL;
	struct cell_entry *entry;
	struct cell_map map;

	if (urls == NULL || strcmp(urls, known->url) == 0 || !map_amend(n, k, &map))
		return;
	entry = (struct cell_entry *)cell_map_find(&map, cell);
	entry->url = urls;
	(void)cell_map_put(n, now, &map);
}

static void watch_done(struct dtss_node *n, struct dtss_time now, struct node_request *whole, struct node_request *part)
{
	const struct dtss_cell_report *report = part->answer.result == 0 ? part->answer.u.cells : NULL;
	struct dtss_cell_request ours = { .op = DTSS_CELL_SYNC };
	const struct dtss_request sync = map_ask(&ours);
	uint64_t theirs;

	(void)whole;
	if (n->sched != NULL && report != NULL && report->copy != NULL &&
	    map_accept(n, now, &part->keep, report->copy, report->copy_len, &theirs) > 0 && theirs == 0 &&
	    map_copy_for(n, &part->keep, 0, &ours.copy, &ours.copy_len) == 0)
		(void)cell_ask(n, now, NULL, 0, &sync, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, NULL);
}

/* Cell 0 has replaced the secret without waiting for this cell. So the cell was removed, or its store is older than that. */
static int watch_locked_out(struct dtss_node *n, struct dtss_time now)
{
	struct cell_map map;
	struct keep k;
	int is_stored;

	if (cell_is_removed(n) || n->quiet || !cell_peer_has_new_secret(n, 0))
		return 0;
	keep_init(&k, &n->mem);
	is_stored = cell_map_newest(n, &k, &map) == 0 && cell_map_find(&map, cell_self(n)) != NULL;
	if (is_stored) {
		map_remove_entry(&map, cell_self(n));
		is_stored = cell_map_put(n, now, &map) == 0;
	}
	keep_fini(&k);
	return is_stored;
}

/* It needs no timer, because the probes of the links wake the node every second. */
int cell_watch_round(struct dtss_node *n, struct dtss_time now)
{
	const struct cell_map *map = cell_map(n);
	struct dtss_cell_request report = { .op = DTSS_CELL_SYNC };
	const struct dtss_request request = map_ask(&report);
	struct keep k;

	if (now.mono_ns < n->map->watch_ns || n->sched == NULL || n->cells == NULL || map == NULL)
		return 0;
	if (cell_peer_problem(n, 0) != NULL)
		return watch_locked_out(n, now);
	n->map->watch_ns = node_ns_after(now, WATCH_EVERY_MS);
	if (cell_map_find(map, cell_self(n)) == NULL)
		return 0;
	keep_init(&k, &n->mem);
	report.url = map_member_urls(n, &k);
	if (cell_self(n) != 0)
		(void)cell_ask(n, now, NULL, 0, &request, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, watch_done);
	else if (report.url != NULL)
		map_learn_urls(n, now, &k, 0, report.url);
	keep_fini(&k);
	if (cell_self(n) == 0) {
		cell_secret_advance(n, now);
		map_recheck_keys(n, now);
	}
	return 1;
}
