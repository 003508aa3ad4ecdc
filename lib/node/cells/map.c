/* SPDX-License-Identifier: MIT */
#include "node/cells/map.h"

#include <stdlib.h>
#include <string.h>
#include "codec/wire.h"
#include "node/kernel/keep.h"

/* Lookups in a cell map, and its encoding. */

const struct cell_entry *cell_map_find(const struct cell_map *map, uint32_t number)
{
	for (size_t i = 0; i < map->cell_count; i++)
		if (map->cells[i].number == number)
			return &map->cells[i];
	return NULL;
}

static int map_compare_queue(const void *queue, const void *element)
{
	return strcmp(queue, ((const struct cell_placement *)element)->queue);
}

const struct cell_placement *cell_map_placement(const struct cell_map *map, const char *queue)
{
	static const uint8_t first[] = { 0 };
	static const struct cell_placement unplaced = { "", 0, { first, 1 }, NULL, 0 };
	const struct cell_placement *found = NULL;

	if (map->placement_count > 0)
		found = bsearch(queue != NULL && queue[0] != '\0' ? queue : "default", map->placements,
				map->placement_count, sizeof *found, map_compare_queue);
	return found != NULL ? found : &unplaced;
}

int cell_map_removed(const struct cell_map *map, uint32_t number)
{
	return number < DTSS_CELLS_MAX && (map->removed[number / 8] >> number % 8 & 1) != 0;
}

int cell_map_rejects(const struct cell_map *map, uint32_t number, const uint8_t *identity)
{
	const struct cell_entry *entry = map != NULL && map->cell_count > 1 ? cell_map_find(map, number) : NULL;

	return entry != NULL && memcmp(entry->identity, identity, DTSS_IDENTITY_LEN) != 0;
}

int cell_list_has(struct cell_list list, uint32_t number)
{
	return number < DTSS_CELLS_MAX && memchr(list.numbers, (int)number, list.count) != NULL;
}

static void map_put_list(struct wire_out *out, struct cell_list list)
{
	wire_put32(out, (uint32_t)list.count);
	wire_put_bytes(out, list.numbers, list.count);
}

static void map_put_set(struct wire_out *out, const struct cell_set *set)
{
	for (size_t i = 0; i < DTSS_CELLS_MAX / 64; i++)
		wire_put64(out, set->bits[i]);
}

static void map_put_placement(struct wire_out *out, const struct cell_placement *placement)
{
	wire_put_string(out, placement->queue);
	wire_put64(out, placement->version);
	map_put_list(out, placement->cells);
	wire_put32(out, (uint32_t)placement->previous_count);
	for (size_t i = 0; i < placement->previous_count; i++) {
		map_put_list(out, placement->previous[i].cells);
		wire_put64(out, (uint64_t)placement->previous[i].until_ns);
		map_put_set(out, &placement->previous[i].empty);
	}
}

size_t cell_map_encode(const struct cell_map *map, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_CELL_MAP, 0);
	wire_put_bytes(&out, map->secrets, sizeof map->secrets);
	wire_put64(&out, map->version);
	wire_put_bytes(&out, map->removed, sizeof map->removed);
	wire_put32(&out, (uint32_t)map->cell_count);
	for (size_t i = 0; i < map->cell_count; i++) {
		wire_put8(&out, map->cells[i].number);
		wire_put_string(&out, map->cells[i].url);
		wire_put_bytes(&out, map->cells[i].identity, DTSS_IDENTITY_LEN);
	}
	wire_put32(&out, (uint32_t)map->placement_count);
	for (size_t i = 0; i < map->placement_count; i++)
		map_put_placement(&out, &map->placements[i]);
	wire_put64(&out, map->lineage);
	wire_put64(&out, map->recovery.base);
	map_put_set(&out, &map->recovery.heard);
	map_put_set(&out, &map->recovery.edited);
	wire_put_string(&out, map->recovery.revoked);
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

static void map_get_bytes(struct wire_in *in, void *ret, size_t len)
{
	const void *bytes = wire_get_bytes(in, len);

	if (bytes != NULL)
		memcpy(ret, bytes, len);
}

