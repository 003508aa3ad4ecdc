/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/cells/map_store.h"
#include "node/cells/peer.h"
#include "node/cells/place/place.h"
#include "node/cells/relay.h"

/* The lifetime of the router. */

int dtss_node_cells(struct dtss_node *node, const struct dtss_cells_config *config)
{
	struct dtss_cells_config known;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	if (config == NULL || size_import(&known, sizeof known, config) != 0 || known.open == NULL)
		return DTSS_E_INVALID;
	node->calls->config = known;
	for (struct cell_peer *peer = node->calls->peers; peer != NULL; peer = peer->next)
		peer->again_ns = 0;
	return 0;
}

/* Returns 1 if the peer can go on with that address. */
static int cells_keep(struct cell_peer *peer, const char *secret, const struct cell_address *address)
{
	return memcmp(peer->identity, address->identity, DTSS_IDENTITY_LEN) == 0 &&
	       cell_peer_move(peer, address->urls, secret);
}

int node_cells_set(struct dtss_node *n, struct dtss_time now, uint64_t version, const char *secret,
		   const struct cell_address *cells, size_t count)
{
	struct node_cells *c = n->cells;
	int rc = 0;

	if (c == NULL) {
		c = n->cells = n->mem.alloc(n->mem.ctx, sizeof *c);
		if (c == NULL)
			return DTSS_E_NOMEM;
		memset(c, 0, sizeof *c);
	}
	c->version = version;
	memset(&c->members, 0, sizeof c->members);
	for (size_t i = 0; i < count; i++) {
		struct cell_peer **peer = &c->peers[cells[i].cell];

		cell_set_add(&c->members, cells[i].cell);
		if (cells[i].cell == cell_self(n) || (*peer != NULL && cells_keep(*peer, secret, &cells[i])))
			continue;
		cell_peer_close(*peer);
		*peer = cell_peer_open(n, now, &cells[i], secret);
		rc = *peer == NULL ? DTSS_E_NOMEM : rc;
	}
	for (uint32_t cell = 0; cell < DTSS_CELLS_MAX; cell++) {
		if (cell_set_has(&c->members, cell))
			continue;
		cell_peer_close(c->peers[cell]);
		c->peers[cell] = NULL;
	}
	return rc;
}

static void cells_end(struct dtss_node *n, int answer)
{
	cell_waiters_close(n);
	cell_calls_end(n, answer);
	while (n->calls->peers != NULL)
		cell_peer_close(n->calls->peers);
	if (n->cells != NULL)
		n->mem.release(n->mem.ctx, n->cells, sizeof *n->cells);
	n->cells = NULL;
}

void node_cells_close(struct dtss_node *n)
{
	cells_end(n, 0);
}

int node_cells_round(struct dtss_node *n, struct dtss_time now)
{
	struct cell_peer *peer, *next;
	int more = 0;

	if (n->sched == NULL)
		cells_end(n, 1);
	if (n->calls->waiters != NULL)
		cell_waiters_round(n, now);
	if (n->cells != NULL)
		cell_claims_round(n, now);
	if (n->cells != NULL && n->calls->config.open != NULL)
		more |= cell_announce_round(n, now);
	for (peer = n->calls->peers; peer != NULL; peer = next) {
		next = peer->next;
		more |= cell_peer_round(peer, now);
	}
	if (n->cells != NULL && n->cells->resume_ns != 0 && now.mono_ns >= n->cells->resume_ns) {
		cell_calls_resume(n, now);
		more = 1;
	}
	return n->calls->answered.head != NULL ? cell_calls_round(n, now) : more;
}

uint64_t node_cells_next_ns(const struct dtss_node *n)
{
	uint64_t next = n->cells != NULL && n->cells->resume_ns != 0 ? n->cells->resume_ns : DTSS_NEVER;

	if (n->calls->waiters != NULL && cell_waiters_next_ns(n) < next)
		next = cell_waiters_next_ns(n);
	for (const struct cell_peer *peer = n->calls->peers; peer != NULL; peer = peer->next) {
		const uint64_t due = cell_peer_next_ns(peer);

		next = due < next ? due : next;
	}
	return next;
}

