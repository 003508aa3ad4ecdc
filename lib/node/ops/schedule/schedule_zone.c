/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/ops/ops.h"

/*
 * The time zones that schedules name: kept in the store with them, so that whoever leads goes by the same clocks, and read
 * anew each hour, for laws change.
 */
#define ZONE_LOOK_NS (UINT64_C(3600) * 1000000000)

static struct node_zone *zone_find(const struct dtss_node *n, const char *name)
{
	struct node_zone *zone = n->ops->schedules.zones;

	while (zone != NULL && strcmp(zone->name, name) != 0)
		zone = zone->next;
	return zone;
}

static struct node_zone *zone_new(struct dtss_node *n, const char *name)
{
	size_t size = strlen(name) + 1;
	struct node_zone *zone = n->mem.alloc(n->mem.ctx, sizeof *zone + size);

	if (zone == NULL)
		return NULL;
	memset(zone, 0, sizeof *zone);
	memcpy(zone->name, name, size);
	zone->next = n->ops->schedules.zones;
	n->ops->schedules.zones = zone;
	return zone;
}

int schedule_zone_put(struct dtss_node *n, const char *name, const void *bytes, size_t len)
{
	struct node_zone *zone = zone_find(n, name);
	uint8_t *copy = n->mem.alloc(n->mem.ctx, len);
	struct dtss_zone read;
	int rc = copy != NULL ? 0 : DTSS_E_NOMEM;

	if (rc == 0) {
		memcpy(copy, bytes, len);
		rc = dtss_zone_open(&read, copy, len);
	}
	if (rc == 0 && zone == NULL && (zone = zone_new(n, name)) == NULL)
		rc = DTSS_E_NOMEM;
	if (rc != 0) {
		if (copy != NULL)
			n->mem.release(n->mem.ctx, copy, len);
		return rc;
	}
	if (zone->bytes != NULL)
		n->mem.release(n->mem.ctx, zone->bytes, zone->len);
	zone->zone = read;
	zone->bytes = copy;
	zone->len = len;
	return 0;
}

/* As the system has it now. 0; or a negative error, and it stays as it was. */
static int zone_read(struct dtss_node *n, struct dtss_time now, const char *name)
{
	const struct node_zone *zone = zone_find(n, name);
	char value[DTSS_VALUE_NAME_LEN_MAX + 1] = "zone/";
	struct dtss_zone read;
	const void *bytes;
	size_t len;
	int rc = n->cfg.zone != NULL ? n->cfg.zone(n->cfg.zone_ctx, name, &bytes, &len) : DTSS_E_NOT_FOUND;

	if (rc == 0)
		rc = dtss_zone_open(&read, bytes, len);
	if (rc != 0 || (zone != NULL && zone->len == len && memcmp(zone->bytes, bytes, len) == 0))
		return rc;
	memcpy(value + 5, name, strlen(name) + 1);
	rc = node_engine_put(n, now, value, bytes, len);
	return rc == 0 ? schedule_zone_put(n, name, bytes, len) : rc;
}

int schedule_zone(struct dtss_node *n, struct dtss_time now, const char *name, const struct node_zone **ret_zone)
{
	int rc = 0;

	*ret_zone = name != NULL ? zone_find(n, name) : NULL;
	if (name != NULL && *ret_zone == NULL) {
		rc = zone_read(n, now, name);
		*ret_zone = zone_find(n, name);
	}
	return rc;
}

void schedule_zones_look(struct dtss_node *n, struct dtss_time now)
{
	struct node_schedules *all = &n->ops->schedules;
	struct node_zone *zone;
	size_t i;

	if (all->zones == NULL || now.mono_ns < all->look_ns)
		return;
	all->look_ns = now.mono_ns + ZONE_LOOK_NS;
	for (zone = all->zones; zone != NULL; zone = zone->next)
		(void)zone_read(n, now, zone->name); /* what cannot be read stays */
	for (i = 0; i < all->count; i++) {
		all->names[i]->due_ns = now.wall_ns; /* it is looked at anew */
		schedule_heap_moved(all, all->names[i]);
	}
}