static struct cell_list map_get_list(struct wire_in *in)
{
	struct cell_list list;

	list.count = wire_in_range(in, wire_get32(in), 1, DTSS_CELLS_MAX);
	list.numbers = wire_get_bytes(in, list.count);
	return list;
}

static void map_get_set(struct wire_in *in, struct cell_set *ret_set)
{
	for (size_t i = 0; i < DTSS_CELLS_MAX / 64; i++)
		ret_set->bits[i] = wire_get64(in);
}

static void map_get_cells(struct wire_in *in, struct keep *k, struct cell_map *map)
{
	const size_t count = wire_get_count(in, DTSS_CELLS_MAX, DTSS_IDENTITY_LEN);
	struct cell_entry *cells = keep_array(k, count, sizeof *cells);

	in->failed |= count == 0;
	for (size_t i = 0; i < count && cells != NULL; i++) {
		cells[i].number = wire_in_range(in, wire_get8(in), i > 0 ? cells[i - 1].number + 1 : 0,
						i > 0 ? DTSS_CELLS_MAX - 1 : 0);
		cells[i].url = wire_get_string(in, DTSS_CELL_URL_MAX);
		map_get_bytes(in, cells[i].identity, DTSS_IDENTITY_LEN);
	}
	map->cells = cells;
	map->cell_count = count;
}

static void map_get_placement(struct wire_in *in, struct keep *k, struct cell_placement *placement)
{
	struct cell_previous *previous;

	placement->queue = wire_get_string(in, DTSS_NAME_LEN_MAX);
	placement->version = wire_get64(in);
	placement->cells = map_get_list(in);
	placement->previous_count = wire_get_count(in, CELL_PREVIOUS_MAX, sizeof(int64_t));
	placement->previous = previous = keep_array(k, placement->previous_count, sizeof *previous);
	for (size_t i = 0; i < placement->previous_count && previous != NULL; i++) {
		previous[i].cells = map_get_list(in);
		previous[i].until_ns = (int64_t)wire_get64(in);
		map_get_set(in, &previous[i].empty);
	}
}

static void map_get_placements(struct wire_in *in, struct keep *k, struct cell_map *map)
{
	const size_t count = wire_get_count(in, DTSS_CELL_QUEUES_MAX, sizeof(uint64_t));
	struct cell_placement *placements = keep_array(k, count, sizeof *placements);

	for (size_t i = 0; i < count && !k->failed && !in->failed; i++) {
		map_get_placement(in, k, &placements[i]);
		if (i > 0 && !in->failed)
			in->failed = strcmp(placements[i - 1].queue, placements[i].queue) >= 0;
	}
	map->placements = placements;
	map->placement_count = count;
}

int cell_map_decode(const void *data, size_t len, struct keep *k, struct cell_map *ret_map)
{
	const void *bytes = keep_bytes(k, data, len);
	struct wire_in in;
	uint32_t kind, flags;
	int rc;

	if (k->failed)
		return DTSS_E_NOMEM;
	if (bytes == NULL)
		return DTSS_E_CORRUPT;
	rc = wire_open(&in, bytes, len, &kind, &flags);
	if (rc < 0)
		return rc;
	if (kind != WIRE_CELL_MAP || flags != 0)
		return wire_error(&in);
	map_get_bytes(&in, ret_map->secrets, sizeof ret_map->secrets);
	ret_map->version = wire_get64(&in);
	map_get_bytes(&in, ret_map->removed, sizeof ret_map->removed);
	map_get_cells(&in, k, ret_map);
	map_get_placements(&in, k, ret_map);
	ret_map->lineage = wire_get64(&in);
	ret_map->recovery.base = wire_get64(&in);
	map_get_set(&in, &ret_map->recovery.heard);
	map_get_set(&in, &ret_map->recovery.edited);
	ret_map->recovery.revoked = wire_get_optional(&in, DTSS_VALUE_BYTES_MAX);
	return k->failed ? DTSS_E_NOMEM : wire_close(&in);
}