const uint8_t *dtss_node_cell_identity(const struct dtss_node *node, uint32_t cell)
{
	const struct cell_map *map = node_is_own(node) ? cell_map(node) : NULL;
	const struct cell_entry *entry = map != NULL ? cell_map_find(map, cell) : NULL;

	return entry != NULL ? entry->identity : NULL;
}

/* Returns 1 if another cell has the store with that identity. */
static int cell_is_other(const struct dtss_node *n, const uint8_t *identity)
{
	const struct cell_map *map = cell_map(n);

	for (size_t i = 0; map != NULL && i < map->cell_count; i++)
		if (memcmp(map->cells[i].identity, identity, DTSS_IDENTITY_LEN) == 0)
			return map->cells[i].number != cell_self(n);
	return 0;
}

int dtss_node_cell_reachable(const struct dtss_node *node, uint32_t cell)
{
	if (!node_is_own(node) || node->cells == NULL)
		return DTSS_E_NOT_FOUND;
	if (!cell_set_has(&node->cells->members, cell))
		return cell_map(node) != NULL && cell_map_removed(cell_map(node), cell) ? DTSS_E_STATE :
											  DTSS_E_NOT_FOUND;
	return cell == cell_self(node) ? !cell_is_restored(node) : cell_peer_problem(node, cell) == NULL;
}

/*
 * A load balancer may lead a program to any cell, but its attempts and its idempotency keys are in the one that named it.
 * Returns 1 and puts the identity of that cell into the welcome, if it is not this one. hello is NULL if the guest is another cell.
 */
static int cell_turns_away(const struct dtss_node *n, const struct link_hello *hello, struct link_welcome *welcome)
{
	const struct cell_map *map = cell_map(n);
	const uint32_t cell = hello != NULL ? link_client_cell(hello->client) : cell_self(n);
	const struct cell_entry *own = map != NULL ? cell_map_find(map, cell) : NULL;

	if (hello == NULL)
		cell_site_identity(n, welcome->identity);
	if (map == NULL || cell == cell_self(n) || hello->client[0] == '\0' ||
	    (own == NULL && !cell_map_removed(map, cell)))
		return 0;
	welcome->store = LINK_OTHER_CELL;
	memset(welcome->identity, 0, sizeof welcome->identity);
	if (own != NULL)
		memcpy(welcome->identity, own->identity, sizeof welcome->identity);
	return 1;
}

/* Iterates over the queues that the map places in this cell. *at starts at 0. Returns NULL at the end. */
static const char *cell_next_queue(const struct dtss_node *n, size_t *at)
{
	const struct cell_map *map = cell_map(n);

	while (map != NULL && *at < map->placement_count) {
		const struct cell_placement *placement = &map->placements[(*at)++];

		if (cell_list_has(placement->cells, cell_self(n)))
			return placement->queue;
	}
	return NULL;
}

void node_cells_attach(struct dtss_node *n)
{
	static const struct cell_hooks hooks = {
		.submit_is_stale = cell_submit_is_stale,
		.submit_will_wait = cell_submit_will_wait,
		.submitter_look_up = cell_submitter_look_up,
		.submitter_forward = cell_submitter_forward,
		.read_task = cell_read_task,
		.retry_is_refused = cell_retry_is_refused,
		.has_queue = cell_has_queue,
		.list_elsewhere = cell_list_elsewhere,
		.list_is_partial = cell_list_is_partial,
		.any_removed = cell_any_removed,
		.is_lookup = cell_is_lookup,
		.explain = cell_explain,
		.next_queue = cell_next_queue,
		.map_admit_token = cell_map_admit_token,
		.map_touch = cell_map_touch,
		.turns_away = cell_turns_away,
		.is_other = cell_is_other,
		.waiters_note = cell_waiters_note,
		.waiters_tell = cell_waiters_tell,
		.waiters_forget = cell_waiters_forget,
		.await_round = cell_await_round,
	};

	n->ops->cells = &hooks;
}
