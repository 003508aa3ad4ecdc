/* SPDX-License-Identifier: MIT */
#include "node/cells/map_store.h"

#include <string.h>
#include "codec/wire.h"
#include "core/driver.h"
#include "node/cells/cells.h"

/* The cell map as a value of the engine, and the durable copy by which the node routes. */

const struct cell_map *cell_map(const struct dtss_node *n)
{
	return n->map != NULL && n->map->installed != NULL ? &n->map->installed->map : NULL;
}

int cell_is_restored(const struct dtss_node *n)
{
	return n->map != NULL &&
	       (n->map->is_copy || cell_map_rejects(cell_map(n), cell_self(n), n->store_info.identity));
}

int cell_map_newest(const struct dtss_node *n, struct keep *k, struct cell_map *ret_map)
{
	const void *data;
	size_t len;
	const int rc = value_get(n->sched, RECORD_VALUE_CELLS, &data, &len);

	return rc < 0 ? rc : cell_map_decode(data, len, k, ret_map);
}

static int map_open(struct dtss_node *n)
{
	if (n->map == NULL && (n->map = n->mem.alloc(n->mem.ctx, sizeof *n->map)) != NULL)
		memset(n->map, 0, sizeof *n->map);
	return n->map != NULL ? 0 : DTSS_E_NOMEM;
}

int cell_map_put(struct dtss_node *n, struct dtss_time now, const struct cell_map *map)
{
	const size_t len = cell_map_encode(map, NULL, 0);
	void *bytes = map_open(n) == 0 ? n->mem.alloc(n->mem.ctx, len) : NULL;
	int rc;

	if (bytes == NULL)
		return DTSS_E_NOMEM;
	rc = node_engine_put(n, now, RECORD_VALUE_CELLS, bytes, cell_map_encode(map, bytes, len));
	n->mem.release(n->mem.ctx, bytes, len);
	if (rc < 0)
		return rc;
	n->map->changed_seq = node_engine_seq(n);
	n->map->is_recovering = map->recovery.base != 0;
	n->dirty = 1;
	return 0;
}

int cell_map_touch(struct dtss_node *n, struct dtss_time now)
{
	struct cell_map map;
	struct keep k;
	int rc;

	keep_init(&k, &n->mem);
	rc = cell_map_newest(n, &k, &map);
	if (rc == 0) {
		map.version++;
		rc = cell_map_put(n, now, &map);
	}
	keep_fini(&k);
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

static void map_drop(struct dtss_node *n, struct cell_copy **copy)
{
	if (*copy == NULL)
		return;
	keep_fini(&(*copy)->keep);
	n->mem.release(n->mem.ctx, *copy, sizeof **copy);
	*copy = NULL;
}

static int map_take_copy(struct dtss_node *n)
{
	struct cell_copy *copy = n->mem.alloc(n->mem.ctx, sizeof *copy);
	int rc;

	if (copy == NULL)
		return DTSS_E_NOMEM;
	keep_init(&copy->keep, &n->mem);
	copy->seq = n->map->changed_seq;
	rc = cell_map_newest(n, &copy->keep, &copy->map);
	if (rc == 0)
		rc = cell_copy_encode(n->sched, &copy->map, &copy->keep, &copy->bytes, &copy->len);
	if (rc < 0) {
		map_drop(n, &copy);
		return rc;
	}
	n->map->pending = copy;
	n->map->changed_seq = 0;
	return 0;
}

static int map_link(struct dtss_node *n, struct dtss_time now, const struct cell_map *map)
{
	struct cell_address cells[DTSS_CELLS_MAX];
	char secret[CELL_SECRET_CAP];
	/* The others may not have the secret while a cell is being added. A removed cell still awaits responses. */
	const int has_joined = cell_map_find(map, cell_self(n)) != NULL || cell_map_removed(map, cell_self(n));
	const size_t count = has_joined ? map->cell_count : 0;

	for (size_t i = 0; i < count; i++)
		cells[i] = (struct cell_address){ map->cells[i].number, map->cells[i].url, map->cells[i].identity };
	cell_secret_text(map->secrets[CELL_SECRET_CURRENT], secret);
	return node_cells_set(n, now, map->version, secret, cells, count);
}

static int map_install(struct dtss_node *n, struct dtss_time now)
{
	struct node_map *m = n->map;

	if (map_link(n, now, &m->pending->map) < 0)
		return DTSS_E_NOMEM;
	map_drop(n, &m->installed);
	m->installed = m->pending;
	m->pending = NULL;
	m->push_ns = 0;
	return 0;
}

int cell_map_load(struct dtss_node *n, struct dtss_time now)
{
	const void *data;
	size_t len;
	int rc;

	cell_map_close(n);
	if (value_get(n->sched, RECORD_VALUE_CELLS, &data, &len) != 0)
		return 0;
	if ((rc = map_open(n)) < 0 || (rc = map_take_copy(n)) < 0 || (rc = map_install(n, now)) < 0)
		return rc;
	n->map->is_copy = cell_site_is_copy(n);
	return 0;
}

/* A copy is not replaced while it is pending, so that a stream of changes cannot delay all of them. */
int cell_map_round(struct dtss_node *n, struct dtss_time now)
{
	struct node_map *m = n->map;
	int installed = 0;

	if (n->sched != NULL)
		(void)map_check_store(n, now); /* The next round tries again. */
	while (n->sched != NULL && (m->pending != NULL ? m->pending->seq <= n->stored : m->changed_seq != 0)) {
		installed |= m->pending != NULL;
		if ((m->pending != NULL ? map_install(n, now) : map_take_copy(n)) < 0) {
			node_starve(n, now);
			return 0;
		}
	}
	installed |= cell_site_round(n, now);
	installed |= cell_push_round(n, now);
	return installed | cell_watch_round(n, now);
}

void cell_map_close(struct dtss_node *n)
{
	if (n->map == NULL)
		return;
	map_drop(n, &n->map->installed);
	map_drop(n, &n->map->pending);
	n->mem.release(n->mem.ctx, n->map, sizeof *n->map);
	n->map = NULL;
}

const char *dtss_node_cell_secret(struct dtss_node *node)
{
	const struct dtss_sched *s = node->sched;
	const void *data;
	size_t len;

	if (!node_is_own(node))
		return NULL;
	if (s == NULL && node->cluster != NULL && node->cluster->standby.loaded)
		s = node->cluster->standby.sched;
	/* The secrets are the first field, and a standby has no use for the others. */
	if (s != NULL && value_get(s, RECORD_VALUE_CELLS, &data, &len) == 0 &&
	    len >= WIRE_HEADER + CELL_SECRETS * DTSS_CELL_SECRET_LEN && map_open(node) == 0)
		cell_secrets_text((const uint8_t *)data + WIRE_HEADER, node->map->secret);
	return node->map != NULL && node->map->secret[0] != '\0' ? node->map->secret : NULL;
}
